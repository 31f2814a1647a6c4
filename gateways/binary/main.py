"""The gateway for OUCH over SoupBinTCP.

Run as `python -m oms.gateways.binary.main --settings <gateway.toml>`.
"""

import functools
import sys

from oms.gateways import process
from oms.gateways.binary.session import Session
from oms.gateways.tcp.listener import TcpListener
from oms.venue.link.directory import DirectoryIndex
from oms.venue.plane.link import PathCounts


class Gateway(process.GatewayProcess):
    """Its clients have a `Session` each, over TCP."""

    provokes = "binary"

    def make_server(self, directory: DirectoryIndex) -> TcpListener:
        """Called when the venue is known."""
        paths = PathCounts()
        listener = self.tcp_listener(functools.partial(Session, paths=paths), directory)
        listener.paths = paths
        return listener


def main() -> int:
    """Run the process; the exit code."""
    return process.run(Gateway, program="oms.gateways.binary.main", description=__doc__)


if __name__ == "__main__":
    sys.exit(main())

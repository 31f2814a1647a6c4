"""The gateway for FIX 4.2, 4.4 and 5.0 SP2.

Run as `python -m oms.gateways.fix.main --settings <gateway.toml>`.
"""

import functools
import sys
from pathlib import Path

from oms.admin.trading_day import zone
from oms.datadir.folder import VENUE_FILE, read_venue
from oms.gateways import process
from oms.gateways.fix.logon import Shared
from oms.gateways.fix.process import FixProcess
from oms.gateways.fix.session import Session
from oms.gateways.fix.venue_link import FixLink
from oms.gateways.tcp.listener import TcpListener
from oms.venue.link.directory import DirectoryIndex


class Gateway(FixProcess):
    """Its clients have a `Session` each, over TCP."""

    provokes = "fix"
    link_type = FixLink

    def make_server(self, directory: DirectoryIndex) -> TcpListener:
        venue = read_venue(Path(self.settings.keys).parent / VENUE_FILE)
        shared = Shared(self.fix, zone(venue.time_zone))
        shared.log_ahead_ns = self.link.events.log_ahead_ns
        make_session = functools.partial(
            Session, comp_id=self.settings.comp_id.encode(), shared=shared
        )
        listener = self.tcp_listener(make_session, directory)
        listener.paths = shared.paths
        return listener


if __name__ == "__main__":
    sys.exit(process.run(Gateway, program="oms.gateways.fix.main", description=__doc__))

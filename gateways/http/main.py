"""Run the HTTP gateway, which serves the REST and WebSocket API.

Run as `python -m oms.gateways.http.main --settings <gateway.toml>`.
"""

import sys

from oms.gateways import process
from oms.gateways.api.process import ApiProcess
from oms.gateways.http.server import HttpServer
from oms.link.directory import DirectoryIndex


class Gateway(ApiProcess):
    """Its clients are browsers and programs."""

    provokes = "http"

    def make_server(self, directory: DirectoryIndex) -> HttpServer:
        return HttpServer(
            self.make_service(directory), self.log, hosts=self.settings.hosts,
            demo=self.data / "run" / "demo.sock", tls=self.certificate, provoked=self.provoked,
            secret_of=self.secret_of,
        )  # fmt: skip


if __name__ == "__main__":
    sys.exit(process.run(Gateway, program="oms.gateways.http.main", description=__doc__))

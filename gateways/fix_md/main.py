"""The gateway for market data by FIX, which writes nothing to the replicated log.

Run as `python -m oms.gateways.fix_md.main --settings <gateway.toml>`.
"""

import functools
import sys

from oms.gateways import process
from oms.gateways.fix.process import FixProcess
from oms.gateways.fix_md.market import Market
from oms.gateways.fix_md.server import LoggedSubscriber, Server
from oms.gateways.fix_md.session import Session, Shared
from oms.gateways.itch.link import PublisherLink
from oms.venue.link.directory import DirectoryIndex


class BooksLink(PublisherLink):
    """Keeps the books of the day, but not its ITCH packets."""

    keeps_packets = False


class Gateway(FixProcess):
    """Runs a `Server` on the books of its link."""

    link_type = BooksLink
    listener_type = Server
    takes_orders = False
    logged_type = LoggedSubscriber

    def make_server(self, directory: DirectoryIndex) -> Server:
        link = self.link
        assert isinstance(link, BooksLink), "it is of `link_type`"
        market = Market(link.market, directory)
        shared = Shared(self.fix, self.settings.comp_id, market)
        shared.log_ahead_ns = link.events.log_ahead_ns
        server = self.tcp_listener(functools.partial(Session, shared=shared), directory)
        assert isinstance(server, Server), "it is of `listener_type`"
        server.market = market
        link.has_clients = lambda: bool(server.connections)
        link.on_news = server.wake
        return server


if __name__ == "__main__":
    sys.exit(process.run(Gateway, program="oms.gateways.fix_md.main", description=__doc__))

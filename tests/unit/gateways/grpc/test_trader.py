"""The client by gRPC of `oms chaos`, over TLS, writes down what the checker reads."""

import asyncio
import contextlib
import random
from pathlib import Path

from oms.check.chaos.grpc_trader import GrpcTrader
from oms.check.chaos.http_identity import make_certificate
from oms.check.chaos.trader import Gateways
from oms.check.history import Clock, read_history
from oms.check.http_evidence import HttpStories
from oms.check.verdict import Verdict
from oms.config import InstrumentConfig, UserConfig
from oms.testvenue.robots.market import Market
from oms.testvenue.robots.tally import Tally
from tests.support.certificates import certificate_in
from tests.unit.gateways.grpc.served_grpc import ServedGrpc, play

ORDERS = 20


def test_what_a_trader_writes_down_is_read_as_by_http(tmp_path: Path) -> None:
    """Each request is answered once, and its account's events have no hole."""
    draw = random.Random(1)
    market = Market([InstrumentConfig(symbol="OAK", reference_price="100.00")], draw)
    user = UserConfig(name="U2", participant="X", password="P2", accounts=["A2"])
    trader, certificate = GrpcTrader(user, market, draw, Tally()), make_certificate()
    path = tmp_path / "U2.history"

    async def scenario(served: ServedGrpc) -> None:
        gateways = Gateways([("127.0.0.1", served.server.port)], certificate=certificate)
        trading = asyncio.ensure_future(trader.run(gateways, path, Clock()))
        async with asyncio.timeout(20):
            while trader.acknowledged < ORDERS or trader.in_flight or not trader.streams:
                if not trader.in_flight:
                    trader.burst(4)
                await asyncio.sleep(0.01)
        trading.cancel()
        with contextlib.suppress(asyncio.CancelledError):
            await trading

    file = tmp_path / "venue.pem"
    file.write_bytes(certificate)
    play(scenario, tls=certificate_in(file))
    verdict, history = Verdict(), read_history(path)
    stories = HttpStories(verdict)
    stories.add([history], history.owner.clock)
    evidence = stories.users["U2"]
    assert verdict.is_clean
    requests = [name for name in evidence.accepted if not name.endswith(("-profit", "-loss"))]
    assert len(requests) == trader.acknowledged >= ORDERS  # The legs of a link are one request.
    assert evidence.sent.keys() == evidence.accepted.keys() | evidence.refused
    assert stories.accounts["A2"]

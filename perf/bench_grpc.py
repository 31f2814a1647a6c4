"""What gRPC costs beside OUCH: rate, latency and processor time, both gateways on one venue.

    python perf/bench_grpc.py [--rounds 5] [--json]

As `bench_fix.py`, whose rounds these are: OUCH on four sessions with 1,000 orders outstanding, gRPC
on one stream of `Trade` with 250, in turn. The client speaks HTTP/2 itself (`peers/grpc_wire.py`),
so that it takes no more of the two cores than OUCH's. The bars are 2,000 orders a second on that
stream, and a p50 at most 2 ms above OUCH's, on the reference host; exit code 1 when one is missed.
"""

import argparse
import select
import statistics
import sys
from pathlib import Path
from typing import Final

import grpc

from oms.bounds import ELECTION_TIMEOUT_MS

sys.path.insert(0, str(Path(__file__).resolve().parent.parent))

from oms.admin.samples import replay_config
from oms.config import UserConfig
from oms.grpc import quorate_pb2 as pb
from oms.grpc.quorate_pb2_grpc import QuorateStub
from oms.local.venue import LocalVenue, VenueError
from perf.bench_fix import (
    PRICE,
    QTY,
    SESSIONS,
    SYMBOL,
    Line,
    OuchLine,
    Side,
    figures_of,
    take_turns,
)  # fmt: skip
from perf.figures import Figures, progress, show
from perf.grpc_stream import Stream
from perf.peers.grpc_wire import CallFailed

OUTSTANDING: Final = 250  # what the server's first window has room for
ORDERS_PER_S_MIN: Final = 2_000
APART_US_MAX: Final = 2_000


class TradeLine(Line):
    """One stream of `Trade`."""

    def __init__(self, address: tuple[str, int], user: UserConfig) -> None:
        """Log in. Raises: OSError."""
        self._account = user.accounts[0]
        with grpc.insecure_channel(f"{address[0]}:{address[1]}") as channel:
            request = pb.TokenRequest(user=user.name, password=user.password)
            stub = QuorateStub(channel)
            token: str = stub.CreateToken(request).token
        self._stream = Stream(address, "/quorate.v1.Quorate/Trade", token)
        self.socket = self._stream.socket
        login = pb.TradeRequest(login=pb.TradeLogin())
        self.socket.sendall(self._stream.message(login.SerializeToString()))

    def order(self, number: int, *, is_buy: bool) -> bytes:
        """An `enter`."""
        entry = pb.OrderEntry(
            client_order_id=str(number), symbol=SYMBOL.decode(), order_qty=str(QTY),
            side="BUY" if is_buy else "SELL", price=str(PRICE // 10_000), account=self._account,
        )  # fmt: skip
        return self._stream.message(pb.TradeRequest(enter=entry).SerializeToString())

    def accepted(self, data: bytes) -> list[int]:
        """The numbers of the orders that are accepted in these bytes."""
        found: list[int] = []
        for message in map(pb.TradeMessage.FromString, self._stream.receive(data)):
            if message.HasField("refused"):
                raise ConnectionError(f"an order was not accepted: {message.refused}")
            found += [
                int(event.order.client_order_id)
                for event in message.events
                if event.event == "ACCEPTED"
            ]
        return found

    def keep(self) -> None:
        """Answer the gateway's pings. Raises: OSError, CallFailed."""
        while select.select([self.socket], (), (), 0)[0]:
            if not (data := self.socket.recv(1 << 18)):
                raise ConnectionError("the gateway has closed the connection")
            self._stream.receive(data)


def measure(rounds: int) -> Figures:
    """One venue, both gateways in turn. Raises: VenueError, OSError."""
    config = replay_config(symbol=SYMBOL.decode(), session_count=SESSIONS)
    progress("starting a venue")
    with LocalVenue.temporary(
        config, others=("grpc",), election_timeout_ms=ELECTION_TIMEOUT_MS
    ) as venue:
        pids = venue.pids()
        [by_ouch], [by_grpc] = venue.addresses_of("binary"), venue.addresses_of("grpc")
        ouch = Side([OuchLine(by_ouch, user) for user in config.users], pids["g1"] or 0)
        trade = Side([TradeLine(by_grpc, config.users[0])], pids["r1"] or 0, OUTSTANDING)
        slowness = take_turns(ouch, trade, rounds)
        venue.wait_equal()
    ouch_us, trade_us = (
        statistics.median(one["p50"] for one in side.report_us) for side in (ouch, trade)
    )
    return {
        "ouch": figures_of(ouch),
        "grpc": figures_of(trade),
        "grpc_above_ouch_us": round(trade_us - ouch_us),
        "host_slowness": slowness,
        "is_good": trade_us - ouch_us <= APART_US_MAX * slowness
        and statistics.median(trade.orders_per_s) >= ORDERS_PER_S_MIN / slowness,
    }


def main() -> int:
    """Command line."""
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0] if __doc__ else "")
    parser.add_argument("--rounds", type=int, default=5)
    parser.add_argument("--json", action="store_true")
    options = parser.parse_args()
    try:
        figures = measure(options.rounds)
    except (VenueError, OSError, CallFailed) as error:
        print(f"no figure: {error}", file=sys.stderr)
        return 1
    show(figures, as_json=options.json)
    return 0 if figures["is_good"] else 1


if __name__ == "__main__":
    sys.exit(main())

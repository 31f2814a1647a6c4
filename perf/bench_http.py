"""What HTTP costs beside OUCH: rate, latency and processor time, both gateways on one venue.

    python perf/bench_http.py [--rounds 5] [--json]

As `bench_fix.py`, whose rounds these are: OUCH on four sessions with 1,000 orders outstanding, HTTP
on 64 connections with as many orders outstanding, in turn. On the reference host, the targets are
2,000 orders a second by HTTP, 300 us of the gateway's processor time for one, and a p50 of at most
1.3 ms above OUCH's at 200 a second. What HTTP adds to a lone order is compared with a request to a
bare HTTP server in the same round (bare_http.py). The exit code is 1 if a target is missed.
"""

import argparse
import re
import statistics
import sys
import tempfile
from contextlib import closing
from pathlib import Path
from typing import Final

import msgspec

sys.path.insert(0, str(Path(__file__).resolve().parent.parent))

from oms.admin.samples import replay_config
from oms.check.chaos.http_requests import AnswerReader, bearer, write_request
from oms.config import UserConfig
from oms.datadir.folder import load_gateway, to_toml
from oms.local.venue import LocalVenue, VenueError
from oms.runtime.atomic_files import write_whole
from perf.bare_http import bare_server
from perf.bench_fix import (
    PRICE,
    QTY,
    SESSIONS,
    SYMBOL,
    Line,
    OuchLine,
    Side,
    figures_of,
    medians,
    take_turns,
)  # fmt: skip
from perf.figures import Figures, progress, show

CONNECTIONS: Final = 64
ORDERS_PER_S_MIN: Final = 2_000
GATEWAY_US_MAX: Final = 300
LONE_BARE_REQUESTS_MAX: Final = 3.0
SLOW_APART_US_MAX: Final = 1_300
NO_LIMIT: Final = 1_000_000  # orders of a user in a second
_CREATED: Final = 201


class HttpLine(Line):
    """One connection, for one account."""

    _NAME: Final = re.compile(rb'"client_order_id":"(\d+)"')

    def __init__(self, address: tuple[str, int], token: str, account: str) -> None:
        super().__init__(address)
        self._account = account
        self._answers = AnswerReader()
        self._headers = [bearer(token)]

    def order(self, number: int, *, is_buy: bool) -> bytes:
        """POST /v1/orders."""
        body = {
            "client_order_id": str(number), "symbol": SYMBOL.decode(), "order_qty": str(QTY),
            "side": "BUY" if is_buy else "SELL", "price": str(PRICE // 10_000),
            "account": self._account,
        }  # fmt: skip
        return write_request("POST", "/v1/orders", msgspec.json.encode(body), self._headers)

    def accepted(self, data: bytes) -> list[int]:
        """201, with the order."""
        found = []
        for answer in self._answers.receive(data):
            name = self._NAME.search(answer.body)
            if answer.status != _CREATED or name is None:
                raise ConnectionError(f"an order was not accepted: {answer}")
            found.append(int(name[1]))
        return found

    def keep(self) -> None:
        """A connection may be silent."""


def token_of(address: tuple[str, int], user: UserConfig) -> str:
    """By password. Raises: ConnectionError."""
    with closing(HttpLine(address, "", "").socket) as connection:
        body = msgspec.json.encode({"user": user.name, "password": user.password})
        connection.sendall(write_request("POST", "/v1/tokens", body))
        [answer] = AnswerReader().receive(connection.recv(1 << 16))
    found: str | None = msgspec.json.decode(answer.body, type=dict[str, str]).get("token")
    if found is None:
        raise ConnectionError(f"no token: {answer}")
    return found


def measure(rounds: int, folder: Path) -> Figures:
    """One venue, both gateways in turn. Raises: VenueError, OSError."""
    config = replay_config(symbol=SYMBOL.decode(), session_count=SESSIONS)
    progress("starting a venue")
    with closing(LocalVenue.format(folder / "venue", config, others=("http",))) as venue:
        settings = msgspec.structs.replace(
            load_gateway(venue.folder, "h1"), orders_per_second=NO_LIMIT
        )
        write_whole(venue.folder.gateway_settings("h1"), to_toml(settings))
        try:
            venue.start()
            pids = venue.pids()
            [by_ouch], [by_http] = venue.addresses_of("binary"), venue.addresses_of("http")
            ouch = Side([OuchLine(by_ouch, user) for user in config.users], pids["g1"] or 0)
            users = [(token_of(by_http, user), user.accounts[0]) for user in config.users]
            lines = [HttpLine(by_http, *users[n % len(users)]) for n in range(CONNECTIONS)]
            http = Side(lines, pids["h1"] or 0, CONNECTIONS)
            with bare_server() as address:
                bare = Side([HttpLine(address, *users[0])], 0)
                slowness = take_turns(ouch, http, rounds, bare)
            venue.wait_equal()
        finally:
            venue.stop()
    apart = {
        name: medians(by_http, "p50")["p50"] - medians(by_ouch, "p50")["p50"]
        for name, by_http, by_ouch in (
            ("lone", http.lone_us, ouch.lone_us), ("slow", http.slow_us, ouch.slow_us),
        )
    }  # fmt: skip
    bare_us = medians(bare.lone_us, "p50")["p50"]
    return {
        "ouch": figures_of(ouch),
        "http": figures_of(http),
        "http_above_ouch_us": apart,
        "bare_request_us": bare_us,
        "lone_above_ouch_in_bare_requests": round(apart["lone"] / bare_us, 2),
        "host_slowness": slowness,
        "is_good": apart["lone"] <= LONE_BARE_REQUESTS_MAX * bare_us
        and apart["slow"] <= SLOW_APART_US_MAX * slowness
        and statistics.median(http.gateway_us) <= GATEWAY_US_MAX * slowness
        and statistics.median(http.orders_per_s) >= ORDERS_PER_S_MIN / slowness,
    }


def main() -> int:
    """Command line."""
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0] if __doc__ else "")
    parser.add_argument("--rounds", type=int, default=5)
    parser.add_argument("--json", action="store_true")
    options = parser.parse_args()
    try:
        with tempfile.TemporaryDirectory(prefix="oms-http-") as folder:
            figures = measure(options.rounds, Path(folder))
    except (VenueError, OSError) as error:
        print(f"no figure: {error}", file=sys.stderr)
        return 1
    show(figures, as_json=options.json)
    return 0 if figures["is_good"] else 1


if __name__ == "__main__":
    sys.exit(main())

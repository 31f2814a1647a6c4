"""Measures what a Binance or Alpaca bot waits for: an order, 500 candles, and a sweep's fills.

    python perf/bench_dialects.py [--rounds 200] [--fills 50 400 1600] [--beside CHECKOUT] [--json]

One connection sends each request in turn. The venue has a past of two days, so that candles of five
minutes reach into the reporting database. A sweep is one order that takes many resting orders, and
is timed until the account's stream has delivered its last fill.

The exit code is 1 if a median misses its target. An order may take 1 ms longer than over the REST
API, and 500 candles may take 20 ms, on the reference host (yardsticks.py). A fill of the largest
sweep may take twice as long as one of the smallest.

`--beside` compares this checkout with another one. Both venues run at the same time and get the
rounds in turn, because a machine's speed can change by a third from one minute to the next.
"""

import argparse
import hmac
import json
import statistics
import sys
import time
from collections import defaultdict
from collections.abc import Callable, Mapping, Sequence
from contextlib import ExitStack, closing
from http.client import HTTPConnection
from pathlib import Path
from typing import Final, TypeVar
from urllib.parse import urlencode

from websockets.sync.client import ClientConnection, connect

sys.path.append(str(Path(__file__).resolve().parent.parent))

from oms.admin.samples import GUEST, MAKERS, TAKERS
from oms.client import Client
from perf.builds_in_turn import OWN, build_folder, compare
from perf.dialect_venue import PAST_HOURS, DialectVenue, venue_of
from perf.figures import Figures, progress, show
from perf.host_usage import HostUsage
from perf.yardsticks import HostSpeed

ORDER_MORE_MS_MAX: Final = 1.0
CANDLES_MS_MAX: Final = 20.0
FILL_TIME_RATIO_MAX: Final = 2.0
SWEEPS: Final = 3  # The number of sweeps of each size.
SWEPT: Final = "OAK"
RUNS_BESIDE: Final = 5
WAIT_S: Final = 120.0
ROUND_S: Final = 0.07  # three orders in each: below a user's limit of 50 a second
THIS_CHECKOUT: Final = (OWN, Path(sys.executable))
Request = tuple[str, str, str, dict[str, str]]  # method, target, body, headers
Medians = dict[str, float]  # in milliseconds
Run = dict[str, Medians]
T = TypeVar("T")


def signed(parameters: Mapping[str, object], secret: str) -> dict[str, object]:
    """Binance's parameters in alphabetical order, with a timestamp and a signature."""
    ordered = dict(sorted({**parameters, "timestamp": time.time_ns() // 1_000_000}.items()))
    signature = hmac.new(secret.encode(), urlencode(ordered).encode(), "sha256").hexdigest()
    return ordered | {"signature": signature}


def requests(name: str, token: str, key_id: str, secret: str, qty: int = 1) -> dict[str, Request]:
    """The same market order in each API, and requests for the candles of one day and of three."""
    native = {"client_order_id": f"n{name}", "symbol": "OAK", "side": "BUY", "order_qty": "1"}
    alpaca = {"client_order_id": f"a{name}", "symbol": "OAK", "side": "buy", "qty": str(qty)}
    binance = {"newClientOrderId": f"b{name}", "symbol": "OAK", "side": "BUY", "type": "MARKET"}
    query = urlencode(signed(binance | {"quantity": str(qty)}, secret))
    candles = "/binance/api/v3/klines?symbol=ELM&limit=500&interval="
    return {
        "native": (
            "POST", "/v1/orders", json.dumps(native | {"ord_type": "MARKET"}),
            {"Authorization": f"Bearer {token}"},
        ),
        "binance": ("POST", f"/binance/api/v3/order?{query}", "", {"X-MBX-APIKEY": key_id}),
        "alpaca": (
            "POST", "/alpaca/v2/orders",
            json.dumps(alpaca | {"type": "market", "time_in_force": "ioc"}),
            {"APCA-API-KEY-ID": key_id, "APCA-API-SECRET-KEY": secret},
        ),
        "1m": ("GET", f"{candles}1m", "", {}),
        "5m": ("GET", f"{candles}5m", "", {}),
    }  # fmt: skip


def ask(connection: HTTPConnection, request: Request) -> bytes:
    connection.request(*request)
    answer = connection.getresponse()
    body = answer.read()
    if answer.status >= 300:
        raise SystemExit(f"no figure: {request[1]} is answered {answer.status}: {body.decode()}")
    return body


def open_binance_stream(socket: ClientConnection, key_id: str, secret: str) -> None:
    params = signed({"apiKey": key_id}, secret)
    method = "userDataStream.subscribe.signature"
    socket.send(json.dumps({"id": 1, "method": method, "params": params}))
    socket.recv(WAIT_S)


def open_alpaca_stream(socket: ClientConnection, key_id: str, secret: str) -> None:
    listen = {"action": "listen", "data": {"streams": ["trade_updates"]}}
    for request in ({"action": "auth", "key": key_id, "secret": secret}, listen):
        socket.send(json.dumps(request))
        socket.recv(WAIT_S)


# Each API's stream has a path, a function that subscribes, and a text that marks the last fill.
STREAMS: Final[dict[str, tuple[str, Callable[[ClientConnection, str, str], None], str]]] = {
    "binance": ("/binance/stream/ws-api/v3", open_binance_stream, '"X":"FILLED"'),
    "alpaca": ("/alpaca/stream", open_alpaca_stream, '"event":"fill"'),
}


def time_sweep(venue: DialectVenue, api: str, size: int, name: str) -> float:
    """The time of one sweep in milliseconds. `name` makes its client order ID unique."""
    host, port = venue.http
    path, subscribe, last_fill = STREAMS[api]
    key, seller_name = venue.api_keys[TAKERS[0]], MAKERS[0]
    password = venue.passwords[seller_name]
    with (
        Client.connect(venue.binary, seller_name, password, from_seq=0) as seller,
        closing(HTTPConnection(host, port)) as connection,
        connect(f"ws://{host}:{port}{path}", proxy=None) as socket,
    ):
        subscribe(socket, *key)
        last_price: Request = ("GET", f"/binance/api/v3/ticker/price?symbol={SWEPT}", "", {})
        price = json.loads(ask(connection, last_price))["price"]
        for _ in range(size):
            seller.enter(SWEPT, "SELL", 1, price)
        seller.settle(WAIT_S)
        request = requests(name, "", *key, qty=size)[api]
        began = time.perf_counter()
        ask(connection, request)
        while last_fill not in socket.recv(WAIT_S, decode=True):
            pass
        return (time.perf_counter() - began) * 1_000


def time_sweeps(venues: Sequence[DialectVenue], api: str, sizes: Sequence[int]) -> list[Medians]:
    """For each venue, the median time of a sweep of each size."""
    took_ms: list[dict[str, list[float]]] = [defaultdict(list) for _ in venues]
    for number, size in enumerate(list(sizes) * SWEEPS):
        for venue, times in rotated(list(zip(venues, took_ms, strict=True)), number):
            times[str(size)].append(time_sweep(venue, api, size, f"sweep{number}"))
    return [medians(times) for times in took_ms]


class Guest:
    """The connection that sends `requests` to one venue, and their times. No order is filled."""

    def __init__(self, venue: DialectVenue, connection: HTTPConnection) -> None:
        self._connection = connection
        self._key = venue.api_keys[GUEST]
        login = json.dumps({"user": GUEST, "password": venue.passwords[GUEST]})
        self._token = json.loads(ask(connection, ("POST", "/v1/tokens", login, {})))["token"]
        self.took_ms: dict[str, list[float]] = defaultdict(list)

    def send_round(self, number: int) -> None:
        """Send each request once. The first one is the slowest, so each round has another."""
        turn = list(requests(str(number), self._token, *self._key).items())
        for name, request in rotated(turn, number):
            began = time.perf_counter()
            ask(self._connection, request)
            self.took_ms[name].append((time.perf_counter() - began) * 1_000)


def time_requests(venues: Sequence[DialectVenue], rounds: int) -> list[Medians]:
    """For each venue, the median time of each of `requests`."""
    with ExitStack() as stack:
        guests = [
            Guest(venue, stack.enter_context(closing(HTTPConnection(*venue.http))))
            for venue in venues
        ]
        for number in range(rounds):
            for guest in guests:
                guest.send_round(number)
                time.sleep(ROUND_S)
    return [medians(guest.took_ms) for guest in guests]


def rotated(items: list[T], steps: int) -> list[T]:
    first = steps % len(items)
    return items[first:] + items[:first]


def medians(took_ms: Mapping[str, list[float]]) -> Medians:
    return {name: round(statistics.median(times), 2) for name, times in took_ms.items()}


def is_proportional(sweep_ms: Mapping[str, float]) -> bool:
    per_fill = {int(size): took_ms / int(size) for size, took_ms in sweep_ms.items()}
    return per_fill[max(per_fill)] <= FILL_TIME_RATIO_MAX * per_fill[min(per_fill)]


def measure(
    interpreters: Sequence[tuple[Path, Path]], rounds: int, sizes: list[int]
) -> tuple[list[Run], Figures]:
    """The times of each checkout, and the host's usage during the orders and candles."""
    progress(f"a past of {PAST_HOURS} hours")
    with ExitStack() as stack:
        venues = [stack.enter_context(venue_of(*one)) for one in interpreters]
        host = HostUsage()
        runs = [
            {
                "order_ms": {name: p50[name] for name in ("native", "binance", "alpaca")},
                "candles_ms": {name: p50[name] for name in ("1m", "5m")},
            }
            for p50 in time_requests(venues, rounds)
        ]
        usage = host.figures()
        progress("sweeps")
        for api in STREAMS:
            for run, times in zip(runs, time_sweeps(venues, api, sizes), strict=True):
                run[f"{api}_sweep_ms"] = times
    return runs, usage


def meets_targets(run: Run, slowness: float) -> bool:
    return (
        max(run["order_ms"].values()) - run["order_ms"]["native"] <= ORDER_MORE_MS_MAX * slowness
        and max(run["candles_ms"].values()) <= CANDLES_MS_MAX * slowness
        and all(is_proportional(run[f"{api}_sweep_ms"]) for api in STREAMS)
    )


def in_microseconds(run: Run) -> dict[str, float]:
    """All times of a run in one table."""
    return {
        f"{group.removesuffix('_ms')}_{name}_us": round(took_ms * 1_000)
        for group, times in run.items()
        for name, took_ms in times.items()
    }


def compare_with(other: Path, run_count: int, rounds: int, sizes: list[int]) -> Figures:
    """The medians of both checkouts, and their ratios. Each run has new venues."""
    both = [THIS_CHECKOUT, (other, other / ".venv" / "bin" / "python")]
    pairs = []
    for number in range(run_count):
        runs, usage = measure(rotated(both, number), rounds, sizes)
        ours, theirs = map(in_microseconds, rotated(runs, number))
        progress(f"run {number + 1}/{run_count}: ours {ours}, other {theirs}, host {usage}")
        pairs.append((ours, theirs))
    return compare(pairs, "ours", "other")


def main() -> int:
    """Command line."""
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0] if __doc__ else "")
    parser.add_argument("--rounds", type=int, default=200)
    parser.add_argument("--fills", type=int, nargs="+", default=[50, 400, 1_600])
    parser.add_argument("--beside", type=build_folder, help="a checkout with its own .venv")
    parser.add_argument("--runs", type=int, default=RUNS_BESIDE, help="with --beside")
    parser.add_argument("--no-targets", action="store_true", help="exit with 0 in any case")
    parser.add_argument("--json", action="store_true")
    options = parser.parse_args()
    if options.beside:
        compared = compare_with(options.beside, options.runs, options.rounds, options.fills)
        show(compared, as_json=options.json)
        return 0
    host = HostSpeed()
    [run], usage = measure([THIS_CHECKOUT], options.rounds, options.fills)
    host.sample()
    is_good = meets_targets(run, host.slowness)
    show({**run, **usage, "host_slowness": host.slowness, "is_good": is_good}, as_json=options.json)
    return 0 if is_good or options.no_targets else 1


if __name__ == "__main__":
    sys.exit(main())

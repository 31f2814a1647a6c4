"""Measures what a Binance or Alpaca bot waits for: an order, 500 candles, and a sweep's fills.

    python perf/bench_dialects.py [--rounds 200] [--fills 50 400 1600] [--beside CHECKOUT] [--json]

One connection sends each request in turn. The venue has a past of two days, so that candles of five
minutes reach into the reporting database. A sweep is one order that takes many resting orders, and
is timed until the account's stream has delivered its last fill.

The exit code is 1 if a median misses its target. An order may take 1 ms longer than over the REST
API, and 500 candles may take 20 ms. A fill of the largest sweep may take twice as long as one of
the smallest. `--beside` compares this checkout with another one in alternating runs.
"""

import argparse
import hmac
import json
import statistics
import sys
import tempfile
import time
from collections import defaultdict
from collections.abc import Callable, Mapping, Sequence
from contextlib import closing, redirect_stdout
from http.client import HTTPConnection
from pathlib import Path
from typing import Final
from urllib.parse import urlencode

from websockets.sync.client import ClientConnection, connect

sys.path.append(str(Path(__file__).resolve().parent.parent))  # Another build comes first.

from oms.admin.samples import GUEST, MAKERS, TAKERS, demo_config
from oms.cli.report.places import ReportPaths
from oms.cli.report.tables import up_to_date
from oms.cli.run_bot import own_key
from oms.client import Client
from oms.lab.made_up_past import format_with_past
from oms.local.venue import LocalVenue
from perf.builds_in_turn import NoFigure, build_folder, in_turn
from perf.figures import Figures, progress, show

ORDER_MORE_MS_MAX: Final = 1.0
CANDLES_MS_MAX: Final = 20.0
FILL_TIME_RATIO_MAX: Final = 2.0
SWEEPS: Final = 3  # The number of sweeps of each size.
SWEPT: Final = "OAK"
RUNS_BESIDE: Final = 5
WAIT_S: Final = 120.0
PAST_HOURS: Final = 48
ROUND_S: Final = 0.07  # three orders in each: below a user's limit of 50 a second
NAMES_HEARD_S: Final = 0.5  # until the gateway knows a new key
Request = tuple[str, str, str, dict[str, str]]  # method, target, body, headers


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


def time_sweeps(
    venue: LocalVenue, api: str, key: tuple[str, str], password: str, sizes: Sequence[int]
) -> dict[str, float]:
    """The median time of a sweep of each size, in milliseconds. `password` is the seller's."""
    host, port = venue.addresses_of("http")[0]
    path, subscribe, last_fill = STREAMS[api]
    took_ms: dict[str, list[float]] = defaultdict(list)
    with (
        Client.connect(venue.addresses_of("binary"), MAKERS[0], password, from_seq=0) as seller,
        closing(HTTPConnection(host, port)) as connection,
        connect(f"ws://{host}:{port}{path}", proxy=None) as socket,
    ):
        subscribe(socket, *key)
        last_price: Request = ("GET", f"/binance/api/v3/ticker/price?symbol={SWEPT}", "", {})
        price = json.loads(ask(connection, last_price))["price"]
        for number, size in enumerate(list(sizes) * SWEEPS):
            for _ in range(size):
                seller.enter(SWEPT, "SELL", 1, price)
            seller.settle(WAIT_S)
            request = requests(f"sweep{number}", "", *key, qty=size)[api]
            began = time.perf_counter()
            ask(connection, request)
            while last_fill not in socket.recv(WAIT_S, decode=True):
                pass
            took_ms[str(size)].append((time.perf_counter() - began) * 1_000)
    return medians(took_ms)


def time_requests(
    venue: LocalVenue, key: tuple[str, str], password: str, rounds: int
) -> dict[str, float]:
    """The median time of each of `requests`, in milliseconds. The orders find no seller."""
    took_ms: dict[str, list[float]] = defaultdict(list)
    with closing(HTTPConnection(*venue.addresses_of("http")[0])) as connection:
        login = json.dumps({"user": GUEST, "password": password})
        token = json.loads(ask(connection, ("POST", "/v1/tokens", login, {})))["token"]
        for number in range(rounds):
            turn = [*requests(str(number), token, *key).items()]
            for name, request in turn[number % len(turn) :] + turn[: number % len(turn)]:
                began = time.perf_counter()
                ask(connection, request)
                took_ms[name].append((time.perf_counter() - began) * 1_000)
            time.sleep(ROUND_S)
    return medians(took_ms)


def medians(took_ms: Mapping[str, list[float]]) -> dict[str, float]:
    return {name: round(statistics.median(times), 2) for name, times in took_ms.items()}


def is_proportional(sweep_ms: Mapping[str, float]) -> bool:
    per_fill = {int(size): took_ms / int(size) for size, took_ms in sweep_ms.items()}
    return per_fill[max(per_fill)] <= FILL_TIME_RATIO_MAX * per_fill[min(per_fill)]


def measure(rounds: int, sizes: Sequence[int], data: Path) -> Figures:
    config = demo_config(1)
    passwords = {user.name: user.password for user in config.users}
    progress(f"a venue with a past of {PAST_HOURS} hours")
    with LocalVenue(format_with_past(data, config, PAST_HOURS, others=["http"])) as venue:
        venue.start()
        up_to_date(ReportPaths(data, None, None)).close()
        with redirect_stdout(sys.stderr):
            guest_key, buyer_key = own_key(data, GUEST), own_key(data, TAKERS[0])
        time.sleep(NAMES_HEARD_S)
        p50 = time_requests(venue, guest_key, passwords[GUEST], rounds)
        progress("sweeps")
        sweeps = {
            api: time_sweeps(venue, api, buyer_key, passwords[MAKERS[0]], sizes) for api in STREAMS
        }
    orders = {name: p50[name] for name in ("native", "binance", "alpaca")}
    candles = {name: p50[name] for name in ("1m", "5m")}
    is_good = (
        max(orders.values()) - p50["native"] <= ORDER_MORE_MS_MAX
        and max(candles.values()) <= CANDLES_MS_MAX
        and all(map(is_proportional, sweeps.values()))
    )
    swept = {f"{api}_sweep_ms": times for api, times in sweeps.items()}
    return {"order_ms": orders, "candles_ms": candles, **swept, "is_good": is_good}


def in_microseconds(figures: dict[str, object]) -> dict[str, float]:
    """All times of a run in one table."""
    return {
        f"{group.removesuffix('_ms')}_{name}_us": round(took_ms * 1_000)
        for group, times in figures.items()
        if isinstance(times, dict)
        for name, took_ms in times.items()
    }


def main() -> int:
    """Command line."""
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0] if __doc__ else "")
    parser.add_argument("--rounds", type=int, default=200)
    parser.add_argument("--fills", type=int, nargs="+", default=[50, 400, 1_600])
    parser.add_argument("--beside", type=build_folder, help="a checkout with its own .venv")
    parser.add_argument("--runs", type=int, default=RUNS_BESIDE, help="of each checkout")
    parser.add_argument("--no-targets", action="store_true", help="exit with 0 in any case")
    parser.add_argument("--json", action="store_true")
    options = parser.parse_args()
    if options.beside:
        same = [
            "--no-targets",
            "--rounds",
            str(options.rounds),
            "--fills",
            *map(str, options.fills),
        ]
        program = Path(__file__).resolve()
        try:
            compared = in_turn(
                program, same, options.beside, rounds=options.runs, read=in_microseconds
            )
        except NoFigure as error:
            raise SystemExit(f"no figure: {error}") from None
        show(compared, as_json=options.json)
        return 0
    with tempfile.TemporaryDirectory(prefix="oms-dialects-") as folder:
        figures = measure(options.rounds, options.fills, Path(folder) / "venue")
    show(figures, as_json=options.json)
    return 0 if figures["is_good"] or options.no_targets else 1


if __name__ == "__main__":
    sys.exit(main())

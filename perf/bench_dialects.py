"""What a bot waits for in Binance's and Alpaca's dialect: an order, and 500 candles.

    python perf/bench_dialects.py [--rounds 200] [--json]

One connection asks for each thing in turn, at a venue with a past of two days, so that candles of
five minutes reach into the tables of reports. The bars, both for p50: an order takes at most 1 ms
longer than by the native API, 500 candles at most 20 ms; exit code 1 when one is missed.
"""

import argparse
import hmac
import json
import statistics
import sys
import tempfile
import time
from collections import defaultdict
from contextlib import closing, redirect_stdout
from http.client import HTTPConnection
from pathlib import Path
from typing import Final
from urllib.parse import urlencode

sys.path.insert(0, str(Path(__file__).resolve().parent.parent))

from oms.admin.samples import GUEST, demo_config
from oms.cli.report.places import ReportPaths
from oms.cli.report.tables import up_to_date
from oms.cli.run_bot import own_key
from oms.lab.made_up_past import format_with_past
from oms.local.venue import LocalVenue
from perf.figures import Figures, progress, show

ORDER_MORE_MS_MAX: Final = 1.0
CANDLES_MS_MAX: Final = 20.0
PAST_HOURS: Final = 48
ROUND_S: Final = 0.07  # three orders in each: below a user's limit of 50 a second
NAMES_HEARD_S: Final = 0.5  # until the gateway knows a new key
Request = tuple[str, str, str, dict[str, str]]  # method, target, body, headers


def requests(name: str, token: str, key_id: str, secret: str) -> dict[str, Request]:
    """The same market order in each language, which finds nobody; candles of one day and three."""
    native = {"client_order_id": f"n{name}", "symbol": "OAK", "side": "BUY", "order_qty": "1"}
    alpaca = {"client_order_id": f"a{name}", "symbol": "OAK", "side": "buy", "qty": "1"}
    query = urlencode({
        "newClientOrderId": f"b{name}", "symbol": "OAK", "side": "BUY", "type": "MARKET",
        "quantity": 1, "timestamp": time.time_ns() // 1_000_000,
    })  # fmt: skip
    query += "&signature=" + hmac.new(secret.encode(), query.encode(), "sha256").hexdigest()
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


def measure(rounds: int, data: Path) -> Figures:
    config = demo_config(1)
    (password,) = [user.password for user in config.users if user.name == GUEST]
    took_ms: dict[str, list[float]] = defaultdict(list)
    progress(f"a venue with a past of {PAST_HOURS} hours")
    with LocalVenue(format_with_past(data, config, PAST_HOURS, others=["http"])) as venue:
        venue.start()
        up_to_date(ReportPaths(data, None, None)).close()
        with redirect_stdout(sys.stderr):
            key = own_key(data, GUEST)
        time.sleep(NAMES_HEARD_S)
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
    p50 = {name: round(statistics.median(times), 2) for name, times in took_ms.items()}
    orders = {name: p50[name] for name in ("native", "binance", "alpaca")}
    candles = {name: p50[name] for name in ("1m", "5m")}
    is_good = (
        max(orders.values()) - p50["native"] <= ORDER_MORE_MS_MAX
        and max(candles.values()) <= CANDLES_MS_MAX
    )
    return {"order_ms": orders, "candles_ms": candles, "is_good": is_good}


def main() -> int:
    """Command line."""
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0] if __doc__ else "")
    parser.add_argument("--rounds", type=int, default=200)
    parser.add_argument("--json", action="store_true")
    options = parser.parse_args()
    with tempfile.TemporaryDirectory(prefix="oms-dialects-") as folder:
        figures = measure(options.rounds, Path(folder) / "venue")
    show(figures, as_json=options.json)
    return 0 if figures["is_good"] else 1


if __name__ == "__main__":
    sys.exit(main())

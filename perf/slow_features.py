"""The cost of features whose time could grow with a day's orders or a recording's rows.

`bench_width.py` calls `measure_inputs`. An account's first order is timed by the clock, because
its client waits for it. All other figures are CPU time.
"""

import contextlib
import http.client
import json
import time
import warnings
from collections.abc import Callable
from pathlib import Path
from tempfile import TemporaryDirectory
from typing import Final, NamedTuple

from websockets.sync.client import connect

from oms.client import Client
from oms.config import UserConfig
from oms.lab import Market
from oms.local.venue import LocalVenue
from perf import process_usage
from perf.bench_http import token_of
from perf.builds_in_turn import OWN, NoFigure
from perf.figures import progress
from perf.flows import members
from perf.flows.member_rounds import BY_OUCH, MemberVenue
from perf.recorded_files import write_lobster, write_quotes
from perf.started_venue import started_venue


class Input(NamedTuple):
    """The past orders of one account, and the rows of a recording."""

    orders: int
    rows: int


INPUTS: Final = {"small": Input(2_000, 100_000), "large": Input(20_000, 1_000_000)}
WAIT_S: Final = 120
SETTLED_EVERY: Final = 1_000

Figures = dict[str, float]


def measure_inputs() -> dict[str, Figures]:
    """Return each figure by its name and by the name of the input."""
    figures: dict[str, Figures] = {}
    for label, size in INPUTS.items():
        progress(f"features with the {label} input")
        for name, value in (measure_venue(size.orders) | measure_recordings(size.rows)).items():
            figures.setdefault(name, {})[label] = round(value, 2)
    return figures


def measure_venue(orders: int) -> Figures:
    """Two accounts get that many past orders, which the gateway has not loaded."""
    config = members.production_config()
    with started_venue(OWN, config) as venue, contextlib.ExitStack() as stack:
        members.set_production_limits(venue, max_open_orders=1_000_000)
        traders = MemberVenue(venue, config, stack)
        traders.users = config.users[:2]
        plans = members.plans_of(orders * len(config.users))[:2]
        traders.saturate(BY_OUCH, plans)
        resuming, trading, idle, bursting = config.users[:4]
        first_order_ms(venue, idle)  # The gateway's own first order imports modules.
        return {
            "resume_us_per_event": resume_us(venue, resuming, members.report_count(plans[0])),
            "client_us_per_order": client_us(venue, bursting, orders),
            "first_rest_order_ms": first_order_ms(venue, trading),
        }


def first_order_ms(venue: LocalVenue, user: UserConfig) -> float:
    [address] = venue.addresses_of("http")
    headers = _bearer(venue, user)
    order = json.dumps({"symbol": "S0", "side": "BUY", "price": "99", "order_qty": "1"})
    with contextlib.closing(http.client.HTTPConnection(*address, timeout=WAIT_S)) as connection:
        began_s = time.monotonic()
        connection.request("POST", "/v1/orders", order, headers)
        response = connection.getresponse()
        answer, waited_s = response.read(), time.monotonic() - began_s
    if response.status != http.HTTPStatus.CREATED:
        raise NoFigure(f"the first order was rejected: {answer!r}")
    return waited_s * 1_000


def resume_us(venue: LocalVenue, user: UserConfig, events: int) -> float:
    """Return the HTTP gateway's time per event to load an account and send its whole day."""
    [(host, port)] = venue.addresses_of("http")
    [name] = (one.name for one in venue.folder.venue.gateways if one.protocol == "http")
    pid, headers = venue.pids()[name], _bearer(venue, user)
    if pid is None:
        raise NoFigure("the HTTP gateway is not running")
    request = {"op": "subscribe", "channel": "orders", "account": user.name, "after": "0"}
    address = f"ws://{host}:{port}/v1/stream"
    with connect(address, additional_headers=headers, max_queue=None) as stream:
        before_ns, count = process_usage.cpu_ns(pid), 0
        stream.send(json.dumps(request))
        while count < events:
            message = json.loads(stream.recv(WAIT_S))
            if message["type"] == "error":
                raise NoFigure(f"the stream has failed: {message}")
            count += message["type"] == "event"
        return (process_usage.cpu_ns(pid) - before_ns) / events / 1_000


def client_us(venue: LocalVenue, user: UserConfig, orders: int) -> float:
    """Return the client's time to send an order, and to read its acknowledgment as an event."""
    with Client.connect(venue.gateway_addresses, user.name, user.password) as client:
        before_ns = time.process_time_ns()
        for number in range(1, orders + 1):
            client.enter("S0", "BUY", 1, "99.00")
            if number % SETTLED_EVERY == 0:
                client.settle(WAIT_S)
        list(client.events(0))
        return (time.process_time_ns() - before_ns) / orders / 1_000


def measure_recordings(rows: int) -> Figures:
    with TemporaryDirectory() as name, warnings.catch_warnings(action="ignore"):
        quotes, trades = write_quotes(Path(name), rows)
        day = Market.day(write_lobster(Path(name), rows))  # This also imports the readers.
        return {
            "quotes_csv_s": _cpu_s(lambda: Market.day(quotes, trades=trades)),
            "play_s": _cpu_s(lambda: day.play(buy_every_30_s)),
        }


def buy_every_30_s(client: Client) -> None:
    while True:
        client.sleep(30)
        client.enter("TEST", "BUY", 10, None)


def _bearer(venue: LocalVenue, user: UserConfig) -> dict[str, str]:
    return {"Authorization": f"Bearer {token_of(venue.addresses_of('http')[0], user)}"}


def _cpu_s(work: Callable[[], object]) -> float:
    before_s = time.process_time()
    work()
    return time.process_time() - before_s

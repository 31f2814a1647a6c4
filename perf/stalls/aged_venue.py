"""A production venue in which four members have traded much, and the large requests of its day.

bench_stalls.py times each request. Two members trade with each other by FIX, and two by OUCH. A
fifth of their orders stay open. A request ends when its whole response has arrived.
"""

import contextlib
import http.client
import socket
import time
from http import HTTPStatus
from pathlib import Path
from typing import Final

from oms.config import VenueConfig
from oms.local.venue import LocalVenue
from oms.venue.history.store import tables_of
from oms.wire import open_orders, soupbin
from perf.bench_fix import ANSWER_S, OuchLine
from perf.bench_history import wait_for_rows
from perf.bench_http import token_of
from perf.builds_in_turn import NoFigure
from perf.flows import members
from perf.flows.catalog import FLOWS, Kind
from perf.flows.plan import TICK, Action, Order, Request
from perf.flows.readers import REPORT, DropCopy, counting
from perf.flows.rounds import drive
from perf.flows.sessions import FixClient, OuchClient, Session
from perf.stalls.bystanders import PRICE, receive
from perf.started_venue import run_oms

OPEN_EVERY: Final = 5
ORDERS_AT_ONCE: Final = 10_000
LOADED_WITHIN_S: Final = 60
_SYMBOLS: Final = [symbol.encode() for symbol in members.SYMBOLS[1:]]  # S0 is the bystanders'.


class AgedVenue:
    """`orders` is the number of orders of each of the four members."""

    def __init__(
        self,
        venue: LocalVenue,
        config: VenueConfig,
        stack: contextlib.ExitStack,
        *,
        build: Path,
        orders: int,
    ) -> None:
        self.venue = venue
        self._build = build
        self._orders = orders
        self._open_orders = orders // OPEN_EVERY
        self._reports = 2 * orders - self._open_orders
        self._users = users = config.users[:4]
        [fix], [self._ouch] = venue.addresses_of("fix"), venue.addresses_of("binary")
        [self._http] = venue.addresses_of("http")
        members.set_production_limits(venue, max_open_orders=orders + 10_000)
        venue.administrator.set_capacity(client_order_ids=2 * orders + 1_000_000)
        self._copy = DropCopy(fix, users[0])
        venue.administrator.add_session(users[0].name, name=self._copy.name, drop_copy=True)
        stack.enter_context(self._copy.logged_on())
        self._fix = [FixClient(fix, user, FLOWS["fix-plain"]) for user in users[:2]]
        for client in self._fix:
            stack.enter_context(client.socket)

    def age(self) -> None:
        sessions: list[Session] = [*self._fix]
        sessions += [OuchClient(self._ouch, user) for user in self._users[2:]]
        with counting({self._copy.connection: self._reports}, REPORT):
            for first in range(0, self._orders, ORDERS_AT_ONCE):
                numbers = range(first, min(first + ORDERS_AT_ONCE, self._orders))
                buys, sells = ([_order(n, is_buy=side) for n in numbers] for side in (True, False))
                plans = zip(sessions, (buys, sells, buys, sells), strict=True)
                drive({session: session.prepare(plan) for session, plan in plans}, 0)
                if any(session.finish()["rejected"] for session in sessions):
                    raise NoFigure("an order was rejected while the venue was aged")
        wait_for_rows(tables_of(self.venue.folder.path), self.venue)

    def resend(self) -> None:
        self._fix[0].send(b"2", [(b"7", b"1"), (b"16", b"0")])
        _read(self._fix[0].socket, b"\x0143=Y\x01", self._reports + 1)  # The Logon has a gap fill.

    def resend_copies(self) -> None:
        self._copy.request_resend()
        _read(self._copy.connection, REPORT, self._reports)

    def mass_status(self) -> None:
        self._fix[1].send(b"AF", [(b"584", b"%d" % time.time_ns()), (b"585", b"7")])
        _read(self._fix[1].socket, b"\x01150=I\x01", self._open_orders)

    def replay(self) -> None:
        """Log in from the first message, and read up to the member's last order."""
        user = self._users[2]
        login = soupbin.LoginRequest(user.name.encode(), user.password.encode(), b"", 1, 60_000)
        with socket.create_connection(self._ouch, ANSWER_S) as connection:
            connection.sendall(soupbin.login_request(login))
            _read(connection, b"B\0\0\0\x01S", self._orders)  # A side, a quantity and a symbol.

    def list_orders(self) -> None:
        with OuchLine(self._ouch, self._users[3]).socket as connection:
            connection.sendall(open_orders.packet(open_orders.REQUEST_ALL))
            _read(connection, open_orders.ROW, self._open_orders)

    def get(self, path: str) -> None:
        """Send a REST request as a member who has traded much, and repeat it after a 503."""
        headers = {"Authorization": f"Bearer {token_of(self._http, self._users[0])}"}
        until_s = time.monotonic() + LOADED_WITHIN_S
        status: int = HTTPStatus.SERVICE_UNAVAILABLE
        while status == HTTPStatus.SERVICE_UNAVAILABLE and time.monotonic() < until_s:
            connection = http.client.HTTPConnection(*self._http, timeout=LOADED_WITHIN_S)
            with contextlib.closing(connection):
                connection.request("GET", path, headers=headers)
                response = connection.getresponse()
                response.read()
            status = response.status
            time.sleep(float(response.getheader("Retry-After", "0")))
        if status != HTTPStatus.OK:
            raise ConnectionError(f"GET {path} returned {status}")

    def run(self, *words: str) -> None:
        run_oms(self._build, self.venue.folder.path, *words)

    def snapshot(self) -> None:
        leader = self.venue.leader()
        follower = next(one.node_id for one in self.venue.nodes if one.node_id != leader)
        self.run("snapshot", "create", "--node", follower)


def _order(number: int, *, is_buy: bool) -> Request:
    group, place = divmod(number, OPEN_EVERY)
    symbol, price = _SYMBOLS[group % len(_SYMBOLS)], PRICE
    if place == OPEN_EVERY - 1:
        price += (1 + group % 400) * (-TICK if is_buy else TICK)
    return Request(Action.NEW, Order(Kind.PLAIN, symbol, is_buy, 1, price))


def _read(connection: socket.socket, marker: bytes, count: int) -> None:
    tail = b""
    while count > 0:
        data = tail + receive(connection)
        count -= data.count(marker)
        tail = data[1 - len(marker) :]

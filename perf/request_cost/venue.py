"""A running venue of a given size, with the clients and the CPU clock of the benchmark.

Every trader has 16 positions and one open order, and every held instrument has 40 holders. A
request about one of them therefore returns the same in every size.
"""

import contextlib
import json
import re
import time
from collections.abc import Iterator, Mapping
from http import HTTPStatus
from http.client import HTTPConnection
from typing import Any, Final, NamedTuple

import grpc

from oms.cli.report.places import ReportPaths, path_of
from oms.config import (
    AccountConfig,
    CapacityConfig,
    CurrencyConfig,
    FeesConfig,
    InstrumentConfig,
    TickTableConfig,
    UserConfig,
    VenueConfig,
)
from oms.datadir.guardian import guarded_folder
from oms.datadir.processes import HISTORY, Processes
from oms.grpc.quorate_pb2_grpc import QuorateStub
from oms.local.venue import LocalVenue
from oms.venue.history.store import Store, layout_of
from perf.builds_in_turn import OWN
from perf.started_venue import run_oms

PASSWORD: Final = "KX7MQP2ZR4"
ADMINISTRATOR: Final = "ADA"
FEE_ACCOUNT: Final = "FEES"
TICK_TABLE: Final = "CENTS"
POSITIONS: Final = 16
WAIT_S: Final = 600.0
_POLL_S: Final = 0.02
_HELD_SHARE: Final = 5 / 8
_NO_LIMIT: Final = 1_000_000
_ELECTION_TIMEOUT_MS: Final = 10_000
_CAPACITY: Final = CapacityConfig(
    orders_max=1 << 14, instruments_max=1_024, participants_max=2_200, accounts_max=2_200,
    users_max=2_200, sessions_max=7_000,
)  # fmt: skip


class RequestFailed(Exception):
    """The venue has responded with an error, so the case has no figure."""


class Size(NamedTuple):
    """The numbers of traders and instruments in a venue."""

    traders: int
    instruments: int

    @property
    def held(self) -> int:
        """The number of instruments that have holders."""
        return round(self.instruments * _HELD_SHARE)


def trader(number: int) -> str:
    """Return the name of a trader's user, account and participant."""
    return f"T{number:03}"


def held(number: int) -> str:
    return f"H{number:03}"


def unheld(number: int) -> str:
    return f"U{number:03}"


TRADER: Final = trader(0)  # This is the account under test.
SYMBOL: Final = held(0)


class SizedVenue:
    """The clients of one venue."""

    def __init__(self, venue: LocalVenue, size: Size, channel: grpc.Channel) -> None:
        self.local, self.size, self.stub = venue, size, QuorateStub(channel)
        self.admin = venue.administrator
        self.http_address = venue.addresses_of("http")[0]
        self._http = HTTPConnection(*self.http_address, timeout=WAIT_S)
        self._tokens: dict[str, str] = {}
        history = Processes(venue.folder.run, venue.folder.logs).pid(HISTORY)
        self._pids = {pid for pid in (*venue.pids().values(), history) if pid}

    def cpu_ns(self) -> int:
        """Return the CPU time of the node, the gateways and `history`."""
        # Linux derives the ID of a process's CPU clock from its process ID in this way.
        return sum(time.clock_gettime_ns(~pid << 3 | 2) for pid in self._pids)

    def applied_index(self) -> int:
        return max(one.applied_index for one in self.local.statuses(WAIT_S).values() if one)

    def await_history(self, *, with_balances: bool = False) -> None:
        """Wait until the reporting database has every entry, and perhaps the balances after it."""
        wanted, deadline = self.applied_index(), time.monotonic() + WAIT_S
        while self._stored_index(with_balances=with_balances) < wanted:
            if time.monotonic() > deadline:
                raise SystemExit(f"no figure: `history` did not reach log index {wanted}")
            time.sleep(_POLL_S)

    def _stored_index(self, *, with_balances: bool) -> int:
        path = path_of(ReportPaths(self.local.folder.path, None, None))
        if not layout_of(path):  # The database does not exist yet.
            return 0
        with contextlib.closing(Store(path, is_read_only=True)) as store:
            progress = store.progress()
            return store.balanced_index if with_balances or not progress else progress.log_index

    def reconnect(self) -> None:
        """Replace the HTTP connection, which the gateway closes when it is idle."""
        self._http.close()
        self._http.connect()

    def send(
        self, method: str, target: str, headers: Mapping[str, str], body: object = None
    ) -> bytes:
        self._http.request(method, target, None if body is None else json.dumps(body), {**headers})
        response = self._http.getresponse()
        content = response.read()
        if response.status >= HTTPStatus.MULTIPLE_CHOICES:
            raise RequestFailed(f"{target} returned {response.status}: {content.decode()}")
        return content

    def bearer(self, user: str) -> dict[str, str]:
        if user not in self._tokens:
            login = {"user": user, "password": PASSWORD}
            self._tokens[user] = json.loads(self.send("POST", "/v1/tokens", {}, login))["token"]
        return {"authorization": f"Bearer {self._tokens[user]}"}

    def rest(  # type: ignore[explicit-any]  # The caller knows the form of the JSON.
        self, user: str, method: str, target: str, body: object = None
    ) -> Any:
        return json.loads(self.send(method, target, self.bearer(user), body))

    def enter(self, user: str, symbol: str, side: str, price: str) -> int:
        """Enter an order for one share, and return its ID."""
        order = {"symbol": symbol, "side": side, "price": price, "order_qty": "1"}
        return int(self.rest(user, "POST", "/v1/orders", order)["order_id"])

    def trade(self) -> int:
        """Let the account under test buy one share, and return the match's ID."""
        self.enter(trader(self.size.held), SYMBOL, "SELL", "10.00")
        self.enter(TRADER, SYMBOL, "BUY", "10.00")
        trades = self.rest(TRADER, "GET", f"/v1/instruments/{SYMBOL}/trades")["trades"]
        return max(int(one["match_id"]) for one in trades)


@contextlib.contextmanager
def sized_venue(size: Size) -> Iterator[SizedVenue]:
    """Run a venue in which every trader has one open order."""
    with running_venue(size, _config(size)) as sized:
        for number in range(size.traders):
            sized.enter(trader(number), held(number % size.held), "BUY", "9.00")
        yield sized


@contextlib.contextmanager
def running_venue(size: Size, config: VenueConfig) -> Iterator[SizedVenue]:
    """Run one node, the four default gateways and `history`."""
    with guarded_folder() as folder:
        data = folder / "venue"
        venue = LocalVenue.format(
            data, config, node_count=1, others=["fix", "http", "grpc"], administers=True,
            election_timeout_ms=_ELECTION_TIMEOUT_MS,
        )  # fmt: skip
        for gateway in venue.folder.venue.gateways:
            path = venue.folder.gateway_settings(gateway.name)
            path.write_text(re.sub(r"(_per_second = ).*", rf"\g<1>{_NO_LIMIT}", path.read_text()))
        with venue:
            try:
                run_oms(OWN, data, "up", "--history")
                host, port = venue.addresses_of("grpc")[0]
                options = [("grpc.enable_http_proxy", 0)]
                with grpc.insecure_channel(f"{host}:{port}", options) as channel:
                    yield SizedVenue(venue, size, channel)
            finally:
                run_oms(OWN, data, "down", "--now")


def _config(size: Size) -> VenueConfig:
    names = [trader(number) for number in range(size.traders)]
    symbols = [*map(held, range(size.held)), *map(unheld, range(size.instruments - size.held))]
    accounts = [
        AccountConfig(
            firm=name,
            participant=name,
            cash="1000000",
            shares={held((number + offset) % size.held): 1_000 for offset in range(POSITIONS)},
        )
        for number, name in enumerate(names)
    ]
    return VenueConfig(
        instruments=[InstrumentConfig(symbol, reference_price="10.00") for symbol in symbols],
        participants=[*names, "HOUSE"],
        accounts=[*accounts, AccountConfig(firm=FEE_ACCOUNT, participant="HOUSE")],
        users=[
            *(UserConfig(name, name, PASSWORD, [name]) for name in names),
            UserConfig(ADMINISTRATOR, "HOUSE", PASSWORD, role="admin"),
        ],
        currencies=[CurrencyConfig("USD"), CurrencyConfig("EUR")],
        tick_tables=[TickTableConfig(TICK_TABLE, ["0:0.01"])],
        fees=[FeesConfig(to=FEE_ACCOUNT)],
        capacity=_CAPACITY,
    )

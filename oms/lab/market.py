"""`Market`: a whole venue as an object, with the product's own engine, sessions and clients.

Called by strategies, tests and notebooks (docs/lab.md). The market has its own time, which passes
only while a client waits. The same calls give the same events, and the same log.
"""

import asyncio
from collections.abc import Callable, Coroutine, Mapping, Sequence
from copy import copy
from pathlib import Path
from typing import TYPE_CHECKING, Final, Self, TypeVar
from weakref import WeakSet

from oms.client.aio import AsyncClient
from oms.client.blocking import BlockingOrder, Client
from oms.client.market_data import MarketData
from oms.config import SettingsError, VenueConfig, venue_config
from oms.faults import Wish, Wishes
from oms.lab import saving
from oms.lab.administrator import Administrator
from oms.lab.event_loop import MarketLoop
from oms.lab.feed import Feed, ItchFeed
from oms.lab.robots import make_a_market
from oms.lab.venue import Venue, open_venue
from oms.lab.wire import Latency, Wire
from oms.local.provoke import refused
from oms.local.samples import GUEST, GUEST_FIRM, demo_config, with_logins
from oms.messages.views import AccountView, BookView

SEED: Final = 1  # of the sample venue's prices
ADDRESS: Final = ("lab", 1)
LATENCY_MS_MAX: Final = 10_000
ROBOTS_MAX: Final = 100_000  # orders a second
_MS: Final = 1_000_000
_NS: Final = 1_000_000_000
_READ: Final = "docs/lab.md"

if TYPE_CHECKING:
    from oms.lab.recorded import RecordedDay
    from oms.lab.why import Why

T = TypeVar("T")


class Market:
    """See the module's header."""

    def __init__(
        self,
        config: VenueConfig | Mapping[str, object] | Path | str | None = None,
        *,
        latency_ms: float | tuple[float, float] = 0.0,
        robots: float = 0.0,
        seed: int = 1,
    ) -> None:
        """`config`: by default the venue of `oms demo`; otherwise in the forms of the fixture
        `venue_config`. `latency_ms`: delay of messages to the venue and back. `robots`: orders a
        second that robots send, chosen by `seed`. Raises: SettingsError.
        """
        self.config = demo_config(SEED) if config is None else venue_config(config)
        if robots:
            if not 1 <= robots <= ROBOTS_MAX:
                raise ValueError(f"robots={robots}: they send 1 to {ROBOTS_MAX:,} orders a second")
            self.config = with_logins(self.config)
        self._latency = read_latency(latency_ms)
        venue = open_venue(self.config)
        self._use_venue(venue)
        if robots:
            make_a_market(venue, self.config, self.client, rate=robots, seed=seed)

    def _use_venue(self, venue: Venue) -> None:
        self._venue = venue
        self._administrator = Administrator(venue, self.config.time_zone)
        self._wires: WeakSet[Wire] = WeakSet()
        self._wishes = Wishes("binary")

    @staticmethod
    def day(
        recording: Path | str | None = None, *, symbol: str | None = None,
        latency_ms: float | tuple[float, float] = 0.0, at: str | None = None,
    ) -> "RecordedDay":  # fmt: skip
        """A recorded day to trade in, from its beginning or from a time such as "10:15". The file
        is a message file of LOBSTER, a day in ITCH 5.0 (`symbol` chooses the instrument), orders of
        Databento, a venue's log or data folder. None: a generated day. Raises: SettingsError.
        """
        from oms.lab.recorded import read_day  # noqa: PLC0415 - it is a market itself

        return read_day(recording, symbol=symbol, latency_ms=latency_ms, at=at)

    def client(self, user: str = GUEST, *, from_seq: int = 1) -> Client:
        """A logged-in client. Its waits move the market's time alone. Raises: SettingsError."""
        self._check_user(user)
        return Client.connect(ADDRESS, user, "", from_seq=from_seq, outside=self)

    def _check_user(self, user: str) -> None:
        users = [one.name.strip("\0 ") for one in self._venue.directory.views.users[1:]]
        if user.upper() not in users:
            raise SettingsError(
                what=f"there is no user {user!r} in this market",
                why=f"there are {', '.join(users) or 'none'}",
                do="take one of these, or add yours to the market's configuration",
                read=_READ,
            )

    def provoke(self, user: str, fault: str, *, ms: int = 0, reason: str = "") -> str:
        """Cause a fault on demand for one login; returns its description. Raises: SettingsError."""
        self._check_user(user)
        wish = Wish(user, fault, ms, reason)
        told = self._wishes.hear(wish, self._wires)
        if told.why_not:
            raise refused(wish, told.why_not, "ask for another one")
        return told.does

    def admin(self, *words: object) -> str:
        """Run a verb of `oms admin`, as `market.admin("phase", "ALDER", "HALTED")`; returns what it
        prints. Raises: SettingsError.
        """
        return self._administrator.run(*words)

    async def async_client(self, user: str = GUEST, *, from_seq: int = 1) -> AsyncClient:
        """A logged-in asyncio client, for programs under `run_async`. Raises: SettingsError."""
        self._check_user(user)
        return await AsyncClient.connect(ADDRESS, user, "", from_seq=from_seq)

    def run_async(self, main: Coroutine[object, object, T]) -> T:
        """Run a coroutine like `asyncio.run`, with every sleep and time-out in the market's time.
        Where a loop runs already, as in a notebook, use `client` instead.
        """
        with asyncio.Runner(loop_factory=lambda: MarketLoop(self._venue, self._dial)) as runner:
            return runner.run(main)

    def feed(
        self, topics: Sequence[str | bytes] | str | bytes, *, from_seq: int | None = None
    ) -> Feed:
        """A reader of market data and executions, like `oms.client.FeedReader`: from now on, or
        from a number. Raises: ValueError for an unknown topic.
        """
        return Feed(self._venue, topics, from_seq, self._latency.back_ns)

    def market_data(self, *symbols: str) -> MarketData:
        """The books of these instruments, or of all, like `oms.client.MarketData`."""
        return MarketData(ItchFeed(self._venue, self._latency.back_ns), symbols)

    def book(self, symbol: str, depth: int = 10) -> BookView:
        """The best levels of each side; prices in 0.0001. Raises: SettingsError."""
        instruments = self._venue.directory.instruments
        found = self._venue.engine.book(number_of(symbol, instruments, "instrument"), depth)
        assert found is not None, "the directory has it"
        return found

    def account(self, firm: str = GUEST_FIRM) -> AccountView:
        """Cash, positions and limits of an account. Raises: SettingsError."""
        accounts = self._venue.directory.accounts
        found = self._venue.engine.account(number_of(firm, accounts, "account"))
        assert found is not None, "the directory has it"
        return found

    def digest(self) -> str:
        """The digest of the whole log, as nodes compute it. Equal markets have equal digests."""
        return f"{self._venue.engine.digest():016x}"

    def why(self, order: BlockingOrder | int | str, *, user: str = "") -> "Why":
        """Explains why an order was not filled, or was refused. `order`: of a client, a number of
        the venue, or `user`'s name for it. Raises: SettingsError (unknown order).
        """
        from oms.lab.why import explain  # noqa: PLC0415 - few ask

        if isinstance(order, BlockingOrder):
            refused = order.urn, order.client.session.user  # a refused order has no other number
            order, user = (order.order_id, "") if order.order_id else refused
        return explain(self._venue.entries, str(order), user)

    def chart(self, path: Path | str, symbol: str = "", firm: str = GUEST_FIRM) -> None:
        """Draw a day as an SVG: the price, and an account's trades and position.

        Args:
            path: The file to write. An existing file is replaced.
            symbol: The instrument. The default is the first instrument.
            firm: The account.

        Raises:
            FileExistsError: The path is a file of a venue or a backup. Nothing was written.
        """
        from oms.lab.chart import draw  # noqa: PLC0415 - few want one

        names = self._venue.directory
        instrument_id = number_of(symbol, names.instruments, "instrument") if symbol else 1
        account_id = number_of(firm, names.accounts, "account")
        drawing = draw(self._venue, instrument_id, account_id)
        saving.save(Path(path), [drawing.encode()], saving.is_chart)

    def sleep(self, seconds: float) -> None:
        self._venue.wait(round(seconds * _NS))

    def run(self, seconds: float = 60.0, *, until: Callable[[], bool] = lambda: False) -> bool:
        """Let time pass until `until()` is true, or for so long. Returns whether it became true."""
        end_ns = self._venue.now_ns + round(seconds * _NS)
        return self._venue.run(end_ns, until)

    def monotonic(self) -> float:
        """Seconds since the market began."""
        return self.monotonic_ns() / _NS

    def monotonic_ns(self) -> int:
        """The same clock in nanoseconds."""
        return self._venue.monotonic_ns

    def fork(self) -> Self:
        """A copy of the market that continues from this moment. Clients have to log in to it."""
        fork = copy(self)
        fork._use_venue(self._venue.fork())  # noqa: SLF001 - it is of this class
        return fork

    def save(self, path: Path | str) -> None:
        """Write the log to a file, as `oms log export --raw` does; `oms report --file` reads it.

        Args:
            path: The file to write. An existing file is replaced, even the log that this market
                was opened from.

        Raises:
            FileExistsError: The path is a file of a venue or a backup. Nothing was written.
        """
        saving.save(Path(path), [self._venue.before, self._venue.log], saving.is_saved_log)

    @staticmethod
    def open(log: Path | str, *, at: str | None = None) -> "Market":
        """The venue of a saved log, as it was at its end or at a time of its last day, such as
        "10:15:03". It continues from there, without clients. Raises: SettingsError.
        """
        from oms.lab.past import PastMarket  # noqa: PLC0415 - it is a market itself

        return PastMarket(Path(log), at)

    def connect(self, _address: tuple[str, int], *, has_others: bool) -> Wire:
        del has_others
        return self._dial()

    def _dial(self) -> Wire:
        wire = Wire(self._venue, self._latency, self._wishes)
        self._wires.add(wire)
        return wire


def read_latency(latency_ms: float | tuple[float, float]) -> Latency:
    both = latency_ms if isinstance(latency_ms, tuple) else (latency_ms, latency_ms)
    match both:
        case (int() | float() as there, int() | float() as back) if (
            0 <= there <= LATENCY_MS_MAX and 0 <= back <= LATENCY_MS_MAX
        ):
            return Latency(round(there * _MS), round(back * _MS))
    raise ValueError(f"latency_ms is {latency_ms!r}: each way takes 0 to {LATENCY_MS_MAX:,} ms")


def number_of(name: str, known: Mapping[bytes, int], what: str) -> int:
    number = known.get(name.encode())
    if number is None:
        raise SettingsError(
            what=f"there is no {what} {name!r} in this market",
            why=f"there are {', '.join(one.decode() for one in known) or 'none'}",
            do="take one of these, or add yours to the market's configuration",
            read=_READ,
        )
    return number

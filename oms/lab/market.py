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

from msgspec.structs import astuple

from oms.admin.reserved_account import check_robots
from oms.admin.samples import GUEST, GUEST_FIRM, demo_config, with_logins
from oms.client.aio import AsyncClient
from oms.client.blocking import BlockingOrder, Client
from oms.client.instrument_units import InstrumentUnits, units_of_scale
from oms.client.market_data import MarketData
from oms.config import VenueConfig, venue_config
from oms.errors import InvalidArgument
from oms.lab import saving
from oms.lab.administrator import MarketHost
from oms.lab.book_levels import use_price_units
from oms.lab.event_loop import MarketLoop
from oms.lab.fault_injection import FaultInjection
from oms.lab.feed import Feed, ItchFeed
from oms.lab.lookup import check_has_account, check_user, number_of
from oms.lab.paths import LabPaths, NoTraders
from oms.lab.robots import make_a_market
from oms.lab.user_path import user_path
from oms.lab.venue import Venue, open_venue
from oms.lab.wire import Latency, Wire, read_latency
from oms.messages.views import AccountView, BookView, print_with_scale
from oms.runtime.memory_limit import ReportingMemory
from oms.testvenue.faults.queue import FaultQueue
from oms.testvenue.price_paths.interface import PricePaths
from oms.venue.history.log_header import Description, header_for

SEED: Final = 1  # of the sample venue's prices
ADDRESS: Final = ("lab", 1)
ROBOTS_MAX: Final = 100_000  # orders a second
_NS: Final = 1_000_000_000

if TYPE_CHECKING:
    from oms.admin.administrator import Administrator
    from oms.counterparty import Counterparty
    from oms.lab.backtest.convert_day import Source
    from oms.lab.backtest.day_venue import Tick
    from oms.lab.backtest.recorded import RecordedDay
    from oms.lab.why.explain import Why
    from oms.replay.units import Units

T = TypeVar("T")


class Market(FaultInjection):
    """An exchange that runs inside your Python process, in simulated time.

    It uses the matching engine, the OUCH session and the client of a real venue, but no server,
    disk or network. Simulated time passes only while your program waits for a client or calls
    `sleep` or `run`. The same calls always produce the same events.

    Args:
        config: The instruments, accounts and users, as a `VenueConfig`, a dict, or the path of a
            TOML configuration file. The default is the sample venue of `oms demo`.
        latency_ms: The one-way network delay in milliseconds, from 0 to 10,000. A pair gives the
            delay to the venue and the delay back.
        robots: The number of orders per second that eight simulated traders send in total, from 1
            to 100,000. With 0, there are no simulated traders.
        seed: The random seed of the simulated traders.

    Attributes:
        config: The `VenueConfig` that the market was created from. It is empty for a market that
            was opened from a log.

    Raises:
        InvalidConfiguration: The configuration is invalid, or the simulated traders cannot trade
            one of its instruments.
        ValueError: `latency_ms` or `robots` is out of range.
        MemoryError: The system has refused memory. Any method can raise this error. If the market
            was changing at that moment, all later calls raise it too.
    """

    _saved_description: Description | None = None  # of the log that the market was opened from

    def __init__(
        self,
        config: VenueConfig | Mapping[str, object] | Path | str | None = None,
        *,
        latency_ms: float | tuple[float, float] = 0.0,
        robots: float = 0.0,
        seed: int = 1,
    ) -> None:
        self.config = (
            demo_config(SEED)
            if config is None
            else venue_config(user_path(config) if isinstance(config, str | Path) else config)
        )
        if robots:
            if not 1 <= robots <= ROBOTS_MAX:
                raise ValueError(
                    f"robots must be 0, or 1 to {ROBOTS_MAX:,} orders per second, not {robots}"
                )
            check_robots(self.config)
            self.config = with_logins(self.config)
        self._latency = read_latency(latency_ms)
        with ReportingMemory():
            venue = open_venue(self.config)
            self._use_venue(venue)
            if robots:
                crowd = make_a_market(venue, self.config, self.client, rate=robots, seed=seed)
                self._paths = PricePaths(LabPaths(venue, crowd, self._host.session()))

    def _use_venue(self, venue: Venue) -> None:
        self._venue = venue
        self._host = MarketHost(venue, self.config.time_zone)
        self._wires: WeakSet[Wire] = WeakSet()
        self._paths = PricePaths(NoTraders())
        self._faults = FaultQueue("binary")
        self._counterparty = self._new_counterparty() if self.config.counterparty else None

    def _new_counterparty(self) -> "Counterparty":
        from oms.lab.counterparty import counterparty_of  # noqa: PLC0415 - few callers need it

        rules = self.config.counterparty
        return counterparty_of(self._venue, self._host, self.provoke, self._faults, rules)

    @property
    def _seen_venue(self) -> Venue:
        """The venue that `book` and `account` show."""
        return self._venue

    @staticmethod
    def day(
        recording: "Source | Mapping[str, Source]" = None, *,
        symbol: str | Sequence[str] | None = None, latency_ms: float | tuple[float, float] = 0.0,
        at: str | None = None, tick: "Tick | Mapping[str, Tick] | None" = None,
        time_zone: str | None = None, maker_bps: float = 0.0, taker_bps: float = 0.0,
        lot: "Tick | Mapping[str, Tick] | None" = None,
        multiplier: "Tick | Mapping[str, Tick] | None" = None,
        inverse: bool | str | Mapping[str, bool | str] | None = None,
        maker_fee: "Tick | Mapping[str, Tick] | None" = None,
        taker_fee: "Tick | Mapping[str, Tick] | None" = None,
        accept: str | Sequence[str] | None = None,
        cache: Path | str | None = None, progress: bool | None = None, **options: object,
    ) -> "RecordedDay":  # fmt: skip
        """Load a recorded trading day for a backtest.

        The day is first replayed without a strategy and compared with the file. Data that
        is detectably wrong is rejected (docs/reference/data-alarms.md).

        Args:
            recording: A LOBSTER message file, an ITCH 5.0 day file, a Databento `mbo`, `mbp-10` or
                `mbp-1` file, a Tardis `incremental_book_L2` file, a DataFrame or dictionary of
                arrays with orders, price levels or best quotes, or the saved log or data directory
                of a Quorate venue. For several instruments, it is a dictionary with the file of
                each symbol. The default is a generated recording of AAPL that lasts about 200
                seconds.
            symbol: The instrument to select from a file or a log, or a list of instruments to
                select from one ITCH or Databento file. For a LOBSTER file, or a DBN file with one
                instrument, it is the name to give the instrument. The default is the symbol in the
                file or its name, or else "AAPL". For a log, it is the first instrument.
            latency_ms: The one-way network delay of your strategy in milliseconds, from 0 to
                10,000. A pair gives the delay to the venue and the delay back.
            at: The time of day at which to start, such as "10:15" or "10:15:03.250". The default is
                the start of the recording. It needs `time_zone` unless the data has its market's.
            tick: The step between valid prices, such as "0.25", or a dictionary with the tick of
                some symbols. By default, it is derived from the recorded prices.
            time_zone: The time zone of `at`, of the results, and of the data's times that have no
                zone. The default is "America/New_York" for LOBSTER and ITCH files. For other data,
                it is the zone of the first time, or else "UTC".
            maker_bps: Your fee for a fill of a resting order, in basis points of its value. A
                negative fee is a rebate.
            taker_bps: Your fee for a fill of an incoming order, in basis points of its value.
            lot: The step between quantities, such as "0.001". A strategy's quantities count lots,
                and recorded sizes are rounded to them. By default, it is derived from the recorded
                sizes. This and the next four arguments may be dictionaries by symbol.
            multiplier: The size of a contract, such as 50 for the E-mini. The default is 1.
            inverse: True for an inverse contract, or the code of its base currency, such as "BTC".
                All money is then in that currency.
            maker_fee: Your fee for each share or contract of a resting order.
            taker_fee: Your fee for each share or contract of an incoming order.
            accept: The name of a false alarm about the data, or a list of such names.
            cache: A directory in which the converted day is kept for later calls.
            progress: Whether to show progress on standard error. By default, it appears after one
                second in a terminal and in a notebook.
            **options: Options of the data's format (docs/market-data-files.md). `trades` is the
                file or DataFrame with the trades of quotes or level updates. `queue` is the queue
                model for price levels: "cautious" (the default), "proportional" or "hopeful".
                `orderbook` is LOBSTER's order book file, and `levels` is the number of price levels
                in a LOBSTER message file that is used without it. `round_lot`, `swap_quotes`,
                `reverse_trades` and `shift_trades_ms` correct the data.

        Returns:
            A market that replays the recorded orders as simulated time passes.

        Raises:
            QuorateError: The file cannot be read, appears to be wrong, does not contain `symbol`,
                or does not cover the time `at`.
            ValueError: `latency_ms` is out of range.
            MemoryError: The system has refused memory, for example because of `ulimit -v`.
        """
        with ReportingMemory():
            from oms.lab.backtest.recorded import RecordedDay  # noqa: PLC0415 - it is a subclass

            return RecordedDay.read(
                recording, symbol=symbol, latency_ms=latency_ms, at=at, tick=tick,
                time_zone=time_zone, maker_bps=maker_bps, taker_bps=taker_bps, lot=lot,
                multiplier=multiplier, inverse=inverse, maker_fee=maker_fee, taker_fee=taker_fee,
                accept=accept, cache=cache, progress=progress, **options,
            )  # fmt: skip

    def client(self, user: str = GUEST, *, from_seq: int = 1, strict_prices: bool = True) -> Client:
        """Log in and return a blocking client, whose waits advance simulated time.

        Args:
            user: The user name. No password is required.
            from_seq: The sequence number of the first message to receive. With 1, the client
                receives all of the session's messages of the trading day.
            strict_prices: Whether a plain int as a price raises ValueError.

        Returns:
            A connected `oms.client.Client`.

        Raises:
            InvalidArgument: The user does not exist, or has no account.
        """
        self._check_user(user)
        client = Client.connect(
            ADDRESS, user, "", from_seq=from_seq, outside=self, strict_prices=strict_prices
        )
        self._inform(client)
        return client

    def _inform(self, client: Client | AsyncClient) -> None:
        """Give a new client what it needs to print prices, and to check their units."""
        scales, scaled = client.session.drafts.scales, self._scaled_units()
        scales.best_prices = self._best_prices
        for one in self._venue.directory.views.instruments:
            symbol = one.symbol.strip("\0 ")
            client.quantity_scales[symbol] = one.quantity_scale
            if scaled is not None:
                scales.state_units(symbol, InstrumentUnits(*astuple(scaled)))

    def _best_prices(self, symbol: str) -> list[int]:
        try:
            book = self.book(symbol, depth=1)
        except InvalidArgument:  # The venue rejects an order for an unknown symbol.
            return [0, 0]
        return [side[0].price if side else 0 for side in (book.bids, book.asks)]

    def _check_user(self, user: str) -> None:
        check_user(user, self._venue.directory.views)
        check_has_account(user, self._venue.directory.views)

    @property
    def administrator(self) -> "Administrator":
        """The `oms.admin.Administrator`, which has a method for each administrative operation."""
        from oms.admin.administrator import Administrator  # noqa: PLC0415 - few callers need it

        return Administrator(self._host)

    @property
    def counterparty(self) -> "Counterparty":
        """The `oms.counterparty.Counterparty`, which decides how orders fill."""
        self._counterparty = self._counterparty or self._new_counterparty()
        return self._counterparty

    @property
    def paths(self) -> PricePaths:
        """The `oms.price_paths.PricePaths`, which script the market's simulated traders."""
        return self._paths

    def admin(self, *words: object) -> str:
        """Run an `oms admin` command on this market.

        Args:
            *words: The arguments that follow `oms admin`, for example `"phase", "ALDER", "HALTED"`.

        Returns:
            The text that the command prints.

        Raises:
            QuorateError: The command is invalid, was rejected, or requires a data directory.
        """
        return self._host.run(*words)

    async def async_client(
        self, user: str = GUEST, *, from_seq: int = 1, strict_prices: bool = True
    ) -> AsyncClient:
        """Log in and return an asyncio client. Call this in a coroutine that `run_async` runs.

        Args:
            user: The user name. No password is required.
            from_seq: The sequence number of the first message to receive. With 1, the client
                receives all of the session's messages of the trading day.
            strict_prices: Whether a plain int as a price raises ValueError.

        Returns:
            A connected `oms.client.AsyncClient`.

        Raises:
            InvalidArgument: The user does not exist, or has no account.
        """
        self._check_user(user)
        client = await AsyncClient.connect(
            ADDRESS, user, "", from_seq=from_seq, strict_prices=strict_prices, tls=False
        )
        self._inform(client)
        return client

    def run_async(self, main: Coroutine[object, object, T]) -> T:
        """Run a coroutine as `asyncio.run` does, with all sleeps and timeouts in simulated time.

        Every connection that the coroutine opens leads to this market, whatever its address.

        Args:
            main: The coroutine to run.

        Returns:
            The result of the coroutine.

        Raises:
            CommandRejected: The coroutine calls `asyncio.to_thread` or `run_in_executor`.
            RuntimeError: An event loop is already running, as in a notebook. Use `client` there.
        """
        with asyncio.Runner(loop_factory=lambda: MarketLoop(self._venue, self._dial)) as runner:
            return runner.run(main)

    def feed(
        self,
        topics: Sequence[str | bytes] | str | bytes,
        *,
        from_seq: int | Mapping[str, int] | Mapping[bytes, int] | None = None,
    ) -> Feed:
        """Subscribe to market data or executions, as `oms.client.FeedReader` does.

        Args:
            topics: One topic or a list of topics. `md.SYMBOL|` has the market data of an
                instrument, and `exec.ACCOUNT_ID|` has the executions of an account.
            from_seq: The sequence number of the first message to read on each topic. Use 1 to read
                from the beginning. By default, only new messages are read. A mapping has a number
                for each topic.

        Returns:
            A reader of these topics.

        Raises:
            ValueError: A topic is invalid, or names an instrument that does not exist.
        """
        return Feed(self._venue, topics, from_seq, self._latency.back_ns)

    def market_data(self, *symbols: str) -> MarketData:
        """Follow order books as a subscriber of the market data gateway does.

        Args:
            *symbols: The instruments to follow. The default is all instruments.

        Returns:
            An `oms.client.MarketData` whose waits advance simulated time.

        Raises:
            InvalidArgument: An instrument does not exist.
        """
        for symbol in symbols:
            number_of(symbol, self._venue.directory.instruments, "instrument")
        return MarketData(ItchFeed(self._venue, self._latency.back_ns), symbols)

    def book(self, symbol: str, depth: int = 10) -> BookView:
        """Return the current order book of an instrument.

        In a recorded day, the book is as old as the delay from the venue. In any other market it
        has no network delay.

        Args:
            symbol: The instrument, for example "ALDER".
            depth: The maximum number of price levels on each side.

        Returns:
            The best price levels. Their prices are `PriceUnits`, which count units of 0.0001.

        Raises:
            InvalidArgument: The instrument does not exist.
        """
        instruments = self._venue.directory.instruments
        found = self._seen_venue.engine.book(number_of(symbol, instruments, "instrument"), depth)
        assert found is not None, "the directory has it"
        scale, scaled = self._quantity_scale(found.instrument_id), self._scaled_units()
        units = units_of_scale(scale) if scaled is None else InstrumentUnits(*astuple(scaled))
        use_price_units(found, scale, units)
        return found

    def account(self, firm: str = GUEST_FIRM) -> AccountView:
        """Return the current cash, positions and limits of an account.

        In a recorded day, the state is as old as the delay from the venue.

        Args:
            firm: The account's code.

        Returns:
            The state of the account, with money in units of 0.0001.

        Raises:
            InvalidArgument: The account does not exist.
        """
        accounts = self._venue.directory.accounts
        found = self._seen_venue.engine.account(number_of(firm, accounts, "account"))
        assert found is not None, "the directory has it"
        for position in found.positions:
            print_with_scale(position, self._quantity_scale(position.instrument_id))
        return found

    def _quantity_scale(self, instrument_id: int) -> int:
        _, quantity_scale = self._venue.directory.scales[instrument_id]
        return quantity_scale

    def digest(self) -> str:
        """Return the digest of the market's log, computed as the nodes of a venue compute it.

        Returns:
            16 hexadecimal digits. Markets with the same history have the same digest.
        """
        return f"{self._venue.engine.digest():016x}"

    def why(self, order: BlockingOrder | int | str, *, user: str = "") -> "Why":
        """Explain why an order was rejected or not filled.

        Args:
            order: An order that a blocking client returned, an order ID, or a client order ID. If
                `user` is given, it is that user's client order ID or UserRefNum. If several orders
                match, the latest is explained, and the printed text lists the others.
            user: The user who entered the order.

        Returns:
            The explanation, which can be printed.

        Raises:
            InvalidArgument: The log has no such order.
        """
        from oms.lab.why.explain import explain  # noqa: PLC0415 - few ask
        from oms.lab.why.log import KeptLog  # noqa: PLC0415

        if isinstance(order, BlockingOrder):
            refused = order.urn, order.client.session.user  # a refused order has no other number
            order, user = (order.order_id, "") if order.order_id else refused
        with ReportingMemory():
            return explain(KeptLog(self._venue), str(order), user, self.log_description())

    def log_description(self) -> Description:
        """The facts that a reader needs in addition to the log's entries.

        :meta private:
        """
        facts = self.config.time_zone, self._scaled_units(), getattr(self, "terms", ())
        return self._saved_description or saving.description_of(*facts)

    def _scaled_units(self) -> "Units | None":
        """The meaning of prices and quantities, if it is not the one that the engine assumes."""
        return None

    def chart(self, path: Path | str, symbol: str = "", firm: str = GUEST_FIRM) -> None:
        """Write an SVG chart of the trading day, with the price and an account's fills and
        position.

        Args:
            path: The file to write. An existing file is replaced.
            symbol: The instrument. The default is the first instrument.
            firm: The account's code.

        Raises:
            InvalidArgument: The instrument or account does not exist, or the instrument has no
                trades on this day.
            FileExistsError: The path is a file of a venue or a backup. Nothing was written.
        """
        from oms.lab.chart import draw  # noqa: PLC0415 - few want one

        names = self._venue.directory
        instrument_id = number_of(symbol, names.instruments, "instrument") if symbol else 1
        account_id = number_of(firm, names.accounts, "account")
        drawing = draw(self._venue, instrument_id, account_id, self.log_description())
        saving.save(Path(path), [drawing.encode()], saving.is_chart)

    def sleep(self, seconds: float) -> None:
        """Advance simulated time, and process everything that happens in that period.

        Args:
            seconds: The simulated time to pass, in seconds.
        """
        self._venue.wait(round(seconds * _NS))

    def run(self, seconds: float = 60.0, *, until: Callable[[], bool] = lambda: False) -> bool:
        """Advance simulated time until a condition is true.

        Args:
            seconds: The maximum simulated time to pass, in seconds.
            until: A function without arguments that is called after each step of the simulation. By
                default, the full time passes.

        Returns:
            True if `until` returned true, or False if the time ran out.
        """
        end_ns = self._venue.now_ns + round(seconds * _NS)
        return self._venue.run(end_ns, until)

    def monotonic(self) -> float:
        """Read the simulated clock.

        Returns:
            The simulated time since the market was created or opened, in seconds.
        """
        return self.monotonic_ns() / _NS

    def monotonic_ns(self) -> int:
        """Read the simulated clock as an integer.

        Returns:
            The simulated time since the market was created or opened, in nanoseconds.
        """
        return self._venue.monotonic_ns

    def fork(self) -> Self:
        """Copy the market, to try something without affecting the original.

        Returns:
            An independent market with the same orders, accounts and time of day. It has no
            connected clients and no running simulated traders.
        """
        fork = copy(self)
        with ReportingMemory():
            fork._use_venue(self._venue.fork())  # noqa: SLF001 - it is of this class
        return fork

    def save(self, path: Path | str) -> None:
        """Write the market's log to a file, with its time zone, units, terms and a checksum.

        `Market.open`, `Market.day`, `oms report`, `oms at` and `oms why` can read the file.

        Args:
            path: The file to write. An existing file is replaced, even the log that this market was
                opened from.

        Raises:
            FileExistsError: The path is a file of a venue or a backup. Nothing was written.
        """
        self._venue.check_log()
        entries = self._venue.before, self._venue.log
        header = header_for(self.log_description(), entries)
        saving.save(Path(path), [header, *entries], saving.is_saved_log)

    @staticmethod
    def open(log: Path | str, *, at: str | None = None) -> "Market":
        """Rebuild a venue from its log, as it was at a given time.

        You can inspect the result and trade in it. Later entries of the log are not replayed; use
        `Market.day` for that. The source is not changed.

        Args:
            log: A saved log, the data directory of a venue, or a backup.
            at: A time of day on the log's last trading day, such as "10:15" or "10:15:03.250". The
                default is the end of the log.

        Returns:
            A market in that state, without connected clients.

        Raises:
            QuorateError: The log cannot be read, or does not cover the time `at`.
        """
        market = Market.__new__(Market)
        with ReportingMemory():
            market._use_log(user_path(log), at)  # noqa: SLF001 - it is of this class
        return market

    def _use_log(self, path: Path, at: str | None, date: int = 0) -> int:
        """Take the state of a log at a time of `date` or of its last day, and return that time."""
        from oms.lab.past import Past  # noqa: PLC0415 - few markets need the readers of logs

        past = Past(path)
        self._saved_description, self.config = past.description, past.config
        self._latency, until_ns = Latency(), past.until_ns(at, date)
        self._use_venue(past.open(until_ns)[0])
        return until_ns

    def connect(self, _address: tuple[str, int], *, has_others: bool) -> Wire:
        """Open an in-memory connection. The client library calls this instead of opening a socket.

        :meta private:
        """
        del has_others
        return self._dial()

    def _dial(self) -> Wire:
        wire = Wire(self._venue, self._latency, self._faults)
        self._wires.add(wire)
        return wire

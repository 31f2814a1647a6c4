"""A recorded day in which a strategy trades: the recorded orders are sent again around it.

Made by `Market.day`. When the strategy takes an execution that another order had in the recording,
that order would stay in the book for ever and trade with later ones. So one rule is applied after
each recorded message: no order has more left than it had in the recording, and the excess is
canceled at once. An order may have less, where the strategy traded with it.
"""

import warnings
from collections.abc import AsyncGenerator, Callable, Coroutine, Generator, Mapping
from contextlib import AbstractContextManager
from copy import copy
from functools import partial
from types import FrameType
from typing import Final, NoReturn, Self

from oms._core.engine import Strategy, Tape
from oms.admin.samples import GUEST, GUEST_FIRM
from oms.client.blocking import Client
from oms.client.prices import PriceUnits
from oms.config import VenueConfig
from oms.errors import CommandRejected, InvalidArgument
from oms.lab.awake import awake
from oms.lab.backtest.day_report import Report, attach_run, report_of
from oms.lab.backtest.day_state import DayState
from oms.lab.backtest.day_venue import DayInstrument
from oms.lab.backtest.outcomes import Outcomes
from oms.lab.backtest.own_events import fills_in, own_events
from oms.lab.backtest.run import Run, run_of_events, run_of_record
from oms.lab.backtest.run_of import BacktestWarning, warn_about_fills
from oms.lab.backtest.runner import (
    RUNNING,
    StrategyFunction,
    play_backtest,
    refuse_terms_of_the_day,
)
from oms.lab.backtest.seat import SeatHost
from oms.lab.backtest.terms import Terms, terms_of_a_venue
from oms.lab.backtest.timeline import Timeline
from oms.lab.backtest.undisturbed import Undisturbed
from oms.lab.backtest.valuation import Contract
from oms.lab.market import Market
from oms.lab.tape import Rows, last_recorded_ns
from oms.lab.trader import Trader
from oms.lab.venue import Venue
from oms.lab.wire import Latency, read_latency
from oms.messages.views import AccountView, SessionView
from oms.replay.units import USUAL_DECIMALS, Units
from oms.runtime.memory_limit import ReportingMemory, is_lack_of_memory
lazy from oms.lab.backtest.convert_day import Source
lazy from oms.lab.backtest.open_day import (
    OPENING_TERMS,
    LogDay,
    Origin,
    checked_terms,
    open_parts,
    state_of,
    unchanged_origin,
)
lazy from oms.lab.backtest.prepared_day import PreparedDay
lazy from oms.lab.backtest.read_day import prepare_day
lazy from oms.lab.sweeps.sweep import sweep
lazy from oms.lab.tables import Table

HOUR_S: Final = 3_600
STILL_S: Final = 20.0  # of computing between two waits


class DayOver(BaseException):
    """The recording has ended. It passes through the strategy, which need not handle it."""


def _refuse_unstarted(result: object) -> NoReturn:
    if isinstance(result, Coroutine):
        result.close()
    raise InvalidArgument(
        what="the strategy did not run",
        why="it is defined with `async def` or contains `yield`, but `play` calls a plain function",
        do="define it with `def`, or run a coroutine with `day.run_async` and `day.async_client`",
        read="docs/lab.md",
    )


class RecordedDay(Market):
    """A market that replays a recorded day, in which you backtest a strategy.

    Create it with `Market.day`. It has all methods of `Market`. The recorded orders arrive at their
    original times, and your orders queue and trade among them. If you take the counterparty of a
    recorded order, the quantity that this order could not trade is canceled. The recorded orders do
    not react to your orders in any other way.

    Attributes:
        instruments: The recorded instruments. The first one is the default wherever a symbol is
            optional.
        agreements: For each instrument, how well the replay without a strategy agrees with the
            file. It is empty for the log of a venue.
        terms: For each instrument, its tick, lot, contract size and fees.
        units: The meaning of the integer prices, quantities and money.
    """

    _origin: Origin | None = None

    def __init__(
        self, venue: Venue, tape: Tape, config: VenueConfig,
        latency_ms: float | tuple[float, float], instruments: tuple[DayInstrument, ...],
        undisturbed: Undisturbed, units: Units, *, terms: tuple[Terms, ...] = (),
        timelines: Mapping[int, Timeline] | None = None,
    ) -> None:  # fmt: skip
        self.config = config
        # The venue's clock is behind the strategy's by the delay back, and commands take the whole
        # round trip. So everything that reads the venue's present state sees it late enough.
        self._delays = read_latency(latency_ms)
        self._latency = Latency(self._delays.to_venue_ns + self._delays.back_ns, 0)
        venue.lag(self._delays.back_ns)
        self.instruments = instruments
        self.units = units
        self.agreements = undisturbed.agreements
        self._undisturbed = undisturbed
        self.terms = terms or tuple(terms_of_a_venue(one, units) for one in instruments)
        self._contracts = tuple(
            Contract(*pair, units) for pair in zip(instruments, self.terms, strict=True)
        )
        self._as_opened = tuple(venue.directory.views.instruments)
        # The log of a venue has no halts here, because its own auctions are replayed.
        self._timelines = timelines or {
            one.instrument_id: Timeline(undisturbed.end_ns) for one in instruments
        }
        venue.tape = tape
        self._use_venue(venue)

    @classmethod
    def read(cls, source: Source | Mapping[str, Source], /, **options: object) -> Self:
        """See `Market.day`.

        :meta private:
        """
        terms: dict[str, object] = {
            name: options.pop(name) for name in OPENING_TERMS if name in options
        }
        checked_terms(terms)  # A mistake is reported before a long conversion.
        return cls.opened(prepare_day(source, **options), **terms)

    @classmethod
    def opened(cls, prepared: PreparedDay | LogDay, **terms: object) -> Self:
        """Apply any of `OPENING_TERMS`. Raises: InvalidArgument, also if the data is wrong.

        :meta private:
        """
        parts = open_parts(prepared, terms)
        day = cls(
            parts.venue,
            parts.tape,
            parts.config,
            parts.latency_ms,
            parts.instruments,
            parts.undisturbed,
            parts.units,
            terms=parts.terms,
            timelines=parts.timelines,
        )
        day._saved_description = parts.description
        day._origin = Origin(prepared, terms, state_of(parts.venue))
        return day

    def reopened(self, **terms: object) -> Self:
        """Open the day again, with some of its terms replaced. Raises: InvalidArgument, ValueError.

        :meta private:
        """
        origin = unchanged_origin(self._origin, self._venue, terms)
        return self.opened(origin.prepared, **{**origin.terms, **terms})

    @classmethod
    def assemble(cls, attributes: dict[str, object], venue: Venue) -> Self:
        """Rebuild a day in a worker process of a sweep.

        :meta private:
        """
        day = cls.__new__(cls)
        vars(day).update(attributes)
        day._use_venue(venue)  # noqa: SLF001 - it is of this class
        return day

    @property
    def internals(self) -> DayState:
        """The state from which results are computed.

        :meta private:
        """
        return DayState(
            self._venue, self._tape, self._latency, self._timelines, self._undisturbed,
            self._contracts, self._as_opened, self.config.time_zone,
        )  # fmt: skip

    def __deepcopy__(self, _copies: object) -> RecordedDay:
        """Return a fork. Gymnasium copies the arguments of an environment."""
        return self.fork()

    @property
    def is_over(self) -> bool:
        """Whether all recorded messages have been replayed."""
        return self._tape.is_over

    @property
    def _tape(self) -> Tape:
        assert self._venue.tape is not None, "it was given one"
        return self._venue.tape

    @property
    def best(self) -> tuple[PriceUnits, PriceUnits]:
        """The best bid and the best ask as `PriceUnits`, not counting your own orders.

        The prices are as old as the delay from the venue. The price of an empty side is 0.
        """
        tape = self._seen_venue.tape
        assert tape is not None, "it was given one"
        return PriceUnits(tape.bid), PriceUnits(tape.ask)

    @property
    def _seen_venue(self) -> Venue:
        """Inside a strategy that `backtest` runs, this is the venue of the fork that it plays."""
        running = RUNNING.get()
        return running[1] if running is not None and running[0] is self else self._venue

    def account(self, firm: str = GUEST_FIRM) -> AccountView:
        """Return the cash, positions and limits of an account at the venue.

        The state is as old as the delay from the venue. The venue books price times quantity, so a
        `BacktestWarning` is issued if the day has a multiplier, an inverse contract or fees per
        share or contract.

        Args:
            firm: The account's code.

        Returns:
            The state of the account, with money in the day's `units`.

        Raises:
            InvalidArgument: The account does not exist.
        """
        if any(one.has_contract_terms for one in self._contracts):
            text = (
                "the money of the venue's accounts does not reflect multiplier=, inverse=, "
                "maker_fee= and taker_fee=; use s.cash, day.result() or day.report()"
            )
            warnings.warn(text, BacktestWarning, stacklevel=2)
        return super().account(firm)

    def backtest(
        self, strategy: StrategyFunction, /, *, log: bool = True, **parameters: object
    ) -> Run:
        """Run a strategy in a fork of the day until the recording ends.

        The day itself does not change, so the call can be repeated. If the strategy returns
        earlier, the rest of the day is replayed with its open orders in the book.

        Args:
            strategy: A function that takes a `Strategy` and the parameters. It may be compiled
                with `numba.njit`.
            log: Whether the run has `report`, `why`, `book` and `day`. It then keeps its commands
                and 24 bytes for each trade. The last three need the log, which is written when it
                is first used, and takes about 300 bytes for each message.
            **parameters: The keyword arguments to pass to the strategy.

        Returns:
            The result of the run. A `BacktestWarning` is issued if orders were rejected, changed
            the market, traded with each other, or were filled at an outdated price.

        Raises:
            CommandRejected: The strategy used 20 seconds of CPU time without a step.
            MemoryError: The system has refused memory. The day and earlier runs are unchanged.
        """
        refuse_terms_of_the_day(strategy, parameters)
        log = log and self._venue.has_log
        with ReportingMemory():
            start = self.fork() if log else None
            record = play_backtest(self, strategy, parameters, log=False, keeps_commands=log)
            return run_of_record(record, strategy, parameters, start)

    def sweep(
        self, strategy: StrategyFunction, /, *, workers: int | None = None,
        progress: bool | None = None, **grid: object,
    ) -> Table:  # fmt: skip
        """Backtest a strategy with every combination of parameters, in several processes.

        Each run has its own copy of the strategy and the parameters. The runs keep no log, and have
        the same results as with `backtest`. An exception from the strategy ends the sweep, and is
        raised again with its parameters attached as a note. `oms.lab.sweep` runs over several days,
        and can be resumed. The runs use your own modules as they are in this process, even if you
        have changed their variables or edited their files.

        Args:
            strategy: A function, as for `backtest`.
            workers: The maximum number of processes. The default is the number of cores. With 1,
                the runs are played in this process.
            progress: Whether to show a progress bar on standard error. By default, it is shown in
                a terminal and in a notebook.
            **grid: The values of each parameter, as a list or another iterable. A number, a string
                or a dictionary is a single value. `latency_ms`, `maker_bps`, `taker_bps`,
                `maker_fee` and `taker_fee` replace the day's own values, unless the strategy
                declares a parameter of that name.

        Returns:
            One row for each run, in which the last parameter varies fastest. The columns are the
            parameters, the attributes of `Summary`, and `warnings`. A parameter that has the name
            of another column gets the prefix `parameter_`.

        Raises:
            ValueError: A parameter has no values, or `workers` is less than 1.
            TypeError: `queue` is given, and the strategy does not declare it.
            InvalidArgument: A fee is invalid, or latency or fees are given for a day that was
                advanced or changed.
        """
        with ReportingMemory():
            return sweep(self, strategy, grid, workers=workers, progress=progress)

    def result(self) -> Run:
        """Collect the tables and the summary of a day that you have advanced yourself.

        Returns:
            The result up to the current simulated time, for all users that you have logged in.
        """
        report, events = self._report()
        run = run_of_events(self, events, report, keeps_day=True)
        warn_about_fills(self.internals, events)
        return run

    def strategy(self, user: str = GUEST, *, log: bool = True) -> Strategy:
        """Log in and return the direct interface, with which you advance this day step by step.

        If the recording has not begun, the day advances to its first price.

        Args:
            user: The user name.
            log: Whether the day keeps its log. Without a log, steps are faster and need less
                memory, but only the strategy can advance the day, and `report`, `why`, `save` and
                `chart` are not available.

        Returns:
            The interface for the day's first instrument.

        Raises:
            InvalidArgument: The user does not exist, or the day already has a strategy.
        """
        return self.seated(user, log=log, is_kept=False)

    def seated(self, user: str, *, log: bool, is_kept: bool) -> Strategy:
        """Like `strategy`. With `is_kept`, the strategy's commands are kept for a later log.

        :meta private:
        """
        with ReportingMemory(self._venue.engine.abandon):
            host = SeatHost(
                self._venue, user.upper(), self._session_of(user), self._contracts, self._delays,
                has_log=log, is_kept=is_kept,
            )  # fmt: skip
        first = host.seat.strategies[0]
        if self._tape.at == 0 or self._is_before_the_first_price():
            first.step(until="best")
        return first

    def _is_before_the_first_price(self) -> bool:
        """A log begins with the entries that create its venue, which have no prices."""
        if any(self.best):
            return False
        best = self._undisturbed.best(self.instruments[0].instrument_id)
        times_ns = best["time_ns"][(best["bid"] > 0) | (best["ask"] > 0)]
        return len(times_ns) > 0 and self._venue.now_ns < times_ns[0]

    def _scaled_units(self) -> Units | None:
        scale = self.instruments[0].quantity_scale
        return None if self.units == Units(USUAL_DECIMALS - scale, scale) else self.units

    def _session_of(self, user: str) -> SessionView:
        self._check_user(user)
        views = self._venue.engine.directory()
        user_id = next(one.user_id for one in views.users if one.name.strip("\0 ") == user.upper())
        return next(one for one in views.sessions if one.user_id == user_id)

    def trader(self, user: str = GUEST) -> Trader:
        """Log in and return a trader, which enters orders faster than a client does.

        Args:
            user: The user name.

        Returns:
            A trader for the recorded instrument. Its commands have the day's network delay, and it
            receives no responses.

        Raises:
            InvalidArgument: The user does not exist.
        """
        session = self._session_of(user)
        return Trader(
            self._venue, session_id=session.session_id, account_id=session.default_account_id,
            instrument_id=self._tape.instrument_id, delay_ns=self._latency.to_venue_ns,
            lot_size=self._contracts[0].lot_size,
        )  # fmt: skip

    def play(self, strategy: Callable[[Client], object]) -> Report:
        """Run a strategy as the user GUEST until the recording ends.

        The strategy may loop forever, because it is stopped at its first wait after the end. If it
        returns earlier, the rest of the day is replayed with its open orders in the book. An
        exception from the strategy is raised again, with the report so far attached as a note.

        Args:
            strategy: A function that takes a connected `oms.client.Client`.

        Returns:
            The report for the complete recording. Its attribute `run` has the tables.

        Raises:
            CommandRejected: The strategy used 20 seconds of CPU time without waiting.
            InvalidArgument: The strategy is a coroutine or a generator, which would never run.
        """
        client = self.client()
        self._venue.before_wait = self._end_if_over
        self._venue.unwatched_until_ns = last_recorded_ns(self._tape, self._undisturbed.alone)
        try:
            with self.watched("client.sleep(0.1)"):
                result = strategy(client)
                if isinstance(result, Coroutine | Generator | AsyncGenerator):
                    _refuse_unstarted(result)
        except DayOver:
            pass
        except Exception as error:
            if not is_lack_of_memory(error):
                report, _ = self._report()
                error.add_note(f"Backtest report up to {self._time_of_day()}:\n{report}")
            raise
        finally:
            self._venue.before_wait = None
        while not self.is_over:
            self.sleep(HOUR_S)
        report, events = self._report()
        attach_run(report, run_of_events(self, events, copy(report), keeps_day=False))
        warn_about_fills(self.internals, events)
        return report

    def _end_if_over(self) -> None:
        if self.is_over:
            raise DayOver

    def _time_of_day(self) -> str:
        return self.internals.time_text(self._venue.now_ns)

    def watched(self, wait: str) -> AbstractContextManager[None]:
        """Stop a strategy that never lets time pass. `wait` is the call that it should make.

        :meta private:
        """
        return awake(self._venue, STILL_S, partial(self._refuse_to_stand_still, wait))

    def _refuse_to_stand_still(self, wait: str, frame: FrameType | None) -> NoReturn:
        """Report the line in which the strategy keeps time from passing. Raises: SettingsError."""
        caller, starts = frame, (RecordedDay.play.__code__, play_backtest.__code__)
        while caller is not None and caller.f_code not in starts:
            if caller.f_globals.get("__name__", "").startswith("oms."):
                frame = caller.f_back  # the product's caller: at last that is the strategy
            caller = caller.f_back
        now = self._time_of_day()
        at = f"{frame.f_code.co_filename}, line {frame.f_lineno}" if frame else "an unknown line"
        raise CommandRejected(
            what=f"the strategy stopped making progress at {now} of the recorded day",
            why=f"it used {STILL_S:.0f} s of CPU time without letting simulated time pass, at {at}",
            do=f"add a wait to the loop, for example `{wait}`",
            read="docs/lab.md, Simulated time",
        )

    def report(self) -> Report:
        """Compute the result of the backtest.

        Returns:
            The report up to the current simulated time, for all users that you have logged in. A
            `BacktestWarning` is issued for self-trades and for fills at an outdated price.
        """
        report, events = self._report()
        warn_about_fills(self.internals, events)
        return report

    def _report(self) -> tuple[Report, Rows]:
        """Also return the own events, because finding them reads the events of the whole day."""
        with ReportingMemory():
            self._venue.check_log()
            events = own_events(self.internals)
            outcomes = Outcomes.in_log(self._venue.events.open())
            return report_of(self.internals, fills_in(events), outcomes), events

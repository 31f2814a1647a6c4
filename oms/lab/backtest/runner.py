"""Runs a strategy in a fork of a recorded day, and returns the raw record of the run.

Called by `RecordedDay.backtest` and by sweeps. The record has the same orders and fills whether or
not the run keeps a log. The day that was forked never changes.
"""

import inspect
from annotationlib import Format
from collections.abc import Callable, Iterable, Mapping
from contextvars import ContextVar
from dataclasses import dataclass
from typing import Final

import numpy as np
import numpy.typing as npt

from oms._core.engine import Strategy
from oms.admin.samples import GUEST
from oms.lab.backtest.day_state import DayState
from oms.lab.backtest.playable import Playable
from oms.lab.backtest.seat import FILL, ORDER, SeatHost
from oms.lab.venue import Venue
from oms.runtime.memory_limit import is_lack_of_memory

StrategyFunction = Callable[..., object]  # type: ignore[explicit-any]  # It has any parameters.

ORDER_STATES: Final = ("under way", "open", "filled", "canceled", "rejected")  # by `state`
LATENCY_AND_FEES: Final = ("latency_ms", "maker_bps", "taker_bps", "maker_fee", "taker_fee")
TERMS_OF_THE_DAY: Final = (*LATENCY_AND_FEES, "queue")
REST_STEP_S: Final = 10  # The rest of a day is played in such steps after the strategy returns.

# The day whose backtest is running in this thread, and the venue of the fork that is being played.
RUNNING: Final[ContextVar[tuple[Playable, Venue] | None]] = ContextVar("running", default=None)


@dataclass(frozen=True, slots=True)
class Record[Day: Playable]:
    """What a strategy did. Times are those of the venue, and prices and fees are in its units."""

    day: Day  # The day that was played. Its report, `why` and `save` need the log.
    has_log: bool
    user: str
    start_ns: int
    end_ns: int
    symbols: tuple[str, ...]  # by instrument id, from 1
    ticks: tuple[int, ...]
    first_rejection: str
    fills: npt.NDArray[np.void]  # FILL; `side` is 1 or -1.
    # ORDER. `sent_ns` is on the strategy's clock, `time_ns` and `cancel_ns` are the arrivals of the
    # order and its cancel, the price of a market order is 0, and `reason` is a `RejectReason`.
    # `kept_qty` is the last quantity given to `keep`, and `reduced_to` the total after a reduction.
    orders: npt.NDArray[np.void]

    @property
    def rejections(self) -> npt.NDArray[np.void]:
        rows: npt.NDArray[np.void] = self.orders[
            self.orders["state"] == ORDER_STATES.index("rejected")
        ]
        return rows


def refuse_terms_of_the_day(strategy: StrategyFunction, names: Iterable[str]) -> None:
    """Raise TypeError for a parameter that was meant for `Market.day`."""
    for name in names:
        if name in TERMS_OF_THE_DAY and not has_parameter(strategy, name):
            raise TypeError(
                f"the strategy has no parameter {name}, which is a term of the day: use "
                f'Market.day(..., {name}=value) or oms.lab.sweep(..., terms={{"{name}": values}})'
            )


def has_parameter(strategy: StrategyFunction, name: str) -> bool:
    """Whether the strategy declares the name. `**parameters` could ignore it unnoticed."""
    return name in signature_of(strategy).parameters


def signature_of(function: StrategyFunction, *, follow_wrapped: bool = True) -> inspect.Signature:
    """The annotations are not evaluated, because they may name what only a type checker imports."""
    return inspect.signature(
        function, follow_wrapped=follow_wrapped, annotation_format=Format.STRING
    )


def parameters_text(parameters: Mapping[str, object]) -> str:
    """For example "half=8, skew=0.01". Long values are shortened."""
    texts = {
        name: repr(value.item() if isinstance(value, np.generic) else value)
        for name, value in parameters.items()
    }
    return ", ".join(
        f"{name}={text if len(text) <= 60 else text[:57] + '...'}" for name, text in texts.items()
    )


def play_backtest[Day: Playable](
    day: Day, strategy: StrategyFunction, parameters: Mapping[str, object], *,
    log: bool, known_as: Playable | None = None, keeps_commands: bool = False,
) -> Record[Day]:  # fmt: skip
    """Play a fork of the day to its end. If the strategy returns early, its orders stay open.

    `known_as` is the day that the strategy's code refers to, if `day` was reopened from it.
    """
    if inspect.iscoroutinefunction(strategy) or inspect.isgeneratorfunction(strategy):
        raise TypeError(
            "a strategy must be an ordinary function that calls s.step(...), without async or yield"
        )
    fork = day.fork()
    s = fork.seated(GUEST, log=log, is_kept=keeps_commands)
    state = fork.internals
    token = RUNNING.set((known_as or day, state.venue))
    try:
        with fork.watched("s.step(ms=100)"):
            strategy(s, **parameters)
    except Exception as error:
        if not is_lack_of_memory(error):  # Otherwise, the position may be lost.
            error.add_note(_progress(state, s))
        raise
    finally:
        RUNNING.reset(token)
    while not state.tape.is_over:
        idle_steps = max(state.tape.next_ns - s.time_ns, 0) // (REST_STEP_S * 10**9)
        s.step(ns=max(idle_steps, 1) * REST_STEP_S * 10**9)
    s.step(ns=state.latency.to_venue_ns + 1)  # Commands that are under way still arrive.
    return record_of(fork, s)


def _progress(day: DayState, s: Strategy) -> str:
    positions = ", ".join(f"{s[symbol].position:+,} {symbol}" for symbol in s.symbols)
    now = day.time_text(day.venue.now_ns)
    text = f"The backtest stopped at {now} with a position of {positions}."
    return f"{text} Earlier, {s.first_rejection}." if s.rejected else text


def record_of[Day: Playable](day: Day, s: Strategy) -> Record[Day]:
    """Return what the strategy of this day has done so far."""
    state = day.internals
    venue = state.venue
    host = venue.strategy_host
    assert isinstance(host, SeatHost), "the day has a strategy"
    views = venue.directory.views.instruments
    ticks = {one.instrument_id: one.tick for one in state.instruments}
    return Record(
        day=day, has_log=venue.has_log, user=host.user, start_ns=host.start_ns, end_ns=venue.now_ns,
        symbols=tuple(one.symbol.strip("\0 ") for one in views),
        ticks=tuple(ticks.get(one.instrument_id, one.tick_size) for one in views),
        first_rejection=s.first_rejection, fills=np.frombuffer(host.seat.fills(), FILL),
        orders=np.frombuffer(host.seat.orders(), ORDER),
    )  # fmt: skip

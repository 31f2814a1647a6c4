"""What a worker of `oms.lab.sweep` does: it inspects a day, or plays some runs in it.

A task names its files and returns figures. Each thread keeps the last day that it has converted,
because its next task usually has the same day.
"""

import threading
import traceback
from dataclasses import dataclass
from pathlib import Path
from typing import Final, NamedTuple, cast

import msgspec

from oms.errors import QuorateError
from oms.lab.backtest.fingerprint import data_fingerprint
from oms.lab.backtest.open_day import OPENING_TERMS, LogDay
from oms.lab.backtest.prepared_day import PreparedDay
from oms.lab.backtest.read_day import prepare_day
from oms.lab.backtest.recorded import RecordedDay
from oms.lab.backtest.runner import StrategyFunction
from oms.lab.past import is_log
from oms.lab.sweeps.shipping.thread_locals import ThreadValues
from oms.lab.sweeps.study.plan import Conversion
from oms.lab.sweeps.sweep_grid import Grid
from oms.lab.sweeps.sweep_rows import Outcome, play_run
from oms.lab.sweeps.user_modules import refusal
from oms.replay.alarms import Alarm
lazy from oms.lab.backtest.convert_day import Source


class _Kept(threading.local):
    prepared: tuple[tuple[str, str], PreparedDay | LogDay | QuorateError] | None = None
    opened: tuple[int, RecordedDay] | None = None


_KEPT: Final = _Kept()


class Increment(msgspec.Struct, frozen=True, array_like=True):
    """The tick or the lot of one instrument on one day."""

    symbol: str
    name: str
    value: str
    is_inferred: bool


class DayFacts(msgspec.Struct, frozen=True):
    """What must be known about a day before its runs. A field that is not needed is empty."""

    fingerprint: str = ""
    increments: tuple[Increment, ...] = ()


class Shared(NamedTuple):
    """What all tasks of one call have in common."""

    call: str  # It is unique, so that a day which an earlier call has converted is not used.
    strategy: StrategyFunction
    terms: Grid
    parameters: Grid
    directory: str  # The working directory of the calling process.
    thread_values: ThreadValues | None = None  # Only an executor needs them.


@dataclass(frozen=True)
class Inspect:
    """Finds the facts of a day."""

    conversion: Conversion
    needs_fingerprint: bool
    needs_increments: bool

    def __call__(self, shared: Shared) -> DayFacts:
        fingerprint = _fingerprint_of(self.conversion) if self.needs_fingerprint else ""
        if not self.needs_increments:
            return DayFacts(fingerprint)
        prepared = _prepared(shared.call, self.conversion, fingerprint)
        # The terms of each run decide which alarms it accepts.
        day = RecordedDay.opened(
            prepared, accept=None if isinstance(prepared, LogDay) else list(Alarm)
        )
        increments = tuple(
            Increment(one.symbol, name, str(getattr(one, name)), name in one.inferred)
            for one in day.terms
            for name in ("tick", "lot")
        )
        return DayFacts(fingerprint, increments)


@dataclass(frozen=True)
class Play:
    """Plays a day with one combination of terms and some combinations of parameters."""

    conversion: Conversion
    fingerprint: str
    terms: int
    parameters: list[int]

    def __call__(self, shared: Shared) -> list[Outcome]:
        day = self._day(shared)
        outcomes = []
        for number in self.parameters:
            try:
                outcome = play_run(day, shared.strategy, shared.parameters.combination(number))
            except (Exception, SystemExit) as error:  # noqa: BLE001 - the row reports it
                outcome = Outcome(None, error=error_text(error) + _place_of(error))
            outcomes.append(outcome)
        return outcomes

    def _day(self, shared: Shared) -> RecordedDay:
        prepared = _prepared(shared.call, self.conversion, self.fingerprint)
        if _KEPT.opened is None or _KEPT.opened[0] != self.terms:
            given = self.conversion.arguments | shared.terms.combination(self.terms)
            terms = {name: one for name, one in given.items() if name in OPENING_TERMS}
            _KEPT.opened = self.terms, RecordedDay.opened(prepared, **terms)
        return _KEPT.opened[1]


def forget_day() -> None:
    """Release the day that this thread has kept."""
    _KEPT.prepared = _KEPT.opened = None


def error_text(error: BaseException) -> str:
    text = (
        f"{error.what}: {error.why}; {error.do}" if isinstance(error, QuorateError) else str(error)
    )
    return f"{type(error).__name__}: {text}".removesuffix(": ")


def _place_of(error: BaseException) -> str:
    """The innermost line outside Quorate."""
    place = ""
    for frame, line in traceback.walk_tb(error.__traceback__):
        if not str(frame.f_globals.get("__name__")).startswith("oms."):
            place = f" ({Path(frame.f_code.co_filename).name}, line {line})"
    return place


def _fingerprint_of(conversion: Conversion) -> str:
    """The text `name:hash` for each argument, so that a message can name the one that differs."""
    options = conversion.arguments | {"cache": None}
    hashes = {"recording": data_fingerprint(options.pop("source"), {})} | {
        name: data_fingerprint(None, {name: value})
        for name, value in sorted(options.items())
        if value is not None
    }
    return " ".join(f"{name}:{digest[:16]}" for name, digest in hashes.items())


def changed_arguments(old: str, new: str) -> str:
    """The names of the arguments that differ between two fingerprints of a day."""
    return ", ".join(sorted({one.partition(":")[0] for one in {*old.split()} ^ {*new.split()}}))


def _prepared(call: str, conversion: Conversion, fingerprint: str) -> PreparedDay | LogDay:
    """An error is kept like a day, so that a faulty file is not read again for each run."""
    key = call, conversion.key
    if _KEPT.prepared is None or _KEPT.prepared[0] != key:
        forget_day()
        try:
            _KEPT.prepared = key, _convert(conversion, fingerprint)
        except QuorateError as error:
            _KEPT.prepared = key, error
    _, prepared = _KEPT.prepared
    if isinstance(prepared, QuorateError):
        raise prepared.with_traceback(None)
    return prepared


def _convert(conversion: Conversion, fingerprint: str) -> PreparedDay | LogDay:
    options = {name: one for name, one in conversion.arguments.items() if name not in OPENING_TERMS}
    source = cast("Source", options.pop("source"))
    if isinstance(source, Path) and is_log(source):
        del options["cache"]  # A log needs no conversion, but the sweep's other days may.
    prepared = prepare_day(source, progress=False, **options)
    if fingerprint and fingerprint != _fingerprint_of(conversion):
        why = f"the data of the day {conversion.label!r} has changed, or differs between the hosts"
        raise refusal(why, "give every worker the same files, and leave them unchanged")
    return prepared

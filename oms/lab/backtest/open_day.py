"""Opens a prepared day with a latency, a start time, fees and contract terms.

Opening converts nothing, so a sweep can open one day with many sets of terms. Its cost does not
depend on the length of the recording, except that `at` replays the messages before that time.
"""

from collections.abc import Iterable, Mapping, Sequence
from decimal import Decimal
from pathlib import Path
from typing import Final, NamedTuple, cast

from oms._core.engine import Tape
from oms.lab.backtest.day_arguments import fee_bps, invalid
from oms.lab.backtest.day_parts import DayParts
from oms.lab.backtest.prepared_day import PreparedDay
from oms.lab.backtest.read_log import read_log
from oms.lab.backtest.start import refuse_ambiguous
from oms.lab.backtest.terms import MONEY_TERMS, check_terms, terms_of
from oms.lab.backtest.undisturbed import Undisturbed
from oms.lab.backtest.wrong_data import accepted_names, refuse_wrong_data
from oms.lab.past import moment_of
from oms.lab.steps import forms_of
from oms.lab.venue import Venue
from oms.lab.wire import read_latency

OPENING_TERMS: Final = ("latency_ms", "at", "accept", *MONEY_TERMS)

Latency = float | tuple[float, float]


class LogDay(NamedTuple):
    """The log of a venue or a market, which needs no conversion."""

    path: Path
    symbol: str | Sequence[str] | None


class Origin(NamedTuple):
    """How a day was opened. `state` shows whether it has changed since."""

    prepared: PreparedDay | LogDay
    terms: Mapping[str, object]
    state: tuple[int, ...]


def open_parts(prepared: PreparedDay | LogDay, terms: Mapping[str, object]) -> DayParts:
    """Apply any of `OPENING_TERMS`. Raises: InvalidArgument, ValueError."""
    latency_ms, at, money = checked_terms(terms)
    if isinstance(prepared, LogDay):
        fees = {f"{role}_bps": fee or None for role, fee in _fees(money).items()}
        refuse_for_a_log(money | fees | {"accept": terms.get("accept") or None})
        return read_log(prepared.path, prepared.symbol, latency_ms, at)
    refuse_wrong_data(prepared.agreements, accepted_names(terms.get("accept")))
    return _open_recording(prepared, latency_ms, at, money)


def unchanged_origin(origin: Origin | None, venue: Venue, names: Iterable[str]) -> Origin:
    """Return the origin of a day whose terms `names` are to vary. Raises: InvalidArgument."""
    if origin is None or origin.state != state_of(venue):
        why = f"{', '.join(names)} cannot vary, because the day has changed since it was loaded"
        raise invalid(why, "use a day directly from Market.day, with at= for a later start")
    return origin


def checked_terms(terms: Mapping[str, object]) -> tuple[Latency, str | None, dict[str, object]]:
    """The latency, the start time and the money terms. Raises: InvalidArgument, ValueError."""
    money = dict(terms)
    latency_ms = cast("Latency", money.pop("latency_ms", 0.0))
    at = cast("str | None", money.pop("at", None))
    accepted_names(money.pop("accept", None))
    read_latency(latency_ms)
    check_terms(money)
    return latency_ms, at, money


def refuse_for_a_log(options: Mapping[str, object]) -> None:
    for name, value in options.items():
        if value is not None:
            why = f"{name}= does not apply to the log of a market, which has its own terms"
            do = f"omit {name}=, or load the original recording of a backtest"
            if name in ("tick", "maker_bps", "taker_bps"):
                do += "; `day.admin` changes a venue's fees and ticks"
            raise invalid(why, do)


def _open_recording(
    prepared: PreparedDay, latency_ms: Latency, at: str | None, money: Mapping[str, object]
) -> DayParts:
    plan = prepared.plan
    terms = terms_of(plan.listed, plan.units, money)
    venue, config = plan.open(_fees(money))
    tape = Tape(prepared.steps, b"", 1, forms=forms_of(len(plan.listed)))
    tape.last_ns = prepared.last_ns
    moment_ns = prepared.first_ns
    if at is not None:
        if not prepared.knows_zone:
            refuse_ambiguous(at, plan.time_zone)
        venue.tape = tape
        span = prepared.first_ns, prepared.last_ns
        moment_ns = moment_of(at, venue.directory.midnight_ns, span, recorded_in=plan.time_zone)
        if (seen_ns := moment_ns - read_latency(latency_ms).back_ns) > venue.now_ns:
            venue.wait(seen_ns - venue.now_ns)
        venue.now_ns = moment_ns  # The day sets its clock back by that delay.
    undisturbed = Undisturbed(
        alone=prepared.alone,
        instrument_id=1,
        start_ns=venue.engine.last_timestamp_ns,
        end_ns=prepared.last_ns,
        at_ns=moment_ns,
        agreements=prepared.agreements,
    )
    instruments = tuple(one.instrument for one in plan.listed)
    return DayParts(
        venue, tape, config, latency_ms, instruments, undisturbed, plan.units, terms=terms,
        timelines=prepared.timelines,
    )  # fmt: skip


def _fees(money: Mapping[str, object]) -> dict[str, Decimal]:
    return {
        role: fee_bps(f"{role}_bps", money.get(f"{role}_bps", 0)) for role in ("maker", "taker")
    }


def state_of(venue: Venue) -> tuple[int, ...]:
    return venue.now_ns, venue.engine.last_timestamp_ns, venue.engine.event_seq

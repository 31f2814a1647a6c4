"""Refuses a day whose data is detectably wrong, unless the user has accepted each alarm. Pure."""

from collections.abc import Collection, Iterable, Sequence
from typing import Final

from oms.errors import InvalidArgument
from oms.lab.backtest.agreement import Agreement
from oms.replay.alarms import Alarm, name_of

_READ: Final = "docs/reference/data-alarms.md"
_COMPLETE: Final = "use the complete data of one instrument, in its original order"
# The cause of any other alarm states how to correct the data.
_CORRECTIONS: Final[dict[str, str]] = {
    Alarm.BEST_PRICES: _COMPLETE,
    Alarm.CROSSED_QUOTES: "compute the best quotes without the exchanges whose quotes are stale",
    Alarm.EXECUTIONS: f"{_COMPLETE}, and orderbook= with a LOBSTER file",
    Alarm.FLAGGED_GAP: "use data that ends before the gap, or begins with a snapshot after it",
    Alarm.LOT: "give a smaller lot=",
    Alarm.MISSING_QUOTES: "use complete quotes or levels, or remove the trades of such a period",
    Alarm.MISSING_TIMES: "export the data with the ts_event of every record",
    Alarm.REJECTED_ORDERS: "give the instrument's true tick=, or a larger lot= for huge sizes",
    Alarm.REVERSED_TRADES: "give reverse_trades=True",
    Alarm.ROUND_LOTS: "give the shares in a round lot, such as round_lot=100",
    Alarm.SHIFTED_TRADES: "give shift_trades_ms=, which is added to the time of each trade",
    Alarm.SWAPPED_QUOTES: "give swap_quotes=True",
    Alarm.TICK: "give a smaller tick=",
    Alarm.TIME_ZONE: "give their true zone with time_zone=, or correct a zone that they state",
    Alarm.UNRESOLVED_TRADES: "keep the fills (action F) and the sides of all trades",
}


def accepted_names(accept: object) -> frozenset[str]:
    """The names in the argument `accept`. Raises: InvalidArgument."""
    if accept is None:
        return frozenset()
    is_several = isinstance(accept, list | tuple | set | frozenset)
    names = list(accept) if is_several else [accept]  # type: ignore[call-overload]
    for name in names:
        if not isinstance(name, str) or name not in Alarm:
            raise InvalidArgument(
                what="cannot load the recorded day",
                why=f"accept= has {name!r}, which is not the name of an alarm",
                do=f"give one of these names, or a list of them: {', '.join(Alarm)}",
                read=_READ,
            )
    return frozenset(map(str, names))


def refuse_wrong_data(agreements: Sequence[Agreement], accepted: Collection[str]) -> None:
    """Raises: InvalidArgument, which names every problem that is not accepted."""
    found = [
        (one.symbol, problem)
        for one in agreements
        for problem in one.problems
        if name_of(problem) not in accepted
    ]
    if not found:
        return
    symbols = list(dict.fromkeys(symbol for symbol, _ in found))
    names = list(dict.fromkeys(name_of(problem) for _, problem in found))
    causes = [f"{symbol}, " * (len(symbols) > 1) + problem for symbol, problem in found]
    # The first problem often causes the others, so only its correction is named.
    correction = _CORRECTIONS.get(names[0], "correct the data as stated")
    raise InvalidArgument(
        what=f"the data of {', '.join(symbols)} appears to be wrong",
        why=". ".join(causes),
        do=f"{correction}; only if the data is right, give accept={[*sorted(accepted), *names]}",
        read=_READ,
    )


def accepted_alarms(agreements: Iterable[Agreement]) -> list[str]:
    """The warning that a result has for each problem of its day."""
    return [
        f"the data of {one.symbol} has the accepted alarm {problem}"
        for one in agreements
        for problem in one.problems
    ]

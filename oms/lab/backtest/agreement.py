"""How well the replay of a recording, without any strategy, agrees with the file. Plain data."""

from dataclasses import dataclass, field
from typing import Final

from oms.replay.alarms import Alarm

AGREEMENT_MIN: Final = 0.95  # of the executions, and of the seconds
MISSED_MIN: Final = 10  # A short file can have a few executions of orders that precede it.
REJECTED_MAX: Final = 0.001  # of the recorded orders
# Data without any visible execution is implausible if it has this many of either.
IMPLAUSIBLE_HIDDEN_MIN: Final = 10
IMPLAUSIBLE_ORDERS_MIN: Final = 10_000


@dataclass(frozen=True, slots=True)
class Agreement:
    """A comparison of the complete file with its replay, in which no strategy takes part.

    Attributes:
        symbol: The instrument.
        executions: The number of executions of displayed orders in the file.
        reproduced: How many of them the replay has with the same price and quantity.
        hidden: The number of hidden executions whose aggressor is replayed, so that it can trade
            with your orders.
        orders: The number of orders that the replay sends, including the aggressors of executions.
        rejected: The number of those orders that the venue rejects, by reason.
        skipped: The number of the file's messages that are not replayed, by reason.
        seconds: The number of seconds at which the book was compared with the file's own best
            prices. It is 0 if the file has none. Seconds in a gap of the feed are not compared.
        seconds_equal: At how many of them both best prices and their sizes were the same.
        queue_model: How orders were inferred from price levels, or an empty string if the file has
            individual orders.
        notes: Other remarks about the file.
        faults: The `problems` that were found in the data itself, such as unsorted times.
    """

    symbol: str
    executions: int = 0
    reproduced: int = 0
    hidden: int = 0
    orders: int = 0
    rejected: dict[str, int] = field(default_factory=dict)
    skipped: dict[str, int] = field(default_factory=dict)
    seconds: int = 0
    seconds_equal: int = 0
    queue_model: str = ""
    notes: tuple[str, ...] = ()
    faults: tuple[str, ...] = ()

    @property
    def is_confirmed(self) -> bool:
        """Whether the agreement is good: executions were compared, and there are no problems.

        It is false for a file without visible executions, in which no fill can be checked. It is
        also false for a Databento file with a flagged gap, with a trade whose resting orders cannot
        be determined, or with orders but no opening snapshot.
        """
        return self.executions > 0 and not self.problems

    @property
    def problems(self) -> list[str]:
        """The signs that the data is wrong, each as `name: cause`. See also `is_confirmed`.

        A day has only those whose names you have passed to `Market.day` with `accept`.
        """
        found, rejected = list(self.faults), sum(self.rejected.values())
        if rejected > REJECTED_MAX * self.orders:
            reason = max(self.rejected, key=self.rejected.__getitem__)
            count = f"{rejected:,} of {self.orders:,} recorded orders"
            text = f"the venue rejects {count}, most with {reason}"
            found.append(Alarm.REJECTED_ORDERS.fault(text))
        if not self.executions and self.hidden >= IMPLAUSIBLE_HIDDEN_MIN:
            text = f"none of {self.hidden:,} trades executes a displayed order"
            found.append(Alarm.EXECUTIONS.fault(text))
        elif not self.executions and self.orders >= IMPLAUSIBLE_ORDERS_MIN:
            text = f"none of {self.orders:,} orders is executed, so trades may be missing"
            found.append(Alarm.MISSING_TRADES.fault(text))
        missed = self.executions - self.reproduced
        if missed >= MISSED_MIN and self.reproduced < AGREEMENT_MIN * self.executions:
            text = f"only {self.reproduced:,} of {self.executions:,} executions are reproduced"
            found.append(Alarm.EXECUTIONS.fault(text))
        if self.seconds_equal < AGREEMENT_MIN * self.seconds:
            share = self.seconds_equal / self.seconds
            text = f"the best prices and sizes match in only {share:.1%} of the seconds"
            found.append(Alarm.BEST_PRICES.fault(text))
        return found

    def __str__(self) -> str:
        lines = [self._headline()]
        if self.seconds:
            equal = f"{self.seconds_equal:,} of {self.seconds:,} seconds"
            lines.append(f"  the best prices and sizes match the file in {equal}")
        if self.hidden:
            lines.append(f"  hidden executions that can trade with your orders: {self.hidden:,}")
        lines += [f"  skipped {reason}: {count:,}" for reason, count in self.skipped.items()]
        lines += [f"  rejected with {reason}: {count:,}" for reason, count in self.rejected.items()]
        lines += [f"  {note}" for note in (self.queue_model, *self.notes) if note]
        lines += [f"  {one}" for one in self.faults if not one.endswith(self.notes)]
        return "\n".join(lines)

    def _headline(self) -> str:
        executions = f"visible {self.symbol} executions"
        if self.executions:
            share = f"{self.reproduced:,} of the file's {self.executions:,}"
            return f"without your orders, the replay reproduces {share} {executions}"
        compared = "only the best prices were" if self.seconds else "nothing was"
        return f"the replay is unconfirmed: the file has no {executions}, so {compared} compared"

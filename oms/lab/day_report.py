"""The report of a backtest: the result of the strategy, and how far it can be trusted."""

from dataclasses import dataclass, fields
from typing import Final

import numpy as np

from oms.admin.decimals import SCALE, to_text
from oms.lab.past import clock
from oms.lab.tape import best_of, different_share, fills_of, rejections_of, trades_of, trips_of
from oms.lab.undisturbed import Undisturbed
from oms.lab.venue import Venue
from oms.messages.enums import Side
from oms.messages.event_records import unpack_event
from oms.messages.printing import object_text
from oms.messages.refusals import refusal_at
from oms.messages.trips import trip_at
from oms.replay.packets import Integers

DIFFERENT_SHARE_MAX: Final = 0.05  # of the time; beyond, the result is about another market


@dataclass(frozen=True, slots=True, repr=False)
class Report:
    """The result of a backtest. Printing it gives a summary.

    Attributes:
        symbol: The instrument that the report covers.
        fills: The number of fills of your orders.
        bought: The number of shares that you bought.
        sold: The number of shares that you sold.
        position: `bought` minus `sold`.
        profit: Your profit after fees, in units of 0.0001. The position is valued at the last trade
            price.
        gave_way: The number of recorded shares that were canceled because you took their
            counterparty.
        not_traded: The number of recorded trades that did not happen, or had another quantity.
        trades: The number of trades in the recording so far.
        different: The fraction of the time, from 0 to 1, in which the best bid or ask differed from
            the recording. Your own orders are left out of the comparison.
        rejected: The number of your orders that were rejected.
        first_reject_reason: The reason of the first rejection, or an empty string.
        trips: One text for each time that a daily limit tripped an account in which you traded,
            with the account, the time of day, the usage and the limit.
    """

    symbol: str
    fills: int
    bought: int
    sold: int
    position: int
    profit: int
    gave_way: int
    not_traded: int
    trades: int
    different: float
    rejected: int = 0
    first_reject_reason: str = ""
    trips: tuple[str, ...] = ()

    def __repr__(self) -> str:
        return object_text(self, [field.name for field in fields(self)])

    def __str__(self) -> str:
        fills = "1 fill" if self.fills == 1 else f"{self.fills:,} fills"
        lines = [
            f"{fills}: {self.bought:,} {self.symbol} bought, {self.sold:,} sold",
            f"position {self.position:+,}, profit {to_text(self.profit)} at the last price",
            f"{self.gave_way:,} recorded shares were canceled because you took their fills",
            f"{self.not_traded:,} of {self.trades:,} recorded trades did not happen as recorded",
            f"the best prices differed from the recording {self.different:.1%} of the time",
            "Note: the recorded orders do not react to your orders.",
        ]
        if self.rejected:
            count = "1 order was" if self.rejected == 1 else f"{self.rejected:,} orders were"
            lines.append(f"Warning: {count} rejected, the first with {self.first_reject_reason}.")
        lines += [f"Warning: {trip}." for trip in self.trips]
        if self.different > DIFFERENT_SHARE_MAX:
            lines.append("Warning: your orders changed the market, so the result is unreliable.")
        return "\n".join(lines)


def report_of(venue: Venue, undisturbed: Undisturbed) -> Report:
    """The report up to the current time of the venue."""
    assert venue.tape is not None, "a recorded day has one"
    alone, now_ns = undisturbed.alone, venue.now_ns
    tape, events = venue.tape, venue.events.open()
    fills, rejections = fills_of(events), rejections_of(events, tape.is_taken_over)
    first = refusal_at(bytes(events), rejections[0], (SCALE, 0)).reason if rejections else ""
    recorded = alone.trades[alone.times_ns <= now_ns]
    not_traded = ~np.isin(recorded, trades_of(fills)[0])
    own = [one for one in np.unique(fills["session_id"]).tolist() if tape.is_taken_over(one)]
    mine = fills[np.isin(fills["session_id"], own) & (fills["instrument_id"] == tape.instrument_id)]
    signed = np.where(mine["side"] == int(Side.BUY), 1, -1) * mine["qty"].astype(np.int64)
    instrument = venue.engine.directory().instruments[tape.instrument_id - 1]
    earned = -int((signed * mine["price"]).sum()) - int(mine["fee"].sum())
    position = int(signed.sum())
    accounts = fills["account_id"][np.isin(fills["session_id"], own)]
    return Report(
        symbol=instrument.symbol.strip(), fills=len(mine), bought=int(signed[signed > 0].sum()),
        sold=-int(signed[signed < 0].sum()), position=position,
        profit=earned + position * instrument.last_price, gave_way=tape.gave_way,
        not_traded=int(not_traded.sum()), trades=len(recorded),
        different=different_share(best_of(tape), alone.best, now_ns),
        rejected=len(rejections), first_reject_reason=first,
        trips=_trips(venue, bytes(events), accounts),
    )  # fmt: skip


def _trips(venue: Venue, events: bytes, account_ids: Integers) -> tuple[str, ...]:
    directory, texts = venue.engine.directory(), []
    for offset in trips_of(events, account_ids):
        trip = trip_at(events, offset)
        firm = directory.accounts[trip.account_id - 1].firm.strip("\0 ")
        time = clock(unpack_event(events, offset).timestamp_ns - directory.midnight_ns)
        texts.append(f"a daily limit tripped {firm} to close-only at {time}: {trip.figures}")
    return tuple(texts)

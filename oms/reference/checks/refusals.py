"""Refusals of orders, replaces and cancels: the reason, and the figures that the check measured.

Made by the checks (risk.py and what it calls), which give the exact reason. By rules before version
6 a refusal has no figures, and the broad reason of which the exact one is a part. Units:
oms/messages/refusals.py.
"""

from typing import Final, NamedTuple

from oms.bounds import PRICE_MAX
from oms.messages import rule_versions
from oms.messages.enums import Table
from oms.messages.event_records import Figures
from oms.messages.reasons import RejectReason, earlier
from oms.reference.checks import ticks
from oms.reference.instrument import Instrument
from oms.reference.records import OrderRecord
from oms.reference.state.state import Venue

_RULES_WITH_FIGURES: Final = rule_versions.RULES_MEASURE


class Refusal(NamedTuple):
    """Shape: a reason and the figures that were measured, 0 where it has no such figure."""

    reason: int
    needed: int = 0
    had: int = 0
    limit: int = 0

    def by_rules_of(self, venue: Venue, record: OrderRecord) -> tuple[int, Figures | None]:
        """The reason and figures for the events. A gateway's refusal has no figures either."""
        if record.refuse_reason:
            return self.reason, None
        if venue.numbers.rule_version < _RULES_WITH_FIGURES:
            return earlier(self.reason), None
        return self.reason, Figures(*self[1:])


def full_table_of_ids(venue: Venue) -> Figures | None:
    """Return the figures that name the table of client order IDs, from rule version 11 on."""
    assert venue.capacities is not None, "no session exists before genesis"
    table = venue.table_code(Table.CLIENT_ORDER_IDS)
    return Figures(table, 0, venue.capacities.client_order_ids_max) if table else None


def check_price(
    instrument: Instrument, price: int, *, bad: RejectReason, off_tick: RejectReason
) -> Refusal | None:
    """Refuse a price that is out of range, or between two ticks."""
    if not 0 < price <= PRICE_MAX:
        return Refusal(bad, needed=price, limit=PRICE_MAX)
    if not ticks.is_on_tick(instrument, price):
        return Refusal(off_tick, needed=price, limit=ticks.tick_at(instrument, price))
    return None

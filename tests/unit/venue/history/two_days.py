"""A log of two days with most of what the tables have: fees, replaces, cancels, a refusal, a busted
trade. tests/golden/tables_v3.sqlite.gz has the tables that a release made of it.
"""

from oms.messages.enums import TimeInForce
from tests.unit.venue.history.days_by_hand import BUY, SELL, DaysByHand


def two_days() -> DaysByHand:
    days = DaysByHand("2026-03-02 14:00:00", maker="0.1", taker="0.3")
    ref = days.order("NRTH", BUY, 20, "10.00", name="N1")
    days.order("STH", SELL, 10, "10.00", name="S1")
    ref = days.replace("NRTH", ref, 30, "10.01")
    days.order("EAST", SELL, 5, "10.01", time_in_force=TimeInForce.IOC)
    days.bust(2)
    days.cancel("NRTH", ref)
    days.order("NRTH", BUY, 10_000_000, "10.00", name="TOO MUCH")
    days.cancel("STH", days.order("STH", SELL, 7, "11.00"))
    days.order("EAST", BUY, 3, "9.00")  # expires
    days.end_day()
    days.start_day(20260303, "2026-03-03 00:00:00")
    days.order("EAST", BUY, 19, "10.00")
    days.order("STH", SELL, 10, "")
    return days

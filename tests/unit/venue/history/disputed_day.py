"""A log with orders for a foreign account, and with IDs that rejected commands have used first.

tests/golden/tables_v4.sqlite.gz contains the database that release 0.34.3 made of it.
"""

from oms.messages import admin_commands as ac
from oms.messages import commands as c
from oms.messages.enums import OUCH_POLICY, Entitlement, OrdType, TimeInForce
from oms.messages.reasons import RejectReason
from tests.unit.venue.history.days_by_hand import BUY, SELL, DaysByHand
from tests.unit.venue.history.two_days import two_days

STH, LATE = 2, 5  # Account IDs.


def disputed_day() -> DaysByHand:
    days = two_days()

    def north_orders_for_south(name: bytes, **more: int) -> None:
        days._ref += 1
        days.say(
            c.NewOrder(
                *days._sign(2), OUCH_POLICY, days._ref, STH, 1, BUY, OrdType.LIMIT, TimeInForce.DAY,
                10_000_000, 100_000, name, b"", *b"YANN", **more,
            )
        )  # fmt: skip

    north_orders_for_south(b"FOREIGN")
    north_orders_for_south(b"MALFORMED", refuse_reason=RejectReason.BAD_SIDE)
    days.say(ac.Grant(*days._sign(1), 2, STH, Entitlement.ENTER))
    north_orders_for_south(b"PERMITTED")
    days.say(ac.Grant(*days._sign(1), 2, STH, 0))
    north_orders_for_south(b"REVOKED")
    days.say(ac.DepositCash(*days._sign(1), LATE, 10_000))
    days.say(ac.AddAccount(*days._sign(1), LATE, 2, b"LATE", 1, 1, 1, 1))
    days.say(ac.DepositCash(*days._sign(1), LATE, 20_000))
    days.order("STH", SELL, 5, "10.50", name="OVERNIGHT", time_in_force=TimeInForce.GTC)
    days.end_day()
    days.start_day(20260304, "2026-03-04 00:00:00")
    days.order("EAST", BUY, 2, "10.50")
    return days

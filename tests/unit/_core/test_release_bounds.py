"""An entry releases only some of the orders for an auction. The uncross waits for the rest."""

from oms.bounds import WORK_STEPS_MAX
from oms.messages import admin_commands as ac
from oms.messages import commands as c
from oms.messages.enums import Entitlement, EventKind, Phase, Protocol, TimeInForce
from tests.unit._core.venue import BUYER, FREE, NEVER, SELLER, TICK, Venue

ADMIN = 3
BUSY, QUIET = 1, 2  # instruments
CLOSE = TimeInForce.AT_THE_CLOSE


def test_an_auction_that_ends_before_its_orders_are_released_still_trades_them():
    more = (
        ac.OpenSession(*FREE, ADMIN, BUYER, 0, Protocol.ADMIN),
        ac.Grant(*FREE, BUYER, 0, Entitlement.ADMIN),
    )
    venue = Venue(instruments=2, sessions_max=3, more=more)
    venue.apply(c.Login(ADMIN, 1, 9))
    for _ in range(2):
        venue.apply(*(venue.new(BUYER, 1, TICK, tif=CLOSE, instrument=BUSY) for _ in range(1_000)))
    venue.apply(*(venue.new(who, 7, TICK, tif=CLOSE, instrument=QUIET) for who in (BUYER, SELLER)))
    changes = [(BUSY, Phase.CLOSING_AUCTION), (QUIET, Phase.CLOSING_AUCTION), (QUIET, Phase.CLOSED)]
    events = venue.apply(
        *(ac.SetPhase(ADMIN, 1, seq, NEVER, *change) for seq, change in enumerate(changes, 1))
    )
    released = [event.instrument_id for event in events if event.kind == EventKind.ORDER_RESTATED]
    assert released[:WORK_STEPS_MAX] == [BUSY] * WORK_STEPS_MAX
    assert released.count(BUSY) == WORK_STEPS_MAX
    for _ in range(50):
        venue.apply()
    assert [one.qty - (1 << 40) for one in venue.engine.account(BUYER).positions] == [0, 7]

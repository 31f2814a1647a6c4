"""After any busts, positions equal those of a venue in which the busted trades never happened."""

from random import Random

from msgspec.structs import replace

from oms._core import Engine
from oms.bounds import BUST_REPLAY_MAX
from oms.messages import admin_commands as ac
from oms.messages import commands as c
from oms.messages.enums import Entitlement, EventKind, Protocol, Side
from tests.support.seeds import seed_of_this_run
from tests.unit._core.venue import BUYER, FREE, MANY, NEVER, SELLER, TICK, Venue

ADMIN = 3


class FlatVenue(Venue):
    """Both accounts begin without shares and may sell short."""

    def __init__(self):
        more = [
            ac.OpenSession(*FREE, ADMIN, BUYER, 0, Protocol.ADMIN),
            ac.Grant(*FREE, BUYER, 0, Entitlement.ADMIN),
        ]
        for account in (BUYER, SELLER):
            more.append(ac.DepositShares(*FREE, account, 1, -(1 << 40)))
            more.append(ac.SetLimits(*FREE, account, MANY, 1 << 62, MANY, MANY))
        super().__init__(trades_max=2 * BUST_REPLAY_MAX, sessions_max=3, more=tuple(more))
        self.apply(c.Login(ADMIN, 1, 9))
        self.seq[ADMIN] = 0

    def trade(self, maker, taker, is_maker_buying, qty, price):
        sides = (Side.BUY, Side.SELL_SHORT)[:: 1 if is_maker_buying else -1]
        self.apply(
            *(
                replace(self.new(session, qty, price), side=side)
                for session, side in zip((maker, taker), sides, strict=True)
            )
        )

    def bust(self, match_id):
        self.seq[ADMIN] += 1
        events = self.apply(ac.BustTrade(ADMIN, 1, self.seq[ADMIN], NEVER, match_id))
        assert events[-1].kind == EventKind.ADMIN_APPLIED

    def books(self):
        accounts = (self.engine.account(account) for account in (BUYER, SELLER))
        return [(one.qty, one.cost, one.realised) for view in accounts for one in view.positions]


def test_busted_trades_leave_no_trace_in_cost_or_profit():
    seed = seed_of_this_run()
    print("seed", seed)
    rng, parties = Random(seed), (BUYER, SELLER)
    for _ in range(40):
        venue, kept = FlatVenue(), {}
        for match_id in range(1, 25):
            kept[match_id] = (
                rng.choice(parties), rng.choice(parties), rng.random() < 0.5, rng.randint(1, 9),
                TICK * rng.choice((97, 100, 103, 1000)),
            )  # fmt: skip
            venue.trade(*kept[match_id])
            if rng.random() < 0.3:
                busted = rng.choice(list(kept))
                venue.bust(busted)
                del kept[busted]
        without = FlatVenue()
        for trade in kept.values():
            without.trade(*trade)
        assert venue.books() == without.books()


def test_a_trade_that_too_many_have_followed_is_reversed_by_an_opposite_trade():
    venue = FlatVenue()
    for price in (120, 80, *[100] * BUST_REPLAY_MAX):
        venue.trade(BUYER, SELLER, True, 1, price * TICK)
    venue.bust(1)
    assert venue.books()[0] == (BUST_REPLAY_MAX + 1, (BUST_REPLAY_MAX + 1) * 100 * TICK, 20 * TICK)


def test_a_snapshot_keeps_the_largest_position_before_a_trade():
    """In a self-trade, the account briefly has more shares than any deposit can give it."""
    venue = FlatVenue()
    venue.apply(venue.new(BUYER, 5, TICK))
    venue.seq[ADMIN] += 1
    events = venue.apply(ac.DepositShares(ADMIN, 1, venue.seq[ADMIN], NEVER, BUYER, 1, NEVER))
    assert events[-1].kind == EventKind.ADMIN_APPLIED
    events = venue.apply(replace(venue.new(BUYER, 5, TICK), side=Side.SELL))
    assert EventKind.TRADE in [event.kind for event in events]
    restored = Engine()
    restored.restore(venue.engine.snapshot())
    assert restored.state_digest() == venue.engine.state_digest()

"""After any busts, positions equal those of a venue in which the busted trades never happened."""

from random import Random
from unittest import mock

from msgspec.structs import replace

from oms._core import Engine
from oms.bounds import BUST_REPLAY_MAX, BUST_TRADES_MAX
from oms.messages import admin_commands as ac
from oms.messages import commands as c
from oms.messages.enums import Entitlement, EventKind, Protocol, Side
from oms.messages.rule_versions import RULES_EXACT_BUSTS
from tests.support.seeds import seed_of_this_run
from tests.unit._core.venue import BUYER, FREE, MANY, NEVER, SELLER, TICK, Venue

ADMIN = 3


class FlatVenue(Venue):
    """Both accounts begin without shares and may sell short."""

    def __init__(self, instruments=1):
        more = [
            ac.OpenSession(*FREE, ADMIN, BUYER, 0, Protocol.ADMIN),
            ac.Grant(*FREE, BUYER, 0, Entitlement.ADMIN),
        ]
        for account in (BUYER, SELLER):
            more.append(ac.DepositShares(*FREE, account, 1, -(1 << 40)))
            more.append(ac.SetLimits(*FREE, account, MANY, 1 << 62, MANY, MANY))
        super().__init__(
            instruments=instruments,
            trades_max=2 * BUST_TRADES_MAX,
            sessions_max=3,
            more=tuple(more),
        )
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

    def trade_many(self, count, instrument=1):
        """BUYER buys one share at 100 ticks in each trade."""
        for first in range(0, count, 256):
            qty = min(256, count - first)
            bids = [self.new(BUYER, 1, 100 * TICK, instrument=instrument) for _ in range(qty)]
            sale = self.new(SELLER, qty, 100 * TICK, instrument=instrument)
            self.apply(*bids, replace(sale, side=Side.SELL_SHORT))

    def bust(self, match_id, outcome=EventKind.ADMIN_APPLIED):
        self.seq[ADMIN] += 1
        events = self.apply(ac.BustTrade(ADMIN, 1, self.seq[ADMIN], NEVER, match_id))
        assert events[-1].kind == outcome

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


def test_by_rules_14_a_trade_that_too_many_have_followed_is_reversed_by_an_opposite_trade():
    with mock.patch("tests.unit._core.venue.RULES_KNOWN", RULES_EXACT_BUSTS - 1):
        venue = FlatVenue()
    for price in (120, 80):
        venue.trade(BUYER, SELLER, True, 1, price * TICK)
    venue.trade_many(BUST_REPLAY_MAX)
    venue.bust(1)
    assert venue.books()[0] == (BUST_REPLAY_MAX + 1, (BUST_REPLAY_MAX + 1) * 100 * TICK, 20 * TICK)


def test_a_bust_is_exact_or_rejected():
    venue = FlatVenue(instruments=2)
    for price in (70, 120, 80):
        venue.trade(BUYER, SELLER, True, 1, price * TICK)
    venue.trade_many(BUST_TRADES_MAX - 1)
    venue.trade_many(5, instrument=2)  # The trades of other instruments do not count.
    before = venue.books()
    venue.bust(1, EventKind.ADMIN_REJECTED)
    assert venue.books() == before
    venue.bust(2)
    cost = (70 + 80 + (BUST_TRADES_MAX - 1) * 100) * TICK
    assert venue.books()[0] == (BUST_TRADES_MAX + 1, cost, 0)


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

"""Both engines find the auction price of a naive model that tries every price.

The model follows docs/rules/auctions.md. The books are small and their quantities are round, so
that many prices tie. A band that changes during an auction gives the market orders several
protection prices.
"""

import random
from collections import Counter
from typing import NamedTuple

import msgspec
import pytest

from oms.bounds import EVENT_BYTES
from oms.messages import admin_commands as ac
from oms.messages import commands as c
from oms.messages.enums import Entitlement, EventKind, OrdType, Phase, Protocol, Side
from oms.messages.event_records import unpack_auction
from tests.support.seeds import seed_of_this_run
from tests.unit._core.test_call_price import CallVenue
from tests.unit._core.venue import BUYER, FREE, NEVER, SELLER, TICK

ADMIN = 3
COLLAR_BPS = 500
AUCTIONS_MIN = 150
AUCTIONS_MAX = 5_000
SIGNS = {BUYER: 1, SELLER: -1}
DECISIONS = {"step 3", "step 4", "step 4 for a buy imbalance", "step 4 for a sell imbalance"}


class Order(NamedTuple):
    sign: int
    qty: int
    price: int  # The limit, or a market order's protection price.
    is_market: bool


class Outcome(NamedTuple):
    price: int = 0
    volume: int = 0
    imbalance: int = 0


def model(orders, last):
    """The outcome of an auction, and the step that has decided it."""
    prices = [order.price for order in orders]
    tied = [outcome_at(orders, price) for price in range(min(prices), max(prices) + 1, TICK)]
    most = max(outcome.volume for outcome in tied)
    if not most:
        return Outcome(), None
    tied = [outcome for outcome in tied if outcome.volume == most]
    least = min(abs(outcome.imbalance) for outcome in tied)
    tied = [outcome for outcome in tied if abs(outcome.imbalance) == least]
    if len(tied) == 1:
        return tied[0], None
    decision = "step 4"
    for sign, side, extreme in ((1, "buy", tied[-1]), (-1, "sell", tied[0])):
        if all(sign * outcome.imbalance > 0 for outcome in tied):
            limits = [order.price for order in orders if order.sign == sign and not order.is_market]
            if extreme.price in limits:
                return extreme, "step 3"
            decision = f"step 4 for a {side} imbalance"
    return min(tied, key=lambda outcome: (abs(outcome.price - last), -outcome.price)), decision


def outcome_at(orders, price):
    bought = sum(order.qty for order in orders if order.sign > 0 and order.price >= price)
    sold = sum(order.qty for order in orders if order.sign < 0 and order.price <= price)
    return Outcome(price, min(bought, sold), bought - sold)


class AdministeredVenue(CallVenue):
    def __init__(self):
        session = ac.OpenSession(*FREE, ADMIN, BUYER, 0, Protocol.ADMIN)
        grant = ac.Grant(*FREE, BUYER, 0, Entitlement.ADMIN)
        super().__init__(sessions_max=3, more=(session, grant))
        self.apply(c.Login(ADMIN, 1, 9))
        self.seq[ADMIN] = 0

    def signed(self, kind, *fields):
        """The administrator's next command, for the venue's instrument."""
        self.seq[ADMIN] += 1
        return kind(ADMIN, 1, self.seq[ADMIN], NEVER, 1, *fields)


class Auction:
    """One auction on both engines, with the traders' own record of its orders."""

    def __init__(self, venue, rng, phase, last):
        self.venue, self.rng = venue, rng
        self.last = last
        self.orders = {}
        self.indicated = Outcome()
        self.trades = []
        venue.apply(venue.signed(ac.SetLastPrice, last), venue.signed(ac.SetPhase, phase))

    def enter(self, *, band_bps):
        rng = self.rng
        session, qty = rng.choice((BUYER, SELLER)), rng.choice((1, 100, 100, 200, 300))
        if rng.random() < 0.4:
            command = self.market_order(session, qty, band_bps or COLLAR_BPS)
        else:
            command = self.limit_order(session, qty, self.last + rng.randint(-13, 13) * TICK)
        band, no_band = (self.venue.signed(ac.SetBands, 0, bps, 0) for bps in (band_bps, 0))
        self.apply(band, command, no_band)

    def market_order(self, session, qty, bps):
        command = self.venue.new(session, qty, 0, ord_type=OrdType.MARKET)
        price = self.last + SIGNS[session] * (self.last * bps // 10_000 // TICK) * TICK
        self.orders[session, command.user_ref_num] = Order(SIGNS[session], qty, price, True)
        return command

    def limit_order(self, session, qty, price):
        command = self.venue.new(session, qty, price)
        self.orders[session, command.user_ref_num] = Order(SIGNS[session], qty, price, False)
        extra = self.rng.choice(({}, {}, {"display": ord("N")}, {"display_qty": qty // 2}))
        return msgspec.structs.replace(command, **extra)

    def cancel(self):
        name = self.rng.choice(list(self.orders))
        del self.orders[name]
        self.apply(self.venue.cancel(*name))

    def apply(self, *commands):
        for index, event in enumerate(self.venue.apply(*commands)):
            assert event.kind != EventKind.ORDER_REJECTED
            if event.kind == EventKind.AUCTION_STATE:
                sign = 1 if event.side == Side.BUY else -1
                state = unpack_auction(self.venue.engine.events(), index * EVENT_BYTES)
                self.indicated = Outcome(state.price, state.volume, sign * state.imbalance)
            elif event.kind == EventKind.AUCTION_TRADE:
                trade = unpack_auction(self.venue.engine.events(), index * EVENT_BYTES)
                self.trades.append((trade.price, trade.volume))

    def end(self):
        """Uncross the book and empty it. Returns the price and the volume of each auction trade."""
        self.apply(self.venue.signed(ac.SetPhase, Phase.CONTINUOUS))
        self.venue.apply(*[self.venue.cancel(*name) for name in self.orders])
        return self.trades


@pytest.mark.parametrize(
    "phase", [Phase.OPENING_AUCTION, Phase.CLOSING_AUCTION, Phase.VOLATILITY_AUCTION]
)
def test_the_indicative_and_the_final_price_are_those_of_the_model(phase):
    seed = f"{seed_of_this_run()}.{phase.name}"
    print("seed", seed)
    rng, venue, decisions = random.Random(seed), AdministeredVenue(), Counter()
    for number in range(AUCTIONS_MAX):
        auction = Auction(venue, rng, phase, rng.randrange(150, 250) * TICK)
        for _ in range(rng.randint(2, 9)):
            if len(auction.orders) > 2 and rng.random() < 0.2:
                auction.cancel()
            else:
                auction.enter(band_bps=rng.choice((0, 0, 0, 0, 200, 800)))
            expected, decision = model(auction.orders.values(), auction.last)
            assert auction.indicated == expected, (auction.orders, auction.last)
            decisions[decision] += 1
        trades = [(expected.price, expected.volume)] if expected.volume else []
        assert auction.end() == trades, (auction.orders, auction.last)
        if number >= AUCTIONS_MIN and decisions.keys() >= DECISIONS:
            break
    assert decisions.keys() >= DECISIONS


@pytest.mark.parametrize(("session", "other"), [(BUYER, SELLER), (SELLER, BUYER)])
def test_a_market_order_takes_a_side_with_hundreds_of_prices(session, other):
    """The compiled engine skips whole parts of such a side."""
    seed = seed_of_this_run()
    print("seed", seed)
    rng = random.Random(seed)
    auction = Auction(AdministeredVenue(), rng, Phase.CLOSING_AUCTION, 10_000 * TICK)
    prices = [auction.last - SIGNS[session] * ticks * TICK for ticks in range(10, 410)]
    auction.apply(*[auction.limit_order(other, 10, price) for price in prices])
    auction.apply(*[auction.limit_order(session, 10, price) for price in prices])
    for qty in (3_000, 1_000, 1):
        auction.apply(auction.market_order(session, qty, COLLAR_BPS))
        expected, decision = model(auction.orders.values(), auction.last)
        assert auction.indicated == expected
    assert decision.endswith("imbalance")
    assert expected.price == auction.last

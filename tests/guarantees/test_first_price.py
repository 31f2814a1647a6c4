"""Guarantee 10 for a new listing: its first auction keeps the limits, in any order of arrival."""

from random import Random

import pytest

from oms.messages.enums import EventKind, Phase
from oms.messages.rule_versions import RULES_KNOWN
from tests.guarantees.venue import Venue
from tests.scenarios import world
from tests.support.seeds import seed_of_this_run

MAX_VALUE, MAX_EXPOSURE = 1_000, 2_000


def proceeds_by_order(random, is_priced_late):
    fills = {}

    def observe(_record, order, event):
        if event.kind == EventKind.ORDER_EXECUTED and order.sign < 0:
            fills[order] = fills.get(order, 0) + event.price * event.qty / 10_000

    setup = world.Setup()
    setup.venue = world.VenueSetup(rule_version=RULES_KNOWN)
    setup.instruments["AAPL"] = world.InstrumentSetup(reference="0.00")
    setup.accounts["alice"] = world.AccountSetup(AAPL=0, short=1_000_000)
    venue = Venue(setup, state_every=3, observe=observe)
    venue.play(f"admin risk alice max_value={MAX_VALUE}.00 exposure={MAX_EXPOSURE}.00")
    venue.play("admin phase AAPL OPENING_AUCTION")
    orders = [f"bob buy 2000 AAPL @ {price}" for price in ("1.50", "10.00")]
    for _ in range(10):
        qty, price = random.choice((30, 100, 101)), random.choice(("0.01", "1.00", "2.00"))
        orders.append(f"alice short {qty} AAPL @ {price}")
    random.shuffle(orders)
    for number, order in enumerate(orders, 1):
        venue.play(f"{order} #{number}")
    if is_priced_late:
        venue.play("admin last price AAPL 10.00")
    venue.play("admin phase AAPL CONTINUOUS")
    for _ in orders:
        venue.play("tick")
    assert not venue.violations
    assert venue.record.market.phase == Phase.CONTINUOUS
    return list(fills.values())


@pytest.mark.parametrize("is_priced_late", [False, True])
def test_the_first_auction_trades_within_the_limits(is_priced_late):
    seed = seed_of_this_run()
    print(f"seed {seed}")
    random = Random(seed)
    auctions = [proceeds_by_order(random, is_priced_late) for _ in range(15)]
    assert max(value for proceeds in auctions for value in proceeds) <= MAX_VALUE
    assert MAX_VALUE < max(map(sum, auctions)) <= MAX_EXPOSURE

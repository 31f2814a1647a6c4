"""A client that skips the day's earlier messages still has its user's open orders."""

import pytest

from oms.client import Accepted, Executed, OrderState, Terms
from oms.client.orders import Order
from oms.client.session import Session, SessionState
from oms.lab import Market
from oms.wire import open_orders, ouch, soupbin
from oms.wire import ouch_messages as m

CONFIG = {
    "participants": ["MINE"],
    "instruments": [{"symbol": "ACME", "reference_price": "100.00"}],
    "accounts": [
        {"firm": firm, "participant": "MINE", "cash": "1000000", "all_shares": 1000}
        for firm in ("A1", "A2", "B1")
    ],
    "users": [
        {"name": "BOT", "participant": "MINE", "password": "SECRET", "accounts": ["A1", "A2"]},
        {"name": "OTHER", "participant": "MINE", "password": "SECRET", "accounts": ["B1"]},
    ],
}


@pytest.fixture
def market():
    return Market(CONFIG)


def sell(market, qty):
    with market.client("OTHER") as other:
        assert other.enter("ACME", "SELL", qty, None).wait(timeout=5) is OrderState.FILLED


def facts(orders):
    return [
        (one.urn, one.order_id, one.state, one.symbol, one.side, one.price, one.firm,
         one.order_qty, one.cum_qty, one.leaves_qty)
        for one in orders
    ]  # fmt: skip


def leave_order(market, **options):
    """Leave an order for 100, of which 30 are filled."""
    with market.client("BOT") as bot:
        bot.enter("ACME", "BUY", 100, "99.00", **options).outcome(timeout=5)
    sell(market, 30)


def test_every_from_seq_gives_the_orders_of_the_client_that_entered_them(market):
    with market.client("BOT") as bot:
        prices = ("99.00", "98.00", "97.00", "96.00")
        _, partly, canceled, reduced = (
            bot.enter("ACME", "BUY", 100, price, firm="A2") for price in prices
        )
        bot.bracket("ACME", "BUY", 10, "95.00", take_profit="105.00", stop_loss="94.00")
        bot.settle()
        sell(market, 130)
        bot.cancel(canceled)
        bot.cancel(reduced, 60)
        bot.replace(partly, 80, "98.50").outcome(timeout=5)
        sell(market, 5)
        bot.settle()
        expected = facts(bot.open_orders())
        last_seq = max(event.seq for event in bot.events(timeout=0))
    assert [one[-1] for one in expected] == [60, 10, 10, 10, 45]
    for from_seq in range(last_seq + 2):
        with market.client("BOT", from_seq=from_seq) as client:
            assert facts(client.open_orders()) == expected, from_seq
            seqs = [event.seq for event in client.events(timeout=0) if event.seq]
            assert min(seqs) == from_seq if from_seq else min(seqs) > last_seq


def test_a_listed_order_follows_fills_and_requests_across_a_lost_connection(market):
    leave_order(market)
    client = market.client("BOT", from_seq=0)
    (order,) = client.open_orders()
    assert (order.is_listed, order.is_from_earlier_day) == (True, False)
    sell(market, 20)
    market.provoke("BOT", "lost")
    replacement = client.replace(order, 90, "98.00", terms=order.terms)
    replacement.outcome(timeout=30)
    assert (replacement.cum_qty, replacement.leaves_qty) == (50, 40)
    assert [level.qty for level in market.book("ACME").bids] == [40]
    events = list(client.events(timeout=0))
    assert [one.last_qty for one in events if isinstance(one, Executed)] == [20]
    assert not any(isinstance(one, Accepted) for one in events)
    assert client.cancel_all() == [replacement]
    client.settle()
    assert client.open_orders() == market.book("ACME").bids == []


def test_an_amendment_keeps_what_the_list_lacks(market):
    leave_order(market, terms=Terms(is_post_only=True))
    client = market.client("BOT", from_seq=0)
    (order,) = client.open_orders()
    amended = client.amend(order, price="98.00")
    amended.outcome(timeout=5)
    assert (amended.leaves_qty, amended.terms) == (70, Terms(is_post_only=True))


def test_an_order_of_an_earlier_day_is_listed(market):
    leave_order(market, terms=Terms(lives_s=10 * 86_400))
    market.admin("day", "end")
    market.admin("day", "start")
    (order,) = market.client("BOT", from_seq=0).open_orders()
    assert (order.order_qty, order.cum_qty, order.leaves_qty) == (100, 30, 70)
    assert order.terms.lives_s > 0


def test_the_async_client_has_the_orders(market):
    leave_order(market)

    async def main():
        async with await market.async_client("BOT", from_seq=0) as client:
            (order,) = client.cancel_all()
            return await order.wait(timeout=5), order.cum_qty

    assert market.run_async(main()) == (OrderState.CANCELED, 30)


def test_a_client_that_skips_the_past_requests_a_list_that_covers_today():
    session = Session("U", "P", make_order=Order, from_seq=7)
    session.connected(0)
    session.receive(soupbin.login_accepted(b"20260106", 7) + soupbin.live_from(8), 0)
    requests = session.take(0)
    assert open_orders.REQUEST_ALL in requests
    assert open_orders.REQUEST not in requests
    stream = m.Executed(2, 5, 10, 100_000, ord("A"), 1), m.AccountQueryResponse(2, 6)
    answer = open_orders.packet(open_orders.BEGIN_ALL) + open_orders.write_end(7)
    session.receive(answer + b"".join(soupbin.sequenced(ouch.encode(one)) for one in stream), 0)
    assert session.state is SessionState.LIVE
    assert session.open_orders() == []

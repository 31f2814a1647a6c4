"""Standing rules, in simulated time."""

import pytest

from oms.client import Terms
from oms.config import venue_config
from oms.errors import CommandRejected, InvalidConfiguration
from oms.lab import Market
from oms.local import LocalVenue
from tests.support.counterparty_market import CONFIG, Desk


def with_rules(*rules):
    return Desk(counterparty=list(rules))


def fills_of(order):
    return [one.qty for one in order.state().fills]


def test_the_fills_follow_each_other_at_the_interval():
    desk = with_rules({"symbol": "ACME", "fills": ["20%", 30, "rest"], "every_ms": 100})
    order, seen = desk.enter("BUY", 200, "50.00"), []
    desk.market.sleep(0.05)
    for _ in range(4):
        seen.append(fills_of(order))
        desk.market.sleep(0.1)
    assert seen == [[], [40], [40, 30], [40, 30, 130]]
    desk.ann.close()
    desk.bob.close()
    desk.market.sleep(5)
    assert desk.market._venue.others()[0] == []  # An idle market has no timed calls.


def test_the_first_matching_rule_applies():
    desk = with_rules(
        {"quantity": 13},
        {"user": "bob", "fills": [1]},
        {"side": "SELL", "fills": [2]},
        {"symbol": "ACME", "fills": [3]},
    )
    for side, qty, options, expected in (
        ("BUY", 13, {}, []),
        ("BUY", 10, {"user": "BOB"}, [1]),
        ("SELL", 10, {}, [2]),
        ("BUY", 10, {}, [3]),
        ("BUY", 10, {"symbol": "EURO"}, []),
    ):
        order = desk.enter(side, qty, "50.00", **options)
        desk.market.sleep(1)
        assert fills_of(order) == expected
        order.cancel()


def test_percentages_that_add_up_to_100_fill_the_order_in_whole_lots():
    desk = with_rules({"fills": ["10%", "33%", "33%", "24%"]})
    order = desk.enter("BUY", 500, "50.00", symbol="LOTS")
    desk.market.sleep(1)
    assert fills_of(order) == [200, 100, 200]


def test_a_rule_cancels_the_remainder_or_busts_the_last_fill():
    desk = with_rules(
        {"quantity": 10, "fills": [4], "then": "cancel"},
        {"quantity": 20, "then": "cancel"},
        {"quantity": 30, "fills": ["50%", "rest"], "then": "bust"},
        {"quantity": 40, "fills": ["50%"], "then": "bust"},
    )
    for qty, status, fills in (
        (10, "CANCELED", [(4, False)]),
        (20, "CANCELED", []),
        (30, "CANCELED", [(15, False), (15, True)]),
        (40, "NEW", [(20, True)]),
    ):
        order = desk.enter("BUY", qty, "50.00")
        desk.market.sleep(1)
        state = order.state()
        assert (state.status, [(one.qty, one.is_busted) for one in state.fills]) == (status, fills)


def test_a_rule_rejects_the_first_cancel():
    desk = with_rules({"reject_cancel": "ORDER_NOT_CANCELABLE"})
    sent = desk.ann.enter("ACME", "BUY", 10, "50.00")
    for state in ("LIVE", "CANCELED"):
        desk.ann.sleep(0.01)
        desk.ann.cancel(sent)
        desk.ann.settle()
        assert sent.state.name == state


def test_the_cancel_rejection_of_a_rule_ends_with_its_order(monkeypatch):
    monkeypatch.setattr("oms.testvenue.faults.queue.WAITING_MAX", 3)
    desk = with_rules({"user": "ANN", "reject_cancel": "ORDER_NOT_CANCELABLE"})
    desk.enter("BUY", 10, "40.00")
    for _ in range(3):
        for end in ("fill", "cancel"):
            order = desk.enter("BUY", 10, "50.00")
            desk.market.sleep(0.01)
            assert len(desk.market.waiting_faults()) == 2
            getattr(order, end)()
            desk.market.sleep(0.01)
            assert len(desk.market.waiting_faults()) == 1


def test_an_unused_rejection_that_a_test_requested_stays_listed():
    desk = with_rules({"user": "ANN"})
    order = desk.enter("BUY", 10, "50.00")
    order.reject_cancel()
    order.fill()
    desk.market.sleep(0.01)
    assert len(desk.market.waiting_faults()) == 1


def test_a_step_waits_until_it_is_possible(caplog):
    caplog.set_level("INFO", "oms.counterparty")
    desk = with_rules({"user": "ANN", "fills": ["rest"]})
    ahead = desk.enter("BUY", 10, "49.00", user="BOB")
    desk.admin.set_bands("ACME", static=300)
    order, second = desk.enter("BUY", 10, "48.00"), desk.enter("SELL", 10, "52.00")
    for lift in (
        lambda: desk.admin.set_phase("ACME", "HALTED"),
        ahead.cancel,
        lambda: desk.admin.set_phase("ACME", "CONTINUOUS"),
        lambda: desk.admin.set_bands("ACME", static=0),
    ):
        desk.market.sleep(1)
        assert fills_of(order) == fills_of(second) == []
        lift()
    desk.market.sleep(1)
    assert (fills_of(order), fills_of(second), fills_of(ahead)) == ([10], [10], [])
    for cause in ("ORDER_AHEAD", "NOT_TRADING", "PRICE_BAND"):
        assert cause in caplog.text


def test_a_rule_fills_a_stop_order_that_its_own_fill_has_triggered():
    desk = with_rules({"fills": ["rest"]})
    stop = desk.enter("BUY", 10, "51.10", terms=Terms(stop_price="51.00"))
    desk.market.sleep(1)
    assert fills_of(stop) == []
    desk.enter("SELL", 1, "51.00")
    desk.market.sleep(1)
    assert fills_of(stop) == [10]


def test_a_restart_continues_where_the_fills_have_stopped():
    desk = with_rules({"fills": [10, 20, 30], "every_ms": 100})
    order_id = desk.enter("BUY", 100, "50.00").state().order_id
    desk.market.sleep(0.15)
    fork = desk.market.fork()
    fork.sleep(1)
    assert fills_of(fork.counterparty.order(order_id)) == [10, 20, 30]


def test_a_rule_follows_a_replace_and_leaves_the_counterparty_s_own_orders_alone():
    desk = with_rules({"fills": ["50%"]})
    [offer] = desk.counterparty.offer("ACME", [(10, "55.00")])
    sent = desk.ann.enter("ACME", "BUY", 100, "50.00")
    desk.ann.sleep(1)
    desk.ann.replace(sent, 200, "50.00")
    desk.market.sleep(1)
    assert (fills_of(desk.counterparty.next_order("ANN")), fills_of(offer)) == ([50, 50], [])


@pytest.mark.parametrize(
    ("rule", "words"),
    [
        ({"symbol": "NONE"}, "rule 1, symbol"),
        ({"user": "EVE"}, "rule 1, user"),
        ({"side": "LONG"}, "side"),
        ({"quantity": "5%"}, "quantity"),
        ({"fills": ["half"]}, "not a positive quantity"),
        ({"fills": [0]}, "not a positive quantity"),
        ({"fills": [-1]}, "not a positive quantity"),
        ({"fills": ["60%", "41%"]}, "more than 100"),
        ({"fills": ["rest", 1]}, "nothing is left"),
        ({"fills": ["100%"], "then": "cancel"}, "nothing to cancel"),
        ({"then": "bust"}, "at least one fill"),
        ({"symbol": "LOTS", "fills": [50]}, "lot size of LOTS"),
        ({"symbol": "ACME", "fills": ["0.5"]}, "lot size of ACME"),
        ({"reject_cancel": "BECAUSE"}, "not a reject reason"),
        ({"every_ms": -1}, "every_ms"),
    ],
)
def test_an_invalid_rule_is_named(rule, words):
    with pytest.raises(InvalidConfiguration, match=words):
        Market(CONFIG | {"counterparty": [rule]})


def test_a_rule_beside_simulated_traders_requires_a_user():
    with pytest.raises(InvalidConfiguration, match="`user` is required"):
        Market(CONFIG | {"counterparty": [{"fills": ["rest"]}]}, robots=10)


def test_a_production_venue_has_neither_rules_nor_a_counterparty(tmp_path):
    with pytest.raises(InvalidConfiguration, match="test_venue = true"):
        LocalVenue.format(tmp_path / "a", venue_config(CONFIG | {"counterparty": [{}]}))
    assert not (tmp_path / "a").exists()
    venue = LocalVenue.format(tmp_path / "b", venue_config(CONFIG))
    with pytest.raises(CommandRejected, match="only a test venue"):
        venue.counterparty.withdraw()

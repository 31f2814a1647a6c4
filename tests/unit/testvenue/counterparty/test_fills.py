"""A call has exactly its effect on exactly its order, or it names the cause and changes nothing."""

from decimal import Decimal

import pytest

from oms.client import Terms
from oms.counterparty import CounterpartyRejected
from oms.errors import InvalidArgument
from tests.support.counterparty_market import Desk


@pytest.fixture
def desk():
    return Desk()


def sizes(fills):
    return [(fill.qty, str(fill.price)) for fill in fills]


@pytest.mark.parametrize("side", ["BUY", "SELL"])
def test_an_order_is_filled_in_parts(desk, side):
    sent = desk.ann.enter("ACME", side, 100, "50.00")
    order = desk.counterparty.next_order("ann")
    assert sizes(order.fill(20) + order.fill("30%")) == [(20, "50.00"), (30, "50.00")]
    state = order.state()
    assert (state.status, state.filled_qty, state.leaves_qty) == ("PARTIALLY_FILLED", 50, 50)
    assert sizes(order.fill()) == [(50, "50.00")]
    assert (sent.wait(timeout=1).name, sent.cum_qty) == ("FILLED", 100)
    assert desk.admin.totals().is_balanced
    with desk.rejects("ORDER_DONE", "already filled"):
        order.fill(1)


def test_the_owner_pays_its_fee_in_the_currency_of_the_instrument(desk):
    desk.enter("BUY", 100, "50.00", symbol="EURO").fill()
    desk.enter("SELL", 40, "51.00", symbol="EURO").fill()
    fees = Decimal("5.00") + Decimal("2.04")
    euros = [desk.market.account(firm).balances[1].cash for firm in ("A", "FEES")]
    assert euros == [(100_000 - 5_000 + 2_040 - fees) * 10_000, fees * 10_000]
    assert desk.market.account("CPTY").cash == 0


def test_quantities_are_in_shares_whatever_the_scale(desk):
    desk.ann.enter("GOLD", "BUY", "2.5", "2000.00")
    order = desk.counterparty.next_order("ANN")
    assert sizes(order.fill("1.5")) == [(Decimal("1.5"), "2000.00")]
    assert order.state().leaves_qty == 1
    with desk.rejects("LOT_SIZE", "0.25 is not a multiple of the lot size 0.5"):
        order.fill(Decimal("0.25"))


def test_the_quantity_must_be_whole_lots_within_the_remainder(desk):
    order = desk.enter("BUY", 300, "50.00", symbol="LOTS")
    with desk.rejects("ABOVE_REMAINDER", "400 requested, but only 300 open"):
        order.fill(400)
    for qty in (150, "10%"):
        with desk.rejects("LOT_SIZE"):
            order.fill(qty)
    assert sizes(order.fill("50%") + order.fill(200)) == [(100, "50.00"), (200, "50.00")]


@pytest.mark.parametrize("qty", [0, -1, "x", "0%", "101%", "1.5", None, True, "NaN", 1 << 31])
def test_an_invalid_quantity_is_an_invalid_argument(desk, qty):
    order = desk.enter("BUY", 100, "50.00")
    with pytest.raises(InvalidArgument, match="quantity is invalid"):
        order.fill(qty)
    assert order.state().fills == ()


@pytest.mark.parametrize(
    ("price", "terms"), [("50.00", Terms()), ("50.01", Terms()), ("50.01", Terms(is_hidden=True))]
)
def test_an_order_ahead_is_named(desk, price, terms):
    first = desk.enter("BUY", 10, price, user="BOB", terms=terms)
    order = desk.enter("BUY", 10, "50.00")
    with desk.rejects("ORDER_AHEAD", f"order 1 of BOB at {price} trades first"):
        order.fill()
    first.cancel()
    assert sizes(order.fill()) == [(10, "50.00")]


def test_a_hidden_order_waits_for_a_later_displayed_one(desk):
    hidden = desk.enter("SELL", 10, "50.00", terms=Terms(is_hidden=True))
    displayed = desk.enter("SELL", 10, "50.00", user="BOB")
    with desk.rejects("ORDER_AHEAD"):
        hidden.fill()
    assert sizes(displayed.fill() + hidden.fill()) == [(10, "50.00"), (10, "50.00")]


def test_an_iceberg_is_filled_beyond_its_display_only_while_it_is_alone(desk):
    iceberg = desk.enter("BUY", 100, "50.00", terms=Terms(display_qty=20))
    assert [fill.qty for fill in iceberg.fill(45)] == [20, 20, 5]
    other = desk.enter("BUY", 10, "50.00", user="BOB")
    with desk.rejects("ORDER_AHEAD", "displays only 15"):
        iceberg.fill(16)
    iceberg.fill(15)
    with desk.rejects("ORDER_AHEAD", "of BOB"):
        iceberg.fill(1)
    assert other.state().filled_qty == 0


@pytest.mark.parametrize("side", ["BUY", "SELL"])
def test_a_peg_is_filled_at_its_present_price_between_two_ticks(desk, side):
    cap = "55.00" if side == "BUY" else "45.00"
    peg = desk.enter(side, 10, cap, terms=Terms(peg="midpoint"))
    with desk.rejects("NOT_IN_BOOK", "no price to follow"):
        peg.fill()
    desk.counterparty.bid("ACME", [(1, "50.00")])
    desk.counterparty.offer("ACME", [(1, "50.01")])
    assert sizes(peg.fill()) == [(10, "50.005")]


def test_an_order_with_a_minimum_quantity_rests_without_it(desk):
    order = desk.enter("BUY", 100, "50.00", terms=Terms(min_qty=100))
    assert sizes(order.fill(1)) == [(1, "50.00")]


@pytest.mark.parametrize(
    "phase", ["HALTED", "CANCEL_ONLY", "OPENING_AUCTION", "VOLATILITY_AUCTION", "PRE_OPEN"]
)
def test_nothing_is_filled_outside_continuous_trading(desk, phase):
    order = desk.enter("BUY", 10, "50.00")
    desk.admin.set_phase("ACME", phase)
    with desk.rejects("NOT_TRADING", phase):
        order.fill()
    order.cancel()
    assert order.state().status == "CANCELED"


def test_a_price_band_rejects_the_fill_without_starting_an_auction(desk):
    order = desk.enter("BUY", 10, "45.00")
    desk.admin.set_bands("ACME", static=500)
    with desk.rejects("PRICE_BAND"):
        order.fill()
    desk.admin.set_bands("ACME", static=1_000)
    assert sizes(order.fill()) == [(10, "45.00")]


@pytest.mark.parametrize("price", ["55.00", "45.00"])
@pytest.mark.parametrize("side", ["BUY", "SELL"])
def test_an_order_that_rests_beyond_either_end_of_a_band_has_no_other_effect(desk, side, price):
    order = desk.enter(side, 10, price)
    desk.admin.set_bands("ACME", static=500)
    try:
        assert sizes(order.fill()) == [(10, price)]
    except CounterpartyRejected:
        with desk.rejects("PRICE_BAND"):
            order.fill()
    assert desk.admin.directory().instruments[0].phase == 3


def test_the_venue_s_rejection_of_the_counterparty_is_passed_on(desk):
    far = desk.enter("BUY", 10, "30.00")
    with desk.rejects("VENUE_REJECTED", "PRICE_COLLAR.*price 30.00"):
        far.fill()
    order = desk.enter("BUY", 10, "50.00")
    desk.admin.kill("instrument", "ACME")
    with desk.rejects("NOT_TRADING", "HALTED"):
        order.fill()


def test_default_limits_and_a_ban_on_short_sales_do_not_stop_the_counterparty():
    limits = {"order_rate": 2, "rate_window_ms": 60_000, "max_open_orders": 1}
    accounts = {"duplicate_window_ms": 60_000, "max_exposure": "1000", "short_sale": False}
    desk = Desk(risk={"sessions": limits, "accounts": limits | accounts | {"max_day_fills": 4}})
    desk.admin.restrict("ACME", no_short=True)
    order = desk.enter("BUY", 4, "50.00")
    for _ in range(4):
        order.fill(1)
    assert len(desk.counterparty.bid("ACME", [(100, "49.00")] * 3)) == 3


def test_a_stop_order_is_filled_only_after_a_deliberate_trigger(desk):
    stop = desk.enter("BUY", 10, "51.10", terms=Terms(stop_price="51.00"))
    with desk.rejects("NOT_IN_BOOK", "waits for the price 51.00"):
        stop.fill()
    [offer] = desk.counterparty.offer("ACME", [(1, "51.00")])
    with desk.rejects("TRIGGERS_STOP", "would trigger order 1 of ANN"):
        offer.fill()
    offer.fill(triggers_stops=True)
    assert sizes(stop.fill()) == [(10, "51.10")]


def test_an_if_touched_order_is_not_triggered_by_accident(desk):
    desk.enter("SELL", 10, "51.00", terms=Terms(stop_price="51.00", is_if_touched=True))
    desk.enter("BUY", 10, "50.00", user="BOB").fill()
    bid = desk.enter("BUY", 10, "51.00", user="BOB")
    with desk.rejects("TRIGGERS_STOP", "would trigger order 1 of ANN"):
        bid.fill()


def test_a_stop_on_the_best_price_is_not_triggered_by_accident(desk):
    best = desk.enter("BUY", 10, "50.00")
    desk.enter("BUY", 10, "49.00")
    terms = Terms(stop_price="49.50", is_stop_on_best=True)
    desk.enter("SELL", 10, None, user="BOB", terms=terms)
    best.fill(9)
    with desk.rejects("TRIGGERS_STOP", "the price 49.00"):
        best.fill()
    desk.enter("BUY", 10, None, user="BOB", terms=Terms(stop_price="52.00", is_stop_on_best=True))
    with desk.rejects("TRIGGERS_STOP"):
        desk.counterparty.offer("ACME", [(1, "52.00")])


def test_an_order_is_followed_through_a_replace_that_changes_its_id(desk):
    sent = desk.ann.enter("ACME", "BUY", 100, "50.00", cl_ord_id="A1")
    order = desk.counterparty.next_order("ANN")
    order.fill(20)
    replaced = desk.ann.replace(sent, 150, "50.05")
    replaced.outcome(timeout=1)
    assert replaced.order_id != sent.order_id
    assert sizes(order.fill("20%")) == [(30, "50.05")]
    assert order.bust(0).qty == 20
    for name in ("A1", sent.order_id, replaced.order_id):
        assert desk.counterparty.order(name).state() == order.state()
    with desk.rejects("NO_ORDER"):
        desk.counterparty.next_order("ANN", timeout=0.01)
    order.cancel()
    assert replaced.wait(timeout=1).name == "CANCELED"


def test_the_orders_of_a_bracket_are_filled_one_after_the_other(desk):
    desk.ann.bracket("ACME", "BUY", 100, "50.00", take_profit="51.00", stop_loss="48.00")
    entry, take_profit, stop_loss = (desk.counterparty.next_order("ANN") for _ in range(3))
    with desk.rejects("NOT_IN_BOOK", "waits for its entry"):
        take_profit.fill()
    entry.fill()
    take_profit.fill(30)
    assert stop_loss.state().leaves_qty == 70
    take_profit.fill()
    assert stop_loss.state().status == "CANCELED"


def test_a_bust_reverses_one_fill_once(desk):
    order = desk.enter("BUY", 100, "50.00")
    with desk.rejects("NO_FILL"):
        order.bust()
    before = desk.market.account("A").positions[0].qty
    order.fill(20)
    order.fill(30)
    assert order.bust(fill=0).is_busted
    assert desk.market.account("A").positions[0].qty == before + 30
    with desk.rejects("NOT_BUSTABLE", "already busted"):
        order.bust(0)
    with desk.rejects("NO_FILL"):
        order.bust(2)
    desk.bob.enter("ACME", "SELL", 5, "50.00").wait(timeout=1)
    with desk.rejects("NO_FILL", "another trader"):
        order.bust()
    order.fill()
    assert (order.bust().qty, order.state().filled_qty) == (45, 35)
    assert desk.admin.totals().is_balanced


def test_an_overnight_order_is_filled_on_the_next_day(desk):
    order = desk.enter("BUY", 100, "50.00", terms=Terms(lives_s=86_000))
    expired = desk.enter("BUY", 100, "49.00")
    order.fill(10)
    desk.admin.end_day()
    with desk.rejects("NOT_TRADING", "no trading day"):
        order.fill()
    desk.admin.start_day()
    desk.admin.set_phase("all", "CONTINUOUS")
    with desk.rejects("NOT_BUSTABLE", "new day"):
        order.bust()
    with desk.rejects("ORDER_DONE", "expired"):
        expired.cancel()
    assert sizes(order.fill()) == [(90, "50.00")]


def test_an_order_that_expires_does_not_pass_its_fill_to_the_next(desk):
    order = desk.enter("BUY", 10, "50.00", terms=Terms(lives_s=1))
    behind = desk.enter("BUY", 10, "50.00", user="BOB")
    venue = desk.market._venue
    venue.now_ns = venue.engine.next_due_ns  # The expiry is due, but no entry has applied it.
    with pytest.raises(CounterpartyRejected, match="ORDER_DONE"):
        order.fill()
    assert behind.state().filled_qty == 0


def test_after_a_split_an_order_is_filled_in_the_new_shares(desk):
    traded = desk.enter("BUY", 100, "50.00")
    traded.fill(10)
    order = desk.enter("BUY", 100, "49.00")
    desk.admin.set_phase("ACME", "HALTED")
    desk.admin.split("ACME", "2:1")
    desk.admin.set_phase("ACME", "CONTINUOUS")
    with desk.rejects("ORDER_DONE", "SPLIT"):
        traded.fill()
    with desk.rejects("NOT_BUSTABLE", "split"):
        traded.bust()
    assert sizes(order.fill("50%") + order.fill()) == [(100, "24.50"), (100, "24.50")]


def test_a_dividend_lowers_the_fill_price_and_a_delisting_ends_the_order(desk):
    order = desk.enter("BUY", 100, "49.00")
    order.fill(10)
    desk.admin.set_phase("ACME", "HALTED")
    desk.admin.dividend("ACME", "0.485", key=1)
    desk.admin.set_phase("ACME", "CONTINUOUS")
    with desk.rejects("NOT_BUSTABLE", "dividend"):
        order.bust()
    assert sizes(order.fill(20)) == [(20, "48.51")]
    desk.admin.set_phase("ACME", "HALTED")
    desk.admin.delist("ACME", price="55", key=2)
    with desk.rejects("ORDER_DONE", "DELISTED"):
        order.fill()


@pytest.mark.parametrize("terms", [Terms(), Terms(is_hidden=True)])
def test_the_queue_of_levels_that_a_split_has_merged_is_known(desk, terms):
    older = desk.enter("BUY", 10, "50.00", terms=terms)
    better = desk.enter("BUY", 10, "50.01", terms=terms)
    desk.admin.set_phase("ACME", "HALTED")
    desk.admin.split("ACME", "2:1")
    desk.admin.set_phase("ACME", "CONTINUOUS")
    first, second = (older, better) if terms.is_hidden else (better, older)
    with desk.rejects("ORDER_AHEAD"):
        second.fill()
    assert sizes(first.fill() + second.fill()) == [(20, "25.00"), (20, "25.00")]


def test_only_the_next_cancel_of_the_chosen_order_is_rejected(desk):
    other, sent = (desk.ann.enter("ACME", "BUY", 10, "50.00") for _ in range(2))
    desk.ann.settle()
    order = desk.counterparty.order(sent.order_id)
    with pytest.raises(InvalidArgument, match="BECAUSE"):
        order.reject_cancel("BECAUSE")
    order.reject_cancel()
    for one, status in ((other, "NEW"), (sent, "NEW"), (sent, "CANCELED")):
        desk.ann.cancel(one)
        desk.ann.settle()
        assert order.state().status == status
    assert other.state.name == "CANCELED"
    with desk.rejects("ORDER_DONE"):
        order.reject_cancel()


def test_an_order_whose_replace_was_rejected_can_still_be_filled(desk):
    sent = desk.ann.enter("ACME", "BUY", 10, "50.00")
    order = desk.counterparty.next_order("ANN")
    order.reject_replace("PRICE_COLLAR")
    desk.ann.replace(sent, 20, "50.01")
    desk.ann.settle()
    assert sizes(order.fill()) == [(10, "50.00")]

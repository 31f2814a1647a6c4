"""`oms admin dividend` and `oms admin delist`, on an in-process market."""

import pytest
from msgspec.structs import replace

from oms.admin import AdminRejected, InvalidField
from oms.admin.defined.corporate_actions import Delist, Dividend
from oms.admin.fields import description
from oms.admin.operation import Facts
from oms.client import Terms
from oms.errors import CommandRejected, InvalidArgument
from oms.lab import Market
from oms.messages.enums import Phase
from oms.messages.reasons import RejectReason

SYMBOL = "XYZ"
UNIT = 10_000


class Desk:
    """XYZ has the price 50.00 USD. ME trades it with BANK, which has 1,000 shares."""

    def __init__(self, *, shares=0, cost=0):
        self.market = Market()
        self.admin = self.market.administrator
        self.admin.add_currency("USD")
        self.admin.add_instrument(SYMBOL, reference_price="50.00", price_collar_bps=0)
        self.admin.add_trader("ME", cash="1000000", short_limit=10_000)
        self.admin.add_trader("BANK", cash="1000000", shares={SYMBOL: 1_000})
        if shares:
            self.admin.deposit_shares("ME", SYMBOL, shares, cost=str(cost))
        self.me, self.bank = self.market.client("ME"), self.market.client("BANK")

    def enter(self, client, side, qty, price, **terms):
        order = client.enter(SYMBOL, side, qty, price, terms=Terms(**terms))
        client.settle()
        return order

    def sell_short(self, qty):
        self.enter(self.bank, "BUY", qty, "50.00")
        self.enter(self.me, "SELL_SHORT", qty, "50.00")

    def halt(self):
        self.admin.set_phase(SYMBOL, "HALTED")

    def position(self):
        position = self.admin.account("ME").positions[-1]
        return position.qty, position.cost, position.realised

    def state(self):
        accounts = [self.admin.account(name) for name in ("ME", "BANK")]
        return self.admin.directory().instruments, [(one.cash, one.positions) for one in accounts]


@pytest.fixture(scope="module")
def halted():
    """The tests that share this desk change nothing."""
    desk = Desk(shares=100)
    desk.admin.add_currency("EUR", rate="1.1")
    desk.admin.deposit("ME", "1", key=5)
    desk.halt()
    return desk


def test_a_dividend_triggers_no_stop_loss_and_is_no_daily_loss():
    desk = Desk(shares=100, cost=5_000)
    desk.admin.set_risk(account="ME", max_day_loss="150", day_loss_from_close=True)
    stop = desk.enter(desk.me, "SELL", 100, None, stop_price="48.50", lives_s=30 * 86_400)
    desk.admin.end_day()
    desk.admin.dividend(SYMBOL, "2.00", key=1)
    desk.admin.start_day()
    desk.admin.set_phase(SYMBOL, "CONTINUOUS")
    desk.bank.settle()
    desk.enter(desk.bank, "BUY", 500, "48.00")
    desk.enter(desk.bank, "SELL", 1, "48.00")
    assert desk.admin.directory().instruments[-1].last_price == 48 * UNIT
    (order,) = desk.admin.orders("ME").orders
    assert (order.order_id, order.stop_price, order.cum_qty) == (stop.order_id, 465_000, 0)
    limits = desk.admin.account("ME").day_limits
    assert (limits.day_loss, limits.tripped_by) == (0, 0)


def test_a_delisting_realizes_the_profit_of_a_long_position():
    desk = Desk(shares=100, cost=4_000)
    desk.halt()
    desk.admin.delist(SYMBOL, price="55.00", key=1)
    assert desk.position() == (0, 0, 1_500 * UNIT)


def test_a_delisting_realizes_the_loss_of_a_short_position():
    desk = Desk()
    desk.sell_short(100)
    desk.halt()
    desk.admin.delist(SYMBOL, price="55.00", key=1)
    assert desk.position() == (0, 0, -500 * UNIT)
    assert desk.admin.totals().is_balanced


def test_the_shell_reports_the_holders_and_their_payments():
    desk = Desk()
    desk.sell_short(30)
    desk.halt()
    paid = desk.market.admin("dividend", SYMBOL, "0.485", "--key", 17).splitlines()
    assert paid[0].endswith("): paid a dividend of 0.485 USD per share of XYZ")
    assert paid[1:] == [
        "1 long position received 499.55 USD, and 1 short position paid 14.55 USD",
        "0 orders were lowered, and 0 orders were canceled",
    ]
    ended = desk.market.admin("delist", SYMBOL, "--price", "0", "--key", 18, "--currency", "usd")
    assert "): delisted XYZ at 0.00 USD per share\n" in ended
    assert "(delisted)" in desk.market.admin("show", "directory")


def test_a_repeat_succeeds_and_pays_nothing_whatever_has_happened_since():
    desk = Desk(shares=100)
    admin = desk.admin
    desk.halt()
    assert admin.dividend(SYMBOL, "30", key=17).is_repeat is False
    admin.set_phase(SYMBOL, "CONTINUOUS")  # The price, 20.00, is now below the amount.
    repeat = admin.dividend(SYMBOL, "30.00", key=17)
    assert (repeat.is_repeat, repeat.notes) == (True, ())
    assert repeat.message.startswith("already applied with key 17, and not repeated")
    desk.halt()
    assert admin.delist(SYMBOL, price="55", key=18).is_repeat is False
    assert admin.delist(SYMBOL, price="55", key=18).is_repeat is True
    assert admin.dividend(SYMBOL, "30", key=17).is_repeat is True
    assert admin.account("ME").cash == (1_000_000 + 3_000 + 5_500) * UNIT


@pytest.mark.parametrize(
    ("values", "field", "cause"),
    [
        ({"amount": "0.4850001"}, "amount", "not a multiple of 0.000001"),
        ({"amount": str(0.1 + 0.2)}, "amount", "not a multiple of 0.000001"),
        ({"amount": 0.485}, "amount", "must be exact"),
        ({"amount": "0"}, "amount", "must be above 0"),
        ({"amount": "-0.485"}, "amount", "must not be negative"),
        ({"amount": "1e30"}, "amount", "above the maximum price"),
        ({"amount": "0,485"}, "amount", "with a decimal point"),
        ({"amount": "0_485"}, "amount", "not a decimal number"),
        ({"amount": "$0.485"}, "amount", "without a currency"),
        ({"amount": "0.485 EUR"}, "amount", r"instrument's currency \(USD\)"),
        ({"currency": "EUR"}, "currency", "XYZ trades in USD"),
        ({"symbol": "XYY"}, "symbol", "there is no instrument"),
        ({"symbol": "all"}, "symbol", "applies to one instrument"),
        ({"key": 0}, "key", ">= 1"),
        ({"key": 1 << 64}, "key", "out of range"),
    ],
)
def test_invalid_input_names_its_field(halted, values, field, cause):
    before = halted.state()
    with pytest.raises(InvalidField, match=cause) as error:
        halted.admin.dividend(**{"symbol": SYMBOL, "amount": "0.485", "key": 17} | values)
    assert error.value.field == field
    assert halted.state() == before


def test_a_rejection_by_the_venue_is_explained(halted):
    admin, before = halted.admin, halted.state()
    for attempt, cause in (
        (lambda: admin.dividend(SYMBOL, "50", key=1), "reference price of XYZ, which is 50.00"),
        (
            lambda: admin.delist(SYMBOL, price="200000.01", key=1, force=True),
            "price: must not be above",
        ),
        (lambda: admin.dividend("ALDER", "1", key=1), "NOT_IN_PHASE: halt the instrument"),
        (lambda: admin.delist("ALDER", price="1", key=1), "NOT_IN_PHASE: halt the instrument"),
        (lambda: admin.dividend(SYMBOL, "1", key=5), "WRONG_KEY: .* use a new key"),
    ):
        with pytest.raises(AdminRejected, match=cause):
            attempt()
    assert halted.state() == before


def test_the_shell_requires_the_key_and_the_price(halted):
    for words, missing in (
        (("dividend", SYMBOL, "0.485"), "--key"),
        (("delist", SYMBOL, "--price", "55"), "--key"),
        (("delist", SYMBOL, "--key", 18), "--price"),
    ):
        with pytest.raises(InvalidArgument, match=f"Missing option.*{missing}"):
            halted.market.admin(*words)


def test_older_rules_are_not_sent_a_command_that_they_would_ignore(halted):
    facts = Facts(replace(halted.admin.directory(), rule_version=10))
    for one in Dividend(symbol=SYMBOL, amount="1", key=1), Delist(symbol=SYMBOL, price="1", key=1):
        with pytest.raises(CommandRejected, match="requires rule version 11"):
            one.plan(facts)


def test_a_delisted_instrument_rejects_what_would_revive_it():
    desk = Desk()
    admin = desk.admin
    desk.sell_short(1)
    desk.halt()
    admin.delist(SYMBOL, price="55", key=1)
    for attempt in (
        lambda: admin.set_phase(SYMBOL, "CONTINUOUS"),
        lambda: admin.set_last_price(SYMBOL, "40"),
        lambda: admin.split(SYMBOL, "2:1"),
        lambda: admin.deposit_shares("ME", SYMBOL, 1),
        lambda: admin.transfer("BANK", "ME", 1, symbol=SYMBOL),
        lambda: admin.dividend(SYMBOL, "1", key=2),
        lambda: admin.delist(SYMBOL, price="55", key=2),
    ):
        with pytest.raises(AdminRejected, match="XYZ was delisted") as rejection:
            attempt()
        assert rejection.value.reason is RejectReason.DELISTED
    with pytest.raises(AdminRejected, match="a dividend, a delisting"):
        admin.bust(1)
    users = admin.directory().users
    with pytest.raises(InvalidField, match="was delisted"):
        admin.add_trader("NORA", shares={SYMBOL: 1})
    assert admin.directory().users == users
    assert "delisted instruments stay CLOSED" in admin.set_phase("all", "CONTINUOUS").notes


def test_why_explains_the_lowered_and_canceled_orders():
    desk = Desk(shares=100)
    bid = desk.enter(desk.me, "BUY", 10, "49.00")
    stop = desk.enter(desk.me, "SELL", 10, "48.40", stop_price="48.50")
    desk.halt()
    desk.admin.dividend(SYMBOL, "0.485", key=1)
    desk.admin.delist(SYMBOL, price="55", key=2)
    for order, prices in ((bid, ["48.51"]), (stop, ["48.01", "47.91"])):
        text = str(desk.market.why(order))
        (line,) = (one for one in text.splitlines() if "lowered for a dividend" in one)
        assert all(price in line for price in prices)
        assert "delisted" in text


def test_a_delisting_price_above_ten_times_the_last_price_requires_force():
    desk = Desk(shares=100)
    desk.halt()
    with pytest.raises(InvalidField, match=r"reference price of XYZ, which is 50\.00 USD"):
        desk.admin.delist(SYMBOL, price="500.000001", key=1)
    desk.admin.set_last_price(SYMBOL, "19.88")
    before, words = desk.state(), ("delist", SYMBOL, "--price", "198.81", "--key", 1)
    with pytest.raises(InvalidArgument, match=r"last price of XYZ, which is 19\.88.*--force"):
        desk.market.admin(*words)
    assert desk.state() == before
    desk.market.admin(*words, "--force")
    assert desk.market.admin(*words).startswith("already applied with key 1")
    assert desk.admin.account("ME").cash == (1_000_000 + 19_881) * UNIT


def test_ten_times_the_price_is_accepted_also_with_fractional_quantities():
    admin = Market().administrator
    admin.add_instrument("COIN", reference_price="20", decimals=2, phase="HALTED")
    with pytest.raises(InvalidField, match="more than 10 times"):
        admin.delist("COIN", price="200.01", key=1)
    assert admin.delist("COIN", price="200", key=1).is_repeat is False


def test_the_result_counts_the_lowered_and_canceled_orders():
    desk = Desk(shares=100)
    for side, price in (("BUY", "49.00"), ("BUY", "48.00"), ("BUY", "0.40"), ("SELL", "51.00")):
        desk.enter(desk.me, side, 10, price)
    desk.halt()
    paid = desk.admin.dividend(SYMBOL, "0.485", key=1)
    assert paid.notes[1:] == ("2 orders were lowered, and 1 order was canceled",)
    assert desk.admin.delist(SYMBOL, price="55", key=2).notes[1:] == ("3 orders were canceled",)


def test_an_instrument_that_is_halted_between_two_days_starts_the_day_halted():
    desk = Desk()
    desk.admin.end_day()
    desk.halt()
    desk.admin.start_day()
    assert desk.admin.dividend(SYMBOL, "1", key=1).is_repeat is False


def test_the_error_for_a_wrong_phase_names_the_symbol(halted):
    for words in (
        ("dividend", "ALDER", "1", "--key", 1),
        ("delist", "ALDER", "--price", "1", "--key", 1),
        ("split", "ALDER", "2:1"),
    ):
        with pytest.raises(CommandRejected, match="`oms admin phase ALDER HALTED`"):
            halted.market.admin(*words)


@pytest.mark.parametrize("kind", [Dividend, Delist])
def test_the_help_warns_of_mistakes(kind):
    text = " ".join(description(kind).split())
    for words in ("cannot be undone", "/v1/admin/payout", "withdrawals and deposits", "cannot buy"):
        assert words in text


def test_delisted_instruments_do_not_decide_the_phase_of_a_new_one():
    admin = Market().administrator
    for key, symbol in enumerate(("ALDER", "BIRCH", "CEDAR", "ELM", "LARCH"), 1):
        admin.set_phase(symbol, "HALTED")
        admin.delist(symbol, price="1", key=key)
    admin.add_instrument("NEW", reference_price="10")
    assert admin.directory().instruments[-1].phase == Phase.CONTINUOUS


def test_a_market_order_stays_one_when_a_dividend_lowers_its_collar():
    desk = Desk(shares=100)
    desk.admin.set_phase(SYMBOL, "PRE_OPEN")
    order = desk.me.enter(SYMBOL, "SELL", 100, None, tif="AT_THE_OPEN")
    desk.me.settle()
    price = order.price
    desk.halt()
    desk.admin.dividend(SYMBOL, "10", key=1)
    desk.admin.set_phase(SYMBOL, "PRE_OPEN")
    desk.enter(desk.bank, "BUY", 100, "40.00")
    desk.admin.set_phase(SYMBOL, "CONTINUOUS")
    desk.me.settle()
    assert (order.price, order.cum_qty) == (price, 100)

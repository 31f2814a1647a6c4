"""What an operator changes by `oms admin` while people trade: money, fees, ticks, scales."""

import json

import pytest

from oms.client import QuantityUnits
from oms.client import orders as o
from oms.client.blocking import Client
from oms.client.errors import OrderRejected
from oms.client.prices import price_units
from tests.support.admin_verbs import admin, refused
from tests.support.shared_venue import CONFIG
from tests.support.told import told

pytestmark = [pytest.mark.integration, pytest.mark.timeout(120)]

CASH = 1_000_000_0000


def cash(venue):
    """What the accounts N, S and FEES have."""
    shown = [admin(venue, "show", "account", firm, "--json") for firm in ("N", "S", "FEES")]
    return [int(json.loads(text)["cash"]) for text in shown]


def test_a_broken_trade_reaches_both_clients_and_everything_goes_back(venue):
    """The fee is the configuration's; after the bust all three accounts have what they had."""
    with (
        Client.connect(venue.gateway_addresses, "ANNA", "A", from_seq=0) as buyer,
        Client.connect(venue.gateway_addresses, "SVEN", "S", from_seq=0) as seller,
    ):
        resting = seller.enter("FIG", "SELL", 100, "10.00")
        resting.outcome(20)
        bought = buyer.enter("FIG", "BUY", 60, "10.00")
        bought.outcome(20)
        (fill,) = told(buyer, o.Executed)
        paid = 300  # half a basis point of 600.00
        assert cash(venue) == [CASH - 600_0000 - paid, CASH + 600_0000, paid]
        assert "busted match" in admin(venue, "bust", str(fill.match_id))
        (of_buyer,) = told(buyer, o.TradeBroken)
        (of_seller,) = told(seller, o.TradeBroken)
        assert (of_buyer.match_id, of_buyer.urn, of_buyer.reason) == (
            fill.match_id,
            bought.urn,
            "S",
        )
        assert (of_seller.match_id, of_seller.urn) == (fill.match_id, resting.urn)
        assert of_buyer.reason == "S", "supervisory"
        assert (of_buyer.order, of_seller.order) == (bought, resting)
        assert (resting.leaves_qty, resting.cum_qty) == (40, 60), "no order comes back"
        seller.cancel(resting)
        seller.query_account()
    assert cash(venue) == [CASH, CASH, 0]
    assert "ALREADY_BUSTED" in refused(venue, "bust", str(fill.match_id))


def test_transfers_move_money_once_for_a_key_and_never_what_is_not_there(venue):
    """The same command again, as after a timeout, must not pay twice."""
    before = cash(venue)
    for _ in range(2):
        admin(venue, "transfer", "N", "S", "250.50", "--key", "77")
    assert cash(venue) == [before[0] - 250_5000, before[1] + 250_5000, before[2]]
    assert "WRONG_KEY" in refused(venue, "transfer", "N", "S", "1", "--key", "77")
    assert "AMOUNT_UNAVAILABLE" in refused(venue, "transfer", "FEES", "S", "1")
    admin(venue, "transfer", "S", "N", "10", "--symbol", "FIG")
    shown = json.loads(admin(venue, "show", "account", "N", "--json"))
    assert [one["qty"] for one in shown["positions"] if one["qty"]] == [10]


def test_fee_schedules_are_changed_and_given(venue):
    """From the next order on; a refusal names the engine's reason."""
    admin(venue, "fees", "set", "2", "--to", "FEES", "--taker", "1.5")
    admin(venue, "fees", "give", "S", "2")
    directory = json.loads(admin(venue, "show", "directory", "--json"))
    rates = [(one["maker_rate"], one["taker_rate"]) for one in directory["fees"]]
    assert rates == [(-200, 500), (0, 1_500)]
    account = json.loads(admin(venue, "show", "account", "S", "--json"))
    assert account["fee_schedule"] == 2
    assert "UNKNOWN_ID" in refused(venue, "fees", "give", "S", "9")
    change = ("fees", "set", "1", "--to", "FEES", "--taker")
    assert "must be at most 1000 basis points" in refused(venue, *change, "1001")
    assert "not a decimal number" in refused(venue, *change, "x")


def balances(venue, firm):
    """Cash and hold of each currency."""
    shown = json.loads(admin(venue, "show", "account", firm, "--json"))
    return [(one["cash"], one["hold"]) for one in shown["balances"]]


def test_a_trade_is_paid_in_the_instruments_currency(venue):
    """Dollars do not buy what is settled in euros, and are not touched by it."""
    with (
        Client.connect(venue.gateway_addresses, "EVA", "E") as buyer,
        Client.connect(venue.gateway_addresses, "EMIL", "E") as seller,
    ):
        with pytest.raises(OrderRejected, match="INSUFFICIENT_CASH"):
            buyer.enter("TEAK", "BUY", 51, "10.00").outcome(20)
        buyer.enter("TEAK", "BUY", 50, "10.00").outcome(20)
        assert balances(venue, "NE") == [(1000_0000, 0), (500_0000, 500_0000)]
        seller.enter("TEAK", "SELL", 20, "10.00").outcome(20)
        assert balances(venue, "NE") == [(1000_0000, 0), (300_0000, 300_0000)]
        assert balances(venue, "SE") == [(0, 0), (200_0000, 0)]
    shown = admin(venue, "show", "totals")
    assert [line.split()[:2] for line in shown.splitlines() if "cash" in line] == [
        ["cash", "USD"],
        ["cash", "EUR"],
    ]


def test_a_currency_is_added_named_and_paid_in(venue):
    """What an operator types, and what the venue or the command answers."""
    assert "--rate is required" in refused(venue, "currency", "add", "JPY")
    assert "capital letters" in refused(venue, "currency", "add", "J1Y", "--rate", "1")
    assert "currency 3 JPY" in admin(venue, "currency", "add", "jpy", "--rate", "0.0065")
    assert "BAD_VALUE" in refused(venue, "currency", "add", "EUR", "--rate", "2")
    assert "BAD_VALUE" in refused(venue, "currency", "rate", "USD", "2")
    admin(venue, "currency", "rate", "JPY", "0.007")
    admin(venue, "instrument", "add", "FIR", "--reference-price", "100", "--currency", "JPY")
    assert "7.00 JPY into account NE" in admin(venue, "deposit", "NE", "7", "--currency", "JPY")
    said = admin(venue, "transfer", "NE", "SE", "2.50", "--currency", "JPY")
    assert "2.50 JPY from account NE to SE" in said
    assert balances(venue, "NE")[2] == (4_5000, 0)
    assert "AMOUNT_UNAVAILABLE" in refused(venue, "transfer", "NE", "SE", "5", "--currency", "JPY")
    assert "there is no currency" in refused(venue, "deposit", "NE", "7", "--currency", "CHF")
    words = ("transfer", "SE", "NE", "1", "--symbol", "FIG", "--currency", "JPY")
    assert "--symbol and --currency cannot be used together" in refused(venue, *words)
    shown = admin(venue, "show", "directory")
    assert "0.007" in shown
    directory = json.loads(admin(venue, "show", "directory", "--json"))
    numbers = {one["symbol"].strip(): one["currency_id"] for one in directory["instruments"]}
    assert [numbers[symbol] for symbol in ("FIG", "TEAK", "FIR")] == [1, 2, 3]
    assert "JPY" in admin(venue, "show", "account", "NE")


def test_an_operator_sets_ticks_while_orders_rest(venue):
    """An instrument gets a tick table, or one tick, and the next orders have to fit it."""
    with Client.connect(venue.gateway_addresses, "TINA", "T") as tina:
        resting = tina.enter("YEW", "BUY", 10, "10.03")
        resting.outcome(20)
        rows = ["0:0.01", "10:0.05", *(f"{10 + n}:0.05" for n in range(1, 11))]
        assert "tick table 1 WIDE" in admin(venue, "ticks", "table", "WIDE", *rows)
        assert "YEW uses tick table WIDE" in admin(venue, "ticks", "follow", "YEW", "WIDE")
        assert resting.leaves_qty == 10
        with pytest.raises(OrderRejected, match="BAD_PRICE"):
            tina.enter("YEW", "BUY", 10, "10.03").outcome(20)
        tina.enter("YEW", "BUY", 10, "10.05").outcome(20)
        shown = admin(venue, "show", "directory")
        assert "WIDE" in shown
        tables = json.loads(admin(venue, "show", "directory", "--json"))["tick_tables"]
        assert len(tables[0]["prices"]) == len(rows)
        assert "a tick size of 0.02" in admin(venue, "ticks", "single", "YEW", "0.02")
        tina.enter("YEW", "BUY", 10, "10.02").outcome(20)
        said = admin(venue, "instrument", "set", "YEW", "--tick-size", "0.05")
        assert said.count("applied") == 1
        assert resting.leaves_qty == 10
        with pytest.raises(OrderRejected, match="BAD_PRICE"):
            tina.enter("YEW", "BUY", 10, "10.02").outcome(20)
        admin(venue, "instrument", "set", "YEW", "--price-collar-ticks", "2", "--lot-size", "5")
        assert "2 ticks" in admin(venue, "show", "directory")
        with pytest.raises(OrderRejected, match="PRICE_COLLAR"):
            tina.enter("YEW", "BUY", 10, "10.15").outcome(20)
        tina.enter("YEW", "BUY", 10, "10.10").outcome(20)
    assert "there is no tick table" in refused(venue, "ticks", "follow", "YEW", "NARROW")
    assert "is not a valid row" in refused(venue, "ticks", "table", "WIDE", "0.01")
    assert "longer than 8" in refused(venue, "ticks", "table", "MUCH TOO WIDE", "0:0.01")
    assert "must start at the price 0" in refused(venue, "ticks", "table", "WIDE", "1:0.01")


def test_an_operator_gives_quantities_decimals(venue):
    """Prices and quantities mean the same before and after; then there are parts."""
    admin(venue, "instrument", "add", "NUTS", "--reference-price", "10.00")
    for firm in ("NP", "SP"):
        admin(venue, "shares", firm, "NUTS", "3")
    assert "BAD_VALUE" in refused(venue, "instrument", "scales", "NUTS", "2")
    admin(venue, "phase", "NUTS", "HALTED")
    assert "quantities have 2 decimal places" in admin(venue, "instrument", "scales", "NUTS", "2")
    admin(venue, "instrument", "set", "NUTS", "--lot-size", "0.01")
    admin(venue, "phase", "NUTS", "CONTINUOUS")
    with (
        Client.connect(venue.gateway_addresses, "PIA", "P") as pia,
        Client.connect(venue.gateway_addresses, "PAUL", "P") as paul,
    ):
        pia.enter("NUTS", "BUY", "1.25", price_units("9.96", 2)).outcome(20)
        assert "1.25" in admin(venue, "show", "orders", "PIA")
        assert "9.96" in admin(venue, "show", "book", "NUTS")
        paul.enter("NUTS", "SELL", "1.25", price_units("9.96", 2)).outcome(20)
        pia.enter("GOLD", "BUY", QuantityUnits(50), price_units("250000.50", 2)).outcome(20)
    account = admin(venue, "show", "account", "NP")
    assert "4.25" in account
    assert "999,987.55" in account  # less 1.25 x 9.96
    admin(venue, "shares", "SP", "NUTS", "0.25")
    assert "is not a multiple of 0.01" in refused(venue, "shares", "SP", "NUTS", "0.255")
    totals = json.loads(admin(venue, "show", "totals", "--json"))
    nuts = json.loads(admin(venue, "show", "directory", "--json"))["instruments"][-1]
    gold = [one.symbol for one in CONFIG.instruments].index("GOLD") + 1
    assert totals["shares_issued"][str(nuts["instrument_id"])] == 2 * 3 * 100 + 25
    everybodys = sum(one.all_shares for one in CONFIG.accounts)
    assert totals["shares_issued"][str(gold)] == everybodys * 100
    assert totals["shares_total"] == totals["shares_issued"]

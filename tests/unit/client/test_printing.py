"""Orders, states and events print with names and decimal prices, and their values are unchanged."""

import json
import re

import msgspec
import pytest

import oms.client
import oms.lab
from oms.client import Executed, OrderState, PriceUnits, RejectCode, Side, Terms, price_units
from oms.lab import LevelView, Market
from oms.messages.printing import price_text

GOLD = {
    "participants": ["P"],
    "instruments": [
        {"symbol": "GOLD", "reference_price": "12.00", "quantity_scale": 2, "lot_size": "0.01"}
    ],
    "accounts": [{"firm": "A", "participant": "P", "cash": "100000", "all_shares": 1000}],
    "users": [{"name": "GUEST", "participant": "P", "password": "X", "accounts": ["A"]}],
}


def test_a_state_prints_as_its_name_and_remains_an_integer():
    state = OrderState.REJECTED
    assert (str(state), f"{state}", f"{state:>9}") == ("REJECTED", "REJECTED", " REJECTED")
    assert (int(state), f"{state:d}", json.dumps(state)) == (6, "6", "6")
    assert msgspec.json.encode(state) == b"6"


@pytest.mark.parametrize(
    ("units", "scale", "text"),
    [(900_000, 0, "90.00"), (10_851, 0, "1.0851"), (-100, 0, "-0.01"), (0, 0, "0.00"),
     (1_205, 2, "12.05"), (70, 4, "70.00")],
)  # fmt: skip
def test_a_price_is_printed_exactly(units, scale, text):
    assert price_text(PriceUnits(units), scale) == text


def test_orders_and_events_show_decimal_prices():
    client = Market().client()
    stop = client.enter("ALDER", "SELL", 100, "90.00", terms=Terms(stop_price="95.00"))
    stop.outcome(timeout=5)
    assert "SELL 100 ALDER @ 90.00, stop_price=95.00, LIVE" in str(stop)
    assert stop.price.text == "90.00"
    client.enter("ALDER", "SELL", 10, "108.00")
    client.enter("ALDER", "BUY", 10, "108.00")
    fill = next(event for event in client.events(timeout=1) if isinstance(event, Executed))
    assert "last_qty=10, last_price=108.00," in str(fill)


def test_an_instrument_with_fractional_quantities_is_printed_in_its_own_scale():
    market = Market(GOLD)
    with market.client() as client:
        order = client.enter("GOLD", "BUY", "1.25", price_units("12.05", 2))
        order.outcome(timeout=5)
        assert "BUY 1.25 GOLD @ 12.05, LIVE, cum=0.00, leaves=1.25" in str(order)
    with market.client() as restarted:
        restarted.quantity_scales["GOLD"] = 2
        assert [str(one) for one in restarted.open_orders()] == [str(order)]


def test_a_side_and_a_reject_code_format_as_the_numbers_that_released_programs_send():
    assert (f"54={Side.SELL}", str(RejectCode.HALTED), json.dumps(Side.SELL)) == ("54=2", "7", "2")


@pytest.mark.parametrize(
    ("arguments", "text"), [(("90.00",), "90.00"), (("12.05", 2), "12.05"), ((None,), "market")]
)
def test_a_price_has_a_decimal_text_and_remains_an_integer(arguments, text):
    price = price_units(*arguments)
    assert price.text == text
    assert eval(repr(price)) == price
    assert f"{price}" == str(price) == json.dumps(price) == str(int(price))


def test_views_print_in_the_scale_of_their_instrument_and_keep_their_values():
    market = Market(GOLD)
    market.client().enter("GOLD", "BUY", "1.25", price_units("12.05", 2)).outcome(timeout=5)
    book, account = market.book("GOLD"), market.account("A")
    assert "bids=[LevelView(price=12.05, qty=1.25, order_count=1)]" in str(book)
    assert book.bids == [LevelView(1_205, 125, 1)]
    assert msgspec.json.encode(book.bids) == b"[[1205,125,1]]"
    assert "cash=100000.00, hold=15.0625," in str(account)
    assert "open_buy_qty=1.25," in str(account.positions[0])
    assert "short_sale=ALLOWED" in str(account.limits)


def test_events_and_feed_messages_show_names_and_decimal_prices():
    market = Market()
    client, feed = market.client(), market.feed(["md.ALDER|", "exec.9|"])
    client.enter("ALDER", "SELL", 10, "108.00")
    client.enter("ALDER", "BUY", 15, "108.00", tif="IOC")
    client.enter("NONE", "BUY", 1, "1.00")
    events = "\n".join(map(str, client.events(timeout=1)))
    for text in ("liquidity=ADDED", "reason=IOC_REMAINDER", "reason=UNKNOWN_INSTRUMENT"):
        assert text in events
    messages = "\n".join(map(str, iter(lambda: feed.next(1), None)))
    for text in ("ask_price=108.00,", "price=108.00, qty=10,", "last_price=108.00,"):
        assert text in messages
    books = market.market_data("ALDER")
    books.next(1)
    assert "prices=(108.00, 108.00, 108.00), volume=10, value=1080.00," in str(books["ALDER"])


def test_rows_of_feed_messages_show_decimal_prices():
    depth = oms.client.Depth("ALDER", 7, True, [(900_000, 100, 2)], [])
    trades = oms.client.Trades("ALDER", 7, [(7, 1, 3, 900_000, 100, "BUY")])
    assert "bids=[(90.00, 100, 2)], asks=[]" in str(depth)
    assert "trades=[(7, 1, 3, 90.00, 100, 'BUY')]" in str(trades)


def test_no_public_message_prints_a_price_or_money_in_units():
    """This also covers classes and fields that are added later."""
    is_amount = re.compile(
        r"price|trail$|offset|cash|hold|cost|realised|exposure|value|fee$"
    ).search
    public = [getattr(module, name) for module in (oms.client, oms.lab) for name in module.__all__]
    amounts = 0
    for kind in public:
        if not (isinstance(kind, type) and issubclass(kind, msgspec.Struct)):
            continue
        names = kind.__struct_fields__
        if wanted := [name for name in names if is_amount(name) and not name.startswith("is_")]:
            values = dict.fromkeys(names, 0) | dict.fromkeys(wanted, 900_000)
            values |= {name: None for name in ("order", "stood") if name in names}
            printed = repr(kind(**values))
            assert all(f"{name}=90.00" in printed for name in wanted), printed
            amounts += len(wanted)
    assert amounts > 30

"""Orders, states and events print with names and decimal prices, and their values are unchanged."""

import json

import msgspec
import pytest

from oms.client import Executed, OrderState, PriceUnits, Terms, price_units
from oms.client.prices import price_text
from oms.lab import Market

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
    assert f"{stop.price}" == "900000"
    client.enter("ALDER", "SELL", 10, "108.00")
    client.enter("ALDER", "BUY", 10, "108.00")
    fill = next(event for event in client.events(timeout=1) if isinstance(event, Executed))
    assert "last_qty=10, last_price=108.00," in str(fill)


def test_an_instrument_with_fractional_quantities_is_printed_in_its_own_scale():
    market = Market(GOLD)
    with market.client() as client:
        order = client.enter("GOLD", "BUY", 125, price_units("12.05", 2))
        order.outcome(timeout=5)
        assert "BUY 1.25 GOLD @ 12.05, LIVE, cum=0.00, leaves=1.25" in str(order)
    with market.client() as restarted:
        restarted.quantity_scales["GOLD"] = 2
        assert [str(one) for one in restarted.open_orders()] == [str(order)]

"""Contradictory arguments, strict prices, Decimal results and exact reject reasons."""

from decimal import Decimal

import pytest

from oms.client import Executed, OrderRequest, PriceUnits, Rejected, Terms
from oms.client.reject_codes import exact_reason
from oms.messages.reasons import RejectReason
from tests.support.ouch_desk import RawClient, quoted_market


@pytest.mark.parametrize(
    ("price", "tif", "terms"),
    [
        *(("9.00", tif, {"lives_s": 5}) for tif in ("IOC", "FOK", "AT_THE_OPEN", "NONSENSE")),
        *((None, "DAY", {"stop_price": zero}) for zero in (0.0, Decimal(0), "0", "")),
        (None, "DAY", {"trail": 0.0}),
        (None, "DAY", {"trail_percent": 0}),
        (None, "DAY", {"lives_s": 5}),
        (None, "DAY", {"is_stop_on_best": True}),
        ("9.00", "FOK", {"min_qty": 5}),
        ("9.00", "DAY", {"is_peg_shown": True}),
        ("9.00", "DAY", {"is_peg_shown": True, "peg": "primary", "is_hidden": True}),
        ("9.00", "DAY", {"self_trade": "X"}),
    ],
)
def test_a_contradiction_sends_nothing(price, tif, terms):
    client = quoted_market().client("A")
    with pytest.raises(ValueError, match=next(iter(terms))):
        client.enter("AA", "SELL", 10, price, tif=tif, terms=Terms(**terms))
    assert client.query_account() == 1


def test_a_plain_integer_is_no_price():
    client, head = quoted_market().client("A"), ("AA", "BUY", 10)
    order = client.enter(*head, PriceUnits(90_000), terms=Terms(stop_price=0))
    for call in (
        lambda: client.enter(*head, 9),
        lambda: client.enter(*head, None, terms=Terms(trail=2)),
        lambda: client.enter(*head, "9", terms=Terms(peg="primary", peg_offset=1)),
        lambda: client.bracket(*head, "9", stop_loss=8),
        lambda: client.bracket(*head, "9", take_profit=11),
        lambda: client.link(OrderRequest(*head, "9"), [OrderRequest(*head, 8)]),
        lambda: client.replace(order, 10, 9),
        lambda: client.amend(order, price=9),
        lambda: client.amend(order, stop_price=9),
    ):
        with pytest.raises(ValueError, match=r'pass "(\d+)" for a price of \1, or PriceUnits'):
            call()
    assert client.query_account() == 2
    assert client.amend(order, price=order.price + 100).outcome(1).price.decimal == Decimal("9.01")


def test_prices_and_averages_as_decimals():
    market = quoted_market()
    market.client("C").enter("AA", "SELL", 30, "10.01").outcome(1)
    client = market.client("A")
    order = client.enter("AA", "BUY", 40, "10.20")
    assert (str(order.price_decimal), order.avg_price_decimal) == ("10.20", None)
    fills = [one.last_price_decimal for one in client.events(0.1) if isinstance(one, Executed)]
    assert fills == [Decimal("10.01"), Decimal("10.10")]
    assert order.avg_price_decimal == Decimal("10.0325")
    assert client.enter("AA", "BUY", 1, None).price_decimal is None


def test_the_exact_reason_is_replayed_and_only_sent_on_request():
    market = quoted_market()
    client = market.client("A")
    market.provoke("A", "lost")
    order = client.enter("AA", "BUY", 10, "9.005")
    order.wait(30)
    assert order.exact_reason is RejectReason.PRICE_OFF_TICK
    (event,) = (one for one in market.client("A").events(0) if isinstance(one, Rejected))
    assert event.exact_reason is RejectReason.PRICE_OFF_TICK
    assert not any(one.startswith(b"+reason") for one in RawClient(market, from_seq=1).frames)


def test_the_reason_is_not_guessed_from_a_shared_code():
    assert exact_reason(0x1D, {}, 0) is None
    assert exact_reason(0x17, {}, 0) is RejectReason.UNKNOWN_INSTRUMENT
    assert exact_reason(0x17, {}, 250) is None

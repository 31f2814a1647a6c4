"""An order's further terms: as they are sent, and as they are read from the venue's messages."""

import pytest

from oms.client import requests
from oms.client.book import OrderTable
from oms.client.orders import Order, Restated
from oms.client.terms import Terms
from oms.messages.enums import Side
from oms.wire import ouch
from oms.wire import ouch_messages as m
from oms.wire.appendage import Option, Tag, build_appendage, parse_appendage

TERMS = Terms(
    min_qty=20, display_qty=10, is_post_only=True, lives_s=60, self_trade="O", is_hidden=True
)


def _order(terms: Terms) -> Order:
    order = Order(7)
    order.symbol, order.side, order.order_qty, order.price = "OAK", Side.BUY, 100, 991_000
    order.terms = terms
    return order


def test_terms_are_sent_as_optional_fields() -> None:
    """A hidden order that went out without its N would be shown to everybody."""
    message = ouch.decode_inbound(requests.enter_packet(_order(TERMS)), 3)
    assert isinstance(message, m.EnterOrder)
    assert (message.display, message.time_in_force) == (m.DISPLAY_HIDDEN, m.TIF_GTT)
    assert parse_appendage(message.appendage) == [
        (Tag.MIN_QTY, 20),
        (Tag.MAX_FLOOR, 10),
        (Tag.POST_ONLY, ord("P")),
        (Tag.EXPIRE_TIME, 60),
        (Tag.AIQ_STRATEGY, ord("O")),
    ]
    replace = ouch.decode_inbound(requests.replace_packet(_order(TERMS), Order(6), ()), 3)
    assert isinstance(replace, m.ReplaceRequest)
    assert replace.display == m.DISPLAY_HIDDEN
    assert Tag.MAX_FLOOR in dict(parse_appendage(replace.appendage))


def test_a_peg_is_sent_hidden_and_read_back() -> None:
    """What it follows and how far away; it shows only where that is asked for."""
    peg = Terms(peg="midpoint", peg_offset=-100)
    sent = ouch.decode_inbound(requests.enter_packet(_order(peg)), 3)
    assert isinstance(sent, m.EnterOrder)
    assert sent.display == m.DISPLAY_HIDDEN
    assert parse_appendage(sent.appendage) == [(Tag.PRICE_TYPE, ord("M")), (Tag.PEG_OFFSET, -100)]
    accepted = m.Accepted(
        5, 7, ord("B"), 100, b"OAK", 991_000, sent.time_in_force, sent.display, 1, ord("P"),
        ord("N"), ord("N"), ord("L"), b"", sent.appendage,
    )  # fmt: skip
    table = OrderTable(Order)
    table.apply(accepted, 1)
    (order,) = table.open_orders()
    assert order.terms == Terms(peg="midpoint", peg_offset=-100, is_hidden=True)
    with pytest.raises(ValueError, match="primary"):
        requests.enter_packet(_order(Terms(peg="mid")))


def test_a_displayed_peg_says_where_it_stands() -> None:
    """It is read back as one that shows, so that a replace does not hide it; then it moves."""
    peg = Terms(peg="primary", is_peg_shown=True)
    sent = ouch.decode_inbound(requests.enter_packet(_order(peg)), 3)
    assert isinstance(sent, m.EnterOrder)
    assert sent.display == m.DISPLAY_VISIBLE
    accepted = m.Accepted(
        5, 7, ord("B"), 100, b"OAK", 991_000, sent.time_in_force, sent.display, 1, ord("P"),
        ord("N"), ord("N"), ord("L"), b"", sent.appendage,
    )  # fmt: skip
    table = OrderTable(Order)
    table.apply(accepted, 1)
    (order,) = table.open_orders()
    assert order.terms == peg
    place = [
        Option(Tag.SECONDARY_ORD_REF_NUM, 9), Option(Tag.DISPLAY_QUANTITY, 100),
        Option(Tag.DISPLAY_PRICE, 990_000),
    ]  # fmt: skip
    moved = table.apply(m.Restated(6, 7, ord("P"), build_appendage(place)), 2)
    assert isinstance(moved, Restated)
    assert (moved.public_id, moved.display_qty, moved.display_price) == (9, 100, 990_000)
    assert order.price == 991_000, "its price stays the cap"


def test_an_order_is_known_in_new_shares_behind_a_split() -> None:
    """A replace of it would ask for the old quantity otherwise."""
    table = OrderTable(Order)
    table.add(_order(Terms()))
    told = [
        Option(Tag.SECONDARY_ORD_REF_NUM, 9), Option(Tag.DISPLAY_QUANTITY, 210),
        Option(Tag.DISPLAY_PRICE, 330_300), Option(Tag.EXECUTED_QUANTITY, 90),
    ]  # fmt: skip
    split = table.apply(m.Restated(6, 7, ord("S"), build_appendage(told)), 1)
    assert isinstance(split, Restated)
    order = split.order
    assert (order.order_qty, order.cum_qty, order.leaves_qty, order.price) == (
        300, 90, 210, 330_300,
    )  # fmt: skip


def test_terms_are_read_back_from_an_acceptance() -> None:
    """After a crash the client knows its orders from the stream alone."""
    sent = ouch.decode_inbound(requests.enter_packet(_order(TERMS)), 3)
    assert isinstance(sent, m.EnterOrder)
    accepted = m.Accepted(
        5, 7, ord("B"), 100, b"OAK", 991_000, sent.time_in_force, sent.display, 1, ord("P"),
        ord("N"), ord("N"), ord("L"), b"", sent.appendage,
    )  # fmt: skip
    table = OrderTable(Order)
    table.apply(accepted, 1)
    (order,) = table.open_orders()
    assert order.terms == TERMS
    assert order.public_id == 1

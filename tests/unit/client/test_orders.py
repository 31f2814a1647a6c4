"""What the client reports of an order: why it was rejected, and that its trade was broken."""

from oms.client.book import OrderTable
from oms.client.orders import CancelRejected, Order, OrderState, TradeBroken
from oms.client.reject_codes import reject_text
from oms.messages.reasons import OUCH_REJECT_CODE, RejectReason
from oms.wire import ouch_messages as m


def test_a_reject_names_every_reason_of_its_code() -> None:
    """OUCH has one code for several reasons: naming one of them alone would often be wrong."""
    for reason, code in OUCH_REJECT_CODE.items():
        assert reason.name in reject_text(code)
    assert reject_text(OUCH_REJECT_CODE[RejectReason.STORAGE_FULL]) == (
        "CAPACITY or STORAGE_FULL or OPEN_ORDERS_LIMIT (code 0x0A)"
    )


def test_a_code_of_another_venue_is_shown_as_it_came() -> None:
    """A client may be newer or older than its venue."""
    assert reject_text(0xEE) == "unknown reason (code 0xEE)"


def test_a_rejected_cancel_prints_the_name_of_its_reason() -> None:
    event = CancelRejected(seq=1, timestamp_ns=0, order=Order(1), reason=19)
    assert "reason=BAD_QUANTITY" in repr(event)


def test_a_broken_trade_changes_no_order() -> None:
    """A break puts no shares back into the book, so the order has none left to fill."""
    table = OrderTable(Order)
    order = Order(7)
    order.order_id, order.order_qty, order.leaves_qty = 1, 100, 100
    table.add(order)
    table.apply(m.Executed(5, 7, 100, 10_0000, ord("A"), 3), 1)
    event = table.apply(m.BrokenTrade(6, 7, 3, ord("S"), b""), 2)
    assert event == TradeBroken(seq=2, timestamp_ns=6, urn=7, order=order, match_id=3, reason="S")
    assert (order.state, order.cum_qty, order.leaves_qty) == (OrderState.FILLED, 100, 0)
    assert order.kept_qty == 0, "what was executed stays told, what is left of it is told beside it"
    table.remove(7)
    other = table.apply(m.BrokenTrade(6, 7, 3, ord("S"), b""), 3)
    assert isinstance(other, TradeBroken)
    assert other.order is order, "the program still holds the order"
    assert order.avg_price == 0.0
    unknown = table.apply(m.BrokenTrade(6, 8, 4, ord("S"), b""), 4)
    assert isinstance(unknown, TradeBroken)
    assert unknown.order is None
    assert table.open_orders() == [], "and none is made up"


def test_what_is_left_of_a_replaced_order_is_told_by_its_replacement() -> None:
    """Whether that is over or not; a trade is taken back once."""
    table = OrderTable(Order)
    first, last = Order(7), Order(8)
    first.order_id, first.order_qty, first.leaves_qty = 1, 100, 100
    table.add(first)
    table.add(last)
    table.apply(m.Executed(5, 7, 30, 10_0000, ord("A"), 3), 1)
    yes, no = ord("Y"), ord("N")
    replaced = m.Replaced(
        6, 7, 8, m.SIDE_BUY, 70, b"OAK", 10_0000, m.TIF_DAY, yes, 2, ord("A"), no, no, m.STATE_LIVE,
        b"",
    )  # fmt: skip
    table.apply(replaced, 2)
    table.apply(m.Executed(7, 8, 70, 10_0000, ord("A"), 4), 3)
    table.remove(8)
    for seq in (4, 5):
        table.apply(m.BrokenTrade(8, 7, 3, ord("S"), b""), seq)
        assert (first.kept_qty, last.cum_qty, last.kept_qty) == (0, 100, 70)

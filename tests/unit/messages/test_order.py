"""The state of an order after each of its events, for every way of numbering orders."""

import pytest

from oms.bounds import EVENT_BYTES
from oms.messages import words
from oms.messages.enums import EventKind
from oms.messages.order import Orders, OrderState, named_order
from oms.reference.engine import Engine
from tests.scenarios.play import Player

BEGIN = """
venue trades_max=100
session alice protocol={protocol}
"""


class Listener(Player):
    """Follows the state of alice's order."""

    def __init__(self) -> None:
        super().__init__(Engine())
        self.orders = Orders({})
        self.said: list[str] = []  # how it stood behind each event
        self.answers: list[OrderState | None] = []

    def _apply(self, entry: bytes) -> None:
        super()._apply(entry)
        data = self.engine.events()
        for offset in range(0, len(data), EVENT_BYTES):
            if data[offset] in words.ORDER_EVENTS:
                event, order, *_ = self.orders.apply(data, offset)
                if event.account_id == 1:
                    self.said.append(standing(order))
            elif data[offset] == EventKind.ORDER_STATUS:
                self.answers.append(named_order(data, offset))


def standing(order: OrderState) -> str:
    status, reason = words.STATUSES[order.status], f" {order.reason}" if order.reason else ""
    value = order.value / 10_000
    return f"{status}{reason} {order.traded} of {order.order_qty}, {order.leaves} left, {value:g}"


# What alice asks, by a number of OUCH or by a client order id; what others do; how it stands.
STEPS = (
    ("alice buy 10 AAPL @ 10 #1", "alice buy 10 AAPL @ 10 named a", "NEW 0 of 10, 10 left, 0"),
    ("bob sell 4 AAPL @ 10.00 #1", "", "PARTIALLY_FILLED 4 of 10, 6 left, 40"),
    ("alice reduce #1 to 9", "alice reduce a to 9 named b", "PARTIALLY_FILLED 4 of 9, 5 left, 40"),
    ("admin busts 1", "", "NEW 0 of 5, 5 left, 0"),
    ("bob sell 1 AAPL @ 10.00 #2", "", "PARTIALLY_FILLED 1 of 5, 4 left, 10"),
    (
        "alice replace #1 by #2 12 @ 9.00", "alice replace a 8 @ 9.00 named c",
        "PARTIALLY_FILLED 1 of 8, 7 left, 10",  # OUCH's total has what was taken back, too
    ),
    ("bob sell 2 AAPL @ 9.00 #3", "", "PARTIALLY_FILLED 3 of 8, 5 left, 28"),
    ("alice cancel #2", "alice cancel c named d", "CANCELED USER 3 of 8, 0 left, 28"),
    ("admin busts 2", "", "CANCELED USER 2 of 8, 0 left, 18"),
)  # fmt: skip


@pytest.mark.parametrize("protocol", ["OUCH", "FIX"])
def test_an_order_stands_alike_whoever_numbers_it(protocol: str) -> None:
    """A busted trade no longer counts, even if the order has got another number since."""
    listener = Listener()
    asked = [named if named and protocol == "FIX" else plain for plain, named, _ in STEPS]
    listener.play("\n".join((BEGIN.format(protocol=protocol), *asked)))
    assert listener.said == [stands for _, _, stands in STEPS]
    assert len([one for one in listener.orders.by_id.values() if one.account_id == 1]) == 1


@pytest.mark.parametrize("name", ["#1", "named a"])
def test_a_stop_order_says_when_it_is_triggered(name: str) -> None:
    """From that moment on, through all later changes."""
    listener = Listener()
    change = "#1 by #2 9 @ 10.11" if name == "#1" else "a 9 @ 10.11 named b"
    seen = []
    begin = BEGIN.format(protocol="OUCH" if name == "#1" else "FIX")
    steps = (
        f"{begin}\nalice buy 10 AAPL @ 10.10 stop=10.05 {name}",
        "bob sell 1 AAPL @ 10.05 #1\ncarol buy 1 AAPL @ 10.05 #1\ntick", f"alice replace {change}",
    )  # fmt: skip
    for step in steps:
        listener.play(step)
        order = next(one for one in listener.orders.by_id.values() if one.account_id == 1)
        seen.append((words.ORD_TYPES[order.ord_type], order.is_triggered, order.terms.stop_price))
    assert seen == [("STOP_LIMIT", False, 100_500), *[("LIMIT", True, 100_500)] * 2]


def test_a_refused_request_is_no_order() -> None:
    """The live order that the request was for is not shown as rejected."""
    listener = Listener()
    listener.play(f"""{BEGIN.format(protocol="HTTP")}
        alice buy 10 AAPL @ 10.00 named a
        alice replace a 12 @ 10.001 named b
        alice asks about b named -
        alice asks about a named -""")
    assert listener.said == ["NEW 0 of 10, 10 left, 0"] * 2
    refused, live = listener.answers
    assert refused is not None
    assert live is not None
    assert (refused.order_id, refused.reason) == (0, "BAD_PRICE")
    assert (live.order_id, standing(live)) == (1, "NEW 0 of 10, 10 left, 0")

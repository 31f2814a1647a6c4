"""Decodes a node's list of open orders a few orders at a time.

`connection.py` passes each part to its session in a step of its own. A list can have hundreds of
thousands of orders, so decoding it at once would delay the gateway's other clients.
"""

from collections.abc import Iterator
from typing import Final

import msgspec

from oms.messages.views import OrderView, SessionView

PART_ORDERS: Final = 16
_ORDER_DECODER: Final = msgspec.msgpack.Decoder(OrderView)


class OrderList(msgspec.Struct, frozen=True, array_like=True):
    """The fields of `oms.messages.link.Orders`, with the orders still encoded."""

    applied_index: int
    orders: list[msgspec.Raw]
    session: SessionView | None = None
    ahead: list[int | None] | None = None
    event_seq: int = 0

    def parts(self) -> Iterator[list[OrderView]]:
        for start in range(0, len(self.orders), PART_ORDERS):
            yield [_ORDER_DECODER.decode(one) for one in self.orders[start : start + PART_ORDERS]]

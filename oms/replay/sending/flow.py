"""Converts recorded messages to the packets of an OUCH session, in one buffer, in file order.

Called by the runner. Pure. Only the UserRefNums depend on the session, so everything is encoded
once, and the numbers are filled in before each repeat. The rules of the conversion:

* new: a limit order for the day, from one of several firms in turn.
* reduction or deletion of an order that the recording entered: a cancel to the remaining size.
* visible execution of such an order: a limit IOC of the other side with its price and size.
* all others (hidden executions, auctions, halts, orders from before the recording): skipped.

When an order id is entered again, later messages are about the new order.
"""

from collections.abc import Sequence
from typing import Final

import numpy as np
import numpy.typing as npt

from oms.bounds import REPLAY_IN_FLIGHT_MAX
from oms.client.requests import QUERY_PACKET, cancel_packet
from oms.replay.lobster import Kind, Messages
from oms.replay.sending.packets import CANCEL, QUERY, Integers, OnBlock, PacketForms

QUERY_EVERY: Final = 1_024  # messages in a row without an order; cancels may have no answer
URN_OFFSET: Final = 4  # after length, `U` and type, in orders and cancels alike
NO_ORDER: Final = -1
_ALL: Final = 1 << 32  # more than any order has
assert QUERY_EVERY < REPLAY_IN_FLIGHT_MAX, "cancels in a row must not block the flow for ever"

KNOWN: Final = np.dtype(  # a recorded execution; orders are ordinals in the flow
    [("incoming", "<i8"), ("resting", "<i8"), ("qty", "<i8"), ("price", "<i8")]
)


class Flow:
    """The packets of a session, and their meaning. Orders are numbered from 0 (ordinals)."""

    def __init__(self) -> None:
        self.buffer = bytearray()
        self.offsets: Integers = np.zeros(1, np.int64)  # start of packet i; one more for the end
        self.times_ns: Integers = np.zeros(0, np.int64)
        self.ordinals: Integers = np.zeros(0, np.int64)  # the order of packet i; NO_ORDER: a query
        self.queries: list[int] = []  # indexes of the account queries
        self.message_of_order: Integers = np.zeros(0, np.int64)
        self.sizes: Integers = np.zeros(0, np.int64)  # by order
        self.is_resting: npt.NDArray[np.bool_] = np.zeros(0, np.bool_)  # by order: for the day
        self.known: npt.NDArray[np.void] = np.zeros(0, KNOWN)
        self.message_count = 0  # without the queries
        self.cancel_count = 0

    @property
    def order_count(self) -> int:
        """How many orders are entered, including IOCs."""
        return len(self.sizes)

    def number_from(self, first_urn: int) -> None:
        """Fill in the UserRefNums, beginning with `first_urn`."""
        is_numbered = self.ordinals != NO_ORDER
        values = (self.ordinals[is_numbered] + first_urn).astype(">u4").view(np.uint8)
        places = self.offsets[:-1][is_numbered] + URN_OFFSET
        data = np.frombuffer(self.buffer, np.uint8)
        for byte in range(4):
            data[places + byte] = values[byte::4]


def build(
    messages: Messages,
    *,
    symbol: str,
    firms: Sequence[str],
    session_count: int = 1,
    on_block: OnBlock = None,
) -> list[Flow]:
    """One flow a session, with whole orders. `on_block` gets the number of its finished packets."""
    forms = PacketForms(symbol, firms)
    if session_count == 1:
        return [_flow(messages, forms, on_block)]
    session = messages["order_id"] % session_count
    return [_flow(messages[session == one], forms, on_block) for one in range(session_count)]


def _flow(messages: Messages, forms: PacketForms, on_block: OnBlock) -> Flow:
    entries, intended = follow_orders(messages)
    is_sent = (entries >= 0) & (messages["kind"] <= Kind.EXECUTE)
    # Ordinals of all messages, including skipped ones, so that an entry's can be looked up.
    kind = messages["kind"]
    is_order = is_sent & ((kind == Kind.NEW) | (kind == Kind.EXECUTE))
    ordinals = np.cumsum(is_order) - 1
    resting = ordinals[entries[is_sent]]
    messages, intended, is_order = messages[is_sent], intended[is_sent], is_order[is_sent]
    ordinals = np.where(is_order, ordinals[is_sent], resting)

    flow = Flow()
    kind, size = messages["kind"], messages["size"].astype(np.int64)
    places, queries = _places(is_order)
    count = len(messages) + len(queries)
    is_new, is_execution = kind == Kind.NEW, kind == Kind.EXECUTE
    is_sell = (messages["direction"] < 0) != is_execution  # the sent order is on the other side
    form = np.full(count, QUERY, np.int64)
    form[places] = np.where(
        is_order, forms.order_forms(ordinals, is_sell=is_sell, is_ioc=is_execution), CANCEL
    )
    flow.offsets = forms.offsets(form)
    flow.buffer = forms.encode(
        form,
        _spread(np.where(is_order, size, intended), places, count, 0),
        _spread(messages["price"], places, count, 0),
        on_block,
    )
    flow.ordinals = _spread(ordinals, places, count, NO_ORDER)
    flow.times_ns = _spread(messages["time_ns"], places, count, 0)
    flow.times_ns[queries[:-1]] = flow.times_ns[queries[:-1] + 1]
    flow.times_ns[-1] = flow.times_ns[-2] if len(messages) else 0
    flow.queries = queries.tolist()
    flow.message_of_order = places[is_order]
    flow.sizes = size[is_order]
    flow.is_resting = is_new[is_order]
    flow.known = np.zeros(int(is_execution.sum()), KNOWN)
    flow.known["incoming"] = ordinals[is_execution]
    flow.known["resting"] = resting[is_execution]
    flow.known["qty"] = size[is_execution]
    flow.known["price"] = messages["price"][is_execution]
    flow.message_count = len(messages)
    flow.cancel_count = int((~is_order).sum())
    return flow


def follow_orders(messages: Messages) -> tuple[Integers, Integers]:
    """For each message the index of its order's entry (-1: none), and the remaining size."""
    by_order = np.argsort(messages["order_id"], kind="stable")
    order_id, kind = messages["order_id"][by_order], messages["kind"][by_order]
    place = np.arange(len(messages))
    is_first = np.ones(len(messages), np.bool_)
    is_first[1:] = order_id[1:] != order_id[:-1]
    first = np.maximum.accumulate(np.where(is_first, place, 0))
    entry = np.maximum.accumulate(np.where(kind == Kind.NEW, place, -1))
    size = messages["size"][by_order].astype(np.int64)
    cut = np.cumsum(np.where(kind == Kind.REDUCE, size, np.where(kind == Kind.DELETE, _ALL, 0)))
    intended = np.empty_like(place)
    intended[by_order] = np.maximum(size[entry] - (cut - cut[entry]), 0)
    entries = np.empty_like(place)
    entries[by_order] = np.where(entry >= first, by_order[entry], -1)
    return entries, intended


def _places(is_order: npt.NDArray[np.bool_]) -> tuple[Integers, Integers]:
    """Positions of the messages, and of the queries between and after them."""
    place = np.arange(len(is_order))
    last_order = np.maximum.accumulate(np.where(is_order, place, -1))
    waiting = place - 1 - np.concatenate([[-1], last_order[:-1]])  # cancels since the last order
    has_query = (waiting > 0) & (waiting % QUERY_EVERY == 0)
    places = place + np.cumsum(has_query)
    end = len(is_order) + int(has_query.sum())
    return places, np.append(places[has_query] - 1, end)


def _spread(values: Integers, places: Integers, count: int, rest: int) -> Integers:
    """`values` at `places` among `count`, `rest` elsewhere."""
    spread = np.full(count, rest, np.int64)
    spread[places] = values
    return spread


def cancel_all(urns: Sequence[int]) -> bytes:
    """Packets that cancel these orders, and a query whose answer proves it."""
    return b"".join([cancel_packet(urn, 0) for urn in urns]) + QUERY_PACKET

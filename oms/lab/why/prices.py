"""Replays the life of a limit order with other prices.

Called by `explain.py`. As on recorded days, other orders never have more left than they had. A
price has a result only if the replay reaches the end of the order at that price, or the log's end.
"""

from bisect import bisect_right
from collections.abc import Iterator
from typing import Final, NamedTuple

import numpy as np

from oms._core.engine import Engine, Tape
from oms.bounds import BATCH_HEADER_BYTES, COMMAND_BYTES, EVENT_BYTES
from oms.lab.past import FOREVER_NS
from oms.lab.tape import MARK, Rows
from oms.lab.why.links import OtherOrders
from oms.lab.why.log import LIFE_BYTES_MAX, Mask
from oms.messages.enums import CommandKind, Policy, Side
from oms.messages.event_dtype import numpy_layout
from oms.messages.event_records import PLACES
from oms.messages.layouts import compiled
from oms.messages.order import ENTERS, EXECUTED, OrderState
from oms.messages.records import BATCH_HEADER, LAYOUTS
from oms.messages.views import Directory

TICKS: Final = (1, 2, 5, -1)  # better than the order's price
_FIELDS: Final = ("kind", "session_id", "user_ref_num", "order_id", "timestamp_ns", "qty")
_EVENT: Final = numpy_layout({name: PLACES[name] for name in _FIELDS}, EVENT_BYTES)
_COMMAND: Final = LAYOUTS[CommandKind.NEW_ORDER]
_NUMBERS: Final = compiled(_COMMAND, ("session_id", "user_ref_num"))
_PRICE_AT: Final = _COMMAND["price"][0]
_PRICE: Final = compiled(_COMMAND, ("price",), start=_PRICE_AT)
_POLICY_AT: Final = _COMMAND["policy"][0]
_POLICY: Final = compiled(_COMMAND, ("policy",), start=_POLICY_AT)
_NAME_AT: Final = LAYOUTS[CommandKind.ORDER_NAME]["client_order_id"][0] - COMMAND_BYTES
_ENTER: Final = (CommandKind.NEW_ORDER, CommandKind.REPLACE_ORDER, CommandKind.LINK_MEMBER)
_ENTER_NAMED: Final = (
    CommandKind.NAMED_NEW_ORDER,
    CommandKind.NAMED_REPLACE_ORDER,
    CommandKind.LINK_MEMBER,
)


class Life(NamedTuple):
    """An order, and the part of the log in which it was open."""

    order: OrderState
    others: OtherOrders
    before: bytes  # The engine's snapshot immediately before the order's entry.
    log: bytes  # The result of `Replay.played`.
    is_open: bool  # The order was still open at the end of the log.


class Outcome(NamedTuple):
    """What an order would have traded at another price."""

    price: int
    is_accepted: bool
    filled: int = 0
    first_fill_ns: int = 0
    displaced: int = 0  # The quantity that other orders would have lost.


def outcomes(life: Life, directory: Directory) -> Iterator[Outcome]:
    marks = _marks_of_others(life)
    for ticks in TICKS:
        better = ticks if life.order.side == Side.BUY else -ticks
        if outcome := _outcome(life, marks, _price_moved_by(life.order, directory, better)):
            yield outcome


def _outcome(life: Life, marks: Rows, price: int) -> Outcome | None:
    order = life.order
    tape = Tape(_log_with_price(order, life.log, price), marks.view("u1"))
    engine, events = _play(life.before, tape)
    is_first_entry = events["timestamp_ns"] == events["timestamp_ns"][0]
    entered = np.flatnonzero(is_first_entry & _enters(events, order.session_id, order.user_ref_num))
    if not len(entered):
        return Outcome(price, is_accepted=False)
    later = events[entered[0] :]
    order_id = int(later["order_id"][0])
    is_open = any(one.order_id == order_id for one in engine.session_orders(order.session_id))
    reaches_end_of_log = life.is_open and len(life.log) < LIFE_BYTES_MAX
    if is_open and not reaches_end_of_log:
        return None
    fills = later[(later["kind"] == EXECUTED) & (later["order_id"] == order_id)]
    return Outcome(
        price,
        is_accepted=True,
        filled=int(fills["qty"].sum()),
        first_fill_ns=int(fills["timestamp_ns"][0]) if len(fills) else 0,
        displaced=tape.gave_way,
    )


def _marks_of_others(life: Life) -> Rows:
    """What each order had left in the real log, except for this order and those of its link."""
    order, tape = life.order, Tape(life.log)
    tape.noted = bytearray()
    _, events = _play(life.before, tape)
    marks = np.frombuffer(tape.noted, MARK)
    order_ids = [order.order_id, *life.others.order_ids]
    is_own = np.isin(marks["order_id"], order_ids)
    if order.is_named:
        is_own |= marks["client_order_id"] == order.client_order_id.encode()
    for number in {order.user_ref_num, *life.others.numbers} - {0}:
        # On a later day, a new order of the session can take the number.
        entries = events[_enters(events, order.session_id, number)]
        taken_ns = entries["timestamp_ns"][~np.isin(entries["order_id"], order_ids)]
        is_before = marks["time_ns"] < taken_ns.min(initial=FOREVER_NS)
        is_own |= (marks["user_ref_num"] == number) & is_before
    others: Rows = marks[~(is_own & (marks["session_id"] == order.session_id))]
    return others


def _play(before: bytes, tape: Tape) -> tuple[Engine, Rows]:
    engine, events = Engine(is_embedded=True), bytearray()
    engine.restore(before)
    tape.end = min(tape.end, LIFE_BYTES_MAX)
    engine.play(tape, FOREVER_NS, 0, None, events)
    return engine, np.frombuffer(events, _EVENT)


def _enters(events: Rows, session_id: int, number: int) -> Mask:
    found: Mask = (events["session_id"] == session_id) & (events["user_ref_num"] == number)
    found[found] = np.isin(events["kind"][found], list(ENTERS))
    return found


def _log_with_price(order: OrderState, log: bytes, price: int) -> bytes:
    """The log with another price in its first entry, which enters the order."""
    changed, name = bytearray(log), order.client_order_id.encode() + b"\0"
    numbers = order.session_id, order.user_ref_num
    end = BATCH_HEADER_BYTES + COMMAND_BYTES * BATCH_HEADER.unpack_from(log)[2]
    for at in range(BATCH_HEADER_BYTES, end, COMMAND_BYTES):
        if order.is_named:
            is_own = log[at] in _ENTER_NAMED and log.startswith(name, at + _NAME_AT)
        else:
            is_own = log[at] in _ENTER and _NUMBERS.unpack_from(log, at) == numbers
        if is_own:
            _PRICE.pack_into(changed, at + _PRICE_AT, price)
            (policy,) = _POLICY.unpack_from(log, at + _POLICY_AT)
            _POLICY.pack_into(changed, at + _POLICY_AT, policy & ~Policy.SAME_PRICE.value)
    return bytes(changed)


def _price_moved_by(order: OrderState, directory: Directory, ticks: int) -> int:
    """The price moved by so many ticks, whose size depends on the price."""
    price = order.price
    mine = next(one for one in directory.instruments if one.instrument_id == order.instrument_id)
    table = next((one for one in directory.tick_tables if one.table_id == mine.tick_table), None)
    for _ in range(abs(ticks)):
        tick = mine.tick_size
        if table is not None:
            tick = table.ticks[bisect_right(table.prices, price - (ticks < 0)) - 1]
        price += tick if ticks > 0 else -tick
    return price

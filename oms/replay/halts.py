"""Keeps the orders that are entered during a halt out of the book until trading resumes. Pure.

An exchange collects orders during a halt or a call without matching them, so they may cross. What
is left of them when trading resumes is entered at that moment, in the original order.
"""

import numpy as np

from oms.replay.lobster import HALTED, MESSAGE, RESUMED, Kind, Messages, Row


def hold_during_halts(messages: Messages) -> Messages:
    """The same messages, without any new order between a halt and its end."""
    pieces, done, start = [], 0, None
    for place in np.flatnonzero(messages["kind"] == Kind.HALT).tolist():
        state = messages["price"][place]
        if state == HALTED and start is None:
            start = place
        elif state == RESUMED and start is not None:
            pieces += [messages[done:start], _held(messages[start : place + 1], is_resumed=True)]
            done, start = place + 1, None
    if start is not None:
        pieces += [messages[done:start], _held(messages[start:], is_resumed=False)]
        done = len(messages)
    return np.concatenate([*pieces, messages[done:]]) if pieces else messages


def _held(halt: Messages, *, is_resumed: bool) -> Messages:
    rows: list[Row] = []
    waiting: dict[int, tuple[int, int, int]] = {}  # direction, size and price by order id
    for row in halt.tolist():
        _, kind, direction, size, order_id, price = row
        if kind == Kind.NEW:
            waiting[order_id] = direction, size, price
        elif kind > Kind.EXECUTE or order_id not in waiting:
            rows.append(row)
        else:
            direction, left, price = waiting[order_id]
            if kind == Kind.DELETE or size >= left:
                del waiting[order_id]
            else:
                waiting[order_id] = direction, left - size, price
    if is_resumed:
        time_ns = rows[-1][0]
        rows += [
            (time_ns, Kind.NEW, direction, size, order_id, price)
            for order_id, (direction, size, price) in waiting.items()
        ]
    return np.array(rows, dtype=MESSAGE)

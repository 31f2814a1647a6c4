"""Collects the fills and orders of a program from a market's events. Pure.

Called for a program that trades through a client or a trader. The direct strategy interface keeps
the same columns while it runs (`backtest.Record`).
"""

from typing import Final

import numpy as np

from oms.bounds import EVENT_BYTES
from oms.lab.backtest.day_state import DayState
from oms.lab.performance import CANCELED, FILLED, OPEN, REJECTED, REPLACED
from oms.lab.tape import Rows
from oms.messages.enums import EventKind, Liquidity, OrdType, Side
from oms.messages.event_records import place_of
from oms.replay.sending.packets import Integers

_FILL: Final = np.dtype([
    (name, "<i8")
    for name in (
        "time_ns", "id", "instrument_id", "side", "price", "qty", "fee", "is_passive", "match_id",
    )
])  # fmt: skip
_ORDER: Final = np.dtype([
    (name, "<i8")
    for name in (
        "time_ns", "id", "instrument_id", "side", "price", "qty", "tif", "order_id", "reason",
        "filled", "state", "ended_ns",
    )
])  # fmt: skip
_FILLED, _STATE = (_ORDER.names or ()).index("filled"), (_ORDER.names or ()).index("state")
_ENTERING: Final = (EventKind.ORDER_ACCEPTED, EventKind.ORDER_REPLACED, EventKind.ORDER_REJECTED)
_KINDS: Final = (
    *_ENTERING,
    EventKind.ORDER_EXECUTED,
    EventKind.ORDER_CANCELED,
    EventKind.TRADE_BUSTED,
)
_READ: Final = [
    "kind", "session_id", "orig_user_ref_num", "leaves_qty", "ord_type", "timestamp_ns",
    "user_ref_num", "instrument_id", "side", "price", "qty", "time_in_force", "order_id", "reason",
]  # fmt: skip


def own_events(day: DayState) -> Rows:
    """A copy of the order events of the sessions that the program has logged in to."""
    records, session_count = day.venue.events.records(), len(day.venue.engine.directory().sessions)
    sessions = [one for one in range(1, session_count + 1) if day.tape.is_taken_over(one)]
    own = records[np.isin(records["session_id"], sessions)]
    own = own[np.isin(own["kind"], _KINDS) & (own["timestamp_ns"] >= day.undisturbed.start_ns)]
    numbers = [one.instrument.instrument_id for one in day.contracts]
    is_rejection = own["kind"] == EventKind.ORDER_REJECTED
    found: Rows = own[np.isin(own["instrument_id"], numbers) | is_rejection]
    return found


def fills_in(events: Rows) -> Rows:
    """The fills, without those of trades that were busted."""
    match_ids = _column(events, "match_id")
    is_busted = np.isin(match_ids, match_ids[events["kind"] == EventKind.TRADE_BUSTED])
    executions = events[(events["kind"] == EventKind.ORDER_EXECUTED) & ~is_busted]
    fills = np.zeros(len(executions), _FILL)
    fills["time_ns"], fills["id"] = executions["timestamp_ns"], executions["user_ref_num"]
    for name in ("instrument_id", "price", "qty"):
        fills[name] = executions[name]
    for name in ("fee", "match_id"):
        fills[name] = _column(executions, name)
    fills["side"] = np.where(executions["side"] == Side.BUY, 1, -1)
    fills["is_passive"] = np.isin(executions["reason"], (Liquidity.ADDED, Liquidity.HIDDEN))
    return fills


def _column(events: Rows, name: str) -> Integers:
    return events.view("<i8")[place_of(name) // 8 :: EVENT_BYTES // 8]


def orders_in(events: Rows) -> Rows:
    """One row for each order. A replace ends the row of an order and begins another."""
    rows: list[list[int]] = []
    live: dict[tuple[int, int], list[int]] = {}
    for kind, session_id, replaced, left, ord_type, *terms in events[_READ].tolist():
        time_ns, number, instrument_id, side, price, qty, tif, order_id, reason = terms
        if kind == EventKind.ORDER_REPLACED and (old := live.get((session_id, replaced))):
            old[_STATE:] = REPLACED, time_ns
        if kind in _ENTERING:
            sign, limit = 1 if side == Side.BUY else -1, 0 if ord_type == OrdType.MARKET else price
            row = [time_ns, number, instrument_id, sign, limit, qty, tif, order_id, reason, 0]
            if kind == EventKind.ORDER_REJECTED:
                row += REJECTED, time_ns
            else:
                row += OPEN, 0
                live[session_id, number] = row
            rows.append(row)
        elif kind == EventKind.TRADE_BUSTED:
            if busted := live.get((session_id, number)):
                busted[_FILLED] -= qty
        elif changed := live.get((session_id, number)):
            is_fill = kind == EventKind.ORDER_EXECUTED
            changed[_FILLED] += qty * is_fill
            if not left:
                changed[_STATE:] = FILLED if is_fill else CANCELED, time_ns
    return np.array([tuple(row) for row in rows], _ORDER)

"""Converts a recording to what the compiled loop plays (`Engine.play`). Pure."""

from bisect import bisect_right
from collections.abc import Callable
from typing import Final, NamedTuple

import numpy as np
import numpy.typing as npt

from oms._core.engine import Engine, Tape
from oms.bounds import BATCH_HEADER_BYTES, COMMAND_BYTES, EVENT_BYTES
from oms.lab.steps import ACCOUNT_ID, SESSION_ID, STEP
from oms.messages.enums import OUCH_POLICY, CommandKind, EventKind, OrdType, Side, TimeInForce
from oms.messages.event_dtype import numpy_layout
from oms.messages.event_records import PLACES
from oms.messages.records import BATCH_MARKER, BATCH_VERSION, LAYOUTS
from oms.replay.lobster import Kind, Messages
from oms.replay.sending.flow import follow_orders
from oms.replay.sending.packets import Integers

Rows = npt.NDArray[np.void]

INSTRUMENT_ID: Final = 1
NIGHT_NS: Final = 21_600_000_000_000  # a longer gap ends the day
MINUTE_NS: Final = 60_000_000_000  # of the market, played at once
NAME_END: Final = np.uint64(10**14)  # a client order id has 14 digits
MARK: Final = np.dtype(  # oms/_core/backtest/play.pxi: the most that an order may have left
    [
        ("time_ns", "<i8"), ("session_id", "<u4"), ("user_ref_num", "<u4"), ("left", "<u8"),
        ("client_order_id", "S64"), ("taken_at", "<u8"), ("order_id", "<u8"),
    ]
)  # fmt: skip
BEST: Final = np.dtype([("time_ns", "<i8"), ("bid", "<i8"), ("ask", "<i8")])
_SAID: Final = (  # by an execution
    "kind", "side", "reason", "session_id", "timestamp_ns", "instrument_id", "user_ref_num",
    "account_id", "price", "qty", "match_id", "fee",
)  # fmt: skip
_EVENT: Final = numpy_layout({name: PLACES[name] for name in _SAID}, EVENT_BYTES)
_HEAD: Final = {"marker": (0, "B"), "version": (1, "B"), "count": (2, "H"), "time": (8, "q")}
_ORDER: Final = {
    name: (BATCH_HEADER_BYTES + at, code)
    for name, (at, code) in LAYOUTS[CommandKind.NEW_ORDER].items()
}
_ENTRY: Final = numpy_layout(_HEAD | _ORDER, BATCH_HEADER_BYTES + COMMAND_BYTES)


def tape_of(messages: Messages, midnight_ns: int) -> tuple[Rows, Rows]:
    """The entries for the orders and cancels that `oms replay` sends, and their marks (MARK)."""
    entries, intended = follow_orders(messages)
    is_sent = (entries >= 0) & (messages["kind"] <= Kind.EXECUTE)
    kind, size = messages["kind"], messages["size"].astype(np.int64)
    is_new, is_execution = kind == Kind.NEW, (kind == Kind.EXECUTE) & is_sent
    is_order = is_sent & (is_new | is_execution)
    numbers = np.cumsum(is_order)
    left = np.maximum(intended - _executed(entries, np.where(is_execution, size, 0)), 0)
    is_buy = (messages["direction"] > 0) != is_execution

    names = messages["order_id"].astype(np.uint64) % NAME_END
    rows = np.zeros(int(is_sent.sum()), _ENTRY)
    sent = {
        "time": midnight_ns + messages["time_ns"],
        "kind": np.where(is_order, int(CommandKind.NEW_ORDER), int(CommandKind.CANCEL_ORDER)),
        "side": np.where(is_buy, int(Side.BUY), int(Side.SELL)) * is_order,
        "ord_type": int(OrdType.LIMIT) * is_order,
        "time_in_force": np.where(is_execution, int(TimeInForce.IOC), int(TimeInForce.DAY))
        * is_order,
        "price": messages["price"] * is_order,
        "order_qty": np.where(is_order, size, intended),
        "user_ref_num": np.where(is_order, numbers, numbers[entries]),
        "cl_ord_id": np.where(is_new, names.astype("S14"), b""),
        "account_id": ACCOUNT_ID * is_order,
        "instrument_id": INSTRUMENT_ID * is_order,
        "display": ord("Y") * is_order, "capacity": ord("P") * is_order,
        "iso": ord("N") * is_order, "cross_type": ord("N") * is_order,
    }  # fmt: skip
    for name, column in sent.items():
        rows[name] = column[is_sent]
    rows["marker"], rows["version"], rows["count"] = BATCH_MARKER, BATCH_VERSION, 1
    rows["policy"], rows["session_id"], rows["conn_epoch"] = OUCH_POLICY, SESSION_ID, 1
    rows["client_seq"] = np.arange(1, len(rows) + 1)
    rows["not_after_ns"] = 1 << 62

    is_marked = (is_execution | (kind == Kind.REDUCE))[is_sent]
    marks = np.zeros(int(is_marked.sum()), MARK)
    place = np.arange(len(rows))  # each entry is later than the one before
    marks["time_ns"] = (np.maximum.accumulate(rows["time"] - place) + place)[is_marked]
    marks["session_id"] = SESSION_ID
    marks["user_ref_num"] = numbers[entries][is_sent][is_marked]
    marks["left"] = left[is_sent][is_marked]
    return rows, marks


def _executed(entries: Integers, traded: Integers) -> Integers:
    by_entry = np.argsort(entries, kind="stable")
    total = np.cumsum(traded[by_entry])
    is_first = np.ones(len(entries), np.bool_)
    is_first[1:] = np.diff(entries[by_entry]) != 0
    before = np.maximum.accumulate(np.where(is_first, total, 0))
    executed = np.empty_like(total)
    executed[by_entry] = total - before  # an order's first message enters it and trades nothing
    return executed


class Alone(NamedTuple):
    """The result of a recording that was played without a strategy."""

    best: Rows  # BEST
    trades: Rows  # see `trades_of`
    times_ns: Integers  # times of the trades
    marks: Rows  # MARK
    end: int  # offset in the tape where the day ends: hours without events follow
    end_ns: int  # the time of the last entry
    other_best: bytearray  # see `other_best_of`


def last_recorded_ns(tape: Tape, alone: Alone) -> int:
    """The time of the entry after which the tape is over, or 0 if there is no such entry."""
    if not tape.forms:
        return alone.end_ns
    times_ns = np.frombuffer(tape.entries, STEP)["time_ns"]  # type: ignore[call-overload]
    count = bisect_right(times_ns, tape.last_ns)
    return int(times_ns[count - 1]) if count else 0


def play_alone(begin: bytes, tape: Tape) -> Alone:
    """Play the tape, beginning with the snapshot `begin`."""
    engine, log, events = Engine(is_embedded=True), bytearray(), bytearray()
    engine.restore(begin)
    found: list[tuple[Rows, Integers]] = []
    tape.noted = bytearray()
    while not found or tape.next_ns - engine.last_timestamp_ns < NIGHT_NS:
        engine.play(tape, min(tape.next_ns, 1 << 62) + MINUTE_NS, 0, log, events)
        found.append(trades_of(fills_of(events)))
        log.clear()
        events.clear()
    trades, times_ns = (np.concatenate(column) for column in zip(*found, strict=True))
    marks = np.frombuffer(tape.noted, MARK)
    return Alone(
        best_of(tape), trades, times_ns, marks, tape.at, engine.last_timestamp_ns, tape.other_best
    )


def events_of(events: bytes | bytearray, kind: EventKind) -> Rows:
    """A copy of the events of one kind, with the fields that an execution has."""
    return _records(events).take(_rows_of(events, kind))


def fills_of(events: bytes | bytearray) -> Rows:
    """Every execution of an order: two for each trade."""
    return events_of(events, EventKind.ORDER_EXECUTED)


def rejections_of(events: bytes | bytearray, is_own: Callable[[int], bool]) -> list[int]:
    """The offsets of the rejected orders of the sessions for which `is_own` is true."""
    rows = _rows_of(events, EventKind.ORDER_REJECTED)
    sessions = _records(events)["session_id"][rows]
    own = [one for one in np.unique(sessions).tolist() if is_own(one)]
    return [row * EVENT_BYTES for row in rows[np.isin(sessions, own)].tolist()]


def trips_of(events: bytes | bytearray, account_ids: Integers) -> list[int]:
    """The offsets of the events with which a daily limit tripped one of these accounts."""
    rows = _rows_of(events, EventKind.ACCOUNT_TRIPPED)
    own = rows[np.isin(_records(events)["account_id"][rows], account_ids)]
    return [row * EVENT_BYTES for row in own.tolist()]


def _rows_of(events: bytes | bytearray, kind: EventKind) -> Integers:
    return np.flatnonzero(_records(events)["kind"] == int(kind))


def _records(events: bytes | bytearray) -> Rows:
    """A view of the events. It must not be kept, because a bytearray with a view cannot grow."""
    return np.frombuffer(events, _EVENT)


def trades_of(fills: Rows) -> tuple[Rows, Integers]:
    """Both orders and the quantity of each trade, and the trades' times."""
    sides = np.stack([fills[name] for name in ("session_id", "user_ref_num", "qty")], axis=1)
    return sides.reshape(-1, 6).view("V24").ravel(), fills["timestamp_ns"][::2].copy()


def best_of(tape: Tape) -> Rows:
    """The best prices without the strategy's orders, from each change on."""
    return np.frombuffer(bytes(tape.best), BEST)


def other_best_of(other_best: bytearray, instrument_id: int) -> Rows:
    """The same for another instrument than the tape's own, from `Tape.other_best`."""
    rows = np.frombuffer(bytes(other_best), np.int64).reshape(-1, 4)
    return np.ascontiguousarray(rows[rows[:, 3] == instrument_id, :3]).view(BEST).ravel()


def different_share(one: Rows, other: Rows, from_ns: int, until_ns: int) -> float:
    """The fraction of that period in which two histories of best prices differ."""
    if not len(one) or not len(other):
        return 0.0
    times = np.sort(np.concatenate([one["time_ns"], other["time_ns"]]), kind="stable")
    times = np.maximum(times, from_ns)  # A repeated time begins a period of no length.
    times = times[times < until_ns]
    if not len(times):
        return 0.0
    first, second = (
        rows.take(np.maximum(np.searchsorted(rows["time_ns"], times, "right") - 1, 0))
        for rows in (one, other)
    )
    is_other = (first["bid"] != second["bid"]) | (first["ask"] != second["ask"])
    lasts = np.diff(np.append(times, until_ns))
    return float(lasts[is_other].sum() / lasts.sum())

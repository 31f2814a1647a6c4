"""Finds an account's activities, and describes them in Alpaca's form.

Recent fills come from the gateway's own state. Older fills, and movements of cash and shares, come
from the reporting database.
"""

import sqlite3
from collections.abc import Iterator
from datetime import datetime, tzinfo
from decimal import Decimal
from typing import Final, NamedTuple

from oms.bounds import PER_SHARE_SCALE
from oms.gateways.api import describe
from oms.gateways.api.calls import JsonObject
from oms.gateways.api.following.account_history import AccountHistory
from oms.gateways.api.names import Names
from oms.gateways.api.orders.order_states import OrderStates
from oms.gateways.api.schema.text import NS, write_decimal, write_time
from oms.gateways.dialects import queries
from oms.gateways.dialects.alpaca.notes import read_note
from oms.gateways.dialects.alpaca.words import (
    IdKind,
    account_uuid,
    execution_number,
    in_microseconds,
    order_uuid,
    uuid_of,
)
from oms.messages import words
from oms.messages.event_records import Event
from oms.messages.order import OrderState, read_standing
from oms.venue.history.queries import account_activity
from oms.venue.history.queries.account_activity import MovementRow, StoredRange

_E4: Final = 4  # The reporting database has every amount with so many decimals.
_SIDE_CODES: Final = words.SIDES.codes()
_LINE_BITS: Final = 24  # The number of a movement is its log index, followed by its line.
# The activity type of each kind of movement: first for cash, then for shares.
_MOVEMENT_TYPES: Final = {
    "DEPOSIT": ("CSD", "ACATS"),
    "WITHDRAWAL": ("CSW", "ACATS"),
    "TRANSFER": ("JNLC", "JNLS"),
    "SPLIT": ("SSP", "SSP"),
    "DIVIDEND": ("DIV", "DIV"),
    "DELISTING": ("MA", "MA"),
}
FILL_TYPES: Final = frozenset(("FILL", "FEE"))
MOVEMENT_TYPES: Final = frozenset(name for pair in _MOVEMENT_TYPES.values() for name in pair)


class Activity(NamedTuple):
    """An activity. Activities are listed in the order of their IDs, which start with their time."""

    id: str
    time: str
    row: JsonObject


class _Fill(NamedTuple):
    time_ns: int
    exec_id: str
    order_id: str  # This is Alpaca's ID.
    symbol: str
    side: str
    price: str
    qty: str
    cum_qty: str
    leaves_qty: str
    fee: str


def recent_fills(
    states: OrderStates,
    history: AccountHistory,
    names: Names,
    zone: tzinfo,
    *,
    first_ns: int,
    is_ascending: bool,
) -> Iterator[Activity]:
    """The activities of the fills that the gateway keeps, from a time on. Dates are in `zone`."""
    fills = _newest_fills(states, first_ns)
    for event, order, cum_qty in reversed(list(fills)) if is_ascending else fills:
        revision = read_note(order.note if order else None).revision
        for replacement in history.replacements(event.order_id) if revision else ():
            if replacement.event_seq > event.event_seq:
                revision = max(read_note(replacement.note).revision - 1, 0)
                break
        symbol, price_scale, quantity_scale = names.label_at(
            event.instrument_id, event.timestamp_ns
        )
        described = _Fill(
            time_ns=event.timestamp_ns,
            exec_id=describe.exec_id(event.match_id, event.side),
            order_id=order_uuid(str(event.order_id), revision),
            symbol=symbol,
            side=words.SIDES[event.side],
            price=write_decimal(event.price, price_scale),
            qty=write_decimal(event.qty, quantity_scale),
            cum_qty=write_decimal(cum_qty, quantity_scale),
            leaves_qty=write_decimal(event.leaves_qty, quantity_scale),
            fee=write_decimal(event.fee, words.MONEY_DIGITS),
        )
        yield from _fill_activities(states.account_id, described, zone)


def _newest_fills(
    states: OrderStates, first_ns: int
) -> Iterator[tuple[Event, OrderState | None, int]]:
    """Yield each fill with its order and the order's filled quantity, the newest first."""
    traded: dict[int, int] = {}  # What each order had traded after its next older fill.
    for fill in reversed(states.fills):
        event = fill.event
        if event.timestamp_ns < first_ns:
            return
        if not fill.is_busted:
            order = states.by_id.get(event.order_id)
            cum_qty = max(traded.get(event.order_id, order.traded if order else 0), event.qty)
            traded[event.order_id] = cum_qty - event.qty
            yield event, order, cum_qty


def stored_fills(db: sqlite3.Connection, wanted: StoredRange, zone: tzinfo) -> Iterator[Activity]:
    """The activities of the fills in the reporting database. This blocks."""
    for row in account_activity.fills(db, wanted):
        last_revision = read_note(read_standing(row.standing).order.note).revision
        described = _Fill(
            time_ns=row.time_ns,
            exec_id=describe.exec_id(row.match_id, _SIDE_CODES[row.side]),
            order_id=order_uuid(str(row.order_id), max(last_revision - row.later_replaces, 0)),
            symbol=row.symbol,
            side=row.side,
            price=write_decimal(row.price_e4, _E4),
            qty=write_decimal(row.quantity_e4, _E4),
            cum_qty=write_decimal(row.cum_e4, _E4),
            leaves_qty=write_decimal(row.open_e4, _E4),
            fee=write_decimal(row.fee_e4, _E4),
        )
        yield from _fill_activities(wanted.account_id, described, zone)


def stored_movements(
    db: sqlite3.Connection, wanted: StoredRange, zone: tzinfo, credit: Decimal
) -> Iterator[Activity]:
    """The movements of shares, and those of cash in the first currency. This blocks.

    `credit` is the part of the account's initial cash that is reported as a loan.
    """
    for row in account_activity.movements(db, wanted):
        if row.what not in _MOVEMENT_TYPES:  # A busted fill is left out instead.
            continue
        cash_type, shares_type = _MOVEMENT_TYPES[row.what]
        amount, subject = write_decimal(row.amount_e4, _E4), row.symbol or "cash"
        if credit and _includes_loan(db, wanted.account_id, row, credit):
            amount = queries.plain(Decimal(amount) - credit)
        details: JsonObject = {"activity_type": cash_type, "net_amount": amount}
        if row.per_share is not None:
            details |= _payment_details(row)
        elif row.symbol:
            details = {
                "activity_type": shares_type,
                "net_amount": "0",
                "symbol": subject,
                "qty": amount,
            }
        details["description"] = f"{row.what.capitalize()} ({subject})"
        uuid = uuid_of(IdKind.MOVEMENT, row.log_index << _LINE_BITS | row.line)
        yield _non_trade(wanted.account_id, row.time_ns, uuid, details, zone)


def _includes_loan(
    db: sqlite3.Connection, account_id: int, row: MovementRow, credit: Decimal
) -> bool:
    """Whether this is the deposit that opened the account, half of which is the loan."""
    if (row.what, row.currency_id) != ("DEPOSIT", 1) or row.amount_e4 != 2 * credit * 10**_E4:
        return False
    return row.log_index == account_activity.first_cash_index(db, account_id)


def _payment_details(row: MovementRow) -> JsonObject:
    """`qty` is the position for a dividend, and the change of the position for a delisting."""
    assert row.position_e4 is not None
    assert row.per_share is not None
    is_dividend, position = row.what == "DIVIDEND", row.position_e4
    return {
        "symbol": row.symbol,
        "qty": write_decimal(position if is_dividend else -position, _E4),
        "per_share_amount": write_decimal(row.per_share, PER_SHARE_SCALE),
        "net_amount": write_decimal(row.amount_e4 if row.currency_id == 1 else 0, _E4),
    }


def _fill_activities(account_id: int, fill: _Fill, zone: tzinfo) -> Iterator[Activity]:
    time, number = write_time(fill.time_ns), execution_number(fill.exec_id)
    is_complete = fill.leaves_qty == "0"
    yield _activity(
        account_id,
        time,
        uuid_of(IdKind.EXECUTION, number),
        {
            "activity_type": "FILL",
            "transaction_time": in_microseconds(time),
            "type": "fill" if is_complete else "partial_fill",
            "order_id": fill.order_id,
            "order_status": "filled" if is_complete else "partially_filled",
            "symbol": fill.symbol,
            "side": "buy" if fill.side == "BUY" else "sell",
            "price": fill.price,
            "qty": fill.qty,
            "cum_qty": fill.cum_qty,
            "leaves_qty": fill.leaves_qty,
        },
    )
    if fee := Decimal(fill.fee):
        details: JsonObject = {
            "activity_type": "FEE",
            "net_amount": queries.plain(-fee),
            "symbol": fill.symbol,
            "description": f"Fee for {fill.qty} {fill.symbol} at {fill.price}",
        }
        yield _non_trade(account_id, fill.time_ns, uuid_of(IdKind.FEE, number), details, zone)


def _non_trade(
    account_id: int, time_ns: int, uuid: str, details: JsonObject, zone: tzinfo
) -> Activity:
    day = datetime.fromtimestamp(time_ns // NS, zone).date()
    common = {"date": day.isoformat(), "status": "executed"}
    return _activity(account_id, write_time(time_ns), uuid, details | common)


def _activity(account_id: int, time: str, uuid: str, details: JsonObject) -> Activity:
    milliseconds = "".join(filter(str.isdigit, time))[: len("yyyymmddHHMMSSmmm")]
    activity_id = f"{milliseconds}::{uuid}"
    row = {"id": activity_id, "account_id": account_uuid(account_id)} | details
    return Activity(activity_id, time, row)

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
from oms.gateways.api.account_history import AccountHistory
from oms.gateways.api.calls import JsonObject
from oms.gateways.api.names import Names
from oms.gateways.api.order_states import OrderStates
from oms.gateways.api.text import NS, write_decimal, write_time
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
from oms.history import payments
from oms.messages import words
from oms.messages.event_records import Event
from oms.messages.order import OrderState, read_standing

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

_FILLS: Final = """
SELECT f.*, e.time_ns, i.symbol, o.order_id, k.side, k.standing, (
  SELECT count(*) FROM event_rows AS r
  WHERE r.first_seq = f.first_seq AND r.event_seq > f.event_seq AND r.what = 'REPLACED'
) AS later_replaces
FROM (
  SELECT event_seq, place, first_seq, instrument_id, match_id, price_e4, quantity_e4, open_e4,
    fee_e4, sum(quantity_e4) OVER (PARTITION BY first_seq ORDER BY event_seq) AS cum_e4
  FROM fill_rows WHERE account_id = :account_id AND busted_seq IS NULL AND event_seq < :before_seq
) AS f JOIN entries AS e ON e.event_seq = f.event_seq - f.place
  JOIN instruments AS i ON i.instrument_id = f.instrument_id
  JOIN order_rows AS o ON o.first_seq = f.first_seq JOIN kinds AS k ON k.kind = o.kind
WHERE e.time_ns BETWEEN :first_ns AND :last_ns
ORDER BY :direction * f.event_seq
"""
# The two movements of a dividend or delisting are one row.
_MOVEMENTS: Final = f"""
SELECT m.log_index, m.line, m.time_ns, m.amount_e4, m.what, m.currency_id, i.symbol,
  {payments.PAID_POSITION_E4} AS position_e4, {payments.PER_SHARE_E6} AS per_share
FROM move_rows AS m {payments.JOIN_SHARES}
  LEFT JOIN instruments AS i ON i.instrument_id = coalesce(s.instrument_id, m.instrument_id)
WHERE m.account_id = :account_id AND m.time_ns BETWEEN :first_ns AND :last_ns
  AND iif(
    {payments.IS_PAYMENT}, m.currency_id = 1 OR (m.currency_id > 1 AND m.what = 'DELISTING'),
    m.currency_id <= 1
  )
ORDER BY :direction * m.log_index
"""  # noqa: S608 - The query contains no value.
_FIRST_CASH: Final = "SELECT min(log_index) FROM move_rows WHERE account_id = ? AND currency_id = 1"


class Activity(NamedTuple):
    """An activity. Activities are listed in the order of their IDs, which start with their time."""

    id: str
    time: str
    row: JsonObject


class StoredRange(NamedTuple):
    """Which rows to read from the reporting database."""

    account_id: int
    first_ns: int
    last_ns: int
    direction: int  # It is 1 for the oldest first, and -1 for the newest first.
    before_seq: int  # The gateway itself has the fills from this event on.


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
    for row in db.execute(_FILLS, wanted._asdict()):
        last_revision = read_note(read_standing(row["standing"]).order.note).revision
        described = _Fill(
            time_ns=row["time_ns"],
            exec_id=describe.exec_id(row["match_id"], _SIDE_CODES[row["side"]]),
            order_id=order_uuid(row["order_id"], max(last_revision - row["later_replaces"], 0)),
            symbol=row["symbol"],
            side=row["side"],
            price=write_decimal(row["price_e4"], _E4),
            qty=write_decimal(row["quantity_e4"], _E4),
            cum_qty=write_decimal(row["cum_e4"], _E4),
            leaves_qty=write_decimal(row["open_e4"], _E4),
            fee=write_decimal(row["fee_e4"], _E4),
        )
        yield from _fill_activities(wanted.account_id, described, zone)


def stored_movements(
    db: sqlite3.Connection, wanted: StoredRange, zone: tzinfo, credit: Decimal
) -> Iterator[Activity]:
    """The movements of shares, and those of cash in the first currency. This blocks.

    `credit` is the part of the account's initial cash that is reported as a loan.
    """
    for row in db.execute(_MOVEMENTS, wanted._asdict()):
        if row["what"] not in _MOVEMENT_TYPES:  # A busted fill is left out instead.
            continue
        cash_type, shares_type = _MOVEMENT_TYPES[row["what"]]
        amount, subject = write_decimal(row["amount_e4"], _E4), row["symbol"] or "cash"
        if credit and _includes_loan(db, wanted.account_id, row, credit):
            amount = queries.plain(Decimal(amount) - credit)
        details: JsonObject = {"activity_type": cash_type, "net_amount": amount}
        if row["per_share"] is not None:
            details |= _payment_details(row)
        elif row["symbol"]:
            details = {
                "activity_type": shares_type,
                "net_amount": "0",
                "symbol": subject,
                "qty": amount,
            }
        details["description"] = f"{row['what'].capitalize()} ({subject})"
        uuid = uuid_of(IdKind.MOVEMENT, row["log_index"] << _LINE_BITS | row["line"])
        yield _non_trade(wanted.account_id, row["time_ns"], uuid, details, zone)


def _includes_loan(
    db: sqlite3.Connection, account_id: int, row: sqlite3.Row, credit: Decimal
) -> bool:
    """Whether this is the deposit that opened the account, half of which is the loan."""
    if (row["what"], row["currency_id"], row["amount_e4"]) != ("DEPOSIT", 1, 2 * credit * 10**_E4):
        return False
    return bool(row["log_index"] == db.execute(_FIRST_CASH, (account_id,)).fetchone()[0])


def _payment_details(row: sqlite3.Row) -> JsonObject:
    """`qty` is the position for a dividend, and the change of the position for a delisting."""
    is_dividend, position = row["what"] == "DIVIDEND", row["position_e4"]
    return {
        "symbol": row["symbol"],
        "qty": write_decimal(position if is_dividend else -position, _E4),
        "per_share_amount": write_decimal(row["per_share"], PER_SHARE_SCALE),
        "net_amount": write_decimal(row["amount_e4"] if row["currency_id"] == 1 else 0, _E4),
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

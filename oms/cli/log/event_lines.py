"""Formats an event with names and decimals: as a line of text, an object, or a row.

Called by `events.py`. Pure. Promises: prices and quantities are exact decimals of the instrument;
texts of clients and administrators have no effect in a terminal or a spreadsheet.
"""

from collections.abc import Mapping
from functools import lru_cache
from typing import Final, NamedTuple

import msgspec

from oms.bounds import PER_SHARE_SCALE
from oms.history.safe_text import inert, plain, utc_text
from oms.messages import views, words
from oms.messages.corporate_actions import action_at, payment_at
from oms.messages.decimals import SCALE, decimal_text, price_text, quantity_text, to_text
from oms.messages.enums import CommandKind, EventFlag, EventKind, LaterKind, OrdType
from oms.messages.event_records import KEY_REPEATED
from oms.messages.links import membership_at
from oms.messages.order import REFUSALS, happened, read_event
from oms.messages.records import field_at
from oms.messages.refusals import refusal_at
from oms.messages.sent_quantity import sent_quantity
from oms.messages.trips import is_canceled_by_limit, trip_at
from oms.messages.words import Words

_K = EventKind
ORDERS: Final = {
    kind: word.lower().replace("_", " ") for kind, word in words.ORDER_EVENTS.items()
} | {int(_K.TRADE_BUSTED): "busted"}
WORDS: Final[dict[int, str]] = ORDERS | {
    _K.MASS_CANCEL_ACCEPTED: "mass cancel",
    _K.ENTRY_DISABLED: "entry off",
    _K.ENTRY_ENABLED: "entry on",
    _K.SESSION_LOGGED_IN: "logged in",
    _K.SESSION_LOGGED_OUT: "logged out",
    _K.LOGON_REJECTED: "logon rejected",
    _K.ADMIN_APPLIED: "applied",
    _K.ADMIN_REJECTED: "refused",
    _K.PHASE_CHANGED: "phase",
    _K.DAY_STARTED: "day started",
    _K.DAY_ENDED: "day ended",
    _K.RESTORED: "restored",
    _K.ACCOUNT_TRIPPED: "tripped",
    _K.CORPORATE_ACTION: "action",
    _K.PAYMENT: "payment",
}
FILLS: Final = frozenset((_K.ORDER_EXECUTED, _K.TRADE_BUSTED))
_ADMIN: Final = frozenset((_K.ADMIN_APPLIED, _K.ADMIN_REJECTED))
_CORPORATE: Final = frozenset((_K.CORPORATE_ACTION, _K.PAYMENT))
_CORPORATE_WORDS: Final = frozenset(WORDS[kind] for kind in _CORPORATE)
_DAYS: Final = frozenset((_K.DAY_STARTED, _K.DAY_ENDED))
_REASONS: Final[dict[int, Words]] = {
    _K.ORDER_CANCELED: words.CANCELS,
    _K.ORDER_EXECUTED: words.LIQUIDITIES,
    _K.ORDER_REJECTED: words.REFUSALS,
    _K.CANCEL_REJECTED: words.REFUSALS,
    _K.ORDER_RESTATED: words.RESTATEMENTS,
    _K.ADMIN_REJECTED: words.REFUSALS,
    _K.PHASE_CHANGED: words.PHASES,
}
_COMMANDS: Final = Words(CommandKind, LaterKind)
_DORMANT: Final = int(EventFlag.DORMANT)
_BLANKS: Final = "\0 "
_WRITTEN: Final = frozenset(("user", "account", "symbol", "client_order_id"))  # by somebody


class EventLine(msgspec.Struct, frozen=True, omit_defaults=True):
    """An event as an object, without empty fields."""

    event: int
    time: str
    what: str
    user: str = ""
    account: str = ""
    symbol: str = ""
    side: str = ""
    quantity: str = ""
    price: str = ""  # decimal, or `market`
    open_quantity: str = ""  # of the order after the event
    match_id: int = 0
    fee: str = ""
    reason: str = ""
    order: int = 0  # UserRefNum
    client_order_id: str = ""
    explanation: str = ""  # of a refused request: a sentence with the figures
    link_id: int = 0
    link_role: str = ""
    dormant: bool = False  # The order is open, but waits for its link's entry or its auction.
    limit: str = ""  # The reject reason of the limit that has canceled or reduced the order.


class LogNames(NamedTuple):
    """The names of users, accounts and instruments by number."""

    users: Mapping[int, str]  # by session
    accounts: Mapping[int, str]
    symbols: Mapping[int, str]

    @classmethod
    def of(cls, directory: views.Directory) -> "LogNames":
        users = {user.user_id: user.name.strip(_BLANKS) for user in directory.users}
        return cls(
            {item.session_id: users[item.user_id] for item in directory.sessions},
            {item.account_id: item.firm.strip(_BLANKS) for item in directory.accounts},
            {item.instrument_id: item.symbol.strip(_BLANKS) for item in directory.instruments},
        )


def event_line(data: bytes, offset: int, directory: LogNames, scale: int) -> EventLine:
    """The event at `offset`. `scale`: decimals of its instrument's quantities at that time."""
    event, name = read_event(data, offset)
    kind = event.kind
    names = (
        directory.users.get(event.session_id, ""),
        directory.accounts.get(event.account_id, ""),
        directory.symbols.get(event.instrument_id, ""),
    )
    time = utc_text(event.timestamp_ns)
    if kind == _K.ACCOUNT_TRIPPED:
        trip = trip_at(data, offset)
        return EventLine(
            event.event_seq, time, WORDS[kind], *names, reason="DAY_LIMIT", explanation=trip.text
        )
    if kind in _CORPORATE:
        line = EventLine(event.event_seq, time, WORDS[kind], *names, reason=_COMMANDS[event.reason])
        return _with_amounts(line, data, offset, scale)
    if kind not in ORDERS:
        return EventLine(
            event.event_seq,
            time,
            WORDS[kind],
            *names,
            reason=_reason(kind, event.reason, event.qty, event.order_id),
            explanation=field_at(event.qty, event.bad_field) if kind == _K.ADMIN_REJECTED else "",
        )
    has_qty = kind != _K.CANCEL_REJECTED
    leaves, client_order_id = event.leaves_qty, ""
    if kind != _K.ORDER_EXECUTED or name is not None:  # most events say all of it themselves
        order = happened(data, offset).order
        leaves, client_order_id = order.leaves, order.client_order_id
    price = _price(event.price, scale) if event.price else ""  # of a cancel: it was at market
    if event.ord_type == OrdType.MARKET:
        price = "market"
    explained, link = "", membership_at(data, offset)
    if kind in REFUSALS or is_canceled_by_limit(event):
        explained = refusal_at(data, offset, (SCALE - scale, scale)).text
    return EventLine(
        event.event_seq,
        time,
        WORDS[kind],
        *names,
        side=words.SIDES[event.side] if event.side else "",
        quantity=(sent_quantity(data, offset) or _quantity(event.qty, scale)) if has_qty else "",
        price=price if has_qty else "",
        open_quantity=_quantity(leaves, scale) if has_qty else "",
        match_id=event.match_id if kind in FILLS else 0,
        fee=to_text(event.fee).replace(",", "") if kind in FILLS and event.fee else "",
        reason=_reason(kind, event.reason),
        order=event.user_ref_num,
        client_order_id=client_order_id,
        explanation=explained,
        limit=words.EXACT_REFUSALS[event.reject_reason] if is_canceled_by_limit(event) else "",
        link_id=link.link_id,
        link_role=link.role,
        dormant=bool(leaves and event.flags & _DORMANT),
    )


def _with_amounts(line: EventLine, data: bytes, offset: int, scale: int) -> EventLine:
    """Add the amount per share as the price, and a payment's position as the quantity."""
    if data[offset] == _K.CORPORATE_ACTION:
        action = action_at(data, offset)
        per_share, quantity, explanation = action.per_share, "", f"key {action.payment_key}"
    else:
        paid = payment_at(data, offset)
        per_share, quantity = paid.per_share, _quantity(paid.position, scale)
        verb = "paid" if paid.position < 0 else "received"
        explanation = f"{verb} {decimal_text(abs(paid.payment), SCALE, 2)}"
    price = decimal_text(per_share, PER_SHARE_SCALE, 2)
    return msgspec.structs.replace(line, quantity=quantity, price=price, explanation=explanation)


def text_line(line: EventLine, time_of_day: str) -> str:
    """The event as a line of 80 columns, if its numbers are not unusually long."""
    order = ""
    is_corporate = line.what in _CORPORATE_WORDS
    if line.quantity or is_corporate:
        order = f"{line.side:4} {line.quantity:>8} {line.symbol:8} {line.price:>10}"
    elif line.symbol:
        order = f"{'':13} {line.symbol:8}"
    end = f"match {line.match_id}" if line.match_id else line.reason
    if line.what == WORDS[_K.ADMIN_REJECTED]:
        end += f" {line.explanation}"  # the wrong field
    elif is_corporate:
        end += f" {line.explanation}"
    elif line.what == WORDS[_K.ACCOUNT_TRIPPED]:
        end += f" {line.explanation.rpartition(': ')[2]}"  # the figures
    elif line.limit:
        end += f" {line.limit}"
    if line.link_id:
        end = f"{end} link {line.link_id}".lstrip()
    if line.dormant:
        end = f"{end} dormant".lstrip()
    owner = f"{line.user:6} {line.account:4}"
    return plain(f"{time_of_day} {owner} {line.what:9} {order} {end}".rstrip())


def row(line: EventLine) -> list[object]:
    return [
        inert(cell) if name in _WRITTEN else cell or ""
        for name, cell in zip(line.__struct_fields__, msgspec.structs.astuple(line), strict=True)
    ]


@lru_cache(maxsize=4_096)
def _reason(kind: int, reason: int, command: int = 0, date: int = 0) -> str:
    if kind in _DAYS:
        return str(date)
    if kind == _K.RESTORED:
        return f"history {date}"
    said = [_COMMANDS[command]] if kind in _ADMIN else []
    if kind in _REASONS:
        said.append(_REASONS[kind][reason])
    elif kind == _K.ADMIN_APPLIED and reason == KEY_REPEATED:
        said.append("KEY_REPEATED")
    return " ".join(said)


@lru_cache(maxsize=65_536)
def _price(price: int, scale: int) -> str:
    return price_text(price, scale).replace(",", "")


@lru_cache(maxsize=65_536)
def _quantity(quantity: int, scale: int) -> str:
    return quantity_text(quantity, scale).replace(",", "")

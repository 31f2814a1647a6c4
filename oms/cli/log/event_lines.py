"""Formats an event with names and decimals: as a line of text, an object, or a row.

Called by `events.py`. Pure. Promises: prices and quantities are exact decimals of the instrument;
texts of clients and administrators have no effect in a terminal or a spreadsheet.
"""

from collections.abc import Mapping
from functools import lru_cache
from typing import Final, NamedTuple

import msgspec

from oms.bounds import PER_SHARE_SCALE
from oms.messages import views, words
from oms.messages.corporate_actions import action_at, payment_at
from oms.messages.decimals import SCALE, decimal_text, price_text, quantity_text
from oms.messages.enums import CommandKind, EventFlag, EventKind, LaterKind, OrdType
from oms.messages.event_records import KEY_REPEATED, Event, unpack_event
from oms.messages.links import membership_at
from oms.messages.order import REFUSALS, order_after, read_event
from oms.messages.records import field_at
from oms.messages.refusals import refusal_at
from oms.messages.sent_quantity import sent_quantity
from oms.messages.trips import is_canceled_by_limit, trip_at
from oms.messages.words import Words
from oms.venue.history.safe_text import inert, plain, utc_text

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
_CANCEL_REJECTED: Final = int(_K.CANCEL_REJECTED)
_EXECUTED: Final = int(_K.ORDER_EXECUTED)
_MARKET: Final = int(OrdType.MARKET)
_REFUSED_WORD: Final = WORDS[_K.ADMIN_REJECTED]
_TRIPPED_WORD: Final = WORDS[_K.ACCOUNT_TRIPPED]


class EventLine(msgspec.Struct, gc=False, omit_defaults=True):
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


# These are the places of the fields whose text a user has written.
_WRITTEN: Final = tuple(
    map(EventLine.__struct_fields__.index, ("user", "account", "symbol", "client_order_id"))
)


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


def event_line(
    data: bytes, offset: int, directory: LogNames, scale: int, *, is_for_text: bool = False
) -> EventLine:
    """The event at `offset`. `scale`: decimals of its instrument's quantities at that time.

    `is_for_text` permits a line without `open_quantity` and `client_order_id`. They take the most
    time, and `text_line` does not show them.
    """
    event = unpack_event(data, offset)
    kind = event.kind
    line = EventLine(
        event.event_seq,
        utc_text(event.timestamp_ns),
        WORDS[kind],
        directory.users.get(event.session_id, ""),
        directory.accounts.get(event.account_id, ""),
        directory.symbols.get(event.instrument_id, ""),
    )
    if kind in ORDERS:
        _add_order(line, event, data, offset, scale)
        if not is_for_text or event.flags & _DORMANT:
            _add_state(line, event, data, offset, scale)
    elif kind == _K.ACCOUNT_TRIPPED:
        line.reason, line.explanation = "DAY_LIMIT", trip_at(data, offset).text
    elif kind in _CORPORATE:
        line.reason = _COMMANDS[event.reason]
        _add_amounts(line, data, offset, scale)
    else:
        line.reason = _reason(kind, event.reason, event.qty, event.order_id)
        if kind == _K.ADMIN_REJECTED:
            line.explanation = field_at(event.qty, event.bad_field)
    return line


def _add_order(line: EventLine, event: Event, data: bytes, offset: int, scale: int) -> None:
    kind = event.kind
    line.reason, line.order = _reason(kind, event.reason), event.user_ref_num
    if event.side:
        line.side = words.SIDES[event.side]
    if kind != _CANCEL_REJECTED:
        line.quantity = _quantity(event.qty, scale)
        if event.ord_type == _MARKET:
            line.price = "market"
        elif event.price:  # The cancel of a market order has none.
            line.price = _price(event.price, scale)
    if kind in FILLS:
        line.match_id = event.match_id
        line.fee = _money(fee) if (fee := event.fee) else ""
    elif kind in REFUSALS:
        line.quantity = sent_quantity(data, offset) or line.quantity
    elif event.reject_reason and is_canceled_by_limit(event):
        line.limit = words.EXACT_REFUSALS[event.reject_reason]
    if line.limit or kind in REFUSALS:
        line.explanation = refusal_at(data, offset, (SCALE - scale, scale)).text
    if (link := membership_at(data, offset)).bits:
        line.link_id, line.link_role = link.link_id, link.role


def _add_state(line: EventLine, event: Event, data: bytes, offset: int, scale: int) -> None:
    """Add the state of the order after the event."""
    leaves = event.leaves_qty
    is_unnamed_fill = event.kind in FILLS and read_event(data, offset)[1] is None
    if is_unnamed_fill and event.kind != _EXECUTED:
        return  # The bust of an OUCH order has no open quantity.
    if not is_unnamed_fill:
        order = order_after(event, data, offset)
        leaves, line.client_order_id = order.leaves, order.client_order_id
    if event.kind != _CANCEL_REJECTED:
        line.open_quantity = _quantity(leaves, scale)
    line.dormant = bool(leaves and event.flags & _DORMANT)


def _add_amounts(line: EventLine, data: bytes, offset: int, scale: int) -> None:
    """Add the amount per share as the price, and a payment's position as the quantity."""
    if data[offset] == _K.CORPORATE_ACTION:
        action = action_at(data, offset)
        per_share, line.explanation = action.per_share, f"key {action.payment_key}"
    else:
        paid = payment_at(data, offset)
        per_share, line.quantity = paid.per_share, _quantity(paid.position, scale)
        verb = "paid" if paid.position < 0 else "received"
        line.explanation = f"{verb} {decimal_text(abs(paid.payment), SCALE, 2)}"
    line.price = decimal_text(per_share, PER_SHARE_SCALE, 2)


def text_line(line: EventLine, time_of_day: str) -> str:
    """The event as a line of 80 columns, if its numbers are not unusually long."""
    order = ""
    is_corporate = line.what in _CORPORATE_WORDS
    if line.quantity or is_corporate:
        order = f"{line.side.ljust(4)} {line.quantity.rjust(8)} {line.symbol.ljust(8)}"
        order = f"{order} {line.price.rjust(10)}"
    elif line.symbol:
        order = f"{'':13} {line.symbol:8}"
    end = f"match {line.match_id}" if line.match_id else line.reason
    if line.what == _REFUSED_WORD:
        end += f" {line.explanation}"  # the wrong field
    elif is_corporate:
        end += f" {line.explanation}"
    elif line.what == _TRIPPED_WORD:
        end += f" {line.explanation.rpartition(': ')[2]}"  # the figures
    elif line.limit:
        end += f" {line.limit}"
    if line.link_id:
        end = f"{end} link {line.link_id}".lstrip()
    if line.dormant:
        end = f"{end} dormant".lstrip()
    return plain(
        f"{time_of_day} {_head(line.user, line.account, line.what)} {order} {end}".rstrip()
    )


def row(line: EventLine) -> list[object]:
    cells = [cell or "" for cell in msgspec.structs.astuple(line)]
    for place in _WRITTEN:
        cells[place] = _inert(cells[place])
    return cells


_inert: Final = lru_cache(maxsize=4_096)(inert)


@lru_cache(maxsize=4_096)
def _head(user: str, account: str, what: str) -> str:
    return f"{user:6} {account:4} {what:9}"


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


@lru_cache(maxsize=65_536)
def _money(amount: int) -> str:
    return decimal_text(amount, SCALE, 2)

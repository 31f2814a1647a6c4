"""Compares the events and orders that HTTP clients received with the log.

Called by the witness, which replays the log. A channel's number is the position in its account's
events, so a message is compared with that event. An order in an answer must have had these values
at some time. No code of the gateway is used. Only the events of accounts in the histories are kept.
"""

from typing import Final

import msgspec

from oms.bounds import EVENT_BYTES
from oms.check.evidence import NEVER_NS, recorded
from oms.check.http_evidence import HttpEvidence, HttpStories, Message, Order, ReceivedEvent
from oms.check.link_rules import contradiction
from oms.check.real_time import RealTime
from oms.check.verdict import Kind, Verdict
from oms.messages.enums import EventKind, OrdStatus, OrdType, Protocol
from oms.messages.event_records import OrderName, names_at, pick
from oms.messages.views import Directory
from oms.wire.fix_values import write_decimal

_K = EventKind
_HEAD: Final = pick("session_id", "topic_seq", "account_id")
_ORDER: Final = pick("side", "instrument_id", "order_id", "price", "qty", "match_id")
_ENTERS: Final = frozenset((_K.ORDER_ACCEPTED, _K.ORDER_REPLACED))
_TRADES: Final = frozenset((_K.ORDER_EXECUTED, _K.TRADE_BUSTED))
_REFUSALS: Final = frozenset((_K.ORDER_REJECTED, _K.CANCEL_REJECTED))
_OF_ACCOUNTS: Final = _ENTERS | _TRADES | _REFUSALS | {_K.ORDER_CANCELED, _K.ORDER_RESTATED}
_WITHOUT_PRICE: Final = frozenset(
    (OrdType.MARKET, OrdType.MARKET_TO_LIMIT, OrdType.STOP, OrdType.TRAILING_STOP)
)
_MADE_UP: Final = "made-"  # prefix of ids that the gateway makes


class _User(msgspec.Struct):
    """A user that is in the histories and in the log."""

    evidence: HttpEvidence
    today: set[str] = set()  # client order ids entered today
    entered: dict[str, str] = {}  # order_id by client order id, of all days


class HttpWitness:
    """The comparison during one pass over a log."""

    def __init__(self, stories: HttpStories, verdict: Verdict, real_time: RealTime) -> None:
        self._stories = stories
        self._verdict = verdict
        self._real_time = real_time
        self._users: dict[int, _User] = {}  # by session_id
        self._known: dict[str, int] = {}  # session_id by user
        self._accounts: dict[int, str] = {}  # with a channel in the histories
        self._made: dict[str, int] = dict.fromkeys(stories.accounts, 0)  # number of events so far
        self._stood: set[Order] = set()
        self._called: dict[str, str] = {}  # client order id by order_id
        self._scales: dict[int, tuple[int, int]] = {}
        self._date = 0

    def learn_names(self, directory: Directory) -> None:
        if not self._stories.users:
            return
        self._scales = {
            view.instrument_id: (view.price_scale, view.quantity_scale)
            for view in directory.instruments
        }
        for account in directory.accounts:
            for name in (account.name.strip(), account.firm.strip()):
                if name in self._stories.accounts:
                    self._accounts[account.account_id] = name
        users = self._stories.users
        for session_id, evidence in recorded(directory, Protocol.HTTP, users, self._known):
            self._users[session_id] = _User(evidence)
        if directory.trading_date != self._date:
            self._date = directory.trading_date
            for user in self._users.values():
                user.today.clear()

    def hear(self, events: bytes) -> None:
        if self._users:
            for offset in range(0, len(events), EVENT_BYTES):
                if events[offset] in _OF_ACCOUNTS:
                    self._take(events, offset)

    def conclude(self) -> None:
        for name in sorted(self._stories.users.keys() - self._known):
            self._stories.note(Kind.CONTRADICTED, name, "the log has no such user")
        for account, events in sorted(self._stories.accounts.items()):
            beyond = [number for number in events if number > self._made[account]]
            if beyond:
                text = f"event {min(beyond)} of {account} is not in the log"
                self._stories.note(Kind.LOST, account, text, len(beyond))
        for user in self._users.values():
            self._conclude_user(user)

    def _take(self, events: bytes, offset: int) -> None:
        session_id, number, account_id = _HEAD.unpack_from(events, offset)
        user, account = self._users.get(session_id), self._accounts.get(account_id, "")
        if not number or (user is None and not account):
            return
        own, _ = names_at(events, offset)
        made = self._said(events, offset, own)
        told_ns = NEVER_NS
        if made.order is not None:
            name = made.order.client_order_id or ""
            is_new = self._called.get(made.order.order_id) != name
            self._called[made.order.order_id] = name
            self._stood.add(made.order)
            if user is not None and is_new and events[offset] in _ENTERS:
                told_ns = self._note_entered(user, name, made.order.order_id)
                sent = user.evidence.sent_as_linked.get(name, ())
                is_entry = events[offset] == _K.ORDER_ACCEPTED and user.evidence.is_complete
                if is_entry and (text := contradiction(sent, events, offset)):
                    self._stories.note(
                        Kind.CONTRADICTED, user.evidence.user, f"order {name} {text}"
                    )
        if account:
            self._made[account] = number
            told = self._stories.accounts[account].get(number)
            if told is not None:
                told_ns = min(told_ns, told.told_ns)
                self._compare(account, told, made)
        self._real_time.note_told(told_ns, account, number)

    def _said(self, events: bytes, offset: int, own: OrderName | None) -> Message:
        """The expected message about an event; without an order it is not compared."""
        kind = EventKind(events[offset])
        side, instrument_id, order_id, price, qty, match_id = _ORDER.unpack_from(events, offset)
        price_scale, quantity_scale = self._scales.get(instrument_id, (4, 0))

        def quantity(units: int) -> str:
            return write_decimal(units, quantity_scale).decode()

        def money(units: int) -> str:
            return write_decimal(units, price_scale).decode()

        order = None
        if own is not None and kind not in _REFUSALS:
            has_price = own.price and own.ord_type not in _WITHOUT_PRICE
            order = Order(
                order_id=str(order_id),
                client_order_id=own.client_order_id.decode("latin-1"),
                ord_status=OrdStatus(own.ord_status).name,
                cum_qty=quantity(own.traded),
                order_qty=quantity(own.order_qty),
                price=money(own.price) if has_price else None,
            )
        is_trade = kind in _TRADES
        return Message(
            type="event",
            event=kind.name.removeprefix("ORDER_"),
            exec_id=f"{match_id}-{side}" if is_trade else "",
            last_qty=quantity(qty) if is_trade else None,
            last_price=money(price) if is_trade else None,
            order=order,
        )

    def _compare(self, account: str, told: ReceivedEvent, made: Message) -> None:
        said = told.message
        is_same = said.event == made.event
        is_same = is_same and (made.order is None or said.order == made.order)
        if made.exec_id:  # only of trades: others count events, of which this replay makes fewer
            is_same = is_same and said.exec_id == made.exec_id
            is_same = is_same and said.last_qty == made.last_qty
            is_same = is_same and said.last_price == made.last_price
        if not is_same:
            text = f"event {said.seq} differs from the log: {told.text.decode()}"
            self._stories.note(Kind.LOST, account, text)

    def _note_entered(self, user: _User, name: str, order_id: str) -> int:
        """The log has a new order or replace. Returns when its client received the acceptance."""
        evidence = user.evidence
        if name in user.today:
            self._stories.note(Kind.DUPLICATED, evidence.user, f"order {name} was entered twice")
        user.today.add(name)
        user.entered[name] = order_id
        sent_ns = evidence.sent.get(name)
        if sent_ns is not None:
            self._real_time.note_sent(sent_ns, "order", name, evidence.user)
        elif evidence.is_complete and not name.startswith(_MADE_UP):
            text = f"order {name} is in the log, but no client sent it"
            self._stories.note(Kind.INVENTED, evidence.user, text)
        return evidence.accepted.get(name, NEVER_NS)

    def _conclude_user(self, user: _User) -> None:
        evidence = user.evidence
        for name, order_id in evidence.shown.items():
            if user.entered.get(name) != order_id:
                text = f"order {name} was accepted as {order_id}, but the log has no such order"
                self._stories.note(Kind.LOST, evidence.user, text)
        for name in sorted(evidence.refused & user.entered.keys() - evidence.accepted.keys()):
            text = f"order {name} was rejected, but is in the log"
            self._stories.note(Kind.CONTRADICTED, evidence.user, text)
        for order in evidence.orders:
            if order not in self._stood:
                text = f"an order was reported in a state that it never had: {order}"
                self._stories.note(Kind.LOST, evidence.user, text)
        waiting = evidence.sent.keys() - evidence.accepted.keys() - evidence.refused
        self._verdict.unanswered += len(waiting)
        self._verdict.unknown_resolved += len(waiting & user.entered.keys())

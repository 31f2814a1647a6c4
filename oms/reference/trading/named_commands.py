"""Commands with a client order id: finds the asker and the order that is meant, and answers
repeats.

Called by the engine after such a command was admitted. The asker is the session whose request it
is; a gateway's own session sends for others. Promises: each command has exactly one answer in the
asker's stream, and a repeated request changes nothing. Orders are handled like those of commands
without such an id.

The first that applies decides: the asker's rights; queries and mass cancels, whose own id is only
echoed; a malformed id; a known id (a repeated request may be answered by its order's state, any
other is refused); a late request, checked only here, because a repeat of one that was in time is
answered; room for another id, without which a cancel is applied but its id is not stored. Then the
request is applied as without an id. A repeated cancel key (cancel_keys.py) is rejected right after
the check of the asker's rights.

Each event of an order with an id comes after ORDER_NAME: the present id, and the order's sums after
the event. An answer has the request's own id first, then the order's. Text to echo follows; a
repeated request may have another text.
"""

import functools
from typing import NamedTuple

from msgspec.structs import replace

from oms.bounds import PRICE_MAX
from oms.messages.enums import (
    UNCHANGED_FIELDS,
    CommandKind,
    Entitlement,
    EventKind,
    NameOption,
    NameRole,
    OrdStatus,
    Policy,
    Protocol,
    StatusFlag,
)
from oms.messages.event_records import Figures
from oms.messages.reasons import NameReject, RejectReason
from oms.messages.rule_versions import (
    RULES_ALWAYS_CANCEL,
    RULES_FREE_IDS,
    RULES_GATEWAY_LISTS,
    RULES_PENDING_IDS,
    RULES_REUSED_IDS,
)
from oms.messages.signed import CLIENT_ORDER_ID_BYTES_MAX
from oms.reference import hashing
from oms.reference.checks import numbering
from oms.reference.checks.refusals import full_table_of_ids
from oms.reference.client_order_ids import NO_NAME, Key, Name, NewName
from oms.reference.codes import ASKS_FOR_OTHERS
from oms.reference.events import list_ids
from oms.reference.events.draft import asked_by
from oms.reference.events.first_orders import FirstOrderRecord, first_order
from oms.reference.events.order_events import Events
from oms.reference.events.order_readers import may_follow_id
from oms.reference.order import Order, OrderSummary
from oms.reference.records import NOTHING_MEANT, OrderName, OrderRecord, read_name
from oms.reference.state.state import Session, Venue
from oms.reference.trading import cancel_keys, changes, expire_dates, mass_cancel, matcher

_HAVE_NO_GATEWAY = frozenset((Protocol.OUCH, Protocol.ADMIN))
_VISIBLE = range(0x21, 0x7F)
_POLICIES = int(Policy.KEEPS_PRIORITY_ON_REDUCE | Policy.WHOLE_ACCOUNT)  # the others are OUCH's
_REPLACE_POLICIES = _POLICIES | int(UNCHANGED_FIELDS)
_ANY = int(~Entitlement(0))
_KEYS_KEPT = 4_096  # hashes of recently used ids
_ONLY_ECHO = (CommandKind.ORDER_STATUS_QUERY, CommandKind.NAMED_MASS_CANCEL)  # name no order anew
_CHANGES = (CommandKind.NAMED_REPLACE_ORDER, CommandKind.NAMED_CANCEL_ORDER)
_NEVER_WAS = OrderSummary()
_NO_ORDER = OrderSummary(status=0)  # a mass cancel is about no single order
_BODY = slice(4, 16)  # of a record's words
_NO_BODY = (0,) * 12
_REFUSE_REASON = 62  # offset in a record; set by the node, not by the client


class Names(NamedTuple):
    """The ORDER_NAME records before a named command. Shape: its own id; the order meant; that one's
    record; the text to echo.
    """

    own: OrderName
    meant: OrderName
    meant_record: bytes
    echo: bytes


def names_before(records: list[bytes]) -> Names | None:
    """Read the ids of a command from the records before it; None: without its own id it is void."""
    left = records.copy()
    own = _take_name(left, NameRole.OWN)
    if own is None:
        return None
    meant_record = left[-1] if left else b""
    meant = _take_name(left, NameRole.MEANT)
    parts = _take_name(left, NameRole.ECHO), _take_name(left, NameRole.ECHO_MORE)
    texts = [part.client_order_id if part else b"" for part in parts]
    echo = b"".join(text.ljust(CLIENT_ORDER_ID_BYTES_MAX, b"\0") for text in texts).rstrip(b"\0")
    return Names(own, meant or NOTHING_MEANT, meant_record if meant else b"", echo)


def _take_name(records: list[bytes], role: NameRole) -> OrderName | None:
    """Remove and return the last record, if it is an ORDER_NAME of that role."""
    name = read_name(records[-1], role) if records else None
    if name is not None:
        records.pop()
    return name


class Outcome(NamedTuple):
    """The outcome of a request. Shape: why it was refused (or 0); the order concerned."""

    reason: int
    order_id: int


def perform(
    venue: Venue, events: Events, session: Session, names: Names, record: OrderRecord, data: bytes
) -> None:
    """Handle an admitted named command, with ANSWERED for a session that asks for others."""
    first_event = venue.numbers.event_seq + 1
    session.hear(names.own.msg_seq)
    asker_id = names.own.asker_session_id
    is_own_list = _is_gateways_list(venue, session, record, asker_id)
    asker = session if is_own_list else asker_for(venue, session, asker_id)
    request = Request(venue, events, session, asker, names, record, data)
    outcome = request.decide() if asker else request.refuse(RejectReason.NOT_ENTITLED)
    answer_gateway(events, session, asker, outcome, first_event)


def answer_gateway(
    events: Events, session: Session, asker: Session | None, outcome: Outcome, first_event: int
) -> None:
    """Write ANSWERED, if a gateway's session has sent a request that it may send."""
    if asker is None or not session.options & ASKS_FOR_OTHERS:
        return
    events.answer(
        EventKind.ANSWERED, session, reason=outcome.reason, order_id=outcome.order_id,
        price=first_event, qty=asker.session_id,
    )  # fmt: skip


def asker_for(venue: Venue, session: Session, asker_session_id: int) -> Session | None:
    """The session for which this one asks; None: it may not ask for that one."""
    if not session.options & ASKS_FOR_OTHERS:
        return session if asker_session_id in (0, session.session_id) else None
    asker = venue.session(asker_session_id)
    if asker is None or asker.protocol in _HAVE_NO_GATEWAY:
        return None
    return None if asker.options & ASKS_FOR_OTHERS else asker


def _is_gateways_list(venue: Venue, session: Session, record: OrderRecord, asker_id: int) -> bool:
    """Whether a gateway's session asks for a list in its own name, which needs no permission."""
    return bool(
        asker_id == session.session_id
        and session.options & ASKS_FOR_OTHERS
        and record.kind == CommandKind.ORDER_STATUS_QUERY
        and record.policy & Policy.WHOLE_ACCOUNT
        and venue.numbers.rule_version >= RULES_GATEWAY_LISTS
    )


class Request:
    """A named command while it is handled."""

    def __init__(
        self, venue: Venue, events: Events, session: Session, asker: Session | None, names: Names,
        record: OrderRecord, data: bytes,
    ) -> None:  # fmt: skip
        """`session` has sent it for `asker`, which is None if it may not; `data`: its record."""
        self._is_for_another = asker is not None and bool(session.options & ASKS_FOR_OTHERS)
        self._asker = asker = asker or session
        self._venue, self._events, self._ids = venue, events, venue.client_order_ids
        self._owner = venue.users[asker.user_id - 1].names_of or asker.user_id
        self._own, self._echo, self._kind = names.own, names.echo, record.kind
        is_replace = record.kind == CommandKind.NAMED_REPLACE_ORDER
        self._expire_date = expire_dates.stated(venue, session, record)
        data = expire_dates.without_date(data, self._expire_date)
        self._record = replace(
            expire_dates.refused_if_past(venue, record, self._expire_date),
            policy=record.policy & (_REPLACE_POLICIES if is_replace else _POLICIES),
            session_id=asker.session_id,
            conn_epoch=0 if self._is_for_another else record.conn_epoch,
            client_seq=0 if self._is_for_another else record.client_seq,
            user_ref_num=0,
            orig_user_ref_num=0,
        )
        self._fingerprint = fingerprint_of(data, names.meant_record)
        self._cancel_key = cancel_keys.key_in(venue, names.meant)
        self._order: Order | None = None  # the order meant, if it is live
        is_of_many = self._kind == CommandKind.NAMED_MASS_CANCEL
        self._known = _NO_ORDER if is_of_many else _NEVER_WAS  # the state of the order meant
        self._meant_id = self._other_id = names.meant.client_order_id  # its older, its present
        self._stated_id = names.meant.order_id
        self._last: Name | None = None  # of an order that has ended
        self._root = 0  # This is the slot of the first ID of the order meant.
        self._is_in_force = True
        if not is_of_many:
            self._find(names.meant)

    def _find(self, meant: OrderName) -> None:
        """Find the order meant, if the asker has any right for its account."""
        order, known = None, _NEVER_WAS
        slot = self._slot_of(meant.client_order_id, or_yesterdays=True)
        # In the other protocols, a query for a rejected request returns that rejection.
        may_lead = self._asker.protocol == Protocol.FIX or self._kind in _CHANGES
        if slot and may_lead and self._ids.root_meant_by(slot):
            slot = self._ids.root_meant_by(slot)
            order, known = self._ids.order_of(slot), self._ids.summary(slot)
            # The ID of a rejected request leads to its order, but can never change that order.
            self._is_in_force = order is None or self._kind == CommandKind.ORDER_STATUS_QUERY
        elif slot:
            order, known = self._ids.order_of(slot), self._ids.summary(slot)
            is_any_good = meant.options & NameOption.ANY_NAME
            self._is_in_force = bool(is_any_good) or order is None or order.name_slot == slot
        elif not meant.client_order_id and meant.of_user_ref_num:
            order = self._venue.live.get((meant.of_session_id, meant.of_user_ref_num))
            if order is not None and order.known_id != meant.order_id:
                order = None
            known = order.summary() if order else _NEVER_WAS
        if known.account_id and not self._may(known.account_id, _ANY):
            return
        if slot and not may_follow_id(self._venue, user_id=self._asker.user_id, slot=slot):
            return
        is_refused = known.status == OrdStatus.REJECTED
        if is_refused and self._kind != CommandKind.ORDER_STATUS_QUERY:
            return  # the id of a refused request names no order
        self._order, self._known, self._last = order, known, self._ids.last(slot)
        if order is not None:
            self._other_id, self._root = order.client_order_id, self._ids.root_of(order)
        elif slot:
            self._root = self._ids.names[slot].root

    def _slot_of(self, client_order_id: bytes, *, or_yesterdays: bool = False) -> int:
        """The slot of a known id of the asker's; 0: it is not known."""
        if not client_order_id:
            return 0
        key, now = key_of(client_order_id), self._venue.now()
        or_yesterdays &= self._asker.protocol == Protocol.FIX
        return self._ids.find(self._owner, key, now, or_yesterdays=or_yesterdays)

    def _repeated_from_yesterday(self) -> int:
        """Return the slot of yesterday's request that this one repeats, or 0."""
        if not self._own.options & NameOption.ANSWERS_REPEAT:
            return 0
        slot = self._slot_of(self._own.client_order_id, or_yesterdays=True)
        is_new = self._kind == CommandKind.NAMED_NEW_ORDER
        if is_new and self._ids.has_other_units(slot, self._record.instrument_id):
            return slot
        if not slot or self._ids.names[slot].fingerprint != self._fingerprint:
            return 0
        # An equal cancel or replace is a new request if its order's ID has been reused.
        return slot if self._known.order_id in (0, self._ids.summary(slot).order_id) else 0

    def _may(self, account_id: int, rights: int) -> bool:
        """Whether the asker's user has one of these rights for an account."""
        return bool(self._venue.entitlements(self._asker.user_id, account_id) & rights)

    # ---- answers

    def _ask(
        self, order: Order | None = None, last: Name | None = None, *, is_refused: bool = False,
        first: FirstOrderRecord | None = None, is_attempt: bool = False,
    ) -> None:  # fmt: skip
        """Set the ids for the answer, which is the next event: the request's own, and the order's.
        `order`, `last`: whose text and terms an answer has that is no event of the order.
        `is_attempt` is true before a change, which can still be rejected.
        """
        plain_kind = self._kind - CommandKind.NAMED_NEW_ORDER + CommandKind.NEW_ORDER
        ids = self._own.client_order_id, self._other_id
        echo, asked = (order.echo, order.present_terms()) if order else (self._echo, b"")
        if order is None and last is not None:
            echo, asked = last.echo if last.repeats_echo else echo, last.asked
        if self._kind in _CHANGES and (is_refused or is_attempt):
            echo = list_ids.echo_of_rejection(self._venue, self._asker, self._root, echo)
        is_called_else = is_refused and not self._is_in_force and self._venue.repeats_terms
        self._events.ask(
            ids, self._known, echo=echo, asked=asked, plain_kind=plain_kind,
            called=self._meant_id if is_called_else else b"", order=order, first=first,
        )  # fmt: skip

    def refuse(
        self, reason: int, first: FirstOrderRecord | None = None, figures: Figures | None = None
    ) -> Outcome:
        if self._kind == CommandKind.ORDER_STATUS_QUERY:
            return self._report_state(OrderSummary(reason=reason))
        self._ask(is_refused=True, first=first)
        record, events = self._record, self._events
        if self._kind in (CommandKind.NAMED_NEW_ORDER, CommandKind.NAMED_MASS_CANCEL):
            events.order_rejected(record, reason, figures=figures)
        else:
            account_id = self._known.account_id
            events.cancel_rejected(record, reason, account_id=account_id, figures=figures)
        return Outcome(reason, self._known.order_id)

    def _report_state(
        self, summary: OrderSummary, order: Order | None = None, last: Name | None = None,
        flags: int = 0,
    ) -> Outcome:  # fmt: skip
        """Answer with the state of an order: `order` if live or just ended, else `last`."""
        self._known = summary
        is_refused = summary.status == OrdStatus.REJECTED
        self._ask(order, last, is_refused=is_refused and summary.reason > 0)
        self._events.order_status(
            summary, session_id=self._record.session_id, conn_epoch=self._record.conn_epoch,
            client_seq=self._record.client_seq, flags=flags,
        )  # fmt: skip
        return Outcome(summary.reason if is_refused else 0, summary.order_id)

    # ---- decisions

    def decide(self) -> Outcome:
        """Apply, repeat or refuse the request."""
        key = self._cancel_key
        if key is None:
            return self._decide_by_id()
        if reason := cancel_keys.why_repeated(self._venue, self._owner, key, self._own):
            return self.refuse(reason)
        outcome = self._decide_by_id()
        cancel_keys.keep(self._venue, self._owner, key, self._own, outcome.reason)
        return outcome

    def _decide_by_id(self) -> Outcome:
        own = self._own
        is_late = 0 < own.enter_before_ns < self._venue.numbers.last_timestamp
        if self._kind in _ONLY_ECHO:
            if is_late:
                return self.refuse(NameReject.TOO_LATE)
            is_query = self._kind == CommandKind.ORDER_STATUS_QUERY
            return self._answer_query() if is_query else self._mass_cancel()
        is_new = self._kind == CommandKind.NAMED_NEW_ORDER
        if not is_visible(own.client_order_id) or (is_new and not own.client_order_id):
            return self.refuse(NameReject.BAD_CLIENT_ORDER_ID)
        if own.client_order_id and self._venue.numbers.rule_version >= RULES_FREE_IDS:
            key, now = key_of(own.client_order_id), self._venue.now()
            self._ids.end_hold(self._owner, key, now, fingerprint=self._fingerprint)
        known = self._slot_of(own.client_order_id)
        if slot := known or self._repeated_from_yesterday():
            return self._repeated(slot, is_unclear=not known and may_be_todays(self._venue, own))
        if is_late:  # after the search: a repeat of a request that was in time is not late
            return self.refuse(NameReject.TOO_LATE)
        if not own.client_order_id:
            return self._change(NO_NAME._replace(echo=self._echo))
        return self._apply_with_new_id(is_new=is_new)

    def _apply_with_new_id(self, *, is_new: bool) -> Outcome:
        own = self._own
        assert self._venue.capacities is not None, "no session exists before genesis"
        ids_max, now = self._venue.capacities.client_order_ids_max, self._venue.now()
        if not self._ids.make_room(self._owner, ids_max, now):
            is_cancel = self._kind == CommandKind.NAMED_CANCEL_ORDER
            if is_cancel and self._venue.numbers.rule_version >= RULES_ALWAYS_CANCEL:
                return self._change(NO_NAME._replace(echo=self._echo))
            return self.refuse(RejectReason.CAPACITY, figures=full_table_of_ids(self._venue))
        slot = self._ids.add(
            self._owner, key_of(own.client_order_id), now, fingerprint=self._fingerprint,
            enter_before_ns=own.enter_before_ns,
        )  # fmt: skip
        name = NewName(slot, own.client_order_id, self._echo)
        outcome = self._new_order(name) if is_new else self._change(name)
        if outcome.reason:
            sent = as_sent(self._venue, self._asker, self._record, self._known, outcome.reason)
            self._ids.refuse(slot, sent)
            if not is_new and self._venue.numbers.rule_version >= RULES_PENDING_IDS:
                self._ids.names[slot].meant_root = self._root
            if is_new and self._venue.repeats_terms:
                asked = asked_by(self._record, self._record.expire_ns)
                self._ids.keep_refused(slot, asked, self._echo)
        return outcome

    def _repeated(self, slot: int, *, is_unclear: bool) -> Outcome:
        """Handle a known id: a certain repeat gets its order's state, any other is refused."""
        summary, name = self._ids.summary(slot), self._ids.names[slot]
        may_know = may_follow_id(self._venue, user_id=self._asker.user_id, slot=slot)
        is_same = name.fingerprint == self._fingerprint and may_know
        if is_unclear or not is_same or not self._own.options & NameOption.ANSWERS_REPEAT:
            first = None
            if self._kind == CommandKind.NAMED_NEW_ORDER:
                first = first_order(self._venue, user_id=self._asker.user_id, slot=slot)
            return self.refuse(NameReject.CLIENT_ORDER_ID_USED, first)
        order = self._ids.order_of(slot)
        if order is not None:
            self._other_id = order.client_order_id
        return self._report_state(summary, order, self._ids.last(slot), StatusFlag.REPEATED)

    def _answer_query(self) -> Outcome:
        if self._record.policy & Policy.WHOLE_ACCOUNT:
            client_order_id = self._own.client_order_id
            reason = mass_cancel.ask(self._venue, self._asker, self._record, client_order_id)
            return self.refuse(reason) if reason else Outcome(reason, 0)
        if self._known is _NEVER_WAS:
            return self.refuse(RejectReason.UNKNOWN_ID)
        return self._report_state(self._known, self._order, self._last)

    def _mass_cancel(self) -> Outcome:
        record = replace(self._record, user_ref_num=numbering.following(self._asker))
        is_whole = record.policy & Policy.WHOLE_ACCOUNT and record.account_id
        if self._is_for_another and not is_whole:
            return self.refuse(RejectReason.NOT_ENTITLED)
        if record.user_ref_num == 0:
            return self.refuse(RejectReason.CAPACITY)
        self._ask()
        reason = mass_cancel.mass_cancel(self._venue, self._events, self._asker, record)
        return Outcome(reason, 0)

    def _new_order(self, name: NewName) -> Outcome:
        record = replace(self._record, user_ref_num=numbering.following(self._asker))
        if record.user_ref_num == 0:
            return self.refuse(RejectReason.CAPACITY)
        self._ask()
        self._ids.names[name.slot].expire_date = self._expire_date
        reason = matcher.new_order(self._venue, self._events, self._asker, record, name=name)
        return Outcome(reason, 0 if reason else self._ids.summary(name.slot).order_id)

    def _change(self, name: NewName) -> Outcome:
        """Replace or cancel the order meant, whichever session entered it."""
        venue, events, order = self._venue, self._events, self._order
        is_replace = self._kind == CommandKind.NAMED_REPLACE_ORDER
        reason = self._why_not(order, is_replace=is_replace)
        if reason or order is None:
            return self.refuse(reason)
        session, root = venue.sessions[order.session_id - 1], self._ids.root_of(order)
        if is_replace:
            following = numbering.following(session)
            if following == 0:
                return self.refuse(RejectReason.CAPACITY)
            record = replace(
                self._record, user_ref_num=following, orig_user_ref_num=order.user_ref_num
            )
            self._ask(is_attempt=True)
            expires_ns = order.expires_ns
            reason = changes.replace_found(venue, events, self._asker, order, record, name=name)
            if not reason and (self._expire_date or order.expires_ns != expires_ns):
                self._ids.names[root].expire_date = self._expire_date
        else:
            record = replace(self._record, user_ref_num=order.user_ref_num)
            self._ask(is_attempt=True)
            reason = changes.cancel_found(venue, events, self._asker, order, record)
            if name.slot and not reason:
                self._ids.join(name.slot, root, order.summary())
        if session is not self._asker and not reason:
            self._report_state(order.summary(), order)
        return Outcome(reason, order.known_id)

    def _why_not(self, order: Order | None, *, is_replace: bool) -> int:
        """Why this request cannot change the order meant, or NONE."""
        if order is None or not self._is_in_force:
            return RejectReason.ORDER_NOT_CANCELABLE
        record = self._record
        rights = Entitlement.ENTER if is_replace else Entitlement.ENTER | Entitlement.CANCEL
        is_its_account = record.account_id in (0, order.account_id)
        if not is_its_account or not self._may(order.account_id, rights):
            return RejectReason.NOT_ENTITLED
        if record.instrument_id not in (0, order.instrument_id):
            return RejectReason.UNKNOWN_INSTRUMENT
        if record.side not in (0, order.side):
            return RejectReason.BAD_SIDE
        if self._venue.has_rules_9 and self._stated_id not in (0, order.known_id):
            return RejectReason.UNKNOWN_ID
        if self._venue.has_rules_9 and is_replace and record.capacity not in (0, order.capacity):
            return RejectReason.NOT_OFFERED
        return RejectReason.NOT_OFFERED if is_replace and not order.name_slot else RejectReason.NONE


def as_sent(
    venue: Venue, asker: Session, record: OrderRecord, known: OrderSummary, reason: int
) -> OrderSummary:
    """The state of a refused request, with what the asker may know."""
    may_know = venue.entitlements(asker.user_id, record.account_id)
    return OrderSummary(
        order_id=known.order_id,
        account_id=known.account_id or (record.account_id if may_know else 0),
        instrument_id=known.instrument_id or record.instrument_id,
        side=known.side or record.side,
        ord_type=record.ord_type,
        time_in_force=record.time_in_force,
        price=record.price if 0 <= record.price <= PRICE_MAX else 0,
        order_qty=record.order_qty,
        reason=reason,
    )


def may_be_todays(venue: Venue, own: OrderName) -> bool:
    """Whether a request that equals one of the previous day may nevertheless be a new request."""
    has_rule = venue.numbers.rule_version >= RULES_REUSED_IDS
    return has_rule and bool(own.options & NameOption.MAY_BE_TODAYS)


def is_visible(client_order_id: bytes) -> bool:
    return all(character in _VISIBLE for character in client_order_id)


def fingerprint_of(data: bytes, meant_record: bytes) -> int:
    """Hash a request's records. The result is the same when the request is repeated."""
    as_asked = data[:_REFUSE_REASON] + b"\0" + data[_REFUSE_REASON + 1 :]
    said, meant = hashing.words_of(as_asked), hashing.words_of(meant_record)[_BODY]
    return hash_of((1, 2, 3, 4), (said[0], *said[_BODY], *(meant or _NO_BODY)))


@functools.lru_cache(_KEYS_KEPT)
def key_of(client_order_id: bytes) -> Key:
    """Hash an id to 128 bits."""
    words = hashing.words_of(client_order_id.ljust(CLIENT_ORDER_ID_BYTES_MAX, b"\0"))
    return hash_of((1, 2, 3, 4), words), hash_of((5, 6, 7, 8), words)


def hash_of(lanes: tuple[int, ...], words: tuple[int, ...]) -> int:
    mixed = list(lanes)
    hashing.mix(mixed, words)
    return hashing.finish(mixed)

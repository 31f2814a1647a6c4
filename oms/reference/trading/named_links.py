"""Reads the records of a NEW_LINK (linked orders), and handles those with client order IDs.

The engine calls this module for NEW_LINK. The steps are those of named_commands.py, for all client
order IDs together. A request is a resend if every ID was already used by the same link, with the
same orders. The response is then the state of each order. In any other case, a known ID rejects the
whole link.
"""

from typing import NamedTuple

from msgspec.structs import replace

from oms.bounds import LINK_ORDERS_MAX
from oms.messages.enums import CommandKind, NameOption, NameRole, OrdStatus, Protocol, StatusFlag
from oms.messages.event_records import Figures
from oms.messages.links import HAS_ENTRY, PROTECTS, REDUCES
from oms.messages.reasons import NameReject, RejectReason
from oms.messages.rule_versions import RULES_FREE_IDS
from oms.reference.checks import numbering
from oms.reference.checks.link_checks import LinkRefusal
from oms.reference.checks.refusals import Refusal, full_table_of_ids
from oms.reference.client_order_ids import NewName
from oms.reference.events import first_orders
from oms.reference.events.draft import asked_by, with_link_bits
from oms.reference.events.order_events import Events
from oms.reference.order import OrderSummary
from oms.reference.records import OrderRecord, read, read_name
from oms.reference.state.state import Session, Venue
from oms.reference.trading import expire_dates, link_entry, named_commands
from oms.reference.trading.named_commands import Names, Outcome, key_of

_U32_MAX = 0xFFFF_FFFF
_POLICIES = HAS_ENTRY | REDUCES | PROTECTS


class Member(NamedTuple):
    """One order of a NEW_LINK: its decoded record, its bytes, and its client order ID records."""

    record: OrderRecord
    data: bytes
    names: Names | None


def members_before(commands: list[bytes], at: int) -> list[Member]:
    """Return the orders of the NEW_LINK command at `commands[at]`, in the order of the request.

    Either all of them have client order IDs, or none has.
    """
    members: list[Member] = []
    while at >= 0 and len(members) < LINK_ORDERS_MAX:
        record = read(commands[at])
        names, length = _names_before(commands, at)
        if not isinstance(record, OrderRecord):
            break
        if members:
            last = members[-1]
            is_same_request = (record.session_id, record.client_seq, names is None) == (
                last.record.session_id, last.record.client_seq, last.names is None,
            )  # fmt: skip
            if record.kind != CommandKind.LINK_MEMBER or not is_same_request:
                break
        members.insert(0, Member(record, commands[at], names))
        at -= length + 1
    return members


def _names_before(commands: list[bytes], at: int) -> tuple[Names | None, int]:
    """Return the client order ID and echo text of the order at `commands[at]`, or None.

    The second result is the number of records before the order that carry them.
    """
    length = 0
    for role in (NameRole.OWN, NameRole.ECHO, NameRole.ECHO_MORE):
        if at > length and read_name(commands[at - length - 1], role) is not None:
            length += 1
        elif length == 0:
            break
    return named_commands.names_before(commands[at - length : at]), length


def perform(venue: Venue, events: Events, session: Session, members: list[Member]) -> None:
    """Apply a NEW_LINK, which enters a group of linked orders, with or without client order IDs."""
    names = [member.names for member in members if member.names is not None]
    if not names:
        link_entry.new_link(venue, events, session, [member.record for member in members])
        return
    first_event, own = venue.numbers.event_seq + 1, names[-1].own
    session.hear(own.msg_seq)
    asker = named_commands.asker_for(venue, session, own.asker_session_id)
    request = _Request(venue, events, session, asker or session, members, names)
    outcome = request.decide() if asker else request.refuse(0, RejectReason.NOT_ENTITLED)
    named_commands.answer_gateway(events, session, asker, outcome, first_event)


class _Request:
    """Handles one request to enter a group of linked orders that have client order IDs."""

    def __init__(
        self, venue: Venue, events: Events, session: Session, asker: Session, members: list[Member],
        names: list[Names],
    ) -> None:  # fmt: skip
        self._venue, self._events, self._ids = venue, events, venue.client_order_ids
        self._asker, self._names, self._own = asker, names, names[-1].own
        self._texts = [name.own.client_order_id for name in names]
        self._owner = venue.users[asker.user_id - 1].names_of or asker.user_id
        last, is_own = members[-1].record, asker is session
        self._dates = [expire_dates.stated(venue, session, member.record) for member in members]
        self._records = [
            replace(
                expire_dates.refused_if_past(venue, member.record, date),
                policy=last.policy & _POLICIES, session_id=asker.session_id,
                conn_epoch=last.conn_epoch * is_own, client_seq=last.client_seq * is_own,
                user_ref_num=0, orig_user_ref_num=0,
            )
            for member, date in zip(members, self._dates, strict=True)
        ]  # fmt: skip
        # If the link is rejected, the table slot of each client order ID that was already in use,
        # or 0.
        self._used = [0] * len(members)
        words: list[int] = []
        for member, text, date in zip(members, self._texts, self._dates, strict=True):
            data = expire_dates.without_date(member.data, date)
            words += (named_commands.fingerprint_of(data, b""), *key_of(text))
        self._fingerprint = named_commands.hash_of((1, 2, 3, 4), tuple(words))

    def decide(self) -> Outcome:
        """Check the linked orders' ClOrdIDs, then enter the orders, answer a resend, or reject
        them.
        """
        for place, text in enumerate(self._texts):
            if not text or not named_commands.is_visible(text):
                return self.refuse(place, NameReject.BAD_CLIENT_ORDER_ID)
            if text in self._texts[:place]:
                return self.refuse(place, NameReject.CLIENT_ORDER_ID_USED)
        now, count = self._venue.now(), len(self._texts)
        if self._venue.numbers.rule_version >= RULES_FREE_IDS:
            for text in self._texts:
                self._ids.end_hold(self._owner, key_of(text), now, fingerprint=self._fingerprint)
        known = self._find_slots()
        slots = self._repeated_from_yesterday() or known
        if any(slots):
            is_unclear = not any(known) and named_commands.may_be_todays(self._venue, self._own)
            return self._repeated(slots, is_unclear=is_unclear)
        if 0 < self._own.enter_before_ns < now.timestamp_ns:
            return self.refuse(0, NameReject.TOO_LATE)
        assert self._venue.capacities is not None, "no session exists before genesis"
        ids_max, number = (
            self._venue.capacities.client_order_ids_max,
            numbering.following(self._asker),
        )
        if not self._ids.make_room(self._owner, ids_max, now, count):
            return self.refuse(0, RejectReason.CAPACITY, full_table_of_ids(self._venue))
        if not 0 < number <= _U32_MAX - count + 1:
            return self.refuse(0, RejectReason.CAPACITY)
        return self._enter(number)

    def _find_slots(self) -> list[int]:
        now = self._venue.now()
        return [self._ids.find(self._owner, key_of(text), now) for text in self._texts]

    def _repeated_from_yesterday(self) -> list[int]:
        """Return the ClOrdID slots of the linked orders that this FIX request resends, or [].

        The search includes the client order IDs of the previous trading day.
        """
        if (
            self._asker.protocol != Protocol.FIX
            or not self._own.options & NameOption.ANSWERS_REPEAT
        ):
            return []
        now, keys = self._venue.now(), map(key_of, self._texts)
        slots = [self._ids.find(self._owner, key, now, or_yesterdays=True) for key in keys]
        if self._ids.has_other_units(slots[0], self._records[0].instrument_id):
            return slots
        return slots if all(map(self._is_same, slots)) else []

    def refuse(self, place: int, reason: int, figures: Figures | None = None) -> Outcome:
        """Reject all linked orders because of order `place`, before their ClOrdIDs are stored."""
        if first_orders.are_reported(self._venue):
            self._used = self._used if any(self._used) else self._find_slots()
        refused = LinkRefusal(place, Refusal(reason, *figures or ()))
        link_entry.reject(self._events, self._records, refused, self._ask)
        return Outcome(reason, 0)

    def _ask(self, place: int) -> None:
        """Set the client order ID and echo text for the next event to those of order `place`.

        That event is the response to the link's order at index `place`.
        """
        user_id, echo = self._asker.user_id, self._names[place].echo
        first = first_orders.first_order(self._venue, user_id=user_id, slot=self._used[place])
        self._events.ask((self._texts[place],), OrderSummary(), echo=echo, first=first)

    def _enter(self, first_number: int) -> Outcome:
        venue, names = self._venue, []
        for text, said, date in zip(self._texts, self._names, self._dates, strict=True):
            slot = self._ids.add(
                self._owner, key_of(text), venue.now(), fingerprint=self._fingerprint,
                enter_before_ns=self._own.enter_before_ns,
            )  # fmt: skip
            self._ids.names[slot].expire_date = date
            names.append(NewName(slot, text, said.echo))
        records = [
            replace(record, user_ref_num=number)
            for number, record in enumerate(self._records, first_number)
        ]
        refused = link_entry.enter(venue, self._events, self._asker, records, names, self._ask)
        if refused is None:
            return Outcome(0, self._ids.summary(names[0].slot).order_id)
        for place, (name, record) in enumerate(zip(names, records, strict=True)):
            reason = refused.refusal.reason if place == refused.place else RejectReason.LINK_REFUSED
            sent = named_commands.as_sent(venue, self._asker, record, OrderSummary(), reason)
            asked = asked_by(record, record.expire_ns)
            self._ids.refuse(name.slot, sent)
            self._ids.keep_refused(
                name.slot, with_link_bits(asked, link_entry.bits_at(records, place)), name.echo
            )
        return Outcome(refused.refusal.reason, 0)

    def _repeated(self, slots: list[int], *, is_unclear: bool) -> Outcome:
        """Respond to linked orders of which at least one client order ID is already in use.

        A marked resend of the same request gets the state of each order. Any other request is
        rejected.
        """
        is_resend = self._own.options & NameOption.ANSWERS_REPEAT and not is_unclear
        if not is_resend or not all(map(self._is_same, slots)):
            self._used = slots
            first_known = next(place for place, slot in enumerate(slots) if slot)
            return self.refuse(first_known, NameReject.CLIENT_ORDER_ID_USED)
        summaries = [self._ids.summary(slot) for slot in slots]
        for place, slot in enumerate(slots):
            self._report_state(place, slot, summaries[place])
        reasons = [one.reason for one in summaries if one.status == OrdStatus.REJECTED]
        causes = [reason for reason in reasons if reason != RejectReason.LINK_REFUSED]
        return Outcome(causes[0] if causes else 0, summaries[0].order_id)

    def _is_same(self, slot: int) -> bool:
        if not slot or self._ids.names[slot].fingerprint != self._fingerprint:
            return False
        account_id = self._ids.summary(slot).account_id
        return not account_id or self._venue.entitlements(self._asker.user_id, account_id) != 0

    def _report_state(self, place: int, slot: int, summary: OrderSummary) -> None:
        order, last, record = self._ids.order_of(slot), self._ids.last(slot), self._records[place]
        ids, echo, asked = [self._texts[place]], self._names[place].echo, b""
        if order is not None:
            ids, echo, asked = [*ids, order.client_order_id], order.echo, order.present_terms()
        elif last is not None:
            echo, asked = last.echo if last.repeats_echo else echo, last.asked
        self._events.ask(ids, summary, echo=echo, asked=asked, order=order)
        self._events.order_status(
            summary, session_id=record.session_id, conn_epoch=record.conn_epoch,
            client_seq=record.client_seq, flags=StatusFlag.REPEATED,
        )  # fmt: skip

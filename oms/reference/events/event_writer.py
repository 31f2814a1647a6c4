"""Numbers event records, and writes client order ids and terms before them.

Called by `Events`, which fills in the fields. Promises: only this file assigns `event_seq`,
`out_seq` and `topic_seq`; an event of an order with a client order id comes right after that id,
and so does the answer to a request that has one.
"""

from collections.abc import Iterable
from typing import NamedTuple

from msgspec.structs import replace

from oms.messages.enums import CommandKind, EventKind, NameRole, SessionSetting
from oms.messages.event_records import (
    ORDER_NAME_EVENT,
    ORDER_SUMS_EVENT,
    ORDER_TERMS_EVENT,
    SESSION_MESSAGE_EVENT,
    Figures,
)
from oms.messages.links import Membership
from oms.messages.rule_versions import RULES_COMPLETE_REPORTS
from oms.messages.signed import CLIENT_ORDER_ID_BYTES_MAX
from oms.reference.client_order_ids import Name
from oms.reference.codes import HAS_NAME, HAS_TERMS, IS_DORMANT
from oms.reference.events import order_sums
from oms.reference.events.draft import Draft, link_bits_of
from oms.reference.events.first_orders import FirstOrderRecord
from oms.reference.order import Order, OrderSummary, OrderSums
from oms.reference.state.state import Session, Venue

_STREAM_KINDS = frozenset(
    (*range(EventKind.ORDER_ACCEPTED, EventKind.TRADE_BUSTED + 1), EventKind.ORDER_STATUS)
)
ACCOUNT_KINDS = frozenset(
    (
        *range(EventKind.ORDER_ACCEPTED, EventKind.CANCEL_REJECTED + 1),
        EventKind.ORDER_RESTATED,
        EventKind.TRADE_BUSTED,
    )
)
_PART_BYTES = CLIENT_ORDER_ID_BYTES_MAX  # of a text to echo, in each record
_LINK_ID_BYTES = 8  # They are the last ones of ORDER_TERMS.
_NOTHING = OrderSummary(status=0)
_ENTRIES = frozenset((EventKind.ORDER_ACCEPTED, EventKind.ORDER_REPLACED))
_INSTRUMENT_KINDS = frozenset(range(EventKind.TRADE, EventKind.TRADE_BUST + 1))


class Asked(NamedTuple):
    """A request with a client order id, which the next event answers. Shape: the ids that the
    answer has; the state of the order concerned, for a refusal; the kind of the same command
    without an id; for an answer about no order: the text to echo, the terms, and the older id by
    which the request referred to its order.
    """

    ids: tuple[bytes, ...]
    summary: OrderSummary
    plain_kind: int
    echo: bytes
    asked: bytes
    called: bytes
    order: Order | None  # The order whose terms `asked` are, if it is live or has just ended.
    first: FirstOrderRecord | None  # The order that already has the ID of a rejected order.


class EventWriter:
    """The event records of one entry."""

    def __init__(self, venue: Venue, timestamp_ns: int) -> None:
        self._venue = venue
        self._timestamp_ns = timestamp_ns
        self.data = bytearray()
        self.touched: dict[int, None] = {}  # changed books of instruments in a call
        self._asked: Asked | None = None
        self._sums: list[tuple[Draft, OrderSums]] = []

    def ask(
        self, ids: Iterable[bytes], summary: OrderSummary, *, echo: bytes, asked: bytes = b"",
        called: bytes = b"", plain_kind: int = CommandKind.ACCOUNT_QUERY,
        order: Order | None = None, first: FirstOrderRecord | None = None,
    ) -> None:  # fmt: skip
        """Set the ids for the next event, an answer: each non-empty one once, or one empty id."""
        names = tuple(dict.fromkeys(name for name in ids if name)) or (b"",)
        self._asked = Asked(names, summary, plain_kind, echo, asked, called, order, first)

    def emit(
        self, event: Draft, *, on_topic: bool = True, led_by: int = 0, terms: Draft | None = None,
        figures: Figures | None = None, asked: bytes = b"", link_id: int = 0,
    ) -> None:  # fmt: skip
        """Number and write one event, after its ids and terms. `on_topic=False`: not on the
        account's topic. `led_by`: number of records written for it already. `terms`, or `figures`
        of a refusal with the terms `asked`: written right before it.
        """
        if self._asked is not None:
            answered = self._asked
            asked = asked or answered.asked
            if answered.order is not None:
                link_id = answered.order.link_id
                event.flags |= IS_DORMANT if answered.order.is_dormant else 0
            led_by = self._write_names(
                event.session_id, answered.ids, answered.summary, answered.echo
            )
            if answered.called:
                self._write_name(event.session_id, NameRole.ASKED, answered.called, _NOTHING)
                led_by += 1
            if answered.first is not None:
                self._write_name(event.session_id, NameRole.FIRST_ORDER, *answered.first)
                led_by += 1
        if terms is not None:
            self.emit(terms)
            self.data[-_LINK_ID_BYTES:] = link_id.to_bytes(_LINK_ID_BYTES, "little")
        if figures is not None or asked:
            self._write_terms(event, figures, asked, link_id)
        if terms is not None or figures is not None or asked:
            event.flags |= HAS_TERMS
            led_by += led_by > 0
        venue, kind = self._venue, event.kind
        venue.numbers.event_seq += 1
        event.event_seq = venue.numbers.event_seq
        event.timestamp_ns = self._timestamp_ns
        if event.session_id and kind in _STREAM_KINDS:
            session = venue.sessions[event.session_id - 1]
            session.out_seq += 1
            event.out_seq = session.out_seq
        if event.account_id and on_topic and kind in ACCOUNT_KINDS:
            account = venue.accounts[event.account_id - 1]
            account.topic_seq += 1
            event.topic_seq = account.topic_seq
        elif event.instrument_id and kind in _INSTRUMENT_KINDS:
            instrument = venue.instruments[event.instrument_id - 1]
            instrument.topic_seq += 1
            event.topic_seq = instrument.topic_seq
        if led_by:
            event.flags |= HAS_NAME
        self.data += event.packed()
        self.data[-1] = led_by

    def of_order(
        self, event: Draft, order: Order, *, lost: int = 0, reason: int = 0,
        terms: Draft | None = None, figures: Figures | None = None,
    ) -> None:  # fmt: skip
        """Write an event of an order after its ids and terms. `lost`: the quantity just canceled;
        `figures`: of a refused replace.
        """
        led_by = 0
        if order.name_slot or self._asked is not None:
            ids = self._asked.ids if self._asked else (order.client_order_id,)
            summary = order.summary(lost=lost, reason=reason)
            led_by = self._write_names(order.session_id, ids, summary, order.echo)
            if order.leaves == 0:
                self._store_last_state(order, summary)
        asked = b"" if event.kind in _ENTRIES else order.present_terms()
        self.emit(
            event, led_by=led_by, terms=terms, figures=figures, asked=asked, link_id=order.link_id
        )
        self.note_sums(event, order_sums.after_event(self._venue, order, event))

    def note_sums(self, event: Draft, sums: OrderSums | None) -> None:
        """Keep the sums after an event that has been written, for `write_sums`."""
        if sums is not None:
            self._sums.append((event, replace(sums)))

    def write_sums(self) -> None:
        """Write the entry's ORDER_SUMS records."""
        for event, sums in self._sums:
            self._venue.numbers.event_seq += 1
            self.data += ORDER_SUMS_EVENT.pack(
                EventKind.ORDER_SUMS, sums.status, self._venue.numbers.event_seq,
                self._timestamp_ns, event.account_id, sums.user_ref_num, sums.order_id,
                event.topic_seq, sums.value, sums.traded, sums.order_qty,
            )  # fmt: skip

    def is_complete(self, session_id: int) -> bool:
        """Return the field `is_complete` for a session's events. A draft has it in `iso`."""
        settings = self._venue.sessions[session_id - 1].settings
        has_rules = self._venue.numbers.rule_version >= RULES_COMPLETE_REPORTS
        return has_rules and bool(settings & SessionSetting.COMPLETE_REPORTS)

    def of_ended(self, event: Draft, name: Name) -> None:
        """Write an event of an order that has ended; `name`: the entry of its first id."""
        ids = (name.client_order_id,)
        led_by = self._write_names(event.session_id, ids, name.summary, name.echo)
        self.emit(event, led_by=led_by, asked=name.asked)

    def session_message(
        self, session: Session, msg_type: int, reason: int, ref_msg_seq: int, ref_tag: int,
        ref_msg_type: bytes, text: bytes,
    ) -> None:  # fmt: skip
        """Write SESSION_MESSAGE: on no topic."""
        self._venue.numbers.event_seq += 1
        session.out_seq += 1
        self.data += SESSION_MESSAGE_EVENT.pack(
            EventKind.SESSION_MESSAGE, msg_type, reason, 0, session.session_id,
            self._venue.numbers.event_seq, session.out_seq, 0, self._timestamp_ns, ref_msg_seq,
            ref_tag, session.client_seq, session.conn_epoch, ref_msg_type, text,
        )  # fmt: skip

    def _write_terms(
        self, event: Draft, figures: Figures | None, asked: bytes, link_id: int
    ) -> None:
        self._venue.numbers.event_seq += 1
        link = Membership(link_id, link_bits_of(asked))
        if link.bits and event.order_id and not link_id:  # A named order keeps its first order_id.
            link_id = event.order_id - link.place
        needed, had, limit = figures or (0, 0, link_id)
        self.data += ORDER_TERMS_EVENT.pack(
            EventKind.ORDER_TERMS, 0 if figures else HAS_TERMS, event.session_id,
            self._venue.numbers.event_seq, self._timestamp_ns,
            event.user_ref_num if figures else 0, needed, asked, had, limit,
        )  # fmt: skip

    def _write_names(
        self, session_id: int, ids: tuple[bytes, ...], summary: OrderSummary, echo: bytes
    ) -> int:
        """Write ORDER_NAME for each id and each part of the text to echo. Returns their number."""
        self._asked = None
        for role, client_order_id in zip(NameRole, ids, strict=False):
            self._write_name(session_id, role, client_order_id, summary)
        parts = [echo[at : at + _PART_BYTES] for at in range(0, len(echo), _PART_BYTES)]
        for role, part in zip((NameRole.ECHO, NameRole.ECHO_MORE), parts, strict=False):
            self._write_name(session_id, role, part, _NOTHING)
        return len(ids) + len(parts)

    def _write_name(
        self, session_id: int, role: NameRole, text: bytes, summary: OrderSummary
    ) -> None:
        self._venue.numbers.event_seq += 1
        self.data += ORDER_NAME_EVENT.pack(
            EventKind.ORDER_NAME, role, summary.status, 0, session_id,
            self._venue.numbers.event_seq, 0, 0, self._timestamp_ns, text, summary.value,
            summary.traded, summary.order_qty, summary.price, summary.ord_type,
            summary.time_in_force,
        )  # fmt: skip

    def _store_last_state(self, order: Order, summary: OrderSummary) -> None:
        order.ended = summary
        if order.name_slot:
            ids, today = self._venue.client_order_ids, self._venue.now().trading_date
            ids.end(order, summary, today, repeats_echo=self._venue.repeats_terms)

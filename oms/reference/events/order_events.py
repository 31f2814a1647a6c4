"""Writes the events of the engine, kind by kind.

Called by every file of this folder; event_writer.py numbers them. Decides nothing.
"""

from oms.bounds import LINKED_MATCH_COST
from oms.messages.enums import CommandKind, EventKind, OrdType, Policy, Side
from oms.messages.event_records import Figures, place_of
from oms.messages.reasons import CancelReason, RestatedReason
from oms.reference.books.order_book import Top
from oms.reference.codes import IS_DORMANT, IS_HIDDEN, IS_LIVE
from oms.reference.events.draft import (
    Draft,
    asked_by,
    executed_field,
    has_terms,
    terms_of,
    with_link_bits,
)
from oms.reference.events.event_writer import EventWriter
from oms.reference.instrument import Instrument
from oms.reference.link import Link, LinkChange
from oms.reference.order import Order, OrderSummary
from oms.reference.records import Head, OrderRecord
from oms.reference.state.state import Session, Venue

_U32 = 0xFFFF_FFFF
_UNSAID = Top(0, 0, 0, 0)
_NEW_ORDERS = (CommandKind.NEW_ORDER, CommandKind.NAMED_NEW_ORDER)
_UNKNOWN_IS_IGNORED = int(Policy.UNKNOWN_IS_IGNORED)
_PUBLIC_ID_AT = place_of("public_id") - place_of("cl_ord_id")


class Events(EventWriter):
    """The events of one entry."""

    def __init__(self, venue: Venue, timestamp_ns: int, *, has_public: bool = True) -> None:
        """`has_public`: write TRADE and BOOK_TOP."""
        super().__init__(venue, timestamp_ns)
        self._has_public = has_public
        self.link_changes: dict[int, LinkChange] = {}  # By link_id, until links.py settles them.
        # The account, instrument and direction (True for up) of each position that has just moved.
        self.moved_positions: list[tuple[int, int, bool]] = []
        self.uncorrected = 0  # The `Uncorrected` bits of the last bust, for its answer.
        self.is_repeat = False  # The present administrative command has repeated a key.

    def change_of(self, link: Link) -> LinkChange:
        """The notes about a link, which is settled after the present step."""
        return self.link_changes.setdefault(link.link_id, LinkChange(link))

    def answer(
        self, kind: EventKind, asker: Session | Head, *, reason: int = 0, order_id: int = 0,
        user_ref_num: int = 0, price: int = 0, qty: int = 0, bad_field: int = 0,
    ) -> None:  # fmt: skip
        """Write an outcome of the session's last command, or of the one with that head."""
        event = Draft(
            kind=kind, reason=reason, session_id=asker.session_id, client_seq=asker.client_seq,
            conn_epoch=asker.conn_epoch, user_ref_num=user_ref_num, order_id=order_id,
            price=price, qty=qty, ord_type=bad_field,
        )  # fmt: skip
        self.emit(event)

    def opened(self, kind: EventKind, order: Order, record: OrderRecord, *, is_live: bool) -> None:
        """Write ORDER_ACCEPTED or ORDER_REPLACED: the order's state and the record's fields."""
        if self._venue.repeats_terms:
            is_kept = order.is_peg() or order.link_id != 0
            order.asked = asked_by(record, order.expires_ns, is_kept=is_kept)
        event = _about(order, kind, record)
        event.flags = (IS_LIVE if is_live else 0) | event.flags & IS_DORMANT
        event.orig_user_ref_num = (
            record.orig_user_ref_num if kind == EventKind.ORDER_REPLACED else 0
        )
        event.ord_type, event.time_in_force = order.ord_type, order.time_in_force
        event.display, event.capacity = record.display, order.capacity
        event.cl_ord_id, event.firm = record.cl_ord_id, order.firm
        event.iso, event.cross_type = record.iso, order.cross_type
        terms = terms_of(order, record) if has_terms(order, record) else None
        self.of_order(event, order, terms=terms)

    def canceled(
        self, order: Order, qty: int, reason: int, record: OrderRecord | None, *, flags: int = 0,
        reject_reason: int = 0, answered_user_ref_num: int = 0, prevented: bytes = b"",
        figures: Figures | None = None,
    ) -> None:  # fmt: skip
        """Write ORDER_CANCELED: `qty` is canceled, `order.leaves` left; None: no request did it."""
        if order.link_id and reason != CancelReason.LINKED:
            self.change_of(self._venue.link_of(order)).note_loss(
                order, qty, is_all=not order.leaves, is_by_owner=reason == CancelReason.USER
            )
        event = _about(order, EventKind.ORDER_CANCELED, record)
        event.reason, event.reject_reason, event.qty = reason, reject_reason, qty
        event.flags |= flags
        event.orig_user_ref_num = answered_user_ref_num
        event.cl_ord_id = prevented.ljust(_PUBLIC_ID_AT, b"\0") + order.other_id.to_bytes(
            8, "little"
        )
        self.of_order(event, order, lost=qty, reason=reason, figures=figures)

    def executed(
        self, order: Order, *, qty: int, price: int, match_id: int, liquidity: int,
        record: OrderRecord | None, fee: int, flags: int = 0,
    ) -> None:  # fmt: skip
        """Write ORDER_EXECUTED for one side of a match; `record`: only of the incoming side."""
        if order.link_id:
            traded = self.change_of(self._venue.link_of(order)).traded
            traded[order.link.place] = traded.get(order.link.place, 0) + qty
            self._venue.numbers.matches_left -= LINKED_MATCH_COST
            if self._venue.has_rules_10 and not order.link.is_leg:
                self._venue.link_of(order).entry_price = price
        self.moved_positions.append((order.account_id, order.instrument_id, order.side == Side.BUY))
        event = _about(order, EventKind.ORDER_EXECUTED, record)
        event.reason, event.price, event.qty = liquidity, price, qty
        event.flags |= flags
        event.iso = bool(order.name_slot) and self.is_complete(order.session_id)
        event.cl_ord_id = executed_field(match_id, fee, order.other_id)
        self.of_order(event, order)

    def restated(self, order: Order, reason: RestatedReason, *, shown: int | None = None) -> None:
        """Write ORDER_RESTATED: a live order was changed without a request.

        `shown`: the quantity shown from now on, if not that of a resting order.
        """
        event = _about(order, EventKind.ORDER_RESTATED)
        event.reason, event.qty = reason, order.shown() if shown is None else shown
        done = order.cum if reason == RestatedReason.SPLIT else 0
        event.time_in_force = order.time_in_force if reason == RestatedReason.DIVIDEND else 0
        is_market = order.ord_type == OrdType.MARKET and not order.is_waiting()
        if reason == RestatedReason.DIVIDEND and is_market:
            # It is never published, and its price is not a limit.
            event.qty, event.ord_type = 0, OrdType.MARKET
        if reason == RestatedReason.SPLIT and self._venue.keeps_sums and not order.asked:
            event.ord_type = OrdType.MARKET if order.ord_type == OrdType.MARKET else OrdType.LIMIT
        event.cl_ord_id = executed_field(0, done, order.other_id)
        self.of_order(event, order)

    def moved(self, order: Order, *, stood_as: int) -> None:
        """Write ORDER_RESTATED for a displayed peg: its new price, or 0 if it is suspended.

        `stood_as`: its public number at the price that it has just left; 0: it was suspended.
        """
        event = _about(order, EventKind.ORDER_RESTATED)
        event.reason, event.flags, event.price = RestatedReason.PRICE, 0, order.pegged_price
        event.qty = order.leaves if order.pegged_price else 0
        event.cl_ord_id = executed_field(stood_as, 0, order.other_id)
        self.of_order(event, order)

    def trade(
        self, incoming: Order, *, qty: int, price: int, match_id: int, is_hidden: bool
    ) -> None:
        """Write TRADE: the match in public data."""
        if not self._has_public:
            return
        event = Draft(
            kind=EventKind.TRADE,
            side=incoming.side,
            flags=IS_HIDDEN if is_hidden else 0,
            instrument_id=incoming.instrument_id,
            price=price,
            qty=qty,
            cl_ord_id=match_id.to_bytes(8, "little"),
        )
        self.emit(event)

    def order_rejected(
        self,
        record: OrderRecord,
        reason: int,
        *,
        figures: Figures | None = None,
        link_bits: int = 0,
    ) -> None:
        """Write ORDER_REJECTED with the order as sent."""
        has_terms = figures or (self._venue.repeats_terms and record.kind in _NEW_ORDERS)
        event = _as_asked(record, EventKind.ORDER_REJECTED)
        event.reason, event.price, event.qty = reason, record.price, record.order_qty
        event.ord_type, event.time_in_force = record.ord_type, record.time_in_force
        event.display, event.capacity = record.display, record.capacity
        event.cl_ord_id, event.iso, event.cross_type = (
            record.cl_ord_id, record.iso, record.cross_type,
        )  # fmt: skip
        asked = asked_by(record, record.expire_ns, is_later=False) if has_terms else b""
        on_topic = self._is_on_topic(record, record.account_id)
        self.emit(event, on_topic=on_topic, figures=figures, asked=with_link_bits(asked, link_bits))

    def _is_on_topic(self, record: OrderRecord, account_id: int) -> bool:
        """Whether a refusal is on the account's topic: the asker may enter orders for it."""
        user_id = self._venue.sessions[record.session_id - 1].user_id
        return self._venue.may_enter(user_id, account_id)

    def cancel_rejected(
        self, record: OrderRecord, reason: int, *, account_id: int = 0, instrument_id: int = 0,
        figures: Figures | None = None,
    ) -> None:  # fmt: skip
        """Write CANCEL_REJECTED: a cancel or replace that changed nothing."""
        order_id = self._asked.summary.order_id if self._asked else 0
        plain_kind = self._asked.plain_kind if self._asked else 0
        self.emit(
            Draft(
                kind=EventKind.CANCEL_REJECTED,
                reason=reason,
                session_id=record.session_id,
                account_id=account_id,
                instrument_id=instrument_id,
                client_seq=record.client_seq,
                conn_epoch=record.conn_epoch,
                user_ref_num=record.user_ref_num,
                order_id=order_id,
                ord_type=plain_kind,  # the record's overlay, see oms/messages/event_records.py
            ),
            on_topic=self._is_on_topic(record, account_id),
            figures=figures,
        )

    def order_status(
        self, summary: OrderSummary, *, session_id: int, conn_epoch: int, client_seq: int,
        flags: int = 0,
    ) -> None:  # fmt: skip
        """Write ORDER_STATUS: the state of an order, for the session that asked."""
        event = Draft(
            kind=EventKind.ORDER_STATUS,
            side=summary.side,
            reason=summary.reason,
            flags=flags,
            session_id=session_id,
            account_id=summary.account_id,
            instrument_id=summary.instrument_id,
            client_seq=client_seq,
            conn_epoch=conn_epoch,
            user_ref_num=summary.user_ref_num,
            order_id=summary.order_id,
            price=summary.price,
            qty=summary.order_qty,
            leaves_qty=summary.leaves,
            cl_ord_id=executed_field(summary.scale_mark, 0),
            ord_type=summary.ord_type,
            time_in_force=summary.time_in_force,
        )
        self.emit(event)

    def superfluous(self, session: Session, record: OrderRecord, reason: int) -> None:
        """Answer a cancel or replace of a missing order, unless the protocol ignores these."""
        if record.policy & _UNKNOWN_IS_IGNORED:
            self.answer(EventKind.COMMAND_IGNORED, session)
        else:
            self.cancel_rejected(record, reason)

    def as_sent(self, kind: EventKind, record: OrderRecord) -> None:
        """Write MASS_CANCEL_ACCEPTED, ENTRY_DISABLED or ENTRY_ENABLED with the request as sent."""
        self.emit(_as_asked(record, kind))

    def top(self, instrument_id: int) -> Top:
        """The best prices before a command, for `book_top_if_changed` after it."""
        return self._venue.book(instrument_id).top() if self._has_public else _UNSAID

    def book_top_if_changed(self, instrument_id: int, before: Top) -> None:
        """Write BOOK_TOP if a best price or its quantity has changed.

        While orders are collected there is none; the end of the entry publishes what would trade.
        """
        if self._venue.instruments[instrument_id - 1].is_crossable:
            self.touched[instrument_id] = None
        elif self.top(instrument_id) != before:
            self.book_top(instrument_id)

    def book_top(self, instrument_id: int) -> None:
        """Write BOOK_TOP with the present best prices."""
        top = self._venue.book(instrument_id).top()
        event = Draft(
            kind=EventKind.BOOK_TOP,
            instrument_id=instrument_id,
            order_id=top.bid_qty,  # the record's overlay, see oms/messages/event_records.py
            price=top.bid_price,
            qty=top.ask_qty & _U32,
            leaves_qty=top.ask_qty >> 32,
            cl_ord_id=top.ask_price.to_bytes(8, "little", signed=True),
        )
        self.emit(event)

    def auction(
        self, kind: EventKind, instrument: Instrument, *, price: int, volume: int,
        imbalance: int = 0, match_id: int = 0,
    ) -> None:  # fmt: skip
        """Write AUCTION_STATE or AUCTION_TRADE; `imbalance` is below 0 for a surplus of sells."""
        surplus = abs(imbalance)
        event = Draft(
            kind=kind,
            side=Side.BUY if imbalance > 0 else Side.SELL if imbalance < 0 else 0,
            reason=instrument.phase,
            instrument_id=instrument.instrument_id,
            order_id=volume,  # the record's overlay, see oms/messages/event_records.py
            price=price,
            qty=surplus & _U32,
            leaves_qty=surplus >> 32,
            cl_ord_id=match_id.to_bytes(8, "little"),
        )
        self.emit(event)


def _about(order: Order, kind: EventKind, record: OrderRecord | None = None) -> Draft:
    """The fields of all events of an order; those of the record only if its own session sent it."""
    is_own = record is not None and record.session_id == order.session_id
    is_hidden = order.is_hidden or (order.is_peg() and not order.pegged_price)
    return Draft(
        kind=kind,
        side=order.side,
        flags=(IS_HIDDEN if is_hidden else 0) | (IS_DORMANT if order.is_dormant else 0),
        session_id=order.session_id,
        account_id=order.account_id,
        instrument_id=order.instrument_id,
        client_seq=record.client_seq if record and is_own else 0,
        conn_epoch=record.conn_epoch if record and is_own else 0,
        user_ref_num=order.user_ref_num,
        order_id=order.known_id,
        price=order.price,
        qty=order.leaves,
        leaves_qty=order.leaves,
    )


def _as_asked(record: OrderRecord, kind: EventKind) -> Draft:
    """The fields of a request as sent."""
    return Draft(
        kind=kind,
        side=record.side,
        session_id=record.session_id,
        account_id=record.account_id,
        instrument_id=record.instrument_id,
        client_seq=record.client_seq,
        conn_epoch=record.conn_epoch,
        user_ref_num=record.user_ref_num,
        firm=record.firm,
    )

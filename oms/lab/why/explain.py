"""Explains why an order did not trade, or was refused, and what another price would have changed.

Called by `Market.why` and `oms why`, with a venue's log. The log is played up to the order's entry.
Then the order's life is played as it was, and by `prices.py` with a few other prices. A replace
counts as a new entry, so the explanation is about the order's latest terms. The order is followed
by its order ID, because another order can take its UserRefNum on a later day.
"""

from copy import copy
from typing import Final

import numpy as np

from oms._core.engine import Engine
from oms.bounds import EVENT_BYTES
from oms.client.orders import cancel_text
from oms.errors import InvalidArgument
from oms.lab.day_clock import DayClock
from oms.lab.tape import Rows
from oms.lab.why import auctions as why_auctions
from oms.lab.why import links as why_links
from oms.lab.why import prices as why_prices
from oms.lab.why import versions as why_versions
from oms.lab.why.log import MATCHES_MAX, Entries, Found, Log, Mask, OrderQuery, Replay, StreamedLog
from oms.lab.why.timeline import Line, Timeline
from oms.messages import trails, words
from oms.messages.enums import EventFlag, EventKind, OrdType, Phase, Trigger
from oms.messages.event_records import Event, pick, unpack_event
from oms.messages.order import (
    BUSTED,
    CANCELED,
    ENTERS,
    EXECUTED,
    REPLACED,
    RESTATED,
    OrderState,
    change,
    read_event,
)
from oms.messages.queue_places import quantity_ahead, stands_at
from oms.messages.reasons import CancelReason, RejectReason, RestatedReason
from oms.messages.refusals import trip_text
from oms.messages.sent_quantity import sent_quantity
from oms.messages.trips import is_canceled_by_trip, trip_of
from oms.messages.views import Directory, OrderView
from oms.venue.history.amount_texts import AmountTexts
from oms.venue.history.gaps import MissingDays
from oms.venue.history.log_header import Description, ScaledUnits
from oms.venue.history.safe_text import date_text

_REJECTED: Final = int(EventKind.ORDER_REJECTED)
_BLANKS: Final = "\0 "
_AT_ONCE_NS: Final = 500_000  # shown as "immediately"
_HOUR_S: Final = 3_600
_IOC_CANCELED: Final = f"canceled ({cancel_text(CancelReason.IOC_REMAINDER)})"  # It needs no time.
_EVENT: Final = pick("kind", "session_id", "order_id", "leaves_qty", "orig_user_ref_num")
_CHANGES: Final = ENTERS | {EXECUTED, CANCELED, RESTATED}
_DAY_STARTED: Final = int(EventKind.DAY_STARTED)
_PHASE_CHANGED: Final = int(EventKind.PHASE_CHANGED)
_PAUSES: Final[dict[int, str]] = {
    Phase.VOLATILITY_AUCTION: ", where the price band has paused trading for a volatility auction",
    Phase.HALTED: ", where the instrument is halted",
}


def explain(
    log: Log | Entries, name: str, user: str = "", description: Description | None = None,
    date: int = 0,
) -> Why:  # fmt: skip
    """`name`: the venue's number of an order, or its client order id. Raises: SettingsError.

    `description` has the time zone, and the units of a recording that was scaled to fit the engine.
    `date` is the trading date of the order's entry, or 0 for any date.
    """
    log, query = StreamedLog(log) if callable(log) else log, OrderQuery(name, user.upper(), date)
    matches, directory = log.find(query)
    if not matches:
        missing = log.missing if isinstance(log, StreamedLog) else []
        raise _no_such_order(query, directory, missing)
    found = matches[0]
    order, replay = found.order, log.replay_from(found.time_ns)
    description = description or Description()
    why = Why(replay.engine, order, description.units, time_zone=description.time_zone)
    offset = (found.event_seq - replay.engine.event_seq - 1) * EVENT_BYTES
    is_new = order.first_seq > 0  # Only a replace lacks the order's first event.
    open_before = [] if is_new else replay.engine.session_orders(order.session_id)
    replay.advance()
    why.note_replace(replay.engine.events(), offset, open_before)
    if refusal := _refusal(replay.engine, offset, description.units):
        why.became = f"rejected: {refusal}"
        why._sent_quantity = sent_quantity(replay.engine.events(), offset)  # noqa: SLF001
    elif order.is_over and order.order_qty <= order.traded:
        why.became = "ended by a replace whose total quantity was already filled"
    else:
        why.follow_order(replay, offset, directory)
    why.note_namesakes(matches[1:])
    return why


def _no_such_order(
    query: OrderQuery, directory: Directory, missing: list[MissingDays]
) -> InvalidArgument:
    name, user, date = query
    users = [one.name.strip(_BLANKS) for one in directory.users]
    why = "no order was entered with this order ID or client order ID"
    if date:
        why += f" on the trading day {date_text(date)}"
    if missing:
        why = f"the order's entry was not found, and {missing[-1].sentence()}"
    if user not in ("", *users):
        why = f"the user does not exist; the users are {', '.join(users)}"
    return InvalidArgument(
        what=f"the log has no order {name}" + (f" of user {user}" if user else ""),
        why=why,
        do="look up the order with `oms report orders`, or use the date or log of another day",
        read="docs/explaining-orders.md, Find out why an order was not filled",
    )


def _refusal(engine: Engine, offset: int, units: ScaledUnits | None) -> str:
    events = engine.events()
    if events[offset] != _REJECTED:
        return ""
    event = unpack_event(events, offset)
    texts = AmountTexts.of(_quantity_scale(engine, event.instrument_id), units)
    text = texts.rejection(events, offset)
    if event.reason == RejectReason.LINK_REFUSED:
        cause = why_links.cause_of_rejection(events, offset, texts)
        return f"{text} ({cause})" if cause else text
    return text


def _quantity_scale(engine: Engine, instrument_id: int) -> int:
    """Decimals of the instrument's quantities; 0 for an unknown one."""
    found = engine.directory().instruments
    return next((one.quantity_scale for one in found if one.instrument_id == instrument_id), 0)


class Why:
    """The explanation of why an order was rejected, filled or not filled.

    `Market.why` returns it. Printing it gives the same text as `oms why`. The wording is meant for
    people, and may change between releases.

    Attributes:
        became: The outcome, for example "not filled, still open at the end of the log".
    """

    def __init__(
        self,
        engine: Engine,
        order: OrderState,
        units: ScaledUnits | None = None,
        *,
        time_zone: str = "UTC",
    ) -> None:
        # The engine has the state immediately before the order's entry.
        self.became = ""
        self._remarks: list[str] = []
        self._version = ""  # The heading has this text if a replace has entered the order.
        self._before, self._directory, self._order = engine.snapshot(), engine.directory(), order
        self._texts = AmountTexts.of(_quantity_scale(engine, order.instrument_id), units)
        self._clock = DayClock(self._directory.midnight_ns, time_zone)
        self._timeline = Timeline(self._clock)
        self._terms = copy(order)  # Its prices follow a split or a dividend.
        self._is_adjusted = False
        self._fill_lines: dict[int, int] = {}  # the index of each fill's line, by match ID
        self._busted = 0
        self._qty = self._left = order.leaves or order.order_qty
        self._sent_quantity = ""  # It is set if the log could not hold the order's quantity.
        self._ahead: int | None = -1
        self._is_dormant = False
        self._others = why_links.OtherOrders(order, self._quantity)
        self._collar = why_auctions.Collar(order, self._price)
        # The session and UserRefNum of the order and of those that can be ahead of it, by order ID.
        self._level: dict[int, tuple[int, int]] = {}
        if book := engine.book(order.instrument_id, 1):
            bid, ask = (
                self._price(side[0].price) if side else "none" for side in (book.bids, book.asks)
            )
            self._add_line(order.created_ns, f"best bid {bid}, best ask {ask}")
            phase = self._directory.instruments[order.instrument_id - 1].phase
            if phase != Phase.CONTINUOUS:
                self._timeline.add_phase(order.created_ns, phase)

    def __str__(self) -> str:
        heading = f"{self.order}{self._version}: {self.became}"
        return "\n".join((heading, *self._timeline.texts(), *self._remarks))

    def __repr__(self) -> str:
        return str(self)

    @property
    def lines(self) -> list[tuple[str, str]]:
        """The details, as pairs of a label and a text.

        The label is a time of day for an event in the order's life, or "at PRICE" for the result
        that the order would have had at another limit price. The printed text adds the dates.
        """
        return [(line.label, line.text) for line in self._timeline.lines]

    @property
    def order(self) -> str:
        """A description of the order, for example "BUY 100 ALDER at 108.00"."""
        order, instruments = self._terms, self._directory.instruments
        symbols = {one.instrument_id: one.symbol.strip(_BLANKS) for one in instruments}
        at = self._price(order.limit) if order.limit else "market"
        stop, stop_price = "", self._price(order.terms.stop_price)
        percent = trails.percent_of(order.terms.trail)
        trail = f"{percent}%" if percent else self._price(order.terms.trail)
        if order.terms.trail and order.terms.stop_price:
            stop = f", trail {trail}, initial stop price {stop_price}"
        elif order.terms.trail:
            stop = f", trail {trail}"
        elif order.terms.stop_price and order.terms.trigger == Trigger.IF_TOUCHED:
            stop = f", if touched at {stop_price}"
        elif order.terms.stop_price:
            stop = f", stop price {stop_price}"
        if stop and order.terms.trigger == Trigger.BEST_PRICE:
            stop += ", triggered by the best price"
        quantity = self._sent_quantity or self._quantity(self._qty)
        what = f"{quantity} {symbols.get(order.instrument_id, '(unknown symbol)')}"
        link = f" ({why_links.membership_text(order.link)})" if order.link_bits else ""
        return f"{words.SIDES[order.side]} {what} at {at}{stop}{link}"

    def _price(self, price: int) -> str:
        return self._texts.price(price)

    def _quantity(self, quantity: int) -> str:
        return self._texts.quantity(quantity)

    def _add_line(self, time_ns: int, what: str) -> None:
        self._timeline.add(time_ns, what)

    def note_replace(self, events: bytes, offset: int, open_before: list[OrderView]) -> None:
        """If the event at `offset` is a replace, state which version of the order is explained.

        :meta private:
        """
        if events[offset] != REPLACED:
            return
        filled, previous = why_versions.previous_version(events, offset, open_before, self._texts)
        earlier = f", with {self._quantity(filled)} filled earlier" if filled else ""
        self._version = f" (open after a replace{earlier})"
        self._remarks += (
            f"This explains only the version since the replace. It replaced {previous}.",
            f"`oms report order {self._order.order_id}` lists all versions and their fills.",
        )

    def note_namesakes(self, earlier: list[Found]) -> None:
        """List the earlier orders that have the same ID.

        :meta private:
        """
        if not earlier:
            return
        self._remarks.append(
            "Earlier orders have the same ID. Select one by its order ID, user or trading date:"
        )
        for order, time_ns, _ in earlier[: MATCHES_MAX - 2]:
            name = f"order {order.order_id}" if order.order_id else "a rejected order"
            self._remarks.append(f"  {name}, entered at {self._clock.dated_text(time_ns)}")
        if len(earlier) == MATCHES_MAX - 1:
            self._remarks.append("  and more")

    def follow_order(self, replay: Replay, offset: int, final: Directory) -> None:
        """Follow the order from its entry, which `replay` has just applied, to its end or the
        log's. If it was not filled, try other prices.

        `offset` is that of the event that enters the order. `final` is the directory at the end of
        the log. A replay may skip the last entries if they do not concern the order, so its engine
        does not have that state.

        :meta private:
        """
        engine, order = replay.engine, self._order
        end = self._note_entry(engine, offset)
        while end is None and replay.advance(self._concern_order):
            end = self._note_entry(engine)
        is_open = end is None
        life = why_prices.Life(order, self._others, self._before, replay.played(), is_open)
        took = _delay_text(engine.last_timestamp_ns - order.created_ns)
        traded = f"{self._quantity(self._qty - self._left)} filled"
        if is_open:
            end, took = f"still open{' and dormant' * self._is_dormant}", "at the end of the log"
            took += _PAUSES.get(final.instruments[order.instrument_id - 1].phase, "")
        text = f"{traded if self._left < self._qty else 'not filled'}, {end}"
        self.became = text if end == _IOC_CANCELED else f"{text} {took}"
        self._find_later_busts(replay)
        self._timeline.shorten()
        if not self._left:
            self.became = f"filled {took}"
        elif order.ord_type == OrdType.LIMIT and not self._is_adjusted and not order.link.is_leg:
            self._timeline.lines += map(
                self._price_line, why_prices.outcomes(life, self._directory)
            )
        if self._busted:
            self.became += f"; {self._quantity(self._busted)} of the filled quantity busted"

    def _note_entry(self, engine: Engine, entered_at: int = -1) -> str | None:
        """Add the lines of the last log entry. Returns how the order ended, or None if it is open.

        `entered_at` is the offset of the event that enters the order, if the entry has that event.
        """
        events, order = engine.events(), self._order
        own_numbers = order.user_ref_num, 0  # An order of an earlier day can lose its number.
        end, is_level_touched, may_be_replaced = None, not self._level, False
        for nth, (kind, session_id, order_id, left, before) in enumerate(
            _EVENT.iter_unpack(events)
        ):
            offset = nth * EVENT_BYTES
            self._others.note(events, offset)
            if kind == BUSTED:
                self._note_bust(unpack_event(events, offset))
            elif kind == EventKind.AUCTION_TRADE:
                self._collar.note_auction(unpack_event(events, offset))
            elif kind == _PHASE_CHANGED and end is None:
                self._note_phase(unpack_event(events, offset))
            if kind not in _CHANGES or offset < entered_at or end is not None:
                continue
            is_level_touched |= order_id in self._level
            if kind == REPLACED and offset != entered_at:
                is_level_touched |= (session_id, before) in self._level.values()
                may_be_replaced |= session_id == order.session_id and before in own_numbers
                if order_id == order.order_id:  # A reduction that keeps its place keeps the ID.
                    end = "replaced"
            elif order_id == order.order_id:
                cancel = self._note_event(engine, events, offset)
                if kind == RESTATED:
                    self._note_restatement(events, offset)
                end = None if left else cancel or "replaced"
        if end is None and may_be_replaced and not self._is_live(engine):
            end = "replaced"
        if end is None and not self._is_dormant and (is_level_touched or not self._level):
            self._note_place_in_queue(engine)
        return end

    def _is_live(self, engine: Engine) -> bool:
        orders = engine.session_orders(self._order.session_id)
        return any(one.order_id == self._order.order_id for one in orders)

    def _note_phase(self, event: Event) -> None:
        if event.instrument_id == self._order.instrument_id:
            is_extended = bool(event.flags & EventFlag.EXTENDED)
            self._timeline.add_phase(event.timestamp_ns, event.reason, is_extended=is_extended)

    def _concern_order(self, records: Rows) -> Mask:
        """Select the events that can add a line."""
        order, kinds = self._order, records["kind"].copy()
        sessions = records["session_id"].astype(np.uint64) << np.uint64(32)
        names = {(order.session_id, order.user_ref_num), (order.session_id, 0)}
        watched = [one << 32 | number for one, number in (*names, *self._level.values())]
        found = np.isin(sessions | records["orig_user_ref_num"], np.array(watched, "u8"))
        found &= kinds == REPLACED
        found |= np.isin(records["order_id"], [order.order_id, *self._level])
        if order.link_bits:
            found |= records["account_id"] == order.account_id
        found &= np.isin(kinds, list(_CHANGES))
        found |= (kinds == _PHASE_CHANGED) & (records["instrument_id"] == order.instrument_id)
        found |= kinds == BUSTED
        return found

    def _find_later_busts(self, replay: Replay) -> None:
        """The fills of an order that has ended can be busted until the next day starts."""
        while self._fill_lines and replay.advance(_are_busts_or_new_days):
            events = replay.engine.events()
            kinds = events[::EVENT_BYTES]
            if _DAY_STARTED in kinds:
                return
            for nth, kind in enumerate(kinds if BUSTED in kinds else b""):
                if kind == BUSTED:
                    self._note_bust(unpack_event(events, nth * EVENT_BYTES))

    def _note_bust(self, event: Event) -> None:
        """Add a line if the busted trade is one of the order's fills, and mark that fill."""
        index = self._fill_lines.pop(event.match_id, None)
        if index is None:
            return
        line = self._timeline.lines[index]
        self._timeline.lines[index] = line._replace(text=f"{line.text} (busted later)")
        self._busted += event.qty
        fill = f"{self._quantity(event.qty)} at {self._price(event.price)}"
        self._add_line(event.timestamp_ns, f"the fill of {fill} was busted, and is not reopened")

    def _note_event(self, engine: Engine, events: bytes, offset: int) -> str:
        """Add an event of the order to the lines. For the final cancel, return how it ended."""
        event = unpack_event(events, offset)
        if event.kind in ENTERS and self._order.is_dormant:
            self._is_dormant = True
            self._add_line(event.timestamp_ns, why_links.dormancy_text(self._order))
        elif event.kind == EXECUTED:
            self._left -= event.qty
            self._fill_lines[event.match_id] = len(self._timeline.lines)
            text = f"filled {self._quantity(event.qty)} at {self._price(event.price)}"
            self._add_line(event.timestamp_ns, f"{text}, {self._quantity(self._left)} open")
        elif event.kind == CANCELED:
            cause = self._cause_of_cancel(engine, events, offset)
            because = f", because {cause}" if cause else ""
            if event.leaves_qty:
                self._qty, self._left = self._qty - event.qty, event.leaves_qty
                text = f"reduced, {self._quantity(self._left)} open{because}"
                self._add_line(event.timestamp_ns, text)
                return ""
            end = f"canceled ({cancel_text(event.reason)})"
            if event.reason == CancelReason.USER:
                end = "canceled on request"
            elif is_canceled_by_trip(event):
                end = "canceled by a daily limit"
            elif event.reject_reason and not event.orig_user_ref_num:
                end = f"canceled by the venue ({RejectReason(event.reject_reason).name})"
            elif event.reason == CancelReason.LINKED and cause:
                end = "canceled by its link"
            self._add_line(event.timestamp_ns, f"{end}{because}")
            return end
        return ""

    def _cause_of_cancel(self, engine: Engine, events: bytes, offset: int) -> str:
        """What has made the venue cancel the order, if the cancel reason does not show it."""
        event = unpack_event(events, offset)
        if event.reason == CancelReason.LINKED:
            return self._others.cause_of_cancel(events, offset)
        if event.reason == CancelReason.CROSS:
            return self._collar.cause_of_cancel(engine)
        if event.reject_reason and not is_canceled_by_trip(event):
            return self._texts.rejection(events, offset)
        account = engine.account(event.account_id) if is_canceled_by_trip(event) else None
        trip = None if account is None else trip_of(account)
        if trip is None:
            return ""
        digits, factor = self._texts.money_decimals, self._texts.price_factor
        return trip_text(
            trip.kind, used=trip.used, most=trip.limit, money_digits=digits, price_factor=factor
        )

    def _note_restatement(self, events: bytes, offset: int) -> None:
        """Add a line if the venue has triggered the order, or changed its quantity or limit."""
        event, name = read_event(events, offset)
        if event.reason == RestatedReason.SPLIT:
            has_traded = self._left < self._qty
            self._left = event.leaves_qty
            self._qty = self._left + (event.done if has_traded else 0)
            self._is_adjusted, self._ahead, self._level = True, -1, {}
            change(self._terms, event, name, events, offset)
            self._add_line(event.timestamp_ns, f"adjusted for a stock split to {self.order}")
        elif event.reason == RestatedReason.DIVIDEND:
            self._is_adjusted, self._ahead, self._level = True, -1, {}
            change(self._terms, event, name, events, offset)
            self._add_line(event.timestamp_ns, f"lowered for a dividend to {self.order}")
        elif event.reason == RestatedReason.RELEASED:
            self._is_dormant = False
            self._collar.note_release(event)
            text = why_links.release_text(self._order)
            if self._terms.ord_type == OrdType.LIMIT and event.price != self._terms.price:
                text += f"; its limit has moved to {self._price(event.price)}"
            self._add_line(event.timestamp_ns, text)
        elif event.reason == RestatedReason.ELECTED:
            text = f"triggered, and can trade at {self._price(event.price)} or better"
            self._add_line(event.timestamp_ns, text)
        elif event.reason == RestatedReason.PROTECTED:
            text = f"{self._quantity(event.leaves_qty)} stay open as a limit order"
            price = self._price(event.price)
            self._add_line(event.timestamp_ns, f"{text} at the protection price {price}")

    def _note_place_in_queue(self, engine: Engine) -> None:
        sessions = [one.session_id for one in engine.directory().sessions if one.live_orders]
        found = [order for one in sessions for order in engine.session_orders(one)]
        mine = next(one for one in found if one.order_id == self._order.order_id)
        self._collar.worst_price = mine.price
        ahead, place = quantity_ahead(mine, found), (mine.instrument_id, stands_at(mine))
        self._level = {
            one.order_id: (one.session_id, one.user_ref_num)
            for one in found
            if (one.instrument_id, stands_at(one)) == place
            and (one is mine or mine.is_hidden or quantity_ahead(mine, [one]))
        }
        if ahead != self._ahead:
            self._ahead = ahead
            text = f"{self._quantity(ahead)} ahead in the queue" if ahead else "first in the queue"
            text = "waiting for the stop price" if ahead is None else text
            self._add_line(engine.last_timestamp_ns, text)

    def _price_line(self, outcome: why_prices.Outcome) -> Line:
        text = "would not fill" if outcome.is_accepted else "would be rejected"
        if outcome.filled:
            first = _delay_text(outcome.first_fill_ns - self._order.created_ns)
            traded, qty = self._quantity(outcome.filled), self._quantity(self._qty)
            text = f"would fill {traded} of {qty}, starting {first}"
        if outcome.displaced:
            text += f" (displaces {self._quantity(outcome.displaced)} of other orders)"
        return Line(f"at {self._price(outcome.price)}", text)


def _are_busts_or_new_days(records: Rows) -> Mask:
    kinds = records["kind"].copy()  # One pass through the records is faster than two.
    found: Mask = (kinds == BUSTED) | (kinds == _DAY_STARTED)
    return found


def _delay_text(duration_ns: int) -> str:
    if duration_ns < _AT_ONCE_NS:
        return "immediately"
    hours, rest_s = divmod(duration_ns // words.NS_PER_S, _HOUR_S)
    if hours:
        return f"after {hours:,} h {rest_s // 60} min"
    return f"after {duration_ns / words.NS_PER_S:,.3f}".rstrip("0").rstrip(".") + " s"

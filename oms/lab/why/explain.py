"""Explains why an order did not trade, or was refused, and what another price would have changed.

Called by `Market.why` and `oms why`, with a venue's log. The log is played up to the order's entry.
Then the order's life is played as it was, and once for each of a few other prices; as on recorded
days, other orders never have more left than they had. A replace counts as a new entry, so the
explanation is about the order's latest terms.
"""

from bisect import bisect_right
from copy import copy
from typing import Final

import numpy as np

from oms._core.engine import Engine, Tape
from oms.bounds import BATCH_HEADER_BYTES, COMMAND_BYTES, EVENT_BYTES
from oms.client.orders import cancel_text
from oms.errors import InvalidArgument
from oms.history.amount_texts import AmountTexts
from oms.history.gaps import MissingDays
from oms.history.log_header import Description, ScaledUnits
from oms.lab.day_clock import DayClock
from oms.lab.tape import Rows, fills_of, play_alone
from oms.lab.why import auctions as why_auctions
from oms.lab.why import links as why_links
from oms.lab.why.log import LIFE_BYTES_MAX, Entries, Log, Mask, Replay, StreamedLog
from oms.messages import trails, words
from oms.messages.enums import CommandKind, EventKind, OrdType, Phase, Policy, Side, Trigger
from oms.messages.event_records import Event, pick, unpack_event
from oms.messages.layouts import compiled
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
from oms.messages.records import BATCH_HEADER, LAYOUTS
from oms.messages.refusals import trip_text
from oms.messages.sent_quantity import sent_quantity
from oms.messages.trips import is_canceled_by_trip, trip_of
from oms.messages.views import Directory

TICKS: Final = (1, 2, 5, -1)  # better than the order's price
LINES_MAX: Final = 20  # events that are listed
_REJECTED: Final = int(EventKind.ORDER_REJECTED)
_BLANKS: Final = "\0 "
_AT_ONCE_NS: Final = 500_000  # shown as "immediately"
_FOREVER_NS: Final = 1 << 62
_IOC_CANCELED: Final = f"canceled ({cancel_text(CancelReason.IOC_REMAINDER)})"  # It needs no time.
_EVENT: Final = pick("kind", "session_id", "user_ref_num", "leaves_qty", "orig_user_ref_num")
_CHANGES: Final = ENTERS | {EXECUTED, CANCELED, RESTATED}
_DAY_STARTED: Final = int(EventKind.DAY_STARTED)
_COMMAND: Final = LAYOUTS[CommandKind.NEW_ORDER]
_NUMBERS: Final = compiled(_COMMAND, ("session_id", "user_ref_num"))
_PRICE_AT: Final = _COMMAND["price"][0]
_PRICE: Final = compiled(_COMMAND, ("price",), start=_PRICE_AT)
_POLICY_AT: Final = _COMMAND["policy"][0]
_POLICY: Final = compiled(_COMMAND, ("policy",), start=_POLICY_AT)
_NAME_AT: Final = LAYOUTS[CommandKind.ORDER_NAME]["client_order_id"][0] - COMMAND_BYTES
_ENTER: Final = (CommandKind.NEW_ORDER, CommandKind.REPLACE_ORDER, CommandKind.LINK_MEMBER)
_ENTER_NAMED: Final = (
    CommandKind.NAMED_NEW_ORDER,
    CommandKind.NAMED_REPLACE_ORDER,
    CommandKind.LINK_MEMBER,
)


def explain(
    log: Log | Entries, name: str, user: str = "", description: Description | None = None
) -> Why:
    """`name`: the venue's number of an order, or its client order id. Raises: SettingsError.

    `description` has the time zone, and the units of a recording that was scaled to fit the engine.
    """
    log, user = StreamedLog(log) if callable(log) else log, user.upper()
    found, directory = log.find(name, user)
    if found is None:
        missing = log.missing if isinstance(log, StreamedLog) else []
        raise _no_such_order(name, user, directory, missing)
    order, replay = found.order, log.replay_from(found.time_ns)
    description = description or Description()
    why = Why(replay.engine, order, description.units, time_zone=description.time_zone)
    offset = (found.event_seq - replay.engine.event_seq - 1) * EVENT_BYTES
    replay.advance()
    if refusal := _refusal(replay.engine, offset, description.units):
        why.became = f"rejected: {refusal}"
        why._sent_quantity = sent_quantity(replay.engine.events(), offset)  # noqa: SLF001
    elif order.is_over and order.order_qty <= order.traded:
        why.became = "ended by a replace whose total quantity was already filled"
    else:
        why.follow_order(replay, directory)
    return why


def _no_such_order(
    name: str, user: str, directory: Directory, missing: list[MissingDays]
) -> InvalidArgument:
    users = [one.name.strip(_BLANKS) for one in directory.users]
    why = "no order was entered with this order ID or client order ID"
    if missing:
        why = f"the order's entry was not found, and {missing[-1].sentence()}"
    if user not in ("", *users):
        why = f"the user does not exist; the users are {', '.join(users)}"
    return InvalidArgument(
        what=f"the log has no order {name}" + (f" of user {user}" if user else ""),
        why=why,
        do="look up the order with `oms report orders`, or use the log of another day",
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
        lines: The details, as pairs of a label and a text. The label is a time of day for an event
            in the order's life, or "at PRICE" for the result that the order would have had at
            another limit price.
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
        self.lines: list[tuple[str, str]] = []  # time of day or price, and the result
        self._before, self._directory, self._order = engine.snapshot(), engine.directory(), order
        self._texts = AmountTexts.of(_quantity_scale(engine, order.instrument_id), units)
        self._clock = DayClock(self._directory.midnight_ns, time_zone)
        self._terms = copy(order)  # Its prices follow a split or a dividend.
        self._is_adjusted = False
        self._fill_lines: dict[int, int] = {}  # the index of each fill's line, by match ID
        self._busted = 0
        self._own = order.session_id, order.user_ref_num
        self._qty = self._left = order.leaves or order.order_qty
        self._sent_quantity = ""  # It is set if the log could not hold the order's quantity.
        self._ahead: int | None = -1
        self._is_dormant = False
        self._others = why_links.OtherOrders(order, self._quantity)
        self._collar = why_auctions.Collar(order, self._price)
        self._level: set[tuple[int, int]] = set()  # the order, and those that can be ahead of it
        if book := engine.book(order.instrument_id, 1):
            bid, ask = (
                self._price(side[0].price) if side else "none" for side in (book.bids, book.asks)
            )
            self._add_line(order.created_ns, f"best bid {bid}, best ask {ask}")

    def __str__(self) -> str:
        lines = [f"  {when:12}  {what}" for when, what in self.lines]
        return "\n".join((f"{self.order}: {self.became}", *lines))

    def __repr__(self) -> str:
        return str(self)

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
        self.lines.append((self._clock.text(time_ns, decimals=3), what))

    def follow_order(self, replay: Replay, final: Directory) -> None:
        """Follow the order from its entry, which `replay` has just applied, to its end or the
        log's. If it was not filled, try other prices.

        `final` is the directory at the end of the log. A replay may skip the last entries if they
        do not concern the order, so its engine does not have that state.

        :meta private:
        """
        engine, order = replay.engine, self._order
        is_open, end = True, "replaced"
        while True:
            events, touched = engine.events(), set[tuple[int, int]]()
            for nth, (kind, session_id, number, left, before) in enumerate(
                _EVENT.iter_unpack(events)
            ):
                self._others.note(events, nth * EVENT_BYTES)
                if kind == BUSTED:
                    self._note_bust(unpack_event(events, nth * EVENT_BYTES))
                if kind == EventKind.AUCTION_TRADE:
                    self._collar.note_auction(unpack_event(events, nth * EVENT_BYTES))
                if kind not in _CHANGES:
                    continue
                touched |= {(session_id, number), (session_id, before)}
                if (session_id, number) == self._own:
                    is_open = left > 0
                    end = self._note_event(engine, events, nth * EVENT_BYTES) or end
                    if kind == RESTATED:
                        self._note_restatement(events, nth * EVENT_BYTES)
                elif kind == REPLACED and (session_id, before) == self._own:
                    is_open = False
            if not is_open:
                break
            if not self._is_dormant and (not self._level or self._level & touched):
                self._note_place_in_queue(engine)
            if not replay.advance(self._concern_order):
                break
        log = bytearray(replay.played())
        took = _delay_text(engine.last_timestamp_ns - order.created_ns)
        traded = f"{self._quantity(self._qty - self._left)} filled"
        if is_open:
            end, took = f"still open{' and dormant' * self._is_dormant}", "at the end of the log"
            if final.instruments[order.instrument_id - 1].phase == Phase.VOLATILITY_AUCTION:
                took += ", where the price band has paused trading for a volatility auction"
        text = f"{traded if self._left < self._qty else 'not filled'}, {end}"
        self.became = text if end == _IOC_CANCELED else f"{text} {took}"
        self._find_later_busts(replay)
        if len(self.lines) > LINES_MAX:
            half, more = LINES_MAX // 2, len(self.lines) - LINES_MAX
            self.lines[half:-half] = [("...", f"{more:,} more events")]
        if not self._left:
            self.became = f"filled {took}"
        elif order.ord_type == OrdType.LIMIT and not self._is_adjusted and not order.link.is_leg:
            self._try_other_prices(log)
        if self._busted:
            self.became += f"; {self._quantity(self._busted)} of the filled quantity busted"

    def _concern_order(self, records: Rows) -> Mask:
        """Select the events that can add a line."""
        kinds, sessions = records["kind"], records["session_id"].astype(np.uint64) << np.uint64(32)
        watched = np.array([one << 32 | number for one, number in {self._own, *self._level}], "u8")
        found = np.isin(sessions | records["user_ref_num"], watched)
        found |= np.isin(sessions | records["orig_user_ref_num"], watched)
        if self._order.link_bits:
            found |= records["account_id"] == self._order.account_id
        found &= np.isin(kinds, list(_CHANGES))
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
        clock, text = self.lines[index]
        self.lines[index] = clock, f"{text} (busted later)"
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
            self._fill_lines[event.match_id] = len(self.lines)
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
            self._is_adjusted, self._ahead, self._level = True, -1, set()
            change(self._terms, event, name, events, offset)
            self._add_line(event.timestamp_ns, f"adjusted for a stock split to {self.order}")
        elif event.reason == RestatedReason.DIVIDEND:
            self._is_adjusted, self._ahead, self._level = True, -1, set()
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
        orders = {(one.session_id, one.user_ref_num): one for one in found}
        mine = orders[self._own]
        self._collar.worst_price = mine.price
        ahead, place = quantity_ahead(mine, found), (mine.instrument_id, stands_at(mine))
        self._level = {
            name
            for name, one in orders.items()
            if (one.instrument_id, stands_at(one)) == place
            and (one is mine or mine.is_hidden or quantity_ahead(mine, [one]))
        }
        if ahead != self._ahead:
            self._ahead = ahead
            text = f"{self._quantity(ahead)} ahead in the queue" if ahead else "first in the queue"
            text = "waiting for the stop price" if ahead is None else text
            self._add_line(engine.last_timestamp_ns, text)

    def _try_other_prices(self, log: bytearray) -> None:
        tape = Tape(bytes(log))
        tape.end = min(tape.end, LIFE_BYTES_MAX)
        alone = play_alone(self._before, tape)  # up to the end of the trading day
        marks, own_numbers = alone.marks, [self._own[1], *self._others.numbers]
        is_own = (marks["session_id"] == self._own[0]) & np.isin(marks["user_ref_num"], own_numbers)
        others = marks[~is_own].view("u1")
        for ticks in TICKS:
            price = self._price_moved_by(ticks if self._order.side == Side.BUY else -ticks)
            self._try_price(Tape(self._log_with_price(log[: alone.end], price), others), price)

    def _try_price(self, tape: Tape, price: int) -> None:
        """Play the same events with another price of the order."""
        engine, events = Engine(is_embedded=True), bytearray()
        engine.restore(self._before)
        engine.play(tape, _FOREVER_NS, 0, None, events)
        fills = fills_of(events)
        mine = fills[self._is_own(fills)]
        text = "would not fill"
        if len(mine):
            first = _delay_text(int(mine["timestamp_ns"][0]) - self._order.created_ns)
            traded, qty = (self._quantity(int(mine["qty"].sum())), self._quantity(self._qty))
            text = f"would fill {traded} of {qty}, starting {first}"
        if tape.gave_way:
            text += f" (displaces {self._quantity(tape.gave_way)} of other orders)"
        self.lines.append((f"at {self._price(price)}", text))

    def _is_own(self, rows: Rows) -> Mask:
        found: Mask = rows["session_id"] == self._own[0]
        found &= rows["user_ref_num"] == self._own[1]
        return found

    def _log_with_price(self, log: bytearray, price: int) -> bytes:
        """The log with another price in its first entry, which enters the order."""
        changed, name = log.copy(), self._order.client_order_id.encode() + b"\0"
        end = BATCH_HEADER_BYTES + COMMAND_BYTES * BATCH_HEADER.unpack_from(log)[2]
        for at in range(BATCH_HEADER_BYTES, end, COMMAND_BYTES):
            if self._order.is_named:
                is_own = log[at] in _ENTER_NAMED and log.startswith(name, at + _NAME_AT)
            else:
                is_own = log[at] in _ENTER and _NUMBERS.unpack_from(log, at) == self._own
            if is_own:
                _PRICE.pack_into(changed, at + _PRICE_AT, price)
                (policy,) = _POLICY.unpack_from(log, at + _POLICY_AT)
                _POLICY.pack_into(changed, at + _POLICY_AT, policy & ~Policy.SAME_PRICE.value)
        return bytes(changed)

    def _price_moved_by(self, ticks: int) -> int:
        """The price moved by so many ticks, whose size depends on the price."""
        price, instruments = self._order.price, self._directory.instruments
        mine = next(one for one in instruments if one.instrument_id == self._order.instrument_id)
        tables = self._directory.tick_tables
        table = next((one for one in tables if one.table_id == mine.tick_table), None)
        for _ in range(abs(ticks)):
            tick = mine.tick_size
            if table is not None:
                tick = table.ticks[bisect_right(table.prices, price - (ticks < 0)) - 1]
            price += tick if ticks > 0 else -tick
        return price


def _are_busts_or_new_days(records: Rows) -> Mask:
    kinds = records["kind"].copy()  # One pass through the records is faster than two.
    found: Mask = (kinds == BUSTED) | (kinds == _DAY_STARTED)
    return found


def _delay_text(duration_ns: int) -> str:
    if duration_ns < _AT_ONCE_NS:
        return "immediately"
    return f"after {duration_ns / words.NS_PER_S:,.3f}".rstrip("0").rstrip(".") + " s"

"""Checks the life of every order as its client received it, without the log.

Called by the judge with one user's stream after another. The rules: an order is accepted, replaced
or rejected once, after it was sent and as it was sent; no more is executed and canceled than was
ordered, and at no worse price than the limit; nothing follows the end; a match has at most one
buyer and one seller, which agree on it; it is taken back at most once, and only from its own sides.
Each order is a state machine of its own, so this checks linearizability order by order.

Orders whose acceptance was not received are not checked.
"""

import struct
from collections.abc import Callable
from typing import Final

import msgspec

from oms.check.as_sent import is_as_sent, is_near_enough
from oms.check.evidence import Day, Evidence
from oms.check.verdict import Kind, Verdict
from oms.messages.reasons import RestatedReason
from oms.wire import ouch_messages as m
from oms.wire.appendage import Tag, numbers_of
from oms.wire.errors import ProtocolError

# The fields after type and timestamp, as in oms/wire/ouch_messages.py; unchecked ones are skipped.
_ACCEPTED: Final = struct.Struct(">9xIBI8xQBxQ2xBB14x")  # up to time in force, id, cross, state
_REPLACED: Final = struct.Struct(">9xIIBI8xQBxQ3xB14x")  # the original's number before them
_CANCELED: Final = struct.Struct(">9xIIx")
_MODIFIED: Final = struct.Struct(">9xIBI")
_PREVENTED: Final = struct.Struct(">9xII14xB")
_EXECUTED: Final = struct.Struct(">9xIIQxQ")
_TRIGGERED: Final = struct.Struct(">9xIQ")
_RESTATED: Final = struct.Struct(">9xI3x")  # The optional fields follow.
_BROKEN: Final = struct.Struct(">9xIQ")
_REJECTED: Final = struct.Struct(">9xI2x")
_REPLACE_SENT: Final = struct.Struct(">xIII")  # the original, the new number, the total

_LENGTH_BYTES: Final = 2  # of the length before the optional fields
_TIMESTAMP: Final = slice(1, 9)
_MARKET: Final = m.PRICE_MARKET
_DEAD: Final = m.STATE_DEAD
_BUY: Final = m.SIDE_BUY
_DECREMENT: Final = ord("D")
_DAY_END: Final = b"E"


class _Order(msgspec.Struct, gc=False):
    """An accepted order."""

    side: int
    leaves: int
    limit: int
    tif: int
    is_over: bool
    done: int = 0  # executed (or decremented) in the whole chain of replaces
    last_match: int = 0
    is_for_the_open: bool = False  # It may wait for the opening auction of a later day.
    may_lack_fills: bool = False  # It was open at a time whose messages the client may have missed.

    @property
    def ends_with_the_day(self) -> bool:
        return self.tif == m.TIF_DAY and not self.is_for_the_open

    def can_have(self, leaves: int, *, expected: int) -> bool:
        """Whether an open quantity is possible. Fills that the client has missed can lower it."""
        return leaves <= expected if self.may_lack_fills else leaves == expected


_Match = tuple[str, int, int, int, bool]  # user, UserRefNum, quantity, price, is a buy


class OrderRules:
    """The matches of all users, because a match has two sides."""

    def __init__(self, verdict: Verdict) -> None:
        self._verdict = verdict
        self._open_matches: dict[int, _Match] = {}  # only one side was received so far
        self._whole_matches: set[int] = set()
        self._order_ids: set[int] = set()

    def judge(self, evidence: Evidence) -> None:
        reader = _UserRules(self, evidence, self._verdict)
        base = evidence.base
        for _, day in evidence.in_order():
            reader.read(day, base)
            base = 0

    def note_order_id(self, user: str, order_id: int) -> None:
        if order_id in self._order_ids:
            self._verdict.note(Kind.DUPLICATED, f"{user}: order id {order_id} was assigned twice")
        self._order_ids.add(order_id)

    def note_match(self, match_id: int, side: _Match) -> None:
        verdict, user = self._verdict, side[0]
        if match_id in self._whole_matches:
            verdict.note(Kind.DUPLICATED, f"{user}: match {match_id} has more than two sides")
            return
        other = self._open_matches.pop(match_id, None)
        if other is None:
            self._open_matches[match_id] = side
            return
        self._whole_matches.add(match_id)
        if other[2:4] != side[2:4]:
            text = (
                f"match {match_id}: {other[0]} received {other[2:4]}, but {user} received "
                f"{side[2:4]}"
            )
            verdict.note(Kind.UNBALANCED, text)
        elif other[4] == side[4]:
            verdict.note(
                Kind.UNBALANCED, f"match {match_id}: {other[0]} and {user} are on the same side"
            )


class _UserRules:
    """The orders of one user."""

    def __init__(self, rules: OrderRules, evidence: Evidence, verdict: Verdict) -> None:
        self._rules = rules
        self._evidence = evidence
        self._verdict = verdict
        self._orders: dict[int, _Order] = {}  # by UserRefNum
        self._earlier: dict[int, _Order] = {}  # of earlier days, and perhaps still open
        self._refused: set[int] = set()
        self._fills: set[int] = set()  # matches of the day, with UserRefNums
        self._broken_fills: set[int] = set()
        self._day = Day()
        self._is_whole = True  # all messages of the day so far were received
        self._handlers: dict[int, Callable[[bytes, int], None]] = {
            m.Accepted.TYPE: self._check_accepted,
            m.Replaced.TYPE: self._check_replaced,
            m.Rejected.TYPE: self._check_rejected,
            m.Canceled.TYPE: self._check_canceled,
            m.Modified.TYPE: self._check_modified,
            m.AiqCanceled.TYPE: self._check_prevented,
            m.Executed.TYPE: self._check_executed,
            m.PriorityUpdate.TYPE: self._check_triggered,
            m.Restated.TYPE: self._check_restated,
            m.BrokenTrade.TYPE: self._check_broken,
            m.SystemEvent.TYPE: self._check_day_end,
        }

    def read(self, day: Day, base: int) -> None:
        """Check one day's stream. Its first `base` messages are older than the histories.

        UserRefNums of finished orders may be reused on a new day. The last messages of the day
        before may be missing, because a client that was away cannot request them.
        """
        known = self._earlier | self._orders
        self._earlier = {urn: order for urn, order in known.items() if not order.is_over}
        for order in self._earlier.values():
            order.may_lack_fills = True
        self._orders.clear()
        self._refused.clear()
        self._fills.clear()
        self._broken_fills.clear()
        self._is_whole = self._is_whole and not self._day.messages
        self._day = day
        handlers, last = self._handlers, b""
        for number, (message, now_ns) in enumerate(zip(day.messages, day.times, strict=True), 1):
            if not message:
                self._is_whole = False
                if number > 1 and day.messages[number - 2]:
                    for order in self._orders.values():
                        order.may_lack_fills = True
                continue
            timestamp = message[_TIMESTAMP]
            if timestamp < last:
                self._note(Kind.REORDERED, f"message {number} is older than the previous message")
            last = timestamp
            handler = handlers.get(message[0])
            if handler is not None:
                try:
                    handler(message, 0 if number <= base else now_ns)
                except struct.error:
                    self._note(Kind.CONTRADICTED, f"message {number} is too short")

    def _note(self, kind: Kind, text: str) -> None:
        self._verdict.note(kind, f"{self._evidence.user}: {text}")

    def _check_accepted(self, data: bytes, now_ns: int) -> None:
        urn, side, qty, price, tif, order_id, cross_type, state = _ACCEPTED.unpack_from(data)
        self._day.accepted.add(urn)
        self._check_first(urn)
        self._check_as_sent(urn, data, now_ns)
        self._rules.note_order_id(self._evidence.user, order_id)
        order = self._orders[urn] = _Order(side, qty, price, tif, state == _DEAD or qty == 0)
        order.is_for_the_open = cross_type == m.CROSS_OPENING

    def _check_first(self, urn: int) -> None:
        """Check the order's answer; a number of an earlier day is a new order."""
        self._earlier.pop(urn, None)
        if urn in self._orders or urn in self._refused:
            self._note(Kind.DUPLICATED, f"order {urn} already had a response")

    def _check_as_sent(self, urn: int, data: bytes, now_ns: int) -> None:
        first = self._day.sent_as(urn)
        if first is not None:
            if first.first_ns > now_ns > 0:
                self._note(Kind.REORDERED, f"order {urn} was accepted before it was entered")
            if is_as_sent(first.message, data):
                return
        entered = self._day.sent_under(urn, m.EnterOrder.TYPE)
        if not entered:
            if now_ns:  # else it was sent before these histories
                self._note(Kind.INVENTED, f"order {urn} was accepted but never entered")
        elif not any(is_as_sent(sent, data) or is_near_enough(sent, data) for sent in entered):
            self._note(
                Kind.CONTRADICTED,
                f"order {urn} was accepted with attributes other than those entered",
            )

    def _check_replaced(self, data: bytes, now_ns: int) -> None:
        old_urn, urn, side, qty, price, tif, order_id, state = _REPLACED.unpack_from(data)
        self._day.accepted.add(urn)
        self._check_first(urn)
        old = self._known(old_urn)
        if old is None:
            if self._is_whole:
                self._note(Kind.IMPOSSIBLE, f"order {urn} replaces {old_urn}, which never existed")
        else:
            if old.is_over:
                self._note(
                    Kind.IMPOSSIBLE, f"order {urn} replaces {old_urn}, which was no longer open"
                )
            if old.side != side:
                self._note(Kind.CONTRADICTED, f"order {urn} changed its side")
            old.is_over = True
        done = 0 if old is None else old.done
        self._check_replace(urn, old_urn, now_ns, qty=qty, old=old)
        self._rules.note_order_id(self._evidence.user, order_id)
        order = self._orders[urn] = _Order(side, qty, price, tif, state == _DEAD or qty == 0, done)
        order.may_lack_fills = old is None or old.may_lack_fills
        said = self._optional_fields(data[_REPLACED.size + _LENGTH_BYTES :], urn, "replaced")
        order.is_for_the_open = said.get(Tag.CROSS_TYPE) == m.CROSS_OPENING

    def _check_replace(
        self, urn: int, old_urn: int, now_ns: int, *, qty: int, old: _Order | None
    ) -> None:
        """Check a replace. `old` is the replaced order, if its acceptance was received."""
        sent = self._day.sent_as(urn)
        if sent is not None and sent.first_ns > now_ns > 0:
            self._note(Kind.REORDERED, f"replace {urn} was applied before it was requested")
        asked = [
            _REPLACE_SENT.unpack_from(message)
            for message in self._day.sent_under(urn, m.ReplaceRequest.TYPE)
        ]
        if not asked:
            if now_ns:
                self._note(Kind.INVENTED, f"order {urn} replaced {old_urn} without a request")
        elif not any(
            wanted_old == old_urn
            and (old is None or old.can_have(qty, expected=max(wanted_qty - old.done, 0)))
            for wanted_old, _, wanted_qty in asked
        ):
            self._note(
                Kind.CONTRADICTED,
                f"replace {urn} was applied with attributes other than those requested",
            )

    def _check_rejected(self, data: bytes, now_ns: int) -> None:
        (urn,) = _REJECTED.unpack_from(data)
        self._check_first(urn)
        self._refused.add(urn)
        self._day.rejected.add(urn)
        sent = self._day.sent_as(urn)
        if sent is not None and sent.first_ns > now_ns > 0:
            self._note(Kind.REORDERED, f"order {urn} was rejected before it was entered")

    def _check_canceled(self, data: bytes, _now_ns: int) -> None:
        urn, qty = _CANCELED.unpack_from(data)
        order = self._living(urn, "canceled")
        if order is not None:
            self._reduce(order, urn, qty)

    def _check_modified(self, data: bytes, _now_ns: int) -> None:
        urn, side, leaves = _MODIFIED.unpack_from(data)
        order = self._living(urn, "modified")
        if order is None:
            return
        if side != order.side:
            self._note(Kind.CONTRADICTED, f"order {urn} changed its side")
        if leaves >= order.leaves:
            self._note(Kind.IMPOSSIBLE, f"order {urn} was modified without being reduced")
        self._reduce(order, urn, order.leaves - leaves)

    def _check_prevented(self, data: bytes, now_ns: int) -> None:
        """Check a reduction by self-trade prevention; DECREMENT counts as executed."""
        urn, qty, strategy = _PREVENTED.unpack_from(data)
        order = self._known(urn)
        if order is not None and strategy == _DECREMENT:
            order.done += qty
        self._check_canceled(data, now_ns)

    def _check_executed(self, data: bytes, _now_ns: int) -> None:
        urn, qty, price, match_id = _EXECUTED.unpack_from(data)
        self._fills.add(match_id << 32 | urn)
        order = self._living(urn, "executed")
        if order is None:
            return
        if order.last_match == match_id:
            self._note(Kind.DUPLICATED, f"order {urn} was executed twice in match {match_id}")
        order.last_match = match_id
        is_buy = order.side == _BUY
        is_beyond = price > order.limit if is_buy else price < order.limit
        if is_beyond and order.limit != _MARKET:
            self._note(Kind.IMPOSSIBLE, f"order {urn} was executed at {price}, beyond its limit")
        self._rules.note_match(match_id, (self._evidence.user, urn, qty, price, is_buy))
        order.done += qty
        self._reduce(order, urn, qty)

    def _check_triggered(self, data: bytes, _now_ns: int) -> None:
        """A triggered stop order may have another limit than in its acceptance."""
        urn, price = _TRIGGERED.unpack_from(data)
        order = self._living(urn, "triggered")
        if order is not None:
            order.limit = price

    def _check_restated(self, data: bytes, _now_ns: int) -> None:
        """Follow a split, a release, and a stop order that stays open at its protection price."""
        (urn,) = _RESTATED.unpack_from(data)
        said = self._optional_fields(data[_RESTATED.size :], urn, "restated")
        is_split, reason = Tag.EXECUTED_QUANTITY in said, said.get(Tag.VENUE_REASON)
        if not is_split and reason not in {RestatedReason.PROTECTED, RestatedReason.RELEASED}:
            return
        order = self._living(urn, "restated")
        if order is None:
            return
        order.limit = said.get(Tag.DISPLAY_PRICE, order.limit)
        leaves = said.get(Tag.DISPLAY_QUANTITY, 0)
        if is_split:
            order.leaves, order.done = leaves, said[Tag.EXECUTED_QUANTITY]
        elif reason == RestatedReason.PROTECTED and not order.can_have(
            leaves, expected=order.leaves
        ):
            text = f"order {urn} was restated with {leaves} open instead of {order.leaves}"
            self._note(Kind.CONTRADICTED, text)

    def _optional_fields(self, appendage: bytes, urn: int, what: str) -> dict[int, int]:
        try:
            return numbers_of(appendage)
        except ProtocolError:
            self._note(Kind.CONTRADICTED, f"order {urn} was {what} with malformed fields")
            return {}

    def _check_broken(self, data: bytes, _now_ns: int) -> None:
        urn, match_id = _BROKEN.unpack_from(data)
        fill = match_id << 32 | urn
        if fill in self._broken_fills:
            self._note(Kind.DUPLICATED, f"match {match_id} of order {urn} was busted twice")
        elif fill not in self._fills and self._is_whole:
            text = f"match {match_id} of order {urn} was busted but never executed"
            self._note(Kind.IMPOSSIBLE, text)
        self._broken_fills.add(fill)

    def _check_day_end(self, data: bytes, _now_ns: int) -> None:
        if data[9:10] == _DAY_END and self._is_whole:
            for urn, order in self._orders.items():
                if order.ends_with_the_day and not order.is_over:
                    self._note(
                        Kind.IMPOSSIBLE, f"day order {urn} was still open after the end of its day"
                    )

    def _known(self, urn: int) -> _Order | None:
        """The order with this number, of today or of an earlier day."""
        order = self._orders.get(urn)
        if order is None and urn in self._earlier:
            order = self._orders[urn] = self._earlier.pop(urn)
            if order.ends_with_the_day:
                self._note(Kind.IMPOSSIBLE, f"order {urn} from an earlier day is still open")
        return order

    def _living(self, urn: int, what: str) -> _Order | None:
        """The order, if it can be checked. Events of a finished one are violations."""
        order = self._known(urn)
        if order is None:
            if self._is_whole:
                self._note(Kind.IMPOSSIBLE, f"order {urn} was {what} but never accepted")
        elif order.is_over:
            self._note(Kind.IMPOSSIBLE, f"order {urn} was {what} when it was no longer open")
            return None
        return order

    def _reduce(self, order: _Order, urn: int, qty: int) -> None:
        order.leaves -= qty
        if order.leaves < 0:
            text = (
                f"order {urn}: the executed and canceled quantity exceeds the order quantity "
                f"by {-order.leaves}"
            )
            self._note(Kind.IMPOSSIBLE, text)
        order.is_over = order.leaves <= 0

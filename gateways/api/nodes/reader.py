"""Hands the venue's events to the topics that are followed, and to the requests that wait.

Called by the link with whole records. Other events only cost a look at their heads. Promises:
events are handed on in order, answers to requests included; a fault in one topic ends it alone.
"""

from collections.abc import Callable
from typing import Final

from oms.bounds import EVENT_BYTES
from oms.gateways.api.nodes.followed_topic import FollowedTopic, Held
from oms.messages.enums import EventKind
from oms.messages.event_records import pick, place_of, unpack_event
from oms.messages.order import OrderState
from oms.wire.followed_events import next_followed, skip_known_statuses

_HEAD: Final = pick("kind", "event_seq", "topic_seq", "timestamp_ns", "account_id", "instrument_id")
_SEQ_AND_TIME: Final = pick("event_seq", "timestamp_ns")
_TRADE: Final = int(EventKind.TRADE)  # this kind and those with higher numbers are public
_BUST: Final = int(EventKind.TRADE_BUST)
_PHASE: Final = int(EventKind.PHASE_CHANGED)
_STATUS: Final = int(EventKind.ORDER_STATUS)
_PHASE_AT: Final = place_of("reason")
_BURST_BYTES: Final = 64 * EVENT_BYTES  # Compiled code defers the events of a longer frame.
LEADS: Final = frozenset((int(EventKind.ORDER_NAME), int(EventKind.ORDER_TERMS)))

Handle = Callable[[bytes, int], object]
FindOrder = Callable[[int], OrderState | None]


class EventReader:
    """See the module's header."""

    def __init__(self) -> None:
        self.event_seq = self.time_ns = 0  # of the last event
        self.accounts: dict[int, FollowedTopic] = {}
        self.instruments: dict[int, FollowedTopic] = {}
        # By instrument_id, changes since the directory was read.
        self.last_prices: dict[int, int] = {}
        self.phases: dict[int, int] = {}
        self.tops: dict[int, tuple[int, int]] = {}  # best bid and ask; 0: none
        self.forgotten_top_count = 0  # A response from before its last change may be outdated.
        self.handlers: dict[int, Handle] = {}  # by kind, for events without a topic
        self.surveyed: dict[int, FindOrder] = {}  # These accounts need their unknown orders.
        self.day_seq = 0  # the trading day's DAY_STARTED event; 0: not known
        self._lead = b""  # records at the last frame's end that lead the next frame's first event

    def know_day(self, day_seq: int) -> int:
        """Take the day's first event. Returns that of the day before if the day is new, else 0."""
        before, self.day_seq = self.day_seq, max(self.day_seq, day_seq)
        return before if self.day_seq > before else 0

    def forget_top(self, instrument_id: int) -> None:
        self.tops.pop(instrument_id, None)
        self.forgotten_top_count += 1

    def read(self, data: bytes) -> None:
        offset = len(self._lead)
        if offset:
            data = self._lead + data
        accounts, instruments, handlers = self.accounts, self.instruments, self.handlers
        tops, prices = self.tops, self.last_prices
        queues: dict[int, Held] = {}
        while True:
            offset = next_followed(
                data, offset, accounts, instruments, handlers, tops, prices, queues
            )
            if offset < 0:
                break
            head = _HEAD.unpack_from(data, offset)
            kind, event_seq, topic_seq, time_ns, account_id, instrument_id = head
            if topic_seq:
                if kind < _TRADE:
                    followed = accounts.get(account_id)
                else:
                    followed = instruments.get(instrument_id)
                    if kind == _BUST:
                        self._note_bust(instrument_id, data, offset)
                    elif kind == _PHASE:
                        self.phases[instrument_id] = data[offset + _PHASE_AT]
                        self.forget_top(instrument_id)  # during a call there is no best price
                if followed is not None:
                    try:
                        followed.take_new(data, offset, topic_seq)
                    except Exception as error:  # noqa: BLE001 - the edge of one topic
                        followed.fail(error)
                    left_bytes = len(data) - offset
                    if left_bytes > _BURST_BYTES and (
                        held := followed.queue_for(left_bytes // EVENT_BYTES)
                    ):
                        queues[account_id] = held
            else:
                if kind == _STATUS:  # A frame can have a thousand of them.
                    offset = skip_known_statuses(data, offset, self.surveyed.get(account_id))
                    event_seq, time_ns = _SEQ_AND_TIME.unpack_from(data, offset)
                self.event_seq, self.time_ns = event_seq, time_ns
                handlers[kind](data, offset)
            offset += EVENT_BYTES
        for account_id in queues:
            accounts[account_id].recount()
        self.event_seq, self.time_ns = _SEQ_AND_TIME.unpack_from(data, len(data) - EVENT_BYTES)
        self._lead = _lead_at_end(data)

    def _note_bust(self, instrument_id: int, data: bytes, offset: int) -> None:
        last_price = unpack_event(data, offset).last_price
        if last_price is not None:
            self.last_prices[instrument_id] = last_price


def _lead_at_end(data: bytes) -> bytes:
    """The records that lead the next frame's first event."""
    start = len(data)
    while start and data[start - EVENT_BYTES] in LEADS:
        start -= EVENT_BYTES
    return data[start:]

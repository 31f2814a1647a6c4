"""Sends an account's trade updates as server-sent events, at `/v2/events/trades`.

An event's ID contains the sequence number of the account's channel, so a client can resume at any
gateway, for as long as the nodes keep the events.
"""

import asyncio
import json
from collections.abc import AsyncIterator
from typing import Final, NamedTuple

from oms.gateways.api.following.channels import Channel
from oms.gateways.api.schema.problems import Refusal, wrong_field
from oms.gateways.api.schema.text import NS, read_time, write_time
from oms.gateways.api.stream_end import End
from oms.gateways.api.stream_numbers import read_seq, write_seq
from oms.gateways.api.streams.stream import Stream
from oms.gateways.dialects import incomplete, queries
from oms.gateways.dialects.alpaca import parameters
from oms.gateways.dialects.alpaca.trade_updates import TradeUpdates
from oms.gateways.dialects.alpaca.words import account_uuid
from oms.gateways.dialects.connection import JsonMessage, encode
from oms.gateways.dialects.table import DialectRequest, Operation, StreamedResponse
from oms.messages.event_records import pick
from oms.messages.words import NS_PER_MS

_ALPHABET: Final = "0123456789ABCDEFGHJKMNPQRSTVWXYZ"  # An event ID is a ULID.
_ID_LENGTH: Final = 26
_PLACE_BITS: Final = 80  # The time in milliseconds comes before these bits.
_NUMBER_AND_TIME: Final = pick("topic_seq", "timestamp_ns")
_LATE_NS: Final = NS  # A gateway can receive an event so long after the log's time has passed it.
_HEARTBEAT: Final = b": heartbeat\n\n"


class _Span(NamedTuple):
    """The updates that a client has asked for.

    One event of the venue makes at most two updates. The *place* of its last update is twice its
    sequence number plus one.
    """

    after_place: int
    last_place: int | None
    since_ns: int
    until_ns: int | None

    @property
    def after_seq(self) -> int:
        """The last event of the channel that makes no update for this client."""
        return max((self.after_place + 1) // 2 - 1, 0)


def _event_id(time_ns: int, place: int) -> str:
    number = time_ns // NS_PER_MS << _PLACE_BITS | place
    return "".join(_ALPHABET[number >> 5 * digit & 31] for digit in reversed(range(_ID_LENGTH)))


def _read_place(request: DialectRequest, name: str) -> int | None:
    """The place in an event ID. Raises: Refusal."""
    return _read_id(request, name)[1] if name in request.parameters else None


def _read_id(request: DialectRequest, name: str) -> tuple[int, int]:
    """The time in milliseconds and the place in an event ID. Raises: Refusal."""
    text = request.parameters[name]
    if len(text) != _ID_LENGTH or not set(text.upper()) <= set(_ALPHABET):
        raise wrong_field(name, "must be the event_id of an event")
    number = 0
    for character in text.upper():
        number = number * len(_ALPHABET) + _ALPHABET.index(character)
    return divmod(number, 1 << _PLACE_BITS)


async def _numbers_and_times(channel: Channel, from_seq: int) -> list[tuple[int, int]]:
    """The first events that the nodes keep from this sequence number on. Raises: Refusal."""
    records = (await channel.past(from_seq)).data
    return [(seq, time_ns) for seq, time_ns in _NUMBER_AND_TIME.iter_unpack(records) if seq]


async def _last_seq_before(channel: Channel, since_ns: int) -> int:
    """The last event that is older than this time, or is no longer kept. Raises: Refusal."""
    low, high = 0, channel.seq
    while low < high:
        middle = (low + high + 1) // 2
        events = await _numbers_and_times(channel, middle)
        if not events:
            return high
        older = [seq for seq, time_ns in events if time_ns < since_ns]
        last_older = older[-1] if older else events[0][0] - 1
        if last_older < middle:
            high = middle - 1
        elif len(older) < len(events):
            return min(last_older, high)
        else:
            low = min(last_older, high)
    return low


async def _read_span(request: DialectRequest, channel: Channel) -> _Span:
    """Raises: Refusal."""
    for name in ("since_id", "until_id"):
        parameters.reject_combination(request, name, "since", "until")
    for end, start in (("until", "since"), ("until_id", "since_id")):
        if end in request.parameters and start not in request.parameters:
            raise wrong_field(start, f"is required with {end}", code="MISSING")
    since_ns, until_ns = (parameters.time_ns(request, name) for name in ("since", "until"))
    after_place, last_place = (_read_place(request, name) for name in ("since_id", "until_id"))
    if since_ns is not None:
        since_ns = max(since_ns, request.call.venue.reset_ns() + 1)
    if after_place is None:
        after_seq = channel.seq if since_ns is None else await _last_seq_before(channel, since_ns)
        return _Span(2 * after_seq + 1, None, since_ns or 0, until_ns)
    span = _Span(after_place, last_place, 0, None)
    if span.after_seq > channel.seq:
        raise Refusal("NOT_FOUND", "since_id is beyond the account's last event")
    if span.after_seq < channel.seq:
        events = await _numbers_and_times(channel, span.after_seq + 1)
        if not events or events[0][0] > span.after_seq + 1:
            raise Refusal("NOT_FOUND", "the events after since_id are no longer kept")
    if request.call.venue.names.directory.history:
        await _reject_lost_event(request, channel)
    return span


async def _reject_lost_event(request: DialectRequest, channel: Channel) -> None:
    """A restored venue has given the place of a lost event to a later one. Raises: Refusal."""
    time_ms, place = _read_id(request, "since_id")
    if time_ms > request.call.venue.names.directory.restored_ns // NS_PER_MS or place < 2:
        return
    events = await _numbers_and_times(channel, place // 2)
    if [(seq, time_ns // NS_PER_MS) for seq, time_ns in events[:1]] != [(place // 2, time_ms)]:
        text = "since_id is from before a restore, and the venue does not have its event"
        raise Refusal("NOT_FOUND", text)


class _EventSource:
    """The body of one response."""

    def __init__(self, request: DialectRequest, channel: Channel, span: _Span) -> None:
        self._request, self._channel, self._span = request, channel, span
        self._account = queries.own_account(request)
        self._account_id = request.call.venue.names.account_id(self._account)
        self._account_uuid = account_uuid(self._account_id)
        self._updates = TradeUpdates()
        self._seq = span.after_seq  # The last event that has been translated.
        self._is_past_until = self._has_lost_channel = False

    async def start(self, stream: Stream) -> AsyncIterator[bytes]:
        return self._pieces(stream)

    async def _pieces(self, stream: Stream) -> AsyncIterator[bytes]:
        command = {"op": "subscribe", "channel": "orders", "account": self._account}
        command["after"] = write_seq(self._seq, self._request.call.venue.names.directory)
        right = stream.right_to(self._account_id)
        # A subscription with many past events waits until this loop has taken some of them.
        subscribing = asyncio.ensure_future(stream.read(_only(encode(command)), stream.obey))
        try:
            async for pieces in stream.translated(self, has_heartbeats=True):
                for piece in pieces:
                    yield piece
                if self._has_lost_channel:
                    stream.end(End.GONE)
                elif self._is_complete() and right.holds():
                    return
        finally:
            subscribing.cancel()

    def translate_now(self, _texts: list[bytes]) -> None:
        return None

    async def translate(self, text: bytes) -> list[bytes]:
        message = json.loads(text)
        if message["type"] == "heartbeat":
            return [_HEARTBEAT]
        self._has_lost_channel = message["type"] == "error"
        if "order" not in message:
            return []
        time_ns, until_ns = read_time(message["time"]) or 0, self._span.until_ns
        self._is_past_until = until_ns is not None and time_ns > until_ns
        events = [] if self._is_past_until else await self._events(message, time_ns)
        return [b"data: " + encode(event) + b"\n\n" for event in events]

    async def _events(self, message: JsonMessage, time_ns: int) -> list[JsonMessage]:
        span, directory = self._span, self._request.call.venue.names.directory
        self._seq = read_seq(message["seq"], directory)
        if time_ns < span.since_ns:
            return []
        updates = await self._updates.translate(self._request, message)
        common = {"at": message["time"], "account_id": self._account_uuid}
        return [
            update | common | {"event_id": _event_id(time_ns, place)}
            for place, update in enumerate(updates, 2 * self._seq + 2 - len(updates))
            if place > span.after_place and (span.last_place is None or place <= span.last_place)
        ]

    def _is_complete(self) -> bool:
        span = self._span
        if self._is_past_until:
            return True
        if span.last_place is not None:
            return self._seq >= span.last_place // 2
        has_all = self._channel.followed.is_current and self._seq >= self._channel.seq
        if span.until_ns is None or not has_all:
            return False
        return self._request.call.venue.requests.log_ns() > span.until_ns + _LATE_NS


async def _only(message: bytes) -> AsyncIterator[bytes]:
    yield message


async def _stream_trade_events(request: DialectRequest) -> StreamedResponse:
    venue, account = request.call.venue, queries.own_account(request)
    with venue.entries.behind_subscription(venue.names.account_id(account)):
        channel = await venue.accounts.channel(request.call.asker, account)
    span = await _read_span(request, channel)
    response = StreamedResponse(_EventSource(request, channel, span).start)
    if "since" in request.parameters and channel.seq:
        upcoming = channel.seq + 1, venue.requests.log_ns()
        first_seq, first_ns = next(iter(await _numbers_and_times(channel, 1)), upcoming)
        if first_seq > 1 and span.since_ns < first_ns:
            text = f"events before {write_time(first_ns)} are no longer kept"
            return response._replace(headers=[(incomplete.HEADER, text.encode())])
    return response


TRADE_EVENTS: Final = {
    "GET /v2/events/trades": Operation(
        _stream_trade_events, takes="since until since_id until_id", is_streamed=True
    )
}

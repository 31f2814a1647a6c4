"""Orders that are timed, by the frames that the venue's own code makes."""

import struct

import msgspec

from oms.bounds import EVENT_BYTES
from oms.gateways.order_timer import EVERY_NS, GIVEN_UP_NS, OrderTimer
from oms.messages.commands import CancelOrder, Command
from oms.messages.event_records import place_of
from oms.messages.link import Push, Records
from oms.wire import frames
from tests.support.link_venue import GATEWAY_ID, LinkVenue

MS = 1_000_000


def push(*commands: Command) -> bytes:
    """As the link sends them."""
    return msgspec.msgpack.encode(Push(GATEWAY_ID, list(commands)))


def events(data: bytes) -> bytes:
    """As a node publishes them."""
    return frames.pack(frames.FrameKind.ENGINE, 1, 1, 0, data)


def test_order_takes_until_its_outcome_is_here() -> None:
    """Another order's outcome is not it; a second order is not timed beside it."""
    venue, timer = LinkVenue(), OrderTimer()
    venue.start()
    client = venue.log_in()
    first, second, third = (venue.order(client, number) for number in (1, 2, 3))
    timer.pushed(push(first, second), 100 * MS)
    timer.pushed(push(third), 150 * MS)
    timer.heard(events(venue.apply([first])), 200 * MS)
    assert sum(timer.times.counts) == 0
    timer.heard(events(venue.apply([second])), 300 * MS)
    assert timer.times.sum_ns == 200 * MS
    timer.heard(events(venue.apply([third])), 400 * MS)
    assert sum(timer.times.counts) == 1


def test_outcome_may_come_by_a_replay() -> None:
    """After a change of leader: these are the slow ones, and must not be missing."""
    venue, timer = LinkVenue(), OrderTimer()
    venue.start()
    order = venue.order(venue.log_in(), 1)
    timer.pushed(push(order), 0)
    data = venue.apply([order], lost=True)
    timer.heard(msgspec.msgpack.encode(Records(data, 1, 1, is_end=True)), 700 * MS)
    assert timer.times.sum_ns == 700 * MS


def test_only_new_orders_are_timed_and_none_for_ever() -> None:
    """Heartbeats and cancels pass; an order that nobody answers makes room for another."""
    venue, timer = LinkVenue(), OrderTimer()
    venue.start()
    client = venue.log_in()
    lost, order = venue.order(client, 1), venue.order(client, 2)
    cancel = CancelOrder(lost.session_id, lost.conn_epoch, 1, 1 << 62, 0, 1, 0)
    timer.pushed(push(), 0)
    timer.pushed(push(cancel), 0)
    timer.pushed(push(lost), 0)
    timer.pushed(push(order), GIVEN_UP_NS - 1)
    venue.apply([lost])
    timer.heard(events(venue.apply([order])), GIVEN_UP_NS)
    assert sum(timer.times.counts) == 0
    timer.pushed(push(order), GIVEN_UP_NS)
    timer.heard(events(venue.apply([order])), GIVEN_UP_NS + 1)
    assert sum(timer.times.counts) == 0, "the repeat has no outcome of its own"


def test_what_only_looks_like_the_outcome_is_passed_over_wherever_it_is() -> None:
    """A trade's number and fee, say, at the end of a frame: nothing may be read behind that, for
    who fails here keeps every client from hearing of these events.
    """
    venue, timer = LinkVenue(), OrderTimer()
    venue.start()
    order = venue.order(venue.log_in(), 1)
    timer.pushed(push(order), 0)
    numbers = struct.pack("<QI", order.client_seq, order.conn_epoch)
    for place in range(EVENT_BYTES - len(numbers) + 1):
        if place != place_of("client_seq"):
            last = (bytes(place) + numbers).ljust(EVENT_BYTES, b"\0")
            timer.heard(events(bytes(EVENT_BYTES) + last), 100 * MS)
    assert sum(timer.times.counts) == 0
    timer.heard(events(venue.apply([order])), 200 * MS)
    assert timer.times.sum_ns == 200 * MS


def test_at_most_a_hundred_a_second() -> None:
    """Timing is for somebody who looks now and then."""
    venue, timer = LinkVenue(), OrderTimer()
    venue.start()
    client = venue.log_in()
    for number, now_ns in enumerate((0, EVERY_NS - 1, EVERY_NS), 1):
        order = venue.order(client, number)
        timer.pushed(push(order), now_ns)
        timer.heard(events(venue.apply([order])), now_ns)
    assert sum(timer.times.counts) == 2

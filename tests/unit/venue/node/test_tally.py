"""What is counted beside the engine, by events that it makes."""

import msgspec

from oms.bounds import EVENT_BYTES
from oms.messages.enums import EventKind, Side
from oms.messages.reasons import NameReject, RejectReason
from oms.venue.node.numbers import _REASONS
from oms.venue.plane.node import Tally
from tests.support.link_venue import LinkVenue

MS = 1_000_000


def test_orders_trades_and_refusals_are_counted() -> None:
    """Two orders that trade, one that rests, two that are refused for their price."""
    venue = LinkVenue()
    venue.start()
    client = venue.log_in()
    venue.clock.now_ns += MS
    tally = Tally(venue.clock.wall_ns())
    good = [venue.order(client, number) for number in (1, 2, 3)]
    good[1] = msgspec.structs.replace(good[1], side=Side.SELL, account_id=2)
    bad = [venue.order(client, number, price=990_001) for number in (4, 5)]
    tally.note(venue.apply([*good, *bad]), venue.clock.wall_ns() + 3 * MS, is_leading=True)
    assert (tally.orders, tally.executions) == (3, 2)
    assert tally.rejects[RejectReason.BAD_PRICE] == sum(tally.rejects) == 2
    assert tally.commits.sum_ns == 3 * MS


def test_what_was_before_the_start_is_not_counted() -> None:
    """A start applies the end of the log once more; a follower has another clock."""
    venue = LinkVenue()
    venue.start()
    client = venue.log_in()
    tally = Tally(venue.clock.wall_ns() + MS)
    tally.note(venue.apply([venue.order(client, 1)]), venue.clock.wall_ns(), is_leading=True)
    assert tally.orders == 0
    venue.clock.now_ns += MS
    data = venue.apply([venue.order(client, 2)])
    tally.note(data, venue.clock.wall_ns(), is_leading=False)
    assert tally.orders == 1
    assert sum(tally.commits.counts) == 0


def test_no_reason_is_too_much() -> None:
    """Names have reasons of their own, behind the others; a count must never end a node."""
    tally = Tally(0)
    for reason in range(256):
        event = bytearray(EVENT_BYTES)
        event[0], event[2] = EventKind.ORDER_REJECTED, reason
        tally.note(bytes(event), 0, is_leading=True)
    assert sum(tally.rejects) == 256
    assert _REASONS.keys() >= {reason.name for reason in NameReject}

"""Hashes a slice of the canonical state: `scrub_digest`.

Called by the engine. Promises: the same words as `oms/_core/image/scrub.pxd`.
"""

from collections.abc import Iterator
from itertools import pairwise
from typing import Final, TypeVar

from oms.messages.enums import Side
from oms.reference import hashing
from oms.reference.image import digest
from oms.reference.instrument import Stops
from oms.reference.state.state import Venue

SLOTS: Final = 4_096  # order slots in one step
ENTITIES: Final = 1_024  # instruments, participants, accounts, client order ids
HEAVY: Final = 16  # users (each with its grants), sessions (each with its window)
_MASK: Final = 0xFFFF_FFFF_FFFF_FFFF

_T = TypeVar("_T")


def window_at(step: int, count: int, width: int) -> range:
    """The ids of a table of `count` that are in the slice."""
    windows = -(-count // width)
    start = step % windows * width if windows else 0
    return range(start + 1, min(start + width, count) + 1)


def scrub_digest(venue: Venue, step: int) -> int:
    lanes = [1, 2, 3, 4]
    hashing.mix(lanes, list(_words_of_step(venue, step)))
    return hashing.finish(lanes)


def _words_of_step(venue: Venue, step: int) -> Iterator[int]:
    yield from digest.counter_words(venue)
    yield from _slot_words(venue, window_at(step, venue.numbers.highest_slot, SLOTS))
    for instrument in _in_slice(venue.instruments, step, ENTITIES):
        yield from digest.instrument_words(instrument)
        yield from digest.print_words(venue.stops_of(instrument.instrument_id))
        yield from digest.peg_words(venue.pegs_of(instrument.instrument_id))
    for participant in _in_slice(venue.participants, step, ENTITIES):
        yield from digest.participant_words(participant)
    for account in _in_slice(venue.accounts, step, ENTITIES):
        yield from digest.account_words(account)
    yield _positions(venue, window_at(step, len(venue.accounts), ENTITIES))
    for user in _in_slice(venue.users, step, HEAVY):
        yield from digest.user_words(user)
        for (user_id, account_id), bits in venue.grants.items():
            if user_id == user.user_id and bits:
                yield from (user_id, account_id, bits)
    for session in _in_slice(venue.sessions, step, HEAVY):
        yield from digest.session_words(session)
    yield from digest.currency_words(venue)
    yield from digest.day_work_words(venue)
    yield from digest.task_words(venue)
    keys = window_at(step, len(venue.keyed), ENTITIES)
    yield from digest.key_words(venue, (number - 1 for number in keys))
    yield from digest.fee_words(venue)
    yield from digest.tick_words(venue)
    yield venue.trades_max
    yield venue.numbers.day_match_id
    first, last = digest.trade_range(venue)
    window = window_at(step, last + 1 - first, ENTITIES)
    yield from digest.trade_words(venue, range(first + window.start - 1, first + window.stop - 1))
    yield from digest.movement_words(venue, _in_slice(venue.movements, step, ENTITIES))
    if venue.capacities is None:
        return
    yield from venue.default_limits
    for table in (venue.account_limits, venue.session_limits):
        yield from digest.limits_words(table[0])
        for limits in _in_slice(table[1:], step, HEAVY):
            yield from digest.limits_words(limits)
    ids = venue.client_order_ids
    if ids.highest:
        yield from digest.id_counter_words(ids)
        yield from digest.id_words(ids, window_at(step, ids.highest, ENTITIES))
    yield from digest.act_words(venue)


def _in_slice(table: list[_T], step: int, width: int) -> list[_T]:
    """The entries in the slice; their ids are places in the table, from 1."""
    return [table[number - 1] for number in window_at(step, len(table), width)]


def _slot_words(venue: Venue, window: range) -> Iterator[int]:
    """Orders and free slots, each with the next slot in its list."""
    behind = dict(pairwise(reversed(venue.free_slots)))
    for book in venue.books:
        for levels in book.ladders:
            for level in levels.values():
                behind.update(pairwise(order.slot for order in level.values()))
    for stops in venue.stops:
        behind.update(_neighbors(stops))
    for instrument in venue.instruments:
        dormant = instrument.dormant
        for orders in (dormant.legs, dormant.for_open, dormant.for_close):
            behind.update(pairwise(order.slot for order in orders.values()))
    for slot in window:
        order = venue.slots.get(slot)
        if order is None:
            yield slot
        else:
            yield from digest.order_words(venue, order)
        yield behind.get(slot, 0)


def _neighbors(stops: Stops) -> Iterator[tuple[int, int]]:
    """Pairs of neighbors: stop orders of one price, and elected ones; not trailing ones."""
    in_a_row = (o for o in digest.in_their_places(stops) if o.is_elected or not o.trail)
    for one, other in pairwise(in_a_row):
        is_one_price = (one.trigger, one.side == Side.BUY, one.stop_price) == (
            other.trigger,
            other.side == Side.BUY,
            other.stop_price,
        )
        if one.is_elected or (is_one_price and not other.is_elected):
            yield one.slot, other.slot


def _positions(venue: Venue, accounts: range) -> int:
    """The sum of the positions' hashes, because their order is not defined."""
    total = 0
    for key, position in venue.positions.items():
        if key[0] in accounts:
            lanes = [1, 2, 3, 4]
            hashing.mix(lanes, digest.position_words(key, position))
            total += hashing.finish(lanes)
    return total & _MASK

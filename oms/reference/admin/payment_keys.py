"""Applies a command that moves cash or shares at most once for each idempotency key.

Up to rule version 10, `venue.keyed` is a ring that overwrites its oldest key. From version 11 on,
it is a queue, oldest first. A key is evicted only if the queue is full and the key is older than
PAYMENT_KEY_NS. The queue also has the outcomes of the ACTs that have made a payment.
"""

from collections.abc import Callable, Sequence

from msgspec.structs import replace

from oms.bounds import ACT_KEYS_MAX, PAYMENT_KEY_NS, PAYMENT_KEYS_MAX, POSTING_KEYS_MAX
from oms.messages.enums import LaterKind
from oms.messages.reasons import RejectReason
from oms.messages.rule_versions import RULES_LASTING_KEYS, RULES_REPEATED_KEYS
from oms.reference.events.order_events import Events
from oms.reference.money import KeyedPosting
from oms.reference.state.state import ActOutcome, Venue


def once(venue: Venue, events: Events, posting: KeyedPosting, apply: Callable[[], int]) -> int:
    """Call `apply` unless the idempotency key was used before. Return the reject reason or NONE."""
    if not posting.key:
        return apply()
    used = _find(venue, posting.key, user_id=0)
    if used is not None:
        events.is_repeat = used == posting and venue.numbers.rule_version >= RULES_REPEATED_KEYS
        return RejectReason.NONE if used == posting else RejectReason.WRONG_KEY
    if not has_room(venue, 1):
        return RejectReason.KEYS_FULL
    reason = apply()
    if not reason:
        _add(venue, posting)
    return reason


def are_lasting(venue: Venue) -> bool:
    return venue.numbers.rule_version >= RULES_LASTING_KEYS


def recent_count(venue: Venue) -> int:
    """Return the number of payment idempotency keys that are too recent to be evicted."""
    return sum(venue.numbers.last_timestamp - time < PAYMENT_KEY_NS for time in venue.key_times)


def has_room(venue: Venue, count: int) -> bool:
    return not are_lasting(venue) or recent_count(venue) + count <= _capacity(venue)


def places_for_act(venue: Venue, keys: Sequence[int]) -> int:
    """Return how many entries an ACT can add to the queue of idempotency keys, with its own key.

    `keys` are the idempotency keys of the ACT's payment commands.

    The result is 0 if every payment is a repeat. Otherwise, a known key that is no longer recent
    counts too, because an earlier payment of the ACT can evict it.
    """
    known = [_find(venue, key, user_id=0) for key in keys]
    if None not in known:
        return 0
    recent = venue.keyed[len(venue.keyed) - recent_count(venue) :]
    return 1 + sum(key != 0 and kept not in recent for key, kept in zip(keys, known, strict=True))


def find_act(venue: Venue, user_id: int, key: int) -> ActOutcome | None:
    kept = _find(venue, key, user_id=user_id)
    if kept is None:
        return None
    return ActOutcome(key, kept.amount, kept.cost, user_id, kept.to_account_id, kept.instrument_id)


def add_act(venue: Venue, act: ActOutcome) -> None:
    _add(venue, _as_posting(act))


def _as_posting(act: ActOutcome) -> KeyedPosting:
    """Pack an ACT's outcome into a `KeyedPosting`, the entry type of the idempotency key queue."""
    return KeyedPosting(
        key=act.key,
        kind=LaterKind.ACT,
        account_id=act.user_id,
        instrument_id=act.applied,
        amount=act.fingerprint,
        to_account_id=act.reason,
        cost=act.first_event,
        currency_id=0,
    )


def begin_lasting(venue: Venue) -> None:
    """Turn the ring of payment idempotency keys of rule version 10 into a queue.

    The keys get the present time, so their retention period starts now.

    The ring of ACT outcomes does not record which ACTs made a payment, so every ACT that applied a
    command is copied too.
    """
    assert venue.capacities is not None, "admin records are ignored before genesis"
    venue.capacities = replace(venue.capacities, payment_keys_max=PAYMENT_KEYS_MAX)
    oldest = venue.numbers.keys_taken % POSTING_KEYS_MAX
    venue.keyed = [*venue.keyed[oldest:], *venue.keyed[:oldest]]
    oldest = venue.numbers.acts_taken % ACT_KEYS_MAX
    acts = (*venue.acts[oldest:], *venue.acts[:oldest])
    venue.keyed += [_as_posting(act) for act in acts if act.applied]
    venue.key_times = [venue.numbers.last_timestamp] * len(venue.keyed)
    venue.numbers.keys_taken = 0


def forget_all(venue: Venue) -> None:
    venue.keyed.clear()
    venue.key_times.clear()


def _capacity(venue: Venue) -> int:
    assert venue.capacities is not None, "admin records are ignored before genesis"
    return venue.capacities.payment_keys_max


def _find(venue: Venue, key: int, *, user_id: int) -> KeyedPosting | None:
    """Find the idempotency key of a user's ACT, or that of a command if `user_id` is 0."""
    for kept in venue.keyed:
        if kept.key == key and (kept.account_id if kept.kind == LaterKind.ACT else 0) == user_id:
            return kept
    return None


def _add(venue: Venue, posting: KeyedPosting) -> None:
    if not are_lasting(venue):
        place = venue.numbers.keys_taken % POSTING_KEYS_MAX
        venue.numbers.keys_taken += 1
        # The slice assignment appends while the ring is not full, and then overwrites the oldest
        # key.
        venue.keyed[place : place + 1] = [posting]
        return
    if len(venue.keyed) == _capacity(venue):
        del venue.keyed[0], venue.key_times[0]
    venue.keyed.append(posting)
    venue.key_times.append(venue.numbers.last_timestamp)

"""Applies a command that moves cash or shares at most once for each key."""

from collections.abc import Callable

from oms.bounds import POSTING_KEYS_MAX
from oms.messages.reasons import RejectReason
from oms.messages.rule_versions import RULES_REPEATED_KEYS
from oms.reference.money import KeyedPosting
from oms.reference.order_events import Events
from oms.reference.state import Venue


def once(venue: Venue, events: Events, posting: KeyedPosting, apply: Callable[[], int]) -> int:
    """Call `apply` unless the key is known. Return why the command is rejected, or NONE."""
    key = posting.key
    used = next((known for known in venue.keyed if known.key == key), None) if key else None
    if used is not None:
        events.is_repeat = used == posting and venue.numbers.rule_version >= RULES_REPEATED_KEYS
        return RejectReason.NONE if used == posting else RejectReason.WRONG_KEY
    reason = apply()
    if key and not reason:
        place = venue.numbers.keys_taken % POSTING_KEYS_MAX
        venue.numbers.keys_taken += 1
        venue.keyed[place : place + 1] = [posting]  # It takes a new place, or that of the oldest.
    return reason


def forget_all(venue: Venue) -> None:
    venue.keyed.clear()
    venue.numbers.keys_taken = 0

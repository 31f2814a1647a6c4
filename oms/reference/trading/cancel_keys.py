"""Recognizes a resent mass cancel or list cancel, because neither has a unique client order ID.

named_commands.py calls this module. The gateway derives a key from the request, and the table of
client order IDs stores that key for as long as an ID. Only a request that is marked as a resend is
rejected for its key. If the table is full, a request is applied and its key is not stored. Space
can become free before the resend arrives, so the owner's resends with unknown keys are then
rejected for as long as the lost key would have been kept.
"""

from oms.messages.enums import NameOption
from oms.messages.reasons import RejectReason
from oms.messages.rule_versions import RULES_CANCEL_KEYS
from oms.reference.client_order_ids import Key
from oms.reference.order import OrderSummary
from oms.reference.records import OrderName
from oms.reference.state.state import Venue


def key_in(venue: Venue, meant: OrderName) -> Key | None:
    """Return the key that identifies a mass or list cancel if it is resent, or None."""
    has_rule = venue.numbers.rule_version >= RULES_CANCEL_KEYS
    if not has_rule or not meant.options & NameOption.HAS_CANCEL_KEY:
        return None
    return meant.of_session_id << 32 | meant.of_user_ref_num, 0


def why_repeated(venue: Venue, owner: int, key: Key, own: OrderName) -> int:
    """Return the reason for rejecting a resent mass cancel or list cancel, or NONE to apply it.

    If the original request was rejected, the resend gets the same reason.
    """
    if not own.options & NameOption.ANSWERS_REPEAT:
        return RejectReason.NONE
    slot = venue.client_order_ids.find(owner, key, venue.now(), or_yesterdays=True)
    if not slot:
        lost_on = venue.users[owner - 1].lost_key_date
        kept_dates = venue.now().trading_date, venue.client_order_ids.previous_date
        return RejectReason.CAPACITY if lost_on and lost_on in kept_dates else RejectReason.NONE
    return venue.client_order_ids.summary(slot).reason or RejectReason.DUPLICATE_ORDER


def keep(venue: Venue, owner: int, key: Key, own: OrderName, reason: int) -> None:
    """Store a mass or list cancel's key with its outcome, so that a resend is recognized.

    Only the request's last command does so, which is the one with a message sequence number.

    The key is also stored without its low half, which a resend with PossResend (97) lacks.
    """
    assert venue.capacities is not None, "no session exists before genesis"
    if not own.msg_seq:
        return
    ids, now = venue.client_order_ids, venue.now()
    for one in key, (key[0] >> 32 << 32, 0):
        slot = ids.find(owner, one, now)
        if not slot and ids.make_room(owner, venue.capacities.client_order_ids_max, now):
            slot = ids.add(owner, one, now, fingerprint=0, enter_before_ns=own.enter_before_ns)
        if slot:
            ids.refuse(slot, OrderSummary(reason=reason))
        else:
            venue.users[owner - 1].lost_key_date = now.trading_date

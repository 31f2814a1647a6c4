"""Decides whether a client order ID shows its order to the user who asks.

A replace or a cancel can give an ID to another user's order, and the permission that it needed can
be withdrawn afterward. From RULES_OWN_ORDERS on, such an ID requires the right to read the account.
An open order belongs to its session's user, and a finished one to the owner of its first ID.
"""

from oms.messages.account_readers import may_read
from oms.messages.rule_versions import RULES_OWN_ORDERS
from oms.reference.state.state import Venue


def may_follow_id(venue: Venue, *, user_id: int, slot: int) -> bool:
    """Return whether the user may learn about the order of the ID at `slot`."""
    ids = venue.client_order_ids
    account_id = ids.summary(slot).account_id
    if not account_id:
        return True
    rights = venue.entitlements(user_id, account_id)
    if not rights or may_read(rights) or venue.numbers.rule_version < RULES_OWN_ORDERS:
        return bool(rights)
    owner = ids.names[ids.names[slot].root].owner
    if (order := ids.order_of(slot)) is not None:
        owner = _id_owner(venue, venue.sessions[order.session_id - 1].user_id)
    return owner == _id_owner(venue, user_id)


def _id_owner(venue: Venue, user_id: int) -> int:
    return venue.users[user_id - 1].names_of or user_id

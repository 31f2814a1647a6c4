"""Decides an ACT: administrative commands that a gateway sends for a user.

The commands are the records before the ACT. They have no session, so they have no effect by
themselves. The first of these cases that applies decides the ACT, and the ANSWERED event has the
reason:

1. NOT_ENTITLED: the sender is no gateway, the user's session is not HTTP, or a record is missing.
   This also applies if `unprivileged_session_id` names an administrator or a risk officer.
2. The user's key is known. A repeat gets the first outcome, and another request gets WRONG_KEY.
3. UNKNOWN_ID: the act has no commands, and so has only asked whether its key is known.
4. TOO_LATE: its deadline has passed.
5. DIRECTORY_CHANGED: it was planned with another version of the directory.
6. KEYS_FULL: it has a key and a payment that is no repeat, and the table of payment_keys.py has no
   room for the new keys.
7. The role does not allow one of the commands (roles.py). That one is rejected, and none applied.
8. The commands are applied in order, up to the first that is rejected.

In the last two cases, the commands are answered in the user's own stream, which records who sent
them, and the key is remembered. Such an answer has the command's place in the entry, counted from
1, as its `client_seq`, and 0 as its `conn_epoch`.
"""

from collections.abc import Callable
from dataclasses import replace
from typing import NamedTuple

from oms.bounds import ACT_COMMANDS_MAX, ACT_KEYS_MAX
from oms.messages import records
from oms.messages.admin_kinds import PAYMENTS
from oms.messages.enums import Entitlement, EventKind, LaterKind, Protocol, StatusFlag
from oms.messages.reasons import NameReject, RejectReason
from oms.reference.admin import admin, payment_keys, roles
from oms.reference.budget import Budget
from oms.reference.checks import officer_limits
from oms.reference.codes import ASKS_FOR_OTHERS
from oms.reference.events.draft import Draft
from oms.reference.events.order_events import Events
from oms.reference.records import read
from oms.reference.state.state import ActOutcome, Session, Venue
from oms.reference.trading import named_commands


class _Act(NamedTuple):
    key: int
    fingerprint: int
    enter_before_ns: int
    directory_version: int
    asker_session_id: int
    command_count: int
    unprivileged_session_id: int


_FIELDS = records.pick(LaterKind.ACT, *_Act._fields)
_KEYS = {int(kind): records.pick(kind, "key") for kind in PAYMENTS}


class Acting(NamedTuple):
    """The context in which an admitted ACT, a user's batch of admin commands, is applied.

    `entry` holds the log entry's records up to and including the ACT. `go_on` runs the work that a
    command causes, such as triggering stop orders.
    """

    venue: Venue
    events: Events
    budget: Budget
    entry: list[bytes]
    go_on: Callable[[], None]


def perform(acting: Acting, session: Session) -> None:
    venue, act = acting.venue, _Act._make(_FIELDS.unpack(acting.entry[-1]))
    asker = None
    is_unprivileged = venue.has_rules_10 and not act.asker_session_id
    asker_id = act.unprivileged_session_id if is_unprivileged else act.asker_session_id
    if session.options & ASKS_FOR_OTHERS and _is_whole(acting, act.command_count):
        asker = named_commands.asker_for(venue, session, asker_id)
    if asker is not None and is_unprivileged and venue.entitlements(asker.user_id, 0) & roles.ROLES:
        asker = None
    outcome, flags = ActOutcome(reason=RejectReason.NOT_ENTITLED), 0
    if asker is not None and asker.protocol == Protocol.HTTP:
        whose = asker.user_id, act.key
        known = next((one for one in venue.acts if (one.user_id, one.key) == whose), None)
        known = known or payment_keys.find_act(venue, *whose)
        if known is None:
            outcome = _decide(acting, act, asker)
        elif known.fingerprint == act.fingerprint:
            outcome, flags = known, StatusFlag.REPEATED
        else:
            outcome = ActOutcome(reason=RejectReason.WRONG_KEY)
    acting.events.emit(
        Draft(
            kind=EventKind.ANSWERED, reason=outcome.reason, flags=flags,
            session_id=session.session_id, client_seq=session.client_seq,
            conn_epoch=session.conn_epoch, order_id=outcome.applied, price=outcome.first_event,
            qty=asker_id,
        )
    )  # fmt: skip


def _is_whole(acting: Acting, count: int) -> bool:
    """Return whether the `count` records before the ACT are valid as its commands.

    Each must be an administrative command without a session.
    """
    return count <= min(ACT_COMMANDS_MAX, len(acting.entry) - 1) and all(
        admin.is_command(acting.venue, record[0]) and not read(record).session_id
        for record in acting.entry[-1 - count : -1]
    )


def _decide(acting: Acting, act: _Act, asker: Session) -> ActOutcome:
    """Reject or apply an ACT (a user's batch of admin commands) with a new idempotency key."""
    venue, numbers = acting.venue, acting.venue.numbers
    if act.command_count == 0:
        return ActOutcome(reason=RejectReason.UNKNOWN_ID)
    if act.enter_before_ns < numbers.last_timestamp:
        return ActOutcome(reason=NameReject.TOO_LATE)
    if act.directory_version not in (0, numbers.directory_changes + 1):
        return ActOutcome(reason=RejectReason.DIRECTORY_CHANGED)
    last = len(acting.entry) - 1
    places = range(last - act.command_count, last)
    commands = [acting.entry[place] for place in places]
    keys = [_KEYS[one[0]].unpack(one)[0] for one in commands if one[0] in _KEYS]
    is_admin = venue.entitlements(asker.user_id, 0) & Entitlement.ADMIN
    is_lasting = act.key and is_admin and payment_keys.are_lasting(venue)
    needed = payment_keys.places_for_act(venue, keys) if is_lasting else 0
    if needed and not payment_keys.has_room(venue, needed):
        return ActOutcome(reason=RejectReason.KEYS_FULL)
    outcome = ActOutcome(act.key, act.fingerprint, numbers.event_seq + 1, asker.user_id)
    _carry_out(acting, asker, places, outcome)
    if needed and outcome.applied:
        payment_keys.add_act(venue, outcome)
        return outcome
    # Only an administrator's or a risk officer's idempotency key is stored, so that other users
    # cannot evict keys from the ring.
    if act.key and venue.entitlements(asker.user_id, 0) & roles.ROLES:
        place = numbers.acts_taken % ACT_KEYS_MAX
        venue.acts[place : place + 1] = [outcome]
        numbers.acts_taken += 1
    return outcome


def _carry_out(acting: Acting, asker: Session, places: range, outcome: ActOutcome) -> None:
    venue, entry = acting.venue, acting.entry
    for place in places:
        outcome.reason = roles.check_role(venue, asker.user_id, entry[place])
        if outcome.reason:
            acting.events.answer(
                EventKind.ADMIN_REJECTED, _signed(asker, place), reason=outcome.reason,
                qty=entry[place][0],
            )  # fmt: skip
            return
    for place in places:
        outcome.reason = _apply(acting, _signed(asker, place), entry[place])
        acting.go_on()
        if outcome.reason:
            return
        outcome.applied += 1


def _signed(asker: Session, place: int) -> Session:
    return replace(asker, conn_epoch=0, client_seq=place + 1)


def _apply(acting: Acting, asker: Session, record: bytes) -> int:
    """Apply one administrative command for a user, and return its reject reason or NONE.

    If a risk officer changes a limit that the account inherits from the default limits, the limit
    stays marked as inherited.
    """
    venue = acting.venue
    is_admin = venue.entitlements(asker.user_id, 0) & Entitlement.ADMIN
    if is_admin or record[0] == LaterKind.SET_CREDENTIAL:
        return admin.apply(venue, acting.events, acting.budget, asker, record)
    account_id = roles.account_concerned(venue, record)
    limits = venue.account_limits[account_id]
    following = ~officer_limits.own_mask(venue, account_id)
    own = limits.own, limits.day.own
    reason = admin.apply(venue, acting.events, acting.budget, asker, record)
    if venue.has_rules_10:
        changed = officer_limits.own_mask(venue, account_id) & following
        officer_limits.remember(venue, account_id, changed)
    limits.own, limits.day.own = own
    return reason

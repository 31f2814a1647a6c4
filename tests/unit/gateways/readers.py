"""Adds users with roles, and a second participant, to the venue of the API's unit tests."""

import functools

from oms.messages import admin_commands as ac
from oms.messages.commands import Login
from oms.messages.enums import CredentialKind, Entitlement, EventKind, Protocol
from oms.messages.event_records import unpack_events
from oms.messages.passwords import hash_password
from tests.support.link_venue import LinkVenue

NORTH, SOUTH = 2, 3  # The participants. NORTH has the accounts A1 and A2, and SOUTH has B1.
A1, A2, B1 = 1, 2, 3
PASSWORD = "secret"
TRADES = Entitlement.ENTER | Entitlement.CANCEL
# By name: the user's participant, and its grants by account.
USERS = {
    "BOSS": (NORTH, {0: Entitlement.ADMIN}),
    "AUDIT": (SOUTH, {0: Entitlement.READ}),
    "RISKN": (NORTH, {0: Entitlement.RISK}),
    "RISKS": (SOUTH, {0: Entitlement.RISK}),
    "VIEWER": (NORTH, {A1: Entitlement.READ}),
    "SOUTHY": (SOUTH, {B1: TRADES}),
    "BLIND": (NORTH, {A1: Entitlement.ENTER}),
    "NOBODY": (NORTH, {}),
}
_SALT = b"s" * 16


def as_owner(venue: LinkVenue, *commands: tuple) -> None:
    """Apply commands, each given as its class and fields, and require that all succeed."""
    venue.apply([Login(1, 100_000 + venue.log_index, 1)])
    epoch, start = venue.engine.directory().sessions[0].conn_epoch, len(venue.events)
    venue.apply(
        [kind(1, epoch, nth, 1 << 62, *fields) for nth, (kind, *fields) in enumerate(commands, 1)]
    )
    venue.run()
    kinds = [event.kind for event in unpack_events(venue.events[start:])]
    assert kinds.count(EventKind.ADMIN_APPLIED) == len(commands), kinds


@functools.cache
def _verifier() -> bytes:
    return hash_password(PASSWORD.encode(), _SALT, is_exact=True)


def add_users(venue: LinkVenue) -> dict[str, int]:
    """Add SOUTH, B1 and USERS. Returns the users' IDs by name."""
    as_owner(
        venue,
        (ac.AddParticipant, SOUTH, b"SOUTH"),
        (ac.AddAccount, B1, SOUTH, b"B1", 10**6, 10**15, 10**9, 0),
        (ac.DepositCash, B1, 10**12),
    )
    user_ids = {}
    for name, (participant, grants) in USERS.items():
        directory = venue.engine.directory()
        user_id = user_ids[name] = len(directory.users) + 1
        as_owner(
            venue,
            (ac.AddUser, user_id, participant, name.encode(), b"salt", b"hash"),
            (ac.SetCredential, user_id, 0, CredentialKind.PASSWORD, _SALT, _verifier()),
            (ac.OpenSession, len(directory.sessions) + 1, user_id, 0, Protocol.HTTP),
            *((ac.Grant, user_id, account, bits) for account, bits in grants.items()),
        )
    return user_ids

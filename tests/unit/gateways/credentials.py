"""Changes users' credentials in a venue of the unit tests; the gateway learns of each at once."""

import itertools
import os

from oms.messages.admin_commands import Grant, SetCredential, SetUserStatus
from oms.messages.commands import Login
from oms.messages.enums import CredentialKind
from oms.messages.passwords import hash_password
from tests.support.link_venue import LinkVenue

U1, U2 = 2, 3  # user IDs
_NONCES = itertools.count(9_000)


def signature(venue: LinkVenue) -> tuple[int, int, int, int]:
    venue.apply([Login(1, next(_NONCES), 1)])
    return 1, venue.engine.directory().sessions[0].conn_epoch, 1, 1 << 62


def set_credential(
    venue: LinkVenue, user_id: int, place: int, kind: CredentialKind, *,
    salt: bytes = b"", verifier: bytes = b"",
) -> None:  # fmt: skip
    venue.apply([SetCredential(*signature(venue), user_id, place, kind, salt, verifier)])
    venue.run()
    kinds = {one.place: one.kind for one in venue.engine.directory().users[user_id - 1].credentials}
    assert kinds.get(place, CredentialKind.NONE) == kind


def set_password(
    venue: LinkVenue, user_id: int, place: int, kind: CredentialKind, password: bytes
) -> None:
    salt = os.urandom(16)
    verifier = hash_password(password, salt, is_exact=kind is CredentialKind.PASSWORD)
    set_credential(venue, user_id, place, kind, salt=salt, verifier=verifier)


def remove(venue: LinkVenue, user_id: int, place: int) -> None:
    set_credential(venue, user_id, place, CredentialKind.NONE)


def take_account(venue: LinkVenue, user_id: int, account_id: int) -> None:
    grant(venue, user_id, account_id, 0)


def grant(venue: LinkVenue, user_id: int, account_id: int, rights: int) -> None:
    venue.apply([Grant(*signature(venue), user_id, account_id, int(rights))])
    venue.run()


def change_password(venue: LinkVenue) -> None:
    set_password(venue, U1, 0, CredentialKind.OUCH_PASSWORD, b"new")


def remove_password(venue: LinkVenue) -> None:
    remove(venue, U1, 0)


def disable(venue: LinkVenue, user_id: int = U1) -> None:
    venue.apply([SetUserStatus(*signature(venue), user_id, 1)])
    venue.run()


def disable_briefly(venue: LinkVenue) -> None:
    """The gateway never reads a directory in which the user is disabled."""
    session_id, epoch, _, never = signature(venue)
    venue.apply([SetUserStatus(session_id, epoch, seq, never, U1, seq % 2) for seq in (1, 2)])
    venue.run()


def change_other_things(venue: LinkVenue) -> None:
    """None of these revokes the password of U1."""
    set_credential(venue, U1, 5, CredentialKind.FEED_KEY, verifier=b"k" * 32)
    remove(venue, U1, 5)
    remove(venue, 1, 7)
    take_account(venue, U1, 2)


DISABLINGS = (disable, disable_briefly)
REVOCATIONS = (change_password, remove_password, *DISABLINGS)  # Each ends the logins of U1.

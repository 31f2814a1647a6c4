"""Decides whether the credential behind a connection or token is still valid.

Called by the gateways whenever the directory changes, and never for an order. Pure. A credential is
revoked when it is removed or replaced. Disabling a user changes `login_epoch`, which voids the
earlier logins even at a gateway that next reads the directory after the user is enabled again.
Removing permissions revokes nothing: the user stays connected, and the engine rejects the orders.
"""

from typing import Final

from oms.link.directory import Credentials
from oms.messages.views import Directory, UserView

REVOKED: Final = "the password or key of this connection was revoked"
DISABLED: Final = "an administrator has disabled this user"


def valid_verifiers(user: UserView) -> list[bytes]:
    """The password hashes and public keys of the user's valid credentials."""
    if user.is_disabled:
        return []
    # The directory of an older release only has one password.
    return [one.verifier for one in user.credentials] or [user.key_hash]


def disabled_sessions(*, before: Directory, after: Directory) -> set[int]:
    """The IDs of the sessions whose users were disabled between the two directories."""
    pairs = zip(before.users, after.users, strict=False)
    users = {new.user_id for old, new in pairs if old.login_epoch != new.login_epoch}
    return {one.session_id for one in after.sessions if one.user_id in users}


class ValidPasswords:
    """The passwords with which sessions may be logged in, according to one directory."""

    def __init__(self, directory: Directory) -> None:
        users = {user.user_id: user for user in directory.users}
        self._owners = {one.session_id: users.get(one.user_id) for one in directory.sessions}

    def __contains__(self, password: Credentials) -> bool:
        owner = self._owners.get(password.session_id)
        return owner is not None and password.key_hash in valid_verifiers(owner)

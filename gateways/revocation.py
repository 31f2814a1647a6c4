"""Decides whether the credential behind a connection or token is still valid.

Called by the gateways whenever the directory changes, and never for an order. Pure. A credential is
revoked when it is removed or replaced. Removing a user's permissions revokes no credential: the
user stays connected, and the engine rejects the orders.
"""

from typing import Final

from oms.link.directory import Credentials
from oms.messages.views import Directory, UserView

REVOKED: Final = "the password or key of this connection was revoked"


def valid_verifiers(user: UserView) -> list[bytes]:
    """The password hashes and public keys of the user's valid credentials."""
    # The directory of an older release only has one password.
    return [one.verifier for one in user.credentials] or [user.key_hash]


class ValidPasswords:
    """The passwords with which sessions may be logged in, according to one directory."""

    def __init__(self, directory: Directory) -> None:
        users = {user.user_id: user for user in directory.users}
        self._owners = {one.session_id: users.get(one.user_id) for one in directory.sessions}

    def __contains__(self, password: Credentials) -> bool:
        owner = self._owners.get(password.session_id)
        return owner is not None and password.key_hash in valid_verifiers(owner)

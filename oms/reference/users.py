"""Firms and their logins.

Called by every file of this folder. Data only.
"""

import msgspec

from oms.messages import views
from oms.messages.enums import CredentialKind


class Participant(msgspec.Struct):
    """A firm."""

    participant_id: int
    name: bytes


class Credential(msgspec.Struct, frozen=True):
    """A credential that a user can log in with."""

    kind: int  # CredentialKind
    salt: bytes
    verifier: bytes  # a password's scrypt, or a public key


class User(msgspec.Struct):
    """A login."""

    user_id: int
    participant_id: int
    name: bytes
    salt: bytes  # this and the next two: the credential in place 0
    key_hash: bytes
    credential_kind: int = CredentialKind.OUCH_PASSWORD
    others: dict[int, Credential] = {}  # by place, from 1
    names_of: int = 0  # the user whose client order ids it shares; 0: it has its own
    is_disabled: bool = False
    login_epoch: int = 0  # How often the user has been disabled, modulo 65,536.
    lost_key_date: int = 0  # The last day on which a cancel key found no room (cancel_keys.py).

    def credentials(self) -> list[views.CredentialView]:
        first = Credential(self.credential_kind, self.salt, self.key_hash)
        return [
            views.CredentialView(place, c.kind, c.salt, c.verifier)
            for place, c in sorted(({0: first} | self.others).items())
            if c.kind
        ]

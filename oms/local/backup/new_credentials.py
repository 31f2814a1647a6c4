"""Replaces the passwords and revokes the keys of a restored venue's users.

A backup can contain credentials that were revoked after it was made. node_restore.py writes the
commands into the log before any node runs, so no such credential works at any time. The commands
contain only hashes. The passwords themselves go to the operator's private file.
"""

import os
from collections.abc import Iterator, Mapping, Sequence
from concurrent.futures import ThreadPoolExecutor
from itertools import batched
from typing import Final

import msgspec

from oms.admin import credentials
from oms.admin.genesis import ADMIN_SESSION_ID, ADMIN_USER_ID
from oms.admin.instruments import UNSIGNED
from oms.admin.names import BLANKS
from oms.admin.samples import random_password
from oms.bounds import BATCH_COMMANDS_MAX, COMMAND_TTL_NS
from oms.errors import CommandRejected
from oms.local.backup.kept import READ_RESTORE
from oms.messages.admin_commands import SetCredential
from oms.messages.commands import Command, Login
from oms.messages.enums import CredentialKind
from oms.messages.packing import pack_batch
from oms.messages.passwords import SALT_BYTES, hash_password
from oms.messages.views import CredentialView, Directory, UserView

_NO_GATEWAY: Final = 0


def new_passwords(users: Sequence[UserView]) -> dict[str, str]:
    """Generate a password for each user who has one, by name. The owner uses only a key."""
    return {
        user.name.strip(BLANKS): random_password()
        for user in users
        if user.user_id != ADMIN_USER_ID
        and any(one.kind in credentials.PASSWORDS for one in _usable(user))
    }


def renewing_batches(
    directory: Directory, passwords: Mapping[str, str], now_ns: int
) -> Iterator[bytes]:
    """Yield the log entries that set `passwords`, and remove every other credential."""
    with ThreadPoolExecutor() as pool:  # A hash takes milliseconds, and releases the interpreter.
        changes = [
            pool.submit(_replacement, user, old, passwords.get(user.name.strip(BLANKS)))
            for user in directory.users
            for old in _usable(user)
        ]
    (owner,) = (one for one in directory.sessions if one.session_id == ADMIN_SESSION_ID)
    commands: list[Command] = [Login(ADMIN_SESSION_ID, nonce=now_ns, gateway_id=_NO_GATEWAY)]
    commands += (
        msgspec.structs.replace(
            change.result(),
            session_id=ADMIN_SESSION_ID,
            conn_epoch=owner.conn_epoch + 1,
            client_seq=client_seq,
            not_after_ns=now_ns + COMMAND_TTL_NS,
        )
        for client_seq, change in enumerate(changes, 1)
    )
    for batch in batched(commands, BATCH_COMMANDS_MAX, strict=False):
        yield pack_batch(now_ns, list(batch))


def require_renewed(*, before: Directory, after: Directory) -> None:
    """Raises: CommandRejected if the engine has kept a credential of the backup."""
    for old, new in zip(before.users, after.users, strict=True):
        if any(one in new.credentials for one in _usable(old)):
            raise CommandRejected(
                what="the backup was not restored",
                why=f"the credentials of {old.name.strip(BLANKS)} cannot be replaced, because the"
                " venue in the backup rejects its owner's commands",
                do="empty the new directory, and restore an earlier state with --at",
                read=READ_RESTORE,
            )


def _usable(user: UserView) -> list[CredentialView]:
    """A verifier of zeros matches nothing. The test counterparty has such a password."""
    return [one for one in user.credentials if any(one.verifier)]


def _replacement(user: UserView, old: CredentialView, password: str | None) -> SetCredential:
    if password is None or old.kind not in credentials.PASSWORDS:
        return credentials.remove(user.user_id, old.place)
    salt, is_exact = os.urandom(SALT_BYTES), old.kind == CredentialKind.PASSWORD
    verifier = hash_password(password.encode(), salt, is_exact=is_exact)
    return SetCredential(*UNSIGNED, user.user_id, old.place, old.kind, salt, verifier)

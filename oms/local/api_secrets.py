"""Replaces the secret from which the secrets of API keys are derived, `keys/api-keys.NUMBER`.

Called by `oms cluster keys --api-keys`. The keys are revoked in the log, so that they stop working
at every gateway, even on a host that still has the former file. An interrupted replacement is
completed by the next one. Backups and restores use this module to find missing secrets.
"""

import os
import re
from collections.abc import Collection, Iterable, Iterator
from pathlib import Path
from typing import Final

from oms.admin import credentials
from oms.admin.session import AdminSession
from oms.messages import link, views
from oms.messages.enums import CredentialKind
from oms.runtime.atomic_files import write_whole
from oms.wire.transport import keys

_FILE: Final = re.compile(rf"{re.escape(keys.API_KEYS)}([0-9]+)")


def file_name(number: int) -> str:
    return f"{keys.API_KEYS}{number}"


def numbers_in(folder: Path) -> list[int]:
    """Return the numbers of the secrets in a directory of keys, in ascending order."""
    return _numbers_of_files(path.name for path in folder.iterdir())


def lacking(names: Collection[str], users: Iterable[views.UserView]) -> list[str]:
    """Return the files that the users' API keys require, and that are not among `names`."""
    return [name for name in map(file_name, _numbers_in_use(users)) if name not in names]


def secret_after_restore(
    names: Collection[str], users: Collection[views.UserView], *, has_http_gateway: bool
) -> dict[str, bytes]:
    """Return a secret for new API keys by its file name, if the files `names` lack the newest.

    A number that is in use is not reused, so that the lost file can still be put back.
    """
    stored = max(_numbers_of_files(names), default=0)
    used = max(_numbers_in_use(users), default=0)
    if used > stored or (has_http_gateway and not stored):
        return next_secret(names, users)
    return {}


def next_secret(names: Collection[str], users: Iterable[views.UserView]) -> dict[str, bytes]:
    """Return a new secret by its file name, whose number no file and no API key has."""
    number = max((*_numbers_of_files(names), *_numbers_in_use(users)), default=0) + 1
    return {file_name(number): os.urandom(keys.CLUSTER_KEY_BYTES)}


def add_secret(folder: Path, session: AdminSession) -> tuple[int, list[int]]:
    """Create the secret for new API keys. Return its number, and those of the former secrets."""
    former = {*numbers_in(folder), *(_number_of(key) for _, key in _api_keys(session))}
    number = max(former, default=0) + 1
    write_whole(folder / file_name(number), os.urandom(keys.CLUSTER_KEY_BYTES))
    return number, sorted(former)


def revoke_former_keys(session: AdminSession, number: int) -> Iterator[tuple[str, str]]:
    """Revoke every API key that is not derived from secret `number`; yield its user and its ID."""
    while former := [(user, key) for user, key in _api_keys(session) if _number_of(key) != number]:
        for user, key in former:
            session.execute(credentials.remove(user.user_id, key.place))
            yield user.name.strip("\0 "), credentials.public_text(key)


def _api_keys(session: AdminSession) -> list[tuple[views.UserView, views.CredentialView]]:
    users = session.read(link.GetDirectory(), views.Directory).users
    return [
        (user, key)
        for user in users
        for key in user.credentials
        if key.kind == CredentialKind.API_KEY
    ]


def _numbers_of_files(names: Iterable[str]) -> list[int]:
    return sorted(int(match[1]) for match in map(_FILE.fullmatch, names) if match is not None)


def _numbers_in_use(users: Iterable[views.UserView]) -> list[int]:
    found = (key for user in users for key in user.credentials)
    return sorted({_number_of(key) for key in found if key.kind == CredentialKind.API_KEY})


def _number_of(key: views.CredentialView) -> int:
    """Return the number of the key's secret, or 0 if its credential has no valid number."""
    number = key.salt.rstrip(b"\0")
    return int(number) if number.isdigit() else 0

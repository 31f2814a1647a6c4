"""Replaces the secret from which the secrets of API keys are derived, `keys/api-keys.NUMBER`.

Called by `oms cluster keys --api-keys`. The keys are revoked in the log, so that they stop working
at every gateway, even on a host that still has the former file. An interrupted replacement is
completed by the next one.
"""

import os
import re
from collections.abc import Iterator
from pathlib import Path
from typing import Final

from oms.admin import credentials
from oms.admin.session import AdminSession
from oms.datadir.folder import write_whole
from oms.messages import link, views
from oms.messages.enums import CredentialKind
from oms.transport import keys

_FILE: Final = re.compile(rf"{re.escape(keys.API_KEYS)}([0-9]+)")


def file_name(number: int) -> str:
    return f"{keys.API_KEYS}{number}"


def numbers_in(folder: Path) -> list[int]:
    """Return the numbers of the secrets in a directory of keys, in ascending order."""
    found = (_FILE.fullmatch(path.name) for path in folder.iterdir())
    return sorted(int(match[1]) for match in found if match is not None)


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


def _number_of(key: views.CredentialView) -> int:
    """Return the number of the key's secret, or 0 if its credential has no valid number."""
    number = key.salt.rstrip(b"\0")
    return int(number) if number.isdigit() else 0

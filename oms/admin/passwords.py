"""Generates, checks and hashes the passwords of users. No message contains a password."""

import os
from collections.abc import Sequence
from typing import Final

from oms.admin import credentials
from oms.admin.instruments import UNSIGNED
from oms.admin.invalid import InvalidField, wrong
from oms.admin.operation import Hash, Prepared
from oms.admin.samples import random_password
from oms.bounds import SOUP_PASSWORD_BYTES, SOUP_USER_BYTES, USER_NAME_BYTES_MAX
from oms.messages.admin_commands import SetCredential
from oms.messages.enums import CredentialKind
from oms.messages.passwords import PASSWORD_BYTES_MAX, SALT_BYTES, hash_password
from oms.messages.views import CredentialView

PASSWORD_LENGTH_MIN: Final = 8
NOT_FOR_OUCH: Final = (
    f", not usable over OUCH, which allows {SOUP_USER_BYTES} characters in a name and"
    f" {SOUP_PASSWORD_BYTES} in a password"
)


def prepare_password(given: str | None) -> Prepared:
    """Hash the given password, or a generated one. This takes tens of milliseconds."""
    password = random_password() if given is None else given
    check_password(password)
    return with_hashes(password)


def check_password(password: str, length: int = PASSWORD_BYTES_MAX, more: str = "") -> None:
    _check_text("password", password, length, "password", more, shortest=PASSWORD_LENGTH_MIN)


def with_hashes(password: str) -> Prepared:
    return Prepared(password, _hash(password, is_exact=False), _hash(password, is_exact=True))


def _hash(password: str, *, is_exact: bool) -> Hash:
    salt = os.urandom(SALT_BYTES)
    return Hash(salt, hash_password(password.encode(), salt, is_exact=is_exact))


def password_commands(
    user_id: int, prepared: Prepared, present: Sequence[CredentialView], *, by_ouch: bool
) -> list[SetCredential]:
    """Return the commands that replace all of a user's passwords."""
    hashes = {CredentialKind.OUCH_PASSWORD: prepared.ouch_hash} if by_ouch else {}
    hashes[CredentialKind.PASSWORD] = prepared.exact_hash
    old = [view.place for view in present if view.kind in credentials.PASSWORDS]
    places = [*old, *credentials.free_places(present)]
    if len(places) < len(hashes):
        raise no_place(f"a user can have at most {credentials.PLACES} passwords and keys")
    commands = [
        SetCredential(*UNSIGNED, user_id, place, kind, *hashes[kind])
        for kind, place in zip(hashes, places, strict=False)
    ]
    return commands + [credentials.remove(user_id, place) for place in old[len(hashes) :]]


def check_login(name: str, password: str, *, has_others: bool) -> bool:
    """Return whether both fit OUCH. They must, unless the user has other protocols too."""
    if has_others:
        _check_text(f"user name {name!r}", name, USER_NAME_BYTES_MAX, "name")
    else:
        more = " (this is the limit of OUCH; `oms gateway add` adds FIX, which allows more)"
        _check_text(f"user name {name!r}", name, SOUP_USER_BYTES, "name", more)
        if len(password) > SOUP_PASSWORD_BYTES:
            check_password(password, SOUP_PASSWORD_BYTES, more)
    return len(name) <= SOUP_USER_BYTES and len(password) <= SOUP_PASSWORD_BYTES


def is_sent_whole(text: str) -> bool:
    """Whether every protocol transmits these characters unchanged."""
    return text.isascii() and text.isprintable() and text == text.strip()


def _check_text(
    what: str, text: str, length: int, field: str, more: str = "", *, shortest: int = 1
) -> None:
    if not is_sent_whole(text) or not shortest <= len(text) <= length:
        why = (
            f"it must have {shortest} to {length} printable ASCII characters, without leading or"
            " trailing spaces"
        )
        raise wrong(f"invalid {what}", why + more, field)


def no_place(why: str) -> InvalidField:
    return wrong(
        "the user has the maximum number of credentials",
        f"{why}; revoke one with `oms admin user keys NAME --remove NUMBER`",
        "user",
    )

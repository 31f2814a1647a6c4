"""The operations on a user's passwords, public keys and API keys."""

import os
from base64 import b32encode
from typing import Annotated, Final

from msgspec import Meta

from oms.admin import credentials
from oms.admin.common_fields import User
from oms.admin.defined.user_status import STAYS_DISABLED
from oms.admin.defined.users import GeneratedPassword, Password
from oms.admin.fields import described
from oms.admin.instruments import UNSIGNED
from oms.admin.invalid import READ, usable, wrong
from oms.admin.names import BLANKS
from oms.admin.operation import About, Facts, Operation, Plan, Prepared, Result, Step, one_step
from oms.admin.passwords import (
    NOT_FOR_OUCH,
    check_login,
    no_place,
    password_commands,
    prepare_password,
)
from oms.errors import CommandRejected
from oms.messages import admin_commands as ac
from oms.messages import rule_versions, views
from oms.messages.directory_parts import SETTINGS, RowSelection
from oms.messages.enums import CredentialKind, Protocol
from oms.messages.passwords import KEY_BYTES

_API_KEY_RULES: Final = rule_versions.RULES_KNOW_API_KEYS
_API_KEY_PREFIX: Final = "PK"  # Some programs treat keys with another prefix as live-trading keys.
_API_KEY_BYTES: Final = 10


class PasswordSet(Result, frozen=True, kw_only=True):
    """The result of changing a password.

    Attributes:
        password: The generated password, or None if a password was given.
    """

    password: GeneratedPassword = None


class SetPassword(Operation[PasswordSet], frozen=True, kw_only=True):
    """Change a user's password, and end its sessions.

    Passwords are case-sensitive, except over OUCH. OUCH allows at most 10 characters.

    Example: oms admin user password ANNA
    """

    about = About(
        name="set-password",
        words="user password",
        group="Users",
        arguments=("user",),
        is_destructive=True,
    )
    is_slow = True

    user: User
    password: Password | None = None

    def prepare(self) -> Prepared:
        return prepare_password(self.password)

    def plan(self, facts: Facts) -> Plan[PasswordSet]:
        user, prepared = facts.names.user(self.user), facts.prepared
        spoken = {one.protocol for one in facts.directory.sessions if one.user_id == user.user_id}
        by_ouch = check_login(self.user, prepared.secret, has_others=bool(spoken - {Protocol.OUCH}))
        step = Step(
            password_commands(user.user_id, prepared, user.credentials, by_ouch=by_ouch),
            f"changed the password of {self.user.upper()}{'' if by_ouch else NOT_FOR_OUCH}",
        )
        generated = prepared.secret if self.password is None else None
        notes = (STAYS_DISABLED,) if user.is_disabled else ()
        return Plan([step], PasswordSet(password=generated, notes=notes))


class AddPublicKey(Operation[Result], frozen=True, kw_only=True):
    """Add an Ed25519 public key that authenticates a user.

    Example: oms admin user key ANNA --public id_ed25519.pub
    """

    about = About(name="add-public-key", words="user key", group="Users", arguments=("user",))

    user: User
    public: Annotated[
        str,
        described(
            "An Ed25519 public key, as 64 hexadecimal digits or in PEM or OpenSSH format. The"
            " command line also accepts the name of a file."
        ),
    ]

    def plan(self, facts: Facts) -> Plan[Result]:
        with usable("invalid public key", "public"):
            verifier = credentials.read_public_key(self.public)
        user, name = facts.names.user(self.user), self.user.upper()
        if any(view.verifier == verifier for view in user.credentials):
            why = "`oms admin user keys` lists a user's keys"
            raise wrong(f"{name} already has this key", why, "public")
        place, kind = free_place(user), CredentialKind.ED25519
        return one_step(
            f"added the Ed25519 key {verifier.hex()} to {name} as credential {place}",
            ac.SetCredential(*UNSIGNED, user.user_id, place, kind, verifier=verifier),
        )


def free_place(user: views.UserView) -> int:
    """Return the number for a new key. Raises: InvalidField if the user cannot get one."""
    name = user.name.strip(BLANKS)
    if user.is_disabled:
        why = "a disabled user cannot get a key; enable the user with `oms admin user enable`"
        raise wrong(f"{name} is disabled", why, "user")
    free = credentials.free_places(user.credentials)
    if not free:
        raise no_place(f"{name} already has {credentials.PLACES} passwords and keys")
    return free[0]


class RevokeCredential(Operation[Result], frozen=True, kw_only=True):
    """Revoke one of a user's passwords or keys.

    Example: oms admin user keys ANNA --remove 2
    """

    about = About(
        name="revoke-credential",
        words="user keys",
        group="Users",
        arguments=("user",),
        is_destructive=True,
    )

    user: User
    number: Annotated[
        int,
        described(
            "The number of the password or key to revoke, from the list of the user's credentials.",
            ge=0,
            flags=("--remove",),
        ),
    ]

    def plan(self, facts: Facts) -> Plan[Result]:
        user, name = facts.names.user(self.user), self.user.upper()
        places = [view.place for view in user.credentials]
        if self.number not in places:
            why = f"the credentials of {name} are: {', '.join(map(str, places)) or 'none'}"
            raise wrong(f"there is no credential {self.number}", why, "number")
        command = credentials.remove(user.user_id, self.number)
        return one_step(f"revoked credential {self.number} of {name}", command)


class ApiKeyAdded(Result, frozen=True, kw_only=True):
    """The result of creating an API key.

    Attributes:
        key_id: The key's ID.
        secret: The key's secret. It is not shown again.
    """

    key_id: Annotated[str, Meta(description="The key's ID.")]
    secret: Annotated[str, Meta(description="The key's secret. It is not shown again.")]


class AddApiKey(Operation[ApiKeyAdded], frozen=True, kw_only=True):
    """Create an API key for a user. Its secret is shown only once.

    Example: oms admin user api-key add ALICE
    """

    about = About(name="add-api-key", words="user api-key add", group="Users", arguments=("user",))

    user: User

    def prepare(self) -> Prepared:
        return Prepared(_API_KEY_PREFIX + b32encode(os.urandom(_API_KEY_BYTES)).decode())

    def plan(self, facts: Facts) -> Plan[ApiKeyAdded]:
        user, version = facts.names.user(self.user), facts.directory.rule_version
        if version < _API_KEY_RULES:
            raise wrong(
                "cannot create an API key",
                f"the venue has rule version {version}, and API keys require version"
                f" {_API_KEY_RULES}; raise it with `oms admin rules {version + 1}`",
            )
        if facts.api_secrets is None:
            raise CommandRejected(
                what="cannot create an API key",
                why="the secret from which API keys are derived is not available here",
                do="run `oms admin user api-key add` with the venue's data directory",
                read=READ,
            )
        key_id, kind = facts.prepared.secret, CredentialKind.API_KEY
        command = ac.SetCredential(
            *UNSIGNED, user.user_id, free_place(user), kind, facts.api_secrets.number,
            key_id.encode(),
        )  # fmt: skip
        sentence = f"created an API key for {self.user.upper()}; its secret is shown only once"
        secret = facts.api_secrets.derive(user.user_id, key_id)
        return Plan([Step([command], sentence)], ApiKeyAdded(key_id=key_id, secret=secret))


class RevokeApiKey(Operation[Result], frozen=True, kw_only=True):
    """Revoke an API key immediately.

    Example: oms admin user api-key remove PK4T7Q2M9XWJ5C8R
    """

    about = About(
        name="revoke-api-key",
        words="user api-key remove",
        group="Users",
        arguments=("key_id",),
        is_destructive=True,
    )

    key_id: Annotated[str, described("The API key's ID.")]

    def wanted(self) -> RowSelection | None:
        if not self.key_id.isascii() or len(self.key_id) > KEY_BYTES:
            return SETTINGS
        return RowSelection(verifiers=(self.key_id.encode().ljust(KEY_BYTES, b"\0"),))

    def plan(self, facts: Facts) -> Plan[Result]:
        for user in facts.directory.users:
            for view in user.credentials:
                is_api_key = view.kind == CredentialKind.API_KEY
                if is_api_key and credentials.public_text(view) == self.key_id:
                    return one_step(
                        f"revoked the API key {self.key_id} of {user.name.strip(BLANKS)}",
                        credentials.remove(user.user_id, view.place),
                    )
        why = "`oms admin user keys NAME` lists a user's keys"
        raise wrong(f"there is no API key {self.key_id}", why, "key_id")

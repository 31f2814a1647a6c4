"""`oms admin user`: logins, their passwords (a given one is never printed) and their keys."""

import os
from base64 import b32encode
from collections.abc import Sequence
from pathlib import Path
from typing import Annotated, Final

import msgspec
import typer

from oms.admin import credentials
from oms.admin.genesis import OWN_ACCOUNT, add_user, client_session
from oms.admin.samples import random_password
from oms.cli.admin.administrator import UNSIGNED, administrator, applied, names_of, usable, wrong
from oms.cli.admin.passwords import (
    by_whom,
    check_login,
    from_stdin,
    give_password,
    no_place,
    print_password,
)
from oms.cli.options import Data
from oms.cli.tables import print_tables, table
from oms.local.folder import open_folder
from oms.messages import admin_commands as ac
from oms.messages import views
from oms.messages.enums import CredentialKind, Protocol, SessionOption
from oms.transport import keys as key_files

_KEY_FILE_BYTES_MAX: Final = 16_384
_API_KEY: Final = CredentialKind.API_KEY
_API_KEY_RULES: Final = 8  # the first rule version with API keys
_API_KEY_PREFIX: Final = "PK"  # some programs take keys with another one for real money's
_API_KEY_BYTES: Final = 10
_WORDS: Final = {
    CredentialKind.OUCH_PASSWORD: "OUCH password",
    CredentialKind.PASSWORD: "password",
    CredentialKind.ED25519: "Ed25519",
    CredentialKind.FEED_KEY: "feed key",
    CredentialKind.BACKUP_KEY: "backup key",
    _API_KEY: "API key",
}

app = typer.Typer(help="Add users and manage their passwords and keys.", no_args_is_help=True)
api_keys = typer.Typer(help="Create or revoke API keys for trading bots.", no_args_is_help=True)
app.add_typer(api_keys, name="api-key")

User = Annotated[str, typer.Argument(help="The user's name (not case-sensitive).")]
PasswordStdin = Annotated[
    bool,
    typer.Option(
        "--password-stdin", help="Read the password from standard input instead of generating one."
    ),
]


@app.command("add")
def user_add(
    name: Annotated[
        str,
        typer.Argument(
            help="The user's name (not case-sensitive). OUCH allows 6 characters, and the other"
            " protocols 16."
        ),
    ],
    data: Data,
    *,
    account: Annotated[
        list[str],
        typer.Option(
            help="An account that the user may trade for. Repeat the option for several accounts."
            " The first is the default account."
        ),
    ],
    password_stdin: PasswordStdin = False,
    cancel_on_disconnect: Annotated[
        bool,
        typer.Option(
            "--cancel-on-disconnect",
            help="Cancel the open orders of a session when it is logged out.",
        ),
    ] = False,
) -> None:
    """Add a user with sessions and permissions on accounts.

    All of the accounts must belong to one participant. The generated password is printed once.

    Example: oms admin user add ANNA --account NEW1
    """
    given = from_stdin(is_wanted=password_stdin)
    chosen = random_password() if given is None else given
    with administrator(data) as session:
        names = names_of(session)
        spoken = {view.protocol for view in names.directory.sessions}
        others = [one for one in (Protocol.FIX, Protocol.HTTP) if one in spoken]
        by_ouch = check_login(name, chosen, has_others=bool(others))
        accounts = [names.account(firm) for firm in account]
        if len({one.participant_id for one in accounts}) > 1:
            raise wrong(
                f"the accounts {', '.join(account)} belong to different participants",
                "a user belongs to one participant; `oms admin grant` adds permissions on the"
                " accounts of others",
            )
        user_id = len(names.directory.users) + 1
        session_id = len(names.directory.sessions) + 1
        participant_id = accounts[0].participant_id
        with usable("cannot add the user"):
            command = add_user(name, chosen, user_id, participant_id)
        first = views.CredentialView(
            0, CredentialKind.OUCH_PASSWORD, command.salt, command.key_hash
        )
        session.execute(command)
        event = give_password(session, user_id, chosen, [first], by_ouch=by_ouch)
        applied(event, f"added user {user_id} {name.upper()}{by_whom(by_ouch=by_ouch)}")
        for its_own in accounts:
            grant = ac.Grant(*UNSIGNED, user_id, its_own.account_id, OWN_ACCOUNT)
            applied(
                session.execute(grant), f"{name.upper()} may use account {its_own.firm.strip()}"
            )
        options = SessionOption.CANCEL_ON_DISCONNECT if cancel_on_disconnect else 0
        first_session = ac.OpenSession(
            *UNSIGNED, session_id, user_id, accounts[0].account_id, Protocol.OUCH, int(options)
        )
        opened = [first_session] if by_ouch else []
        opened += [client_session(first_session, protocol) for protocol in others]
        for number, one in enumerate(opened, session_id):
            event = session.execute(msgspec.structs.replace(one, opened_session_id=number))
            protocol = Protocol(one.protocol)
            by = "" if protocol is Protocol.OUCH else f" for {protocol.name}"
            applied(event, f"added session {number} of {name.upper()}{by}")
    if given is None:
        print_password(chosen)


@app.command()
def password(name: User, data: Data, *, password_stdin: PasswordStdin = False) -> None:
    """Change a user's password, and end its sessions.

    Passwords are case-sensitive, except over OUCH. OUCH allows at most 10 characters.

    Example: oms admin user password ANNA
    """
    given = from_stdin(is_wanted=password_stdin)
    chosen = random_password() if given is None else given
    with administrator(data) as session:
        names = names_of(session)
        user = names.user(name)
        spoken = {one.protocol for one in names.directory.sessions if one.user_id == user.user_id}
        by_ouch = check_login(name, chosen, has_others=bool(spoken - {Protocol.OUCH}))
        event = give_password(session, user.user_id, chosen, user.credentials, by_ouch=by_ouch)
    applied(event, f"changed the password of {name.upper()}{by_whom(by_ouch=by_ouch)}")
    if given is None:
        print_password(chosen)


@app.command()
def key(
    name: User,
    data: Data,
    public: Annotated[
        str,
        typer.Option(
            help="An Ed25519 public key, as 64 hexadecimal digits or as a file in PEM or OpenSSH"
            " format."
        ),
    ],
) -> None:
    """Add an Ed25519 public key that authenticates a user.

    Example: oms admin user key ANNA --public id_ed25519.pub
    """
    where = "in the file, "
    try:
        with Path(public).open("rb") as file:
            text = file.read(_KEY_FILE_BYTES_MAX).decode("latin-1")
    except OSError:
        where, text = "no file with this name is readable, and as a key, ", public
    try:
        verifier = credentials.read_public_key(text)
    except ValueError as error:
        raise wrong("invalid public key", f"{where}{error}") from error
    with administrator(data) as session:
        user = names_of(session).user(name)
        if any(view.verifier == verifier for view in user.credentials):
            raise wrong(
                f"{name.upper()} already has this key", "`oms admin user keys` lists a user's keys"
            )
        place, kind = _free_credential_place(user), CredentialKind.ED25519
        command = ac.SetCredential(*UNSIGNED, user.user_id, place, kind, verifier=verifier)
        event = session.execute(command)
    applied(
        event, f"added the Ed25519 key {verifier.hex()} to {name.upper()} as credential {place}"
    )


def _free_credential_place(user: views.UserView) -> int:
    free = credentials.free_places(user.credentials)
    if not free:
        raise no_place(f"{user.name.strip()} already has {credentials.PLACES} passwords and keys")
    return free[0]


@app.command()
def keys(
    name: User,
    data: Data,
    remove: Annotated[
        int | None,
        typer.Option(min=0, help="Revoke the password or key with this number in the list."),
    ] = None,
) -> None:
    """List a user's passwords and keys, or revoke one.

    Example: oms admin user keys ANNA
    """
    with administrator(data) as session:
        user = names_of(session).user(name)
        if remove is None:
            _print_keys(name, user.credentials)
            return
        found = {view.place: view for view in user.credentials}
        if remove not in found:
            places = ", ".join(map(str, found)) or "none"
            raise wrong(
                f"there is no credential {remove}",
                f"the credentials of {name.upper()} are: {places}",
            )
        event = session.execute(credentials.remove(user.user_id, remove))
    applied(event, f"revoked credential {remove} of {name.upper()}")


def _print_keys(name: str, has: Sequence[views.CredentialView]) -> None:
    columns = ("#", "what", "public key or key id")
    made = table(f"credentials of {name.upper()}", columns, left=3)
    for view in has:
        what = _WORDS[CredentialKind(view.kind)]
        made.add_row(str(view.place), what, credentials.public_text(view))
    print_tables(made)


@app.command("names-of")
def set_names_of(
    name: User,
    other: Annotated[
        str,
        typer.Argument(
            help="The user whose client order IDs to share. Repeat the first name to end"
            " the sharing."
        ),
    ],
    data: Data,
) -> None:
    """Make a user share the client order IDs of another user.

    An ID that one user has used is then unavailable to the other, and each user can refer to
    the orders of both.

    Example: oms admin user names-of ANNA GUEST
    """
    with administrator(data) as session:
        names = names_of(session)
        user, owner = names.user(name), names.user(other)
        is_own = user.user_id == owner.user_id
        command = ac.SetUser(*UNSIGNED, user.user_id, 0 if is_own else owner.user_id)
        event = session.execute(command)
    of = "its own client order IDs" if is_own else f"the client order IDs of {other.upper()}"
    applied(event, f"{name.upper()} uses {of}")


@api_keys.command("add")
def api_key_add(name: User, data: Data) -> None:
    """Create an API key for a user, and print its secret once.

    Example: oms admin user api-key add ALICE
    """
    print("key id  {}\nsecret  {}".format(*api_key(data, name)))


def api_key(data: Path, name: str, *, is_new: bool = True) -> tuple[str, str]:
    """Make an API key, or take the present one; its id and secret. Raises: SettingsError."""
    folder = open_folder(data).keys
    with administrator(data) as session:
        names = names_of(session)
        user = names.user(name)
        now = names.directory.rule_version
        if now < _API_KEY_RULES:
            why = f"the venue has rule version {now}, and API keys require version {_API_KEY_RULES}"
            raise wrong(
                "cannot create an API key", f"{why}; raise it with `oms admin rules {now + 1}`"
            )
        number = key_files.newest_api_keys(folder)
        for view in () if is_new else user.credentials:
            if view.kind == _API_KEY and view.salt.rstrip(b"\0") == number:
                known = credentials.public_text(view)
                return known, key_files.api_secret(folder, number, user.user_id, known)
        made = _API_KEY_PREFIX + b32encode(os.urandom(_API_KEY_BYTES)).decode()
        sealed = _API_KEY, number, made.encode()
        command = ac.SetCredential(*UNSIGNED, user.user_id, _free_credential_place(user), *sealed)
        event = session.execute(command)
    shown = "; its secret is shown only once" if is_new else ""
    applied(event, f"created an API key for {name.upper()}{shown}")
    return made, key_files.api_secret(folder, number, user.user_id, made)


@api_keys.command("remove")
def api_key_remove(
    key_id: Annotated[str, typer.Argument(help="The API key's ID.")], data: Data
) -> None:
    """Revoke an API key immediately.

    Example: oms admin user api-key remove PK4T7Q2M9XWJ5C8R
    """
    with administrator(data) as session:
        for user in names_of(session).directory.users:
            for view in user.credentials:
                if view.kind == _API_KEY and credentials.public_text(view) == key_id:
                    event = session.execute(credentials.remove(user.user_id, view.place))
                    applied(event, f"revoked the API key {key_id} of {user.name.strip()}")
                    return
    raise wrong(f"there is no API key {key_id}", "`oms admin user keys NAME` lists a user's keys")

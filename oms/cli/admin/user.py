"""`oms admin user`: logins, their passwords (a given one is never printed) and their keys."""

import os
from base64 import b32encode
from collections.abc import Sequence
from pathlib import Path
from typing import Annotated, Final

import msgspec
import typer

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
from oms.local import credentials
from oms.local.folder import open_folder
from oms.local.genesis import OWN_ACCOUNT, add_user, client_session
from oms.local.samples import random_password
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
    CredentialKind.OUCH_PASSWORD: "for OUCH",
    CredentialKind.PASSWORD: "password",
    CredentialKind.ED25519: "Ed25519",
    CredentialKind.FEED_KEY: "feed key",
    CredentialKind.BACKUP_KEY: "backup key",
    _API_KEY: "API key",
}

app = typer.Typer(help="Logins.", no_args_is_help=True)
api_keys = typer.Typer(help="Keys with a secret, for bots.", no_args_is_help=True)
app.add_typer(api_keys, name="api-key")

User = Annotated[str, typer.Argument(help="A login; case does not matter.")]
PasswordStdin = Annotated[
    bool, typer.Option("--password-stdin", help="Read it from stdin; else one is made up.")
]


@app.command("add")
def user_add(
    name: Annotated[
        str, typer.Argument(help="Up to 6 characters, by FIX 16; case does not matter.")
    ],
    data: Data,
    *,
    account: Annotated[
        list[str], typer.Option(help="An account it may use; the first is its default.")
    ],
    password_stdin: PasswordStdin = False,
    cancel_on_disconnect: Annotated[
        bool,
        typer.Option("--cancel-on-disconnect", help="Its orders are canceled when its login ends."),
    ] = False,
) -> None:
    """Add a login, its session and its rights to accounts.

    All of its accounts are of one participant.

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
                f"{', '.join(account)} are not of one participant",
                "a login belongs to one; `oms admin grant` gives it rights to others' accounts",
            )
        user_id = len(names.directory.users) + 1
        session_id = len(names.directory.sessions) + 1
        participant_id = accounts[0].participant_id
        with usable("this login cannot be added"):
            command = add_user(name, chosen, user_id, participant_id)
        first = views.CredentialView(
            0, CredentialKind.OUCH_PASSWORD, command.salt, command.key_hash
        )
        session.execute(command)
        event = give_password(session, user_id, chosen, [first], by_ouch=by_ouch)
        applied(event, f"user {user_id} {name.upper()}{by_whom(by_ouch=by_ouch)}")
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
            applied(event, f"session {number} of {name.upper()}{by}")
    if given is None:
        print_password(chosen)


@app.command()
def password(name: User, data: Data, *, password_stdin: PasswordStdin = False) -> None:
    """Change a user's password, and end its sessions.

    Case counts, but not by OUCH, which has room for ten characters.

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
    applied(event, f"{name.upper()} has another password{by_whom(by_ouch=by_ouch)}")
    if given is None:
        print_password(chosen)


@app.command()
def key(
    name: User,
    data: Data,
    public: Annotated[
        str, typer.Option(help="An Ed25519 public key: 64 digits of hex, or a file (PEM, OpenSSH).")
    ],
) -> None:
    """Give a login a public key to prove itself with.

    Example: oms admin user key ANNA --public id_ed25519.pub
    """
    where = "in the file "
    try:
        with Path(public).open("rb") as file:
            text = file.read(_KEY_FILE_BYTES_MAX).decode("latin-1")
    except OSError:
        where, text = "no file of that name can be read, and as a key ", public
    try:
        verifier = credentials.read_public_key(text)
    except ValueError as error:
        raise wrong("this public key cannot be used", f"{where}{error}") from error
    with administrator(data) as session:
        user = names_of(session).user(name)
        if any(view.verifier == verifier for view in user.credentials):
            raise wrong(f"{name.upper()} has this key already", "`oms admin user keys` lists them")
        place, kind = _free_credential_place(user), CredentialKind.ED25519
        command = ac.SetCredential(*UNSIGNED, user.user_id, place, kind, verifier=verifier)
        event = session.execute(command)
    applied(event, f"{name.upper()} has the Ed25519 key {verifier.hex()} in place {place}")


def _free_credential_place(user: views.UserView) -> int:
    free = credentials.free_places(user.credentials)
    if not free:
        raise no_place(f"{user.name.strip()} has {credentials.PLACES} passwords and keys")
    return free[0]


@app.command()
def keys(
    name: User,
    data: Data,
    remove: Annotated[
        int | None, typer.Option(min=0, help="The place of one that is to hold no longer.")
    ] = None,
) -> None:
    """List the passwords and keys that a login has, or take one back.

    Example: oms admin user keys ANNA
    """
    with administrator(data) as session:
        user = names_of(session).user(name)
        if remove is None:
            _print_keys(name, user.credentials)
            return
        found = {view.place: view for view in user.credentials}
        if remove not in found:
            places = ", ".join(map(str, found)) or "no place"
            raise wrong(f"there is nothing in place {remove}", f"{name.upper()} uses {places}")
        event = session.execute(credentials.remove(user.user_id, remove))
    applied(event, f"{name.upper()} has nothing in place {remove} any more")


def _print_keys(name: str, has: Sequence[views.CredentialView]) -> None:
    columns = ("#", "what", "public key or key id")
    made = table(f"what {name.upper()} logs in with, by place", columns, left=3)
    for view in has:
        what = _WORDS[CredentialKind(view.kind)]
        made.add_row(str(view.place), what, credentials.public_text(view))
    print_tables(made)


@app.command("names-of")
def set_names_of(
    name: User,
    other: Annotated[str, typer.Argument(help="Another login; its own name: its own ids again.")],
    data: Data,
) -> None:
    """Have a login use the client order ids of another one.

    An id is then taken for both, and either may name the orders of both.

    Example: oms admin user names-of ANNA GUEST
    """
    with administrator(data) as session:
        names = names_of(session)
        user, owner = names.user(name), names.user(other)
        is_own = user.user_id == owner.user_id
        command = ac.SetUser(*UNSIGNED, user.user_id, 0 if is_own else owner.user_id)
        event = session.execute(command)
    of = "its own client order ids" if is_own else f"the client order ids of {other.upper()}"
    applied(event, f"{name.upper()} uses {of}")


@api_keys.command("add")
def api_key_add(name: User, data: Data) -> None:
    """Make an API key for a login, and print its secret once.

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
            why = f"the venue follows version {now} of the rules, which knows none"
            raise wrong("no API key was made", f"{why}: `oms admin rules {now + 1}` raises it")
        number = key_files.newest_api_keys(folder)
        for view in () if is_new else user.credentials:
            if view.kind == _API_KEY and view.salt.rstrip(b"\0") == number:
                known = credentials.public_text(view)
                return known, key_files.api_secret(folder, number, user.user_id, known)
        made = _API_KEY_PREFIX + b32encode(os.urandom(_API_KEY_BYTES)).decode()
        sealed = _API_KEY, number, made.encode()
        command = ac.SetCredential(*UNSIGNED, user.user_id, _free_credential_place(user), *sealed)
        event = session.execute(command)
    applied(event, f"{name.upper()} has another API key; its secret is not kept anywhere")
    return made, key_files.api_secret(folder, number, user.user_id, made)


@api_keys.command("remove")
def api_key_remove(key_id: Annotated[str, typer.Argument(help="Its id.")], data: Data) -> None:
    """Take an API key back; it holds no longer from now on.

    Example: oms admin user api-key remove PK4T7Q2M9XWJ5C8R
    """
    with administrator(data) as session:
        for user in names_of(session).directory.users:
            for view in user.credentials:
                if view.kind == _API_KEY and credentials.public_text(view) == key_id:
                    event = session.execute(credentials.remove(user.user_id, view.place))
                    applied(event, f"{user.name.strip()} has no API key {key_id} any more")
                    return
    raise wrong(f"there is no API key {key_id}", "`oms admin user keys NAME` lists a login's")

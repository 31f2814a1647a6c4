"""The parts of `oms admin user` that read files, or that print more than an operation's result."""

from pathlib import Path
from typing import Annotated, Final

import typer

from oms.admin import credentials
from oms.admin.defined.keys import AddApiKey, RevokeCredential
from oms.admin.defined.queries import GetCredentials
from oms.admin.invalid import wrong
from oms.cli.admin.administrator import administrator, ask, names_of, perform
from oms.cli.options import Data
from oms.cli.tables import print_tables, table
from oms.datadir.folder import open_folder
from oms.local.venue_host import api_secrets_in
from oms.messages.enums import CredentialKind

_KEY_FILE_BYTES_MAX: Final = 16_384

User = Annotated[str, typer.Argument(help="The user's name (not case-sensitive).")]


def require_account_or_role(values: dict[str, object]) -> None:
    if not values.get("accounts") and "role" not in values:
        raise typer.BadParameter("it is required for a user without --role", param_hint="--account")


def read_key_file(values: dict[str, object]) -> None:
    """Replace the name of a public key's file with the key."""
    where, text = "in the file, ", str(values["public"])
    try:
        with Path(text).open("rb") as file:
            text = file.read(_KEY_FILE_BYTES_MAX).decode("latin-1")
    except OSError:
        where = "no file with this name is readable, and as a key, "
    try:
        values["public"] = credentials.read_public_key(text).hex()
    except ValueError as error:
        raise wrong("invalid public key", f"{where}{error}", "public") from error


def keys(
    user: User,
    data: Data,
    remove: Annotated[
        int | None,
        typer.Option(min=0, help="Revoke the password or key with this number in the list."),
    ] = None,
) -> None:
    """List a user's passwords and keys, or revoke one.

    Example: oms admin user keys ANNA
    """
    if remove is not None:
        perform(data, RevokeCredential(user=user, number=remove))
        return
    made = table(f"credentials of {user.upper()}", ("#", "what", "public key or key id"), left=3)
    for one in ask(data, GetCredentials(user=user)).credentials:
        made.add_row(str(one.number), one.kind, one.public)
    print_tables(made)


def api_key_add(user: User, data: Data) -> None:
    """Create an API key for a user, and print its secret once.

    Example: oms admin user api-key add ALICE
    """
    added = perform(data, AddApiKey(user=user))
    print(f"key id  {added.key_id}\nsecret  {added.secret}")


def api_key(data: Path, name: str) -> tuple[str, str]:
    """Return the ID and secret of a user's API key, which is created if the user has none."""
    secrets = api_secrets_in(open_folder(data).keys)
    with administrator(data) as session:
        user = names_of(session, name).user(name)
    for view in user.credentials:
        if view.kind == CredentialKind.API_KEY and view.salt.rstrip(b"\0") == secrets.number:
            key_id = credentials.public_text(view)
            return key_id, secrets.derive(user.user_id, key_id)
    added = perform(data, AddApiKey(user=name), sentence=f"created an API key for {name.upper()}")
    return added.key_id, added.secret

"""`oms admin backup-key`: creates a key that can only read the log.

The public key is a credential of the user ADMIN, so that it takes effect, and can be revoked,
without restarting any node.
"""

import shutil
from pathlib import Path
from typing import Annotated

import typer

from oms.admin import credentials
from oms.admin.genesis import ADMIN_NAME
from oms.admin.instruments import UNSIGNED
from oms.admin.invalid import wrong
from oms.cli.admin.administrator import administrator, applied, names_of
from oms.cli.options import Data
from oms.config import SettingsError
from oms.local.backup.backup_key import Nodes, create_key
from oms.local.venue import LocalVenue
from oms.messages import admin_commands as ac
from oms.messages.enums import CredentialKind

app = typer.Typer()


@app.command("backup-key")
def backup_key(
    out: Annotated[Path, typer.Option(metavar="DIR", help="A new directory for the key.")],
    data: Data,
) -> None:
    """Create a read-only key for `oms backup --follow`.

    The key can read the whole log, including password hashes, but cannot change the venue.

    Example: oms admin backup-key --out backup-key
    """
    venue = LocalVenue.open(data)
    with administrator(data) as session:
        names = names_of(session, ADMIN_NAME)
        names.require_rules(ac.RULES_OF_BACKUP_KEYS)
        admin = names.user(ADMIN_NAME)
        free = credentials.free_places(admin.credentials)
        if not free:
            why = f"revoke a key with `oms admin user keys {ADMIN_NAME} --remove NUMBER`"
            raise wrong("the venue already has the maximum number of backup keys", why)
        try:
            public = create_key(out, venue.keys, Nodes(venue.folder.venue.cluster_id, venue.nodes))
        except FileExistsError as error:
            raise wrong(f"{out} already exists", "--out must name a new directory") from error
        except OSError as error:
            raise wrong(f"cannot write the key to {out}", error.strerror or "") from error
        command = ac.SetCredential(
            *UNSIGNED, admin.user_id, free[0], CredentialKind.BACKUP_KEY, b"", public
        )
        try:
            event = session.execute(command)
        except SettingsError:
            shutil.rmtree(out)  # `create_key` has created this directory.
            raise
    applied(event.event_seq, f"created a backup key in {out}")
    print(f"to revoke it: oms admin user keys {ADMIN_NAME} --remove {free[0]}")

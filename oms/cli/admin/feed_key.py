"""`oms admin feed-key`: makes a key pair with which a login reads the feeds.

The public half goes into the log. The folder with the secret half is written before, so that no key
in the log is without it, and removed when the command was refused or its outcome is unknown.
"""

import shutil
from pathlib import Path
from typing import Annotated

import typer

from oms.admin.defined.keys import free_place
from oms.admin.instruments import UNSIGNED
from oms.admin.invalid import wrong
from oms.cli.admin.administrator import administrator, applied, names_of
from oms.cli.options import Data
from oms.config import SettingsError
from oms.local.venue import LocalVenue
from oms.manual import with_full_paths
from oms.messages import admin_commands as ac
from oms.messages.enums import CredentialKind
from oms.messages.views import UserView
from oms.wire.transport import feed_file, keys, topics
from oms.wire.transport.topics import may_read

app = typer.Typer()


@app.command("feed-key")
def feed_key(
    user: Annotated[str, typer.Argument(help="The user's name.")],
    out: Annotated[
        Path, typer.Option("--out", help="A new directory for the key, to give to the user.")
    ],
    data: Data,
    *,
    beside: Annotated[
        bool, typer.Option("--beside", help="Keep the user's existing feed key valid.")
    ] = False,
) -> None:
    """Create a user's key for the ZeroMQ feeds.

    With the key, the user can subscribe to market data, and to the executions, cash and positions
    of the accounts that the user may read. The directory also contains the nodes' addresses.

    The new key replaces the user's existing feed key, unless --beside
    is given. Subscribers that use a replaced key receive no more data.

    Example: oms admin feed-key GUEST --out guest-feed
    """
    venue = LocalVenue.open(data)
    with administrator(data) as session:
        names = names_of(session, user)
        login = names.user(user)
        readable = {
            account.firm.strip(): account.account_id
            for account in names.directory.accounts
            if may_read(login.entitlements.get(account.account_id, 0))
        }
        place = _place_of_credential(login, is_beside=beside)
        public = _make_key_folder(out, venue, readable)
        command = ac.SetCredential(
            *UNSIGNED, login.user_id, place, CredentialKind.FEED_KEY, b"", public
        )
        try:
            event = session.execute(command)
        except SettingsError:
            shutil.rmtree(out)
            raise
    applied(event.event_seq, f"created a feed key for user {login.name} in {out}")
    own = [f"{topics.executions(number).decode()} ({firm})" for firm, number in readable.items()]
    print(f"permitted topics: {', '.join(['md.<symbol>| of every instrument', *own])}")
    print(f"nodes: {', '.join(f'{node.node_id} at {node.router}' for node in venue.nodes)}")
    page = with_full_paths("docs/protocols/feed.md")
    print(f"addresses and account IDs: {out / feed_file.FEED_FILE} (see {page})")


def _make_key_folder(out: Path, venue: LocalVenue, accounts: dict[str, int]) -> bytes:
    try:
        public = keys.generate_login(out, venue.keys, [node.node_id for node in venue.nodes])
        feed_file.write(out, venue.nodes, accounts)
    except FileExistsError as error:
        raise wrong(f"{out} already exists", "--out must name a new directory") from error
    except OSError as error:
        raise wrong(f"cannot write the key to {out}", error.strerror or "") from error
    return public


def _place_of_credential(user: UserView, *, is_beside: bool) -> int:
    """The place of the login's present key, or else a free one. Raises: SettingsError."""
    feed_keys = [view.place for view in user.credentials if view.kind == CredentialKind.FEED_KEY]
    return feed_keys[0] if feed_keys and not is_beside else free_place(user)

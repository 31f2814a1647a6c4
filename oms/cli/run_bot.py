"""`oms run-bot`: runs an unchanged trading bot that can reach this venue and nothing else.

Called by `main.py`; the work is done in `oms.testvenue.bots.launch`.
"""

import contextlib
import os
import random
import sys
import tempfile
import time
from pathlib import Path
from typing import Annotated, Final

import typer

from oms.cli.linux_only import require_linux
from oms.cli.options import Folder

PAUSES_S: Final = (0.1, 0.2, 0.5, 1.0, 2.0, 5.0)  # for other administrators, before another try

app = typer.Typer()


@app.command("run-bot", options_metavar="[OPTIONS] --")
def run_bot(
    command: Annotated[list[str], typer.Argument(help="The bot's command line, after `--`.")],
    login: Annotated[
        str, typer.Option("--as", metavar="USER", help="The user that the bot trades as.")
    ],
    data: Folder,
    share: Annotated[list[Path] | None, typer.Option(
        metavar="PATH", exists=True, readable=False,
        help="Let the bot change this real file or directory, or reach this socket."
        " Repeatable.")] = None,
    copy: Annotated[Path | None, typer.Option(
        metavar="DIR",
        help="The directory that keeps what the bot writes. The default is bots/USER in the data"
        " directory.")] = None,
) -> None:  # fmt: skip
    """Run a Binance, Alpaca or FIX bot against this venue only.

    The bot runs in a network namespace from which it can reach only the venue. There, the URLs of
    Binance and Alpaca lead to the venue, and any API key trades as USER. The command exits with
    the bot's exit code.

    The bot cannot change your files or reach your local sockets. It writes to a private copy, which
    its next run continues. If the system does not allow this isolation, the bot is not started.

    A program also finds the venue's address and USER's key in the environment variables
    QUORATE_VENUE, QUORATE_KEY_ID and QUORATE_SECRET. A FIX program finds its gateway in
    QUORATE_FIX, and a QuickFIX settings file in QUORATE_FIX_SETTINGS. See docs/bots.md.

    Example: oms run-bot --as GUEST -- python bot.py
    """
    require_linux("run-bot", "a network namespace")
    from oms.datadir import paper_mark
    from oms.datadir.privacy import BOTS
    from oms.local.testvenue.bot_access import fix_access
    from oms.local.venue import LocalVenue
    from oms.testvenue.bots.launch import run
    from oms.testvenue.bots.private_copy import kept_copy

    venue, key = LocalVenue.open(data), own_key(data, login)
    if paper_mark.read(data):
        print(paper_mark.NOTICE, file=sys.stderr)
    directory = copy or data / BOTS / login.upper()
    with kept_copy(directory) as kept, tempfile.TemporaryDirectory(prefix="quorate-fix-") as folder:
        with contextlib.closing(venue):
            access = fix_access(venue, login, _password_of(data, login), Path(folder))
        access = access._replace(copy=kept, shared=[*access.shared, *(share or ())])
        print(f"the bot writes to a private copy in {directory / kept.files.name}", file=sys.stderr)
        sys.exit(run(command, venue.addresses_of("http"), key, access))


def _password_of(data: Path, login: str) -> str:
    """Return the password from the environment or from the venue's lists, if there is one."""
    from oms.datadir.saved_passwords import LOGINS_FILE, passwords_after_restore

    if password := os.environ.get("QUORATE_FIX_PASSWORD"):
        return password
    with contextlib.suppress(OSError):
        if password := passwords_after_restore(data).get(login.upper()):
            return password
        for line in (data / LOGINS_FILE).read_text(encoding="utf-8", errors="replace").splitlines():
            match line.split():
                case [user, password, *_] if user == login.upper():
                    return password
    return ""


def own_key(data: Path, login: str) -> tuple[str, str]:
    """The login's API key, made at its first start. Raises: SettingsError."""
    from oms.admin.session import AdminRejected
    from oms.cli.admin.user import api_key

    for pause_s in PAUSES_S:
        try:
            return api_key(data, login)
        except AdminRejected as error:
            if error.reason:  # else another administrator has logged in meanwhile
                raise
        time.sleep(random.uniform(0, pause_s))  # noqa: S311 - not a secret
    return api_key(data, login)

"""`oms`: the venue's command line. Each verb is imported when it is called.

The epilog of `oms --help` lists the exit codes.
"""

import errno
import gc
import os
import sys
from typing import Annotated, Final

from oms.cli.deferred_typer import typer  # No other import of Typer may come first.
from oms.cli.later import OWN_PROCESS, add_later
from oms.cli.root_group import RootCommand, RootGroup
from oms.errors import StorageError

_EPILOG: Final = """\
\b
To get started:             oms demo
To start a permanent venue: oms up --data DIR
To see a command's options: oms help COMMAND

\b
Exit codes:
  0  The command succeeded.
  1  The command was rejected, or it failed.
  2  The command line is invalid.
  3  The outcome is unknown, or the venue does not accept orders.
  4  The cluster is degraded (only `oms cluster health`).

The manual begins at docs/index.md. For every command and option, see docs/reference/cli.md.
`oms node run` and `oms gateway run` have the exit codes in docs/reference/processes.md.
"""

# The sections of the help. Each command has a name, a module and a summary.
_SECTIONS: Final = {
    "Run a venue": (
        ("demo", "demo", "Run a temporary three-node venue with simulated traders."),
        ("up", "up", "Start a venue, and create it if it does not exist."),
        ("status", "status", "Show each process with its role, release and log index."),
        ("down", "up", "Stop the venue or some of its processes, keeping all data."),
        ("admin", "admin.verbs", "Manage accounts, users, instruments, limits and trading days."),
    ),
    "Inspect trading": (
        ("book", "book", "Show an instrument's live order book and latest trades."),
        ("report", "report.verbs", "Report fills, orders, trades and account statements."),
        ("why", "past", "Explain why an order was rejected or not filled."),
        ("at", "past", "Show the venue's state at a time of a trading day."),
        ("fix", "fix.verbs", "Inspect the messages of FIX sessions."),
        ("log", "log.verbs", "Inspect, verify and export a node's log."),
    ),
    "Test a trading program": (
        ("run-bot", "run_bot", "Run a Binance, Alpaca or FIX bot against this venue only."),
        ("drill", "drill", "Find the failure that makes a trading program buy twice."),
        ("lab", "lab", "Test a trading program in a simulated market."),
        ("counterparty", "counterparty", "Fill, cancel or bust orders on a test venue."),
        ("provoke", "provoke", "Inject a fault into one user's connection (test venues only)."),
        ("path", "path", "Make the simulated traders follow a price path."),
        ("replay", "replay", "Replay recorded order flow through a venue."),
    ),
    "Deploy and maintain": (
        (
            "cluster",
            "cluster.verbs",
            "Inspect or restart the cluster; change leader, nodes or keys.",
        ),
        ("node", "host_work", "Initialize or run this host's node of a multi-host venue."),
        ("gateway", "gateway_add", "Add, remove, configure, initialize or run a gateway."),
        (
            "install-systemd",
            "install_systemd",
            "Write systemd units that run the venue as a service.",
        ),
        ("backup", "backup", "Back up a venue, verify a backup, or keep one up to date."),
        ("snapshot", "snapshot", "List, verify, create or restore snapshots."),
    ),
    "Verify Quorate": (
        ("chaos", "chaos", "Inject real faults into a temporary venue under load."),
        ("check", "check", "Compare what clients received with the log, message by message."),
    ),
}

app = typer.Typer(
    name="oms",
    cls=RootGroup,
    context_settings={"help_option_names": ["--help", "-h"]},
    help="Quorate is a stock exchange that you run yourself: a replicated matching engine with"
    " accounts, risk checks and market data.",
    epilog=_EPILOG,
    no_args_is_help=True,
    add_completion=False,
    rich_markup_mode=None,  # importing rich for a help text takes longer than the help text
    pretty_exceptions_enable=False,
)
for _title, _commands in _SECTIONS.items():
    add_later(app, "oms.cli", _commands, section=_title)


@app.command(cls=RootCommand, rich_help_panel="Verify Quorate")
def version() -> None:
    """Print the version."""
    from importlib.metadata import PackageNotFoundError

    from oms.runtime.release import installed_version

    try:
        typer.echo(f"quorate {installed_version()}")
    except PackageNotFoundError:
        typer.echo("quorate (running from a source tree that is not installed)")


def _print_version(is_wanted: bool) -> None:  # noqa: FBT001  # Typer calls it
    if is_wanted:
        version()
        raise typer.Exit


@app.callback()
def before_a_verb(
    *,
    _version: Annotated[
        bool,
        typer.Option(
            "--version", callback=_print_version, is_eager=True, help="Print the version."
        ),
    ] = False,
) -> None:
    """Read what stands before it."""


def main() -> None:
    """Run the command line; a known failure is four lines and an exit code."""
    gc.freeze()  # The collection at the exit would otherwise visit all modules.
    try:
        try:
            app(obj=OWN_PROCESS)
        finally:
            sys.stdout.flush()  # an error of writing shows here, before the exit code is set
    except Exception as error:
        from oms.config import SettingsError

        if isinstance(error, OSError) and error.filename is None:
            error = _output_error(error)
        if not isinstance(error, SettingsError):
            raise
        typer.echo(str(error), err=True)
        sys.exit(error.exit_code)


def _output_error(error: OSError) -> Exception:
    """The error for an incomplete output: a full disk, or a closed pipe."""
    if error.errno not in {errno.ENOSPC, errno.EDQUOT, errno.EPIPE}:
        return error
    os.dup2(os.open(os.devnull, os.O_WRONLY), sys.stdout.fileno())  # for the rest of the buffer
    if error.errno == errno.EPIPE:
        sys.exit(1)
    return StorageError(
        what="the output is incomplete",
        why=error.strerror or str(error),
        do="free some space on the output's disk, and repeat the command",
        read="docs/trouble.md, A disk is full",
    )


if __name__ == "__main__":
    main()

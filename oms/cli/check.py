"""`oms check`: compares clients' histories with the log; exit code 1 when they contradict it."""

import gc
from collections.abc import Iterator
from pathlib import Path
from typing import Annotated

import msgspec
import typer

from oms.check import log_source
from oms.check.history import HISTORIES, HistoryError
from oms.check.judge import check as judge
from oms.check.judge import none_skipped
from oms.check.verdict import Kind, Verdict
from oms.check.witness import IsSkipped
from oms.cli.options import Json
from oms.cli.texts import say
from oms.errors import InvalidArgument
from oms.venue.node.recovery import skip_orders
from oms.venue.node.recovery.skip_orders import WrongSkipOrder
from oms.venue.replication.errors import JournalDamagedError

_READ = "docs/proof.md, Checking client histories"
_MEANINGS = {
    Kind.LOST: "received but not in the log, or in the log but not received",
    Kind.DUPLICATED: "reported or executed more than once",
    Kind.REORDERED: "received or logged in an impossible sequence",
    Kind.CONTRADICTED: "two messages of the venue contradict each other",
    Kind.IMPOSSIBLE: "an order's events violate the order lifecycle",
    Kind.INVENTED: "in the log, but not sent by any client",
    Kind.UNBALANCED: "cash or shares do not add up",
}


app = typer.Typer()


@app.command()
def check(
    histories: Annotated[
        list[Path] | None,
        typer.Argument(metavar="HISTORIES", help="Client history files, or their directories."),
    ] = None,
    *,
    log: Annotated[
        Path,
        typer.Argument(
            metavar="LOG",
            help=(
                "The data directory of a venue or node, or a file from `oms log export --raw`. "
                "Without HISTORIES, a directory that `oms chaos` has saved."
            ),
        ),
    ],
    as_json: Json = False,
) -> None:
    """Compare what clients received with the log, message by message.

    Stop the venue first. The exit code is 1 if a message was lost, duplicated or reordered, if
    there is any other violation, or if the input is damaged.

    Example: oms check histories/ venue
    """
    if not histories:
        histories, log = _saved_by_chaos(log)
    gc.disable()  # millions of messages without cycles: the collector would find nothing
    try:
        log = log_source.choose(log)
        verdict = judge(histories, log, is_skipped=_skipped_by(log))
    except (HistoryError, JournalDamagedError, WrongSkipOrder, OSError) as error:
        raise InvalidArgument(
            what="nothing was checked",
            why=_error_text(error),
            do="specify intact history files, and the directory of a node with a complete log",
            read=_READ,
        ) from error
    finally:
        gc.enable()
    if as_json:
        print(msgspec.json.encode(verdict).decode())
    else:
        print("\n".join(_verdict_lines(verdict)))
        for example in verdict.examples:
            say(f"  {example}")
    raise typer.Exit(0 if verdict.is_clean else 1)


def _saved_by_chaos(folder: Path) -> tuple[list[Path], Path]:
    """Find the histories and the log in a folder of `oms chaos`. Raises: SettingsError."""
    histories, log = folder / HISTORIES, folder / log_source.LOG_FILE
    if not histories.is_dir() or not log.is_file():
        raise InvalidArgument(
            what="nothing was checked",
            why=f"{folder} does not contain {HISTORIES} and {log.name}, which `oms chaos` saves",
            do="specify the client histories, then the log: oms check HISTORIES LOG",
            read=_READ,
        )
    return [histories], log


def _error_text(error: Exception) -> str:
    if isinstance(error, OSError) and error.filename is not None:
        return f"{error.filename}: {error.strerror}"
    return str(error)


def _skipped_by(log: Path) -> IsSkipped:
    """Which log entries a node leaves out, by the orders in its folder (`oms log skip`)."""
    if not log.is_dir():
        return none_skipped
    orders = skip_orders.load(log)
    return lambda log_index, batch: skip_orders.find(orders, log_index, batch) is not None


def _verdict_lines(verdict: Verdict) -> Iterator[str]:
    yield (
        f"{verdict.histories} histories of {verdict.sessions} sessions: {verdict.operations:,} "
        f"messages sent, {verdict.acknowledged:,} orders acknowledged, {verdict.messages:,} "
        "messages received"
    )
    yield (
        f"log: {verdict.entries:,} entries, {verdict.commands:,} commands; replayed and compared "
        f"in {verdict.seconds:.1f} s"
    )
    if verdict.links:
        yield f"{verdict.links:,} links in the log were checked"
    if verdict.unanswered:
        yield (
            f"{verdict.unanswered:,} orders have no response; the log has an outcome for "
            f"{verdict.unknown_resolved:,}"
        )
    if verdict.unread:
        yield f"{verdict.unread:,} messages at the end of their streams were not read by clients"
    if verdict.incomplete:
        yield f"{verdict.incomplete} histories are truncated; later messages were not checked"
    if verdict.other_clocks:
        yield f"{verdict.other_clocks} histories use other clocks; their times were not compared"
    for kind in Kind:
        number = verdict.count(kind)
        yield f"{number:>8,} {kind.value:<13} {_MEANINGS[kind] if number else ''}".rstrip()
    if 0 < verdict.acknowledged <= verdict.count(Kind.LOST):
        yield "every acknowledged order appears lost; check that the log is from the same venue"
    yield "clean" if verdict.is_clean else f"{verdict.violations:,} violations"

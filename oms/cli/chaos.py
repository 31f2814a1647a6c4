"""`oms chaos`: does real faults to a venue of its own, and prints the result."""

import asyncio
import json
import math
import os
import shlex
import shutil
import sys
from pathlib import Path
from typing import Annotated, Final

import msgspec
import typer
import uvloop

from oms.check.chaos.arena import READ, Arena, arena
from oms.check.chaos.clients import chaos_config
from oms.check.chaos.forgetful_disk import DiskError
from oms.check.chaos.kinds import KINDS, NODE_COUNTS, help_lines, kinds_for
from oms.check.chaos.record import RECORD_FILE
from oms.check.chaos.report_page import page
from oms.check.chaos.run import SPOKEN, Outcome, Plan, Run
from oms.check.history import HistoryError
from oms.check.verdict import Kind
from oms.cli.demo import EXIT_INTERRUPTED, Interrupts
from oms.cli.linux_only import require_linux
from oms.cli.options import Json
from oms.cli.tables import print_tables, table
from oms.cli.texts import say
from oms.client.errors import ClientError
from oms.config import SettingsError
from oms.datadir.guardian import guarded_folder
from oms.errors import InvalidArgument, VenueUnavailable
from oms.local.venue import StartCanceled
from oms.testvenue.robots.tally import spread
from oms.venue.replication.errors import JournalDamagedError

EXIT_BROKEN: Final = 1
EXIT_PROVES_NOTHING: Final = 3
VENUE: Final = "venue"
SPARE_PAGE: Final = "report.html"


app = typer.Typer()


@app.command(epilog=f"Faults:\n\n\b\n{help_lines()}")
def chaos(
    *,
    minutes: Annotated[float, typer.Option(min=0.05, help="Duration of the run in minutes.")] = 3,
    rounds: Annotated[
        int,
        typer.Option(
            min=0,
            help="Inject each fault this many times, and each power cut twice as often, "
            "instead of running for --minutes (0: use --minutes).",
        ),
    ] = 0,
    seed: Annotated[
        int, typer.Option(help="Random seed for the order, duration and targets of the faults.")
    ] = 1,
    only: Annotated[
        list[str] | None,
        typer.Option(
            metavar="NAME", help="Inject only this fault. May be repeated (default: all faults)."
        ),
    ] = None,
    nodes: Annotated[int, typer.Option(help="Number of nodes: 3 or 5.")] = NODE_COUNTS[0],
    rate: Annotated[
        float, typer.Option(min=1, help="Orders per second from all simulated traders together.")
    ] = 200,
    save: Annotated[
        Path | None,
        typer.Option(
            help="New directory for the client histories and the log (default: chaos-SEED)."
        ),
    ] = None,
    report: Annotated[
        Path | None,
        typer.Option(metavar="FILE.html", help="Write an HTML report to this new file."),
    ] = None,
    as_json: Json = False,
) -> None:
    """Inject real faults into a temporary venue under load.

    The command starts its own venue with simulated traders, injects one fault after another, and
    then compares what the clients received with the log.

    The exit code is 1 if anything was lost, duplicated or reordered. It is 3 if the run is
    inconclusive, for example because fewer than 1,000 orders per minute were acknowledged, or
    because no orders were in flight when processes were killed.
    """
    require_linux("chaos", "network namespaces and FUSE")
    if report is not None:
        _check_new_file(report)
    names = _chosen_faults(only or [], nodes)
    folder = _make_folder(save or Path(f"chaos-{seed}"))
    plan = Plan(
        seconds=math.inf if rounds else minutes * 60,
        rounds=rounds,
        seed=seed,
        rate=rate,
        names=names,
        folder=folder,
    )
    interrupts = Interrupts()
    with guarded_folder() as work:
        try:
            outcome, running = _run_plan(work / VENUE, plan, nodes, interrupts)
        except StartCanceled:
            say("interrupted; all processes have been stopped")
            raise typer.Exit(EXIT_INTERRUPTED) from None
        except BaseException:
            _keep_venue(work, folder)
            raise
        if outcome.broken():
            _keep_venue(work, folder)
    command = shlex.join(["oms", *sys.argv[1:]])
    record = outcome.record(plan, running, command)
    with (folder / RECORD_FILE).open("xb") as file:
        file.write(msgspec.json.encode(record))
    if report is not None:
        _write_page(report, page(record), folder)
    raise typer.Exit(_print_result(outcome, plan, as_json=as_json))


def _chosen_faults(only: list[str], node_count: int) -> list[str]:
    """The faults of the run. Raises: SettingsError."""
    possible = kinds_for(node_count)
    if node_count not in NODE_COUNTS:
        why, do = f"--nodes must be 3 or 5, not {node_count}", "use --nodes 3 or --nodes 5"
    elif unknown := [name for name in only if name not in KINDS]:
        why = f"there is no fault named {', '.join(unknown)}"
        do = f"choose from {', '.join(possible)}"
    elif too_large := [name for name in only if name not in possible]:
        why, do = f"five nodes are required for {', '.join(too_large)}", "add --nodes 5"
    else:
        return only or possible
    raise InvalidArgument(what="the chaos test was not started", why=why, do=do, read=READ)


def _run_plan(
    path: Path, plan: Plan, node_count: int, interrupts: Interrupts
) -> tuple[Outcome, Arena]:
    config = chaos_config(plan.seed)
    say(f"seed {plan.seed}: starting {node_count} nodes and their gateways ...")
    try:
        with arena(path, config, node_count=node_count, is_canceled=interrupts.is_set) as running:
            say(f"networks: {running.networks}")
            if running.why_no_power:
                say(f"NO POWER CUTS: {running.why_no_power}")
            run = Run(running, config, plan, say)
            with asyncio.Runner(loop_factory=uvloop.new_event_loop) as runner:
                outcome = runner.run(_until_interrupted(run, interrupts))
        say("all processes have exited; checking the histories against the log ...")
        run.judge(outcome)
    except (ClientError, DiskError, HistoryError, JournalDamagedError) as error:
        raise _cut_off_error(error) from error
    except ExceptionGroup as group:
        known, _ = group.split(ClientError)
        if known is None:
            raise
        raise _cut_off_error(known.exceptions[0]) from group
    return outcome, running


async def _until_interrupted(run: Run, interrupts: Interrupts) -> Outcome:
    stop = asyncio.Event()
    loop = asyncio.get_running_loop()
    interrupts.redirect(lambda: loop.call_soon_threadsafe(stop.set))
    try:
        return await run.run(stop)
    finally:
        interrupts.redirect(lambda: None)  # the loop for its action is about to end


def _make_folder(folder: Path) -> Path:
    try:
        folder.mkdir(parents=True)
    except OSError as error:
        raise InvalidArgument(
            what=f"cannot save the histories in {folder}",
            why=error.strerror or str(error),
            do="specify a new directory with --save",
            read=READ,
        ) from error
    return folder


def _check_new_file(report: Path) -> None:
    exists = os.path.lexists(report)
    if exists or not report.absolute().parent.is_dir():
        raise InvalidArgument(
            what=f"cannot write the report {report}",
            why="the file already exists" if exists else "its directory does not exist",
            do="specify a new file with --report",
            read=READ,
        )


def _write_page(report: Path, text: str, folder: Path) -> None:
    """Write the page to `report`, or into the run's directory if that name was taken meanwhile."""
    try:
        file = report.open("x", encoding="utf-8")
    except FileExistsError:
        say(f"{report} was created during the run, and is not overwritten")
        report = folder / SPARE_PAGE
        file = report.open("x", encoding="utf-8")
    with file:
        file.write(text)
    say(f"HTML report: {report}")


def _keep_venue(work: Path, folder: Path) -> None:
    if (work / VENUE).is_dir():
        shutil.move(work / VENUE, folder / VENUE)
        say(f"the venue's directory is kept: {folder / VENUE}")


def _cut_off_error(error: Exception) -> SettingsError:
    return VenueUnavailable(
        what="the run was aborted, so it is inconclusive",
        why=str(error),
        do="run the command again with a lower --rate; a busy host may be too slow",
        read=READ,
    )


def _print_result(outcome: Outcome, plan: Plan, *, as_json: bool) -> int:
    for example in outcome.verdict.examples:
        say(f"  {example}")
    if as_json:
        print(json.dumps(outcome.report()))
    else:
        _print_outcome(outcome, plan)
    broken, proves_nothing = outcome.broken(), outcome.proves_nothing()
    say(f"check it again: oms check {plan.folder}")
    for reason in broken:
        say(f"NOT CLEAN: {reason}")
    for reason in proves_nothing:
        say(f"PROVES NOTHING: {reason}")
    if broken:
        return EXIT_BROKEN
    if proves_nothing:
        return EXIT_PROVES_NOTHING
    say("nothing lost, nothing duplicated, nothing reordered")
    return 0


def _print_outcome(outcome: Outcome, plan: Plan) -> None:
    done, verdict = outcome.done, outcome.verdict
    faults = table(f"seed {plan.seed}, {outcome.seconds:.0f} s", ["fault", "done"])
    for name, number in sorted(done.faults.items()):
        faults.add_row(name, f"{number:,}")
    result = table("", ["result", ""])
    result.add_row("orders acknowledged", f"{outcome.acknowledged:,}")
    for protocol, figures in outcome.others.items():
        result.add_row(f"of these by {SPOKEN[protocol]}", f"{figures['acknowledged']:,}")
    for kind in Kind:
        result.add_row(kind.value, f"{verdict.count(kind):,}")
    result.add_row("in flight at a kill, resolved later", f"{outcome.unknown_resolved:,}")
    result.add_row("fills booked by the subscriber", f"{outcome.booking.booked:,}")
    result.add_row("kills of the subscriber", f"{outcome.booking.kills:,}")
    result.add_row("REST accounts checked", f"{outcome.reads.accounts:,}")
    result.add_row("REST books checked", f"{outcome.reads.books:,}")
    result.add_row("feed updates checked", f"{outcome.reads.updates:,}")
    result.add_row("processes killed", f"{done.kills:,}")
    result.add_row("power cuts", f"{done.power_cuts:,}")
    for name, value in spread(done.failover_ms).items() if done.failover_ms else ():
        result.add_row(f"failover {name}, ms", f"{value:,.1f}")
    print_tables(faults, result)

"""`oms chaos`: does real faults to a venue of its own (`oms.chaos.run`), and prints the result."""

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

from oms.chaos.arena import READ, Arena, arena
from oms.chaos.clients import chaos_config
from oms.chaos.forgetful_disk import DiskError
from oms.chaos.kinds import KINDS, NODE_COUNTS, help_lines, kinds_for
from oms.chaos.record import RECORD_FILE
from oms.chaos.report_page import page
from oms.chaos.run import SPOKEN, Outcome, Plan, Run
from oms.check.history import HistoryError
from oms.check.verdict import Kind
from oms.cli.demo import EXIT_INTERRUPTED, Interrupts
from oms.cli.linux_only import require_linux
from oms.cli.options import Json
from oms.cli.tables import print_tables, table
from oms.cli.texts import say
from oms.client.errors import ClientError
from oms.config import SettingsError
from oms.local.guardian import guarded_folder
from oms.local.venue import StartCanceled
from oms.replication.errors import JournalDamagedError
from oms.robots.tally import spread

EXIT_BROKEN: Final = 1
EXIT_PROVES_NOTHING: Final = 3
VENUE: Final = "venue"
SPARE_PAGE: Final = "report.html"


app = typer.Typer()


@app.command(epilog=f"Faults:\n\n\b\n{help_lines()}")
def chaos(
    *,
    minutes: Annotated[float, typer.Option(min=0.05, help="Trade and break for so long.")] = 3,
    rounds: Annotated[
        int, typer.Option(min=0, help="Not for a time: every fault so often, power cuts twice.")
    ] = 0,
    seed: Annotated[int, typer.Option(help="Decides which faults come, and their numbers.")] = 1,
    only: Annotated[
        list[str] | None,
        typer.Option(metavar="NAME", help="Only faults of this name; may be given again."),
    ] = None,
    nodes: Annotated[int, typer.Option(help="Number of nodes: 3 or 5.")] = NODE_COUNTS[0],
    rate: Annotated[float, typer.Option(min=1, help="Orders a second, all robots.")] = 200,
    save: Annotated[
        Path | None,
        typer.Option(help="New folder for the clients' histories and the log [chaos-SEED]."),
    ] = None,
    report: Annotated[
        Path | None,
        typer.Option(metavar="FILE.html", help="Write a page about the run: a new file."),
    ] = None,
    as_json: Json = False,
) -> None:
    """Do real faults to a venue while robots trade.

    Exit code 1 if anything was lost, duplicated or reordered, 3 if the run proves nothing: fewer
    than 1,000 orders a minute acknowledged, or none in flight at the kills.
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
            say("interrupted; every process is gone")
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
        why, do = f"--nodes must be 3 or 5, not {node_count}", "give --nodes 3 or --nodes 5"
    elif unknown := [name for name in only if name not in KINDS]:
        why = f"there is no fault named {', '.join(unknown)}"
        do = f"name some of {', '.join(possible)}"
    elif too_large := [name for name in only if name not in possible]:
        why, do = f"five nodes are required for {', '.join(too_large)}", "add --nodes 5"
    else:
        return only or possible
    raise SettingsError(what="nothing was started", why=why, do=do, read=READ)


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
        say("every process has ended; the checker reads histories and log ...")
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
        raise SettingsError(
            what=f"cannot save the histories in {folder}",
            why=error.strerror or str(error),
            do="name a new folder with --save",
            read=READ,
        ) from error
    return folder


def _check_new_file(report: Path) -> None:
    exists = os.path.lexists(report)
    if exists or not report.absolute().parent.is_dir():
        raise SettingsError(
            what=f"cannot write the page {report}",
            why="it exists already" if exists else "its folder does not exist",
            do="name a new file with --report",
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
    say(f"the page: {report}")


def _keep_venue(work: Path, folder: Path) -> None:
    if (work / VENUE).is_dir():
        shutil.move(work / VENUE, folder / VENUE)
        say(f"the venue's folder is kept: {folder / VENUE}")


def _cut_off_error(error: Exception) -> SettingsError:
    return SettingsError(
        what="the run was cut off, so nothing is proved",
        why=str(error),
        do="run it again with a lower --rate; a machine under load may be too slow",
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
    result.add_row("in flight at a kill, resolved since", f"{outcome.unknown_resolved:,}")
    result.add_row("processes killed", f"{done.kills:,}")
    result.add_row("power cuts", f"{done.power_cuts:,}")
    for name, value in spread(done.failover_ms).items() if done.failover_ms else ():
        result.add_row(f"fail-over {name}, ms", f"{value:,.1f}")
    print_tables(faults, result)

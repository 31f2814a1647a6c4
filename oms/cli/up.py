"""`oms up`, `oms down`: start and stop a venue that keeps its state.

The work is done in `oms.local`; this file prints.
"""

import contextlib
import os
import shlex
from collections.abc import Mapping, Sequence
from enum import StrEnum
from pathlib import Path
from typing import TYPE_CHECKING, Annotated, Final

import typer

from oms.admin.limits_and_fees import lowest_limit
from oms.admin.samples import GUEST, SAMPLE_SEED, coins_config, demo_config
from oms.admin.short_sales import configured_collateral_note
from oms.cli import (
    gateway_administration,
    one_machine,
    pin,
    status_cores,
    up_metrics,
    up_service,
    up_symbols,
)
from oms.cli.cluster import gateway_tls
from oms.cli.cluster.certificates import certificate_complaints
from oms.cli.node_count import warn_if_even
from oms.cli.options import KeepsCredentials
from oms.cli.status import print_status
from oms.config import SettingsError, VenueConfig, load
from oms.config.fix import FILE_NAME as FIX_FILE
from oms.config.fix import differing_keys
from oms.config.fix_file import read_fix_settings
from oms.datadir import history_on_demand, listening, paper_mark
from oms.datadir.folder import GatewayAddress, Options, is_formatted, settings_in_force
from oms.datadir.gateway_kinds import KINDS, new_venues_others
from oms.datadir.processes import HISTORY, ROBOTS
from oms.datadir.saved_passwords import LOGINS_FILE
from oms.local import administering, pinning, releases
from oms.local.health.redundancy import loss_findings
from oms.local.health.releases import require_no_old_process
from oms.local.venue import LocalVenue
from oms.manual import with_full_paths
from oms.messages.rule_versions import RULES_SERVED
from oms.venue.history.sqlite_library import unmet_requirement
from oms.venue.timetable import paper_days

if TYPE_CHECKING:
    from oms.testvenue.price_paths.steps import Step

HISTORY_OFF_FILE: Final = f"{HISTORY}.off"

app = typer.Typer()


class Sample(StrEnum):
    """The sample venues."""

    STOCKS = "stocks"
    COINS = "coins"


Venue = Annotated[
    Path, typer.Option("--data", help="The venue's data directory.", envvar="OMS_DATA")
]


@app.command()
def up(
    context: typer.Context,
    data: Venue,
    config: Annotated[
        Path | None,
        typer.Option(
            help="The configuration file (TOML) of a new venue (default: a sample venue)."
        ),
    ] = None,
    nodes: Annotated[
        int,
        typer.Option(
            min=1,
            max=7,
            help="The number of nodes of a new venue, normally 1, 3 or 5. One node tolerates no"
            " failure, and `oms cluster resize` adds nodes later.",
        ),
    ] = 3,
    listen: Annotated[
        str | None,
        typer.Option(
            metavar="HOST:PORT",
            help="The address of the OUCH gateway, which is saved for later starts. 0.0.0.0:9000"
            " accepts clients on other hosts, with TLS (default: a free port on 127.0.0.1).",
        ),
    ] = None,
    fix_listen: Annotated[
        str | None,
        typer.Option(
            metavar="HOST:PORT",
            help="The address of the FIX gateway, which is saved for later starts (default: a"
            " free port on 127.0.0.1).",
        ),
    ] = None,
    backup: Annotated[
        Path | None,
        typer.Option(
            "--from",
            metavar="BACKUP",
            help="Restore this backup as a new venue, which is halted until `oms admin reopen`.",
        ),
    ] = None,
    at: Annotated[
        str | None,
        typer.Option(
            metavar="TIME",
            help="With --from: restore the state at this time of the backup's last trading day,"
            " such as 10:15 (default: the end of the backup).",
        ),
    ] = None,
    past: Annotated[
        int,
        typer.Option(
            min=0,
            metavar="HOURS",
            help="Generate HOURS of trading history in a new venue, so that bots can load candles.",
        ),
    ] = 0,
    *,
    past_paths: Annotated[
        list[str] | None,
        typer.Option(
            "--past-path",
            metavar="SYMBOL:PATH",
            help='With --past: end the history of an instrument with a price path, such as "OAK:'
            ' down 15% in 2h". Repeat the option for other instruments.',
        ),
    ] = None,
    sample: Annotated[
        Sample | None,
        typer.Option(
            help="The sample that a new venue is created from: eight stocks, or three coin pairs"
            " with fees and simulated traders (default: stocks)."
        ),
    ] = None,
    tickers: Annotated[
        list[str] | None,
        typer.Option(
            "--symbols",
            metavar="TICKERS",
            help="Create a test venue for paper trading these stocks, such as AAPL,MSFT,SPY. It has"
            " simulated traders, and five years of simulated bars in the Alpaca API.",
        ),
    ] = None,
    keeps_credentials: KeepsCredentials = False,
    projector: Annotated[
        bool | None,
        typer.Option(
            "--history/--no-history",
            "--projector/--no-projector",
            help="Run the process `history`, which maintains the reporting database for `oms"
            " report`. The choice is saved for later starts (default for a new venue: --history).",
        ),
    ] = None,
    administers: Annotated[
        bool,
        typer.Option(
            "--administers",
            help="Let users who have a role administer the venue through its first HTTP gateway."
            " The setting is saved; `oms gateway administration` changes it.",
        ),
    ] = False,
    is_private: gateway_tls.PrivateNetwork = False,
    pins: pin.Pin = None,
    robots: Annotated[
        bool,
        typer.Option(
            "--robots",
            help="Run simulated traders on a sample venue until you press Ctrl-C or stop the"
            " venue. The option is not saved.",
        ),
    ] = False,
) -> None:
    """Start a venue, and create it if it does not exist.

    Processes that are already running are not restarted. The exit code is 1 if a process does not
    start or a node does not become ready.

    Example: oms up --data venue --config venue.toml --listen 0.0.0.0:9000
    """
    one_machine.check_up(data)
    source = context.get_parameter_source("nodes")
    node_count = nodes if source is not None and source.name == "COMMANDLINE" else None
    symbols = up_symbols.read_symbols(tickers) if tickers else []
    others = {
        "--config": config,
        "--sample": sample,
        "--from": backup,
        "--past": past,
        "--past-path": past_paths,
    }
    if symbols and (conflicts := [option for option, value in others.items() if value]):
        raise typer.BadParameter(
            f"it cannot be used with {conflicts[0]}, because it creates its own stocks and history",
            param_hint="--symbols",
        )
    if sample is not None and (config is not None or backup is not None):
        raise typer.BadParameter("it cannot be used with --config or --from", param_hint="--sample")
    if past_paths and not past:
        raise typer.BadParameter("it requires --past", param_hint="--past-path")
    if backup is not None:
        from oms.cli.restore import restore_here

        if config is not None:
            raise typer.BadParameter(
                "it cannot be used with --from, because the backup contains the configuration",
                param_hint="--config",
            )
        if past or robots:
            option = "--past" if past else "--robots"
            raise typer.BadParameter("it cannot be used with --from", param_hint=option)
        restore_here(
            backup,
            data,
            at,
            node_count=node_count,
            keeps_credentials=keeps_credentials,
            pins=bool(pins),
        )
    elif at is not None or keeps_credentials:
        option = "--keep-credentials" if keeps_credentials else "--at"
        raise typer.BadParameter("it requires --from", param_hint=option)
    elif node_count is not None and is_formatted(data):
        print(f"--nodes is ignored, because the venue in {data} already exists")
    wanted = {"binary": listen, "fix": fix_listen}
    places = {protocol: place for protocol, place in wanted.items() if place is not None}
    _up(
        data, config, nodes, places, past_hours=past, keeps_history=projector,
        administers=administers, sample=sample, past_paths=past_paths or (), pins=pins,
        has_robots=robots, symbols=symbols, is_private=is_private, is_restored=backup is not None,
    )  # fmt: skip
    if robots and LocalVenue.open(data).settings_of(ROBOTS).exists():
        print("--robots is not needed, because this venue runs its own simulated traders")
    elif robots:
        from oms.cli import up_robots

        up_robots.trade(data)


def _up(
    data: Path, config_file: Path | None, node_count: int, listen: Mapping[str, str], *,
    past_hours: int, keeps_history: bool | None, administers: bool, sample: Sample | None,
    past_paths: Sequence[str], pins: bool | None, has_robots: bool, symbols: Sequence[str],
    is_private: bool, is_restored: bool,
) -> None:  # fmt: skip
    """Make the venue if there is none, and start its processes. `listen`: addresses of the first
    gateways by protocol. Raises: SettingsError.
    """
    if is_formatted(data):
        venue = LocalVenue.open(data)
        up_symbols.check_existing(data, symbols)
        with contextlib.closing(venue):
            running = releases.of_this_host(venue, venue.statuses(releases.ANSWER_S))
        require_no_old_process(running, "nothing was started")
        if listen or is_private or keeps_history is False:  # These options can stop a process.
            up_service.require_root(venue.folder.path, "nothing was changed")
        if is_private or is_restored:
            gateway_tls.prepare(venue.folder, is_private=is_private)
        gateway_tls.require_protection(venue.folder, "nothing was started", moves=listen)
        pin.before_start(venue, pins=pins)
        if config_file is not None:
            print(
                f"--config is ignored, because the venue in {data} already exists; change it with"
                " `oms admin`"
            )
            _note_other_fix_keys(data, config_file)
        if sample is not None:
            print(f"--sample is ignored, because the venue in {data} already exists")
        if past_hours:
            print(f"--past is ignored, because the venue in {data} already exists")
        if administers:
            _allow_administration(venue)
        moved = listening.move(venue.folder, listen)
        if moved:
            gateway_tls.protect(venue.folder, moved)
            up_service.stop(venue, moved)  # they start again at the new address
        _keep_history(venue, is_wanted=keeps_history)
        if paper_mark.read(data):  # Release 0.38.0 created paper venues without a schedule.
            paper_days.install(data)
        if _shows_running(venue):
            return
    else:
        places = listening.places(listen)  # checked before anything is made
        reservation = pinning.choose_for_new(node_count) if pins else None
        config = load(config_file, VenueConfig) if config_file else _sample_config(sample, symbols)
        wanted = Options(
            node_count=node_count,
            others=new_venues_others(),
            listen=places,
            is_test=config_file is None,
        )
        if past_hours:
            from oms.lab.made_up_past import format_with_past

            paths = _read_past_paths(past_paths)
            venue = LocalVenue(format_with_past(data, config, past_hours, paths, **wanted))
        else:
            venue = LocalVenue.format(data, config, **wanted)
        if symbols:
            up_symbols.mark_new(data, symbols)
            paper_days.install(data)
        print(f"created a venue in {data}: cluster {venue.folder.venue.cluster_id}")
        pin.save(venue.folder, reservation)
        gateway_tls.prepare(venue.folder, is_private=is_private)
        warn_if_even(node_count)
        if units := lowest_limit(config):
            print(units)
        if note := configured_collateral_note(config):
            print(note)
        _keep_history(venue, is_wanted=keeps_history)
        if config_file is None:
            _keep_logins(venue, config, has_robots=has_robots)
        if administers:
            _allow_administration(venue)
    with contextlib.closing(venue):
        up_metrics.keep(venue)
        stopped = [name for name, pid in venue.pids().items() if pid is None]
        up_service.start(venue)
        if (past_hours or paper_mark.read(data)) and venue.settings_of(HISTORY).exists():
            _wait_for_tables(data)
        _print_raise(venue, stopped)
        _show(venue)


def _print_raise(venue: LocalVenue, started: Sequence[str]) -> None:
    for status in filter(None, venue.statuses().values()):
        if status.rules_raised_from and status.node_id in started:
            print(
                f"the venue was raised from rule version {status.rules_raised_from} to"
                f" {RULES_SERVED}; see {with_full_paths('docs/reference/rule-versions.md')}"
            )


def _read_past_paths(options: Sequence[str]) -> "dict[str, list[Step]]":
    from oms.testvenue.price_paths.interface import read_from_disk
    from oms.testvenue.price_paths.steps import parse_path, repaired_count

    paths = {}
    for option in options:
        symbol, colon, text = (part.strip() for part in option.partition(":"))
        if not colon or symbol in paths:
            problem = f"{symbol} has two paths" if colon else f"{option!r} is not SYMBOL:PATH"
            raise typer.BadParameter(problem, param_hint="--past-path")
        paths[symbol] = parse_path(text, read_from_disk)
        if count := repaired_count(paths[symbol]):
            typer.echo(f"repaired candles in the path of {symbol}: {count}", err=True)
    return paths


def _sample_config(sample: Sample | None, symbols: Sequence[str]) -> VenueConfig:
    if symbols:
        return up_symbols.paper_config(symbols)
    return coins_config() if sample is Sample.COINS else demo_config(SAMPLE_SEED)


def _note_other_fix_keys(data: Path, config_file: Path) -> None:
    """`oms admin` cannot change these keys. An invalid file is ignored like any other."""
    with contextlib.suppress(SettingsError):
        if keys := differing_keys(load(config_file, VenueConfig).fix, read_fix_settings(data)):
            print(
                f"its table [fix] differs from the venue's in {', '.join(keys)}; to apply that,"
                f" edit {data / FIX_FILE} and restart the FIX gateways"
            )


def _allow_administration(venue: LocalVenue) -> None:
    first = next(iter(administering.http_gateways(venue.folder)), "h1")
    gateway_administration.turn(venue.folder, first, is_on=True)


def _wait_for_tables(data: Path) -> None:
    """Candles of past days come from the tables of reports: a bot must find them whole."""
    from oms.cli.report.places import ReportPaths
    from oms.cli.report.tables import up_to_date

    up_to_date(ReportPaths(data, None, None, is_partial=True)).close()


def _keep_history(venue: LocalVenue, *, is_wanted: bool | None) -> None:
    """Turn the reporting process on or off. With None, the saved choice applies.

    While the process is off, its settings are kept under another name, which records the choice.
    """
    history_on_demand.forbid(venue.folder.path)
    settings, set_aside = venue.settings_of(HISTORY), venue.folder.path / HISTORY_OFF_FILE
    if is_wanted is None and set_aside.exists() and not settings.exists():
        print("the process `history` stays off; start it with `oms up --history`")
    elif is_wanted is False:
        if settings.exists():
            up_service.stop(venue, [HISTORY])
            settings.replace(set_aside)
        set_aside.touch(mode=0o600)
    else:
        if set_aside.exists() and not settings.exists():
            set_aside.replace(settings)
        set_aside.unlink(missing_ok=True)
        settings.touch(mode=0o600)
        if why := unmet_requirement():
            print(f"the process `history` cannot run: {why}; turn it off with --no-history")


@app.command()
def down(
    data: Venue,
    names: Annotated[
        list[str] | None,
        typer.Argument(metavar="NAME", help="The processes to stop (default: all)."),
    ] = None,
    *,
    now: Annotated[
        bool,
        typer.Option(
            "--now",
            help="Kill the processes immediately with SIGKILL. This is safe, and it also stops a"
            " process that hangs.",
        ),
    ] = False,
) -> None:
    """Stop the venue or some of its processes, keeping all data.

    Example: oms down n2
    """
    one_machine.check_down(data)
    venue = LocalVenue.open(data)
    ended = up_service.stop(venue, names or (), is_killed=now)
    if ended:
        print(f"stopped {', '.join(ended)}")
    else:
        print(
            f"nothing to stop: {', '.join(names or ()) or f'the venue in {data}'} was not running"
        )
    if up_service.starts_with_machine(data):
        print("systemd starts the venue again at the next boot; `oms up` starts it now")


def _shows_running(venue: LocalVenue) -> bool:
    """Say so when everything runs, answers and accepts."""
    with contextlib.closing(venue):
        is_whole = all(venue.pids().values()) and None not in venue.statuses().values()
        if not is_whole or venue.leader(0) is None:
            return False
        print(f"the venue in {venue.folder.path} is already running")
        _show(venue)
        return True


def _show(venue: LocalVenue) -> None:
    statuses = venue.statuses()
    print_status(venue, statuses, releases.of_this_host(venue, statuses))
    status_cores.print_cores(venue, statuses)
    print(up_metrics.line(venue.folder))
    gateways = [one for one in venue.folder.venue.gateways if one.name not in venue.folder.unusable]
    for gateway in gateways:
        print(log_on_line(venue, gateway))
    others = [one for one in gateways if listening.is_for_others(listening.split(one.listen)[0])]
    if others:
        print("clients on other hosts can connect by this host's name, if its firewall permits")
    plain = [
        one.name for one in others if not settings_in_force(venue.folder, one.name).tls_certificate
    ]
    if plain:
        print(f"the network is declared private, so {', '.join(plain)} accept clients without TLS")
    for lost in loss_findings([status for status in statuses.values() if status is not None]):
        print(f"warning: {lost}; {with_full_paths(lost.remedy)}")
    for name, complaint in certificate_complaints(venue.folder).items():
        print(f"warning: {name}: {complaint}")
    data = shlex.quote(str(venue.folder.path))
    if paper := paper_mark.read(venue.folder.path):
        print(f"stocks for paper trading: {', '.join(paper.symbols)}")
        print(paper_mark.NOTICE)
        print(f"run a bot with: oms run-bot --data {data} --as {GUEST} -- python bot.py")
    print(f"stop it with: oms down --data {data}")


def log_on_line(venue: LocalVenue, gateway: GatewayAddress) -> str:
    """With what they do."""
    settings = settings_in_force(venue.folder, gateway.name)
    host, port = listening.split(gateway.listen)
    address = listening.shown(listening.reached_at(host), port)
    web, plain = ("https", "") if settings.tls_certificate else ("http", "-plaintext ")
    how = KINDS[gateway.protocol].log_on.format(
        venue=settings.comp_id, address=address, web=web, plain=plain
    )
    return f"log on to {gateway.name}: {how}"


def _keep_logins(venue: LocalVenue, config: VenueConfig, *, has_robots: bool) -> None:
    """The sample venue's random passwords: shown once, and kept for their owner's eyes."""
    lines = [f"{user.name:8}{user.password}  {', '.join(user.accounts)}" for user in config.users]
    path = venue.folder.path / LOGINS_FILE
    descriptor = os.open(path, os.O_WRONLY | os.O_CREAT | os.O_EXCL, 0o600)
    with os.fdopen(descriptor, "w", encoding="utf-8") as file:
        file.write("user    password    accounts\n" + "\n".join(lines) + "\n")
    print(f"this is a sample venue; its users and passwords are in {path}")
    if not (config.robots or has_robots):
        print("to add simulated traders, run `oms up --robots`")

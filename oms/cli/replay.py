"""`oms replay`: sends order flow through a venue (`oms.replay`); stdout has the report alone."""

import contextlib
import signal
from collections.abc import Iterator, Sequence
from pathlib import Path
from types import FrameType
from typing import Annotated, Final

import msgspec
import typer

from oms.bounds import (
    ELECTION_TIMEOUT_MS,
    FIRM_BYTES,
    SOUP_PASSWORD_BYTES,
    SOUP_USER_BYTES,
    SYMBOL_BYTES_MAX,
)
from oms.cli.options import Json
from oms.cli.progress import progress
from oms.cli.replay_venue import final_nodes, kept_venue, replay_past
from oms.cli.texts import say
from oms.client.errors import ClientError
from oms.client.outside import read_trust
from oms.client.reject_codes import reject_text
from oms.config import SettingsError, VenueConfig
from oms.datadir.gateway_kinds import new_venues_others
from oms.errors import CommandRejected, InvalidArgument, VenueUnavailable
from oms.local.venue import LocalVenue
from oms.messages.reasons import OUCH_REJECT_CODE, RejectReason
from oms.replay import recording, synthetic
from oms.replay.own_venue import venue_config, with_guest, with_means_for
from oms.replay.progress import Progress
from oms.replay.recording import Recording
from oms.replay.rescaling import BELOW_A_LOT, FAR_ORDERS, with_increments
from oms.replay.scaling import INFERRED, Increments, stated_increments
from oms.replay.sending import flow, preview, report, runner
from oms.replay.sending.report import ReplayResult
from oms.replay.sending.runner import Login
from oms.runtime.addresses import is_loopback, split_address
from oms.wire.errors import ProtocolError

EXIT_DIFFERENT: Final = 1
EXIT_INTERRUPTED: Final = 130
READ: Final = "docs/replay.md"
SYMBOL: Final = "AAPL"  # the default, if neither the user nor the recording names one
# Advice for a venue that refuses every order, by its reason.
_CURES: Final = {
    RejectReason.BAD_PRICE: "check the tick size, and that prices are in units of 0.0001",
    RejectReason.UNKNOWN_INSTRUMENT: "specify an instrument of the venue with --symbol",
    RejectReason.NOT_ENTITLED: "specify an account that the user may trade with --firm",
}


app = typer.Typer()


class Source(msgspec.Struct, frozen=True):
    """The source of the messages: a file, or a seed."""

    file: Path | None
    seed: int | None
    levels: int | None = None  # price levels of the file; None: its name has the number
    trades: Path | None = None
    orderbook: Path | None = None
    queue: str | None = None
    increments: Increments = INFERRED


class Target(msgspec.Struct, frozen=True):
    """A running venue's address, or None: a private one, which stays if `data` names a folder."""

    address: tuple[str, int] | None
    logins: list[Login]
    firms: list[str]
    data: Path | None = None


class Pace(msgspec.Struct, frozen=True):
    """How often and how fast to send. `speed` None: as fast as the venue accepts."""

    repeat: int
    sessions: int
    speed: float | None


@app.command("replay")
def replay_verb(
    file: Annotated[
        Path | None,
        typer.Argument(
            help="A LOBSTER, ITCH 5.0, Databento or Tardis file, which may be compressed."
        ),
    ] = None,
    *,
    synthetic: Annotated[
        int | None,
        typer.Option(
            metavar="SEED", help="Generate 100,000 messages from SEED instead of reading a file."
        ),
    ] = None,
    speed: Annotated[
        float | None,
        typer.Option(
            min=0.001, help="Multiple of the recorded speed (default: as fast as possible)."
        ),
    ] = None,
    repeat: Annotated[
        int, typer.Option(min=1, help="Number of times to replay the order flow.")
    ] = 1,
    sessions: Annotated[
        int, typer.Option(min=1, max=64, help="Number of sessions that share the orders.")
    ] = 1,
    venue: Annotated[
        str | None,
        typer.Option(
            metavar="HOST:PORT",
            help="OUCH gateway of a running venue (default: start a temporary venue).",
        ),
    ] = None,
    user: Annotated[
        list[str] | None, typer.Option(help="User name for --venue. Repeat it for each session.")
    ] = None,
    password: Annotated[
        list[str] | None, typer.Option(help="Password for --venue. Repeat it for each --user.")
    ] = None,
    tls: Annotated[
        Path | None,
        typer.Option(
            metavar="CA.pem",
            help="Connect to --venue with TLS, and trust the certificates in this file. An address"
            " beyond loopback requires this option or --private-network.",
        ),
    ] = None,
    firm: Annotated[
        list[str] | None,
        typer.Option(
            help=(
                "Account for the orders sent to --venue. Can be repeated (default: the session's "
                "default account)."
            )
        ),
    ] = None,
    data: Annotated[
        Path | None,
        typer.Option(help="Create the venue in this new directory, and leave it running."),
    ] = None,
    symbol: Annotated[
        str | None,
        typer.Option(
            help="Instrument to replay (default: the file's only symbol, or AAPL if it has none)."
        ),
    ] = None,
    levels: Annotated[
        int | None,
        typer.Option(
            min=0,
            help=(
                "Number of price levels in a LOBSTER file, or 0 for all (default: from the file "
                "name)."
            ),
        ),
    ] = None,
    trades: Annotated[
        Path | None,
        typer.Option(help="The trades that belong to a file of quotes or of level updates."),
    ] = None,
    orderbook: Annotated[
        Path | None,
        typer.Option(help="LOBSTER's order book file, which supplies the orders that FILE lacks."),
    ] = None,
    queue: Annotated[
        str | None,
        typer.Option(
            metavar="MODEL",
            help=(
                "Queue model for price-level data: cautious, proportional or hopeful (default: "
                "cautious)."
            ),
        ),
    ] = None,
    lot: Annotated[
        str | None,
        typer.Option(
            metavar="SIZE",
            help="Round the recorded sizes to multiples of SIZE (default: inferred from the data).",
        ),
    ] = None,
    dry_run: Annotated[
        bool, typer.Option("--dry-run", help="Print what would be sent, without starting a venue.")
    ] = False,
    is_private: Annotated[
        bool, typer.Option("--private-network", help="Allow any address for --venue without TLS.")
    ] = False,
    as_json: Json = False,
) -> None:
    """Replay recorded order flow through a venue.

    Reports the throughput, and how many of the recorded executions were reproduced. The exit code
    is 1 if the file is invalid, no order is accepted, or the nodes differ at the end.

    Example: oms replay --synthetic 1
    """
    target = parse_target(
        venue, user or [], password or [], firm or [], data, tls=tls, is_private=is_private
    )
    source = Source(file, synthetic, levels, trades, orderbook, queue, stated_increments(lot=lot))
    pace = Pace(repeat, sessions, speed)
    code = replay(source, target, pace, symbol=symbol, as_json=as_json, is_dry_run=dry_run)
    raise typer.Exit(code)


def replay(
    source: Source,
    target: Target,
    pace: Pace,
    *,
    symbol: str | None,
    as_json: bool,
    is_dry_run: bool = False,
) -> int:
    """Run the replay; returns 0 when all nodes agree at the end. Raises: SettingsError."""
    if target.address is not None and len(target.logins) != pace.sessions:
        raise _usage(
            f"--sessions {pace.sessions} requires one --user and one --password per session"
        )
    if symbol is not None and source.trades is None:  # Tardis has longer symbols.
        _check_text("--symbol", symbol, SYMBOL_BYTES_MAX)
    _raise_on_first_signal()
    try:
        recorded = _read_source(source, symbol)
        if symbol is None or len(symbol) > SYMBOL_BYTES_MAX:
            symbol = recorded.symbol or symbol or SYMBOL
        _check_text("--symbol", symbol, SYMBOL_BYTES_MAX)
        if is_dry_run:
            return _preview(source, recorded, target, pace, symbol, as_json=as_json)
        say(preview.price_line(recorded.messages, recorded.units))
        result = _replay_into_venue(source, recorded, target, pace, symbol)
    except KeyboardInterrupt:
        say(
            "interrupted"
            if target.data
            else "interrupted; all temporary processes and files were removed"
        )
        return EXIT_INTERRUPTED
    except (ClientError, ProtocolError) as error:
        raise VenueUnavailable(
            what="the replay lost its connection to the venue",
            why=str(error),
            do="check the venue's logs and the login options, then run the replay again",
            read=READ,
        ) from error
    texts = {code: reject_text(code) for code in result.reject_reasons}
    notes = _notes(recorded)
    is_inexact = result.report.executions_exact < result.report.executions_known
    is_explained = result.reject_reasons or pace.sessions > 1
    if recorded.levels is None and is_inexact and not is_explained:
        notes.append("if the file covers only the best N price levels, add --levels N")
    _print(report.to_json(result.report), report.to_text(result, texts), notes, as_json=as_json)
    if not result.report.orders:
        raise _all_refused(result, texts)
    return 0 if result.is_converged else EXIT_DIFFERENT


def parse_target(
    venue: str | None,
    users: Sequence[str],
    passwords: Sequence[str],
    firms: Sequence[str],
    data: Path | None = None,
    *,
    tls: Path | None = None,
    is_private: bool = False,
) -> Target:
    if venue is None:
        if tls or is_private:
            raise _usage("--tls and --private-network require --venue")
        if users or passwords or firms:
            raise _usage("--user, --password and --firm require --venue")
        return Target(None, [], [], data)
    if data is not None:
        raise _usage("--data and --venue cannot be used together")
    host, port = split_address(venue)
    if not host or not port.isdigit():
        raise _usage(f"--venue must have the form HOST:PORT, not {venue!r}")
    if not users or len(users) != len(passwords):
        raise _usage("--venue requires --user, and one --password for each --user")
    if not (tls or is_private or is_loopback(host)):
        raise _usage(
            f"the passwords would reach {host} in clear text; add --tls with the venue's ca.pem,"
            " or --private-network"
        )
    try:
        trust = read_trust(tls)
    except OSError as error:
        raise _usage(f"--tls must name a file with PEM certificates: {tls}: {error}") from error
    logins = [Login(user, word, trust) for user, word in zip(users, passwords, strict=True)]
    for user, word in zip(users, passwords, strict=True):
        _check_text("--user", user, SOUP_USER_BYTES)
        _check_text("--password", word, SOUP_PASSWORD_BYTES)
    for firm in firms:
        _check_text("--firm", firm, FIRM_BYTES)
    return Target((host, int(port)), logins, list(firms))


def _check_text(option: str, text: str, longest: int) -> None:
    if not (text.isascii() and text.isprintable() and 1 <= len(text) <= longest):
        shown = "" if option == "--password" else f", not {text!r}"
        raise _usage(f"{option} must be 1 to {longest} printable ASCII characters{shown}")


def _read_source(source: Source, symbol: str | None) -> Recording:
    if (source.file is None) == (source.seed is None):
        raise _usage("specify either FILE or --synthetic SEED")
    if source.file is not None:
        return recording.read(
            source.file, symbol=symbol, levels=source.levels, bar=_progress_bar,
            trades=source.trades, orderbook=source.orderbook, queue=source.queue,
            increments=source.increments,
        )  # fmt: skip
    if source.trades or source.orderbook or source.queue is not None:
        raise _usage("--trades, --orderbook and --queue require FILE")
    generated = Recording(synthetic.generate(source.seed or 0))
    return with_increments(generated, source.increments, "the generated flow")


def _preview(
    source: Source, recorded: Recording, target: Target, pace: Pace, symbol: str, *, as_json: bool
) -> int:
    firms = target.firms
    if target.address is None:
        firms = [account.firm for account in _config_for(source, recorded, pace, symbol).accounts]
    one = preview.preview(recorded, _build_flows(recorded, firms, pace, symbol))
    json = msgspec.json.encode(one).decode()
    _print(json, preview.to_text(one, recorded.units), _notes(recorded), as_json=as_json)
    return 0


def _notes(recorded: Recording) -> list[str]:
    skipped = [
        f"skipped {reason}: {count:,}"
        for reason, count in recorded.skipped.items()
        if recorded.queue_model or reason in {FAR_ORDERS, BELOW_A_LOT}
    ]
    model = [recorded.queue_model] if recorded.queue_model else []
    return [*model, *skipped, *recorded.notes(), *recorded.faults]


def _print(json: str, lines: list[str], notes: list[str], *, as_json: bool) -> None:
    """Print the report; as JSON it is the only line on stdout."""
    if as_json:
        print(json)
        for note in notes:
            say(note)
    else:
        print("\n".join([*lines, *(f"recording   {note}" for note in notes)]))


def _config_for(source: Source, recorded: Recording, pace: Pace, symbol: str) -> VenueConfig:
    name = str(source.file or "the generated flow")
    config = venue_config(
        recorded.messages, name, symbol=symbol, session_count=pace.sessions, tick=recorded.tick
    )
    return with_means_for(config, recorded.units)


def _build_flows(recorded: Recording, firms: list[str], pace: Pace, symbol: str) -> list[flow.Flow]:
    with _progress_bar("encoding", len(recorded.messages), "messages") as show:
        return flow.build(
            recorded.messages, symbol=symbol, firms=firms, session_count=pace.sessions,
            on_block=show,
        )  # fmt: skip


def _replay_into_venue(
    source: Source, recorded: Recording, target: Target, pace: Pace, symbol: str
) -> ReplayResult:
    if target.address is not None:
        flows = _build_flows(recorded, target.firms, pace, symbol)
        return _send_flows(flows, target.address, target.logins, pace, venue=None)
    config = _config_for(source, recorded, pace, symbol)
    flows = _build_flows(recorded, [account.firm for account in config.accounts], pace, symbol)
    logins = [Login(user.name, user.password) for user in config.users]
    if target.data is None:
        place = LocalVenue.temporary(config, election_timeout_ms=ELECTION_TIMEOUT_MS)
    else:
        config = with_guest(config, recorded.messages)
        if pace == Pace(1, 1, None):  # the orders need not be sent one by one
            return replay_past(target.data, config, recorded, flows[0])
        made = LocalVenue.format(target.data, config, others=new_venues_others())
        place = kept_venue(made, config)
    say("starting a venue with three nodes ...")
    with place as venue:
        return _send_flows(flows, venue.gateway_addresses[0], logins, pace, venue=venue)


def _send_flows(
    flows: list[flow.Flow],
    address: tuple[str, int],
    logins: list[Login],
    pace: Pace,
    *,
    venue: LocalVenue | None,
) -> ReplayResult:
    total = pace.repeat * sum(len(one.ordinals) for one in flows)

    with _progress_bar("replaying", total, "messages") as show:
        return runner.run(
            flows, logins, address, repeat=pace.repeat, speed=pace.speed,
            progress=show, final_nodes=lambda: final_nodes(venue) if venue else [],
        )  # fmt: skip


def _all_refused(result: ReplayResult, texts: dict[int, str]) -> SettingsError:
    code = max(result.reject_reasons, key=lambda one: result.reject_reasons[one], default=0)
    count = sum(result.reject_reasons.values())
    cures = [cure for reason, cure in _CURES.items() if OUCH_REJECT_CODE[reason] == code]
    return CommandRejected(
        what=f"the venue accepted none of the {count:,} orders",
        why=f"the most frequent reject reason was {texts.get(code, 'unknown')}",
        do="; or ".join(cures) or "correct the recording or the venue's configuration",
        read=READ,
    )


@contextlib.contextmanager
def _progress_bar(name: str, total: int, unit: str) -> Iterator[Progress]:
    with progress(name, unit) as show:
        yield lambda done: show(done, total)


def _raise_on_first_signal() -> None:
    """End the run at the first Ctrl-C or SIGTERM, and ignore later ones while it cleans up."""
    seen: list[int] = []

    def interrupt_once(number: int, _frame: FrameType | None) -> None:
        seen.append(number)
        if len(seen) == 1:
            raise KeyboardInterrupt

    for number in (signal.SIGINT, signal.SIGTERM):
        signal.signal(number, interrupt_once)


def _usage(why: str) -> SettingsError:
    return InvalidArgument(what="invalid options", why=why, do="see `oms replay --help`", read=READ)

"""`oms demo`: prints addresses and a live line, and hears keys and Ctrl-C (`oms.local.demo`)."""

import asyncio
import gc
import json
import os
import signal
import sys
import termios
import time
import tty
import urllib.request
from collections.abc import Callable
from types import FrameType
from typing import Annotated, Final

import typer
import uvloop

from oms.admin.samples import GUEST, demo_config
from oms.bounds import ELECTION_TIMEOUT_MS
from oms.cli.options import Json
from oms.cli.texts import say
from oms.client.errors import ClientError
from oms.config import UserConfig, VenueConfig
from oms.datadir.gateway_kinds import KINDS, new_venues_others
from oms.lab.made_up_past import past_options, with_trader
from oms.local.demo.remote import remote
from oms.local.demo.run import Demo, Ending, Line, Plan
from oms.local.demo.summary import summarize
from oms.local.venue import LocalVenue, StartCanceled, VenueError
from oms.testvenue.robots.auditor import AuditError

_STDIN: Final = 0  # the number also holds when Python has closed it
EXIT_UNCLEAN: Final = 1
EXIT_INTERRUPTED: Final = 130
WIDE_COLUMNS: Final = 120  # in a narrower terminal the live line uses short words
PAST_HOURS: Final = 1  # The console opens on a chart with this much generated history.
TOKEN_S: Final = 10.0  # for the HTTP gateway to answer
PLAIN_LINE_S: Final = 5.0  # without a terminal: a line every so often

app = typer.Typer()


@app.command()
def demo(
    *,
    seconds: Annotated[
        float | None,
        typer.Option(min=1, help="Stop after this many seconds (default: run until Ctrl-C)."),
    ] = None,
    kill_leader_every: Annotated[
        float | None,
        typer.Option(min=5, help="Kill the leader at this interval in seconds (default: never)."),
    ] = None,
    seed: Annotated[
        int, typer.Option(help="Random seed for the prices and the simulated traders.")
    ] = 1,
    rate: Annotated[
        float, typer.Option(min=1, help="Total orders per second of the simulated traders.")
    ] = 800,
    as_json: Json = False,
) -> None:
    """Run a temporary three-node venue with simulated traders.

    Press k to kill the leader, and q or Ctrl-C to stop. At the end, the demo compares the events
    that the traders received with the logs of all nodes, and deletes its data. The exit code is 1
    if an event was lost or duplicated, or if the nodes differ.
    """
    plan = Plan(seconds=seconds, kill_leader_every=kill_leader_every, seed=seed, rate=rate)
    config = demo_config(seed)
    interrupts = Interrupts()
    try:
        say("starting three nodes and their gateways ...")
        options = past_options(config, PAST_HOURS)
        options["others"] = [*new_venues_others(), "itch"]
        options["election_timeout_ms"] = ELECTION_TIMEOUT_MS
        with LocalVenue.temporary(
            with_trader(config), is_canceled=interrupts.is_set, **options
        ) as venue:
            _print_addresses(venue, config)
            gc.freeze()  # A collection of all modules would be part of the measured latency.
            with asyncio.Runner(loop_factory=uvloop.new_event_loop) as runner:
                run, ending = runner.run(_run_demo(venue, config, plan, interrupts))
    except (ClientError, AuditError) as error:
        raise _cut_off_error(error) from error
    except ExceptionGroup as group:
        known, _ = group.split(ClientError)
        if known is None:
            raise
        raise _cut_off_error(known.exceptions[0]) from group
    except StartCanceled:
        say("interrupted; all processes were stopped and all files removed")
        raise typer.Exit(EXIT_INTERRUPTED) from None
    report = run.report(ending)
    is_clean = run.is_clean(ending)
    if as_json:
        print(json.dumps(report))
    else:
        say(summarize(report, is_clean=is_clean))
    if not is_clean:
        raise typer.Exit(EXIT_UNCLEAN)


def _cut_off_error(error: Exception) -> VenueError:
    return VenueError(
        what="the demo ended before its audit was complete",
        why=str(error),
        do="run the demo again and let it finish; on a busy host, use a lower --rate",
        read="docs/proof.md, The demo",
    )


async def _run_demo(
    venue: LocalVenue, config: VenueConfig, plan: Plan, interrupts: "Interrupts"
) -> tuple[Demo, Ending]:
    stop = asyncio.Event()
    loop = asyncio.get_running_loop()
    run = Demo(venue, config, plan)

    def end_or_hurry() -> None:
        if stop.is_set():
            run.hurry()
        stop.set()

    interrupts.redirect(lambda: loop.call_soon_threadsafe(end_or_hurry))
    screen = Screen()
    keyboard = Keyboard({"k": run.kill_leader, "q": end_or_hurry})
    try:
        keyboard.open(loop)
        async with remote(run, venue.folder):
            ending = await run.run(stop, screen.show)
    finally:
        interrupts.redirect(lambda: None)  # the loop for its action is about to end
        keyboard.close(loop)
        screen.close()
    return run, ending


class Interrupts:
    """Remembers Ctrl-C and SIGTERM instead of raising, so that no step is cut off in the middle.

    Python's own handlers stay installed all the time. The event loop's would fall back to the
    system's default at its end, and a signal in that instant would leave everything behind.
    """

    def __init__(self) -> None:
        self._count = 0
        self._action: Callable[[], object] | None = None
        for number in (signal.SIGINT, signal.SIGTERM):
            signal.signal(number, self._handle_signal)

    def is_set(self) -> bool:
        return self._count > 0

    def redirect(self, action: Callable[[], object]) -> None:
        """Call `action` at the next signal, or now if there was one already."""
        self._action = action
        if self._count:
            action()

    def _handle_signal(self, _number: int, _frame: FrameType | None) -> None:
        self._count += 1
        if self._action is not None:
            self._action()


class Screen:
    """The live line: rewritten in place on a terminal, now and then otherwise."""

    def __init__(self) -> None:
        self._is_terminal = sys.stderr.isatty()
        self._shown = 0.0
        self._last = Line()

    def show(self, line: Line) -> None:
        now, last = time.monotonic(), self._last
        self._last = line
        start = "\r\x1b[K" if self._is_terminal else ""
        if line.last_kill != last.last_kill:
            say(f"{start}{line.last_kill}")
        is_new = bool(line.ending) and not last.ending
        if is_new:
            say(f"{start}stopping; press q or Ctrl-C to skip the final audit")
        if self._is_terminal:
            columns = os.get_terminal_size(sys.stderr.fileno()).columns
            text = line.ending or (
                _long_text(line) if columns >= WIDE_COLUMNS else _short_text(line)
            )
            sys.stderr.write(f"{start}{text[: columns - 1]}")
            sys.stderr.flush()
        elif is_new or now - self._shown >= PLAIN_LINE_S:
            self._shown = now
            say(line.ending or _long_text(line))

    def close(self) -> None:
        if self._is_terminal:
            sys.stderr.write("\n")


def _long_text(line: Line) -> str:
    return (
        f"{line.seconds:5.0f} s  lost {line.lost}  duplicated {line.duplicated}"
        f"  orders {line.orders:,}  trades {line.trades:,}"
        f"  p50 {line.p50_us / 1000:.2f} ms  p99 {line.p99_us / 1000:.2f} ms"
        f"  leader {line.leader or '--'}  log {line.log_index:,}  kills {line.kills}"
    )


def _short_text(line: Line) -> str:
    return (
        f"{line.seconds:.0f}s lost {line.lost} dup {line.duplicated}"
        f" orders {line.orders:,} trades {line.trades:,}"
        f" p50/99 {line.p50_us / 1000:.1f}/{line.p99_us / 1000:.1f} ms"
        f" {line.leader or '--'} log {line.log_index:,}"
    )


class Keyboard:
    """Single keys, without Enter; the terminal is as it was after `close`."""

    def __init__(self, actions: dict[str, Callable[[], None]]) -> None:
        self._actions = actions
        self._fd = -1
        self._saved: list[int | list[bytes | int]] = []

    def open(self, loop: asyncio.AbstractEventLoop) -> None:
        """Read keys if there is a terminal, and this process is in its foreground."""
        try:
            if os.tcgetpgrp(_STDIN) != os.getpgrp():
                return
        except OSError:  # closed, no terminal, or another session's
            return
        self._fd = _STDIN
        self._saved = termios.tcgetattr(self._fd)
        tty.setcbreak(self._fd)
        loop.add_reader(self._fd, self._act_on_keys)
        say("press k to kill the leader (it restarts after 3 s), or q or Ctrl-C to stop")

    def close(self, loop: asyncio.AbstractEventLoop) -> None:
        if self._fd >= 0:
            loop.remove_reader(self._fd)
            termios.tcsetattr(self._fd, termios.TCSADRAIN, self._saved)
            self._fd = -1

    def _act_on_keys(self) -> None:
        for key in os.read(self._fd, 64).decode(errors="replace").lower():
            action = self._actions.get(key)
            if action is not None:
                action()


def _print_addresses(venue: LocalVenue, config: VenueConfig) -> None:
    pids = venue.pids()
    for node in venue.nodes:
        say(f"  {node.node_id}  pid {pids[node.node_id]}  router {node.router}  feed {node.feed}")
    for gateway in venue.folder.venue.gateways:
        spoken = KINDS[gateway.protocol].spoken
        say(f"  {gateway.name}  pid {pids[gateway.name]}  gateway ({spoken}) {gateway.listen}")
    say(f"  data directory {venue.folder.path} (deleted on exit)")
    host, port = venue.gateway_addresses[0]
    guest = next(user for user in config.users if user.name == GUEST)
    symbol = config.instruments[0]
    say(f"Python (OUCH): connect to {host}:{port} as user {guest.name}, password {guest.password}:")
    say("  from oms.client import Client")
    say(
        f'  Client.connect("{host}:{port}", "{guest.name}", "{guest.password}")'
        f'.enter("{symbol.symbol}", "BUY", 100, None).wait(5)'
    )
    fix_host, fix_port = venue.addresses_of("fix")[0]
    say(
        f"FIX 4.4: connect to {fix_host}:{fix_port} with SenderCompID {guest.name},"
        f" TargetCompID QUORATE, Password {guest.password}"
    )
    http_host, http_port = venue.addresses_of("http")[0]
    url = f"http://{http_host}:{http_port}"
    token = _request_token(url, guest)
    say("REST: place an order with this token, which is valid for 15 minutes:")
    order = '{"symbol": "%s", "side": "BUY", "ord_type": "MARKET", "order_qty": "100"}'
    say(f"  curl {url}/v1/orders -H 'Authorization: Bearer {token}' -d '{order % symbol.symbol}'")
    say(f"Web console: {url}/#token={token}")


def _request_token(url: str, user: UserConfig) -> str:
    body = json.dumps({"user": user.name, "password": user.password}).encode()
    with urllib.request.urlopen(f"{url}/v1/tokens", body, timeout=TOKEN_S) as answer:  # noqa: S310
        return str(json.load(answer)["token"])

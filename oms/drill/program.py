"""One start of the program under test: its isolation, its output, its probe and its end.

Three threads write to the run's record: one forwards connections through the tap, one reads the
output, and one reads the events of `supervisor.py`. All have ended when `kill` returns.
"""

import asyncio
import contextlib
import os
import socket
import sys
import threading
import time
from collections.abc import Callable, Collection, Sequence
from pathlib import Path
from typing import Final, NamedTuple

import msgspec

from oms.drill.options import READ
from oms.drill.output import Output
from oms.drill.probe import read_probe
from oms.drill.tap import Tap
from oms.drill.verdict.record import Exit, Obstacle, Reading, Run
from oms.errors import InvalidArgument
from oms.testvenue.bots import launch, launchers

_SUPERVISOR: Final = Path(__file__).with_name("supervisor.py")
_READ_BYTES: Final = 1 << 16
_READ_PAUSE_S: Final = 0.005  # Endless output must not take the processor from the venue.
_LAST_OUTPUT_S: Final = 5.0


class Setup(NamedTuple):
    """How the program is started in one scenario."""

    command: Sequence[str]
    probe: str
    directory: Path
    gateways: Sequence[launch.Address]
    key: tuple[str, str]
    access: launch.Access
    symbols: Collection[str]


class _Event(msgspec.Struct):
    """An event of the supervisor. Its times are readings of the monotonic clock."""

    event: str
    at: float
    began: float = 0.0
    code: int = 0
    output: str = ""
    error: str = ""


class Program:
    """A running program. `origin` is the reading of the monotonic clock at the run's time 0."""

    def __init__(self, setup: Setup, run: Run, tap: Tap, origin: float) -> None:
        """Start the program. Raises: QuorateError."""
        self._setup, self._run, self._tap, self._origin = setup, run, tap, origin
        self._error: Exception | None = None
        self._is_killed = False
        self._output = Output()
        self._socket, theirs = socket.socketpair()
        with theirs, contextlib.ExitStack() as unless_started:
            unless_started.enter_context(self._socket)
            supervisor = [sys.executable, "-I", "-S", str(_SUPERVISOR), str(theirs.fileno())]
            self._launched = launch.start(
                [*supervisor, setup.probe, *setup.command],
                setup.gateways,
                setup.key,
                setup.access,
                directory=setup.directory,
                is_captured=True,
                descriptors=[theirs.fileno()],
                on_obstacle=self._note_obstacle,
            )
            unless_started.pop_all()
        self._threads = [
            threading.Thread(target=self._guarded, args=[work], daemon=True)
            for work in (self._forward, self._read_output, self._read_events)
        ]
        for thread in self._threads:
            thread.start()

    def check(self) -> None:
        """Raise any error of the threads, because it makes the record incomplete."""
        if error := self._error or self._tap.error:
            raise error

    def kill(self) -> None:
        """Kill the program and everything that it has started, and record its output."""
        if self._is_killed:
            return
        self._is_killed = True
        with self._socket:
            self._socket.shutdown(socket.SHUT_WR)
            self._launched.process.wait()
            for thread in self._threads:
                thread.join(_LAST_OUTPUT_S)
        self._run.output += self._output.lines()

    def _guarded(self, work: Callable[[], None]) -> None:
        try:
            work()
        except Exception as error:  # noqa: BLE001 - `check` raises it in the main thread
            self._error = error

    def _forward(self) -> None:
        asyncio.run(self._tap.serve(self._launched))

    def _note_obstacle(self, kind: str, text: str) -> None:
        self._run.obstacles.append(Obstacle(time.monotonic() - self._origin, kind, text))

    def _read_output(self) -> None:
        assert self._launched.process.stdout is not None
        with self._launched.process.stdout as pipe:
            while data := os.read(pipe.fileno(), _READ_BYTES):
                self._output.add(time.monotonic() - self._origin, data)
                time.sleep(_READ_PAUSE_S)

    def _read_events(self) -> None:
        with self._socket.makefile("rb") as lines:
            for line in lines:
                if not self._is_killed:
                    self._note(msgspec.json.decode(line, type=_Event))
        if not self._is_killed:
            raise OSError("the process that supervises the program has ended")

    def _note(self, event: _Event) -> None:
        t = event.at - self._origin
        if event.event == "exit":
            if not self._launched.has_connected:
                self._note_obstacle("exit", launchers.NO_CONNECTION)
            self._run.exit = Exit(t, launch.shell_exit_code(event.code))
        elif event.event == "probe":
            position, error = None, event.error
            if not error:
                try:
                    position = read_probe(event.output, self._setup.symbols)
                except ValueError as invalid:
                    error = str(invalid)
            error = error and f"the probe is unreadable: {error}"
            self._run.readings.append(Reading(event.began - self._origin, t, position, error))
        elif event.error:
            raise InvalidArgument(
                what="the program was not started",
                why=f"cannot run {self._setup.command[0]!r}: {event.error}",
                do="the command runs in --dir, so a relative path starts there",
                read=READ,
            )

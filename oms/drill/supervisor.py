"""Runs the program and its probe inside their network namespace, and finally kills them.

`program.py` starts this file as a script, so it imports only the standard library. It sends one
line of JSON for each event to the socket that it inherits. When that socket is closed, which also
happens if the drill is killed, it kills all its descendants, including any that became daemons.
"""

import contextlib
import ctypes
import json
import os
import select
import signal
import socket
import subprocess
import sys
import threading
import time
from pathlib import Path
from typing import Final

_PR_SET_CHILD_SUBREAPER: Final = 36
_PROBE_EVERY_S: Final = 1.0
_PROBE_TIMEOUT_S: Final = 10.0
_PROBE_BYTES_MAX: Final = 1 << 16
_POLL_S: Final = 0.02


class _Supervisor:
    def __init__(self, drill: socket.socket) -> None:
        self._drill = drill
        self._sending = threading.Lock()
        self._spawning = threading.Lock()
        self._has_exited = threading.Event()

    def run(self, command: list[str], probe: str) -> None:
        try:
            program = subprocess.Popen(command, start_new_session=True)  # noqa: S603 - the user's
        except OSError as error:
            self._report(event="start", error=error.strerror)
            return
        self._report(event="start")
        if probe:
            threading.Thread(target=self._keep_probing, args=[probe], daemon=True).start()
        try:
            while not select.select([self._drill], [], [], _POLL_S)[0]:
                if program.poll() is not None and not self._has_exited.is_set():
                    self._report(event="exit", code=program.returncode)
                    self._has_exited.set()
        finally:
            self._spawning.acquire()
            if program.returncode is None:
                _kill_group(program.pid)
            _kill_descendants()

    def _keep_probing(self, probe: str) -> None:
        while True:
            is_last = self._has_exited.wait(_PROBE_EVERY_S)
            began = time.monotonic()
            try:
                self._report(event="probe", began=began, output=self._probe(probe, began))
            except OSError as error:
                self._report(event="probe", began=began, error=str(error))
            if is_last:
                return

    def _probe(self, probe: str, began: float) -> str:
        """Return the probe's output. Raises: OSError."""
        with self._spawning:
            process = subprocess.Popen(  # noqa: S602 - the user's own shell command
                probe, shell=True, stdout=subprocess.PIPE, stderr=subprocess.PIPE,
                start_new_session=True,
            )  # fmt: skip
        with process:
            try:
                output, errors = _collect(process, began + _PROBE_TIMEOUT_S)
            except OSError:
                _kill_group(process.pid)
                raise
        if process.returncode:
            last_line = errors.strip().splitlines()[-1:]
            raise OSError(": ".join([f"it exited with code {process.returncode}", *last_line]))
        return output

    def _report(self, **event: object) -> None:
        line = json.dumps({"at": time.monotonic(), **event}) + "\n"
        with self._sending, contextlib.suppress(OSError):  # The main loop notices a closed socket.
            self._drill.sendall(line.encode())


def _collect(process: subprocess.Popen[bytes], deadline: float) -> list[str]:
    """Wait for a process, and return its output and its error output. Raises: OSError."""
    received = {pipe.fileno(): b"" for pipe in (process.stdout, process.stderr) if pipe}
    unfinished = list(received)
    while unfinished or process.poll() is None:
        if time.monotonic() > deadline:
            raise OSError(f"it did not finish within {_PROBE_TIMEOUT_S:g} s")
        for pipe in select.select(unfinished, [], [], _POLL_S)[0]:
            if not (data := os.read(pipe, _PROBE_BYTES_MAX)):
                unfinished.remove(pipe)
            received[pipe] += data
            if len(received[pipe]) > _PROBE_BYTES_MAX:
                raise OSError(f"it printed more than {_PROBE_BYTES_MAX:,} bytes")
    return [data.decode("utf-8-sig", errors="replace") for data in received.values()]


def _kill_group(leader: int) -> None:
    with contextlib.suppress(ProcessLookupError):
        os.killpg(leader, signal.SIGKILL)


def _kill_descendants() -> None:
    """Kill the children until none is left. This process adopts the children of each."""
    while children := _children():
        for child in children:
            with contextlib.suppress(ProcessLookupError):
                os.kill(child, signal.SIGKILL)
        for child in children:
            with contextlib.suppress(ChildProcessError):
                os.waitpid(child, 0)


def _children() -> list[int]:
    children = []
    for process in Path("/proc").iterdir():
        if process.name.isdecimal():
            with contextlib.suppress(OSError, IndexError):  # The process has just ended.
                parent = (process / "stat").read_bytes().rpartition(b")")[2].split()[1]
                if int(parent) == os.getpid():
                    children.append(int(process.name))
    return children


def main(descriptor: str, probe: str, *command: str) -> None:
    ctypes.CDLL(None).prctl(_PR_SET_CHILD_SUBREAPER, 1, 0, 0, 0)
    for number in (signal.SIGINT, signal.SIGTERM, signal.SIGHUP):
        signal.signal(number, lambda *_: sys.exit(1))  # The program is still killed first.
    with socket.socket(fileno=int(descriptor)) as drill:
        _Supervisor(drill).run(list(command), probe)


if __name__ == "__main__":
    main(*sys.argv[1:])

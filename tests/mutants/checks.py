"""Decides whether a list of checks catches a mutant. All groups use this rule.

A mutant is caught only if a named check fails with it, and a control passes. The control is the
same command without the mutant, up to and including that check. Any other failure, such as an
import error or a timeout, raises RuntimeError.
"""

import signal
import subprocess
import sys
import tempfile
import threading
from collections.abc import Mapping, Sequence
from pathlib import Path
from typing import Final, NamedTuple

from tests.mutants import progress
from tests.support import sanitized
from tests.support.seeds import seed_of_this_run

SEED: Final = seed_of_this_run()  # A mutant and its control must receive the same inputs.
PYTEST: Final = (
    *sanitized.PYTEST, "-p", "tests.mutants.progress", "-x", "--timeout=0",
    f"--hypothesis-seed={SEED}",
)  # fmt: skip
# A mutant can cause these signals. Others, such as SIGKILL, come from outside the process.
_CRASHES: Final = {
    -signal.SIGABRT: "aborted",
    -signal.SIGBUS: "bus error",
    -signal.SIGFPE: "arithmetic error",
    -signal.SIGILL: "illegal instruction",
    -signal.SIGPROF: "exceeded its CPU limit",
    -signal.SIGSEGV: "segmentation fault",
}


class _Result(NamedTuple):
    passed: list[str]
    failed: str = ""
    crash: str = ""
    output: str = ""


class Checks:
    """A Python command that reports through progress.py. Several threads may share an instance."""

    def __init__(
        self, tree: Path, arguments: Sequence[str], environment: Mapping[str, str], timeout_s: float
    ) -> None:
        self._tree = tree
        self._command = [sys.executable, *arguments]
        self._environment = {**environment, "QUORATE_SEED": SEED}
        self._timeout_s = timeout_s
        self._passed_in_control: set[str] = set()
        self._control_lock = threading.Lock()

    def catch(self, mutant: Mapping[str, str]) -> str:
        """Return the check that catches the mutant that these variables enable, or "" if none."""
        result = self._run(mutant)
        if result.failed:
            self.require_control(result.failed)
        return f"{result.failed}: {result.crash}" if result.crash else result.failed

    def require_control(self, last: str = "") -> None:
        """Require that the checks up to `last`, by default all, pass without a mutant."""
        with self._control_lock:
            if last in self._passed_in_control:
                return
            control = self._run({progress.LAST_VARIABLE: last})
            if control.failed or (last and last not in control.passed):
                check = control.failed or last
                raise RuntimeError(f"{check} does not pass without a mutant:\n{control.output}")
            self._passed_in_control.update(control.passed)

    def _run(self, variables: Mapping[str, str]) -> _Result:
        with tempfile.NamedTemporaryFile("r", encoding="utf-8") as record:
            environment = {**self._environment, **variables, progress.FILE_VARIABLE: record.name}
            try:
                done = subprocess.run(
                    self._command, cwd=self._tree, env=environment, capture_output=True,
                    text=True, errors="replace", check=False, timeout=self._timeout_s,
                )  # fmt: skip
            except subprocess.TimeoutExpired as error:
                raise RuntimeError(
                    f"The checks timed out after:\n{record.read()[-500:]}"
                ) from error
            return _interpret(done, [line.rstrip("\n").split(" ", 1) for line in record])


def _interpret(done: subprocess.CompletedProcess[str], events: list[list[str]]) -> _Result:
    output = f"{done.stdout[-2000:]}\n{done.stderr[-2000:]}"
    passed = [check for event, check in events if event == "passed"]
    failed = [check for event, check in events if event == "failed"]
    if done.returncode == 0 and passed and not failed:
        return _Result(passed, output=output)
    if failed and done.returncode in {1, *_CRASHES}:
        return _Result(passed, failed[0], output=output)
    if done.returncode in _CRASHES and events and events[-1][0] in {"started", "passed"}:
        lines = done.stderr.splitlines()
        reports = (line for line in lines if line.startswith(("INVARIANT", "SUMMARY: ")))
        crash = next(reports, _CRASHES[done.returncode]).partition(" (")[0]
        return _Result(passed, events[-1][1], crash, output)
    raise RuntimeError(f"The checks gave no result (exit status {done.returncode}):\n{output}")

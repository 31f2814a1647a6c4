"""Stores the seed of a commit's release run and the result of each test file.

Results are only appended, one line at a time, so a killed run loses no finished file. This module
uses only the standard library, because the status must be available before `.venv` exists.
"""

import json
import random
import subprocess
from pathlib import Path
from typing import Final, NamedTuple

RECORDS: Final = "build/release-tests"
PASSED: Final = "passed"
FAILED: Final = "failed"
SKIPPED: Final = "skipped"
UNFINISHED: Final = "unfinished"


class Result(NamedTuple):
    file: str
    state: str
    detail: str = ""
    duration_s: float = 0.0


class Record:
    """The results of one commit."""

    def __init__(self, root: Path, commit: str) -> None:
        self.commit = commit
        self.directory = root / RECORDS / commit
        self._results = self.directory / "results.jsonl"
        self._seed = self.directory / "seed"

    def seed(self) -> str:
        """Return the seed of this commit's run, or an empty string before the first attempt."""
        return self._seed.read_text("ascii").strip() if self._seed.exists() else ""

    def choose_seed(self) -> str:
        """A resumed run keeps its seed. Another seed could hide the failure of an attempt."""
        if not self.seed():
            self._seed.write_text(f"{random.SystemRandom().getrandbits(31)}\n", "ascii")
        return self.seed()

    def append(self, result: Result) -> None:
        """The newline comes first, so that an incomplete line does not damage the next one."""
        with self._results.open("ab", buffering=0) as results:
            results.write(f"\n{json.dumps(result._asdict())}".encode())

    def results(self) -> list[Result]:
        """Return the results of all attempts, oldest first."""
        lines = self._results.read_text("ascii").splitlines() if self._results.exists() else []
        found = []
        for line in lines:
            try:
                found.append(Result(**json.loads(line)))
            except ValueError:  # The line is empty, or its write was interrupted.
                continue
        return found

    def latest(self) -> dict[str, Result]:
        return {result.file: result for result in self.results()}


def current_commit(root: Path) -> str:
    return _git(root, "rev-parse", "HEAD")[0]


def changes(root: Path, *, with_untracked: bool) -> list[str]:
    """Return the files that differ from the commit."""
    untracked = "normal" if with_untracked else "no"
    return _git(root, "status", "--porcelain", f"--untracked-files={untracked}")


def all_test_files(root: Path) -> list[str]:
    return _git(root, "ls-files", ":(glob)tests/**/test_*.py")


def _git(root: Path, *words: str) -> list[str]:
    command = ["git", "--no-optional-locks", *words]
    return subprocess.check_output(command, cwd=root, text=True).splitlines()

"""Derives the seed of a release run, and stores each test file's result for a commit.

Results are only appended, one line at a time, so a killed run loses no finished file. This module
uses only the standard library, because the status must be available before `.venv` exists.
"""

import json
import subprocess
import tomllib
import zlib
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


def release_seed(root: Path) -> str:
    """All commits of a version share a seed, so that a fix faces the cases that found its fault."""
    version = tomllib.loads((root / "pyproject.toml").read_text("utf-8"))["project"]["version"]
    return str(zlib.crc32(version.encode()) >> 1)


def current_commit(root: Path) -> str:
    return git(root, "rev-parse", "HEAD")[0]


def changes(root: Path, *, with_untracked: bool) -> list[str]:
    """Return the files that differ from the commit."""
    untracked = "normal" if with_untracked else "no"
    return git(root, "status", "--porcelain", f"--untracked-files={untracked}")


def all_test_files(root: Path) -> list[str]:
    return git(root, "ls-files", ":(glob)tests/**/test_*.py")


def git(root: Path, *words: str) -> list[str]:
    command = ["git", "--no-optional-locks", *words]
    return subprocess.check_output(command, cwd=root, text=True).splitlines()

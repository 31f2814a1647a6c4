"""Runs every test file that has not passed for this commit, and prints what is still missing.

`scripts/test --release` runs this module in the root of the clone. The exit status is 0 only if the
working tree is clean and every test file has passed for its commit, or has a result that carries
over from an earlier commit (tests/README.md, The release run).
"""

import argparse
import fcntl
import os
import subprocess
import sys
from collections import Counter
from pathlib import Path
from typing import Final

from tests.release.carry_over import QUICK_LIST, progress_of
from tests.release.record import (
    FAILED,
    PASSED,
    Record,
    Result,
    all_test_files,
    changes,
    current_commit,
    release_seed,
)

WORKERS: Final = 3
NOT_RUN: Final = "not run"


def main() -> int:
    parser = argparse.ArgumentParser(prog="scripts/test --release", description=__doc__)
    parser.add_argument("--status", action="store_true", help="Print the state, and run nothing.")
    parser.add_argument(
        "--workers", type=int, default=WORKERS, help="Run this number of files at the same time."
    )
    parser.add_argument("paths", nargs="*", type=Path, help="Run only these files or directories.")
    arguments = parser.parse_args()
    if arguments.workers < 1:
        parser.error("--workers must be at least 1")
    root = Path.cwd()
    record, files = Record(root, current_commit(root)), all_test_files(root)
    if arguments.status and arguments.paths:
        parser.error("the status covers all files, and takes no path")
    chosen = set() if arguments.paths else set(files)
    for path in arguments.paths:
        below = {file for file in files if (root / file).is_relative_to(path.resolve())}
        if not below:
            parser.error(f"{path} is not a committed test file, or a directory that contains one")
        chosen |= below
    seed = release_seed(root)
    has_succeeded = True
    if not arguments.status:
        if not is_clean(root, record):
            return 1
        has_succeeded = run(root, record, chosen, seed=seed, workers=arguments.workers)
    has_passed = print_status(root, record, files, seed)
    return 0 if is_clean(root, record) and has_passed and has_succeeded else 1


def run(root: Path, record: Record, files: set[str], *, seed: str, workers: int) -> bool:
    """Run pytest in this process, so that its workers end if this process is killed."""
    import pytest  # noqa: PLC0415  # The status does not require pytest.

    if "QUORATE_SEED" in os.environ:
        sys.exit("A release run derives its seed from the version. Unset QUORATE_SEED.")
    record.directory.mkdir(parents=True, exist_ok=True)
    with (record.directory / "lock").open("w") as lock:
        try:
            fcntl.flock(lock, fcntl.LOCK_EX | fcntl.LOCK_NB)
        except BlockingIOError:
            sys.exit("Another release run is testing this commit. Wait for it, or stop it.")
        progress = progress_of(root, record, all_test_files(root))
        passed = {file for file, result in progress.results.items() if result.state == PASSED}
        pending = sorted(files - passed)
        os.environ["QUORATE_SEED"] = seed
        os.environ.pop("PYTEST_ADDOPTS", None)  # An option could select a part of a file.
        if progress.has_carried and QUICK_LIST not in passed:
            run_quick_list(root, record, workers)
        if not pending:
            return True
        options = [
            "-p", "tests.release.plugin", f"--release-commit={record.commit}",
            f"--numprocesses={min(workers, len(pending))}",
            "--continue-on-collection-errors", "--max-worker-restart=0",
        ]  # fmt: skip
        return pytest.main([*options, *pending]) == pytest.ExitCode.OK


def run_quick_list(root: Path, record: Record, workers: int) -> None:
    lines = (
        line.partition("#")[0].strip() for line in (root / QUICK_LIST).read_text().splitlines()
    )
    options = [f"--numprocesses={workers}", "-m", "not slow", "--strict-skips"]
    done = subprocess.run(
        [sys.executable, "-m", "pytest", *options, *filter(None, lines)], check=False
    )
    if is_clean(root, record):
        record.append(Result(QUICK_LIST, FAILED if done.returncode else PASSED))


def print_status(root: Path, record: Record, files: list[str], seed: str) -> bool:
    """List each file that has not passed, and return whether there is none."""
    progress = progress_of(root, record, files)
    required = [*files, QUICK_LIST] if progress.has_carried else files
    results = [progress.results.get(file, Result(file, NOT_RUN)) for file in required]
    for note in progress.notes:
        print(note)
    for result in sorted(results, key=lambda one: one.state != NOT_RUN):
        if result.state != PASSED:
            print(f"{result.state}: {result.file}" + f" ({result.detail})" * bool(result.detail))
        elif result.file in progress.once_failed:
            print(f"passed after a failure: {result.file}")
    counts = Counter(result.state for result in results)
    summary = ", ".join(f"{count} {state}" for state, count in sorted(counts.items()))
    print(f"Test files of commit {record.commit[:12]}, seed {seed}: {summary}")
    return counts.keys() == {PASSED}


def is_clean(root: Path, record: Record) -> bool:
    """Return whether the working tree is the record's commit, and print why if it is not."""
    if current_commit(root) != record.commit:
        print("These results do not apply to the commit that was checked out during the run.")
        return False
    if changed := changes(root, with_untracked=True):
        print("Release results apply only to a commit. Commit or remove these changes:")
        print("\n".join(changed))
    return not changed


if __name__ == "__main__":
    sys.exit(main())

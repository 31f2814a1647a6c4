"""Combines the results of a commit with those that carry over from earlier commits."""

from pathlib import Path
from typing import Final, NamedTuple

from tests.release.affected import Sources, WholeRunNeeded
from tests.release.record import FAILED, PASSED, RECORDS, Record, Result, git

QUICK_LIST: Final = "tests/quick.txt"  # The record has the quick list's result under this name.


class Progress(NamedTuple):
    """The result that counts for each test file, and one line about each earlier record."""

    results: dict[str, Result]
    notes: list[str]
    has_carried: bool
    once_failed: set[str]


def progress_of(root: Path, record: Record, files: list[str]) -> Progress:
    """Only a file's newest result can carry over, so an earlier pass never hides a failure."""
    results, notes, has_carried = record.latest(), list[str](), False
    undecided, once_failed = set(files) - results.keys(), _failed_files(record)
    sources = Sources(root, git(root, "ls-files"), files)
    recorded = {path.name for path in (root / RECORDS).glob("*")} - {record.commit}
    for commit in git(root, "rev-list", record.commit) if recorded else ():
        if commit not in recorded or not undecided:
            continue
        changed = git(root, "diff", "--name-only", "--no-renames", commit, record.commit)
        try:
            affected = sources.affected_by(changed)
        except WholeRunNeeded as reason:
            notes.append(f"nothing carries over from {commit[:12]}: {reason}")
            break
        once_failed |= _failed_files(Record(root, commit))
        earlier = {
            file: one for file, one in Record(root, commit).latest().items() if file in undecided
        }
        undecided -= earlier.keys()
        carried = {
            file: one
            for file, one in earlier.items()
            if one.state == PASSED and file not in affected
        }
        if carried:
            results |= carried
            has_carried = True
            notes.append(f"carried over from {commit[:12]}: {len(carried)} files, across")
            log = git(root, "log", "--format=  %h %s", "--abbrev=12", f"{commit}..{record.commit}")
            notes += log
    return Progress(results, notes, has_carried, once_failed)


def _failed_files(record: Record) -> set[str]:
    return {result.file for result in record.results() if result.state == FAILED}

"""The file to which a sweep appends each finished run, and from which it resumes.

Each line is a JSON object with the columns of one row, and with `_sweep`, which identifies the run.
The first successful row also has the hashes of the strategy's functions and variables.
One call at a time holds the file's lock. A file that is refused is never changed.
"""

import codecs
import fcntl
import hashlib
import io
import json
import math
import os
import sys
import weakref
from collections.abc import Iterator, Mapping
from contextlib import contextmanager
from pathlib import Path
from typing import Final

import msgspec
import numpy as np

from oms.errors import InvalidArgument, StorageError
from oms.lab.backtest.fingerprint import release_fingerprint
from oms.lab.performance import Summary
from oms.lab.sweeps.strategy_fingerprint import Parts, differ_only_in_values, differences
from oms.lab.sweeps.study.plan import Conversion, Plan
from oms.lab.sweeps.study.tasks import DayFacts, changed_arguments
from oms.lab.sweeps.sweep_rows import FIGURES, Outcome
from oms.lab.sweeps.user_modules import UnknownModules, refusal
from oms.runtime.datafiles.limits import DOCUMENT_BYTES_MAX, BeyondLimit, check_size, parse_nested

_LINE_START: Final = b'{"_sweep":'
_LABEL_CHARACTERS_MAX: Final = 200
_START_AGAIN: Final = "name another file in results=, or delete this file to start again"
_REMOVE: Final = "name another file in results=, or remove the line"
_RESTORE: Final = (
    "a call of backtest may have changed these values, for example by filling a cache; to resume, "
    "restore them or restart the kernel or program; if you intended the change, name another file "
    "in results="
)
_OPEN_FILES: Final = weakref.WeakSet[io.FileIO]()


class _Identity(msgspec.Struct, frozen=True, omit_defaults=True):
    release: str
    strategy: str
    conversion: str
    day: DayFacts
    run: str
    parts: Parts | None = None
    cached: dict[str, str] = {}


class ResultsFile:
    """`finished` has the successful runs, and `days` the facts of their conversions, by key."""

    def __init__(self, path: Path, file: io.FileIO, plan: Plan) -> None:
        self._path, self._file, self._plan = path, file, plan
        self._parts = plan.strategy_parts()
        text = json.dumps(self._parts, sort_keys=True)
        self._strategy = hashlib.sha256(text.encode()).hexdigest()[:32]
        self._cached = plan.cached_settings()
        self._described: set[str] = set()  # The strategies whose parts are in the file and fit.
        self.finished: dict[str, Outcome] = {}
        self.days: dict[str, DayFacts] = {}
        self._intact_bytes = 0
        self._separator = b""
        self._read()

    def check_day(self, conversion: Conversion, facts: DayFacts) -> None:
        stored = self.days.get(conversion.key, facts)
        if changed := changed_arguments(stored.fingerprint, facts.fingerprint):
            what = f"other data or other arguments for the day {conversion.label!r}"
            raise self._mismatch(f"{what}, with a change in {changed}")

    def append(
        self, run: str, conversion: Conversion, facts: DayFacts, labels: Mapping[str, object],
        outcome: Outcome,
    ) -> None:  # fmt: skip
        parts = None if outcome.error or self._strategy in self._described else self._parts
        identity = _Identity(
            release_fingerprint(),
            self._strategy,
            conversion.key,
            facts,
            run,
            parts,
            self._cached.hashes,
        )
        cells = {**labels, **{name: getattr(outcome.summary, name, None) for name in FIGURES}}
        row = {
            "_sweep": msgspec.to_builtins(identity),
            **{name: _cell(value) for name, value in cells.items()},
            "warnings": outcome.warnings,
            "error": outcome.error,
        }
        rest = line = self._separator + json.dumps(row).encode() + b"\n"
        with _reporting_failure(self._path):
            self._file.truncate(self._intact_bytes)  # This removes half a line, if there is one.
            while rest:
                rest = rest[self._file.write(rest) :]
        self._intact_bytes += len(line)
        self._separator = b""
        if parts:
            self._described.add(self._strategy)

    def _read(self) -> None:
        with open(self._file.fileno(), "rb", closefd=False) as file:
            file.seek(0)
            parts = iter(lambda: file.readline(DOCUMENT_BYTES_MAX + 1), b"")
            lines = (line for part in parts for line in part.splitlines(keepends=True))
            for number, line in enumerate(lines, 1):
                text = line.removeprefix(codecs.BOM_UTF8).strip()
                try:
                    check_size(len(line), DOCUMENT_BYTES_MAX, "the line")
                    if text:
                        self._take(parse_nested(json.loads, text.decode()))
                except BeyondLimit as error:
                    raise refusal(f"line {number:,} of {self._path}: {error}", _REMOVE) from None
                except ValueError, KeyError, TypeError, msgspec.ValidationError:
                    # A power failure can leave zeros where the last lines should be.
                    start = text.rstrip(b"\0")[: len(_LINE_START)]
                    if _LINE_START.startswith(start) and line[-1] not in b"\r\n":
                        return
                    why = f"line {number:,} of {self._path} is not a row of a sweep in UTF-8 JSON"
                    raise refusal(why, _REMOVE) from None
                self._intact_bytes += len(line)
                self._separator = b"" if line.endswith(b"\n") else b"\n"

    def _take(self, row: Mapping[str, Mapping[str, object]]) -> None:
        release = row["_sweep"]["release"]
        if row["error"]:
            return
        if release != release_fingerprint():
            raise self._mismatch(f"Quorate {release}, and this is {release_fingerprint()}")
        identity = msgspec.convert(row["_sweep"], _Identity)
        self._check_strategy(identity)
        if names := self._cached.changed_since(identity.cached):
            what = f"another strategy, with a change in the cached result of {names[0]}"
            raise self._mismatch(what, _RESTORE)
        figures = {name: math.nan if row[name] is None else row[name] for name in FIGURES}
        summary = msgspec.convert(figures, Summary, strict=False)
        warnings = msgspec.convert(row["warnings"], tuple[str, ...])
        self.finished[identity.run] = Outcome(summary, warnings)
        self.days[identity.conversion] = identity.day

    def _check_strategy(self, identity: _Identity) -> None:
        if identity.parts is not None:
            if identity.strategy != self._strategy:
                self._compare(identity.parts)
            self._described.add(identity.strategy)
        elif identity.strategy not in {self._strategy, *self._described}:
            raise self._mismatch("another strategy, whose first row has been removed")

    def _compare(self, stored: Parts) -> None:
        """A strategy that computes the names of modules reaches all that have been imported."""
        changed = differences(stored, self._parts)
        if self._plan.computes_imports():
            modules = [name for name in stored if f"the module {name}" in stored[name]]
            if absent := [name for name in modules if name not in sys.modules]:
                raise UnknownModules(*absent)
        elif not changed:
            changed = ", ".join(f"the module {name}" for name in self._parts if name not in stored)
        if changed:
            do = _RESTORE if differ_only_in_values(stored, self._parts) else _START_AGAIN
            raise self._mismatch(f"another strategy, with a change in {changed}", do)

    def _mismatch(self, what: str, do: str = _START_AGAIN) -> InvalidArgument:
        return refusal(f"{self._path} has the results of {what}", do)


@contextmanager
def open_results(path: Path, plan: Plan) -> Iterator[ResultsFile]:
    """Lock and read the file, which is created if necessary."""
    with _reporting_failure(path):
        if path.exists() and not path.is_file():
            raise refusal(f"{path} is not a regular file", "name a file in results=")
        path.parent.mkdir(parents=True, exist_ok=True)
        file = io.FileIO(path, "a+")
    with file:
        _OPEN_FILES.add(file)
        with _reporting_failure(path):
            try:
                fcntl.flock(file, fcntl.LOCK_EX | fcntl.LOCK_NB)
            except BlockingIOError:
                do = "wait until that sweep ends, or name another file in results="
                raise refusal(f"another sweep is writing to {path}", do) from None
        try:
            yield ResultsFile(path, file, plan)
        finally:
            with _reporting_failure(path):
                os.fsync(file)
                fcntl.flock(file, fcntl.LOCK_UN)


@contextmanager
def _reporting_failure(path: Path) -> Iterator[None]:
    try:
        yield
    except OSError as error:
        raise StorageError(
            what="cannot write the results of the sweep",
            why=f"{path}: {error.strerror}",
            do="check the path, its permissions and the free space, and repeat the call",
            read="docs/sweeps.md",
        ) from error


def _cell(value: object) -> object:
    """JSON has no NaN. Other types are only described, because a run is identified by its key."""
    value = value.item() if isinstance(value, np.number | np.bool_) else value
    if isinstance(value, float) and not math.isfinite(value):
        return None if math.isnan(value) else str(value)
    if value is None or isinstance(value, int | float | str):
        return value
    return str(value)[:_LABEL_CHARACTERS_MAX]


def _close_in_child() -> None:
    """A forked worker that outlives a killed program must not keep the lock."""
    for file in _OPEN_FILES:
        file.close()


os.register_at_fork(after_in_child=_close_in_child)

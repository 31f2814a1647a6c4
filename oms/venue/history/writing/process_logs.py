"""Copies processes' log lines into the history, where they stay when the files are deleted."""

import contextlib
import json
import re
import subprocess
from collections.abc import Iterable, Iterator
from hashlib import blake2b
from itertools import islice
from pathlib import Path
from typing import IO, Final

from oms.venue.history.store import Row, Store, into

LINES_AT_ONCE: Final = 20_000
_LINE: Final = into("process_log", 7)
_DONE: Final = "SELECT max(ends_at) FROM process_log WHERE process = ? AND file = ?"
_JOURNAL: Final = (
    "journal"  # The `file` of a line from systemd's journal, whose `ends_at` is a time.
)
_JOURNAL_DONE: Final = "SELECT max(ends_at) FROM process_log WHERE file = ?"
_UNIT: Final = re.compile(r"quorate-(?!retry@)(?:\w+@)?(.+)\.service")
_LEVELS: Final = dict.fromkeys("0123", "error") | {"4": "warning"}  # By syslog priority.


def take(store: Store, folder: Path) -> None:
    for path in sorted(folder.glob("*.log*")):
        process = path.name.partition(".log")[0]
        with contextlib.suppress(FileNotFoundError), path.open("rb") as file:
            # Files are renamed when a new one begins, and the oldest is deleted, so a file is
            # recognized by its first line, once that is complete.
            first = file.readline()
            if not first.endswith(b"\n"):
                continue
            name = blake2b(first, digest_size=8).hexdigest()
            file.seek(store.db.execute(_DONE, (process, name)).fetchone()[0] or 0)
            rows: list[Row] = []
            for row in _parse_lines(file, process, name):
                rows.append(row)
                if len(rows) >= LINES_AT_ONCE:
                    store.add(_LINE, rows)
                    rows.clear()
            store.add(_LINE, rows)


def take_journal(store: Store) -> None:
    """Copy the new lines of this host's services, and systemd's warnings about them."""
    done_ns = store.db.execute(_JOURNAL_DONE, (_JOURNAL,)).fetchone()[0] or 0
    command = ["journalctl", "--all", "--output=json", "--unit=quorate-*"]
    command += [f"--since=@{done_ns // 10**9}"]
    with subprocess.Popen(command, stdout=subprocess.PIPE) as journal:  # noqa: S603  # Fixed words.
        rows = journal_rows(journal.stdout or (), done_ns)
        while some := list(islice(rows, LINES_AT_ONCE)):
            store.add(_LINE, some)


def journal_rows(entries: Iterable[bytes], done_ns: int) -> Iterator[Row]:
    """Convert the output of `journalctl --output=json`, as far as it is later than `done_ns`."""
    place = 0
    for entry in map(json.loads, entries):
        time_ns = int(entry["__REALTIME_TIMESTAMP"]) * 1_000
        place = max(place + 1, time_ns)  # Several lines can have the same microsecond.
        unit = _UNIT.fullmatch(str(entry.get("UNIT") or entry.get("_SYSTEMD_UNIT")))
        level = _LEVELS.get(str(entry.get("PRIORITY")), "info")
        if place <= done_ns or unit is None or ("UNIT" in entry and level == "info"):
            continue
        message = entry.get("MESSAGE") or ""  # Text that is not printable is a list of bytes.
        fields = _fields_of(message.encode() if isinstance(message, str) else bytes(message))
        yield unit[1], _JOURNAL, place, *_columns({"level": level, **fields}, time_ns)


def _columns(fields: dict[str, str | int], time_ns: int) -> tuple[int, str, str, str]:
    """Return a line's time, level, event and other fields. `time_ns` is the default time."""
    time_ns = int(fields.pop("ts", time_ns))
    for known in ("time", "node", "gateway", "process"):
        fields.pop(known, None)
    level, event = str(fields.pop("level", "")), str(fields.pop("event", "text"))
    return time_ns, level, event, json.dumps(fields, ensure_ascii=False)


def _parse_lines(file: IO[bytes], process: str, name: str) -> Iterator[Row]:
    """Read complete lines. A foreign one (a Python traceback) gets the time of the one before."""
    ends_at, time_ns = file.tell(), 0
    for line in file:
        if not line.endswith(b"\n"):
            return  # the rest is still to be written
        ends_at += len(line)
        time_ns, level, event, details = _columns(_fields_of(line), time_ns)
        yield process, name, ends_at, time_ns, level, event, details


def _fields_of(line: bytes) -> dict[str, str | int]:
    try:
        fields = json.loads(line)
    except ValueError:
        fields = None
    if isinstance(fields, dict) and isinstance(fields.get("ts", 0), int):
        return fields
    return {"text": line.decode("utf-8", "replace").rstrip("\n")}

"""Several processes keep one venue's tables while its log grows; each may die at any line, and
nodes may be behind. In the end the rows are the same as from a single run.
"""

import contextlib
import gc
import random
import sqlite3
import sys
from collections.abc import Iterator
from pathlib import Path
from types import FrameType
from typing import Any

import pytest

from oms.admin.requests import NoAnswer
from oms.cli.report import tables as report_tables
from oms.cli.report.places import ReportPaths
from oms.config import SettingsError
from oms.venue.history.store import Store, tables_of
from oms.venue.history.writing import process_logs
from oms.venue.history.writing.following import Keeper, LogIsBehindError, follow, open_projector
from tests.properties.test_history import random_log
from tests.support.seeds import seed_of_this_run
from tests.unit.venue.history.days_by_hand import told

VENUES = 3
ENTRIES = 250
LINES_MAX = 1_500  # of oms/venue/history, until somebody dies
CLUSTER_ID = "1"
SAID = b'{"ts": 1, "node": "n1", "level": "info", "event": "started"}\n'


class Killed(BaseException):
    """Stands for a kill: no code catches it, and the lock and SQLite's transaction end as after a
    signal.
    """


@contextlib.contextmanager
def dying(lines: int) -> Iterator[None]:
    """Kill the code within after so many lines of oms/venue/history."""
    left = lines

    def on_line(_frame: FrameType, what: str, _: object) -> Any:
        nonlocal left
        left -= what == "line"
        if left == 0:
            raise Killed
        return on_line

    def on_call(frame: FrameType, _what: str, _: object) -> Any:
        code = frame.f_code
        return (
            on_line
            if "/oms/venue/history/" in code.co_filename and code.co_name != "exclusive"
            else None
        )

    before = sys.gettrace()
    sys.settrace(on_call)
    try:
        yield
    except Killed:
        pass
    except sqlite3.OperationalError:
        if left > 0:  # SQLite reports a kill within one of our SQL functions as this error.
            raise
    finally:
        sys.settrace(before)


class GrowingLog:
    """A log as read from a venue's nodes: the one that answers may be behind, or none answers."""

    cluster_id = CLUSTER_ID
    last_index, doubt = 0, ""

    def __init__(self, entries: list[bytes], dice: random.Random) -> None:
        self.all, self.dice = entries, dice
        self.count = self.missing = 0
        self.may_be_silent = False

    def entries(self, from_index: int) -> Iterator[tuple[int, bytes]]:
        last = self.count - self.missing
        for log_index in range(from_index, last + 1):
            if self.may_be_silent and self.dice.random() < 0.01:
                raise NoAnswer("no node answers")
            yield log_index, self.all[log_index - 1]

    def catches_up(self) -> bool:
        self.missing //= 2
        return True

    def compare(self, log_index: int, digest: str) -> None: ...
    def close(self) -> None: ...


def made_in_one_go(path: Path, seed: str) -> tuple[list[bytes], dict[str, Any]]:
    """A log without amounts that are too large for the tables, and its rows from a single run."""
    entries = random_log(seed, ENTRIES)
    while True:
        store = Store(path / f"whole{len(entries)}")
        log = GrowingLog(entries, random.Random(seed))
        log.count = len(entries)
        with contextlib.closing(store):
            try:
                follow(open_projector(store, CLUSTER_ID, log.entries), log.entries, lambda _: None)
            except SettingsError as error:
                if "exceeds 2^63" not in str(error):
                    raise
                entries = entries[: -len(entries) // 4]
                continue
            return entries, told(store.db)


@pytest.mark.filterwarnings("ignore:unclosed database")  # left by the killed code
@pytest.mark.parametrize("number", range(VENUES))
def test_rows_are_those_made_in_one_go(
    number: int, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    seed = f"{seed_of_this_run()}.{number}"
    print(f"QUORATE_SEED={seed.partition('.')[0]} number {number}")
    entries, expected = made_in_one_go(tmp_path, seed)
    dice = random.Random(f"{seed} turns")
    log, places = GrowingLog(entries, dice), ReportPaths(tmp_path, None, None)
    monkeypatch.setattr(report_tables, "VenueLog", lambda *_, **__: log)
    (tmp_path / "logs").mkdir()
    (tmp_path / "logs" / "n1.log").write_bytes(SAID)
    tables, now_s, pace_s = tables_of(tmp_path), 0.0, 0.0
    tables.parent.mkdir()

    def clock() -> float:
        nonlocal now_s
        now_s += pace_s
        return now_s

    keeper = Keeper(tables, CLUSTER_ID, log.entries)
    is_over = False
    while not is_over:
        is_over = log.count == len(entries)
        log.count = min(len(entries), log.count + dice.choice((0, 1, 2, 10, 40)))
        log.missing = dice.choice((0, 0, dice.randint(0, log.count))) * (not is_over)
        pace_s = dice.choice((0.0, 0.001, 0.1))
        is_alive = False
        with dying(dice.randint(1, LINES_MAX) if dice.random() < 0.5 else -1):
            who = dice.choice(("keeper", "keeper", "keeper", "report", "rebuild"))
            if who == "keeper":
                log.may_be_silent = True
                with contextlib.suppress(NoAnswer, LogIsBehindError):
                    for _ in range(dice.randint(1, 5)):
                        keeper.turn(clock)
            elif who == "report":
                report_tables.up_to_date(places).close()
            else:
                report_tables.rebuild(tmp_path)
            is_alive = True
        log.may_be_silent = False
        if who == "keeper" and not is_alive:
            keeper = Keeper(tables, CLUSTER_ID, log.entries)
    with contextlib.closing(report_tables.up_to_date(places)) as store:
        found = told(store.db)
        process_logs.take(store, tmp_path / "logs")
        assert len(found.pop("process_log")) == 1
    keeper.close()
    gc.collect()  # What the killed code has left open must not be reported in a later test.
    expected.pop("process_log")
    for table, rows in expected.items():
        assert (table, set(found[table]) ^ set(rows)) == (table, set())
        assert len(found[table]) == len(rows)
    assert not list(tables.parent.glob("*.anew*"))

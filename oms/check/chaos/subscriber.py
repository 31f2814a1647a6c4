"""Runs the manual's example subscriber during a chaos run, kills it, and checks its table.

`run.py` calls it in the worker thread. The example runs unchanged, as a user's own process with a
feed key. Its table is compared with a replay of the committed log, which does not involve the feed.
"""

import json
import shutil
import sqlite3
import subprocess
import sys
import time
from collections import Counter
from collections.abc import Iterable, Iterator, Sequence
from contextlib import closing
from dataclasses import dataclass, field
from pathlib import Path
from typing import Final

from oms._core.engine import Engine
from oms.admin.samples import MAKERS
from oms.check.chaos.arena import READ, Arena
from oms.check.chaos.fault_control import LOOK_S
from oms.client import ClientError, FeedReader
from oms.config import VenueConfig
from oms.datadir.guardian import marked
from oms.local.venue import VenueError
from oms.manual import full_path
from oms.messages import words
from oms.messages.enums import EventKind
from oms.messages.event_records import unpack_events
from oms.wire.transport import topics
from oms.wire.transport.feed_file import FEED_FILE

EXAMPLE: Final = "examples/book_fills.py"
USER: Final = MAKERS[0]
KILL_EVERY: Final = 4  # The subscriber runs through the faults in between.
CATCH_UP_S: Final = 60.0
_CHANGES_NODE_KEYS: Final = frozenset({"change-keys", "wipe-disk", "wipe-disks"})
_CHANGES_DAY: Final = frozenset({"kill-at-midnight", "miss-midnight"})
_FILLS: Final = "SELECT match_id, side, qty, price, fee, order_id, timestamp_ns FROM fills"

Row = tuple[int | str, ...]


@dataclass(slots=True)
class Booking:
    """The subscriber's results."""

    fills: int = 0  # The account's fills in the log.
    booked: int = 0
    kills: int = 0
    problems: list[str] = field(default_factory=list)

    def figures(self) -> dict[str, int]:
        return {"fills": self.fills, "booked": self.booked, "kills": self.kills}

    def compare(self, *, booked: Sequence[Row], fills: Sequence[Row]) -> None:
        self.booked, self.fills = len(booked), len(fills)
        if missing := Counter(fills) - Counter(booked):
            self.problems.append(
                f"the subscriber's table lacks {missing.total():,} of {len(fills):,} fills,"
                f" such as {next(iter(missing))}"
            )
        if extra := Counter(booked) - Counter(fills):
            self.problems.append(
                f"the subscriber's table has {extra.total():,} rows without a fill in the log,"
                f" such as {next(iter(extra))}"
            )


class Subscriber:
    """The example's process and files. Raises: VenueError, if the example is not installed."""

    def __init__(self, arena: Arena, config: VenueConfig) -> None:
        self._program = Path(full_path(EXAMPLE))
        if not self._program.is_absolute():
            raise VenueError(
                what="the subscriber cannot be started",
                why=f"this installation lacks {EXAMPLE}",
                do="install Quorate again",
                read=READ,
            )
        self.booking = Booking()
        self._arena = arena
        self.account = next(user.accounts[0] for user in config.users if user.name == USER)
        self._account_id = 0
        folder = arena.venue.folder.path.absolute() / "subscriber"
        self.key = folder / "key"
        self._database = folder / "fills.sqlite"
        self._output = folder / "output.txt"
        self._process: subprocess.Popen[bytes] | None = None
        self._fault_count = 0

    def start(self) -> None:
        """Start the process, unless it has been started. The venue must have a leader."""
        if self._process is not None:
            return
        if not self.key.exists():
            self._arena.oms("admin", "feed-key", USER, "--out", str(self.key))
            accounts = json.loads((self.key / FEED_FILE).read_bytes())["accounts"]
            self._account_id = accounts[self.account]
        with self._output.open("ab") as output:
            self._process = subprocess.Popen(  # noqa: S603  # our own example
                [sys.executable, "-P", self._program, self.key, self.account, self._database],
                stdin=subprocess.DEVNULL,
                stdout=output,
                stderr=output,
                env=marked(self._arena.venue.folder.path),
                start_new_session=True,  # Ctrl-C ends the faults, but not the subscriber.
            )

    def prepare_for(self, fault: str) -> None:
        """Let the subscriber catch up before a change of day, because the venue retains only two
        days, and before the first kill, so that there is a position to resume from.
        """
        if fault in _CHANGES_DAY or not self._fault_count:
            self._catch_up()

    def kill_if_due(self, fault: str) -> None:
        """Kill the process if it is to miss this fault."""
        if self._fault_count % KILL_EVERY == 0 or fault in _CHANGES_NODE_KEYS:
            self.stop()
            self.booking.kills += 1
        if fault in _CHANGES_NODE_KEYS:
            shutil.rmtree(self.key)
        self._fault_count += 1

    def finish(self) -> None:
        """Let the subscriber read the remaining events, after trading has ended."""
        self._catch_up()
        self.stop()

    def stop(self) -> None:
        process, self._process = self._process, None
        if process is None:
            return
        if process.poll() is not None:
            last_line = self._output.read_text(errors="replace").strip().rpartition("\n")[2]
            problem = f"the subscriber exited with code {process.returncode}: {last_line}"
            self.booking.problems.append(problem)
        process.kill()
        process.wait()

    def compare(self, entries: Iterable[tuple[int, bytes]]) -> None:
        """Compare the table with the log's entries, and record the result in `booking`."""
        fills = list(_fills_in(entries, self._account_id))
        self.booking.compare(booked=self._select(_FILLS), fills=fills)

    def _catch_up(self) -> None:
        venue, topic = self._arena.venue, topics.executions(self._account_id)
        try:
            with FeedReader(venue.nodes, venue.keys, topic) as feed:
                next_seq = feed.next_seq(topic)
        except ClientError as error:
            self.booking.problems.append(f"the end of the subscriber's topic is unknown: {error}")
            return
        deadline = time.monotonic() + CATCH_UP_S
        while self._process and self._process.poll() is None and self._position() < next_seq:
            if time.monotonic() > deadline:
                self.booking.problems.append(
                    f"the subscriber has not stored event {next_seq - 1} after {CATCH_UP_S:.0f} s"
                )
                return
            time.sleep(LOOK_S)

    def _position(self) -> int:
        rows = self._select("SELECT next_seq FROM position")
        return int(rows[0][0]) if rows else 1

    def _select(self, query: str) -> list[Row]:
        """Return no rows until the example has created its tables."""
        if not self._database.exists() or not self._database.stat().st_size:
            return []
        with closing(sqlite3.connect(self._database)) as database:
            found = database.execute("SELECT 1 FROM sqlite_master WHERE name = 'position'")
            return database.execute(query).fetchall() if found.fetchall() else []


def _fills_in(entries: Iterable[tuple[int, bytes]], account_id: int) -> Iterator[Row]:
    engine = Engine()
    for log_index, batch in entries:
        engine.apply(log_index, batch)
        for event in unpack_events(engine.events()):
            if event.kind == EventKind.ORDER_EXECUTED and event.account_id == account_id:
                trade = event.match_id, words.SIDES[event.side], event.qty, event.price, event.fee
                yield (*trade, event.order_id, event.timestamp_ns)

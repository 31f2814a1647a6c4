"""Keeps a backup up to date by reading the committed log from the venue's nodes.

Each round reads the leader's position and digest, fetches the entries up to that position, applies
them to an engine and appends them to the backup. A follower node serves the entries if it can, so
that the leader has less work.

A page is stored at once if it begins with the backup's last entry. If the node no longer has that
entry, the pages are written, but count only after they have led to the leader's digest.
"""

import time
from collections.abc import Callable, Iterator
from itertools import islice, starmap
from typing import Final

from oms.admin.requests import NoAnswer, NodeRequests, RequestForbidden, RequestRefused
from oms.config import SettingsError
from oms.errors import CommandRejected
from oms.local.backup.followed import Appender
from oms.local.backup.kept import READ_FOLLOW
from oms.local.backup.overlap import continues
from oms.local.backup.remote_files import NotStored, RemoteFiles, committed_entries
from oms.messages import link
from oms.runtime.process_log import Log
from oms.venue.metrics import counted_log
from oms.venue.metrics.sheet import Sheet
from oms.venue.node.engine import Engine
from oms.venue.replication.stored_log import StoredLog

PAUSE_S: Final = 0.1  # Between two rounds.
STATUS_S: Final = 0.5
STATUS_MAX_S: Final = 4.0  # A distant venue gets more time after each round without a response.
ENTRIES_S: Final = 5.0
READY_LAG_S: Final = 5.0
ARCHIVED_AT_ONCE: Final = 1_024
HUNG_S: Final = 120.0
_NEW_BACKUP: Final = "make a backup in a new directory with `oms backup`, and follow that backup"
_KEEP_BACKUP: Final = f"keep this backup, which may have orders that the venue lacks; {_NEW_BACKUP}"


class Follower:
    """Follows one venue. `engine` has the state at the end of the backup."""

    def __init__(
        self,
        nodes: NodeRequests,
        appender: Appender,
        engine: Engine,
        log: Log,
        is_stopping: Callable[[], bool] = lambda: False,
    ) -> None:
        self._is_stopping = is_stopping
        self._nodes = nodes
        self._appender = appender
        self._engine = engine
        self._log = log
        self._last = appender.read_last_entry()  # The last entry that the engine has received.
        self._is_verified = True  # The uncommitted entries are known to continue the backup.
        self._leader = self._source = ""  # They are empty until the next round has found them.
        self._foreign: tuple[str, ...] = ()  # The nodes with another history than the leader.
        self._archived: Iterator[link.Entries] = iter(())
        self.replaced: tuple[link.Replaced, ...] = ()  # These come from the latest status.
        self._status_s = STATUS_S
        self._is_in_contact: bool | None = None
        self._round_began_s = time.monotonic()
        # The last time at which the backup had everything that the venue had acknowledged.
        self._current_s = time.monotonic() - max(0, time.time() - appender.end.timestamp_ns / 1e9)

    @property
    def lag_s(self) -> float:
        return time.monotonic() - self._current_s

    def use(self, nodes: NodeRequests) -> None:
        """Continue with other connections."""
        self._nodes, self._archived = nodes, iter(())
        self._leader = self._source = ""

    def run_round(self) -> None:
        """Fetch what is new. Raises: SettingsError if following cannot continue, OSError."""
        began_s = self._round_began_s = time.monotonic()
        self._appender.check()
        try:
            status = self._newest_status()
            self.replaced = status.replaced
            # A leader that is behind the backup cannot confirm it, and may have been deposed.
            confirms = status.accepting and status.applied_index >= self._engine.applied_index
            self._fetch_up_to(status)
        except RequestForbidden as error:
            do = "create a new key with `oms admin backup-key`"
            raise _cannot_follow("the key has been revoked, or is not a backup key", do) from error
        except (NoAnswer, RequestRefused) as error:
            self._leader = self._source = ""
            self._note_contact(str(error))
            return
        if confirms:
            self._current_s = began_s
        self._note_contact("" if confirms else "no leader confirms that the backup is up to date")

    def _note_contact(self, problem: str) -> None:
        if self._is_in_contact != (not problem):
            self._is_in_contact = not problem
            if problem:
                self._log.warning("not_following", reason=problem)
            else:
                self._log.info("following", log_index=self._appender.end.log_index)

    def _newest_status(self) -> link.Status:
        """The leader's status, or without a leader that of the most advanced node."""
        if self._leader:
            status = self._nodes.ask(self._leader, link.GetStatus(), link.Status, self._status_s)
            if status.accepting and status.of_other_history == self._foreign:
                return status
        answers = self._nodes.ask_all(link.GetStatus(), link.Status, self._status_s)
        found = [one for one in answers.values() if one is not None]
        if not found:
            self._status_s = min(2 * self._status_s, STATUS_MAX_S)
            # A node also ignores a key that was revoked before the connection was made.
            raise NoAnswer("no node responds; the venue is unreachable, or the key is not valid")
        self._status_s = max(self._status_s / 2, STATUS_S)
        found.sort(key=lambda one: (one.accepting, one.applied_index), reverse=True)
        self._foreign = found[0].of_other_history
        found = [one for one in found if one.node_id not in self._foreign]
        self._leader = found[0].node_id if found[0].accepting else ""
        self._source = found[1].node_id if self._leader and found[1:] else found[0].node_id
        return found[0]

    def _fetch_up_to(self, status: link.Status) -> None:
        engine = self._engine
        self._compare(status)
        self._store()
        # After an outage, the first page may be of no use. A short page has at least two entries.
        is_short = not self._is_in_contact and self._overlap_index() >= engine.applied_index
        while engine.applied_index < status.applied_index:
            found = self._next_entries(status.node_id, is_short=is_short)
            is_short = False
            new = [entry for entry in found.entries if entry.log_index > engine.applied_index]
            for entry in new:
                self._last = entry
                self._skip_to(entry.log_index - 1, status)
                if entry.batch:
                    engine.apply(entry.log_index, entry.batch)
                self._skip_to(entry.log_index, status)
            self._skip_to(found.applied_index, status)
            self._appender.write(new)
            self._store()
            self._round_began_s = time.monotonic()

    def _store(self) -> None:
        engine = self._engine
        if self._is_verified and engine.applied_index > self._appender.end.log_index:
            self._appender.commit(engine.applied_index, f"{engine.digest():016x}")

    def _overlap_index(self) -> int:
        return self._last.log_index if self._last else self._engine.applied_index + 1

    def _check_overlap(self, name: str, page: link.Entries) -> None:
        if self._last is None or (is_same := continues(page, self._last)) is None:
            self._is_verified = False
        elif not is_same:
            why = (
                f"the venue has another history: the entry at log index {self._last.log_index:,}"
                f" on {name} differs from the backup's"
            )
            raise _cannot_follow(why, _KEEP_BACKUP)

    def _next_entries(self, newest: str, *, is_short: bool) -> link.Entries:
        """At least one more entry, from the usual source or else from the node `newest`."""
        wanted = self._engine.applied_index + 1
        if (archived := next(self._archived, None)) is not None:
            return archived
        first_indexes: dict[str, int] = {}
        usable = [name for name in self._nodes.node_ids if name not in self._foreign]
        for name in dict.fromkeys([self._source, newest, *usable]):
            # A node that has archived the entry sends later ones, which are of no use yet.
            is_archived = any(first > wanted for first in first_indexes.values())
            try:
                found = self._nodes.ask(
                    name,
                    link.ReplayLog(self._overlap_index(), is_short=is_short or is_archived),
                    link.Entries,
                    self._wait_s(name, newest),
                )
            except NoAnswer:
                self._source = newest
                continue
            if found.first_index <= wanted <= found.applied_index:
                self._check_overlap(name, found)
                return found
            first_indexes[name] = found.first_index
        if first_indexes and min(first_indexes.values()) > wanted:
            self._archived = self._read_archives(first_indexes)
            return next(self._archived)
        raise NoAnswer(f"no node has sent log index {wanted:,}")

    def _read_archives(self, first_indexes: dict[str, int]) -> Iterator[link.Entries]:
        """Yield the stored entries of the first node whose archive has the next one."""
        problems = [
            f"{one} does not respond" for one in self._nodes.node_ids if one not in first_indexes
        ]
        for name, first_index in first_indexes.items():
            wanted, last = self._engine.applied_index + 1, first_index - 1
            if last < wanted:  # Another archive has failed after it had sent enough.
                return
            files = RemoteFiles(self._nodes, name, self._continue_transfer)
            try:
                readable = self._readable_range(name, files)
                first = min(wanted, max(self._overlap_index(), readable.start))
                last = max(last, readable.stop - 1)
                entries = starmap(link.Entry, committed_entries(files, first, last))
                part = list(islice(entries, ARCHIVED_AT_ONCE))
                self._check_overlap(name, link.Entries(part, first, last))
                while part:
                    yield link.Entries(part, first, max(wanted - 1, part[-1].log_index))
                    part = list(islice(entries, ARCHIVED_AT_ONCE))
            except NotStored:
                continue
            except (OSError, NoAnswer) as error:
                problems.append(str(error))
                continue
            yield link.Entries([], wanted, last)
            return
        why = f"the nodes have archived the entries after log index {self._engine.applied_index:,}"
        if problems:
            raise NoAnswer(f"{why}, and {problems[0]}")
        raise _cannot_follow(f"{why}, and no node can send them", _NEW_BACKUP)

    def _readable_range(self, name: str, files: RemoteFiles) -> range:
        """The applied entries in a node's files, after the last gap.

        Its journal is fetched to index the archive, so those entries need not be requested again.
        """
        status = self._nodes.ask(name, link.GetStatus(), link.Status, ENTRIES_S)
        log = StoredLog(files, self._overlap_index())
        return range(log.base_index + 1, min(status.applied_index, log.last_index) + 1)

    def _continue_transfer(self) -> bool:
        """A file can take longer than HUNG_S, and a restart would discard it."""
        self._round_began_s = time.monotonic()
        return not self._is_stopping()

    def _wait_s(self, name: str, newest: str) -> float:
        """A node that hangs must not delay the backup for long if another one has responded."""
        return ENTRIES_S if name == newest else self._status_s

    def _skip_to(self, log_index: int, status: link.Status) -> None:
        """Pass the entries without commands. They do not change the digest."""
        if self._engine.applied_index < status.applied_index <= log_index:
            self._engine.skip_to(status.applied_index)
        self._compare(status)
        self._engine.skip_to(log_index)

    def _compare(self, status: link.Status) -> None:
        if self._engine.applied_index != status.applied_index:
            return
        if (digest := f"{self._engine.digest():016x}") != status.digest:
            why = (
                f"the venue has another history: at log index {status.applied_index:,} the digest"
                f" is {status.digest} on {status.node_id}, and {digest} in the backup"
            )
            raise _cannot_follow(why, _KEEP_BACKUP)
        self._is_verified = True

    def metrics(self) -> str:
        sheet = Sheet()
        counted_log.describe(sheet, self._log)
        sheet.gauge(
            "quorate_backup_lag_seconds",
            "Time since the backup was last known to contain every acknowledged order.",
            round(self.lag_s, 3),
        )
        sheet.gauge(
            "quorate_backup_log_index",
            "The last log index that is synced to the backup.",
            self._appender.end.log_index,
        )
        return sheet.text()

    def why_not_alive(self) -> str:
        idle_s = time.monotonic() - self._round_began_s
        return f"the process has made no progress for {idle_s:.0f} s" if idle_s > HUNG_S else ""

    def why_not_ready(self) -> str:
        return f"the backup is {self.lag_s:.0f} s behind" if self.lag_s > READY_LAG_S else ""


def _cannot_follow(why: str, do: str) -> SettingsError:
    what = "the backup cannot follow the venue; it is valid up to its last entry"
    return CommandRejected(what=what, why=why, do=do, read=READ_FOLLOW)

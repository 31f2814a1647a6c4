"""Reads the entries that a majority has: from a running node, or from files of stopped ones."""

import contextlib
import time
from collections import deque
from collections.abc import Callable, Generator, Iterator
from pathlib import Path
from typing import Final, TypeVar

import msgspec

from oms.admin.requests import NoAnswer, RequestRefused
from oms.config import SettingsError
from oms.datadir.cluster_file import read_cluster
from oms.datadir.folder import is_of_several, open_folder
from oms.errors import StorageError, VenueUnavailable
from oms.local.backup.overlap import continues
from oms.local.companions.remote_archive import find_entries
from oms.local.companions.snapshot_choice import oldest_snapshot
from oms.local.node_folders import chosen_nodes
from oms.local.node_log import log_requests, open_log
from oms.local.venue import LocalVenue
from oms.messages import link
from oms.venue.history.gaps import LogGapError
from oms.venue.node.recovery import skip_orders
from oms.venue.node.recovery.snapshot_shelf import NodeFolder
from oms.venue.replication import vote_file
from oms.venue.replication.errors import JournalDamagedError
from oms.venue.replication.journal_reader import JournalReader

ANSWER_S: Final = 5.0
STATUS_S: Final = 0.5
BEHIND_S: Final = 10.0  # how long to wait for restarted nodes to catch up
BEHIND_PAUSE_S: Final = 0.1
ARCHIVE_ATTEMPTS: Final = 10
LEAVE_LEADER_S: Final = 5.0  # The least time between two searches for a follower.

_Answer = TypeVar("_Answer", bound=msgspec.Struct)


class VenueLog:
    """The log of the venue in a data folder. `is_live`: only from running nodes.

    `open_files` opens the log in a node's directory. A command passes one that shows its progress.
    """

    def __init__(
        self,
        data: Path,
        *,
        is_live: bool = False,
        open_files: Callable[[NodeFolder], JournalReader] = open_log,
    ) -> None:
        self._data = data
        self._is_live = is_live
        self._open_files = open_files
        venue = LocalVenue.open(data)
        self.cluster_id = venue.folder.venue.cluster_id
        self._is_of_several = is_of_several(data)
        self._requests = log_requests(venue)
        # On other machines nodes may run; on this one it is known.
        self._asked = None if is_live or self._is_of_several else venue.asked()
        self._readers: list[JournalReader] = []  # kept while no node runs: a new one reads all
        self.last_index = 0  # the last known entry of the log
        self.doubt = ""  # This is the reason why acknowledged entries may follow those read.
        self._is_cut_off = False  # The last search found only a minority without a leader.
        self._node_id = ""  # the node that answered last
        self._known_index = 0  # the highest applied index when all nodes were last asked
        self._behind_s = 0.0  # monotonic time since when the answering node is behind; 0: it is not
        self._node_count = len(self._requests.node_ids)
        self._is_from_leader = False  # The last entries came from the leader.
        self._leave_leader_s = 0.0  # The monotonic time from which the next search is allowed.
        self._last: link.Entry | None = None  # The last entry that was read from other hosts.

    def close(self) -> None:
        self._requests.close()
        self._close_readers()

    def _close_readers(self) -> None:
        for reader in self._readers:
            reader.close()

    def entries(self, from_index: int) -> Iterator[tuple[int, bytes]]:
        """Entries from this index to the present end. Raises: SettingsError, NoAnswer if live."""
        if self._last and self._last.log_index != from_index - 1:
            self._last = None
        for entry in self._entries(from_index):
            if self._is_of_several:  # A venue on one host cannot begin a second history.
                self._last = link.Entry(*entry)
            yield entry

    def _entries(self, from_index: int) -> Iterator[tuple[int, bytes]]:
        while (found := self._ask_for_entries(from_index)) is not None:
            if not self._is_cut_off:
                self.doubt = ""
            if from_index < found.first_index:
                self.last_index = max(self.last_index, self._known_index)
                if self._is_of_several:
                    if self._last:
                        from_index = max(from_index, (yield from self._archived_after(self._last)))
                    from_index = yield from self._from_archives(from_index, found.first_index - 1)
                else:
                    yield from self._from_files(from_index, found.first_index - 1)
                    from_index = found.first_index
                continue
            if self._last and found.entries:
                self._check_overlap(found, self._last)
            self.last_index = max(found.applied_index, self._known_index)
            for entry in found.entries:
                if entry.log_index >= from_index:
                    yield entry.log_index, entry.batch
            if found.applied_index < from_index:
                if from_index > self._known_index or not self.catches_up():
                    return
                continue
            self._behind_s = 0.0
            from_index = found.applied_index + 1
            if found.is_end and from_index > self._known_index:
                return
        if self._is_live:
            raise NoAnswer("no node responds to a request for the log")
        yield from self._from_files(from_index, None)

    def _check_overlap(self, page: link.Entries, last: link.Entry) -> None:
        """Rows are exported as soon as they are committed, so `compare` would be too late."""
        index = last.log_index
        if index < page.first_index:
            next(self._archived_after(last), None)
        elif continues(page, last) is False:
            raise _other_history(f"the entry at log index {index:,} has changed since it was read")

    def _archived_after(self, last: link.Entry) -> Generator[tuple[int, bytes], None, int]:
        """Check `last` in an archive, yield the entries after it, and return the next index."""
        index = last.log_index
        entries = self._from_archives(index, index)
        try:
            first = next(entries, None)
        except LogGapError:
            return index + 1
        self._check_overlap(link.Entries([link.Entry(*first)] if first else [], index, index), last)
        return (yield from entries)

    def compare(self, log_index: int, digest: str) -> None:
        """Raises: SettingsError when a node has another digest at this index."""
        found = self._ask(link.GetDigest(log_index), link.DigestAt)
        if found is not None and found.digest != digest:
            raise StorageError(
                what=f"the reporting database differs from {self._node_id} at log index"
                f" {log_index:,}",
                why=f"the digest is {digest} in the database and {found.digest} on the node",
                do="compare the nodes with `oms log verify`; trading is not affected",
                read="docs/reports.md",
            )

    def confirms(self, log_index: int, digest: str) -> bool:
        """Whether a node responds, and has this digest at this index."""
        for status in sorted(self._statuses(), key=lambda one: -one.applied_index):
            with contextlib.suppress(NoAnswer):
                if found := self._ask_one(status.node_id, link.GetDigest(log_index), link.DigestAt):
                    return found.digest == digest
        return False

    def leader_index(self) -> int | None:
        """The last entry that any node has applied, or None if no leader responds."""
        found = self._statuses()
        has_leader = any(status.role == "leader" for status in found)
        return max(status.applied_index for status in found) if has_leader else None

    def last_event(self) -> int | None:
        """The last event that any node has applied, or None if no node responds."""
        return max((status.event_seq for status in self._statuses()), default=None)

    def catches_up(self) -> bool:
        """Wait a moment for a node that has just started. False: none runs, or it takes long."""
        now_s = time.monotonic()
        self._behind_s = self._behind_s or now_s
        if not self._node_id or now_s - self._behind_s > BEHIND_S:
            return False
        time.sleep(BEHIND_PAUSE_S)
        self._node_id = ""
        return True

    def look_around(self) -> None:
        """Have the next request go to all nodes: the present one may be cut off from the others."""
        self._node_id = ""

    def _ask_for_entries(self, from_index: int) -> link.Entries | None:
        """Leave a node that has become the leader, because its responses delay orders."""
        if (
            self._is_from_leader
            and self._node_count > 1
            and time.monotonic() >= self._leave_leader_s
        ):
            self._leave_leader_s = time.monotonic() + LEAVE_LEADER_S
            self.look_around()
        first = self._last.log_index if self._last else from_index
        is_short = self._is_live and from_index - first <= 1  # The page must reach `from_index`.
        found = self._ask(link.ReplayLog(first, is_short), link.Entries)
        self._is_from_leader = found is not None and found.is_from_leader
        return found

    def _ask(self, request: link.Request, answer: type[_Answer]) -> _Answer | None:
        """Ask who answered last, else a follower, else the leader. None: no node answers."""
        if self._node_id:
            with contextlib.suppress(NoAnswer):
                return self._ask_one(self._node_id, request, answer)
        found = self._statuses()
        until_s = time.monotonic() + ANSWER_S
        while not found and self._asked and time.monotonic() < until_s:
            found = self._statuses()  # nodes run here, but are busy or starting
        if not found and self._asked:
            self._asked = []  # from now on only the files are read
        self._known_index = max((status.applied_index for status in found), default=0)
        self._is_cut_off = 0 < len(found) <= self._node_count // 2 and all(
            status.role != "leader" for status in found
        )
        if self._is_cut_off:
            self.doubt = "neither a leader nor a majority of the nodes responds"
        if self._behind_s:
            found.sort(key=lambda one: -one.applied_index)
        else:
            found = _by_preference(found)
        for status in found:
            with contextlib.suppress(NoAnswer):
                return self._ask_one(status.node_id, request, answer)
        self._node_id = ""
        return None

    def _statuses(self) -> list[link.Status]:
        if self._is_of_several:
            with contextlib.suppress(SettingsError):  # The file may be in the middle of a copy.
                self._requests.set_nodes(read_cluster(self._data).addresses)
        answers = self._requests.ask_all(link.GetStatus(), link.Status, STATUS_S, self._asked)
        return [status for status in answers.values() if status is not None]

    def _ask_one(
        self, node_id: str, request: link.Request, answer: type[_Answer]
    ) -> _Answer | None:
        try:
            found = self._requests.ask(node_id, request, answer, ANSWER_S)
        except RequestRefused:
            found = None
        self._node_id = node_id
        return found

    def _from_archives(
        self, from_index: int, to_index: int
    ) -> Generator[tuple[int, bytes], None, int]:
        """Read other hosts' files at least up to `to_index`, and return the next index.

        A node may move a file while it is being read.
        """
        cluster_id, failures = int(self.cluster_id, 16), 0
        while wanted := range(from_index, to_index + 1):
            nodes = deque(sorted(self._statuses(), key=lambda one: one.role == "leader"))
            if any(other.node_id in node.of_other_history for node in nodes for other in nodes):
                raise _other_history("the nodes' archives belong to different histories")
            nodes.rotate(-failures)  # The archive of the first choice may be damaged.
            try:
                stretch = find_entries(self._requests, nodes, wanted, cluster_id)
                self.last_index = max(self.last_index, stretch.last)
                for entry in stretch.entries:
                    yield entry
                    from_index, failures = entry[0] + 1, 0
                from_index = stretch.last + 1
            except OSError as error:
                failures += 1
                if failures < ARCHIVE_ATTEMPTS:
                    time.sleep(BEHIND_PAUSE_S * failures)
                elif self._is_live:
                    raise NoAnswer(f"cannot read the archived log: {error}") from error
                else:
                    raise self._unavailable(from_index, str(error)) from error
        return from_index

    def _unavailable(self, from_index: int, why: str) -> VenueUnavailable:
        rebuild = f"`oms report rebuild --file LOG --store {self._data / 'history'}`"
        return VenueUnavailable(
            what=f"no node can send the log from index {from_index:,}",
            why=why,
            do="check `oms cluster health`; alternatively, run `oms log export --raw --partial"
            f" --out LOG` on a node's host, copy the file here, and run {rebuild}",
            read="docs/machines.md",
        )

    def _from_files(self, from_index: int, to_index: int | None) -> Iterator[tuple[int, bytes]]:
        """Up to the last entry that a majority has, or that a node has applied."""
        if self._is_of_several:
            raise self._unavailable(from_index, "no node responds to a request for the log")
        folders, names = self._folders()
        if self._asked != [] or not self._readers:
            self._close_readers()
            self._readers = [self._open_files(folder) for folder in folders]
        readers = self._readers
        # A former leader can have entries that later leaders have replaced.
        newest = max(readers, key=lambda reader: (reader.last_term, reader.last_index))
        ends = [_shared_end(reader, newest) for reader in readers]
        last = sorted(ends, reverse=True)[len(names) // 2] if to_index is None else to_index
        self.last_index = max(self.last_index, last)
        logs = list(zip(folders, readers, ends, strict=True))
        if to_index is None:
            intact = {
                folder.node_id: end for folder, reader, end in logs if _is_intact(folder, reader)
            }
            self.doubt = _doubt_about_end(last, intact, names)
        while from_index <= last:
            having = [log for log in logs if log[1].first_index <= from_index <= log[2]]
            if not having:
                raise LogGapError(from_index, self.snapshot_after(from_index))
            folder, reader, end = max(having, key=lambda log: log[2])
            skips = skip_orders.load(folder.path)
            for entry in reader.entries(from_index, min(end, last)):
                if entry.is_ours:
                    is_out = skip_orders.find(skips, entry.log_index, entry.batch)
                    yield entry.log_index, b"" if is_out else entry.batch
            from_index = end + 1

    def snapshot_after(self, from_index: int) -> bytes:
        """The oldest state from which the log continues after a gap. Raises: SettingsError."""
        return oldest_snapshot(self._folders()[0], self._readers, from_index)

    def _folders(self) -> tuple[list[NodeFolder], list[str]]:
        """Those on this machine, and the names of all nodes. Raises: SettingsError."""
        venue = open_folder(self._data)
        names = [node.node_id for node in venue.venue.nodes]
        there = [name for name in names if not venue.is_lost(name)]
        if len(there) <= len(names) // 2:
            there = names  # then the error names the first lost one
        return [folder for name in there for folder in chosen_nodes(self._data, name)], names


def _is_intact(folder: NodeFolder, reader: JournalReader) -> bool:
    """Whether the log has every entry that this node, or one that it replaced, acknowledged."""
    try:
        is_joining = vote_file.is_joining(folder.journal / "vote", folder.cluster_id)
    except (JournalDamagedError, OSError):
        return False
    return reader.damage is None and not is_joining


def _doubt_about_end(last: int, intact_ends: dict[str, int], names: list[str]) -> str:
    """Explain why a majority may have had an entry after `last`, or return an empty text."""
    unknown = [name for name in names if name not in intact_ends]
    ahead = [name for name, end in intact_ends.items() if end > last]
    if len(unknown) + len(ahead) <= len(names) // 2:
        return ""
    return f"the log of {' and '.join(unknown)} is missing or incomplete"


def _other_history(why: str) -> StorageError:
    return StorageError(
        what="cannot continue to read the log, because a node has another history",
        why=why,
        do="check `oms cluster health`; after a restore, run `oms report rebuild`",
        read="docs/reference/empty-nodes.md",
    )


def _by_preference(statuses: list[link.Status]) -> list[link.Status]:
    """Put the present leader's followers first, and last the nodes that may receive no entries."""
    leaders = [status for status in statuses if status.role == "leader"]
    leader = max(leaders, key=lambda status: status.term, default=None)
    if leader is None:
        return statuses
    followers = [
        status
        for status in statuses
        if (status.role, status.term, status.leader_id) == ("follower", leader.term, leader.node_id)
        and not status.is_joining
    ]
    preferred = [*followers, leader]
    return preferred + [status for status in statuses if status not in preferred]


def _shared_end(reader: JournalReader, newest: JournalReader) -> int:
    """The last index up to which two logs agree, as far as both still have their entries."""
    if reader.last_term == newest.last_term:
        return reader.last_index
    end = min(reader.last_index, newest.last_index)
    while end >= max(reader.first_index, newest.first_index):
        (own,), (other,) = reader.entries(end, end), newest.entries(end, end)
        if own.term == other.term:
            break
        end -= 1
    return end

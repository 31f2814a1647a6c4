"""The list of members: that of the settings, changed by entries of the log.

Called by raft_log.py at the start and by raft_rules.py. An entry names a node that is lost and the
new one in its place. From the moment it is in a node's log until it is known to be committed
neither of them counts there: no vote, and nothing that they confirm. A majority of the cluster,
made up of nodes that stay, therefore has the entry before the new node counts. A node that missed
the entry receives the change from a peer (oms/venue/replication/README.md, Replacing a node).

The entry: 0x21, the hash of all ids before the change (`members_hash`), then MessagePack. A node
with another list, as one that came later, does not follow it.

`members`, beside the segments: 0 u32 crc32 of the rest   4 MessagePack, a list of `Change`. A
change is there before its entry is in the journal; one whose entry is not there came to nothing.
"""

import dataclasses
import zlib
from collections.abc import Callable, Collection, Sequence
from pathlib import Path
from typing import Final, NoReturn

import msgspec

from oms.messages.link import Replaced
from oms.venue.plane.log_constants import ROOM
from oms.venue.replication.errors import PASSING, JournalDamagedError
from oms.venue.replication.handover import Successor
from oms.venue.replication.journal import DiskJournal
from oms.venue.replication.raft_messages import Change
from oms.venue.replication.raft_session import Lists, members_hash
from oms.venue.replication.segment_maker import sync_folder, write_aside

FILE: Final = "members"
CHANGE: Final = b"\x21"  # first byte of such an entry
_UNANIMOUS_MAX: Final = 3  # In a cluster up to this size, a change needs every node that stays.
_HEAD_BYTES: Final = 17
_CRC_BYTES: Final = 4

_encode = msgspec.msgpack.Encoder().encode
_decode = msgspec.msgpack.Decoder(Replaced).decode


def change_in(payload: bytes) -> Replaced | None:
    """The membership change in a log entry, or None if the entry is of another kind."""
    return _decode(payload[_HEAD_BYTES:]) if payload[:1] == CHANGE else None


def read_changes(path: Path) -> list[Change]:
    """Read a node's file `members`, which may be missing. Raises: JournalDamagedError."""
    try:
        data = path.read_bytes()
    except FileNotFoundError:
        return []
    body = data[_CRC_BYTES:]
    if data[:_CRC_BYTES] != zlib.crc32(body).to_bytes(_CRC_BYTES, "little"):
        raise JournalDamagedError(0, f"{path} is damaged, so the cluster's members are unknown")
    return msgspec.msgpack.decode(body, type=list[Change])


def obstacle_among(followers: Sequence[Successor], old: str, voters: Collection[str] = ()) -> str:
    """Why a leader with these followers cannot replace `old` now, or "" if it can.

    The nodes that stay must be able to commit the entry, because nothing else is committed first.
    `voters` are known to have a vote. If one of them may not lead, the cause is only its clock.
    """
    followers = [
        dataclasses.replace(one, may_lead=True)
        if one.node_id in voters and one.may_lead is False
        else one
        for one in followers
    ]
    node_count = len(followers) + 1
    majority = node_count // 2 + 1
    if node_count - 1 < majority:
        return f"a cluster of {node_count} has no majority without {old}"
    unable = [
        one.obstacle() or f"the disk of {one.node_id} is full"
        for one in followers
        if one.node_id != old and (one.obstacle() or one.room != ROOM)
    ]
    if node_count - 1 - len(unable) < majority:
        needed = (
            "that node is required for a majority"
            if len(unable) == 1
            else f"{majority} nodes must remain available"
        )
        return f"{', '.join(unable)}: {needed}"
    if not any(one.node_id == old and not one.is_connected for one in followers):
        return f"{old} is still running; stop it first"
    return ""


class Members:
    """The members as one node knows them."""

    def __init__(
        self,
        journal: DiskJournal,
        folder: Path,
        addresses: dict[str, str],
        start_index: int,
        on_fatal: Callable[[str, str], NoReturn],
    ) -> None:
        """`addresses`: of the settings. Entries up to `start_index` are in the owner's snapshot.
        Raises: JournalDamagedError.
        """
        self._journal = journal
        self._path = folder / FILE
        self._on_fatal = on_fatal
        self.addresses = dict(addresses)
        self._done: list[Change] = []
        self.done: tuple[Replaced, ...] = ()  # the oldest first
        self.uncounted: frozenset[str] = frozenset()  # nodes that may have left, or come
        self._pending: list[Change] = []
        self._is_saved = True
        changes = read_changes(self._path)
        in_settings = self._in_settings(changes)
        for change in changes:
            is_applied = change.log_index <= start_index and self._is_held(change)
            if change.is_done or is_applied or change in in_settings:
                self._carry_out(change)
            elif self._is_held(change) and change.before == members_hash(self._lists[-1]):
                self._pending.append(change)
        self.look()

    @property
    def _lists(self) -> list[frozenset[str]]:
        """All lists that this log has led through, and leads to, the newest last."""
        lists = [frozenset(self.addresses)]
        for by in reversed(self.done):
            lists.insert(0, lists[0] - {by.node_id} | {by.old})
        for change in self._pending:
            lists.append(change.follow(lists[-1]))
        return lists

    @property
    def lists(self) -> Lists:
        """Lists that a linked node may have: it has not read this log yet, or came by it."""
        known = [members_hash(members) for members in self._lists]
        coming = known[len(known) - len(self._pending) :]
        names = [change.by.node_id for change in self._pending]
        members = frozenset(self.addresses)
        former = tuple(reversed(known[: len(self.done)])) if self.can_be_missed else ()
        return Lists(members, frozenset(known), dict(zip(names, coming, strict=True)), former)

    @property
    def can_be_missed(self) -> bool:
        """Whether a change can be committed without one of the nodes that stay."""
        return len(self.addresses) > _UNANIMOUS_MAX

    @property
    def announced(self) -> list[Change]:
        """The committed changes that a peer may have missed, the oldest first."""
        return list(self._done) if self.can_be_missed else []

    @property
    def reached(self) -> dict[str, str]:
        """The addresses of all with whom this node links, also who may have left, or may come."""
        return self.addresses | {one.by.node_id: one.by.raft for one in self._pending}

    def entry(self, by: Replaced) -> bytes:
        """The log entry for a change."""
        return CHANGE + members_hash(self._lists[-1]) + _encode(by)

    def take(self, first_index: int, entries: list[tuple[int, bytes]]) -> bool:
        """Note the changes among entries to be added. False: the disk has no room for them."""
        known, journal = self._pending, self._journal
        new = [
            (log_index, term, command)
            for log_index, (term, command) in enumerate(entries, start=first_index)
            if log_index > journal.last_index
            or (log_index > journal.base_index and journal.term_at(log_index) != term)
        ]
        members = frozenset(self.addresses)
        for change in known:
            if not new or change.log_index < new[0][0]:  # else it is given up for them
                members = change.follow(members)
        for log_index, term, command in new:
            if command[:_HEAD_BYTES] == CHANGE + members_hash(members):
                by = _decode(command[_HEAD_BYTES:])
                change = Change(log_index, term, False, command[1:_HEAD_BYTES], by)
                members = change.follow(members)
                self._pending = [*self._pending, change]
        if self.save(is_new=self._pending is not known):
            return True
        self._pending = known
        return False

    def look(self) -> None:
        """Forget changes whose entries were given up."""
        self._pending = [change for change in self._pending if self._is_held(change)]
        changes = [change.by for change in self._pending]
        self.uncounted = frozenset(name for by in changes for name in (by.old, by.node_id))

    def pending_at(self, log_index: int) -> Change | None:
        """The change at this index, unless it has been applied or is older than this node."""
        return next((one for one in self._pending if one.log_index == log_index), None)

    def next_towards(self, node_id: str) -> Change | None:
        """The oldest pending change, if it or a later pending change adds this node."""
        return self._pending[0] if self.index_by(node_id) else None

    def next_missed(self, committed: Sequence[Change]) -> Change | None:
        """The next change to apply, given a peer's committed changes."""
        own, coming = members_hash(frozenset(self.addresses)), self.lists.coming.values()
        for change in committed:
            if change.before == own:
                return change
            if change.before in coming:  # The changes that lead to that list are committed too.
                return self._pending[0]
        return None

    def commit(self, change: Change) -> None:
        """Apply a committed change, and drop the pending changes that do not continue from it."""
        self._carry_out(change)
        members, pending = frozenset(self.addresses), self._pending
        self._pending = []
        for one in pending:
            if one.before == members_hash(members):
                self._pending.append(one)
                members = one.follow(members)
        self.look()
        self.save(is_new=True)

    def save(self, *, is_new: bool = False) -> bool:
        """Put on disk what was carried out, before its entry leaves the journal: after that nobody
        could tell. False: there is no room.
        """
        if is_new or not self._is_saved:
            self._is_saved = self._write()
        return self._is_saved

    def index_by(self, node_id: str) -> int:
        """The index of the entry by which this node may come; 0: there is none."""
        return next((x.log_index for x in self._pending if x.by.node_id == node_id), 0)

    @property
    def last_done(self) -> tuple[int, int]:
        """Index and term of the last applied change, if every node that stayed has its entry.
        Otherwise zeros.
        """
        if self.can_be_missed or not self._done:
            return 0, 0
        return self._done[-1].log_index, self._done[-1].term

    def obstacle(self, by: Replaced) -> str:
        """Why this change is not possible with the present list; empty: it is."""
        if self._pending:
            begun = self._pending[0].by
            return f"{begun.old} is being replaced by {begun.node_id}; wait until that has finished"
        if by.old not in self.addresses:
            return (
                f"{by.old} is not a node of this cluster, whose nodes are "
                f"{', '.join(sorted(self.addresses))}"
            )
        if by.node_id in self.addresses or by.node_id in {one.old for one in self.done}:
            return (
                f"{by.node_id} is or was a node of this cluster; choose a name that has never "
                "been used"
            )
        return ""

    # ---- inside

    def _in_settings(self, changes: list[Change]) -> list[Change]:
        """The changes that the settings have already: they were carried out, heard of or not."""
        found, members = [], frozenset(self.addresses)
        for change in reversed(changes):
            before = members - {change.by.node_id} | {change.by.old}
            if change.by.node_id in members and members_hash(before) == change.before:
                found.append(change)
                members = before
        return found

    def _is_held(self, change: Change) -> bool:
        journal = self._journal
        if not journal.base_index <= change.log_index <= journal.last_index:
            return False
        return journal.term_at(change.log_index) == change.term

    def _carry_out(self, change: Change) -> None:
        by = change.by
        if change.before == members_hash(frozenset(self.addresses)):  # else settings say it already
            del self.addresses[by.old]
            self.addresses[by.node_id] = by.raft
        self._done.append(msgspec.structs.replace(change, is_done=True))
        self.done += (by,)

    def _write(self) -> bool:
        """False: there is no room."""
        body = _encode(self._done + self._pending)
        try:
            write_aside(self._path, zlib.crc32(body).to_bytes(_CRC_BYTES, "little") + body)
            sync_folder(self._path.parent)
        except OSError as error:
            if error.errno in PASSING:
                return False
            self._on_fatal("members_io_error", str(error))
        return True

"""A node that can be killed at named points.

Run it as `python -m oms.check.chaos.fault_node --settings node.toml`.

Started by the arena in place of `oms.venue.node.main`. A few functions of the product's node are
wrapped to check the switch (`switch.py`). Its clock has the switch's error, its journal segments
are small, and a process of its own writes each snapshot. The product has no such points.
"""

import os
import signal
import sys
import time
from collections.abc import Callable
from pathlib import Path
from typing import Final

from oms.check.chaos.switch import Blow, Place, Switch, path_of
from oms.venue.node.clocks.clock import Clock
from oms.venue.node.egress import Egress
from oms.venue.node.main import main
from oms.venue.node.recovery import state_copy
from oms.venue.node.replica import Replica
from oms.venue.replication import snapshot_file
from oms.venue.replication.journal import DiskJournal
from oms.venue.replication.journal_writer import JournalWriter
from oms.venue.replication.raft_log import RaftLog

SEGMENT_BYTES: Final = 4 << 20
_DELAY_STEP_S: Final = 0.01  # A waiting sync notices a changed delay within this time.
_IN_WRITE: Final = frozenset({Place.SEGMENT_BEGUN, Place.SEGMENT_READY, Place.SEGMENT_WANTED})

Look = Callable[..., object]  # type: ignore[explicit-any]  # gets the function's arguments


def _anywhere(*_: object) -> bool:
    """The default: no point."""
    return True


def switch_of(arguments: list[str]) -> Switch:
    folder = Path(arguments[arguments.index("--settings") + 1]).parent
    return Switch(path_of(folder.parent, folder.name))


def delayed(sync: Callable[[int], None], switch: Switch) -> Callable[[int], None]:
    """Return `sync` with the switch's delay before the system call.

    A delay in the file system would also stop the file's writes, because the kernel locks a FUSE
    file during its sync. A real disk lets them continue.
    """

    def wait_and_sync(descriptor: int) -> None:
        began_s = time.monotonic()
        while (left_s := began_s + switch.sync_delay_ms / 1_000 - time.monotonic()) > 0:
            time.sleep(min(left_s, _DELAY_STEP_S))
        sync(descriptor)

    return wait_and_sync


class WrongClock(Clock):
    """The machine's clock plus the switch's error."""

    def __init__(self) -> None:
        self._switch = switch_of(sys.argv)

    def now_ns(self) -> int:
        return super().now_ns() + self._switch.skew_ns


class FaultPoints:
    """Wraps functions of the product, so that they check the switch."""

    def __init__(self, switch: Switch) -> None:
        self._switch = switch
        self._full: JournalWriter | None = None  # the one that is beginning a new segment

    def reached(self, place: Place) -> None:
        """The node has reached a point: kill or stop it if the switch is armed for this one."""
        if self._switch.place == place:
            blow = self._switch.blow
            self._switch.disarm()
            os.kill(os.getpid(), signal.SIGKILL if blow is Blow.KILL else signal.SIGSTOP)

    def install(self) -> None:
        for name in ("fsync", "fdatasync"):
            setattr(os, name, delayed(getattr(os, name), self._switch))
        watch = self._watch
        watch(RaftLog, "propose", behind=lambda is_taken, *_: is_taken and Place.PROPOSED)
        for name in ("sync", "start_sync"):
            watch(JournalWriter, name, before=lambda writer: writer.is_dirty and Place.APPENDED)
        watch(JournalWriter, "_note_synced", behind=lambda *_: Place.SYNCED)
        watch(JournalWriter, "write", before=self._hurry)
        watch(JournalWriter, "_next_segment", before=self._note_full, behind=self._note_ready)
        watch(
            os, "fdatasync",
            before=lambda fd: self._full and fd != self._full.fd and Place.SEGMENT_BEGUN,
        )  # fmt: skip
        watch(DiskJournal, "setCurrentTerm", behind=lambda *said: said[-1] and Place.VOTED)
        watch(Replica, "on_commit", before=lambda *_: Place.COMMITTED)
        watch(
            Egress,
            "publish_events",
            before=lambda egress, _: egress.has_events and Place.PUBLISHING,
        )
        watch(os, "fsync", before=lambda fd: _is_snapshot(fd) and Place.SNAPSHOT_WRITTEN)
        watch(snapshot_file, "sync_folder", before=lambda _: Place.SNAPSHOT_NAMED)
        defaults = RaftLog.__init__.__kwdefaults__ or {}
        assert "segment_bytes" in defaults
        defaults["segment_bytes"] = SEGMENT_BYTES
        setattr(state_copy, "SNAPSHOT_COPY_BYTES_MAX", 0)  # noqa: B010  # a constant for mypy

    def _watch(
        self, owner: object, name: str, *, before: Look = _anywhere, behind: Look = _anywhere
    ) -> None:
        """Wrap a function. `before` and `behind` return the point reached before or after it, if
        any; `behind` also gets the result, and is called only if `before` returned something.
        """
        function = getattr(owner, name)

        def wrapped(*args: object, **named: object) -> object:
            said = before(*args)
            if isinstance(said, Place):
                self.reached(said)
            result = function(*args, **named)
            if said and isinstance(place := behind(result, *args), Place):
                self.reached(place)
            return result

        setattr(owner, name, wrapped)

    def _hurry(self, writer: JournalWriter, *_record: object) -> None:
        """Begin or request the next segment early.

        A full disk regains room if the node deletes a file, such as a partly fetched one.
        Segments are therefore requested whenever the journal is not short of room.
        """
        if self._switch.place == Place.SEGMENT_WANTED and writer.is_low:
            return
        if self._switch.place in _IN_WRITE and writer._is_next_ready(hurry=True):  # noqa: SLF001
            writer._next_segment()  # noqa: SLF001

    def _note_full(self, writer: JournalWriter) -> bool:
        self._full = writer
        return True

    def _note_ready(self, *_: object) -> Place:
        self._full = None
        return Place.SEGMENT_READY


def _is_snapshot(descriptor: int) -> bool:
    return Path(f"/proc/self/fd/{descriptor}").readlink().suffix == ".aside"


if __name__ == "__main__":
    FaultPoints(switch_of(sys.argv)).install()
    sys.exit(main(make_clock=WrongClock))

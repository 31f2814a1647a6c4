"""Preserves a node's time across a restart, for as long as the node refuses a step of its clock.

Without this file, a start of all nodes would adopt the refused time, which the log can never take
back. The file exists only during a refusal, because a step while no node runs looks like time
that has passed since the stop.
"""

from pathlib import Path
from typing import Final

import msgspec

from oms.runtime import system
from oms.runtime.atomic_files import write_whole
from oms.runtime.process_log import Log
from oms.venue.node.clocks.clock import Clock

FILE_NAME: Final = "kept_time.json"
_PRECISION_NS: Final = 1_000_000_000  # A smaller change of the step is not written.
_RENEW_NS: Final = 10_000_000_000  # A start compares the host's clock with its last stored time.


class _KeptTime(msgspec.Struct, frozen=True):
    boot_id: str
    offset_ns: int  # The venue's time minus the time since the host's boot.
    step_ns: int = 0  # How far the host's clock was ahead of the venue's time.
    host_ns: int = 0  # What the host's clock showed.


def encode(now_ns: int) -> bytes:
    """Return the file's content for a node whose clock shows `now_ns` at this moment."""
    return msgspec.json.encode(_KeptTime(system.boot_id(), now_ns - system.boottime_ns()))


class TimeKeeper:
    """Reads and updates the file in a node's directory."""

    def __init__(self, folder: Path, host: Clock, say: Log) -> None:
        self._path = folder / FILE_NAME
        self._host = host
        self._say = say
        self._stored_step_ns: int | None = None  # None means that there is no file.
        self._stored_at_ns = 0  # The host's time in the file.
        self._has_failed = False

    def read(self) -> int | None:
        """Return the venue's time minus the time since the boot, or None if it is not known.

        After a reboot, the step stays refused unless the host's clock has been set back.
        """
        if not self._path.exists():
            return None
        self._stored_step_ns = 0
        try:
            kept = msgspec.json.decode(self._path.read_bytes(), type=_KeptTime)
        except msgspec.DecodeError:
            return None
        if kept.boot_id == system.boot_id():
            return kept.offset_ns
        host_ns = self._host.now_ns()
        if not kept.step_ns or host_ns < kept.host_ns:
            return None
        return host_ns - kept.step_ns - self._host.boottime_ns()

    def keep(self, *, offset_ns: int, step_ns: int) -> None:
        """Store the node's confirmed time while `step_ns` is refused, and remove it afterwards."""
        try:
            if not step_ns and self._stored_step_ns is not None:
                self._path.unlink(missing_ok=True)
                self._stored_step_ns = None
            elif step_ns and self._is_outdated(step_ns):
                kept = _KeptTime(system.boot_id(), offset_ns, step_ns, self._host.now_ns())
                write_whole(self._path, msgspec.json.encode(kept))
                self._stored_step_ns, self._stored_at_ns = step_ns, kept.host_ns
        except OSError as error:  # The next call tries again, for example after a full disk.
            if not self._has_failed:
                self._say.warning("time_not_kept", reason=str(error))
            self._has_failed = True

    def _is_outdated(self, step_ns: int) -> bool:
        if not self._stored_step_ns or abs(step_ns - self._stored_step_ns) > _PRECISION_NS:
            return True
        return self._host.now_ns() - self._stored_at_ns > _RENEW_NS

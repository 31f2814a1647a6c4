"""The archive's older days: packed beside the node's work, and removed where that is asked for.

Called by trading_days.py once a day is in the archive. The day that ended last stays as it is:
clients ask for it. Promises: a helper thread does it, and rests most of the time; what is stopped
in the middle is begun again by the next one; what fails costs disk, not the node.
"""

import shutil
import threading
import time
from pathlib import Path
from typing import Final

from oms import system
from oms.bounds import EVENT_BYTES
from oms.node.event_file import EVENTS
from oms.process_log import Log
from oms.replication.journal_archive import SEGMENTS
from oms.replication.packed_file import pack

REST: Final = 4  # so many times as long as a piece took


class OldDays:
    """One helper thread at a time."""

    def __init__(self, archive: Path, kept: int, say: Log) -> None:
        """`kept`: so many days stay; 0: all of them."""
        self._archive = archive
        self._kept = kept
        self._say = say
        self._cores = system.allowed_cores()
        self._thread: threading.Thread | None = None

    def tidy(self) -> None:
        """Start the helper thread, unless it runs."""
        if self._thread is None or not self._thread.is_alive():
            self._thread = threading.Thread(
                target=self._remove_and_pack, name="old days", daemon=True
            )
            try:
                self._thread.start()
            except RuntimeError as error:  # the system has no thread left: tomorrow, then
                self._say.warning("archive_not_tidied", reason=str(error))
                self._thread = None

    def _remove_and_pack(self) -> None:
        system.run_on(self._cores)  # off the core that the loop is pinned to
        days = sorted(path for path in self._archive.glob("????????") if path.is_dir())
        gone = days[: -self._kept] if self._kept else []
        try:
            for day in gone:
                shutil.rmtree(day)
                self._say.info("day_removed", day=day.name, archive_days=self._kept)
            for day in days[len(gone) : -1]:
                self._pack(day)
        except OSError as error:
            self._say.warning("archive_not_tidied", reason=str(error))

    def _pack(self, day: Path) -> None:
        plain = [(path, EVENT_BYTES) for path in day.glob(EVENTS)]
        plain += [(path, 1) for path in sorted(day.glob(SEGMENTS))]
        for path, width in plain:
            pack(path, width=width, pause=_Pause())
        if plain:
            self._say.info("day_packed", day=day.name, files=len(plain))


class _Pause:
    """The loop's thread and the disk are left alone most of the time."""

    def __init__(self) -> None:
        self._began_s = time.monotonic()

    def __call__(self) -> None:
        time.sleep(REST * (time.monotonic() - self._began_s))
        self._began_s = time.monotonic()

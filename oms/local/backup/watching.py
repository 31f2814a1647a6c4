"""Notices when the files of a verified backup change while `oms backup --follow` extends it.

A file is read again only if its inode, size or change time differs. Damage that leaves all three
unchanged is found only by `oms backup --verify`.
"""

import time
from pathlib import Path
from typing import Final

from oms.local.backup.checking import compare_file, refuse_added_history
from oms.local.backup.kept import FILE, damaged, read_backup

_REST: Final = 20  # The pause between two checks, in multiples of the CPU time of one.
_REST_MAX_S: Final = 2.0


class Watch:
    """Create this before the backup is verified, so that no change is missed."""

    def __init__(self, backup: Path) -> None:
        """Raises: SettingsError."""
        self._backup = backup
        self._kept = read_backup(backup)
        self._content = self._kept.content(backup)
        self._seen = {file.path: _stamp(self._content / file.path) for file in self._kept.files}
        self._due_s = 0.0

    def check(self) -> None:
        """Raises: SettingsError if the backup can no longer be restored, OSError."""
        if time.monotonic() < self._due_s:
            return
        began_s = time.thread_time()
        now = read_backup(self._backup)
        if not now.is_followed or now.files != self._kept.files:
            raise damaged(self._backup, f"{FILE} was replaced while the backup was being followed")
        for file in now.files:
            stamp = _stamp(self._content / file.path)
            if stamp != self._seen[file.path]:
                compare_file(self._backup, now, file)
                self._seen[file.path] = stamp
        refuse_added_history(self._backup, now)
        self._due_s = time.monotonic() + min(_REST * (time.thread_time() - began_s), _REST_MAX_S)


def _stamp(path: Path) -> tuple[int, ...]:
    try:
        stat = path.stat()
    except OSError:  # The verification names the file.
        return ()
    return stat.st_dev, stat.st_ino, stat.st_size, stat.st_ctime_ns

"""Opens the reporting database for a reader that may not write to its directory.

SQLite needs two further files to read a database in WAL mode, and creates them if they are missing.
Where it cannot, the database is opened as immutable, which takes no locks. Another user or mount
might still write it, so the caller must discard what it has read if the file `has_changed`.
"""

import os
from pathlib import Path
from typing import Final

CHANGED: Final = "another process changed it while it was being read"


class ReadAccess:
    """How this process can read a database at this moment."""

    def __init__(self, path: Path) -> None:
        self._path = path = Path(os.path.realpath(path))  # SQLite follows a symbolic link too.
        self._stamp = _stamp_of(path)
        ahead, index, rollback = (
            Path(f"{path}{suffix}") for suffix in ("-wal", "-shm", "-journal")
        )
        self._files = list(filter(os.path.exists, (path, ahead, index)))
        can_create = os.access(path.parent, os.W_OK)
        self.is_writable = can_create and os.access(path, os.W_OK)
        lacks_files = not can_create and not {ahead, index} <= set(self._files)
        self._unmerged = [file for file in (ahead, rollback) if lacks_files and _stamp_of(file)[0]]
        self._is_immutable = lacks_files and not self._unmerged

    @property
    def uri(self) -> str:
        """A connection that can write removes SQLite's further files if it is the last to close."""
        return self._path.as_uri() if self.is_writable else self.read_only_uri

    @property
    def read_only_uri(self) -> str:
        return f"{self._path.as_uri()}?mode=ro{'&immutable=1' if self._is_immutable else ''}"

    @property
    def has_changed(self) -> bool:
        return self._is_immutable and _stamp_of(self._path) != self._stamp

    def obstacle(self) -> tuple[str, str] | None:
        """Return the cause and the remedy if the files' permissions explain an error of SQLite."""
        for file in self._files:
            if not os.access(file, os.R_OK):
                return f"this user may not read {file.name}", "run the command as the file's owner"
        for file in self._unmerged:
            return (
                f"its directory is read-only, and SQLite must write there to apply {file.name}",
                "copy the directory to a writable place, and name the copy with --store",
            )
        return None


def _stamp_of(path: Path) -> tuple[int, int, int]:
    """Return the size, inode and modification time, or zeros for a missing file."""
    try:
        found = path.stat()
    except OSError:
        return 0, 0, 0
    return found.st_size, found.st_ino, found.st_mtime_ns

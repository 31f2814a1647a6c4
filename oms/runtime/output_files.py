"""Writes files into directories that are not Quorate's: reports, exports, charts, systemd units.

An existing file is replaced only if the caller recognizes it as an earlier output of the same kind.
The content is written under a unique temporary name and gets its final name when it is complete
and synced. A failure therefore leaves no partial output, and an earlier output stays intact.
"""

import contextlib
import errno
import os
import stat
from collections.abc import Callable, Iterator
from pathlib import Path
from typing import BinaryIO, Final

from oms.runtime.atomic_files import Sync, atomic_file

_NAME_CHARACTERS_MAX: Final = 48  # With its suffix, a temporary name must fit into 255 bytes.

Recognizer = Callable[[Path], bool]  # Whether a regular file is an earlier output.


@contextlib.contextmanager
def new_file(path: Path, *, mode: int = 0o600) -> Iterator[BinaryIO]:
    """Write a file that must not exist, either now or when it is complete. Raises: OSError."""
    if os.path.lexists(path):
        raise _exists(path, "the file already exists")
    with _unfinished(path, mode, lambda temporary: _take_free_name(temporary, path)) as file:
        yield file


@contextlib.contextmanager
def replaced_file(path: Path, is_own: Recognizer, *, mode: int = 0o600) -> Iterator[BinaryIO]:
    """Write a new file, or replace an earlier output and keep its permissions. Raises: OSError."""

    def replace(temporary: Path) -> None:
        check_replaceable(path, is_own)
        temporary.replace(path)

    check_replaceable(path, is_own)
    with _unfinished(path, mode, replace) as file:
        with contextlib.suppress(OSError):  # It is new, or its file system has no permissions.
            os.fchmod(file.fileno(), stat.S_IMODE(path.stat().st_mode))
        yield file


def check_replaceable(path: Path, is_own: Recognizer) -> None:
    """Raises: OSError unless the name is free or belongs to a regular file that `is_own` accepts.

    A caller that wants to write through a symbolic link resolves the link first.
    """
    if not os.path.lexists(path):
        return
    if path.is_symlink():
        raise _exists(path, "it is a symbolic link")
    if not path.is_file():
        raise _exists(path, "it is not a regular file")
    if not is_own(path):
        raise _exists(path, "the file exists and is not an earlier output of this command")


def _unfinished(
    path: Path, mode: int, publish: Callable[[Path], None]
) -> contextlib.AbstractContextManager[BinaryIO]:
    """The directory is not synced, because the user may be allowed only to write to it."""
    name = f"{path.name[:_NAME_CHARACTERS_MAX]}.{os.urandom(6).hex()}.unfinished"
    staged = path.with_name(name)
    return atomic_file(path, mode=mode, sync=Sync.FILE, staged=staged, publish=publish)


def _take_free_name(temporary: Path, path: Path) -> None:
    """Unlike a rename, a hard link and an exclusive creation both fail if the name is taken."""
    try:
        os.link(temporary, path)
    except FileExistsError:
        raise _exists(path, "the file already exists") from None
    except OSError:  # The file system has no hard links.
        path.touch(exist_ok=False)
        temporary.replace(path)
    else:
        temporary.unlink()


def _exists(path: Path, reason: str) -> FileExistsError:
    return FileExistsError(errno.EEXIST, reason, str(path))

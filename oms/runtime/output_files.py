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

_NAME_CHARACTERS_MAX: Final = 48  # With its suffix, a temporary name must fit into 255 bytes.

Recognizer = Callable[[Path], bool]  # Whether a regular file is an earlier output.


@contextlib.contextmanager
def new_file(path: Path, *, mode: int = 0o666) -> Iterator[BinaryIO]:
    """Write a file that must not exist, either now or when it is complete. Raises: OSError."""
    if os.path.lexists(path):
        raise _exists(path, "the file already exists")
    with _unfinished(path, mode) as (file, temporary):
        yield file
        _sync(file)
        _take_free_name(temporary, path)


@contextlib.contextmanager
def replaced_file(path: Path, is_own: Recognizer, *, mode: int = 0o666) -> Iterator[BinaryIO]:
    """Write a new file, or replace an earlier output and keep its permissions. Raises: OSError."""
    check_replaceable(path, is_own)
    with _unfinished(path, mode) as (file, temporary):
        with contextlib.suppress(OSError):  # It is new, or its file system has no permissions.
            temporary.chmod(stat.S_IMODE(path.stat().st_mode))
        yield file
        _sync(file)
        check_replaceable(path, is_own)
        temporary.replace(path)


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


@contextlib.contextmanager
def _unfinished(path: Path, mode: int) -> Iterator[tuple[BinaryIO, Path]]:
    name = f"{path.name[:_NAME_CHARACTERS_MAX]}.{os.urandom(6).hex()}.unfinished"
    temporary = path.with_name(name)
    try:
        descriptor = os.open(temporary, os.O_WRONLY | os.O_CREAT | os.O_EXCL, mode)
    except OSError as error:
        error.filename = str(path)
        raise
    try:
        with os.fdopen(descriptor, "wb") as file:
            yield file, temporary
    finally:
        temporary.unlink(missing_ok=True)


def _sync(file: BinaryIO) -> None:
    file.flush()
    os.fsync(file.fileno())


def _take_free_name(temporary: Path, path: Path) -> None:
    """Unlike a rename, a hard link and an exclusive creation both fail if the name is taken."""
    try:
        os.link(temporary, path)
    except FileExistsError:
        raise _exists(path, "the file already exists") from None
    except OSError:  # The file system has no hard links.
        path.touch(exist_ok=False)
        temporary.replace(path)


def _exists(path: Path, reason: str) -> FileExistsError:
    return FileExistsError(errno.EEXIST, reason, str(path))

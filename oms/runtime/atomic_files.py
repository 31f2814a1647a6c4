"""Writes a file under a temporary name, and renames it when it is complete.

Called for every such file outside the journal. A reader finds the old content or all of the new,
and a failure removes the temporary file. The new file belongs to the user who writes it.
"""

import contextlib
import enum
import os
from collections.abc import Callable, Iterator
from functools import partial
from pathlib import Path
from typing import BinaryIO, Final

# The next attempt removes a leftover, so an operator must be unlikely to give this suffix to a
# draft. `node.toml.new` would be such a name.
STAGED_SUFFIX: Final = ".quorate.new"


class Sync(enum.Enum):
    """What a power cut can do to a file that has been written."""

    NOTHING = enum.auto()  # The file can be empty or damaged.
    FILE = enum.auto()  # The old content can return.
    FILE_AND_DIRECTORY = enum.auto()  # The new content stays.


@contextlib.contextmanager
def atomic_file(
    path: Path,
    *,
    mode: int = 0o600,
    sync: Sync = Sync.FILE_AND_DIRECTORY,
    staged: Path | None = None,
    publish: Callable[[Path], None] | None = None,
    dir_fd: int | None = None,
) -> Iterator[BinaryIO]:
    """Open a file that replaces `path` when the context ends without an error.

    Args:
        path: The final name.
        mode: The permissions, which the umask reduces.
        sync: What is on the disk when the context has ended.
        staged: The temporary name. By default, it is `path` with `STAGED_SUFFIX` appended.
        publish: Moves the temporary file to `path`, in place of a plain rename.
        dir_fd: The open directory to which the paths are relative.

    Raises:
        OSError: The file cannot be written.
    """
    staged = staged or path.with_name(f"{path.name}{STAGED_SUFFIX}")
    with contextlib.suppress(FileNotFoundError):
        os.unlink(staged, dir_fd=dir_fd)
    try:
        with open(staged, "xb", opener=partial(os.open, mode=mode, dir_fd=dir_fd)) as file:
            yield file
            if sync is not Sync.NOTHING:
                file.flush()
                os.fsync(file.fileno())
        if publish is not None:
            publish(staged)
        elif dir_fd is not None:
            os.rename(staged, path, src_dir_fd=dir_fd, dst_dir_fd=dir_fd)
        else:
            staged.rename(path)
    except BaseException as error:
        with contextlib.suppress(OSError):
            os.unlink(staged, dir_fd=dir_fd)
        if isinstance(error, OSError) and error.filename in {staged, str(staged)}:
            error.filename = str(path)  # Users do not know the temporary name.
        raise
    if sync is Sync.FILE_AND_DIRECTORY:
        sync_folder(path.parent, dir_fd=dir_fd)


def write_whole(
    path: Path, content: str | bytes, *, mode: int = 0o600, sync: Sync = Sync.FILE_AND_DIRECTORY
) -> None:
    """Write content that is already in memory with `atomic_file`. Raises: OSError."""
    with atomic_file(path, mode=mode, sync=sync) as file:
        file.write(content.encode() if isinstance(content, str) else content)


def sync_folder(path: Path, *, dir_fd: int | None = None) -> None:
    """Sync a folder, so that new and renamed files in it stay after a power cut."""
    descriptor = os.open(path, os.O_RDONLY | os.O_DIRECTORY, dir_fd=dir_fd)
    try:
        os.fsync(descriptor)
    finally:
        os.close(descriptor)

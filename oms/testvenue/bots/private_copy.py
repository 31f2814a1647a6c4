"""The directory that stores what a bot has written, and the paths that the user shares with a bot.

`oms run-bot` keeps such a directory, and `oms drill` and `venue_bot` use temporary ones. Its
subdirectory `files` has each changed file under its absolute path, and `work` belongs to the
kernel. Only one running bot may use a directory, because overlays cannot share their changes.
"""

import contextlib
import fcntl
import os
import tempfile
from collections.abc import Iterable, Iterator
from pathlib import Path
from typing import Final, NamedTuple

from oms.errors import InvalidArgument
from oms.testvenue.bots.file_plan import can_store_changes

READ: Final = "docs/bots.md, The bot's files"
_IN_MEMORY: Final = "/dev/shm"  # noqa: S108 - the parent of a directory with a random name


class PrivateCopy(NamedTuple):
    """A directory for a bot's changes."""

    directory: Path
    is_durable: bool  # Otherwise the kernel does not flush the changes to the disk.

    @property
    def files(self) -> Path:
        return self.directory / "files"

    @property
    def work(self) -> Path:
        return self.directory / "work"


@contextlib.contextmanager
def temporary_copy(parent: Path | None = None) -> Iterator[PrivateCopy]:
    """Provide an empty copy. In a container, `parent` can be unsuitable, and memory is used."""
    parent = parent or Path(tempfile.gettempdir())
    with tempfile.TemporaryDirectory(
        prefix="quorate-copy-",
        dir=parent if can_store_changes(parent) else _IN_MEMORY,
        ignore_cleanup_errors=True,
    ) as directory:
        yield PrivateCopy(Path(directory).resolve(), is_durable=False)


@contextlib.contextmanager
def kept_copy(directory: Path) -> Iterator[PrivateCopy]:
    """Create or continue a copy, and lock it. Raises: InvalidArgument."""

    def unusable(why: str) -> InvalidArgument:
        return InvalidArgument(
            what=f"the bot's files cannot be kept in {directory}",
            why=why,
            do="name another directory on a local disk with --copy",
            read=READ,
        )

    copy = PrivateCopy(directory.resolve(), is_durable=True)
    if not can_store_changes(directory):
        raise unusable("its file system is remote, or is an overlay as in a container")
    with contextlib.ExitStack() as locked:
        try:
            directory.mkdir(mode=0o700, parents=True, exist_ok=True)
            if set(copy.directory.iterdir()) - {copy.files, copy.work}:
                raise unusable("the directory contains other files")
            lock = os.open(directory, os.O_DIRECTORY)
            locked.callback(os.close, lock)
            fcntl.flock(lock, fcntl.LOCK_EX | fcntl.LOCK_NB)
        except BlockingIOError:
            raise unusable("another running bot uses the directory") from None
        except OSError as error:
            raise unusable(error.strerror or str(error)) from error
        yield copy


def shared_paths(paths: Iterable[Path]) -> list[str]:
    """Return the real paths, with each parent before its entries. Raises: InvalidArgument."""
    try:
        return [str(one) for one in sorted({path.resolve(strict=True) for path in paths})]
    except OSError as error:
        raise InvalidArgument(
            what="the bot was not started",
            why=f"cannot share {error.filename}: {error.strerror}",
            do="create the path first, or share its directory",
            read=READ,
        ) from error

"""Notices a task that reads a relative path in a worker with another working directory.

The directory belongs to the whole process, so changing it would disturb a worker's other tasks.
Python's audit events show which paths a thread opens. A hook cannot be removed, so it is added only
in a worker whose directory differs, and it ignores all other threads.
"""

import functools
import os
import sys
import threading
from collections.abc import Iterator
from contextlib import contextmanager, suppress
from typing import Final

_EVENTS: Final = frozenset({"open", "os.listdir", "os.scandir", "sqlite3.connect"})
_NOT_PATHS: Final = ("<", ":memory:", "file:")  # Python names code without a file like `<string>`.


class _Watch(threading.local):
    paths: set[str] | None = None


_WATCH: Final = _Watch()


def working_directory() -> str:
    """The text is empty if the directory has been removed."""
    with suppress(OSError):
        return os.path.realpath(os.curdir)
    return ""


@contextmanager
def noting_misread_paths(directory: str) -> Iterator[list[str]]:
    """Afterwards, the list has the paths read by this thread that mean others in `directory`."""
    misread: list[str] = []
    here = working_directory()
    if here == directory:
        yield misread
        return
    _add_hook()
    paths = _WATCH.paths = set()
    try:
        yield misread
    finally:
        _WATCH.paths = None
    misread += [one for one in sorted(paths) if _resolved(here, one) != _resolved(directory, one)]


def _resolved(directory: str, path: str) -> str:
    return os.path.realpath(f"{directory}/{path}")


@functools.cache
def _add_hook() -> None:
    sys.addaudithook(_note_path)


def _note_path(event: str, arguments: tuple[object, ...]) -> None:
    if event not in _EVENTS or _WATCH.paths is None:
        return
    if event == "open":
        _, mode, flags = arguments
        # `os.open` has no mode, and its path may be relative to another directory.
        if mode is None or (isinstance(flags, int) and flags & os.O_WRONLY):
            return
    path = os.curdir if arguments[0] is None else arguments[0]
    if isinstance(path, str | bytes | os.PathLike):
        text = os.fsdecode(path)
        if text and not text.startswith((os.sep, *_NOT_PATHS)):
            _WATCH.paths.add(text)

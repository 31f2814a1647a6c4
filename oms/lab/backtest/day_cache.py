"""The directory of converted days that `Market.day(cache=...)` uses.

An entry's name is a hash of the release, its build, the data and the options of the conversion. One
process converts a day while the others wait for its lock. An entry is never changed in place,
because other processes may have mapped it. Reading an intact entry needs no lock and no permission
to write.
"""

import contextlib
import fcntl
import hashlib
import os
import warnings
from collections.abc import Callable, Iterator
from pathlib import Path
from typing import Final

from oms.errors import InvalidArgument
from oms.lab.backtest import cache_file
from oms.lab.backtest.fingerprint import build_fingerprint, release_fingerprint
from oms.lab.backtest.prepared_day import PreparedDay
from oms.lab.user_path import user_path
from oms.replay.progress import Bar
from oms.runtime.output_files import replaced_file

_USER_FRAME: Final = 5  # The callers are `prepare_day`, `RecordedDay.read` and `Market.day`.


def cached_day(
    cache: object, fingerprint: Callable[[], str], convert: Callable[[], PreparedDay], bar: Bar
) -> PreparedDay:
    """Return the stored day for the data that `fingerprint` identifies, or convert and store it.

    Raises:
        InvalidArgument: The directory is unusable, or the data changed during the conversion.
    """
    if not isinstance(cache, str | os.PathLike) or not os.fspath(cache):
        raise _unusable(cache, "it is not the path of a directory", 'write cache="prepared"')
    data = fingerprint()
    described = f"{release_fingerprint()} {build_fingerprint()} {data}"
    key = hashlib.sha256(described.encode()).hexdigest()[:32]
    path = user_path(cache) / f"{key}.day"
    with contextlib.suppress(OSError, cache_file.DamagedFile):  # Both recur under the lock.
        return cache_file.read(path, key)
    with _reporting_errors(cache), _locked(path, bar):
        damage = None
        try:
            return cache_file.read(path, key)
        except FileNotFoundError:
            pass
        except cache_file.DamagedFile as error:
            damage = str(error)
        day = convert()
        if fingerprint() != data:
            why = "the recording changed while it was being read"
            raise _unusable(cache, why, "load the recording again when it is complete")
        with bar("writing the cache", 0, "bytes"):
            _store(path, key, day)
    if damage:
        text = f"the cached day {path} was damaged, and has been converted again: {damage}"
        warnings.warn(text, RuntimeWarning, stacklevel=_USER_FRAME)
    return day


def _store(path: Path, key: str, day: PreparedDay) -> None:
    for abandoned in path.parent.glob(f"{path.name}.*.unfinished"):
        abandoned.unlink(missing_ok=True)
    with replaced_file(path, is_own=lambda _path: True, mode=0o666) as file:
        cache_file.write(file, key, day)


@contextlib.contextmanager
def _locked(path: Path, bar: Bar) -> Iterator[None]:
    """The empty lock file stays, because a waiting process may already have opened it."""
    path.parent.mkdir(parents=True, exist_ok=True)
    with path.with_suffix(".lock").open("ab") as lock:
        try:
            fcntl.flock(lock, fcntl.LOCK_EX | fcntl.LOCK_NB)
        except BlockingIOError:
            with bar("waiting for another process that converts this day", 0, ""):
                fcntl.flock(lock, fcntl.LOCK_EX)
        try:
            yield
        finally:
            # Closing would not release the lock if another thread has forked meanwhile.
            fcntl.flock(lock, fcntl.LOCK_UN)


@contextlib.contextmanager
def _reporting_errors(cache: object) -> Iterator[None]:
    try:
        yield
    except OSError as error:
        do = "give a directory that you can write to and that has free space, or omit cache="
        raise _unusable(cache, str(error), do) from error


def _unusable(cache: object, why: str, do: str) -> InvalidArgument:
    return InvalidArgument(
        what=f"cannot use the cache {str(cache)!r}",
        why=why,
        do=do,
        read="docs/backtest-speed.md, Convert a day once",
    )

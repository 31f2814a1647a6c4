"""Opens the file of a recording with `oms.runtime.datafiles`, and names the file in every error."""

import contextlib
import itertools
from collections.abc import Iterator
from pathlib import Path
from typing import Final

from oms.replay.refusal import DO, refusal
from oms.runtime.datafiles.unpacking import OpenedFile, UnreadableFile, explaining_errors, unpacked

_SEARCHED_MAX: Final = 10_000  # entries of a directory


@contextlib.contextmanager
def open_packed(path: Path, member: str = "message") -> Iterator[OpenedFile]:
    """Open the innermost file. In a zip archive, that is the one with `member` in its name.

    Raises: SettingsError, also while the file is read.
    """
    refuse_parquet_directory(path)
    with (
        refusing_unreadable(str(path)),
        path.open("rb") as raw,
        unpacked(raw, path.name, member) as file,
    ):
        yield file


def refuse_parquet_directory(path: Path) -> None:
    """Refuse a partitioned data set, whose files have no defined order. Raises: SettingsError."""
    entries = itertools.islice(path.rglob("*"), _SEARCHED_MAX) if path.is_dir() else ()
    if any(one.suffix.lower() in (".parquet", ".parq", ".pq") for one in entries):
        do = (
            "give one of its files, or in Python the result of `pyarrow.parquet.read_table(path, "
            'page_checksum_verification=True).sort_by("time")` with the name of your time column'
        )
        raise refusal(str(path), "the path is a directory of Parquet files, not one file", do)


@contextlib.contextmanager
def refusing_unreadable(name: str) -> Iterator[None]:
    """Turn the errors of opening and unpacking a file into a SettingsError."""
    try:
        with explaining_errors():
            yield
    except UnreadableFile as error:
        raise refusal(name, error.why, error.do or DO) from error

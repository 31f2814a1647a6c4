"""The files of a resize, and the check that a directory's processes are stopped.

resize.json        all resizes with their decisions; the operator copies it to every host
resize-NODE.json   the report of a sealed node; it is copied to the operator's directory
resizing.json      the progress of this data directory, which does not open while it exists
resized.txt        the IDs of the resizes that this host has finished
new-nodes/         the secret keys of new nodes, and the copies of the log for them
"""

import contextlib
from collections.abc import Iterator
from pathlib import Path
from typing import Final

import msgspec

from oms.datadir.folder import DataFolder
from oms.errors import StorageError
from oms.local.resize.plan import READ, Resize, rejected
from oms.local.venue_layout import VenueLayout
from oms.runtime.atomic_files import write_whole
from oms.runtime.datafiles.limits import decode_json, read_document

RESIZES_FILE: Final = "resize.json"
FINISHED_FILE: Final = "resized.txt"
NEW_NODES: Final = "new-nodes"


class Progress(msgspec.Struct, frozen=True):
    """The content of `resizing.json`."""

    resize: Resize
    here: list[str]  # The old nodes that this directory had at the beginning.
    steps_done: int = 0


def report_file(node_id: str) -> str:
    return f"resize-{node_id}.json"


def read_resizes(folder: DataFolder) -> list[Resize]:
    """Return the resizes, the oldest first. Raises: SettingsError."""
    path = folder.path / RESIZES_FILE
    resizes = read_json(path, list[Resize]) or []
    if any(resize.cluster_id != folder.venue.cluster_id for resize in resizes):
        raise rejected(f"{path} belongs to another venue", "remove the file")
    return resizes


def read_json[T](path: Path, kind: type[T]) -> T | None:
    """Return None if the file does not exist. Raises: StorageError."""
    try:
        return decode_json(read_document(path), kind)
    except FileNotFoundError:
        return None
    except ValueError as error:
        raise StorageError(
            what=f"cannot use {path}",
            why=str(error),
            do="if the file was copied from another host, copy it again",
            read=READ,
        ) from error


def write_json(path: Path, content: object) -> None:
    write_whole(path, msgspec.json.format(msgspec.json.encode(content)) + b"\n")


def check_stopped(folder: DataFolder) -> None:
    """Raises: CommandRejected if one of the directory's processes is running."""
    running = [name for name, pid in VenueLayout(folder).pids().items() if pid is not None]
    if running:
        raise rejected(
            f"these processes of {folder.path} are running: {', '.join(running)}",
            "stop them with `oms down` or `systemctl stop`, and repeat the command",
        )


@contextlib.contextmanager
def explaining_errors(folder: DataFolder) -> Iterator[None]:
    """Turn an OSError, such as that of a full disk, into an error with a remedy."""
    try:
        yield
    except OSError as error:
        raise StorageError(
            what=f"the resize in {folder.path} is incomplete",
            why=str(error),
            do="free disk space or correct the permissions, and repeat the command",
            read=READ,
        ) from error

"""Reads the committed log for the checker: from a venue's folder, a node's, or an exported file.

Called by the judge and by `oms check`. Promises: reads entries once, in order, and changes nothing;
of a venue's nodes one with all committed entries is chosen; a damaged or incomplete log is refused.
"""

import contextlib
import shutil
import tempfile
from collections.abc import Iterator
from pathlib import Path
from typing import Final

from oms.bounds import BATCH_HEADER_BYTES, COMMAND_BYTES
from oms.config import NodeSettings, SettingsError, load
from oms.errors import InvalidArgument
from oms.messages.records import BATCH_HEADER, BATCH_MARKER, BATCH_VERSION
from oms.venue.history.log_header import read_header
from oms.venue.replication.journal_reader import JournalReader

NODE_FILE: Final = "node.toml"
LOG_FILE: Final = "log.raw"  # the usual name of an exported log
_READ: Final = "docs/proof.md, Selecting the log"
_READ_BYTES: Final = 1 << 20


def choose(path: Path) -> Path:
    """The folder or file to read. In a venue's folder the node with the highest last term and index
    has every committed entry; nodes without the log's beginning are ignored. Raises: SettingsError.
    """
    if not path.is_dir() or (path / NODE_FILE).exists():
        return path
    found: list[tuple[int, int, Path]] = []
    for folder in sorted(item.parent for item in path.glob(f"*/{NODE_FILE}")):
        with _open_journal(folder) as reader:
            if reader.damage is None and reader.first_index == 1:
                found.append((reader.last_term, reader.last_index, folder))
    if not found:
        raise _refused(
            path,
            "no node in this directory has an intact log that starts at the first entry",
            "specify the data directory of a venue or node, or a file from `oms log export --raw`",
        )
    return max(found)[2]


def entries(path: Path) -> Iterator[tuple[int, bytes]]:
    """(log index, batch) of every command entry. Raises: SettingsError, JournalDamagedError."""
    if path.is_dir():
        yield from _entries_of_node(path)
    else:
        yield from _entries_of_file(path)


def _entries_of_node(folder: Path) -> Iterator[tuple[int, bytes]]:
    with _open_journal(folder) as reader:
        if reader.damage is not None:
            raise reader.damage
        if reader.first_index != 1:
            raise _refused(
                folder,
                f"the log begins at index {reader.first_index}",
                "specify a node whose log starts at the first entry",
            )
        for entry in reader.entries():
            if entry.is_ours:
                yield entry.log_index, entry.batch


def _open_journal(folder: Path) -> JournalReader:
    settings = load(folder / NODE_FILE, NodeSettings)
    return JournalReader(
        folder / "journal",
        cluster_id=int(settings.cluster_id, 16),
        node_id=settings.node_id,
        archive=folder / "archive",
    )


def _entries_of_file(path: Path) -> Iterator[tuple[int, bytes]]:
    try:
        with _regular_file(path) as regular, regular.open("rb", buffering=_READ_BYTES) as file:
            file.seek(read_header(regular).size)
            number = 0
            while header := file.read(BATCH_HEADER_BYTES):
                number += 1
                yield number, header + file.read(_bytes_behind(path, number, header))
    except OSError as error:
        raise _refused(path, error.strerror or str(error), "specify a node's directory") from error


@contextlib.contextmanager
def _regular_file(path: Path) -> Iterator[Path]:
    """Yield the path, or a private copy of a pipe, which must be verified before it is used."""
    if path.is_file():
        yield path
        return
    with path.open("rb") as pipe, tempfile.NamedTemporaryFile(suffix=f"-{LOG_FILE}") as copy:
        shutil.copyfileobj(pipe, copy)
        copy.flush()
        yield Path(copy.name)


def _bytes_behind(path: Path, number: int, header: bytes) -> int:
    """Number of bytes that follow a batch's header."""
    if len(header) == BATCH_HEADER_BYTES:
        marker, version, count, *_ = BATCH_HEADER.unpack(header)
        if (marker, version) == (BATCH_MARKER, BATCH_VERSION):
            return int(count) * COMMAND_BYTES
    raise _refused(
        path,
        f"entry {number} is not a valid batch of commands",
        "specify a node's directory, or a file from `oms log export --raw`",
    )


def _refused(path: Path, why: str, do: str) -> SettingsError:
    return InvalidArgument(what=f"cannot read the log in {path}", why=why, do=do, read=_READ)

"""Names the files that hold a node's history, and serves them to other hosts in small pieces.

Backups copy exactly these files. Queries calls `answer` on the loop's thread, so one request lists
one directory or reads one piece. The only other file that is listed or read has the days'
checksums, with which the receiver verifies its copy.
"""

import os
import re
from pathlib import Path
from typing import Final

from oms.messages import link
from oms.venue.node.events import day_checksum
from oms.venue.replication.stored_log import DAY, EXCERPT, SEGMENT, LocalFiles, days_of, read_header

PIECE_BYTES: Final = 64 << 10
SNAPSHOT: Final = re.compile(r"[0-9a-f]{16}\.snapshot")
FILE_OF_A_DAY: Final = re.compile(
    rf"events\.log(\.packed)?|{SEGMENT.pattern}|{EXCERPT.pattern}|{SNAPSHOT.pattern}"
)
_DIRECTORY: Final = re.compile(rf"\.|journal|snapshots|archive(/{DAY.pattern})?")
_FILE: Final = re.compile(
    r"events\.log|skips\.jsonl"
    r"|journal/(first|segment-[0-9]{8}(\.index)?)"
    rf"|snapshots/{SNAPSHOT.pattern}"
    rf"|archive/{DAY.pattern}/({FILE_OF_A_DAY.pattern})"
)


def is_stored(name: str) -> bool:
    """Whether a path, relative to a node's directory, is that of a file with history."""
    return _FILE.fullmatch(name) is not None


def _is_served(name: str) -> bool:
    """Backups omit the checksums, because a restore may end earlier and give a day new events."""
    return is_stored(name) or name == day_checksum.FILE_NAME


def node_files(node: Path) -> list[Path]:
    """Return the files that a backup of a node needs. Symbolic links are followed."""
    files = LocalFiles(node)
    directories = [".", "journal", "snapshots", *(f"archive/{day}" for day in days_of(files))]
    names = (Path(directory, name) for directory in directories for name in files.names(directory))
    return sorted(node / name for name in names if is_stored(str(name)))


def answer(
    node: Path, request: link.ListStored | link.ReadStored
) -> link.StoredNames | link.StoredPiece:
    """List a directory of the node's history, or read a piece of one of its files.

    Raises: OSError, or ValueError for a name that is not served.
    """
    if isinstance(request, link.ListStored):
        if not _DIRECTORY.fullmatch(request.directory):
            raise ValueError(f"{request.directory!r} is not a directory of the node's history")
        files = LocalFiles(node)
        if request.directory == "archive":
            return link.StoredNames(days_of(files))
        prefix = f"{request.directory}/".removeprefix("./")
        names = files.names(request.directory)
        return link.StoredNames([name for name in names if _is_served(prefix + name)])
    if not _is_served(request.name):
        raise ValueError(f"{request.name!r} is not a file of the node's history")
    if request.is_header:
        return link.StoredPiece(read_header(node / request.name))
    with (node / request.name).open("rb", buffering=0) as file:
        return link.StoredPiece(os.pread(file.fileno(), PIECE_BYTES, request.offset))

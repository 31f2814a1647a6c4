"""Checks every record of a node's own journal segments, with one segment in memory at a time.

The checksums form a chain through consecutive segments, which reveals a segment of another log.
"""

from collections import deque
from collections.abc import Sequence
from pathlib import Path

from oms.venue.node.events.stored_files import node_files
from oms.venue.plane.log import record_bytes
from oms.venue.replication import journal_format as fmt
from oms.venue.replication.packed_file import PACKED, read_file
from oms.venue.replication.stored_log import EXCERPT, SEGMENT, SegmentDamaged, read_header, records


def check_segments(paths: Sequence[Path]) -> None:
    """Only the last segment may be torn. Raises: SegmentDamaged."""
    number, chain, last_index = -1, 0, 0
    for at, path in enumerate(paths):
        header = header_of(path)
        is_joined = (header.chain, header.first_index) == (chain, last_index + 1)
        if header.number == number + 1 and not is_joined:
            raise SegmentDamaged(f"{paths[at - 1]} is incomplete, or is not from this log")
        number, chain, last_index = header.number, header.chain, header.first_index - 1
        data, end = read_file(path), fmt.SEGMENT_HEADER_BYTES
        for record in records(data, header):
            chain, last_index = record.chain, record.log_index
            end = record.offset + record_bytes(record.length)
        if path != paths[-1] and data.count(0, end) != len(data) - end:
            raise SegmentDamaged(f"{path} is damaged at offset {end:,}")


def check_excerpt(path: Path) -> None:
    """An excerpt's records must reach the last index in its name. Raises: OSError."""
    name, header = EXCERPT.fullmatch(path.name), _read_header(path)
    last = deque(records(read_file(path), header) if header else (), maxlen=1)
    if not (name and last and last[0].log_index == int(name[2])):
        raise SegmentDamaged(f"{path} is damaged")


def segments_of(node: Path) -> list[Path]:
    """The used segments in a node's archive and journal, oldest first. Raises: SegmentDamaged."""
    found = {_number_of(path): path for path in node_files(node) if SEGMENT.fullmatch(path.name)}
    paths = [found[number] for number in sorted(found)]
    while paths and paths[-1].parent.name == "journal" and _read_header(paths[-1]) is None:
        paths.pop()  # The node has prepared this segment, but has not used it yet.
    return paths


def header_of(path: Path) -> fmt.SegmentHeader:
    """Raises: SegmentDamaged."""
    header = _read_header(path)
    if header is None or header.number != _number_of(path):
        raise SegmentDamaged(f"{path} does not begin with its own header")
    return header


def _read_header(path: Path) -> fmt.SegmentHeader | None:
    try:
        return fmt.unpack_segment_header(read_header(path))
    except ValueError as error:
        raise SegmentDamaged(f"{path}: {error}") from error


def _number_of(path: Path) -> int:
    return int(path.name.removesuffix(PACKED).removeprefix("segment-"))

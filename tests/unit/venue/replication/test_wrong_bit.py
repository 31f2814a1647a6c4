"""The last record: a changed bit is damage, a write that a power cut tore is not."""

import random
from pathlib import Path

import pytest

from oms.venue.replication.errors import JournalDamagedError
from oms.venue.replication.journal_reader import JournalReader
from oms.venue.replication.journal_recovery import recover
from oms.venue.replication.segment_maker import segment_path
from oms.venue.replication.wrong_bit import SECTOR_BYTES
from tests.support.journals import CLUSTER, fill, flip, make

PAYLOAD = random.Random(4).randbytes(1_501)


@pytest.fixture
def segment(tmp_path: Path) -> tuple[Path, int, int]:
    """Ten small entries and one of several sectors; where that is. The mark is lost: nothing shows
    that a sync covered the last one.
    """
    journal = make(tmp_path / "j", segment_bytes=8192)
    fill(journal, 1, 10)
    begin = journal.bytes_used
    journal.add(PAYLOAD, 11, 1)
    journal.sync()
    end = journal.bytes_used
    journal.close()
    (tmp_path / "j" / "mark").unlink()
    return segment_path(tmp_path / "j", 1), begin, end


def last_index(path: Path) -> int:
    """As a start finds it."""
    return recover(path.parent, cluster_id=CLUSTER, node_id="n1").map.last_index


def test_a_changed_bit_is_damage(segment: tuple[Path, int, int]) -> None:
    """Of header, payload and padding. It may have been promised: to cut it off would break that."""
    path, begin, end = segment
    bits = [*range(8 * begin, 8 * begin + 400), *range(8 * begin + 401, 8 * end, 97)]
    for bit in [*bits, *range(8 * end - 70, 8 * end)]:
        flip(path, bit)
        with pytest.raises(JournalDamagedError):
            last_index(path)
        flip(path, bit)
    assert last_index(path) == 11


def test_a_reader_says_it_too(segment: tuple[Path, int, int]) -> None:
    """A reader of a stopped node's log finds the damage that the node's start would find."""
    path, begin, _ = segment
    for is_changed in (True, False):
        flip(path, 8 * (begin + 700))
        with JournalReader(path.parent, cluster_id=CLUSTER, node_id="n1") as reader:
            assert ("has a flipped bit" in str(reader.damage)) == is_changed


def test_sectors_that_were_not_written_are_a_torn_tail(segment: tuple[Path, int, int]) -> None:
    """Any of them may be missing, in any order."""
    path, begin, end = segment
    data = path.read_bytes()
    first = begin // SECTOR_BYTES
    sectors = range(first, end // SECTOR_BYTES + 1)
    assert len(sectors) == 4
    for lost in range(1, 1 << len(sectors)):
        torn = bytearray(data)
        for sector in sectors:
            if lost >> (sector - first) & 1:
                low = max(begin, sector * SECTOR_BYTES)
                torn[low : (sector + 1) * SECTOR_BYTES] = bytes((sector + 1) * SECTOR_BYTES - low)
        path.write_bytes(torn)
        assert last_index(path) == 10


def test_a_sector_with_one_bit_that_was_not_written_is_no_damage(tmp_path: Path) -> None:
    """A record's last sector may have no other bit set than that one."""
    journal = make(tmp_path / "j", segment_bytes=8192)
    fill(journal, 1, 1)
    length = -(journal.bytes_used + 48) % SECTOR_BYTES
    journal.add(b" " * length + b"\0\0\x10", 2, 1)
    journal.close()
    (tmp_path / "j" / "mark").unlink()
    path = segment_path(tmp_path / "j", 1)
    data = path.read_bytes()
    end = data.rindex(b"\x10")
    assert end % SECTOR_BYTES == 2
    path.write_bytes(data[:end] + bytes(len(data) - end))
    assert last_index(path) == 1

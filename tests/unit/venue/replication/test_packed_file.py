"""A packed file is read like the plain one; a damaged one lacks records, and never has others."""

import random
from pathlib import Path

import pytest

from oms.venue.replication.packed_file import (
    PACKED,
    PIECE_BYTES,
    PackedFile,
    pack_in_steps,
    read_file,
)
from tests.support.seeds import seed_of_this_run

SIZES = (0, 1, 127, 128, PIECE_BYTES - 1, PIECE_BYTES, PIECE_BYTES + 1, 3 * PIECE_BYTES + 77)
OTHER_STEPS = 6  # Create, write the end, sync, rename, sync the directory, remove the plain file.


def made(folder: Path, data: bytes, width: int) -> Path:
    path = folder / "events.log"
    path.write_bytes(data)
    steps = list(pack_in_steps(path, width=width))
    assert len(steps) == -(-len(data) // PIECE_BYTES) + OTHER_STEPS
    assert not path.exists()
    return path.with_name(path.name + PACKED)


@pytest.mark.parametrize("width", [1, 128])
@pytest.mark.parametrize("size", SIZES)
def test_any_part_is_read_as_from_the_plain_file(tmp_path: Path, size: int, width: int) -> None:
    chance = random.Random(size)
    data = bytes(chance.choices(range(9), k=size))
    path = made(tmp_path, data, width)
    assert read_file(path) == data
    with path.open("rb") as file:
        packed = PackedFile(file.fileno())
        assert packed.size == size
        for _ in range(50):
            at, count = chance.randrange(size + 2), chance.randrange(2 * PIECE_BYTES)
            assert packed.read(count, at) == data[at : at + count]
        firsts = data[: size // width * width : width]
        for at in (0, 1, 1_023, 1_024, 3_000):
            end = (at * width // PIECE_BYTES + 1) * PIECE_BYTES // width
            assert packed.first_bytes(at) == firsts[at:end]


def test_a_wrong_bit_makes_records_missing_and_never_others(tmp_path: Path) -> None:
    seed = int(seed_of_this_run())
    print("seed", seed)
    chance = random.Random(seed)
    data = bytes(chance.choices(range(40), k=2 * PIECE_BYTES))
    path = made(tmp_path, data, 128)
    whole = path.read_bytes()
    for _ in range(100):
        place, bit = chance.randrange(len(whole)), 1 << chance.randrange(8)
        path.write_bytes(whole[:place] + bytes([whole[place] ^ bit]) + whole[place + 1 :])
        with path.open("rb") as file:
            try:
                packed = PackedFile(file.fileno())
            except OSError:
                continue
            for at in range(0, len(data), PIECE_BYTES):
                assert packed.read(PIECE_BYTES, at) in (b"", data[at : at + PIECE_BYTES])


def test_a_file_cut_short_is_refused(tmp_path: Path) -> None:
    path = made(tmp_path, random.Random(seed_of_this_run()).randbytes(PIECE_BYTES + 5), 128)
    whole = path.read_bytes()
    for length in (0, 1, 30, len(whole) - 1):
        path.write_bytes(whole[:length])
        with pytest.raises(OSError, match="damaged"):
            read_file(path)

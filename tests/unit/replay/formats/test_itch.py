"""Day files of the exchange: one symbol's orders out of all, with the result of the same file as
LOBSTER would have it."""

import gzip
import struct
from pathlib import Path

import pytest

from oms.config import SettingsError
from oms.replay.formats import itch
from oms.replay.recording import read
from tests.unit.replay.recordings import RESULT, itch_day, result, written

DAY = itch_day({"TEST": 7, "OTHER": 8})


@pytest.mark.parametrize("block_bytes", [400, 1 << 24])
def test_the_chosen_symbol_is_read_and_no_other(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, block_bytes: int
) -> None:
    """Packed, without an extension, and with messages cut by the end of a block."""
    monkeypatch.setattr(itch, "BLOCK_BYTES", block_bytes)
    recording = read(written(tmp_path, "NASDAQ_ITCH50", gzip.compress(DAY)), symbol="TEST")
    assert result(recording) == RESULT
    assert recording.symbol == "TEST"
    assert recording.notes() == []


def test_without_a_symbol_the_answer_lists_them(tmp_path: Path) -> None:
    """One that is not there is answered alike; an only one needs no choice."""
    path = written(tmp_path, "day", DAY)
    with pytest.raises(
        SettingsError, match=r"no symbol was specified; .* are: OTHER, TEST\nhint: .*--symbol"
    ):
        read(path)
    with pytest.raises(SettingsError, match=r"no orders for AAPL; .* are: OTHER, TEST"):
        read(path, symbol="AAPL")
    assert read(written(tmp_path, "day", itch_day({"TEST": 1}))).symbol == "TEST"


def body(kind: bytes, *parts: bytes) -> bytes:
    """A message of symbol 7 behind its length."""
    message = kind + struct.pack(">HH", 7, 0) + (10**9).to_bytes(6, "big") + b"".join(parts)
    return struct.pack(">H", len(message)) + message


def number(value: int, size: int = 8) -> bytes:
    return value.to_bytes(size, "big")


def test_replaced_and_crossed_orders_are_followed(tmp_path: Path) -> None:
    """A replacement keeps the side, has a number and a time of its own, and may be replaced."""
    start = itch_day({"TEST": 7})[: 14 + 41]  # the day's start and its directory
    entered = (b"S", number(100, 4), b"TEST    ", number(500_000, 4))
    path = written(
        tmp_path,
        "day",
        start
        + body(b"F", number(1), *entered, b"UBSS")
        + body(b"U", number(1), number(2), number(80, 4), number(500_100, 4))
        + body(b"U", number(2), number(3), number(70, 4), number(500_200, 4))
        + body(b"C", number(3), number(10, 4), number(9), b"Y", number(500_150, 4))
        + body(b"C", number(3), number(20, 4), number(9), b"N", number(500_300, 4))
        + body(b"E", number(99), number(20, 4), number(9))  # entered before the file begins
        + body(b"Q", number(1 << 33), b"TEST    ", number(500_300, 4), number(9), b"O"),
    )
    messages = read(path).messages
    assert messages[["kind", "direction", "size", "order_id", "price"]].tolist() == [
        (1, -1, 100, 1, 500_000),
        (3, -1, 0, 1, 500_000),
        (1, -1, 80, 2, 500_100),
        (3, -1, 0, 2, 500_100),
        (1, -1, 70, 3, 500_200),
        (4, -1, 10, 3, 500_200),
        (2, -1, 20, 3, 500_200),  # a cross: nobody met it in the book
        (6, -1, (1 << 32) - 1, -1, 500_300),
    ]


@pytest.mark.parametrize(
    ("content", "why"),
    [
        (DAY[:-5], "ends in the middle of a message"),
        (b"\0\0S" + bytes(60), "length prefix of its messages is 0"),
    ],
)
def test_a_day_file_that_cannot_be_read_is_refused(
    tmp_path: Path, content: bytes, why: str
) -> None:
    """The refusal has the reason."""
    with pytest.raises(SettingsError, match=why):
        read(written(tmp_path, "day", content), symbol="TEST")

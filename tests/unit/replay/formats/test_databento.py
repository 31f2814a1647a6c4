"""Databento's market-by-order files: the result of the same flow as LOBSTER has it."""

import struct
from pathlib import Path

import pytest

from oms.config import SettingsError
from oms.replay.formats import databento
from oms.replay.recording import read
from tests.unit.replay.recordings import RESULT, ROWS, result, written

MIDNIGHT_NS = 1_704_153_600 * 10**9  # 2024-01-02
HEADER = (
    "ts_recv,ts_event,rtype,publisher_id,instrument_id,action,side,price,size,channel_id,order_id,"
    "flags,ts_in_delta,sequence,symbol\n"
)
Event = tuple[int, str, str, int, int, int]  # time, action, side, price in 10^-4, size, order


def day() -> list[Event]:
    """ROWS as Databento records them: an execution is a trade, a fill and a cancel."""
    events: list[Event] = [(MIDNIGHT_NS, "R", "N", 0, 0, 0)]
    left = {}
    for row in ROWS:
        time_ns = MIDNIGHT_NS + round(float(row[0]) * 10**9)
        kind, order_id, size, price = (int(cell) for cell in row[1:5])
        side, other = ("B", "A") if row[5] == "1" else ("A", "B")
        if kind == 1:
            left[order_id] = size
        actions = {1: "A", 2: "C", 3: "C", 4: "TFC", 5: "T"}[kind]
        for action in actions:
            told = (other, 0) if action == "T" else (side, order_id)
            events.append((time_ns, action, told[0], price, size, told[1]))
    return events


NO_TIME, NO_PRICE = (1 << 64) - 1, (1 << 63) - 1
SNAPSHOT = 0x20


def with_snapshot(no_time: int) -> list[tuple[int, ...]]:
    """The day behind a snapshot whose orders are of the day before, and records of no effect."""
    _, *rest = day()
    before = MIDNIGHT_NS - 36_000 * 10**9
    return [
        (no_time, "R", "N", NO_PRICE, 0, 0),
        (before, "A", "B", 490_000, 10, 7, SNAPSHOT),
        (before + 10**9, "A", "A", 510_000, 10, 8, SNAPSHOT),
        *rest[:5],
        (rest[4][0], "N", "N", NO_PRICE, 0, 0),
        *rest[5:],
    ]


def dbn(events: list[Event], instruments: tuple[int, ...] = (5,), schema: int = 0) -> bytes:
    """These events in the binary form, DBN."""
    described = b"XNAS.ITCH".ljust(16, b"\0") + struct.pack("<H", schema) + bytes(82)
    records = [
        struct.pack(
            "<BBHIQQqIBBccQiI",
            14, 0xA0, 2, instruments[number % len(instruments)], time_ns, order_id,
            price if price == NO_PRICE else price * 100_000, size, *(flags or [0]), 0,
            action.encode(), side.encode(), time_ns, 0, number,
        )
        for number, (time_ns, action, side, price, size, order_id, *flags) in enumerate(events)
    ]  # fmt: skip
    return b"".join([b"DBN\x03", struct.pack("<I", len(described)), described, *records])


def as_csv(events: list[Event], *, is_pretty: bool, symbol: str = "TEST") -> str:
    """The lines that its library saves: numbers, or what people can read."""
    lines = []
    for time_ns, action, side, price, size, order_id, *flags in events:
        time, at = str(time_ns), str(price if price == NO_PRICE else price * 100_000)
        if is_pretty and time_ns in {0, NO_TIME}:
            time = at = ""
        elif is_pretty:
            since_ns = time_ns - MIDNIGHT_NS
            clock = f"{since_ns // 3600 // 10**9:02d}:{since_ns // 60 // 10**9 % 60:02d}"
            time = f"2024-01-02T{clock}:{since_ns / 10**9 % 60:012.9f}Z"
            at = f"{price / 10_000:.9f}" if 0 < price < NO_PRICE else ""
        flag = flags[0] if flags else 0
        cells = (time, time, 160, 2, 5, action, side, at, size, 0, order_id, flag, 0, 1, symbol)
        lines.append(",".join(str(cell) for cell in cells) + "\n")
    return "".join(lines)


@pytest.mark.parametrize("block", [3, 1 << 16])
@pytest.mark.parametrize(
    "content",
    [dbn(day()), HEADER + as_csv(day(), is_pretty=True), HEADER + as_csv(day(), is_pretty=False)],
    ids=["DBN", "pretty CSV", "CSV"],
)
def test_every_form_has_the_result_of_the_flow(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, content: str | bytes, block: int
) -> None:
    """A fill and its cancel are one execution, also when a block ends between them."""
    monkeypatch.setattr(databento, "BLOCK", block)
    recording = read(written(tmp_path, "xnas.mbo", content))
    assert result(recording) == RESULT
    assert recording.notes() == []


@pytest.mark.parametrize("no_time", [0, NO_TIME])
@pytest.mark.parametrize("form", ["DBN", "pretty CSV", "CSV"])
def test_what_has_no_price_or_an_old_time_holds_nothing_up(
    tmp_path: Path, form: str, no_time: int
) -> None:
    """A snapshot's two orders come with the first message of the day, at once."""
    events = with_snapshot(no_time)
    text = HEADER + as_csv(events, is_pretty=form == "pretty CSV")
    recording = read(written(tmp_path, "day", dbn(events) if form == "DBN" else text))
    messages, orders, *rest = RESULT
    assert result(recording) == (messages + 2, orders + 2, *rest)
    assert recording.messages["time_ns"][:3].tolist() == [34_200_100_000_000] * 3
    assert recording.notes() == []


def test_a_time_may_have_an_offset(tmp_path: Path) -> None:
    text = HEADER + as_csv(day()[1:], is_pretty=True).replace("Z,", "-05:00,")
    recording = read(written(tmp_path, "day.csv", text))
    assert recording.messages["time_ns"][0] == (34_200 + 5 * 3_600) * 10**9 + 10**8


def test_the_symbol_is_chosen_as_in_other_files(tmp_path: Path) -> None:
    """The orders of the other symbol are left out."""
    other = as_csv(day()[:5], is_pretty=True, symbol="OTHER")
    path = written(tmp_path, "two.csv", HEADER + other + as_csv(day(), is_pretty=True))
    assert result(read(path, symbol="TEST")) == RESULT
    with pytest.raises(SettingsError, match=r"OTHER, TEST\nhint: .*--symbol"):
        read(path)


def test_a_changed_order_keeps_its_place_only_if_it_shrinks(tmp_path: Path) -> None:
    """Otherwise it goes to the end of the queue, as on the exchange. A clear removes it."""
    start = MIDNIGHT_NS + 10**9
    events = [
        (start, "A", "B", 500_000, 100, 7),
        (start, "M", "B", 500_000, 60, 7),
        (start, "M", "B", 500_000, 90, 7),
        (start, "M", "B", 500_100, 90, 7),
        (start, "R", "N", 0, 0, 0),
        (start, "C", "B", 500_100, 90, 7),
    ]
    messages = read(written(tmp_path, "day.dbn", dbn(events))).messages
    assert messages[["kind", "size", "order_id", "price"]].tolist() == [
        (1, 100, 7, 500_000),
        (2, 40, 7, 500_000),
        (3, 60, 7, 500_000),
        (1, 90, 7, 500_000),
        (3, 90, 7, 500_000),
        (1, 90, 7, 500_100),
        (3, 90, 7, 500_100),
    ]


FINE = [(MIDNIGHT_NS, "A", "B", 1, 1, 1)]


@pytest.mark.parametrize(
    ("content", "why", "cure"),
    [
        (b"DBN\x03", "ends within its metadata", "download or copy the file again"),
        (b"DBN\x03\xff\0\0\0" + bytes(200), "is incomplete", "download or copy the file again"),
        (dbn(day(), schema=3), "is not `mbo`", "schema `mbo`"),
        (dbn(day(), instruments=(5, 6)), "symbols in the file are: 5, 6", "choose a symbol"),
        (dbn(day())[:-9], "is incomplete", "download or copy the file again"),
        (dbn(day())[:-55], "is incomplete", "download or copy the file again"),
        (dbn(day()) + b"\x0a\x12" + bytes(38), "records that are not orders", "to CSV"),
        (
            dbn(FINE).replace(struct.pack("<q", 100_000), struct.pack("<q", NO_PRICE)),
            "orders without a price",
            "",
        ),
        (HEADER + as_csv(FINE, is_pretty=True).replace(",A,", ",A,B,", 1), "line 2 has 16", ""),
        (
            HEADER + as_csv(FINE, is_pretty=True).replace("0.0001", "0.0001000001"),
            "column 8 (price) is",
            "",
        ),
        (
            HEADER + as_csv(FINE, is_pretty=True).replace("2024", "today"),
            "column 2 (ts_event) is",
            "",
        ),
        (HEADER, "the file has no messages", "use a LOBSTER"),
        ("Orders\v" + HEADER.removeprefix("ts_recv,"), "are missing: ts_event", "schema `mbo`"),
        (HEADER.replace("side", "way"), "columns are missing: side", "schema `mbo`"),
        (
            HEADER + as_csv(day(), is_pretty=True).replace(",TEST", ',"TEST', 1),
            "line 2 has a quo",
            "",
        ),
    ],
)
def test_what_is_not_understood_is_refused(
    tmp_path: Path, content: str | bytes, why: str, cure: str
) -> None:
    """The refusal has a remedy, where there is one."""
    with pytest.raises(SettingsError) as caught:
        read(written(tmp_path, "day", content))
    assert why in str(caught.value).splitlines()[1]
    assert cure in str(caught.value).splitlines()[2]

"""Several recordings in one day, with one account."""

import struct

import pytest

from oms.config import SettingsError
from oms.lab import Market
from oms.replay import conversions
from tests.unit.lab.small_days import BOOK, END, levels, lobster_file, until
from tests.unit.replay.formats import test_databento
from tests.unit.replay.recordings import itch_day, written

OTHER = "34205,1,1,50,200000,1\n34205,1,2,50,202500,-1\n34250,1,3,50,205000,-1\n"
OTHER += "34260,4,2,50,202500,-1\n34270,7,0,0,-1,-1\n"


def two_files(folder, **options):
    files = {"ONE": lobster_file(folder, BOOK + END), "TWO": lobster_file(folder, OTHER, "B")}
    return Market.day(files, **options)


def test_the_recordings_are_merged_by_time(tmp_path):
    """Both files use the same order ids."""
    day = two_files(tmp_path, tick={"TWO": "0.25"})
    assert [(one.symbol, one.tick) for one in day.instruments] == [("ONE", 100), ("TWO", 2500)]
    until(day, 4)
    assert levels(day, "TWO") == [[], []]
    until(day, 65)
    assert levels(day, "ONE") == [[(1000000, 100)], [(1001000, 100)]]
    assert levels(day, "TWO") == [[(200000, 50)], [(205000, 50)]]
    assert [one.reproduced for one in day.agreements] == [0, 1]


def test_one_account_holds_both_and_each_has_its_own_midpoint_and_halt(tmp_path):
    def strategy(client):
        client.sleep(10)
        client.enter("TWO", "BUY", 50, None)
        client.sleep(70)
        for symbol in ("ONE", "TWO"):
            client.enter(symbol, "SELL", 10, None)

    day = two_files(tmp_path)
    report = day.play(strategy)
    assert report.positions == {"ONE": -10, "TWO": 50}
    assert report.midpoints == {"ONE": 1000500, "TWO": 202500}
    assert (report.profit, report.rejected) == (-5_000, 1)
    assert report.different == pytest.approx(51 / 95, abs=0.01)
    assert "  TWO: position +50 at 20.25" in str(report)
    assert sorted(one.qty for one in day.account().positions) == [-10, 50]


def dbn_of_two():
    """Version 3 of the format, whose metadata maps each symbol to an instrument id."""
    events = [event for event in test_databento.day() for _ in range(2)]
    data = test_databento.dbn(events, instruments=(5, 6))
    fixed, records = bytearray(data[8:108]), data[108:]
    fixed[45:47] = struct.pack("<H", 71)
    mappings = [
        symbol.ljust(71, b"\0")
        + struct.pack("<III", 1, 20240102, 20240103)
        + number.ljust(71, b"\0")
        for symbol, number in ((b"ONE", b"5"), (b"TWO", b"6"))
    ]
    described = bytes(fixed) + bytes(16) + struct.pack("<I", 2) + b"".join(mappings)
    return b"DBN\x03" + struct.pack("<I", len(described)) + described + records


def csv_of_two():
    parts = (
        test_databento.as_csv(test_databento.day(), is_pretty=True, symbol=symbol)
        for symbol in ("ONE", "NOT", "TWO")
    )
    return test_databento.HEADER + "".join(parts)


@pytest.mark.parametrize("as_dict", [False, True])
@pytest.mark.parametrize(
    "content",
    [itch_day({"ONE": 1, "NOT": 2, "TWO": 3}), dbn_of_two(), csv_of_two()],
    ids=["ITCH", "DBN", "CSV"],
)
def test_a_file_is_read_once_for_all_symbols(tmp_path, monkeypatch, content, as_dict):
    path, opened, open_packed = written(tmp_path, "day", content), [], conversions.open_packed
    monkeypatch.setattr(
        conversions, "open_packed", lambda one: opened.append(one) or open_packed(one)
    )
    symbols = ["TWO", "ONE"]
    day = Market.day(dict.fromkeys(symbols, path)) if as_dict else Market.day(path, symbol=symbols)
    assert opened == [path]
    assert [(one.symbol, one.reproduced) for one in day.agreements] == [("TWO", 4), ("ONE", 4)]
    day.sleep(10)
    assert levels(day, "ONE") == levels(day, "TWO") == [[(500000, 40), (499900, 30)], []]
    with pytest.raises(SettingsError, match="no orders for NONE"):
        Market.day(path, symbol=["ONE", "NONE"])


def test_one_instrument_is_selected_from_a_dbn_file(tmp_path):
    path = written(tmp_path, "day", dbn_of_two())
    assert Market.day(path, symbol="TWO").agreements[0].reproduced == 4
    with pytest.raises(SettingsError, match="symbols in the file are: ONE, TWO"):
        Market.day(path)


def test_recordings_of_different_days_are_refused(tmp_path):
    files = {
        "ONE": lobster_file(tmp_path, BOOK),
        "TWO": lobster_file(tmp_path, BOOK, date="2024-01-03"),
    }
    with pytest.raises(SettingsError, match="different days"):
        Market.day(files)

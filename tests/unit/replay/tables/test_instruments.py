"""The rows of two instruments never become one book, in any format of a table."""

import io
import struct

import pandas as pd
import pytest

from oms.config import SettingsError
from oms.replay.recording import read
from oms.replay.tables import csv_source
from oms.replay.tables.instruments import IDENTIFIERS
from tests.unit.replay.formats.test_databento import day, dbn
from tests.unit.replay.recordings import written
from tests.unit.replay.tables.test_table_sources import FORMATS, mbo_frame, outcome, read_files

FORMS = ["LOBSTER with a header", "mbo", "mbp-10", "Tardis", "orders"]


@pytest.fixture(params=[1, 1 << 20], ids=["a block for each line", "one block"])
def _blocks(request, monkeypatch):
    monkeypatch.setattr(csv_source, "BLOCK_CHARACTERS", request.param)


def files_of(form, *identities):
    """The first rows of each file, once for each dictionary of identifying columns."""
    files = {}
    for name, text in FORMATS[form].items():
        rows = pd.read_csv(io.StringIO(text), dtype=str, nrows=12)
        rows = rows.drop(columns=list(IDENTIFIERS), errors="ignore")
        rows = rows[rows["action"] != "R"] if "action" in rows else rows
        files[name] = pd.concat([rows.assign(**one) for one in identities]).to_csv(index=False)
    return files


@pytest.mark.usefixtures("_blocks")
@pytest.mark.parametrize("column", ["symbol", "ticker", "instrument_id"])
@pytest.mark.parametrize("form", FORMS)
def test_one_instrument_is_chosen_or_all_are_listed(tmp_path, form, column):
    expected = read_files(tmp_path, files_of(form, {})).messages.tolist()
    files = files_of(form, {column: 7}, {column: 9})
    for symbol in ("7", "9"):
        found = read_files(tmp_path, files, symbol=symbol)
        assert (found.symbol, found.messages.tolist()) == (symbol, expected)
    for symbol in (None, "8", "AAPL"):
        with pytest.raises(SettingsError, match="the symbols in the file are: 7, 9"):
            read_files(tmp_path, files, symbol=symbol)


@pytest.mark.usefixtures("_blocks")
@pytest.mark.parametrize("column", ["instrument_id", "publisher_id", "publisher", "exchange"])
@pytest.mark.parametrize("form", FORMS)
def test_one_symbol_with_two_books_is_refused(tmp_path, form, column):
    files = files_of(form, {"symbol": "A", column: 7}, {"symbol": "A", column: 9})
    assert f"'7', '9'; the column {column} changes in line" in outcome(tmp_path, files)


@pytest.mark.parametrize(
    ("identities", "symbol"),
    [
        ([{"symbol": "ES.FUT", "instrument_id": number} for number in (7, 9)], "9"),
        ([{"symbol": "", "instrument_id": number} for number in (7, 9)], "9"),
        ([{"symbol": "A", "exchange": "x"}, {"symbol": "B", "exchange": "y"}], "B"),
        ([{"instrument_id": 7}], "AAPL"),
        ([{"instrument_id": 7}], "7203"),
    ],
)
@pytest.mark.parametrize("form", FORMS)
def test_an_unambiguous_choice_is_read(tmp_path, form, identities, symbol):
    expected = read_files(tmp_path, files_of(form, {})).messages.tolist()
    found = read_files(tmp_path, files_of(form, *identities), symbol=symbol)
    assert found.messages.tolist() == expected


@pytest.mark.parametrize("column", ["symbol", "instrument_id", "publisher_id", "exchange"])
def test_the_trades_of_another_instrument_are_refused(tmp_path, column):
    files = files_of("Tardis", {column: 7}) | {"trades": files_of("Tardis", {column: 9})["trades"]}
    why = f"the {column} of the levels is 7, and that of the trades is 9"
    assert why in outcome(tmp_path, files)


def test_a_dbn_file_with_two_publishers_is_refused(tmp_path):
    first, second = (struct.pack("<BBH", 14, 0xA0, publisher) for publisher in (2, 3))
    with pytest.raises(SettingsError, match="2 publishers: '2', '3'"):
        read(written(tmp_path, "day.dbn", dbn(day()).replace(first, second, 4)))


def test_a_symbol_may_get_another_id_where_its_book_is_cleared():
    first = mbo_frame(day(), is_pretty=True)
    second = first.assign(ts_event=first["ts_event"] + pd.Timedelta(days=1))
    renumbered = read(pd.concat([first, second.assign(instrument_id=6)]))
    assert renumbered.messages.tolist() == read(pd.concat([first, second])).messages.tolist()

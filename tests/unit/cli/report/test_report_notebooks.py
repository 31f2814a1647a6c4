"""Rows for notebooks: Parquet loses no digit, and a LOBSTER pair is the day as it was."""

import csv
import io
import sys
from datetime import date
from decimal import Decimal
from pathlib import Path

import pytest
from pyarrow import parquet
from typer.testing import CliRunner

from oms.cli.main import app
from oms.cli.report.output import FORMS, output
from oms.config import SettingsError
from oms.lab import Market
from oms.replay import recording
from oms.replay.lobster import Kind
from oms.venue.history.contract_values import CONTRACT_DECIMALS
from oms.venue.history.reading.cells import Holds
from oms.venue.history.reading.reports import Report
from oms.venue.history.safe_text import inert

NONE = 9_999_999_999


def report(*words: str | Path) -> None:
    done = CliRunner().invoke(app, ["report", *map(str, words)], catch_exceptions=False)
    assert done.exit_code == 0, done.output


@pytest.fixture(scope="module")
def log(tmp_path_factory: pytest.TempPathFactory) -> Path:
    """Two bids are filled, one is canceled, and an offer stays."""
    market = Market()
    client = market.client()
    for price in ("107.00", "107.10", "106.90"):
        last = client.enter("ALDER", "BUY", 10, price)
    client.enter("ALDER", "SELL", 15, "107.00").outcome()
    client.cancel(last, 0)
    client.enter("ALDER", "SELL", 7, "108.00").outcome()
    path = tmp_path_factory.mktemp("log") / "venue.log"
    market.save(path)
    return path


def test_parquet_has_the_rows_of_csv_in_their_own_types(log: Path, tmp_path: Path) -> None:
    """Exact decimals, times to the nanosecond, dates; what does not apply is null."""
    for name in ("orders.parquet", "orders.csv"):
        report("orders", "--file", log, "--store", tmp_path, "--out", tmp_path / name)
    table = parquet.read_table(tmp_path / "orders.parquet")
    kinds = {field.name: str(field.type) for field in table.schema}
    assert (kinds["price"], kinds["entered"], kinds["trading_date"]) == (
        "decimal128(19, 4)", "timestamp[ns, tz=UTC]", "date32[day]",
    )  # fmt: skip
    with (tmp_path / "orders.csv").open(encoding="utf-8") as file:
        rows = list(csv.DictReader(file))
    assert table.num_rows == len(rows) == 5
    assert table["average_price"].to_pylist()[2] is None
    for name in ("price", "filled", "value"):
        assert table[name].to_pylist() == [Decimal(row[name]) for row in rows]
    assert [one.value % 10**9 for one in table["entered"]] == [
        int(row["entered"][20:29]) for row in rows
    ]
    assert [str(one) for one in table["trading_date"].to_pylist()] == [
        row["trading_date"] for row in rows
    ]


def test_both_formats_keep_odd_values_among_more_than_a_cache_holds(tmp_path: Path) -> None:
    odd = [None, "", 'a"b', "a,b", "=1", "a\nb\r", "\0", "é€😀", " x "]
    amounts = [None, 0, -1, 2**63 - 1, -(2**63), 2**63, -(2**100)]
    rows = [
        (odd[n % 9] if n % 2 else f"id{n}", amounts[n % 7] if n % 3 else n, n or None, day)
        for n, day in enumerate([19691231, None, 20261222, 7] * 2_500)
    ]
    kinds = {"text": Holds.TEXT, "amount": Holds.AMOUNT, "number": Holds.NUMBER, "day": Holds.DATE}
    asked = Report(kinds, "", scaled_decimals=(0, CONTRACT_DECIMALS, 0, 0))
    for form in ("csv", "parquet"):
        with output(tmp_path / form) as file:
            FORMS[form](file, asked, iter(rows))
    dates = {19691231: date(1969, 12, 31), 20261222: date(2026, 12, 22)}
    expected, stored = io.StringIO(), []
    writer = csv.writer(expected, lineterminator="\n")
    writer.writerow(kinds)
    for text, units, number, day in rows:
        amount = None if units is None else Decimal(f"{units}e-{CONTRACT_DECIMALS}")
        shown = amount if amount is None else f"{amount:f}".rstrip("0").removesuffix(".")
        day_text = "0-00-07" if day == 7 else dates.get(day)
        writer.writerow((text and inert(text), shown, number, day_text))
        stored.append(dict(zip(kinds, (text, amount, number, dates.get(day)), strict=True)))
    assert (tmp_path / "csv").read_bytes().decode().split("\n") == expected.getvalue().split("\n")
    assert parquet.read_table(tmp_path / "parquet").to_pylist() == stored


def test_without_pyarrow_the_extra_is_named(
    log: Path, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setitem(sys.modules, "pyarrow", None)
    with pytest.raises(SettingsError, match="requires pyarrow") as refusal:
        report("fills", "--file", log, "--store", tmp_path, "--out", tmp_path / "day.parquet")
    assert "pip install pyarrow" in str(refusal.value)
    assert not list(tmp_path.glob("day*"))


def test_a_lobster_pair_is_the_day(log: Path, tmp_path: Path) -> None:
    """Its messages are those of the ITCH file; beside each stands the book that it leaves."""
    report("itch", "--file", log, "--out", tmp_path / "day.itch")
    report(
        "lobster", "--symbol", "ALDER", "--levels", "2", "--file", log, "--out", tmp_path / "alder"
    )
    day = recording.read(tmp_path / "day.itch", symbol="ALDER").messages
    messages = recording.read(tmp_path / "alder_message.csv").messages
    assert messages["kind"].tolist() == [1, 1, 1, 4, 4, 3, 1]
    for name in ("time_ns", "kind", "direction", "order_id", "price"):
        assert messages[name].tolist() == day[name].tolist()
    assert messages["size"][messages["kind"] == Kind.DELETE].tolist() == [10]
    with (tmp_path / "alder_orderbook.csv").open(encoding="utf-8") as file:
        books = [[int(cell) for cell in row] for row in csv.reader(file)]
    assert books[0] == [NONE, 0, 1_070_000, 10, NONE, 0, -NONE, 0]
    assert books[2] == [NONE, 0, 1_071_000, 10, NONE, 0, 1_070_000, 10]
    assert books[-1] == [1_080_000, 7, 1_070_000, 5, NONE, 0, -NONE, 0]

"""Rows for notebooks: Parquet loses no digit, and a LOBSTER pair is the day as it was."""

import csv
import sys
from decimal import Decimal
from pathlib import Path

import pytest
from pyarrow import parquet
from typer.testing import CliRunner

from oms.cli.main import app
from oms.config import SettingsError
from oms.lab import Market
from oms.replay import recording
from oms.replay.lobster import Kind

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

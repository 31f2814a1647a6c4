"""The export of a log file to Parquet has exactly the rows that the reporting database gives."""

import random
from contextlib import closing

import pyarrow.parquet as pq
import pytest
from typer.testing import CliRunner

from oms._core.engine import Engine
from oms.bounds import BATCH_HEADER_BYTES
from oms.cli.main import app
from oms.config import SettingsError
from oms.history.export import pieces, reading
from oms.history.log_files import numbered
from oms.history.safe_text import date_text
from oms.history.store import FILE, Store
from oms.messages.enums import CommandKind
from oms.messages.record_fields import is_batch
from tests.properties.test_history import random_log
from tests.support.seeds import seed_of_this_run

NAMES = ("fills", "trades", "orders")
ALL_DAYS = ("--to", "2999-12-31")
TRIES = 4


def report(*words):
    done = CliRunner().invoke(app, ["report", *map(str, words)], catch_exceptions=False)
    assert done.exit_code == 0, done.output
    return done


def compare(log, *filters):
    """Assert that both ways give the same three reports, and return the number of their rows."""
    counts = []
    for name in NAMES:
        direct, stored = log.with_name("direct.parquet"), log.with_name("stored.parquet")
        report(name, "--file", log, "--out", direct, *filters)
        report(name, "--file", log, "--out", stored, "--store", log.with_name("store"), *filters)
        found, expected = pq.read_table(direct), pq.read_table(stored)
        assert found.schema == expected.schema
        if not found.equals(expected):
            for row, other in zip(as_texts(found), as_texts(expected), strict=False):
                assert row == other, (name, filters)
            pytest.fail(f"{name} {filters}: {len(found)} rows instead of {len(expected)}")
        counts.append(len(found))
        direct.unlink()
        stored.unlink()
    return counts


def as_texts(table):
    columns = [column.cast("string").to_pylist() for column in table.columns]
    return [dict(zip(table.column_names, row, strict=True)) for row in zip(*columns, strict=True)]


def use_small_pieces(monkeypatch, piece_bytes, block_keys):
    """Make orders span pieces and blocks, as they do in a long log."""
    monkeypatch.setattr(pieces, "PIECE_BYTES", piece_bytes)
    monkeypatch.setattr(reading, "BYTES_PER_LIVE_ORDER", 0)
    monkeypatch.setattr(reading, "BLOCK_EVENTS", block_keys * 8)
    monkeypatch.setattr(reading, "BLOCK_TRADES", block_keys)


def exportable_log(seed):
    """A random log without the malformed entries, and those before the venue's creation."""
    entries = [numbered(0, entry) for entry in random_log(seed) if is_batch(entry)]
    engine = Engine()
    for log_index, entry in enumerate(entries, 1):
        engine.apply(log_index, entry)
        if engine.event_seq and entry[BATCH_HEADER_BYTES] == CommandKind.GENESIS:
            return entries[log_index - 1 :]
    raise AssertionError("the log creates no venue")


def check_random_log(seed, folder, monkeypatch):
    entries, dice, log = exportable_log(seed), random.Random(f"{seed} export"), folder / "log.raw"
    while True:
        log.write_bytes(b"".join(entries))
        try:
            report("rebuild", "--file", log, "--store", folder / "store")
            break
        except SettingsError as error:  # The generator also goes to the bounds of numbers.
            if "exceeds 2^63" not in str(error):
                raise
            entries = entries[: -len(entries) // 4]
    with closing(Store(folder / "store" / FILE, is_read_only=True)) as store:
        choices = store.db.execute(
            "SELECT DISTINCT account, symbol, trading_date FROM orders"
            " JOIN accounts USING (account_id) JOIN instruments USING (instrument_id)"
            " WHERE trading_date BETWEEN 19700101 AND 29991231"
        ).fetchall()
    compare(log)
    use_small_pieces(monkeypatch, dice.choice((2_000, 10_000, 50_000)), dice.choice((16, 200)))
    compare(log, *ALL_DAYS)
    if choices:
        account, symbol, date = dice.choice(choices)
        days = dice.choice(("--date", "--from", "--to")), date_text(date)
        names = dice.sample([("--account", account), ("--symbol", symbol)], dice.randint(1, 2))
        compare(log, *days, *(word for option in names for word in option))


@pytest.mark.parametrize("number", range(TRIES))
def test_random_logs(number, tmp_path, monkeypatch):
    print(f"QUORATE_SEED={seed_of_this_run()} number {number}")
    check_random_log(f"{seed_of_this_run()}.{number}", tmp_path, monkeypatch)

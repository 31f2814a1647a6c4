"""The export of a log file to Parquet has exactly the rows that the reporting database gives."""

import datetime as dt
import random
from contextlib import closing

import pyarrow.parquet as pq
import pytest
from typer.testing import CliRunner

from oms.bounds import BATCH_HEADER_BYTES, COMMAND_BYTES
from oms.cli.main import app
from oms.config import SettingsError
from oms.lab import Market
from oms.messages.enums import CommandKind, Phase
from oms.messages.record_fields import is_batch
from oms.messages.records import BATCH_HEADER
from oms.reference.engine import Engine
from oms.venue.history.export import pieces, reading
from oms.venue.history.export.general import GeneralOrders
from oms.venue.history.log_files import numbered
from oms.venue.history.safe_text import date_text
from oms.venue.history.store import FILE, Store
from tests.properties.generator import Generator
from tests.properties.steps import pack
from tests.support import lab_program
from tests.support.seeds import seed_of_this_run
from tests.unit.lab.strategy_days import lobster_file, random_flow
from tests.unit.venue.history.days_by_hand import BUY, SELL, DaysByHand

NAMES = ("fills", "trades", "orders")
ALL_DAYS = ("--to", "2999-12-31")
TRIES = 3
LOG_BYTES = 300_000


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
    """A random log without the malformed entries, and the commands before the venue's creation."""
    generator, oracle, entries, size = Generator(random.Random(seed)), Engine(), [], 0
    while size < LOG_BYTES:
        entry = pack(generator.next_step(oracle._venue), oracle._venue)
        oracle.apply(oracle.applied_index + 1, entry)
        size += len(entry)
        if is_batch(entry):
            entries.append(numbered(0, entry))
    while CommandKind.GENESIS not in (kinds := entries[0][BATCH_HEADER_BYTES::COMMAND_BYTES]):
        del entries[0]
    skipped, header = kinds.index(CommandKind.GENESIS), [*BATCH_HEADER.unpack_from(entries[0])]
    header[2] -= skipped
    commands = entries[0][BATCH_HEADER_BYTES + skipped * COMMAND_BYTES :]
    return [BATCH_HEADER.pack(*header) + commands, *entries[1:]]


def is_calendar_day(date):
    """The generator also starts days such as 20260134, which the options reject."""
    try:
        dt.date.fromisoformat(str(date))
    except ValueError:
        return False
    return True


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
    choices = [choice for choice in choices if is_calendar_day(choice[2])]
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


@pytest.mark.slow
@pytest.mark.parametrize("number", range(TRIES, 100))
def test_many_random_logs(number, tmp_path, monkeypatch):
    test_random_logs(number, tmp_path, monkeypatch)


@pytest.fixture
def general_events(monkeypatch):
    """The places of the events that the export passes to the general code."""
    places, apply = [], GeneralOrders.apply

    def counting(self, piece, earlier, events, busts):
        events = list(events)
        places.extend(events)
        return apply(self, piece, earlier, events, busts)

    monkeypatch.setattr(GeneralOrders, "apply", counting)
    return places


def test_the_demo_and_a_backtest_take_the_fast_path(tmp_path, monkeypatch, general_events):
    demo, backtest = tmp_path / "demo" / "day.log", tmp_path / "backtest" / "day.log"
    for log in (demo, backtest):
        log.parent.mkdir()
    market = Market(robots=100)
    market.sleep(5)
    market.save(demo)
    day = Market.day(lobster_file(tmp_path, random_flow(5)))
    client, symbol = day.client(), day.config.instruments[0].symbol
    client.enter(symbol, "BUY", 10, None).wait()
    day.run(3_600)
    day.save(backtest)
    use_small_pieces(monkeypatch, 20_000, 100)
    for log in (demo, backtest):
        assert min(compare(log)) > 10
    assert general_events == []


def test_a_program_with_replaces_and_rejections(tmp_path, monkeypatch, general_events):
    print(f"QUORATE_SEED={seed_of_this_run()}")
    market = Market()
    lab_program.play(market.client, market.config, seed_of_this_run(), 300)
    market.save(tmp_path / "day.log")
    use_small_pieces(monkeypatch, 5_000, 16)
    assert compare(tmp_path / "day.log")[-1] > 100
    assert general_events


@pytest.mark.parametrize("piece_bytes", [1, 1 << 20])
def test_later_events_change_earlier_rows(tmp_path, monkeypatch, piece_bytes):
    """A replace, a bust and a split each change rows that an earlier piece has made."""
    days = DaysByHand("2026-03-02 14:00:00")
    ref = days.order("NRTH", BUY, 19, "10.00", name="caf\xe9")
    days.order("STH", SELL, 15, "10.00")
    days.replace("NRTH", ref, 19, "10.01")
    days.order("STH", SELL, 4, "10.01")
    days.bust(1)
    days.cancel("NRTH", days.order("NRTH", BUY, 30, "9.00"), 20)
    days.set_phase(Phase.HALTED)
    days.split(2, 1)
    log = days.write(tmp_path / "day.log")
    use_small_pieces(monkeypatch, piece_bytes, 1)
    assert compare(log) == [4, 2, 4]
    report("orders", "--file", log, "--out", tmp_path / "orders.parquet")
    orders = pq.read_table(tmp_path / "orders.parquet", columns=["busted", "canceled", "open"])
    assert orders.to_pydict() == {
        "busted": [15, 15, 0, 0],
        "canceled": [0, 0, 0, 20],
        "open": [0, 0, 0, 40],
    }


def test_errors_and_empty_reports(tmp_path):
    days = DaysByHand("2026-03-02 14:00:00")
    days.order("NRTH", BUY, 19, "10.00")
    log, out = days.write(tmp_path / "day.log"), tmp_path / "out.parquet"
    assert compare(log, "--date", "2026-03-03") == [0, 0, 0]
    with pytest.raises(SettingsError, match="there is no account 'NORTH'"):
        report("fills", "--file", log, "--out", out, "--account", "NORTH")
    whole = log.read_bytes()
    log.write_bytes(whole[:-1])
    with pytest.raises(SettingsError, match="ends in the middle of entry"):
        report("fills", "--file", log, "--out", out)
    assert {path.name for path in tmp_path.iterdir()} == {"day.log", "store"}
    log.write_bytes(whole)
    assert report("fills", "--file", log, "--out", out).stderr == "fills: no rows for 2026-03-02\n"
    with pytest.raises(SettingsError, match="already exists"):
        report("fills", "--file", log, "--out", out)


def test_the_average_price_of_a_very_large_order_is_exact(tmp_path):
    """Its value times 20,000 exceeds 2^63, where SQLite changes to floating point."""
    days = DaysByHand("2026-03-02 14:00:00")
    days.order("NRTH", BUY, 3, "10.00")
    days.order("STH", SELL, 3, "10.00")
    report("rebuild", "--file", days.write(tmp_path / "day.log"), "--store", tmp_path)
    with closing(Store(tmp_path / FILE)) as store:
        store.db.execute("UPDATE order_rows SET value_e4 = ?", (2 * 10**17,))
    lines = report("orders", "--store", tmp_path, "--format", "json").stdout
    assert lines.count('"average_price":"6666666666666.6667"') == 2

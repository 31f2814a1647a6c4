"""Dividends, delistings and repeated keys in the reporting database and its reports."""

import json
from contextlib import closing
from decimal import Decimal

import pyarrow.parquet as pq
import pytest

from oms.messages import admin_commands as ac
from oms.messages import commands as c
from oms.messages.enums import OUCH_POLICY, OrdType, Phase, Side, TimeInForce
from oms.messages.packing import pack_batch
from oms.venue.history import splits
from oms.venue.history.queries import corporate_actions
from oms.venue.history.reading import pages, reports
from oms.venue.history.store import FILE, Store
from oms.venue.history.writing.following import follow, open_projector
from tests.support.older_rules import begin_with_rules
from tests.support.oms_command import oms_here
from tests.unit.venue.history.days_by_hand import BUY, SELL, DaysByHand, told
from tests.unit.venue.history.test_checks import broken, planted

ALDER, NRTH, STH, FEE = 1, 1, 2, 4
PAID = "each dividend and delisting pays the position times the amount per share"
LARGE_KEY = 2**64 - 1
HALT = ac.SetPhase, ALDER, Phase.HALTED


@pytest.fixture
def days():
    return DaysByHand("2026-03-02T09:00:00")


def update(folder, days, **options):
    """Continue the database in a new projector, as after a restart, and check it."""
    folder.mkdir(exist_ok=True)
    with closing(Store(folder / FILE)) as store:
        follow(open_projector(store, "1", days.read, **options), days.read, lambda _: None)
        assert broken(store) == []
        return told(store.db)


def oms(*words):
    done = oms_here("report", *map(str, words), environment={})
    assert done.returncode == 0, done.stdout + done.stderr
    return done.stdout


def report(folder, names, *words):
    rows = map(json.loads, oms(*words, "--store", folder, "--format", "json").splitlines())
    return [tuple(row[name] for name in names.split()) for row in rows]


def payments(folder, account):
    names = "what symbol quantity position per_share amount posting_key"
    rows = report(folder, names, "statement", "--account", account)
    return [row for row in rows if row[0] in {"DIVIDEND", "DELISTING"}]


def test_long_and_short_positions_are_paid_once_across_restarts(tmp_path, days):
    days.administer(
        (ac.DepositShares, STH, ALDER, -10_000), (ac.SetLimits, STH, 999, 1 << 40, 999, 999)
    )
    days.order("NRTH", BUY, 30, "10.00")
    days.order("STH", Side.SELL_SHORT, 30, "10.00")
    dividend, delisting = (ac.PayDividend, ALDER, 485_001, 17), (ac.Delist, ALDER, 11_000_000, 18)
    for command in (dividend, HALT, dividend, dividend, delisting, delisting):
        days.administer(command)
        update(tmp_path, days)
    assert payments(tmp_path, "NRTH") == [
        ("DIVIDEND", "ALDER", "0", "10030", "0.485001", "4864.56", "17"),
        ("DELISTING", "ALDER", "-10030", "0", "11", "110330", "18"),
    ]
    assert payments(tmp_path, "STH") == [
        ("DIVIDEND", "ALDER", "0", "-30", "0.485001", "-14.55", "17"),
        ("DELISTING", "ALDER", "30", "0", "11", "-330", "18"),
    ]
    assert payments(tmp_path, "FEE") == []
    statement = report(tmp_path, "what symbol realised", "statement", "--account", "STH")
    assert ("POSITION", "ALDER", "-44.55") in statement
    paying = "pay a dividend: instrument ALDER, amount per share 0.485001, key 17"
    closing_out = "delist an instrument: instrument ALDER, price per share 11, key 18"
    commands = report(tmp_path, "description result", "admin")
    assert commands[-6] == (paying, "NOT_IN_PHASE")
    assert commands[-4:] == [
        (paying, "APPLIED"),
        (f"{paying} (repeated, without effect)", "APPLIED"),
        (closing_out, "APPLIED"),
        (f"{closing_out} (repeated, without effect)", "APPLIED"),
    ]
    assert PAID in oms("check", "--store", tmp_path)
    oms("statement", "--account", "STH", "--store", tmp_path, "--out", tmp_path / "a.parquet")
    stored = pq.read_table(tmp_path / "a.parquet", columns=["per_share", "amount"]).to_pylist()
    assert {"per_share": Decimal("0.485001"), "amount": Decimal("-14.55")} in stored


def test_a_repeated_split_converts_nothing(tmp_path, days):
    days.order("NRTH", BUY, 10, "9.90")
    split = ac.SplitShares, ALDER, 2, 1, LARGE_KEY
    days.administer(HALT, split, split)
    days.administer(split)
    update(tmp_path, days)
    assert report(tmp_path, "reason", "order", 1) == [("",), ("SPLIT",)]
    with closing(Store(tmp_path / FILE)) as store:
        assert len(store.db.execute(splits._RATIOS).fetchall()) == 1
        assert len(store.db.execute(corporate_actions._SPLITS, (ALDER,)).fetchall()) == 1


def test_trades_a_split_and_several_payments_in_one_entry(tmp_path, days):
    def order(account_id, side):
        return c.NewOrder(
            *days._sign(account_id + 1), OUCH_POLICY, 1, account_id, ALDER, side, OrdType.LIMIT,
            TimeInForce.DAY, 7, 10_0000, b"", b"", *b"YANN",
        )  # fmt: skip

    commands = (
        HALT,
        (ac.DepositShares, FEE, ALDER, 3),
        (ac.PayDividend, ALDER, 1, LARGE_KEY),
        (ac.SplitShares, ALDER, 1, 2),
        (ac.PayDividend, ALDER, 2_000_000, LARGE_KEY - 1),
        (ac.Delist, ALDER, 0, 5),
    )
    entry = [order(NRTH, BUY), order(STH, SELL)]
    entry += [kind(*days._sign(1), *fields) for kind, *fields in commands]
    days.entries.append(pack_batch(days._time_ns + 1, entry))
    assert update(tmp_path, days) == update(tmp_path / "general", days, has_fast_path=False)
    assert payments(tmp_path, "NRTH") == [
        ("DIVIDEND", "ALDER", "0", "10007", "0.000001", "0.01", str(LARGE_KEY)),
        ("DIVIDEND", "ALDER", "0", "5003", "2", "10006", str(LARGE_KEY - 1)),
        ("DELISTING", "ALDER", "-5003", "0", "0", "0", "5"),
    ]
    assert [row[3:6] for row in payments(tmp_path, "FEE")] == [
        ("3", "0.000001", "0"),
        ("1", "2", "2"),
        ("0", "0", "0"),
    ]
    with closing(Store(tmp_path / FILE)) as store:
        wanted, found, after = reports.Selection(1, reports.LAST_DAY, NRTH), [], ()
        while after is not None:
            page = pages.Page(store.db, reports.STATEMENT, wanted, after, 1)
            found += page
            after = page.next
        assert found == list(reports.rows(store.db, reports.STATEMENT, wanted))
        for fault in (
            "UPDATE admin SET fields = json_set(fields, '$.amount', 3) WHERE command LIKE 'PAY%'",
            "DELETE FROM admin WHERE command = 'PAY_DIVIDEND'",
            "DELETE FROM move_rows WHERE what = 'DIVIDEND' AND instrument_id",
        ):
            assert planted(store, fault) == [PAID], fault


def test_orders_have_the_lowered_prices_in_the_database_and_in_a_file_export(tmp_path, days):
    days.order("NRTH", BUY, 100, "9.90")
    days.order("STH", SELL, 40, "9.90")
    days.order("EAST", SELL, 5, "11.00")
    days.order("EAST", BUY, 5, "0.40")
    days.say(
        c.NewOrder(
            *days._sign(STH + 1), OUCH_POLICY, 99, STH, ALDER, SELL, OrdType.STOP_LIMIT,
            TimeInForce.DAY, 7, 9_4000, b"", b"", *b"YANN", stop_price=9_5000,
        )
    )  # fmt: skip
    days.administer(HALT, (ac.PayDividend, ALDER, 485_000, 1))
    assert update(tmp_path, days) == update(tmp_path / "general", days, has_fast_path=False)
    assert report(tmp_path, "price stop_price open reason", "orders") == [
        ("9.41", None, "60", ""),
        ("9.9", None, "0", ""),
        ("11", None, "5", ""),
        ("0.4", None, "0", "DIVIDEND"),
        ("8.91", "9.01", "7", ""),
    ]
    assert report(tmp_path, "what reason price", "order", 1) == [
        ("ACCEPTED", "", "9.9"),
        ("EXECUTED", "", "9.9"),
        ("RESTATED", "DIVIDEND", "9.41"),
    ]
    days.administer((ac.Delist, ALDER, 0, 2))
    update(tmp_path, days)
    assert report(tmp_path, "price reason", "orders")[0] == ("9.41", "DELISTED")
    oms("orders", "--file", days.write(tmp_path / "log"), "--out", tmp_path / "direct.parquet")
    oms("orders", "--store", tmp_path, "--out", tmp_path / "stored.parquet")
    assert pq.read_table(tmp_path / "direct.parquet") == pq.read_table(tmp_path / "stored.parquet")


@pytest.mark.parametrize("is_restarted", [False, True])
def test_repeated_keys_before_and_after_rule_version_11(tmp_path, monkeypatch, is_restarted):
    begin_with_rules(monkeypatch, 10)
    days, deposit = DaysByHand("2026-03-02T09:00:00"), (ac.DepositCash, FEE, 1_0000, 7)
    for entry in (
        [deposit],
        [deposit],
        [deposit, (ac.SetRules, 11), deposit, (ac.ForgetNames, 0, 1), deposit],
        [deposit],
        [(ac.ForgetNames, 0, 1), deposit],
    ):
        days.administer(*entry)
        if is_restarted:
            update(tmp_path, days)
    update(tmp_path, days)
    rows = report(tmp_path, "posting_key balance", "statement", "--account", "FEE")
    assert [balance for key, balance in rows if key] == ["101", "102", "103"]


def test_a_new_venue_forgets_its_keys_at_a_reset(tmp_path, days):
    deposit = ac.DepositCash, FEE, 1_0000, 7
    days.administer(deposit, deposit, (ac.ForgetNames, 0, 1), deposit)
    update(tmp_path, days)
    assert ("CLOSING", "102") in report(tmp_path, "what balance", "statement", "--account", "FEE")


def test_the_history_of_a_stop_order_has_each_new_stop_price(tmp_path, days):
    days.order("NRTH", BUY, 10, "9.90")
    days.say(
        c.NewOrder(
            *days._sign(STH + 1), OUCH_POLICY, 99, STH, ALDER, SELL, OrdType.STOP_LIMIT,
            TimeInForce.DAY, 7, 9_4000, b"stop", b"", *b"YANN", stop_price=9_5000,
        )
    )  # fmt: skip
    days.administer(HALT, (ac.PayDividend, ALDER, 500_000, 1), (ac.SplitShares, ALDER, 2, 1))
    assert update(tmp_path, days) == update(tmp_path / "general", days, has_fast_path=False)
    rows = report(tmp_path, "reason explanation", "order", "stop")
    assert [(reason, text.partition(",")[0]) for reason, text in rows] == [
        ("", "stop price 9.5"),
        ("DIVIDEND", "stop price 9"),
        ("SPLIT", "stop price 4.5"),
    ]
    assert report(tmp_path, "explanation", "order", 1) == [("",)] * 3

"""Freqtrade, unchanged, is stopped out by a scripted crash, and its loss is the venue's."""

import contextlib
import csv
import sqlite3
import subprocess
import time
from decimal import Decimal

import pytest

from oms.local import LocalVenue
from oms.runtime.children import module_command
from tests.support import bot_peers

pytestmark = [pytest.mark.integration, pytest.mark.slow, pytest.mark.timeout(900)]

FILES = bot_peers.PEERS / "freqtrade"


def oms(*words):
    return subprocess.check_output([*module_command("oms.cli.main"), *words], text=True)


def closed_trades(file):
    """Wait until Freqtrade has stored a closed trade, which can be after it has logged the fill."""
    query = "SELECT exit_reason, close_profit, close_profit_abs FROM trades WHERE NOT is_open"
    with contextlib.closing(sqlite3.connect(file)) as database:
        while not (rows := database.execute(query).fetchall()):
            time.sleep(0.1)
    return rows


@pytest.fixture(scope="module")
def python(tmp_path_factory):
    directory = bot_peers.installation_directory(tmp_path_factory)
    return bot_peers.python_with("freqtrade", directory, "sdnotify")


@pytest.fixture
def venue(tmp_path):
    oms("up", "--sample", "coins", "--past", "1", "--data", tmp_path / "venue")
    with LocalVenue.open(tmp_path / "venue") as running:
        yield running


def test_a_crash_triggers_the_stop_loss_on_the_exchange(python, venue, venue_bot, tmp_path):
    options = ["--config", FILES / "config.json", "--userdir", tmp_path, "--no-color"]
    options += ["--strategy", "BuyOnce", "--strategy-path", FILES]
    command = [python, "-B", "-m", "freqtrade", "trade", *options]
    bot = venue_bot(*command, user="BOT", cwd=tmp_path, share=[tmp_path])
    bot.wait_for("stoploss limit order added for BTC/USDT", timeout=300)
    venue.paths.start("BTCUSDT", "down 15% in 10s").wait()
    bot.wait_for("exit_fill")
    [(reason, ratio, profit)] = closed_trades(tmp_path / "tradesv3.sqlite")
    logged = list(bot.lines)  # The stop signal can interrupt Freqtrade anywhere, with a traceback.
    bot.stop()

    assert reason == "stoploss_on_exchange"
    assert -0.10 < ratio < -0.05
    assert [line for line in logged if " - ERROR - " in line or "Traceback" in line] == []

    statement = oms("report", "statement", "--account", "BOT", "--data", venue.folder.path)
    rows = list(csv.DictReader(statement.splitlines()))
    movements = [Decimal(row["amount"]) for row in rows if row["what"] in {"TRADE", "FEE"}]
    quantities = [Decimal(row["quantity"]) for row in rows if row["what"] == "TRADE"]
    assert sum(quantities) == 0
    # Freqtrade applies one rounded fee rate to a whole order, and the venue rounds each fill's fee.
    assert abs(Decimal(profit) - sum(movements)) < Decimal("0.01")

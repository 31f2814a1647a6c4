"""Every path argument of the lab takes `~` for the home directory."""

import multiprocessing
import os
from concurrent.futures import ProcessPoolExecutor
from pathlib import Path

import pytest

from oms.errors import InvalidConfiguration
from oms.lab import Market, sweep
from tests.support.sweep_days import take, write_day

DAY = {"recording": "~/mon.csv", "trades": Path("~/mon-trades.csv")}


@pytest.fixture
def home(tmp_path, monkeypatch):
    for name in "home", "work":
        (tmp_path / name).mkdir()
    monkeypatch.setenv("HOME", str(tmp_path / "home"))
    monkeypatch.chdir(tmp_path / "work")
    write_day(tmp_path / "home", "mon")
    yield tmp_path / "home"
    assert not list(Path().iterdir())


def test_days_logs_and_charts(home):
    run = Market.day(**DAY, cache="~/prepared").backtest(take, qty=2)
    run.chart("~/run.svg")
    run.day.chart("~/day.svg")
    run.day.save("~/day.log")
    assert {"prepared", "run.svg", "day.svg", "day.log"} < {one.name for one in home.iterdir()}
    assert Market.open("~/day.log").digest() == Market.open(home / "day.log").digest()
    assert Market.day("~/day.log").digest() == Market.day(home / "day.log").digest()
    by_symbol = Market.day({"A": DAY["recording"]}, trades={"A": DAY["trades"]})
    assert by_symbol.backtest(take, qty=2).summary.position == 2


def test_a_configuration_is_read(home):
    (home / "venue.toml").write_text('[[instruments]]\nsymbol = "ELM"\n')
    with pytest.raises(InvalidConfiguration, match="missing required key"):
        Market("~/venue.toml")


def test_a_sweep_uses_the_home_of_the_caller_and_the_cache_of_a_day(home):
    Market.day(**DAY, cache="~/prepared")
    entries = set((home / "prepared").iterdir())
    context = multiprocessing.get_context("spawn")
    with ProcessPoolExecutor(1, context) as pool:
        pool.submit(exec, f"import os; os.environ['HOME'] = {os.fspath(Path.cwd())!r}").result()
        table = sweep(
            take, {"mon": DAY}, executor=pool, cache="~/prepared", results="~/runs.jsonl", qty=2
        )
    assert table["position"].tolist() == [2]
    assert (home / "runs.jsonl").read_text().count("\n") == 1
    assert set((home / "prepared").iterdir()) == entries


def test_a_name_that_only_begins_with_a_tilde_is_kept(home):
    Market.day(**DAY, cache="~no such user").save("~no such user/day.log")
    assert Path("~no such user").rename(home / "moved").joinpath("day.log").exists()

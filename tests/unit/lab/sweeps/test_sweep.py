"""A sweep gives the results of single runs, however its processes start, and leaves none behind.

Forked workers are tested in programs of their own, because pytest's workers have threads.
"""

import dataclasses
import os
import signal
import subprocess
import sys
import threading
from contextlib import suppress

import pandas as pd
import polars as pl
import psutil
import pytest

from oms.lab import BacktestWarning, Market
from oms.lab.sweeps import workers
from oms.lab.sweeps.sweep_progress import SweepBar
from oms.runtime.children import child_environment

PROGRAM = """
import os, sys, threading, time
from oms.lab.sweeps import workers
from oms.lab import Market

if sys.argv[1] == "spawn":
    threading.Thread(target=threading.Event().wait, daemon=True).start()
assert workers.is_fork_safe() == (sys.argv[1] == "fork" and sys.platform == "linux")
day = Market.day(latency_ms=(1, 2))
"""


@pytest.fixture(scope="module")
def day():
    return Market.day(latency_ms=(1, 2), at="09:31", taker_bps=1)


@pytest.fixture(autouse=True)
def without_fork(monkeypatch):
    monkeypatch.setattr(workers, "is_fork_safe", lambda: False)


def maker_of(size):
    def maker(s, away=0, ms=500):
        bid = ask = 0
        while s.step(ms=ms):
            if s.bid and s.ask:
                bid = s.keep(bid, "BUY", s.bid - away, size)
                ask = s.keep(ask, "SELL", s.ask, size)

    return maker


def start(tmp_path, how, text):
    (tmp_path / "program.py").write_text(PROGRAM + text)
    return subprocess.Popen(
        [sys.executable, "-W", "error", "program.py", how], cwd=tmp_path, env=child_environment(),
        stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True, process_group=0,
    )  # fmt: skip


@pytest.mark.parametrize("count", [1, 2])
def test_each_row_is_the_summary_of_a_single_run(day, count, capfd):
    table = day.sweep(maker_of(10), away=[0, -1], ms=range(500, 1_500, 500), workers=count)
    grid = [{"away": away, "ms": ms} for away in (0, -1) for ms in (500, 1_000)]
    expected = [
        one | dataclasses.asdict(day.backtest(maker_of(10), **one).summary) | {"warnings": ""}
        for one in grid
    ]
    assert pd.DataFrame(table).to_dict("records") == pl.DataFrame(table).to_dicts() == expected
    assert len({one["profit"] for one in expected}) == 4
    assert capfd.readouterr() == ("", "")


def test_workers_continue_the_log_of_a_venue(tmp_path):
    market = Market(robots=500)
    market.sleep(10)
    market.save(tmp_path / "day.log")
    day = Market.day(tmp_path / "day.log", symbol="OAK", at="09:30:02")
    day.sleep(1)

    def buys(s, qty):
        s.step(1)
        s.buy(s.ask, qty)

    table = day.sweep(buys, qty=[1, 2], workers=2)
    runs = [day.backtest(buys, qty=qty) for qty in (1, 2)]
    assert table["profit"].tolist() == [run.summary.profit for run in runs]
    assert table["position"].tolist() == [1, 2]
    assert runs[1].summary.profit == pytest.approx(runs[1].report.profit / 10_000)
    assert runs[1].book()["ask_1"][-1] == runs[1].day.book("OAK").asks[0].price / 10_000


def test_the_columns_of_parameters(day):
    table = day.sweep(lambda _s, **_: None, fees=[1, 2], side="BUY", workers=1)
    assert table["parameter_fees"].tolist() == [1, 2]
    assert table["side"].tolist() == ["BUY", "BUY"]
    assert table["fees"].tolist() == [0, 0]
    with pytest.raises(ValueError, match="away must have at least one value"):
        day.sweep(maker_of(10), away=[])
    with pytest.raises(ValueError, match="workers"):
        day.sweep(maker_of(10), workers=0)


def test_the_progress_bar(day, capsys):
    day.sweep(maker_of(10), away=[1, 2], workers=1, progress=True)
    shown = capsys.readouterr()
    assert "━ 2 of 2 runs" in shown.err.rpartition("\r")[2]
    assert not shown.out


def test_the_progress_bar_has_no_thread_and_leaves_the_streams_alone(monkeypatch, capsys):
    monkeypatch.setattr(sys.stderr, "isatty", lambda: True)
    before = threading.active_count(), sys.stdout, sys.stderr
    bar = SweepBar(3, "runs", progress=None, resumed=1)
    bar.advance(has_failed=True)
    assert (threading.active_count(), sys.stdout, sys.stderr) == before
    bar.close()
    shown = capsys.readouterr().err
    assert "2 of 3 runs, 1 failed" in shown
    assert "\x1b" not in shown, "a notebook cannot move the cursor"


def test_warnings_are_those_of_single_runs(day):
    halted = day.fork()
    halted.administrator.set_phase("AAPL", "HALTED")

    def bids(s, count):
        for _ in range(count):
            s.buy(100, 1)

    with pytest.warns(BacktestWarning, match="runs have warnings") as raised:
        table = halted.sweep(bids, count=[0, 2], workers=1)
    with pytest.warns(BacktestWarning):
        runs = [halted.backtest(bids, count=count) for count in (0, 2)]
    assert raised[0].filename == __file__
    assert table["warnings"].tolist() == ["; ".join(run.warnings) for run in runs]
    assert "2 orders were rejected" in table["warnings"][1]


@pytest.mark.parametrize("count", [1, 2])
def test_an_exception_names_its_parameters(day, count):
    def divides(s, by):
        s.step(1 / by)

    before = psutil.Process().children()
    with pytest.raises(ZeroDivisionError) as raised:
        day.sweep(divides, by=[1, 0, 2], workers=count)
    assert raised.value.__notes__[-1] == "The run with by=0 failed."
    assert count == 1 or "in divides" in raised.value.__notes__[-2]
    assert set(psutil.Process().children()) <= set(before)


def test_a_worker_that_dies_names_its_parameters(day):
    def dies(_s, status):
        if status:
            os._exit(status)

    with pytest.raises(RuntimeError, match="worker process has ended") as raised:
        day.sweep(dies, status=[0, 3], workers=2)
    assert raised.value.__notes__ == ["The run with status=3 failed."]


def test_what_cannot_be_pickled_runs_in_this_process(day, monkeypatch):
    lock, seen = threading.Lock(), []

    def locks(_s, number):
        with lock:
            seen.append(number)

    with pytest.warns(RuntimeWarning, match="only one core.*cannot be pickled"):
        day.sweep(locks, number=[1, 2], workers=2)
    assert seen == [1, 2]
    monkeypatch.setitem(sys.modules, "cloudpickle", None)
    with pytest.warns(RuntimeWarning, match="pip install cloudpickle"):
        assert len(day.sweep(maker_of(10), away=[1, 2], workers=2)["profit"]) == 2


@pytest.mark.parametrize("how", ["fork", "spawn"])
def test_a_script_needs_no_main_guard(tmp_path, how):
    text = """
def buys(s, qty):
    s.step(5)
    s.buy(s.ask, qty)
    os.write(1, b"%d\\n" % os.getpid())

print("once")
table = day.sweep(buys, qty=[1, 2], workers=2)
assert table["profit"].tolist() == [day.backtest(buys, qty=qty).summary.profit for qty in (1, 2)]
"""
    with start(tmp_path, how, text) as program:
        out, err = program.communicate()
    assert (program.returncode, err, out.count("once")) == (0, "", 1)
    assert len(set(out.split()) - {"once"}) == 3


def test_the_threads_of_pyarrow_cause_no_warning_about_a_fork(tmp_path):
    text = """
import io, psutil, pyarrow.csv, warnings
warnings.simplefilter("error")

def reads(s, number):
    assert len(pyarrow.csv.read_csv(io.BytesIO(b"a\\n1\\n"))) == 1

reads(None, 0)
assert psutil.Process().num_threads() > 1
assert len(day.sweep(reads, number=[1, 2], workers=2)["profit"]) == 2
"""
    with start(tmp_path, "fork", text) as program:
        _, err = program.communicate()
    assert (program.returncode, err) == (0, "")


@pytest.mark.parametrize("how", ["fork", "spawn"])
@pytest.mark.parametrize("ending", ["ctrl-c", "kill"])
def test_no_process_is_left_behind(tmp_path, how, ending):
    text = """
import signal
signal.signal(signal.SIGINT, signal.default_int_handler)

def hangs(s, number):
    os.write(1, b"%d\\n" % os.getpid())
    time.sleep(100)

day.sweep(hangs, number=range(4), workers=2)
"""
    with start(tmp_path, how, text) as program:
        children = [psutil.Process(int(program.stdout.readline())) for _ in range(2)]
        if ending == "kill":
            program.kill()
        else:
            os.killpg(program.pid, signal.SIGINT)
        _, err = program.communicate()  # The pipes stay open while a worker lives.
    if ending == "ctrl-c":
        assert err.count("KeyboardInterrupt") == 1
        assert not any(one.is_running() for one in children)
    for one in children:
        with suppress(psutil.NoSuchProcess):
            assert one.num_fds() == 0

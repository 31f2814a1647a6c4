"""`oms.lab.sweep` gives the rows of single backtests, keeps the finished ones, and resumes."""

import json
import multiprocessing
import os
import pickle
import signal
import subprocess
import sys
import threading
from concurrent.futures import Executor, Future, ProcessPoolExecutor, ThreadPoolExecutor
from pathlib import Path

import pandas as pd
import pytest

from oms.errors import InvalidArgument, StorageError
from oms.lab import BacktestWarning, Market, sweep
from oms.lab.sweeps import workers
from oms.lab.sweeps.study import executors, results_file
from oms.runtime.children import child_environment
from tests.support.sweep_days import load, rows_of, serial_rows, take, two_days, write_day

RESULTS = Path("runs.jsonl")
TERMS = {"latency_ms": [0, 500], "taker_bps": [0, 5], "queue": ["cautious", "hopeful"]}


@pytest.fixture
def days(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    monkeypatch.setattr(workers, "is_fork_safe", lambda: False)
    return two_days(Path())


@pytest.fixture
def noted():
    """`take`, which notes each run in a file, and fails as other files direct."""

    def strategy(s, qty):
        with Path("played").open("a") as file:
            print(qty, file=file)
        if Path(f"die-{qty}").exists():
            os._exit(1)
        if Path(f"raise-{qty}").exists():
            raise ValueError("no signal")
        if Path(f"interrupt-{qty}").exists():
            raise KeyboardInterrupt
        take(s, qty)

    return strategy


def played():
    """The quantities of the runs since the last call."""
    found = sorted(map(int, Path("played").read_text().split()))
    Path("played").write_text("")
    return found


def process_pool():
    return ProcessPoolExecutor(1, multiprocessing.get_context("spawn"))


@pytest.mark.parametrize("count", [1, 2])
def test_local_workers_give_the_rows_of_single_backtests(days, count):
    expected = serial_rows(days, TERMS, qty=[1, 3])
    assert len({(row["turnover"], row["fees"]) for row in expected}) == 16
    assert rows_of(sweep(take, days, terms=TERMS, workers=count, qty=[1, 3])) == expected


@pytest.mark.parametrize("pool", [process_pool, lambda: ThreadPoolExecutor(3)])
def test_an_executor_gives_the_rows_of_single_backtests(days, noted, pool, monkeypatch):
    monkeypatch.setattr(executors, "_TASKS_MIN", 24)  # Tasks then have one or two runs.
    with pool() as executor:
        table = sweep(noted, days, terms=TERMS, executor=executor, cache="cache", qty=[1, 2, 3])
        assert rows_of(table) == serial_rows(days, TERMS, qty=[1, 2, 3])
        assert any(Path("cache").iterdir())
        for ask in 100.02, 100.03:  # A worker must not use the day that it kept from a past call.
            changed = {"tue": write_day(Path(), "tue", ask=ask)}
            table = sweep(take, changed, executor=executor, qty=1)
            assert rows_of(table) == serial_rows(changed, {}, qty=[1])


@pytest.mark.parametrize("count", [1, 2])
def test_the_sweep_of_one_day_applies_latency_and_fees(days, count):
    terms = {"latency_ms": [0, 500], "taker_fee": [0, 0.25]}
    monday = days["mon"] | {"taker_bps": 5}
    expected = serial_rows({"mon": monday}, terms, qty=[10])
    assert len({row["profit"] for row in expected}) == 4
    for strategy in take, lambda s, **given: take(s, given["qty"]):
        rows = rows_of(load(monday).sweep(strategy, **terms, qty=10, workers=count))
        assert [row | {"day": "mon", "error": ""} for row in rows] == expected
    assert rows_of(sweep(take, {"mon": monday}, **terms, qty=10, workers=1)) == expected


def test_a_term_is_applied_or_declared_by_the_strategy_or_refused(days):
    day = load(days["mon"])
    table = day.sweep(lambda s, taker_bps: take(s, qty=taker_bps), taker_bps=[1, 2], workers=1)
    assert (table["position"].tolist(), table["fees"].tolist()) == ([1, 2], [0, 0])
    for run, name in (day.sweep, "queue"), (day.backtest, "taker_bps"), (day.backtest, "maker_fee"):
        with pytest.raises(TypeError, match=f"{name}, which is a term of the day"):
            run(lambda _s, **_: None, **{name: 1})
    day.sleep(1)
    with pytest.raises(InvalidArgument, match="the day has changed"):
        day.sweep(take, latency_ms=[1, 2], qty=1)


def test_the_best_prices_of_a_day_follow_a_run_with_other_terms(days):
    day, seen = load(days["mon"]), []
    day.sweep(lambda s: s.step(1) and seen.append((day.best[1], s.ask)), latency_ms=1, workers=1)
    assert seen == [(1_000_600, 10_006)]


def test_a_list_of_paths_can_name_a_saved_log(days):
    load(days["mon"]).backtest(take, qty=1).day.save("mon.log")
    table = sweep(
        take, [Path("mon.log")], latency_ms=500, qty=2, workers=1, results=RESULTS, cache="cache"
    )
    single = Market.day("mon.log", latency_ms=500).backtest(take, qty=2)
    assert (table["day"][0], table["profit"][0]) == ("mon.log", single.summary.profit)


def test_a_repeated_call_plays_only_failed_and_new_runs(days, noted, capsys):
    Path("raise-2").touch()
    Path("tue.csv").rename("later.csv")
    with pytest.warns(BacktestWarning, match="3 of 4 runs failed.*day='mon', qty=2") as warned:
        table = sweep(noted, days, results=RESULTS, workers=1, qty=[1, 2])
    assert warned[0].filename == __file__
    assert table["error"][1].startswith("ValueError: no signal (test_study.py, line ")
    assert "tue.csv" in table["error"][2]
    assert table.to_pandas()["profit"].isna().tolist() == [False, True, True, True]
    assert played() == [1, 2]
    Path("raise-2").unlink()
    Path("later.csv").rename("tue.csv")
    table = sweep(noted, days, results=RESULTS, workers=1, progress=True, qty=[3, 2, 1])
    assert rows_of(table) == serial_rows(days, {}, qty=[3, 2, 1])
    assert played() == [1, 2, 2, 3, 3]
    shown = capsys.readouterr().err
    assert all(text in shown for text in ("2 of 2 days checked", "1 of 6 runs", "6 of 6 runs"))
    stored = pd.read_json(RESULTS, lines=True).query("error == ''")
    assert sorted(stored["profit"]) == pytest.approx(sorted(table["profit"]))


def test_a_dead_local_worker_costs_only_its_present_run(days, noted):
    Path("die-2").touch()
    with pytest.warns(BacktestWarning, match="2 of 6 runs failed.*worker process has ended"):
        rows = rows_of(sweep(noted, days, workers=2, qty=[1, 2, 3]))
    assert [row for row in rows if not row["error"]] == serial_rows(days, {}, qty=[1, 3])


def test_a_broken_pool_keeps_the_finished_rows(days, noted):
    Path("die-2").touch()
    with process_pool() as executor:
        with pytest.warns(BacktestWarning, match="3 of 4 runs failed.*BrokenProcessPool"):
            sweep(noted, days, executor=executor, results=RESULTS, qty=[1, 2])
        with pytest.warns(BacktestWarning, match="BrokenProcessPool"):
            sweep(noted, days, executor=executor, results=RESULTS, qty=[1, 2])
    Path("die-2").unlink()
    played()
    table = sweep(noted, days, workers=1, results=RESULTS, qty=[1, 2])
    assert (rows_of(table), played()) == (serial_rows(days, {}, qty=[1, 2]), [1, 2, 2])


def test_an_interrupt_keeps_the_finished_rows_of_an_executor(days, noted):
    Path("interrupt-2").touch()
    with ThreadPoolExecutor(1) as executor, pytest.raises(KeyboardInterrupt) as raised:
        sweep(noted, {"mon": days["mon"]}, executor=executor, results=RESULTS, qty=[1, 2])
    assert json.loads(RESULTS.read_text())["qty"] == 1
    assert "Repeat the call to resume" in raised.value.__notes__[-1]


@pytest.mark.parametrize("ending", [signal.SIGINT, signal.SIGKILL])
def test_a_program_holds_its_file_until_it_is_stopped_and_then_resumes(days, ending):
    text = f"""
import os, signal, time
from oms.lab import sweep
signal.signal(signal.SIGINT, signal.default_int_handler)

def take(s, qty):
    is_resumed = os.path.exists("resumed")
    if qty % 2 == 0:  # Each worker has finished one run by now.
        os.write(1, b"%d\\n" % qty)
        time.sleep(0 if is_resumed else 100)
    assert qty % 2 == 0 or not is_resumed
    s.step(1)
    s.buy(None, qty)

days = {{"mon": {days["mon"]}}}
print(sweep(take, days, results="runs.jsonl", workers=2, qty=range(1, 5))["position"])
"""
    command, options = [sys.executable, "-c", text], {"env": child_environment(), "text": True}
    with subprocess.Popen(command, stdout=subprocess.PIPE, **options) as program:
        try:
            assert {program.stdout.readline() for _ in range(2)} == {"2\n", "4\n"}
            with pytest.raises(InvalidArgument, match=r"another sweep is writing to runs\.jsonl"):
                sweep(take, days, results=RESULTS, qty=1)
        finally:
            program.send_signal(ending)
    Path("resumed").touch()
    assert subprocess.check_output(command, **options).endswith("[1. 2. 3. 4.]\n")


@pytest.mark.parametrize(
    ("change", "missing"),
    [
        (lambda data: data[:-30], [2]),
        (lambda data: data[:4], [1, 1, 2, 2]),
        (lambda data: data[:-1], []),
        (lambda data: data.replace(b"\n", b"\r"), []),
        (lambda data: data + bytes(100), []),
        (lambda data: b"\xef\xbb\xbf" + data.replace(b"\n", b"\r\n\r\n"), []),
    ],
)
def test_a_torn_or_resaved_file_is_resumed(days, noted, change, missing):
    sweep(noted, days, results=RESULTS, workers=1, qty=[1, 2])
    played()
    RESULTS.write_bytes(change(RESULTS.read_bytes()))
    for expected in [*missing, 3, 3], []:
        table = sweep(noted, days, results=RESULTS, workers=1, qty=[1, 2, 3])
        assert (rows_of(table), played()) == (serial_rows(days, {}, qty=[1, 2, 3]), expected)


def test_the_file_of_other_work_is_refused_and_not_changed(days, noted, monkeypatch):
    def refuses(text, strategy=take, days=days, path=RESULTS):
        before = path.read_bytes()
        with pytest.raises(InvalidArgument, match=text):
            sweep(strategy, days, results=path, workers=1, qty=[1, 2])
        assert path.read_bytes() == before

    sweep(take, days, results=RESULTS, workers=1, qty=1)
    refuses("another strategy", strategy=noted)
    refuses("other arguments for the day 'mon'", days={"mon": days["mon"] | {"taker_bps": 1}})
    write_day(Path(), "tue", ask=100.06)
    refuses("other data .* for the day 'tue'")
    for text in "my notes", '{"a": 1}', "[1]\n", '{"_sweep": {"rel\n' + RESULTS.read_text():
        Path("other").write_text(text)
        refuses("line 1 of other is not a row", path=Path("other"))
    monkeypatch.setattr(results_file, "release_fingerprint", lambda: "99.0")
    refuses("results of Quorate .*, and this is 99.0")


def test_a_line_of_the_results_has_limits(days):
    def refuses(content, text):
        RESULTS.write_bytes(content)
        with pytest.raises(InvalidArgument, match=f"line 2 of {RESULTS}{text}"):
            sweep(take, days, results=RESULTS, workers=1, qty=1)
        assert RESULTS.stat().st_size == len(content)

    refuses(b"\n" + b"x" * (64 << 20), " is not a row")
    refuses(b"\n" + bytes((64 << 20) + 1), ": the line is larger than the limit of 64 MiB")
    refuses(b"\n" + b"[" * 17 + b"]" * 17, " is not a row")  # It has 16 levels below the top.
    for depth in 18, 200_000:
        refuses(b"\n" + b"[" * depth + b"]" * depth, ": .* nested more than 16 levels")


def test_data_that_changes_during_the_sweep_gives_no_result(days):
    with pytest.warns(BacktestWarning, match="1 of 2 runs failed.*'tue' has changed"):
        sweep(lambda _s: write_day(Path(), "tue", ask=100.07), days, results=RESULTS, workers=1)


def test_days_with_different_inferred_lots_are_refused_before_any_run(days, noted):
    days["wed"] = write_day(Path(), "wed", size=500.001)
    sweep(noted, {"mon": days["mon"]}, results=RESULTS, workers=1, qty=10)
    played()
    with pytest.raises(InvalidArgument, match=r"lot of \w+ is 1 on .* and 0.001 on the day 'wed'"):
        sweep(noted, days, results=RESULTS, workers=1, qty=10)
    assert played() == []
    table = sweep(take, days, terms={"lot": ["0.001", "0.0001"]}, workers=1, qty=10)
    assert table["position"].tolist() == [0.01, 0.001] * 3


def test_different_ticks_must_all_be_stated(days):
    days["tue"]["tick"] = "0.005"
    with pytest.raises(InvalidArgument, match=r"tick of \w+ is 0.01 on the day 'mon' and 0.005"):
        sweep(take, days, workers=1, qty=1)
    days["mon"]["tick"] = "0.01"
    assert rows_of(sweep(take, days, workers=1, qty=1)) == serial_rows(days, {}, qty=[1])


def test_a_worker_with_another_release_is_refused(days, monkeypatch):
    class WithoutTheModule(Executor):
        def submit(self, task):
            future, sent = Future(), pickle.dumps(task)
            with monkeypatch.context() as worker:
                worker.setitem(sys.modules, executors.__name__, None)
                received = pickle.loads(sent)  # A Dask worker would exit if this failed.
                with pytest.raises(ModuleNotFoundError) as raised:
                    received()
            future.set_exception(raised.value)
            return future

    with pytest.raises(InvalidArgument, match="an older release"):
        sweep(take, days, executor=WithoutTheModule(), qty=1)
    monkeypatch.setattr(executors, "release_fingerprint", lambda: "99.0")
    with process_pool() as executor, pytest.raises(InvalidArgument, match="has Quorate 99"):
        sweep(take, days, executor=executor, qty=1)


@pytest.mark.parametrize(
    ("arguments", "error", "text"),
    [
        ({"days": {}}, ValueError, "at least one day"),
        ({"days": [{"source": "mon.csv"}]}, TypeError, "list of paths"),
        ({"days": {"mon": {"file": "mon.csv"}}}, TypeError, "must name its recording"),
        ({"days": {"mon": {"source": None, "tik": 1}}}, TypeError, "'tik'"),
        ({"terms": {"latency": [1]}}, TypeError, "'latency'"),
        ({"terms": {"latency_ms": [1, -1]}}, ValueError, "latency_ms"),
        ({"terms": {"cache": "x"}}, TypeError, "not a term"),
        ({"terms": {"taker_bps": 1}, "taker_bps": 2}, TypeError, "both"),
        ({"queue": "hopeful"}, TypeError, "terms="),
        ({"tick": "0.01"}, TypeError, "'tick'.*terms="),
        ({"executor": Executor(), "workers": 2}, ValueError, "only without an executor"),
        ({"executor": "dask"}, TypeError, "get_executor"),
        ({"executor": Executor(), "qty": threading.Lock()}, InvalidArgument, "cannot be pickled"),
        ({"results": "."}, InvalidArgument, "not a regular file"),
        ({"results": "mon.csv/runs.jsonl"}, StorageError, "cannot write"),
    ],
)
def test_an_invalid_argument_is_refused(days, arguments, error, text):
    with pytest.raises(error, match=text):
        sweep(take, **{"days": days, "qty": 1} | arguments)

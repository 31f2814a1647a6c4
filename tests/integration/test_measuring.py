"""The measuring programs with the smallest budgets: they run, end, and say what they are for.

Their figures are not judged here: whoever wants one runs the program on a quiet machine.
"""

import json
import os
import shutil
import subprocess
import sys
from pathlib import Path

import pytest

pytestmark = [pytest.mark.integration, pytest.mark.slow]

ROOT = Path(__file__).resolve().parent.parent.parent
PROGRAM_S = 100
Figures = dict[str, object]


def run(folder, program, *options):
    """The figures. A missed bar (exit code 1) is no failure on a machine that is busy."""
    environment = {**os.environ, "TMPDIR": str(folder)}
    done = subprocess.run(
        [sys.executable, str(ROOT / "perf" / program), "--json", *options],
        capture_output=True, text=True, timeout=PROGRAM_S, check=False, cwd=folder, env=environment,
    )  # fmt: skip
    assert done.stdout, done.stderr
    figures: Figures = json.loads(done.stdout)
    assert not list(folder.iterdir()), "it must leave no file behind"
    return figures


def table(figures, name):
    """A part of the figures."""
    part = figures[name]
    assert isinstance(part, dict)
    return part


def test_the_log_is_measured_beside_every_nodes_disk(tmp_path):
    """A latency means little without the disk's own figure of the same run."""
    figures = run(tmp_path, "bench_raft.py", "--seconds", "1", "--rate", "200")
    assert figures["entries"] == 200
    assert set(table(figures, "fdatasync_us")) == {"n1", "n2", "n3"}
    assert table(figures, "fdatasync_alone_us")["p50"]


def test_the_engine_behind_the_log_reaches_one_state_on_three_nodes(tmp_path):
    """The rate counts only when all three applied everything, and alike."""
    figures = run(tmp_path, "bench_raft.py", "--engine", "--commands", "20000")
    assert figures["commands"] == 20_000
    assert set(table(figures, "commands_per_s")) == {"n1", "n2", "n3"}
    assert figures["trades"]


def test_dialects_are_measured_beside_the_native_api(tmp_path):
    figures = run(tmp_path, "bench_dialects.py", "--rounds", "5", "--fills", "2", "20")
    assert set(table(figures, "order_ms")) == {"native", "binance", "alpaca"}
    assert all(table(figures, "candles_ms").values())
    for api in ("binance", "alpaca"):
        assert set(table(figures, f"{api}_sweep_ms")) == {"2", "20"}


def test_each_flow_receives_the_responses_of_its_plan(tmp_path):
    figures = run(
        tmp_path, "bench_flows.py", "--rounds", "1", "--orders", "200", "--lag-seconds", "0.01"
    )
    flows = table(figures, "venue")
    assert {name: flow["rejected"] for name, flow in flows.items() if flow["rejected"]} == {
        "fix-mixed": 8,
        "fix-quickfix": 8,
        "ouch-mixed": 8,
    }
    assert all(flow["accepted"] + flow["rejected"] == 200 for flow in flows.values())
    assert all(flow["gateway_us"] and flow["history_us"] for flow in flows.values())
    assert table(figures, "history_lag")["venue"]["orders_per_s"]


def test_each_large_request_is_measured_beside_other_members_orders(tmp_path):
    sizes = ("--orders", "100", "--seconds", "0.1", "--rate", "100")
    figures = run(tmp_path, "bench_stalls.py", *sizes)
    events = table(figures, "events")
    assert len(events) == 11, figures["missed"]
    assert all(event["p50_ratio"] and event["longest_order_ms"] for event in events.values())


def test_every_reader_of_the_production_venue_receives_its_messages(tmp_path):
    options = "--rounds", "1", "--seconds", "0.1", "--open-orders", "1600"
    figures = run(tmp_path, "bench_production.py", *options)
    cases = table(figures, "cases")
    assert len(table(figures, "ratios")) == 7
    assert cases["ouch_websocket"]["http_us"]
    assert cases["fix_production"]["sustained_per_s"]
    assert {"p50_us", "copy_p50_us", "host_cpu_percent"} <= set(cases["latency_production"])


def test_four_gateways_are_measured_beside_one(tmp_path):
    figures = run(tmp_path, "bench_gateways.py", "--rounds", "1", "--seconds", "0.2")
    cases = table(figures, "cases")
    assert [name for name, case in cases.items() if "copy_p50_us" in case] == ["copies", "four"]
    assert all(case["gateway_wakeups_per_request"] for case in cases.values())


def test_the_venue_is_measured_beside_the_floor(tmp_path):
    figures = run(tmp_path, "bench_full.py", "--rounds", "1", "--seconds", "1", "--rate", "100")
    assert table(figures, "venue")["pss_mib"] > table(figures, "floor")["pss_mib"]
    assert "host_cpu_percent" in table(figures, "floor")
    assert {"p50_us", "p99_us", "cpu_us_per_order"} <= set(table(figures, "venue_to_floor"))


@pytest.mark.skipif(shutil.which("mvn") is None, reason="mvn is not installed")
def test_quickfixj_is_measured_in_the_same_run(tmp_path):
    sizes = ("--rounds", "1", "--seconds", "0.1", "--rates", "500")
    cases = table(run(tmp_path, "peers/quickfixj.py", *sizes), "cases")
    for server in ("three_nodes", "one_node", "synced", "unsynced"):
        assert cases[f"{server}_window_100"]["seconds"] >= 0.1
        assert {"p50_us", "host_cpu_percent"} <= set(cases[f"{server}_at_500"])


def test_a_venue_at_rest_is_measured_by_process(tmp_path):
    """The figures are by process, so that they show which one keeps a laptop warm."""
    figures = run(tmp_path, "bench_rest.py", "--seconds", "1")
    assert set(table(figures, "core_percent")) == {"n1", "n2", "n3", "g1"}


def test_fail_over_accounts_for_every_order(tmp_path):
    """A time to the first acceptance is worth nothing if orders were lost on the way."""
    figures = run(tmp_path, "bench_failover.py", "--kills", "1", "--stops", "1", "--rate", "50")
    assert figures["orders_sent"] == figures["orders_accepted"]
    assert figures["other_answers"] == 0
    assert table(figures, "kill_to_acceptance_ms")["p50"]
    assert table(figures, "stop_to_acceptance_ms")["p50"]


def test_restarts_say_how_far_the_snapshots_were_behind(tmp_path):
    """A restart is quick from a fresh snapshot, so its figure comes with the snapshot's age."""
    budget = ("--commands", "3000", "--behind", "1000", "--rounds", "1")
    figures = run(tmp_path, "bench_restart.py", *budget)
    assert set(table(table(figures, "as_filled"), "newest_snapshot_index").values()) == {0}
    behind = table(table(figures, "behind_a_snapshot"), "entries_behind")
    assert all(isinstance(entries, int) and entries > 0 for entries in behind.values())


def test_fills_are_timed_for_each_kind_of_subscriber(tmp_path):
    sizes = ("--fills", "10", "--burst", "320", "--orders", "20", "--subscribers", "4")
    figures = run(tmp_path, "bench_fills.py", "--rounds", "1", *sizes)
    assert set(table(figures, "order_to_fill_over_sub")) == {
        "topic",
        "account",
        "account_at_leader",
    }
    assert table(figures, "firehose")["sub"]["main_thread_us_ratio"]
    assert table(figures, "crowd")["one_topic"]["fill_delay_ms"]


def test_steady_load_counts_elections(tmp_path):
    """The bar is about what does not happen; the run must have had a load."""
    figures = run(tmp_path, "bench_steady.py", "--minutes", "0.02")
    assert figures["orders_rejected"] == 0
    assert figures["orders_accepted"]
    assert {"elections", "role_changes"} <= set(figures)


@pytest.mark.skipif(shutil.which("etcd") is None, reason="there is no etcd on this machine")
def test_etcd_is_measured_in_the_same_run(tmp_path):
    """Ratios of figures from different runs would compare the machine with itself."""
    budget = ("--rounds", "1", "--seconds", "0.5", "--warm-up", "0.2", "--concurrency", "8")
    figures = run(tmp_path, "peers/etcd.py", *budget)
    assert {"etcd", "log", "venue"} <= set(table(table(figures, "concurrency"), "8"))


def test_without_etcd_nothing_is_measured(tmp_path):
    """A missing peer is reported on stderr, and is no failure."""
    done = subprocess.run(
        [sys.executable, str(ROOT / "perf/peers/etcd.py"), "--etcd", str(tmp_path / "none")],
        capture_output=True, text=True, timeout=PROGRAM_S, check=True,
    )  # fmt: skip
    assert "skipped" in done.stderr
    assert not done.stdout


def test_backups_are_measured_with_an_archive_and_a_follower(tmp_path):
    options = "--commands", "4000", "--day", "2000", "--rate", "100", "--seconds", "1"
    figures = table(run(tmp_path, "bench_backup.py", *options), "4000")
    assert all(figures[step]["peak_mib"] for step in ("backup", "next_backup", "verify", "restore"))
    assert figures["lag_ms"]["max"] > 0


def test_loading_is_measured_beside_its_yardstick(tmp_path):
    figures = run(tmp_path, "bench_load.py", "--rows", "2000", "--rounds", "1")
    for name in ("LOBSTER", "Tardis"):
        assert table(figures, name)["yardstick"]["ratio"] == 1
        assert table(figures, name)["new, default options"]["ms"]


def test_a_long_day_is_measured_with_and_without_the_cache(tmp_path):
    figures = run(tmp_path, "day_memory.py", "2000", "--beside", str(ROOT))
    cached = table(figures, "from the cache")
    assert cached["reproduced"] == table(figures, "without a cache")["executions"] > 0
    assert cached["load_ratio"]


def test_a_backtest_is_measured_with_and_without_its_report(tmp_path):
    figures = run(tmp_path, "report_memory.py", "2000", "--rounds", "1")
    for name in ("price levels", "orders"):
        assert table(figures, name)["with"]["trades"] > 0
        assert table(figures, name)["ratio"].keys() == {"peak_gb", "cpu_s"}


def test_the_memory_of_a_snapshot_is_measured(tmp_path):
    figures = run(tmp_path, "snapshot_memory.py", "--orders", "1000", "--rounds", "1")
    assert table(figures, "round 1")["usual_mb"] > 0

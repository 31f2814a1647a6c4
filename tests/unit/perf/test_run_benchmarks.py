"""`make benchmarks` reports what happened to each command, and continues after a failure."""

import io
import os
import signal
import sys
from pathlib import Path

import pytest

from perf import run_benchmarks
from perf.published import Command
from perf.run_benchmarks import Outcome, classify, run_benchmark

pytestmark = pytest.mark.skipif(sys.platform != "linux", reason="The benchmarks require Linux.")


@pytest.fixture(autouse=True)
def _without_disk_probe(monkeypatch):
    monkeypatch.setattr(run_benchmarks, "sync_alone", lambda _: {})


@pytest.mark.parametrize(
    ("has_target", "code", "figures", "messages", "outcome"),
    [
        (True, 0, "1 ms", "", Outcome.MEASURED),
        (True, 1, "9 ms", "", Outcome.MISSED),
        (False, 1, "9 ms", "", Outcome.FAILED),
        (True, 1, "9 ms", "Traceback (most recent call last):", Outcome.FAILED),
        (True, 1, "", "no figure: no leader", Outcome.FAILED),
        (True, -9, "1 ms", "", Outcome.FAILED),
        (True, 0, "", "", Outcome.FAILED),
        (False, 0, "", "skipped: there is no etcd", Outcome.SKIPPED),
    ],
)
def test_a_missed_target_differs_from_a_failure(has_target, code, figures, messages, outcome):
    result = classify(Command("a.py", has_target), code, figures=figures, messages=messages)
    assert result.outcome == outcome


@pytest.mark.parametrize(("code", "outcome"), [(0, Outcome.MEASURED), (1, Outcome.FAILED)])
def test_the_demo_reports_on_standard_error(code, outcome):
    [demo] = run_benchmarks.BENCHMARKS["demo"]
    assert classify(demo, code, figures="", messages="Summary after 11 s").outcome == outcome


def test_a_missing_recording_skips_the_commands_that_depend_on_it():
    file = io.StringIO()
    assert run_benchmark(run_benchmarks.BENCHMARKS["engine-apple"], {}, file) == Outcome.SKIPPED
    assert "requires the recording AAPL_2012-06-21" in file.getvalue()


def test_a_run_continues_after_a_timeout_and_can_be_repeated_in_part(tmp_path, monkeypatch):
    (tmp_path / "hangs.py").write_text("import signal; signal.pause()")
    (tmp_path / "works.py").write_text("import tempfile; print('folder', tempfile.mkdtemp())")
    benchmarks = {
        "hangs": [Command(f"{tmp_path}/hangs.py", limit_s=0.1)],
        "lacks": [Command(f"{tmp_path}/works.py", modules=("no_such_package",))],
        "works": [Command(f"{tmp_path}/works.py")],
    }
    monkeypatch.setattr(run_benchmarks, "BENCHMARKS", benchmarks)
    monkeypatch.setattr(signal, "signal", lambda *_: None)
    for names, code in ([], 1), (["works"], 0):
        monkeypatch.setattr(sys, "argv", ["run", "--out", os.fspath(tmp_path), *names])
        assert run_benchmarks.main() == code
        lines = (tmp_path / "summary.txt").read_text().splitlines()
        assert [line.split()[1] for line in lines] == ["failed", "skipped", "measured"]
        assert lines[0].endswith("(earlier run)") == bool(names)
    output = (tmp_path / "works.txt").read_text()
    assert output.startswith(f"release: {run_benchmarks.installed_version()}")
    assert not Path(output.split("works.py\nfolder ")[1].splitlines()[0]).exists()

"""The host's usage includes every process, and the figures of a saturated host are marked."""

import os
import subprocess
import sys
from types import SimpleNamespace

import pytest

from perf import figures, host_usage
from perf.stolen_time import StolenTime

WORK = (
    "import sys, time\nwhile time.process_time() < 0.3: pass\nprint(flush=True)\nsys.stdin.read()"
)


@pytest.mark.parametrize("has_exited", [False, True])
def test_the_usage_includes_another_process(monkeypatch, tmp_path, has_exited):
    """The host has only this process and its child, which works for 10% of the measured time."""
    now_s = [0, 3 / len(os.sched_getaffinity(0))]
    monkeypatch.setattr(host_usage, "time", SimpleNamespace(monotonic=lambda: now_s.pop(0)))
    monkeypatch.setattr(host_usage, "StolenTime", lambda: StolenTime(tmp_path / "missing"))
    monkeypatch.setattr(host_usage, "_PROC", tmp_path)
    (tmp_path / str(os.getpid())).symlink_to(f"/proc/{os.getpid()}")
    usage, pipe = host_usage.HostUsage(), subprocess.PIPE
    with subprocess.Popen([sys.executable, "-c", WORK], stdin=pipe, stdout=pipe) as child:
        (tmp_path / str(child.pid)).symlink_to(f"/proc/{child.pid}")
        child.stdout.readline()
        if has_exited:
            child.communicate()
        assert 9 <= usage.figures()["host_cpu_percent"] < 20


@pytest.mark.parametrize("as_json", [True, False])
@pytest.mark.parametrize(("percent", "is_marked"), [(70, False), (71, True)])
def test_the_figures_of_a_saturated_host_are_marked(capsys, as_json, percent, is_marked):
    figures.show({"cases": {"busy": {"p50_us": 900, "host_cpu_percent": percent}}}, as_json=as_json)
    assert ("host_is_saturated" in capsys.readouterr().out) == is_marked

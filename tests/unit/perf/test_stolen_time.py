"""Stolen time is the eighth number of the line `cpu` in /proc/stat, in clock ticks."""

import json
import os

from perf import figures
from perf.stolen_time import StolenTime


def write_stat(path, *, stolen_s):
    ticks = stolen_s * os.sysconf("SC_CLK_TCK")
    path.write_text(f"cpu  11 22 33 44 55 66 77 {ticks} 99 110\ncpu0 1 2 3 4 5 6 7 8 9 10\n")


def test_only_the_time_since_the_start_or_restart_counts(tmp_path):
    stat = tmp_path / "stat"
    write_stat(stat, stolen_s=5)
    stolen = StolenTime(stat)
    write_stat(stat, stolen_s=7)
    assert stolen.restart() == 2_000
    write_stat(stat, stolen_s=10)
    assert stolen.elapsed_ms() == 3_000


def test_a_system_without_the_file_has_no_stolen_time(tmp_path):
    assert StolenTime(tmp_path / "missing").elapsed_ms() == 0


def test_the_figures_include_the_stolen_time(tmp_path, monkeypatch, capsys):
    stat = tmp_path / "stat"
    write_stat(stat, stolen_s=1)
    monkeypatch.setattr(figures, "_STOLEN_IN_RUN", StolenTime(stat))
    write_stat(stat, stolen_s=2)
    figures.show({"orders": 3}, as_json=True)
    assert json.loads(capsys.readouterr().out) == {"orders": 3, "stolen_cpu_ms": 1_000}

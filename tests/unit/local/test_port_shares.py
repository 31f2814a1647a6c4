"""The workers of `pytest -n` choose their ports from separate ranges."""

import os
import subprocess
import sys

import pytest

from oms.datadir import ports
from oms.errors import QuorateError

RECORD_RANGE = """
import os
from pathlib import Path

from oms.datadir.ports import port_range

allowed = port_range()
Path(os.environ["PYTEST_XDIST_WORKER"]).write_text(f"{allowed[0]}-{allowed[-1]}")


def test_crashes_the_first_worker():
    os._exit(1)


def test_passes():
    pass
"""


def test_each_worker_has_a_share_and_a_replacement_takes_the_vacant_one(tmp_path):
    (tmp_path / "test_ranges.py").write_text(RECORD_RANGE)
    environment = os.environ | {"OMS_PORTS": "20000-20999", "PYTEST_DISABLE_PLUGIN_AUTOLOAD": "1"}
    command = [sys.executable, "-m", "pytest", "-p", "xdist", "-p", "quorate", "-n", "2"]
    done = subprocess.run(
        command, cwd=tmp_path, env=environment, capture_output=True, text=True, check=False
    )
    ranges = {path.name: path.read_text() for path in tmp_path.glob("gw*")}
    crashed = "gw0" if "worker 'gw0' crashed" in done.stdout else "gw1"
    assert ranges == {"gw0": "20000-20499", "gw1": "20500-20999", "gw2": ranges[crashed]}


@pytest.mark.parametrize(
    ("share", "expected"),
    [
        ("20000-20999: 3/4", range(20_750, 21_000)),
        ("20000-20999: 1/2 0/5", range(20_500, 20_600)),
        pytest.param(": 3/4", range(20_000, 21_000), id="the worker has set its own range"),
    ],
)
def test_a_share_applies_only_to_the_range_that_was_divided(monkeypatch, share, expected):
    monkeypatch.setenv("OMS_PORTS", "20000-20999")
    monkeypatch.setenv(ports.SHARE_VARIABLE, share)
    assert ports.port_range() == expected


def test_a_venue_fits_into_a_range_without_a_spare_port(monkeypatch):
    monkeypatch.setattr(ports, "is_free", lambda _port: True)
    monkeypatch.setenv("OMS_PORTS", "20000-20017")
    lengths = [5, 5, 5, 1, 2]
    rows = zip(ports.free_rows(lengths), lengths, strict=True)
    used = [first + offset for first, length in rows for offset in range(length)]
    assert sorted(used) == list(range(20_000, 20_018))


def test_a_share_that_is_too_small_is_named_in_an_ordinary_error(monkeypatch):
    monkeypatch.setenv("OMS_PORTS", "20000-20007")
    monkeypatch.setenv(ports.SHARE_VARIABLE, "20000-20007: 1/2")
    with pytest.raises(QuorateError, match="20004 to 20007, which is this pytest worker's share"):
        ports.free_rows([5])

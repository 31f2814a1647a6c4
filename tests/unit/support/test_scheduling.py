"""The quick list is closed, and every run gives the same files to the same workers."""

import os
import subprocess
import sys

from tests.support.lists import QUICK_LIST, ROOT, entries, file_of
from tests.support.scheduling import plan

FILES = [str(path.relative_to(ROOT)) for path in (ROOT / "tests").rglob("test_*.py")]
QUICK = set(map(file_of, entries(ROOT / QUICK_LIST)))
CONFTEST = """
from tests.support.scheduling import FixedScheduling

def pytest_xdist_make_scheduler(config, log):
    return FixedScheduling(config, log)
"""
RECORD = """
import os

def test_it():
    with open(os.environ["PYTEST_XDIST_WORKER"], "a") as record:
        record.write(__name__[-1])
"""


def test_the_quick_list_names_only_files_so_that_no_new_file_joins_it():
    assert QUICK
    assert not QUICK - set(FILES)


def test_every_file_runs_once_and_the_quick_list_comes_first():
    queues = plan(FILES, 3)
    assert sorted(file for queue in queues for file in queue) == sorted(FILES)
    assert plan(reversed(FILES), 3) == queues
    for queue in queues:
        assert queue == sorted(queue, key=lambda file: file not in QUICK)


def test_a_slow_worker_keeps_its_files(tmp_path):
    (tmp_path / "conftest.py").write_text(CONFTEST)
    for name in "abcdefghij":
        delay = "    import time; time.sleep(1)\n" if name == "a" else ""
        (tmp_path / f"test_{name}.py").write_text(RECORD + delay)
    environment = os.environ | {"PYTHONPATH": str(ROOT), "PYTEST_DISABLE_PLUGIN_AUTOLOAD": "1"}
    command = [sys.executable, "-m", "pytest", "-p", "xdist", "-n", "2"]
    subprocess.run(command, cwd=tmp_path, env=environment, check=True)
    assert [(tmp_path / worker).read_text() for worker in ("gw0", "gw1")] == ["acegi", "bdfhj"]

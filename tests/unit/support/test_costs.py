"""The processor time that a test costs, with that of the processes it started."""

import subprocess
import sys
from pathlib import Path

from tests.support.costs import spent_s

WORK_S = 0.2
WORK = f"""
import time
while time.process_time() < {WORK_S}:
    pass
print(flush=True)
input()
"""


def test_a_process_counts_while_it_lives_and_when_it_has_ended():
    """A venue that many tests share outlives each of them."""
    before = spent_s()
    command = [sys.executable, "-c", WORK]
    with subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE) as child:
        child.stdout.readline()
        living = spent_s()
        child.communicate(b"\n")
    assert living - before > WORK_S * 0.9
    assert spent_s() - before > WORK_S * 0.9


def test_a_thread_that_exits_during_the_scan_hides_no_child(monkeypatch):
    iterdir = Path.iterdir
    with subprocess.Popen(
        [sys.executable, "-c", WORK], stdin=subprocess.PIPE, stdout=subprocess.PIPE
    ) as child:
        child.stdout.readline()
        before = spent_s()
        monkeypatch.setattr(Path, "iterdir", lambda tasks: [tasks / "0", *iterdir(tasks)])
        assert spent_s() >= before
        child.communicate(b"\n")


def test_the_total_of_a_run_includes_a_process_that_outlives_its_parent():
    work = "import time\nwhile time.process_time() < 0.6: pass"
    script = 'pid=$("$0" -c "$1" & echo $!); while [ -d /proc/$pid ]; do sleep 0.1; done; exit 7'
    meter = Path(__file__).parents[3] / "scripts/cpu_time.py"
    command = [sys.executable, meter, "sh", "-c", script, sys.executable, work]
    done = subprocess.run(command, capture_output=True, text=True, check=False)
    assert done.returncode == 7
    assert int(done.stdout.split()[-2]) >= 1

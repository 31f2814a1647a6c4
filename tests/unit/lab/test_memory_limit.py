"""A lack of address space raises MemoryError in the lab, and still ends a node's engine."""

import errno
import json
import signal
import subprocess
import sys

import pytest

from oms.datadir.last_words import ending
from oms.lab import Market
from oms.lab.events import Events
from oms.runtime.memory_limit import ReportingMemory
from perf.recorded_files import write_tardis
from tests.support.seeds import seed_of_this_run

linux_only = pytest.mark.skipif(
    sys.platform != "linux", reason="Only Linux limits the address space."
)
USES = ["market", "load", "backtest", "steps", "capacity", "gym", "sweep"]
ABORT = "import os, resource; resource.setrlimit(resource.RLIMIT_CORE, (0, 0)); os.abort()"
KEPT_MIB_MAX = 24  # The allocators keep some memory. An engine has more than twice as much.


def python(*arguments):
    return subprocess.run([sys.executable, *arguments], capture_output=True, text=True, check=False)


def try_uses(count, uses):
    pytest.importorskip("gymnasium")
    seed = seed_of_this_run()
    print("seed", seed)
    done = python("-m", "tests.unit.lab.short_of_memory", str(count), str(seed), *uses)
    assert done.returncode == 0, done.stderr[-4_000:]
    results = json.loads(done.stdout)
    assert list(results) == uses
    for use, (failures, kept_mib) in results.items():
        assert failures > 0, use
        assert kept_mib <= KEPT_MIB_MAX, use


@linux_only
def test_each_use_gives_its_result_or_names_the_limit():
    try_uses(5, ["backtest", "steps", "capacity"])


@linux_only
@pytest.mark.slow
@pytest.mark.parametrize("use", USES)
def test_the_memory_can_run_out_at_any_allocation(use):
    try_uses(100, [use])


@pytest.mark.parametrize("prelude", ["", "workers.is_fork_safe = lambda: False"])
def test_a_worker_without_memory_for_its_answer_names_the_lack(prelude):
    """Its successor takes the remaining task."""
    program = f"""
from oms.lab.sweeps import workers
{prelude}
class Huge:
    def __reduce__(self):
        raise MemoryError
def work(task):
    return task or Huge()
for task, result in workers.in_processes(work, 2, 1, work, None):
    print(task, result)
"""
    done = python("-c", program)
    assert done.stdout.startswith("0 Failed(error=MemoryError('not enough memory: "), done
    assert done.stdout.endswith("\n1 1\n")


@linux_only
def test_twenty_runs_with_their_reports_and_logs_fit_into_4_gb():
    program = """
import resource
resource.setrlimit(resource.RLIMIT_AS, (4 * 10**9, 4 * 10**9))
from oms.lab import Market
day = Market.day()
runs = [day.backtest(lambda s: (s.step(1), s.buy(None, 1))) for _ in range(20)]
print(sum(run.report.bought + run.day.report().bought for run in runs))
"""
    done = python("-c", program)
    assert done.stdout == "40\n", done.stderr


@linux_only
def test_an_engine_that_fails_in_its_first_tables_releases_them():
    """The first table of orders takes 0.5 MiB, and the second one does not fit."""
    program = """
import gc
from oms._core.engine import Engine
from oms.lab import Market
from tests.unit.lab.short_of_memory import limited, mapped_bytes
snapshot, engine = Market()._venue.engine.snapshot(), Engine(is_embedded=True)
gc.freeze()
before, failures = mapped_bytes(), 0
for _ in range(50):
    try:
        with limited(550 << 10):
            engine.restore(snapshot)
    except MemoryError:
        failures += 1
print(failures, (mapped_bytes() - before) >> 20)
"""
    done = python("-c", program)
    assert done.returncode == 0, done.stderr
    failures, kept_mib = map(int, done.stdout.split())
    assert failures == 50
    assert kept_mib <= 2


@linux_only
def test_near_the_limit_a_csv_file_is_read_without_pyarrow(tmp_path):
    """pyarrow would abort the process if it could not start a thread."""
    pytest.importorskip("pyarrow")
    program = """
import sys
from oms.lab import Market
from oms.replay.tables import csv_source
from tests.unit.lab.short_of_memory import MIB, limited
csv_source.ARROW_CHARACTERS_MIN = 0
for free_bytes in 500 * MIB, 5_000 * MIB:
    with limited(free_bytes):
        Market.day(sys.argv[1], trades=sys.argv[2])
    print("pyarrow" in sys.modules)
"""
    done = python("-c", program, *write_tardis(tmp_path, 300))
    assert done.stdout.split() == ["False", "True"], done.stderr


@linux_only
def test_the_engine_of_a_node_aborts_and_the_cause_is_recognized():
    program = """
import resource
from oms._core.engine import Engine
from oms.lab import Market
snapshot = Market()._venue.engine.snapshot()
mapped = int(open("/proc/self/statm").read().split()[0]) * resource.getpagesize()
resource.setrlimit(resource.RLIMIT_CORE, (0, 0))
resource.setrlimit(resource.RLIMIT_AS, (mapped + (50 << 20), resource.RLIM_INFINITY))
Engine().restore(snapshot)
"""
    for options in ((), ("-X", "faulthandler")):  # A service prints its stacks after the cause.
        done = python(*options, "-c", program)
        assert done.returncode == -signal.SIGABRT
        assert ending(done.stderr.splitlines()).why == "it ran out of memory"


def test_a_signal_without_a_message_is_not_blamed_on_an_earlier_error():
    done = python("-X", "faulthandler", "-c", ABORT)
    lines = ['{"level": "error", "event": "answer_unreadable"}', *done.stderr.splitlines()]
    assert ending(lines).why == "Fatal Python error: Aborted"


def test_a_market_whose_events_lack_an_entry_refuses_further_use(monkeypatch, tmp_path):
    def fail(_events, _data):
        raise MemoryError

    market = Market()
    client, fork = market.client(), market.fork()
    before = fork.digest()
    with monkeypatch.context() as patch:
        patch.setattr(Events, "append", fail)
        with pytest.raises(MemoryError, match="not enough memory"):
            client.enter("ALDER", "BUY", 1, "1.00").wait()
    for use in (
        market.digest, market.fork, market.account, market.client, lambda: market.sleep(1),
        lambda: market.book("ALDER"), lambda: market.save(tmp_path / "day.log"),
    ):  # fmt: skip
        with pytest.raises(MemoryError, match="this market cannot be used"):
            use()
    fork.client().enter("ALDER", "BUY", 1, "1.00", tif="IOC").wait()
    assert fork.digest() != before


@pytest.mark.parametrize(
    "cause",
    [
        MemoryError(),
        OSError(errno.ENOMEM, "no memory"),
        ImportError("libarrow.so: failed to map segment from shared object"),
    ],
)
def test_a_library_that_lacks_memory_is_not_taken_for_a_bad_file(cause):
    with pytest.raises(MemoryError, match="not enough memory"), ReportingMemory():
        raise ValueError("the file cannot be read") from cause
    with pytest.raises(ValueError, match="the file cannot be read"), ReportingMemory():
        raise ValueError("the file cannot be read") from OSError(errno.EIO, "damaged")

"""A program that a launcher forks cannot be told from a spawned one, and nothing is left behind.

The program is a probe that reports what it has inherited, and then waits for a signal.
"""

import json
import os
import resource
import signal
import subprocess
import sys
import time
from contextlib import ExitStack
from importlib.util import find_spec
from pathlib import Path

import psutil
import pytest

from oms.datadir import launchers
from oms.datadir.gateway_kinds import KINDS
from oms.datadir.processes import Processes, Program
from oms.datadir.programs import PROGRAMS
from oms.runtime.children import child_environment

PROBE = """
import json, os, random, resource, signal, sys
from pathlib import Path

import imported

if __name__ == "__main__":
    status = Path("/proc/self/status").read_text().splitlines()
    wanted = ("Umask", "SigBlk", "Cpus_allowed:")
    links = [Path("/proc/self/fd", name) for name in os.listdir("/proc/self/fd")]
    initial = Path("/proc/self/environ").read_bytes().decode().split("\\0")
    inherited = {
        "status": [line for line in status if line.startswith(wanted)],
        "handlers": [str(signal.getsignal(number)) for number in sorted(signal.valid_signals())],
        "files": sorted((link.name, str(link.readlink())) for link in links if link.exists()),
        "command_line": Path("/proc/self/cmdline").read_text().rstrip("\\0").split("\\0"),
        "arguments": [sys.argv, sys.orig_argv],
        "mark": [entry for entry in initial if entry.startswith("QUORATE_VENUE=")],
        "environment": {k: v for k, v in os.environ.items() if k != "PYTEST_CURRENT_TEST"},
        "directory": os.getcwd(),
        "open_files": resource.getrlimit(resource.RLIMIT_NOFILE),
        "leads_a_session": os.getsid(0) == os.getpid(),
    }
    found = {"inherited": inherited, "importer": imported.BY, "random": random.random()}
    Path(sys.argv[-1] + ".new").write_text(json.dumps(found))
    os.rename(sys.argv[-1] + ".new", sys.argv[-1])
    signal.pause()
"""


def wait_for(condition):
    while not condition():
        time.sleep(0.005)


class Venue:
    def __init__(self, path):
        path.mkdir()
        self.path, self.processes = path, Processes(path / "run", path / "logs")

    def start(self, name="p", preload=("probe",), enter=(), poll=lambda: None):
        report = self.path / f"{name}.json"
        report.unlink(missing_ok=True)
        pid = self.processes.start(Program(name, "probe", report, enter, preload), poll)
        wait_for(lambda: report.exists() or self.processes.pid(name) is None)
        assert report.exists(), self.processes.log_tail(name)
        found = json.loads(report.read_text())
        return found | {"pid": pid, "is_forked": found["importer"] != pid}

    def probe(self, **options):
        found = self.start(**options)
        self.processes.kill(["p"])
        return found

    def stop(self):
        self.processes.kill(["p", "q"])
        launchers.release(self.path)


@pytest.fixture
def modules(tmp_path, monkeypatch):
    """The tests have their own pool, because the pytest plugin keeps launchers."""
    directory = tmp_path / "modules"
    directory.mkdir()
    (directory / "probe.py").write_text(PROBE)
    (directory / "imported.py").write_text("import os\nBY = os.getpid()")
    monkeypatch.setenv("PYTHONPATH", str(directory))
    monkeypatch.setattr(launchers, "_POOL", launchers._Pool())
    return directory


@pytest.fixture
def place(modules):
    made = Venue(modules.parent / "a venue é")
    yield made
    made.stop()
    assert not launchers._POOL.launchers


def assert_like_a_spawned_process(place, **options):
    forked, spawned = place.probe(**options), place.probe(preload=(), **options)
    assert (forked["is_forked"], spawned["is_forked"]) == (True, False)
    # Descriptors that pytest has left inheritable reach only a spawned process.
    spawned["inherited"]["files"] = [
        [number, path] for number, path in spawned["inherited"]["files"] if int(number) <= 2
    ]
    assert forked["inherited"] == spawned["inherited"]
    return forked


def test_a_child_inherits_what_a_spawned_process_would(place, monkeypatch, tmp_path):
    """The caller changes one thing after another, while its earlier launchers still run."""
    first = assert_like_a_spawned_process(place)
    monkeypatch.chdir(tmp_path)
    assert assert_like_a_spawned_process(place)["importer"] == first["importer"]
    with ExitStack() as stack:
        stack.callback(os.umask, os.umask(0o057))
        assert_like_a_spawned_process(place)
        monkeypatch.setenv("A_SECRET", "1")
        assert_like_a_spawned_process(place)
        monkeypatch.delenv("A_SECRET")
        soft, hard = resource.getrlimit(resource.RLIMIT_NOFILE)
        stack.callback(resource.setrlimit, resource.RLIMIT_NOFILE, (soft, hard))
        resource.setrlimit(resource.RLIMIT_NOFILE, (soft - 1, hard))
        assert_like_a_spawned_process(place)
        stack.callback(os.sched_setaffinity, 0, os.sched_getaffinity(0))
        os.sched_setaffinity(0, {min(os.sched_getaffinity(0))})
        assert_like_a_spawned_process(place)
        stack.callback(signal.signal, signal.SIGHUP, signal.signal(signal.SIGHUP, signal.SIG_IGN))
        assert_like_a_spawned_process(place)


def test_a_command_that_enters_another_setting_has_its_own_launcher(place):
    plain = place.probe()
    entered = assert_like_a_spawned_process(place, enter=("/usr/bin/env", "INSIDE=1"))
    assert entered["inherited"]["environment"]["INSIDE"] == "1"
    assert entered["importer"] != plain["importer"]


def test_children_share_imports_but_no_random_numbers(place):
    first, second = place.start("p"), place.start("q")
    assert first["importer"] == second["importer"]
    assert first["random"] != second["random"]


def test_a_killed_launcher_is_replaced_and_its_children_continue(place):
    first = place.start("p")
    os.kill(first["importer"], signal.SIGKILL)
    wait_for(lambda: psutil.Process(first["pid"]).ppid() != first["importer"])
    second = place.start("q")
    assert second["is_forked"]
    assert second["importer"] != first["importer"]
    assert place.processes.stop(["p", "q"], 60) == []


def test_a_launcher_that_hangs_is_killed_and_the_program_is_spawned(place, monkeypatch):
    launcher = place.probe()["importer"]
    os.kill(launcher, signal.SIGSTOP)
    monkeypatch.setattr(launchers, "RESPONSE_TIMEOUT_S", 0.05)
    assert not place.probe()["is_forked"]
    assert not psutil.pid_exists(launcher)


@pytest.mark.parametrize(
    "source",
    [
        "import socket\nshared = socket.socketpair()",
        "import threading\nthreading.Thread(target=threading.Event().wait, daemon=True).start()",
        "raise ImportError('another version')",
        "import os\nos.abort()",
    ],
    ids=["socket", "thread", "error", "crash"],
)
def test_a_program_is_spawned_if_an_import_makes_a_fork_unsafe(place, modules, source):
    (modules / "library.py").write_text(source)
    assert not place.probe(preload=("probe", "library"))["is_forked"]
    assert not place.probe()["is_forked"]  # Further attempts would double the cost of the start.
    with launchers.kept():
        place.stop()
        assert not launchers._POOL.launchers
    assert place.probe()["is_forked"]


def test_a_start_can_be_canceled_during_an_import(place, modules):
    importing = place.path / "importing"
    source = f"import time\nopen({str(importing)!r}, 'w').close()\ntime.sleep(600)"
    (modules / "library.py").write_text(source)
    launcher = place.probe()["importer"]

    def poll():
        if importing.exists():
            raise KeyboardInterrupt

    with pytest.raises(KeyboardInterrupt):
        place.start(preload=("library",), poll=poll)
    assert place.processes.pid("p") is None
    assert not psutil.pid_exists(launcher)
    assert place.probe()["is_forked"]


def test_a_launcher_ends_with_its_last_venue_unless_it_is_kept(place, tmp_path):
    other = Venue(tmp_path / "other")
    launcher = place.probe()["importer"]
    assert other.probe()["importer"] == launcher
    other.stop()
    assert psutil.pid_exists(launcher)
    with launchers.kept():
        place.stop()
        assert other.probe()["importer"] == launcher
        other.stop()
    assert not psutil.pid_exists(launcher)
    launcher = place.probe()["importer"]
    place.stop()
    assert not psutil.pid_exists(launcher)


OWNER = """
import os, signal, sys
from pathlib import Path
from oms.datadir.processes import Processes, Program

path = Path(sys.argv[1])
Processes(path / "run", path / "logs").start(Program("p", "probe", path / "p.json", (), ("probe",)))
if os.fork() == 0:
    sys.stdin.read()
    sys.exit()
os.kill(os.getpid(), signal.SIGKILL)
"""


def test_a_launcher_ends_with_its_killed_owner_even_if_a_fork_of_that_lives(place):
    command, report = [sys.executable, "-c", OWNER, place.path], place.path / "p.json"
    with subprocess.Popen(command, env=child_environment(), stdin=subprocess.PIPE) as owner:
        assert owner.wait() == -signal.SIGKILL
        wait_for(report.exists)
        launcher = json.loads(report.read_text())["importer"]
        program = psutil.Process(place.processes.pid("p"))
        assert program.pid != launcher
        wait_for(lambda: program.ppid() != launcher)


IMPORTS = """
import gc, importlib, os, random, sys
from oms.datadir import launcher

drawn = []
def draw(size, real=os.urandom):
    frame = sys._getframe(1)
    while frame.f_globals["__name__"] in ("random", "secrets", "uuid"):
        frame = frame.f_back
    drawn.append(frame.f_globals["__name__"])
    return real(size)
os.urandom = random._urandom = draw

for module in sys.argv[1:]:
    importlib.import_module(module)
assert launcher._is_safe_to_fork()
generators = [
    one for one in gc.get_objects()
    if isinstance(one, random.Random) and not isinstance(one, random.SystemRandom)
]
assert generators == [random._inst], generators  # Python seeds this one again after a fork.
assert "numpy.random" not in sys.modules
assert not {"oms.cli", "rich", "typer"} & sys.modules.keys()
print(sorted(set(drawn)))
"""


@pytest.mark.parametrize("module", PROGRAMS.values())
def test_every_program_can_be_started_by_name(module):
    assert '\nif __name__ == "__main__":' in Path(find_spec(module).origin).read_text()


def test_importing_the_programs_creates_no_thread_socket_secret_or_generator():
    modules = list(PROGRAMS.values())
    modules += [name for kind in KINDS.values() for name in kind.late_imports]
    done = subprocess.run(
        [sys.executable, "-c", IMPORTS, *modules],
        env=child_environment() | {"OPENBLAS_NUM_THREADS": "1"},
        stdin=subprocess.DEVNULL,
        capture_output=True,
        text=True,
        check=False,
    )
    assert done.returncode == 0, done.stderr
    # The key of `multiprocessing` authenticates connections, of which a venue has none.
    assert done.stdout in ("[]\n", "['multiprocessing.process']\n")

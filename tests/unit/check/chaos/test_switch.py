"""The switch of `oms chaos`: a page of shared memory that makes a node die at a chosen place."""

import errno
import os
import signal
import subprocess
import sys
import time
from pathlib import Path

from oms.check.chaos.fault_node import FaultPoints, switch_of
from oms.check.chaos.switch import FOLDER, Blow, Place, Switch, path_of
from oms.runtime import system
from tests.support.journals import make

IMPORTS = (
    "from oms.check.chaos.fault_node import FaultPoints, switch_of; "
    "from oms.check.chaos.switch import Place; "
)


def switch(venue: Path) -> Switch:
    """The switch of node n1."""
    (venue / FOLDER).mkdir()
    return Switch(path_of(venue, "n1"))


def reach(venue: Path, places: str) -> subprocess.Popen[str]:
    """A process that passes these places in turn, and prints each one that it has passed."""
    settings = str(venue / "n1" / "node.toml")
    steps = "; ".join(
        f"places.reached(Place.{place}); print('{place}', flush=True)" for place in places.split()
    )
    code = IMPORTS + f"places = FaultPoints(switch_of(['--settings', {settings!r}])); " + steps
    return subprocess.Popen([sys.executable, "-c", code], stdout=subprocess.PIPE, text=True)


def test_a_node_dies_at_the_armed_place_and_once(tmp_path: Path) -> None:
    """It passes the place before; the next process passes the same place."""
    told = switch(tmp_path)
    told.arm(Place.SYNCED)
    said, _ = (first := reach(tmp_path, "APPENDED SYNCED PUBLISHING")).communicate()
    assert (first.returncode, said) == (-signal.SIGKILL, "APPENDED\n")
    assert told.place == Place.NOWHERE
    said, _ = (again := reach(tmp_path, "SYNCED")).communicate()
    assert (again.returncode, said) == (0, "SYNCED\n")
    told.close()


def test_a_node_stands_still_where_its_power_will_go(tmp_path: Path) -> None:
    """The power can then be cut at that very instant."""
    told = switch(tmp_path)
    told.arm(Place.APPENDED, Blow.STOP)
    process = reach(tmp_path, "APPENDED")
    _, status = os.waitpid(process.pid, os.WUNTRACED)
    assert os.WIFSTOPPED(status)
    assert told.place == Place.NOWHERE
    process.kill()
    assert process.communicate()[0] == ""
    told.close()


def test_nothing_is_armed_at_first(tmp_path: Path) -> None:
    """With a new switch a node passes every place, and its clock is right."""
    told = switch(tmp_path)
    FaultPoints(switch_of(["--settings", str(tmp_path / "n1" / "node.toml")])).reached(
        Place.PROPOSED
    )
    assert (told.place, told.skew_ns) == (Place.NOWHERE, 0)
    told.close()


def test_a_clock_is_wrong_by_what_was_told(tmp_path: Path) -> None:
    """The node reads the error that was set on its switch: ahead, behind, and none."""
    told = switch(tmp_path)
    node = switch_of(["--settings", str(tmp_path / "n1" / "node.toml")])
    for skew_ns in (60_000_000_000, -1, 0):
        told.skew_ns = skew_ns
        assert node.skew_ns == skew_ns
    node.close()
    told.close()


def test_a_full_disk_is_noticed_although_the_node_has_freed_some_room(tmp_path, monkeypatch):
    """A new node deletes a partly fetched file when the disk fills, and two more segments fit."""
    told, journal = switch(tmp_path), make(tmp_path / "journal")
    fitting = [system.allocate] * 2

    def allocate(descriptor, size):
        if not fitting:
            raise OSError(errno.ENOSPC, os.strerror(errno.ENOSPC))
        fitting.pop()(descriptor, size)

    monkeypatch.setattr(system, "allocate", allocate)
    told.arm(Place.SEGMENT_WANTED)
    deadline = time.monotonic() + 30
    while not journal.is_low and time.monotonic() < deadline:
        FaultPoints(told)._hurry(journal._writer)
        time.sleep(0.001)
    is_low = journal.is_low
    journal.close()
    assert (is_low, fitting, told.place) == (True, [], Place.SEGMENT_WANTED)
    told.close()

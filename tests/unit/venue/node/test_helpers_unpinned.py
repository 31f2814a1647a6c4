"""The threads and processes that a pinned matching thread creates leave its CPU."""

import os
import socket
import threading

import pytest

from oms._core import Engine
from oms.runtime import affinity
from oms.venue.node.events.old_days import OldDays
from oms.venue.node.recovery.snapshots import Snapshots
from oms.venue.node.recovery.state_copy import CopiedBeside
from oms.wire.transport import names
from tests.support.node_parts import CLUSTER_ID, login, silent_log
from tests.support.node_replica import OneReplica

ALLOWED = os.sched_getaffinity(0)
MATCHING, SHARED = {max(ALLOWED)}, ALLOWED - {max(ALLOWED)}

pytestmark = pytest.mark.skipif(not SHARED, reason="it requires two CPUs")


@pytest.fixture(autouse=True)
def pinned(monkeypatch):
    monkeypatch.setattr(affinity._PROCESS, "unpinned", None)
    with affinity.running_on(SHARED):
        affinity.pin(*MATCHING)
        yield
        assert os.sched_getaffinity(0) == MATCHING


class Probe:
    """Replaces a helper thread's work, and records the CPUs on which that work would run."""

    def __init__(self, result):
        self._result = result
        self._called = threading.Event()

    def __call__(self, *_):
        self._cpus = os.sched_getaffinity(0)
        self._called.set()
        return self._result

    def cpus(self):
        assert self._called.wait(60)
        return self._cpus


def test_the_process_that_copies_the_state():
    """The child is inspected after its exit, so it cannot change its own CPUs any more."""
    copy = CopiedBeside(Engine())
    os.waitid(os.P_PID, copy._process, os.WEXITED | os.WNOWAIT)
    cpus = os.sched_getaffinity(copy._process)
    copy.drop()
    assert cpus == SHARED


def test_the_thread_that_writes_a_snapshot(tmp_path, monkeypatch):
    one = OneReplica(tmp_path, Engine())
    one.apply(login())
    snapshots = Snapshots(
        tmp_path / "snapshots", engine=one.engine, event_log=one.event_log, cluster_id=CLUSTER_ID,
        turn=0, node_count=1, say=silent_log(), events_crc=one.event_log.day_crc,
    )  # fmt: skip
    monkeypatch.setattr(snapshots, "_write", probe := Probe(None))
    snapshots.start()
    assert probe.cpus() == SHARED


def test_the_thread_that_compresses_old_days(tmp_path, monkeypatch):
    old_days = OldDays(tmp_path, 0, silent_log())
    monkeypatch.setattr(old_days, "steps", probe := Probe([]))
    old_days.tidy()
    assert probe.cpus() == SHARED


def test_the_thread_that_looks_up_a_name(monkeypatch):
    found = [(socket.AF_INET, socket.SOCK_STREAM, 0, "", ("127.0.0.1", 7001))]
    monkeypatch.setattr(socket, "getaddrinfo", probe := Probe(found))
    names.look_up("unpinned.invalid")
    assert probe.cpus() == SHARED

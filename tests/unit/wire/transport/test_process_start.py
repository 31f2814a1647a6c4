"""What a process does first: it raises its limit of open files, and goes to its core."""

import os
import resource
import socket
import subprocess
import sys

import pytest

from oms.bounds import OPEN_FILES_MAX
from oms.config import SettingsError
from oms.wire.transport import process_start
from oms.wire.transport.process_start import (
    open_files_max,
    pin_to_core,
    raise_open_files,
    wait_for_name,
)


def test_the_limit_of_open_files_is_the_hard_one() -> None:
    """In a process of its own, which begins with less than it may have."""
    program = (
        "import resource\n"
        "from oms.wire.transport.process_start import open_files_max, raise_open_files\n"
        "resource.setrlimit(resource.RLIMIT_NOFILE, (64, 256))\n"
        "raise_open_files()\n"
        "print(open_files_max(), *resource.getrlimit(resource.RLIMIT_NOFILE))\n"
    )
    done = subprocess.run(
        [sys.executable, "-c", program], capture_output=True, text=True, check=False
    )
    assert done.stdout.split() == ["256", "256", "256"], done.stderr


@pytest.mark.parametrize(
    ("soft", "hard", "wanted"),
    [
        (1_024, 1 << 30, [(OPEN_FILES_MAX, 1 << 30)]),
        (1_024, resource.RLIM_INFINITY, [(OPEN_FILES_MAX, resource.RLIM_INFINITY)]),
        (OPEN_FILES_MAX + 1, 1 << 30, []),
        (resource.RLIM_INFINITY, resource.RLIM_INFINITY, []),
    ],
)
def test_no_more_files_are_asked_for_than_there_is_use_for(
    monkeypatch: pytest.MonkeyPatch, soft: int, hard: int, wanted: list[tuple[int, int]]
) -> None:
    """Nor is a limit lowered that is higher already."""
    asked: list[tuple[int, int]] = []
    monkeypatch.setattr(resource, "getrlimit", lambda _kind: (soft, hard))
    monkeypatch.setattr(resource, "setrlimit", lambda _kind, limits: asked.append(limits))
    raise_open_files()
    assert asked == wanted


def test_a_limit_that_cannot_be_raised_is_lived_with(monkeypatch: pytest.MonkeyPatch) -> None:
    before = resource.getrlimit(resource.RLIMIT_NOFILE)

    def refuse(_kind: int, _limits: tuple[int, int]) -> None:
        raise ValueError("not allowed to raise maximum limit")

    monkeypatch.setattr(resource, "setrlimit", refuse)
    raise_open_files()
    assert open_files_max() == before[0]


@pytest.mark.parametrize("core", [4095, -1, 1 << 40])
def test_a_core_that_is_not_there_is_answered_with_those_that_are(core: int) -> None:
    cores = os.sched_getaffinity(0)
    with pytest.raises(SettingsError) as refused:
        pin_to_core(core)
    what, why, _do, _read = str(refused.value).splitlines()
    assert str(core) in what
    assert why.endswith(": " + ", ".join(map(str, sorted(cores))))
    assert os.sched_getaffinity(0) == cores


def test_a_core_that_is_there_is_taken_and_none_leaves_the_thread_free() -> None:
    cores = os.sched_getaffinity(0)
    try:
        pin_to_core(None)
        assert os.sched_getaffinity(0) == cores
        pin_to_core(max(cores))
        assert os.sched_getaffinity(0) == {max(cores)}
    finally:
        os.sched_setaffinity(0, cores)


class Names:
    """A name server that answers late, and time that passes while it is waited for."""

    def __init__(self, patch: pytest.MonkeyPatch, known_at_s: float) -> None:
        self.now_s = 0.0
        self._known_at_s = known_at_s
        patch.setattr(process_start.time, "monotonic", lambda: self.now_s)
        patch.setattr(process_start.time, "sleep", self.sleep)
        patch.setattr("oms.wire.transport.names._names", {})
        patch.setattr(socket, "getaddrinfo", self.ask)

    def sleep(self, seconds: float) -> None:
        self.now_s += seconds

    def ask(self, *_):
        if self.now_s < self._known_at_s:
            raise socket.gaierror(socket.EAI_AGAIN, "Temporary failure in name resolution")
        return [(socket.AF_INET, socket.SOCK_STREAM, 6, "", ("127.0.0.1", 0))]


def test_a_name_server_that_comes_late_is_waited_for(monkeypatch: pytest.MonkeyPatch) -> None:
    names = Names(monkeypatch, known_at_s=5.0)
    wait_for_name("node-1:7001")
    assert 5.0 <= names.now_s < 6.0


def test_a_name_that_nobody_knows_is_refused_in_words(monkeypatch: pytest.MonkeyPatch) -> None:
    names = Names(monkeypatch, known_at_s=1e9)
    with pytest.raises(SettingsError, match=r"host name node-1\n.*Temporary"):
        wait_for_name("node-1:7001")
    assert names.now_s >= process_start.NAME_WAIT_S
    wait_for_name("10.0.0.1:7001")
    wait_for_name("[fd00::1]:7001")

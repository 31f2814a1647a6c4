"""Each function of oms/runtime/system.py has the same effect with and without the call that it
prefers.
"""

import contextlib
import errno
import fcntl
import mmap
import os
import socket
import subprocess
import sys

import pytest

from oms.config import SettingsError
from oms.runtime import system
from oms.wire.transport.process_start import pin_to_core
from tests.portability.pretending import SYSTEMS, pretend


@pytest.fixture(params=SYSTEMS)
def _each_system(request, monkeypatch):
    pretend(request.param, monkeypatch)


@pytest.fixture
def file(tmp_path):
    with (tmp_path / "file").open("w+b", buffering=0) as opened:
        yield opened


@pytest.mark.usefixtures("_each_system")
class TestOnEachSystem:
    def test_allocating_extends_a_file_but_never_shortens_it(self, file):
        file.write(b"abc")
        system.allocate(file.fileno(), 10)
        system.allocate(file.fileno(), 2)
        assert os.pread(file.fileno(), 20, 0) == b"abc" + bytes(7)

    def test_reserving_blocks_keeps_the_size(self, file):
        assert system.reserve_blocks(file.fileno(), 0, 1 << 16) in {0, errno.ENOTSUP}
        assert os.fstat(file.fileno()).st_size == 0

    def test_a_failed_sync_is_reported(self):
        with pytest.raises(OSError, match="Bad file descriptor"):
            system.sync_data(1 << 20)

    def test_an_anonymous_file_can_be_mapped_and_has_no_name(self):
        with os.fdopen(system.anonymous_file("test"), "w+b", buffering=0) as opened:
            opened.write(b"state")
            with mmap.mmap(opened.fileno(), 0, prot=mmap.PROT_READ) as mapped:
                assert mapped[:] == b"state"
            assert os.fstat(opened.fileno()).st_nlink == 0
            assert not os.get_inheritable(opened.fileno())

    def test_a_socket_can_be_bound_at_a_long_path(self, tmp_path):
        path = tmp_path / ("x" * 120) / "g1.sock"
        path.parent.mkdir()
        with socket.socket(socket.AF_UNIX) as server, system.short_socket_path(path) as name:
            assert len(name) <= 103
            server.bind(name)
        assert path.is_socket()

    def test_only_the_listening_process_is_reported(self):
        with socket.create_server(("127.0.0.1", 0)) as server:
            port = server.getsockname()[1]
            assert system.is_listening(os.getpid(), port)
            assert not system.is_listening(os.getppid(), port)
        assert not system.is_listening(os.getpid(), port)

    def test_resident_memory_grows_with_touched_pages(self):
        before = system.resident_bytes()
        with mmap.mmap(-1, 32 << 20) as memory:
            memory[:: mmap.PAGESIZE] = b"x" * (len(memory) // mmap.PAGESIZE)
            assert 16 << 20 < system.resident_bytes() - before < 64 << 20

    def test_a_process_is_found_by_its_environment(self):
        command = [sys.executable, "-S", "-c", "print(flush=True); input()"]
        pipes = {"stdin": subprocess.PIPE, "stdout": subprocess.PIPE}
        with subprocess.Popen(command, env=os.environ | {"MARK": "a=b"}, **pipes) as child:
            child.stdout.readline()
            assert child.pid in system.process_ids()
            assert "MARK=a=b" in system.environment_of(child.pid)
            child.communicate(b"\n")
        with pytest.raises(OSError):  # noqa: PT011  # Each way has its own subclass.
            system.environment_of(child.pid)


@pytest.mark.parametrize("number", [errno.ENOSYS, errno.EPERM])
def test_a_kernel_or_sandbox_may_refuse_a_pidfd(monkeypatch, number):
    def refuse(_pid):
        raise OSError(number, os.strerror(number))

    monkeypatch.setattr(os, "pidfd_open", refuse, raising=False)
    with contextlib.closing(system.ProcessHandle(os.getpid())) as handle:
        assert not handle.exits_within(0)


@pytest.mark.parametrize(("refusal", "calls"), [(0, [51]), (errno.ENOTSUP, [51, "fsync"])])
def test_macos_flushes_the_drives_cache_where_it_can(monkeypatch, refusal, calls):
    made = []

    def control(_fd, command):
        made.append(command)
        if refusal:
            raise OSError(refusal, os.strerror(refusal))

    pretend("macos", monkeypatch)
    monkeypatch.setattr(fcntl, "F_FULLFSYNC", 51, raising=False)
    monkeypatch.setattr(fcntl, "fcntl", control)
    monkeypatch.setattr(os, "fsync", lambda _fd: made.append("fsync"))
    system.sync_data(0)
    assert made == calls


def test_the_setting_core_is_rejected_where_it_would_have_no_effect(monkeypatch):
    pretend("macos", monkeypatch)
    with pytest.raises(SettingsError, match="cannot pin"):
        pin_to_core(0)

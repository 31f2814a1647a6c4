"""Every kind of ZeroMQ socket with a full queue survives a peer that dies, hangs or returns."""

import contextlib
import signal
import subprocess
import sys
import time

import pytest

from oms.datadir.ports import free_ports
from oms.wire.transport.sockets import UNACKNOWLEDGED_MS
from tests.support import queue_ends
from tests.support.key_files import make_keys
from tests.support.queue_ends import CONNECTIONS, QUEUE

pytestmark = pytest.mark.integration

ALL_TIMERS_S = UNACKNOWLEDGED_MS / 1000 + 2


class Pair:
    """A sending and a receiving process."""

    def __init__(self, keys, stack):
        self.arguments = [keys, *map(str, free_ports(len(CONNECTIONS)))]
        self.stack = stack
        self.processes = {}

    def start(self, side):
        command = [sys.executable, "-m", queue_ends.__name__, side, *self.arguments]
        process = subprocess.Popen(
            command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, bufsize=0
        )
        self.processes[side] = self.stack.enter_context(process)
        self.stack.callback(process.kill)

    def run(self, side, command):
        process = self.processes[side]
        assert process.poll() is None, f"the {side} has exited"
        process.stdin.write(f"{command}\n".encode())
        assert process.stdout.readline() == b"done\n", f"the {side} exited with {process.wait()}"

    def assert_delivers(self, text):
        self.run("sender", f"repeat {text}")
        self.run("receiver", f"expect {text}")


@pytest.fixture
def pair(tmp_path):
    make_keys(tmp_path / "keys", ["n1"])
    with contextlib.ExitStack() as stack:
        made = Pair(tmp_path / "keys", stack)
        made.start("sender")
        made.start("receiver")
        made.assert_delivers("before")
        yield made


@pytest.mark.parametrize("side", ["sender", "receiver"])
@pytest.mark.parametrize("failure", [signal.SIGKILL, signal.SIGSTOP], ids=["dies", "hangs"])
def test_messages_flow_again_after_a_failure_with_full_queues(pair, side, failure):
    pair.run("sender", f"flood {6 * QUEUE} 4000")  # This also fills the kernel's buffers.
    pair.processes[side].send_signal(failure)
    time.sleep(ALL_TIMERS_S)
    if failure == signal.SIGKILL:
        pair.start(side)
    else:
        pair.processes[side].send_signal(signal.SIGCONT)
    pair.run("sender", "repeat unread")
    time.sleep(1)  # New connections are made while the old messages are still unread.
    pair.assert_delivers("after")

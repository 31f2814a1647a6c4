"""A program that drops a connection without closing it neither hangs nor leaks its sockets."""

import subprocess
import sys

import zmq

from oms.wire.transport import sockets

# A caught exception's traceback puts the objects of its frames into such a cycle.
IN_A_CYCLE = """
import gc, zmq
from oms.wire.transport import sockets

class Owner:
    def __init__(self):
        self.context = sockets.context_of(self)
        self.socket = self.context.socket(zmq.DEALER)
        self.itself = self

for _ in range(3):
    Owner()
    gc.collect()
print("finished")
"""


class Owner:
    pass


def test_the_garbage_collector_does_not_wait_for_the_sockets():
    done = subprocess.run(
        [sys.executable, "-c", IN_A_CYCLE], capture_output=True, text=True, timeout=120, check=True
    )
    assert done.stdout == "finished\n"


def test_the_sockets_are_closed_with_their_owner():
    owner = Owner()
    context = sockets.context_of(owner)
    socket = context.socket(zmq.DEALER)
    assert not socket.closed
    del owner
    assert socket.closed
    assert context.closed

"""Anything that would run in real time fails the simulation."""

import _thread
import threading
import time
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from unittest import mock

import pytest

from oms.bounds import SNAPSHOT_COPY_BYTES_MAX
from oms.venue.node.recovery.state_copy import copy_state
from oms.wire.transport import names
from tests.simulation.seams import Seams
from tests.simulation.world import World


def copy_a_large_state() -> None:
    engine = mock.Mock(open_orders=0, snapshot_beside=mock.Mock(), join_pages=mock.Mock())
    copy_state(engine, SNAPSHOT_COPY_BYTES_MAX + 1)


@pytest.mark.parametrize(
    ("what", "call"),
    [
        ("a real thread", lambda: threading.Thread(target=int).start()),
        ("a real thread", lambda: _thread.start_new_thread(int, ())),
        ("a real thread", lambda: ThreadPoolExecutor(1).submit(int)),
        ("a real thread", lambda: names.look_up("simulated.invalid")),
        ("a real sleep", lambda: time.sleep(0)),
        ("a forked process", copy_a_large_state),
    ],
)
def test_real_concurrency_fails_the_run(
    tmp_path: Path, what: str, call: Callable[[], object]
) -> None:
    world = World(1, str(tmp_path))
    with Seams(world, tmp_path).in_place(), pytest.raises(AssertionError, match=what):
        call()
    assert world.faults == [f"0.000 s: {what} is not allowed in the simulation"]

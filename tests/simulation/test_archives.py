"""Old days are removed and compressed safely, whichever file operation a failure interrupts."""

import itertools
import random
from collections.abc import Callable, Iterator
from pathlib import Path
from typing import cast

import pytest

from oms.runtime.process_log import Log
from oms.venue.replication.packed_file import PACKED, PIECE_BYTES, read_file
from tests.simulation.disk import Order
from tests.simulation.faults import Fault
from tests.simulation.many import Runner
from tests.simulation.member import SaidLog
from tests.simulation.seams import Seams, SteppedOldDays
from tests.simulation.world import NEVER, SECOND, Process, World

pytestmark = pytest.mark.property
RECORDS = PIECE_BYTES // 128 + 3


def records(first_seq: int, count: int) -> bytes:
    rest = random.Random(first_seq).randbytes(112)
    numbers = range(first_seq, first_seq + count)
    return b"".join(bytes(8) + number.to_bytes(8, "little") + rest for number in numbers)


KEPT = {
    "20261202/events.log": records(2, RECORDS),
    "20261202/segment-00000002": random.Random(2).randbytes(2_000),
    "20261203/events.log": records(2 + RECORDS, 2),
}
REMOVED = {"20261201/events.log": bytes(128), "20261201/segment-00000001": bytes(100)}
TIDY = ["20261202/events.log.packed", "20261202/segment-00000002.packed", "20261203/events.log"]
# The removal takes two unlinks and an rmdir. The two compressed files have three pieces in all, and
# each also takes a write of its end, two syncs, a rename and an unlink.
OPERATIONS = 3 + 3 + 2 * 5
STEPS = OPERATIONS + 2  # The creation of a file is a step too.
OUTCOMES = 12  # Each power cut is repeated this many times, because the disk loses data at random.


class Archivist(Process):
    """A node that only works on its old days, and keeps two days."""

    def __init__(self, root: Path, seed: int) -> None:
        super().__init__(World(seed, str(root)), "n1")
        self.seams = Seams(self.world, root)
        self.archive = root / self.name / "archive"
        for name, content in (KEPT | REMOVED).items():
            (self.archive / name).parent.mkdir(parents=True, exist_ok=True)
            (self.archive / name).write_bytes(content)

    def begin(self) -> None:
        self.seams.disk.born(self.name)
        SteppedOldDays(self.archive, 2, cast("Log", SaidLog(self.world, self.name))).tidy()

    def step(self) -> int:
        return NEVER

    def died(self, *, is_power_lost: bool) -> None:
        self.seams.forget(self, is_power_lost=is_power_lost)
        if is_power_lost:
            self.seams.disk.lose_power(self.name)

    def work(self, order: Order | None = None) -> None:
        """Start the process, and run it until it has finished or died."""
        self.start()
        if order is not None:
            self.seams.disk.orders[self.name] = order
        self.world.run(self.world.now_ns + SECOND)
        assert not self.world.faults

    def assert_complete(self) -> None:
        """Each kept file exists in at least one form, and each form has the original content."""
        for name, content in KEPT.items():
            forms = (self.archive / name, self.archive / (name + PACKED))
            assert {read_file(path) == content for path in forms if path.exists()} == {True}, name

    def assert_recovers(self) -> None:
        """Nothing is lost, and the next process finishes the work."""
        self.assert_complete()
        self.work()
        self.assert_complete()
        assert sorted(self.archive.glob("*/*")) == [self.archive / name for name in TIDY]
        assert not (self.archive / "20261201").exists()


@pytest.fixture
def node(tmp_path: Path) -> Iterator[Archivist]:
    made = Archivist(tmp_path, 1)
    with made.seams.in_place():
        yield made


def test_every_operation_goes_through_the_simulated_disk(node: Archivist) -> None:
    """The other tests interrupt the work at each of these operations and steps."""
    steps: list[str] = []
    node.seams.on_old_days_step.append(lambda name: bool(steps.append(name)))
    node.work()
    assert node.seams.disk.calls == {"n1": OPERATIONS}
    assert len(steps) == STEPS


@pytest.mark.parametrize("count", range(1, OPERATIONS + 1))
def test_a_power_cut_after_any_operation_loses_nothing(tmp_path: Path, count: int) -> None:
    for seed in range(OUTCOMES):
        node = Archivist(tmp_path / str(seed), 100 * count + seed)
        with node.seams.in_place():
            node.work(Order(count, is_power_lost=True, is_after=True))
            assert not node.is_up
            node.assert_recovers()


@pytest.mark.parametrize("trouble", ["full", "broken"])
def test_a_disk_error_after_any_step_loses_nothing(tmp_path: Path, trouble: str) -> None:
    warnings = 0
    for count in range(1, STEPS + 1):
        node = Archivist(tmp_path / str(count), count)
        troubled: dict[str, None] = getattr(node.seams.disk, trouble)
        node.seams.on_old_days_step.append(_failing_after(count, troubled))
        with node.seams.in_place():
            node.work()
            assert node.is_up
            warnings += node.world.seen["archive_not_tidied"]
            troubled.clear()
            node.kill(is_power_lost=True)
            node.assert_recovers()
    # No write follows the last five steps, and no sync follows the last two.
    assert warnings == STEPS - {"full": 5, "broken": 2}[trouble]


def _failing_after(count: int, troubled: dict[str, None]) -> Callable[[str], bool]:
    numbers = itertools.count(1)

    def strike(name: str) -> bool:
        if next(numbers) == count:
            troubled[name] = None
        return name in troubled

    return strike


def test_a_paused_node_does_not_work_on_old_days(node: Archivist) -> None:
    node.pause(2 * SECOND)
    node.work()
    assert not node.seams.disk.calls
    node.world.run(node.world.now_ns + 2 * SECOND)
    assert node.seams.disk.calls == {"n1": OPERATIONS}


def test_a_seed_cuts_the_power_in_the_middle_of_a_compression(runner: Runner) -> None:
    result = runner.play(2, [Fault(0, SECOND, "power cut in compression")])
    assert not result.faults
    assert result.seen["power cut in compression"]
    assert result.seen["day_packed"]
    assert result.seen["compressed file checked"]

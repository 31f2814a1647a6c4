"""Members on one clock, network and disk, and how everything is well again after the faults.

Base of the whole venue (simulation.py) and of replicated logs alone (logs.py).
"""

from collections import Counter
from collections.abc import Callable, Iterable
from pathlib import Path
from random import Random
from typing import Any, TextIO

from tests.simulation.seams import Seams
from tests.simulation.world import Process, World


class Cluster:
    """What faults can hit (`hits.Venue`)."""

    def __init__(self, seed: int, root: Path, trace: TextIO | None = None) -> None:
        self.seed = seed
        self.world = World(seed, str(root), trace)
        self.seams = Seams(self.world, root / "venue")
        self.nodes: dict[str, Any] = {}  # members, by name
        self.gateways: dict[str, Any] = {}
        self.done: Counter[str] = Counter()  # faults that came, by kind
        self.is_healing = False

    def later(self, delay_ns: int, call: Callable[[], object]) -> None:
        """Call it after a while, unless everything is to be well by then."""

        def unless_healing() -> None:
            if not self.is_healing:
                call()

        self.world.after(delay_ns, unless_healing)

    def format_on_hosts(self) -> None:
        """In half of all runs, the nodes begin on separate hosts, and must be admitted first."""
        if self.world.stream("hosts").random() < 0.5:
            for node in self.nodes.values():
                node.empty_volume()

    def leader(self) -> Any:  # a member of whichever kind
        """The node that leads in the highest term, if one does."""
        leading = [
            (status.term, name)
            for name, process in self.nodes.items()
            if process.log is not None and (status := process.log.status()).role == "leader"
        ]
        return self.nodes[max(leading)[1]] if leading else None

    def expect(
        self, planned: Iterable[Any], kinds: dict[str, Callable[[Any, Random], None]]
    ) -> None:
        """These faults come at their times."""
        for fault in planned:
            self.world.after(fault.at_ns, lambda fault=fault: self._comes(fault, kinds[fault.kind]))

    def _comes(self, fault: Any, hit: Callable[[Any, Random], None]) -> None:
        self.world.note("fault", fault.number, fault.kind)
        self.done[fault.kind] += 1
        hit(self, fault.draw(self.seed))

    def end_faults(self) -> None:
        """Nothing goes wrong any more."""
        disk = self.seams.disk
        self.world.note("healing")
        self.is_healing = True
        self.seams.network.heal()
        for trouble in (disk.slow, disk.orders, disk.full, disk.broken):
            trouble.clear()
        self.world.on_said.clear()
        self.seams.on_old_days_step.clear()

    def wake(self, processes: Iterable[Process]) -> None:
        """Paused processes go on, dead ones are started, every clock is right."""
        for process in processes:
            process.paused_until_ns = process.skew_ns = 0
            if not process.is_up:
                self.seams.disk.put_back(process.name)
            if not process.is_up:
                process.start()
            process.wake()

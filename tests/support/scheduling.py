"""Assigns test files to pytest-xdist's workers, in the same way in every run.

The plan depends only on the collected files, the number of workers and `tests/costs.txt`. Tests
with processes mostly wait, so the last worker prefers files that only compute. Each worker begins
with its part of the quick list.
"""

import re
from enum import IntEnum
from functools import cache
from typing import Final

from xdist.scheduler import LoadFileScheduling

from tests.support.cost_record import read_costs
from tests.support.lists import QUICK_LIST, ROOT, entries, file_of

PROCESSES: Final = ("tests/hosts/", "tests/integration/", "tests/life/", "tests/portability/")
UNRECORDED_S: Final = 0.7
QUICK_PART_S: Final = 10  # The estimate for a file of which the quick list names single tests.
# This file of the release list has no record, and takes so long that it must start early.
ESTIMATED_S: Final = {"tests/readers/test_new_seeds.py": 2500}
# On a slow host, the other workers' venues leave the last worker little CPU time. It gets less
# work, because it must not finish alone while a core is idle. Two workers can use both cores.
LAST_WORKER_WEIGHT: Final = 2.5
# A release run starts these files first, in this order, because they take the longest.
LONG_IN_RELEASE: Final = (
    "tests/mutants/test_mutants.py",
    "tests/integration/test_drill.py",
    "tests/properties/test_million.py",
    "tests/properties/test_random_logs.py",
    "tests/integration/test_sdks.py",
    "tests/model/test_product_follows.py",
    "tests/properties/test_export.py",
    "tests/integration/test_http_page_random.py",
    "tests/integration/test_upgrade.py",
    "tests/hosts/test_new_python_services.py",
    "tests/integration/test_container.py",
    "tests/integration/test_measuring.py",
    "tests/integration/test_health_verdict.py",
    "tests/portability/test_installed.py",
    "tests/hosts/test_repairs.py",
    "tests/hosts/test_single_failures.py",
)


class Kind(IntEnum):
    """What a file's tests do, in the order in which a worker with a venue takes them."""

    SHARE_A_VENUE = 0
    START_PROCESSES = 1
    COMPUTE = 2


@cache
def kind_of(file):
    if not file.startswith(PROCESSES):
        return Kind.COMPUTE
    text = re.sub(r'(?s)""".*?"""', "", (ROOT / file).read_text("utf-8"))
    takes_it = r"(?m)^(def test_|@pytest\.fixture.*\ndef )\w+\([^)]*\bvenue\b"
    is_shared = re.search(takes_it, text) and "\ndef venue(" not in text
    return Kind.SHARE_A_VENUE if is_shared else Kind.START_PROCESSES


def plan(files, worker_count):
    """Return each worker's files in order. The worker with the least work takes the next file."""
    quick = set(map(file_of, entries(ROOT / QUICK_LIST)))
    recorded = {file: cost.duration_s for file, cost in read_costs(ROOT).files.items()}
    recorded |= ESTIMATED_S
    files = list(files)
    if quick.issuperset(files):
        recorded |= dict.fromkeys(quick.difference(entries(ROOT / QUICK_LIST)), QUICK_PART_S)
    left = {file: recorded.get(file, UNRECORDED_S) for file in files}
    queues, totals_s = [[] for _ in range(worker_count)], [0.0] * worker_count
    while left:
        worker = totals_s.index(min(totals_s))
        sign = -1 if worker == worker_count - 1 else 1
        *_, file = min((one not in quick, sign * kind_of(one), -left[one], one) for one in left)
        queues[worker].append(file)
        is_crowded_out = worker == worker_count - 1 >= 2 and file not in quick
        totals_s[worker] += left.pop(file) * (LAST_WORKER_WEIGHT if is_crowded_out else 1)
    return queues


class FixedScheduling(LoadFileScheduling):
    """Follows `plan`, however long the files really take."""

    _queues = None

    def _files_left_for(self, node):
        if self._queues is None:
            workers = sorted(self.nodes, key=lambda one: int(one.gateway.id.removeprefix("gw")))
            self._queues = dict(zip(workers, plan(self.workqueue, len(workers)), strict=True))
        if node not in self._queues:  # It replaces a worker that has crashed.
            crashed = max(self._queues.keys() - self.nodes, key=self._files_left_for)
            self._queues[node] = self._queues.pop(crashed)
        return [file for file in self._queues[node] if file in self.workqueue]

    def _assign_work_unit(self, node):
        if files := self._files_left_for(node):
            self.workqueue.move_to_end(files[0], last=False)
            super()._assign_work_unit(node)
        if len(files) <= 1:
            node.shutdown()


class SharingScheduling(FixedScheduling):
    """Lets a worker take the others' files after its own. A release run has no recorded times.

    The files with new seeds come before all others, because they are the most likely to fail. The
    long files follow, so that none of them runs alone at the end.
    """

    def _files_left_for(self, node):
        files = dict.fromkeys([*super()._files_left_for(node), *self.workqueue])
        return sorted(files, key=_place_in_release)


def _place_in_release(file):
    if file.endswith("/test_new_seeds.py"):
        return -1
    return LONG_IN_RELEASE.index(file) if file in LONG_IN_RELEASE else len(LONG_IN_RELEASE)

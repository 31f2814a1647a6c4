"""Which worker runs which test when pytest has several; one seed for all, ports for each.

`scripts/test` has three, made for two cores: what starts venues of its own needs both for moments
and waits for much of its time, so two such run beside one that only computes.
"""

import gc
import os
import re
from enum import IntEnum
from functools import cache
from pathlib import Path
from typing import Final

from hypothesis import HealthCheck, settings
from xdist.scheduler import LoadScopeScheduling

import oms.replication.library  # noqa: F401  # It must be the first to import PySyncObj.
from oms.local import ports
from tests.support import costs, idle_venue, last_words, strict_skips
from tests.support.seeds import seed_of_this_run

ROOT: Final = Path(__file__).parents[1]
PROCESSES: Final = ("tests/hosts/", "tests/integration/", "tests/portability/")
_PROFILE: Final = "busy machine"  # an example may take any time there
settings.register_profile(
    _PROFILE, parent=settings.default, deadline=None, suppress_health_check=[HealthCheck.too_slow]
)
settings.load_profile(_PROFILE)


class Kind(IntEnum):
    """What a file's tests do, in the order in which a worker with a venue takes them."""

    SHARE_A_VENUE = 0
    START_PROCESSES = 1
    COMPUTE = 2


@cache
def kind_of(scope):
    """Of the file that xdist's scope begins with; an id with colons has more behind it."""
    file = scope.partition("::")[0]
    if not file.startswith(PROCESSES):
        return Kind.COMPUTE
    text = re.sub(r'(?s)""".*?"""', "", (ROOT / file).read_text("utf-8"))
    takes_it = r"(?m)^(def test_|@pytest\.fixture.*\ndef )\w+\([^)]*\bvenue\b"
    is_shared = re.search(takes_it, text) and "\ndef venue(" not in text
    return Kind.SHARE_A_VENUE if is_shared else Kind.START_PROCESSES


class VenuesBesideComputing(LoadScopeScheduling):
    """The last worker prefers files whose tests compute, the others those that share a venue, then
    those that start processes. A worker that finds none of its kind takes one of the other.
    """

    def _assign_work_unit(self, node):
        sign = -1 if node is self.nodes[-1] else 1
        file = min(self.workqueue, key=lambda file: sign * kind_of(file))
        self.workqueue.move_to_end(file, last=False)
        super()._assign_work_unit(node)


def pytest_addoption(parser):
    parser.addoption(
        "--strict-skips", action="store_true", help="Fail a test that is skipped unexpectedly."
    )


def pytest_configure(config):
    """Workers have the environment of the process that starts them, and so its seed."""
    os.environ.setdefault("QUORATE_SEED", seed_of_this_run())
    config.pluginmanager.register(costs)
    config.pluginmanager.register(last_words)
    if config.getoption("--strict-skips"):
        config.pluginmanager.register(strict_skips)
    if hasattr(config, "workerinput"):
        worker = config.workerinput
        keep_ports(int(worker["workerid"].removeprefix("gw")), worker["workercount"])


def keep_ports(number, count):
    """A venue's ports are free while it is stopped, and between their choice and its start: another
    worker's venue must not take them meanwhile.
    """
    allowed = ports.port_range()
    share = len(allowed) // count
    own = allowed[number * share :][:share]
    os.environ[ports.RANGE_VARIABLE] = f"{own[0]}-{own[-1]}"  # Child processes inherit it.


def pytest_collection_finish():
    """Exempt the collected tests from garbage collection.

    They are half a million objects. On a busy machine, scanning them pauses the worker's clients
    and relays for longer than an election timeout.
    """
    gc.collect()
    gc.freeze()


def pytest_runtest_setup(item):
    """Stop the shared venue while tests do not use it, and start it when one does."""
    [*_, wanted] = item._fixtureinfo.name2fixturedefs.get("venue", [None])
    if wanted is not None and not wanted.baseid:  # or it is another one, of the file
        idle_venue.wake(item.config)
    elif kind_of(item.nodeid) is not Kind.SHARE_A_VENUE:
        idle_venue.rest(item.config)


def pytest_report_header():
    """How to have the same random tests again."""
    return f"seed: {os.environ['QUORATE_SEED']}"


def pytest_xdist_make_scheduler(config, log):
    """In the place of xdist's own."""
    return VenuesBesideComputing(config, log)

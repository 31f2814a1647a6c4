"""Capacities are raised among all other commands, and a node can rehearse that first.

The reference engine only changes its numbers, so it shows that a rebuild changes nothing else.
"""

import os
import subprocess
import sys

import pytest

from oms.bounds import BATCH_HEADER_BYTES
from oms.messages import admin_commands as ac
from oms.messages.capacities import CAPACITIES, key_of
from oms.messages.enums import Table
from oms.messages.packing import pack_batch
from oms.messages.reasons import RejectReason
from oms.messages.records import RULES_KNOWN
from tests.properties import operations, venues
from tests.properties.compare import compare_one_venue, engine_factory
from tests.properties.comparison import Mix
from tests.properties.generator import Generator, LinkGenerator
from tests.properties.signing_venue import SigningVenue
from tests.properties.steps import Planned, Step
from tests.properties.test_bounds import MODULES
from tests.support.seeds import seed_of_this_run

pytestmark = pytest.mark.property
COMMANDS = 700


class Growing:
    """Raises capacities often, and most often while work is pending."""

    def next_step(self, venue):
        is_busy = venue.tasks or venue.uncrossing or venue.numbers.sweep_slot
        if venue.live and self._dice.rng.random() < (0.5 if is_busy else 0.08):
            command = operations.set_capacity(self._dice, venue)
            return Step(venue.numbers.last_timestamp + 1, (Planned(command),))
        return super().next_step(venue)


@pytest.mark.parametrize("base", [Generator, LinkGenerator])
def test_a_rebuild_changes_only_the_capacities(monkeypatch, base):
    monkeypatch.setattr(venues, "RULES_OLDEST", RULES_KNOWN)
    seed, mix = seed_of_this_run(), Mix()
    print(f"seed {seed}")
    growing = type("Generator", (Growing, base), {})
    for number in range(2):
        name = f"growth.{seed}.{number}"
        mix += compare_one_venue(name, COMMANDS, engine_factory(), make_generator=growing)
    assert mix["DIRECTORY_CHANGED"] > 20


@pytest.mark.parametrize("module", MODULES)
@pytest.mark.parametrize("table", Table, ids=key_of)
def test_each_capacity_rises_up_to_its_ceiling_and_never_falls(module, table):
    venue = SigningVenue(module, trades_max=4, currencies_max=2)
    key, ceiling = key_of(table), CAPACITIES[table].ceiling
    before = venue.engine.directory().capacities

    def set_to(size):
        return venue.do(ac.SetCapacity(*venue.sign(), **{key: size}))[-1].reason

    assert set_to(before[key] - 1) == set_to(ceiling + 1) == RejectReason.BAD_VALUE
    assert set_to(ceiling) == RejectReason.NONE
    if table is Table.TRADES:
        assert venue.engine.directory().capacities == before
        venue.do(ac.EndDay(*venue.sign()))
        venue.do(ac.StartDay(*venue.sign(), 20260106, 0))
    assert venue.engine.directory().capacities == before | {key: ceiling}


def rehearse(engine, **sizes):
    """Return what the rehearsing process has written."""
    record = pack_batch(0, [ac.SetCapacity(0, 0, 0, 0, **sizes)])[BATCH_HEADER_BYTES:]
    reader, writer = os.pipe()
    process = engine.rehearse_beside(record, writer)
    os.close(writer)
    with os.fdopen(reader, "rb") as pipe:
        result = pipe.read()
    os.waitpid(process, 0)
    return result


def test_a_rehearsal_has_the_result_of_the_command_and_changes_nothing():
    engine = SigningVenue("oms._core.engine").engine
    before = engine.snapshot()
    assert rehearse(engine, orders_max=1 << 20, trades_max=1000) == bytes([RejectReason.NONE])
    assert rehearse(engine, orders_max=1) == bytes([RejectReason.BAD_VALUE])
    assert engine.snapshot() == before


@pytest.mark.skipif(sys.platform != "linux", reason="Only Linux limits the address space.")
def test_a_rehearsal_without_enough_address_space_fails_and_the_node_lives():
    program = """
import resource
from tests.properties.test_growth import SigningVenue, rehearse
engine = SigningVenue("oms._core.engine").engine
mapped = int(open("/proc/self/statm").read().split()[0]) * resource.getpagesize()
resource.setrlimit(resource.RLIMIT_CORE, (0, 0))
resource.setrlimit(resource.RLIMIT_AS, (mapped + (1 << 30), resource.RLIM_INFINITY))
print(rehearse(engine, orders_max=1 << 26), rehearse(engine, orders_max=5000))
"""
    done = subprocess.run([sys.executable, "-c", program], capture_output=True, check=True)
    assert done.stdout.split() == [b"b''", rb"b'\x00'"]

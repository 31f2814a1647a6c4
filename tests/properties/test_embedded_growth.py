"""Random logs on an embedded engine that enlarges its tables at random moments.

An engine that has reserved its full capacities receives the same entries.
"""

import random

import msgspec
import pytest

from oms._core import Engine
from oms.bounds import COMMAND_BYTES
from oms.messages import commands as c
from oms.reference.engine import Engine as Oracle
from tests.properties.generator import Generator, LinkGenerator
from tests.properties.steps import Planned, pack
from tests.support.seeds import seed_of_this_run

STEPS = 400
GROWTH_SHARE = 0.05
# These entries are invalid and change no order, but an engine makes room for their sizes. Each one
# exceeds the room that the one before it has left.
LONG_ENTRIES = [bytes(commands * COMMAND_BYTES) for commands in (8_200, 17_000, 35_000)]


def with_room_to_grow(step):
    """Raise the capacity for orders in a genesis, unless it is invalid on purpose."""
    planned = tuple(
        Planned(msgspec.structs.replace(one.command, orders_max=100_000))
        if isinstance(one.command, c.Genesis) and one.command.orders_max
        else one
        for one in step.planned
    )
    return step._replace(planned=planned)


class Engines:
    """The oracle is there because the generator reads its state."""

    def __init__(self):
        self.oracle, self.full, self.embedded = Oracle(), Engine(), Engine(is_embedded=True)
        self.growths = 0

    def apply(self, entry):
        index = self.full.applied_index + 1
        for engine in self.oracle, self.full, self.embedded:
            engine.apply(index, entry)
        assert self.embedded.events() == self.full.events()
        assert self.embedded.digest() == self.full.digest()

    def grow(self):
        """After the largest growth, a restore makes the tables small again."""
        self.apply(LONG_ENTRIES[self.growths % len(LONG_ENTRIES)])
        self.growths += 1
        snapshot = self.embedded.snapshot()
        assert snapshot == self.full.snapshot()
        assert self.embedded.usage() == self.full.usage()
        self.embedded.verify()
        if self.growths % len(LONG_ENTRIES) == 0:
            self.embedded.restore(snapshot)


def compare(seed, make_generator):
    rng, engines = random.Random(seed), Engines()
    generator = make_generator(random.Random(f"log {seed}"))
    for _ in range(STEPS):
        venue = engines.oracle._venue
        engines.apply(pack(with_room_to_grow(generator.next_step(venue)), venue))
        if engines.full.has_genesis and rng.random() < GROWTH_SHARE:
            engines.grow()
    assert engines.embedded.snapshot() == engines.full.snapshot()
    return engines


@pytest.mark.property
@pytest.mark.parametrize("make_generator", [Generator, LinkGenerator])
def test_growing_changes_no_result(make_generator):
    seed = seed_of_this_run()
    print(f"seed {seed}")
    assert sum(compare(f"{seed}.{number}", make_generator).growths for number in range(2)) > 6

"""After a command, an in-process market has current instruments without reading all of them."""

import random

import pytest

from oms.config import InstrumentConfig, VenueConfig
from oms.lab import Market
from oms.lab.venue import Venue
from oms.messages.admin_commands import AdminCommand
from oms.messages.records import RULES_KNOWN
from oms.reference.engine import Engine
from oms.venue.link.directory import DirectoryIndex
from tests.properties import venues
from tests.properties.generator import Generator
from tests.properties.steps import fill_in, pack
from tests.support.seeds import seed_of_this_run


@pytest.mark.property
@pytest.mark.parametrize("number", range(4))
def test_the_instruments_equal_the_engines_after_each_command(number, monkeypatch):
    monkeypatch.setattr(venues, "RULES_OLDEST", RULES_KNOWN)
    seed = f"{seed_of_this_run()}.{number}"
    print(f"seed {seed}")
    generator, oracle, venue = Generator(random.Random(seed)), Engine(), Venue(0)
    append_entry = venue._append_entry

    def apply_to_both(entry, log_index):
        oracle.apply(log_index, entry)
        append_entry(entry, log_index)

    monkeypatch.setattr(venue, "_append_entry", apply_to_both)
    while not oracle.has_genesis:
        step = generator.next_step(oracle._venue)
        venue.play([(oracle.applied_index + 1, pack(step, oracle._venue))])
    compared = 0
    for _ in range(300):
        for command in fill_in(generator.next_step(oracle._venue), oracle._venue):
            if isinstance(command, AdminCommand):
                venue.administer(command)
                assert venue.directory.views.instruments == oracle.directory().instruments, command
                compared += 1
            else:
                venue.submit([command])
    assert compared > 10


def test_a_kill_switch_reads_only_its_own_instrument(monkeypatch):
    instruments = [InstrumentConfig(f"S{number}", "10.00") for number in range(50)]
    config = VenueConfig(instruments=instruments, participants=["P"], accounts=[], users=[])
    administrator = Market(config).administrator
    administrator.unkill("venue")
    read, use = [], DirectoryIndex._use

    def record(index, whole, changed):
        read.extend((one.symbol.strip(), one.is_killed) for one in changed.instruments)
        use(index, whole, changed)

    monkeypatch.setattr(DirectoryIndex, "_use", record)
    administrator.kill("instrument", "S7")
    assert read == [("S7", True)]

"""The checker finds the known faults of rule version 9, and no violation under later ones.

A search runs until it has met everything that it looks for, so the tests pass with any seed.
"""

import subprocess
import sys
from pathlib import Path

import pytest

from oms.messages.rule_versions import RULES_GUARANTEES, RULES_KNOWN
from oms.reference.engine import Engine
from tests.guarantees.meetings import POSSIBLE_PAIRS, Meetings
from tests.guarantees.sequences import LENGTH, Job, explain, kinds_in
from tests.scenarios.play import Player
from tests.support.seeds import seed_of_this_run

SEED = seed_of_this_run()
SEQUENCES_MAX = 5_000
FAULTS_OF_VERSION_9 = (
    "1: a triggered stop-loss is lost to HALTED",
    "1: a waiting stop-loss is lost to DAY_LIMIT although it fits",
    "1: a waiting stop-loss is lost to DAY_LIMIT after a bust",
    "1: a dormant stop-loss is lost to LINKED after a partial entry",
    "2: a leg trades although its entry has not",
    "3: a leg opens a position of a tripped account",
    "4: a band cancels a limit order",
    "5: a plain sale trades more than the maximum value",
    "5: a released order passes the collar",
    "6: an order for the close trades elsewhere",
    "6: an order for the open trades elsewhere",
    "7: an officer's daily limit is not in force",
    "7: an officer's order limit is not in force",
    "8: an overtaken reduction cancels the other leg",
    "8: an overtaken replace cancels the other leg",
    "duplicates: a link without an accepted twin is rejected",
    "duplicates: a link that shares an order is rejected",
    "duplicates: an order with another time in force is rejected",
    "entry price: a trailing leg starts elsewhere",
    "entry price: a valid leg is rejected with STOP_REACHED",
    "entry price: a leg beyond the collar is released",
)
FAULTS_OF_VERSION_10 = {
    "auction price: no limit explains an indicative price",
    "auction price: no limit explains a trade's price",
}


def jobs(name, count, **options):
    print(f"seed {SEED}")
    return (Job(f"{SEED}.{name}.{number}", **options) for number in range(count))


def assert_no_violation(job, meetings=None):
    kinds = kinds_in(job, meetings)
    assert not kinds, explain(job, kinds[0])


@pytest.fixture(scope="module")
def found_under_9():
    found = {}
    for job in jobs("faults", SEQUENCES_MAX, rules=9):
        found |= dict.fromkeys(kinds_in(job), job)
        if found.keys() >= set(FAULTS_OF_VERSION_9):
            break
    return found


@pytest.mark.parametrize("fault", FAULTS_OF_VERSION_9)
def test_random_input_shows_a_fault_of_version_9(found_under_9, fault):
    assert fault in found_under_9, f"seed {SEED}"


def test_random_input_shows_that_protection_prices_set_auction_prices_in_version_10():
    found = set()
    for job in jobs("auctions", SEQUENCES_MAX, rules=10):
        found.update(kinds_in(job))
        if found >= FAULTS_OF_VERSION_10:
            break
    assert found >= FAULTS_OF_VERSION_10


def test_a_violation_is_shown_as_a_shorter_scenario(found_under_9):
    kind = "4: a band cancels a limit order"
    scenario = explain(found_under_9[kind], kind)
    assert "0 left: HALTED" in scenario
    assert sum(line[0] not in "#>" for line in scenario.splitlines()) < LENGTH // 2
    assert Player(Engine()).play(scenario) == scenario


def test_version_10_keeps_the_guarantees_while_every_possible_pair_meets():
    meetings = Meetings()
    for job in jobs("pairs", SEQUENCES_MAX):
        assert_no_violation(job, meetings)
        if meetings.pairs.keys() >= POSSIBLE_PAIRS:
            break
    assert set(meetings.pairs) == POSSIBLE_PAIRS


@pytest.mark.parametrize(
    ("rules", "upgrades"), [(RULES_KNOWN, False), (RULES_KNOWN, True), (RULES_GUARANTEES, True)]
)
def test_the_engines_agree(rules, upgrades):
    for job in jobs("engines", 30, rules=rules, compares=True, upgrades=upgrades):
        assert_no_violation(job)


def test_the_collateral_follows_its_formula_and_keeps_the_guarantees():
    for number, job in enumerate(jobs("collateral", 120, sells_short=True)):
        assert_no_violation(job._replace(compares=number < 20))


def test_a_triggered_stop_that_waits_for_an_auction_outlasts_a_corrected_price():
    assert_no_violation(Job("1769612821.pairs.7"))


def test_the_checker_imports_no_engine():
    directory = Path(__file__).with_name("checker")
    engines = ("oms.reference", "oms._core")
    program = "import sys, tests.guarantees.checker.checks; print(*sys.modules)"
    command = [sys.executable, "-c", program]
    loaded = subprocess.check_output(command, cwd=directory.parents[2], text=True).split()
    assert not [name for name in loaded if name.startswith(engines)]
    for path in directory.glob("*.py"):
        assert f"tests.guarantees.checker.{path.stem}" in loaded
        assert not any(engine in path.read_text() for engine in engines)

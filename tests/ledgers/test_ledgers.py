"""A few lives of the clients' ledgers, and the proof that the ledgers notice lost reports."""

import pytest

from tests.ledgers.life import play_each
from tests.support.seeds import seed_of_this_run

pytestmark = pytest.mark.timeout(1_800)


@pytest.mark.parametrize("count", [3, pytest.param(200, marks=pytest.mark.slow)])
def test_every_ledger_equals_the_venue_after_each_return(count: int) -> None:
    first = int(seed_of_this_run())
    for result in play_each(range(first, first + count)):
        command = f"python -m tests.ledgers --seed {result.seed} --trace"
        assert not result.fault, f"{command}\n{result.fault}"
        assert result.done["comparisons after 1 nights"], command


@pytest.mark.parametrize("rule_version", [11, 12])
def test_a_fix_ledger_is_wrong_under_older_rules(rule_version: int) -> None:
    symptoms = ") lacks the fills", ") has the extra fills", ") has the orders"
    faults = (result.fault for result in play_each(range(1, 6), rule_version))
    assert any(symptom in fault for fault in faults for symptom in symptoms)

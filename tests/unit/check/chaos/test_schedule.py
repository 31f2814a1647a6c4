"""A seed decides what is done to a venue, and every kind has its turn."""

import itertools

from oms.check.chaos.kinds import KINDS, NEEDS_FIVE, help_lines, kinds_for, schedule

EVERY = list(KINDS)


def test_a_seed_decides_everything() -> None:
    """A run that found something can be made again with the same faults in the same order."""
    first, again, other = (list(itertools.islice(schedule(seed, EVERY), 50)) for seed in (7, 7, 8))
    assert first == again
    assert first != other


def test_a_round_has_every_kind_once_and_power_cuts_twice() -> None:
    """A short run would otherwise leave kinds out, and say nothing of it."""
    faults = schedule(3, EVERY)
    cuts = [name for name in EVERY if name.startswith("cut-power-")]
    for _ in range(3):
        names = [fault.name for fault in itertools.islice(faults, len(EVERY) + len(cuts))]
        assert sorted(names) == sorted(EVERY + cuts)


def test_only_what_was_named_comes() -> None:
    """With `--only` no fault comes but those that are named."""
    named = ["kill-pair", "flap-clients"]
    found = {fault.name for fault in itertools.islice(schedule(1, named), 20)}
    assert found == set(named)


def test_faults_of_two_tolerated_nodes_come_only_with_five() -> None:
    assert kinds_for(5) == EVERY
    assert set(EVERY) - set(kinds_for(3)) == NEEDS_FIVE


def test_every_kind_has_a_line_of_help() -> None:
    """`--only` takes these names; the lines fit into a terminal of 80 columns."""
    lines = help_lines().splitlines()
    assert [line.split()[0] for line in lines] == list(KINDS)
    assert all(line[23] != " " and len(line) <= 76 for line in lines)

"""A venue is restored at random moments, and both engines agree on every event and digest.

The seed of a run is printed; `QUORATE_SEED` repeats it.
"""

import pytest

from oms.messages import admin_commands as ac
from oms.messages import commands as c
from oms.messages.enums import Phase
from tests.properties.compare import compare_one_venue, engine_factory
from tests.properties.comparison import Mix
from tests.properties.dice import I64_MAX
from tests.properties.generator import Generator
from tests.properties.steps import Planned, Step
from tests.support.seeds import seed_of_this_run

SIGNATURE = (1, 0, 0, I64_MAX)  # the administrator's
SHARE = 0.04
VENUES = 4
COMMANDS = 800


class Restoring(Generator):
    """Logs the sessions in again after each restore, so that trading continues."""

    def __init__(self, *arguments, **options):
        super().__init__(*arguments, **options)
        self.due = []

    def next_step(self, venue):
        rng, now_ns = self._dice.rng, venue.numbers.last_timestamp + 1
        if self.due:
            return Step(now_ns, tuple(map(Planned, self.due.pop(0))))
        if not venue.sessions or rng.random() >= SHARE:
            return super().next_step(venue)
        step = rng.choice((1, 1 << 32, 10**14))
        last_id = rng.choice((0, *[venue.numbers.next_order_id + step] * 8, 1 << 63))
        history, halts = rng.choice((9, 10, 42, 42, 42, 99, 100)), rng.choice((0, 0, 1, 1, 1, 2))
        self.due = [
            [c.Login(one.session_id, rng.getrandbits(63), 1) for one in venue.sessions],
            [ac.SetPhase(*SIGNATURE, 0, Phase.CONTINUOUS)],
        ]
        return Step(now_ns, (Planned(c.Restore(history, last_id, halts)),))


@pytest.mark.property
def test_both_engines_agree_across_restores():
    seed, mix = seed_of_this_run(), Mix()
    print(f"seed {seed}")
    for number in range(VENUES):
        mix += compare_one_venue(
            f"restores.{seed}.{number}", COMMANDS, engine_factory(), make_generator=Restoring
        )
    assert mix["RESTORED"] > VENUES
    assert sum(count for name, count in mix.items() if name.startswith("ORDER_EXECUTED")) > VENUES

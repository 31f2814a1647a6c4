"""Shares are split all the time, while orders of every kind live: both engines agree, and nothing
is lost.

The seed of a run is printed; `QUORATE_SEED` repeats it.
"""

import pytest

from oms.messages import admin_commands as ac
from oms.messages.enums import Phase
from oms.messages.records import RULES_KNOWN
from tests.properties import venues
from tests.properties.compare import compare_one_venue, engine_factory
from tests.properties.comparison import Mix
from tests.properties.dice import I64_MAX
from tests.properties.generator import Generator
from tests.properties.operations import SPLITS
from tests.properties.steps import Planned, Step
from tests.support.seeds import seed_of_this_run

SIGNATURE = (1, 0, 0, I64_MAX)  # the administrator's
SHARE = 0.1
VENUES = 3
COMMANDS = 800


class Splitting(Generator):
    """Halts an instrument, splits its shares and lets it trade again, between all else; sets limits
    of quantity that many orders are beyond.
    """

    def __init__(self, *arguments, **options):
        super().__init__(*arguments, **options)
        self.due = []

    def next_step(self, venue):
        rng = self._dice.rng
        if venue.live and not self.due and rng.random() < SHARE:
            order = rng.choice([*venue.live.values()])
            number, qty = order.instrument_id, order.leaves
            self.due = [
                ac.SetPhase(*SIGNATURE, number, Phase.HALTED),
                ac.SplitShares(*SIGNATURE, number, *rng.choice(SPLITS)),
                ac.SetLimits(
                    *SIGNATURE, order.account_id, qty, 10**12, 9 * qty, rng.choice((0, qty))
                ),
                ac.SetPhase(*SIGNATURE, number, Phase.CONTINUOUS),
            ]
        if self.due:
            return Step(venue.numbers.last_timestamp + 1, (Planned(self.due.pop(0)),))
        return super().next_step(venue)


@pytest.mark.property
def test_live_orders_are_split(monkeypatch):
    """Totals are compared with the sums over all accounts and orders, too."""
    monkeypatch.setattr(venues, "RULES_OLDEST", RULES_KNOWN)
    seed, mix = seed_of_this_run(), Mix()
    print(f"seed {seed}")
    for number in range(VENUES):
        mix += compare_one_venue(
            f"splits.{seed}.{number}", COMMANDS, engine_factory(), make_generator=Splitting
        )
    assert mix["ORDER_RESTATED SPLIT"] > VENUES
    assert mix["ORDER_CANCELED SPLIT"] > 0
    assert mix["ORDER_REJECTED QUANTITY_ABOVE_MAX"] > VENUES
    assert mix["ORDER_REJECTED POSITION_LIMIT"] > VENUES

"""Both engines agree on frequent dividends and delistings among orders of every kind.

The seed of a run is printed, and `QUORATE_SEED` repeats it.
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
from tests.properties.operations import payment_per_share
from tests.properties.steps import Planned, Step
from tests.support.seeds import seed_of_this_run

SIGNATURE = (1, 0, 0, I64_MAX)  # It is the administrator's.
SHARE = 0.06
VENUES = 3
COMMANDS = 800


class Paying(Generator):
    """Halts an instrument, pays its holders, and lets it trade or collect orders again."""

    def __init__(self, *arguments, **options):
        super().__init__(*arguments, **options)
        self.due = []

    def next_step(self, venue):
        rng = self._dice.rng
        if venue.live and not self.due and rng.random() < SHARE:
            number = rng.choice([*venue.live.values()]).instrument_id
            after = rng.choice((Phase.CONTINUOUS, Phase.CONTINUOUS, Phase.PRE_OPEN))
            self.due = [
                ac.SetPhase(*SIGNATURE, number, rng.choice((Phase.HALTED, Phase.CLOSED))),
                payment_per_share(rng, venue, SIGNATURE, number),
                ac.SetPhase(*SIGNATURE, 0, Phase.CONTINUOUS) if rng.random() < 0.1 else None,
                ac.Relist(*SIGNATURE, number),
                ac.SetPhase(*SIGNATURE, number, after),
            ]
            self.due = [command for command in self.due if command is not None]
        if self.due:
            return Step(venue.numbers.last_timestamp + 1, (Planned(self.due.pop(0)),))
        return super().next_step(venue)


@pytest.mark.property
def test_both_engines_pay_and_lower_alike(monkeypatch):
    """Totals are compared with the sums over all accounts and orders, too."""
    monkeypatch.setattr(venues, "RULES_OLDEST", RULES_KNOWN)
    seed, mix = seed_of_this_run(), Mix()
    print(f"seed {seed}")
    for number in range(VENUES):
        mix += compare_one_venue(
            f"paying.{seed}.{number}", COMMANDS, engine_factory(), make_generator=Paying
        )
    assert mix["ORDER_RESTATED DIVIDEND"] > VENUES
    assert mix["ORDER_CANCELED DELISTED"] + mix["ORDER_CANCELED DIVIDEND"] > 0
    assert mix["PAYMENT"] > VENUES

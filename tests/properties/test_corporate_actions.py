"""Both engines agree on frequent dividends and delistings among orders of every kind.

Each of these commands is also compared with a naive model, and is followed by a restart.
The seed of a run is printed, and `QUORATE_SEED` repeats it.
"""

import pytest

from oms.messages import admin_commands as ac
from oms.messages import commands as c
from oms.messages.enums import Phase
from oms.messages.records import RULES_KNOWN
from tests.properties import naive_corporate_actions, venues
from tests.properties.compare import compare_one_venue, engine_factory
from tests.properties.comparison import Comparison, Mix
from tests.properties.dice import I64_MAX
from tests.properties.generator import Generator
from tests.properties.operations import payment_per_share
from tests.properties.steps import Planned, Step
from tests.support.seeds import seed_of_this_run

SIGNATURE = (1, 0, 0, I64_MAX)  # It is the administrator's.
SHARE = 0.06
VENUES_MAX = 100
COMMANDS = 800
CASES_MIN = {
    "ORDER_RESTATED DIVIDEND": 10,
    "ORDER_CANCELED DELISTED": 4,
    "PAYMENT": 30,
    "modeled": 30,
}


class Paying(Generator):
    """Halts an instrument, pays its holders, and lets it trade or collect orders again."""

    def __init__(self, *arguments, **options):
        super().__init__(*arguments, **options)
        self.due = []
        self.has_units = False

    def next_step(self, venue):
        rng = self._dice.rng
        if venue.sessions and venue.sessions[0].is_logged_in and not self.has_units:
            self.has_units = True
            self.due = [one for each in venue.instruments for one in _other_units(rng, each)]
        if venue.live and not self.due and rng.random() < SHARE:
            number = rng.choice([*venue.live.values()]).instrument_id
            after = rng.choice((Phase.CONTINUOUS, Phase.CONTINUOUS, Phase.PRE_OPEN))
            action = payment_per_share(rng, venue, SIGNATURE, number)
            self.due = [
                ac.SetPhase(*SIGNATURE, number, rng.choice((Phase.HALTED, Phase.CLOSED))),
                action,
                ac.ForgetNames(*SIGNATURE, forgets_keys=1) if rng.random() < 0.1 else None,
                action if rng.random() < 0.3 else None,
                *(_restore(rng, venue) if rng.random() < 0.1 else ()),
                ac.SetPhase(*SIGNATURE, 0, Phase.CONTINUOUS) if rng.random() < 0.1 else None,
                ac.Relist(*SIGNATURE, number),
                ac.SetPhase(*SIGNATURE, number, after),
            ]
            self.due = [command for command in self.due if command is not None]
        if self.due:
            return Step(venue.numbers.last_timestamp + 1, (Planned(self.due.pop(0)),))
        return super().next_step(venue)


def _other_units(rng, instrument):
    """Give the instrument fractional quantities, or a tick that changes just below its price."""
    number, tick = instrument.instrument_id, instrument.tick_size
    yield ac.SetPhase(*SIGNATURE, number, Phase.HALTED)
    if rng.random() < 0.4:
        places = rng.choice((1, 2))
        yield ac.SetScales(*SIGNATURE, number, 4 - places, places)
    elif rng.random() < 0.8:
        border = max(instrument.reference() // (5 * tick) - rng.randint(0, 2), 1) * 5 * tick
        below, above = rng.sample((tick, 5 * tick), 2)
        rows = (ac.TickRow(0, below), ac.TickRow(border, above))
        yield ac.SetTicks(*SIGNATURE, number, name=b"T%d" % number, rows=rows)
        yield ac.SetTicks(*SIGNATURE, number, number)
    yield ac.SetPhase(*SIGNATURE, number, Phase.CONTINUOUS)


def _restore(rng, venue):
    yield c.Restore(rng.randint(10, 99), 0, rng.randint(0, 1))
    yield from (c.Login(one.session_id, rng.getrandbits(63), 1) for one in venue.sessions)


class Modeled(Comparison):
    def apply(self, step):
        command = step.planned[0].command if len(step.planned) == 1 else None
        now_ns = max(step.timestamp_ns, self.oracle.last_timestamp_ns + 1)
        before = naive_corporate_actions.read_before(self.oracle, command, now_ns)
        if before and any(order.is_elected for order in self.oracle._venue.live.values()):
            before = None  # A query does not show that a stop is triggered and waits for its turn.
        super().apply(step)
        if before:
            found = list(naive_corporate_actions.differences(self.oracle, command, before))
            assert not found, f"{command}: {found[0]}"
            self.mix["modeled"] += 1


def _uncovered(mix):
    """Some random venues accept few orders, so the test goes on until each case has occurred."""
    return [case for case, least in CASES_MIN.items() if mix[case] < least]


@pytest.mark.property
def test_both_engines_pay_and_lower_alike(monkeypatch):
    """Totals are compared with the sums over all accounts and orders, too."""
    monkeypatch.setattr(venues, "RULES_OLDEST", RULES_KNOWN)
    seed, mix = seed_of_this_run(), Mix()
    print(f"seed {seed}")
    for number in range(VENUES_MAX):
        mix += compare_one_venue(
            f"paying.{seed}.{number}",
            COMMANDS,
            engine_factory(),
            make_generator=Paying,
            make_comparison=Modeled,
        )
        if not _uncovered(mix):
            break
    assert _uncovered(mix) == []

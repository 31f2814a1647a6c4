"""The engines agree on dense changes of limits, between trades and restarts.

The general generator seldom lets an officer's limit meet a change of its default.
"""

from random import Random

import pytest
from msgspec.structs import replace

from oms.messages import admin_commands as ac
from oms.messages import commands as c
from oms.messages.enums import OrdType, Phase, Side, TimeInForce
from tests.properties import risk
from tests.support.seeds import seed_of_this_run
from tests.unit._core.test_acts import ADMIN, FOREIGN, OFFICER, OWN, TRADER, Both
from tests.unit._core.venue import FREE


def change_limit(rng, both):
    user, account = rng.choice(((OFFICER, OWN), (OFFICER, OWN), (ADMIN, 0), (ADMIN, OWN)))
    bit = 1 << rng.randrange(13)
    if bit < 512:
        command = ac.SetRisk(*FREE, 1, account, bit, **risk.random_limits(rng))
    else:
        values = (rng.choice((0, 10**8, 10**9)) for _ in range(3))
        command = ac.SetDayLimits(*FREE, account, bit >> 9, 0, *values, rng.randint(0, 1))
    if (user, account) == (ADMIN, OWN) and rng.random() < 0.7:
        command = replace(command, fields=0, defaults=command.fields)
    both.act(user, command)


def enter(rng, both):
    signature, side = both.sign(TRADER), rng.choice((Side.BUY, Side.SELL))
    order = c.NewOrder(
        *signature, 0, signature[2], rng.choice((OWN, FOREIGN)), 1, side, OrdType.LIMIT,
        TimeInForce.DAY, rng.randint(1, 9), 100 * rng.randint(1, 4), b"", b"", *b"YANN",
    )  # fmt: skip
    both.apply(order)


def disturb(rng, both):
    busts = [[ac.BustTrade(*FREE, rng.randint(1, 20))]] * 4
    halt, resume = (ac.SetPhase(*FREE, 1, phase) for phase in (Phase.HALTED, Phase.CONTINUOUS))
    split = [halt, ac.SplitShares(*FREE, 1, *rng.sample((2, 3), 2)), resume]
    for command in rng.choice(
        (*busts, split, [ac.SetLastPrice(*FREE, 1, 0)], [ac.ForgetNames(*FREE)])
    ):
        both.act(ADMIN, command)
    both.restart()


@pytest.mark.property
def test_the_engines_agree_on_changes_of_limits():
    seed = seed_of_this_run()
    print(f"seed {seed}")
    for number in range(10):
        rng, both = Random(f"{seed}.{number}"), Both(9, trades_max=16)
        both.as_owner(ac.SetPhase, 1, Phase.CONTINUOUS)
        for account in (OWN, FOREIGN):
            both.as_owner(ac.DepositShares, account, 1, 101)
        for place, step in enumerate(rng.choices((change_limit, enter, disturb), (5, 5, 1), k=300)):
            if place == 40:
                both.as_owner(ac.SetRules, 10)
            step(rng, both)
            assert both.engines[0].account(OWN) == both.engines[1].account(OWN)

"""The daily loss from the previous close agrees with a naive model of the client's own fills."""

from fractions import Fraction
from random import Random

import pytest

from oms.messages import admin_commands as ac
from oms.messages import commands as c
from oms.messages.enums import DayLimit, DaySetting, EventKind, OrdType, Phase, Side, TimeInForce
from oms.messages.rule_versions import RULES_CORPORATE_ACTIONS
from tests.support.seeds import seed_of_this_run
from tests.unit._core.test_acts import FOREIGN, OWN, TRADER, Both
from tests.unit._core.venue import START_NS

WIDE = 10**15


def naive_loss(record):
    """Replay the day with exact average prices. Only fills have a match ID, and realize a loss."""
    held, average, loss = 0, Fraction(0), 0
    for match_id, shares, price in record:
        if shares is None and price:  # This is a dividend.
            average -= price
            continue
        if shares is None:  # This is a split of two for one.
            held, average = 2 * held, average / 2
            continue
        step = 1 if shares > 0 else -1
        for _ in range(abs(shares)):
            if held * step >= 0:
                average = (average * abs(held) + price) / (abs(held) + 1)
            elif match_id:
                loss += step * (price - average)
            held += step
    return loss


class Desk:
    """An account that trades on both engines, and its own record of the day."""

    def __init__(self, rng, rules):
        self.rng, self.both, self.date = rng, Both(rules, trades_max=100), 20260105
        self.record, self.held, self.has_split = [], 0, False
        for account in (OWN, FOREIGN):
            self.both.as_owner(ac.SetLimits, account, WIDE, WIDE, WIDE, WIDE)
        self.both.as_owner(ac.DepositShares, FOREIGN, 1, 10**6)
        self.both.as_owner(ac.SetPhase, 1, Phase.CONTINUOUS)
        self.trade()
        fields = DayLimit.LOSS + DaySetting.LOSS_FROM_CLOSE
        self.both.as_owner(ac.SetDayLimits, rng.choice((0, OWN)), fields, 0, WIDE, 0, 0, 1)
        self.record = [(0, self.held, self.last_price())]

    def last_price(self):
        return self.both.engines[0].directory().instruments[0].last_price

    def trade(self):
        qty, price = self.rng.randint(1, 20), 1000 * self.rng.randint(50, 150)
        accounts = self.rng.choice(((OWN, FOREIGN), (FOREIGN, OWN), (OWN, OWN)))
        for account, side in self.rng.sample(
            [*zip(accounts, (Side.BUY, Side.SELL_SHORT), strict=True)], 2
        ):
            signature = self.both.sign(TRADER)
            order = c.NewOrder(
                *signature, 0, signature[2], account, 1, side, OrdType.LIMIT, TimeInForce.DAY, qty,
                price, b"", b"", *b"YANN",
            )  # fmt: skip
            self.both.apply(order)
        fills = [one for one in self.both.events if one.kind == EventKind.ORDER_EXECUTED]
        assert len(fills) == 2
        for fill in fills:
            if fill.account_id == OWN:
                self.note(
                    fill.match_id, fill.qty if fill.side == Side.BUY else -fill.qty, fill.price
                )

    def note(self, match_id, shares, price):
        self.record.append((match_id, shares, price))
        self.held += shares

    def bust(self):
        """Bust a trade that only other trades have followed."""
        first = max(place for place, one in enumerate(self.record) if not one[0]) + 1
        if self.record[first:]:
            match_id = self.rng.choice(self.record[first:])[0]
            self.both.as_owner(ac.BustTrade, match_id)
            self.held -= sum(one[1] for one in self.record if one[0] == match_id)
            self.record = [one for one in self.record if one[0] != match_id]

    def post(self):
        shares = self.rng.randint(-max(self.held, 0), 20) or 1
        if self.rng.random() < 0.5:
            self.both.as_owner(ac.DepositShares, OWN, 1, shares)
        else:
            source, target = (FOREIGN, OWN) if shares > 0 else (OWN, FOREIGN)
            self.both.as_owner(
                ac.Transfer, source, to_account_id=target, instrument_id=1, amount=abs(shares)
            )
        self.note(0, shares, self.last_price())

    def split(self):
        if not self.has_split:
            self.both.as_owner(ac.SetPhase, 1, Phase.HALTED)
            self.both.as_owner(ac.SplitShares, 1, 2, 1)
            self.both.as_owner(ac.SetPhase, 1, Phase.CONTINUOUS)
            self.record.append((0, None, 0))
            self.held, self.has_split = 2 * self.held, True

    def pay_dividend(self):
        fall = self.rng.randint(1, 2000)
        self.both.as_owner(ac.SetPhase, 1, Phase.HALTED)
        self.both.as_owner(ac.PayDividend, 1, 100 * fall, self.rng.getrandbits(64))
        self.both.as_owner(ac.SetPhase, 1, Phase.CONTINUOUS)
        self.record.append((0, None, fall))

    def delist(self):
        self.both.as_owner(ac.SetPhase, 1, Phase.HALTED)
        self.both.as_owner(ac.Delist, 1, self.rng.randint(0, 10**7), self.rng.getrandbits(64))
        self.both.as_owner(ac.Relist, 1)
        self.both.as_owner(ac.DepositShares, FOREIGN, 1, 10**6)
        self.both.as_owner(ac.SetPhase, 1, Phase.CONTINUOUS)
        self.note(0, -self.held, 0)

    def next_day(self):
        self.date += 1
        self.both.as_owner(ac.EndDay)
        self.record = [(0, self.held, self.last_price())]
        self.both.as_owner(ac.StartDay, self.date, START_NS)
        self.both.as_owner(ac.SetPhase, 1, Phase.CONTINUOUS)


@pytest.mark.property
@pytest.mark.parametrize("rules", [10, RULES_CORPORATE_ACTIONS])
def test_the_loss_is_that_of_the_naive_model(rules):
    seed = seed_of_this_run()
    print(f"seed {seed}")
    for number in range(20):
        rng = Random(f"{seed}.{number}")
        desk = Desk(rng, rules)
        steps = (desk.trade, desk.bust, desk.post, desk.split, desk.next_day, desk.both.restart)
        steps += (desk.pay_dividend, desk.delist)
        actions = (2, 0.5) if rules >= RULES_CORPORATE_ACTIONS else (0, 0)
        for step in rng.choices(steps, (12, 3, 2, 1, 2, 2, *actions), k=50):
            step()
            counted = desk.both.engines[0].account(OWN).day_limits.day_loss
            # Each booking rounds the cost by less than 0.0001.
            assert abs(counted - naive_loss(desk.record)) <= len(desk.record)

"""After any busts, both engines agree with a naive ledger that never had the busted trades."""

from collections import Counter
from random import Random

import pytest
from msgspec.structs import replace

from oms.bounds import BUST_REPLAY_MAX, CURRENCY_RATE_ONE
from oms.messages import admin_commands as ac
from oms.messages import commands as c
from oms.messages.busts import Uncorrected
from oms.messages.enums import (
    DayLimit,
    DaySetting,
    Entitlement,
    EventKind,
    OrdType,
    Phase,
    Side,
    TimeInForce,
)
from oms.messages.event_records import unpack_events
from oms.messages.packing import pack_batch
from oms.messages.rule_versions import RULES_EXACT_BUSTS
from tests.properties.naive_ledger import NaiveLedger
from tests.support.seeds import seed_of_this_run
from tests.unit._core.test_acts import OWNER, TRADER, Both
from tests.unit._core.venue import START_NS

WIDE = 10**15
CASH = 10**12
ACCOUNTS = (1, 2, 3, 4)
FEE_ACCOUNT = 4
REFERENCE_PRICES = {1: 0, 2: 90_000}
RATES = {1: 1, 2: 3}  # These are the values of the two currencies.
FROM_CLOSE = DaySetting.LOSS_FROM_CLOSE


class Desk(Both):
    """Four accounts on both engines, and a record of what they have done."""

    def __init__(self, rule_version=11):
        super().__init__(rule_version, trades_max=100)
        self.record = []  # Each entry has a match ID or 0, a method of the ledger, and arguments.
        self.as_owner(ac.AddCurrency, 1, b"USD", CURRENCY_RATE_ONE)
        self.as_owner(ac.AddCurrency, 2, b"EUR", RATES[2] * CURRENCY_RATE_ONE)
        self.as_owner(
            ac.AddInstrument, 2, b"T", 1, 100, REFERENCE_PRICES[2], 0, 500, Phase.CONTINUOUS,
            currency_id=2,
        )  # fmt: skip
        for account in ACCOUNTS[2:]:
            self.as_owner(ac.AddAccount, account, 1, b"A%d" % account, 1, 1, 1, 0)
            self.as_owner(ac.Grant, TRADER, account, Entitlement.ENTER)
        self.as_owner(ac.SetFees, 1, 0, -2_000, 7_000, FEE_ACCOUNT)
        for account in ACCOUNTS:
            self.as_owner(ac.SetLimits, account, WIDE, WIDE, WIDE, WIDE)
            self.as_owner(ac.SetFees, 1, account)
            self.as_owner(ac.DepositCash, account, CASH - self.view(account).cash)
            self.as_owner(ac.DepositCash, account, CASH, currency_id=2)
        for instrument in RATES:
            self.as_owner(ac.SetPhase, instrument, Phase.CONTINUOUS)

    def apply(self, *commands):
        if isinstance(commands[0], c.Genesis):
            commands = replace(commands[0], currencies_max=2), *commands[1:]
        events = super().apply(*commands)
        assert len({engine.scrub_digest(self.index) for engine in self.engines}) == 1
        return events

    def view(self, account):
        return self.engines[0].account(account)

    def position(self, account, instrument=1):
        held = (one for one in self.view(account).positions if one.instrument_id == instrument)
        return next(((one.qty, one.cost, one.realised) for one in held), (0, 0, 0))

    def trade(self, maker, taker, shares, price, instrument=1):
        """The maker buys `shares`, or sells if they are negative. Returns the match ID."""
        for account, bought in ((maker, shares), (taker, -shares)):
            signature, side = self.sign(TRADER), Side.BUY if bought > 0 else Side.SELL_SHORT
            order = c.NewOrder(
                *signature, 0, signature[2], account, instrument, side, OrdType.LIMIT,
                TimeInForce.DAY, abs(shares), price, b"", b"", *b"YANN",
            )  # fmt: skip
            self.apply(order)
        events = [one for one in self.events if one.kind == EventKind.ORDER_EXECUTED]
        fees = {one.side == Side.BUY: one.fee for one in events}
        fills = (maker, shares, fees[shares > 0]), (taker, -shares, fees[shares < 0])
        self.record.append((events[0].match_id, "trade", (instrument, price, fills, FEE_ACCOUNT)))
        return events[0].match_id

    def move(self, sender, recipient, shares, cost=0, instrument=1):
        if sender and recipient:
            self.as_owner(ac.Transfer, sender, recipient, instrument, shares)
        elif sender:
            self.as_owner(ac.DepositShares, sender, instrument, -shares)
        else:
            self.as_owner(ac.DepositShares, recipient, instrument, shares, cost=cost)
        self.record.append((0, "move", (instrument, sender, recipient, shares, cost)))

    def set_limit(self, account, loss):
        self.as_owner(ac.SetDayLimits, account, DayLimit.LOSS, max_day_loss=loss)
        self.record.append((0, "set_limit", (account, bool(loss))))

    def set_from_close(self, account, is_on):
        self.as_owner(ac.SetDayLimits, account, FROM_CLOSE, day_loss_from_close=int(is_on))
        for one in ACCOUNTS:
            follows = not self.view(one).day_limits.own & FROM_CLOSE
            if one == account or (account == 0 and follows):
                self.record.append((0, "set_from_close", (one, is_on)))

    def set_last_price(self, instrument, price):
        self.as_owner(ac.SetLastPrice, instrument, price)
        self.record.append((0, "set_last_price", (instrument, price)))

    def bust(self, match_id):
        """Return what the bust has left uncorrected."""
        self.as_owner(ac.BustTrade, match_id)
        self.record = [entry for entry in self.record if entry[0] != match_id]
        return next(one.price for one in self.events if one.kind == EventKind.ADMIN_APPLIED)

    def check(self):
        self.engines[0].verify()
        ledger = NaiveLedger(REFERENCE_PRICES)
        for _, method, arguments in self.record:
            getattr(ledger, method)(*arguments)
        for account in ACCOUNTS:
            view, used = self.view(account), ledger.usage.get(account, Counter())
            for number in RATES:
                key = account, number
                held = ledger.holdings[key]
                assert self.position(*key) == (held.qty, held.cost, ledger.profit[key])
                assert view.balances[number - 1].cash == CASH + ledger.cash[key]
            loss, value = (
                sum(used[what, number] * rate for number, rate in RATES.items())
                for what in ("loss", "value")
            )
            day = view.day_limits
            assert (day.day_loss, day.day_value, day.day_fills) == (loss, value, used["fills"])


def random_step(desk, rng):
    """Do one thing. Returns what a bust has left uncorrected."""
    one, other = rng.sample(ACCOUNTS, 2)
    instrument, shares = rng.choice((1, 1, 1, 2)), rng.randint(1, 20)
    held = desk.position(one, instrument)[0]
    trades = [match_id for match_id, _, _ in desk.record if match_id]
    weights = {
        "trade": 10, "bust": 4, "deposit": 2, "give": 6, "limit": 2, "close": 2, "price": 1,
        "restart": 1,
    }  # fmt: skip
    match rng.choices(list(weights), list(weights.values()))[0]:
        case "trade":
            taker, price = rng.choice(ACCOUNTS), 1_000 * rng.randint(50, 150)
            desk.trade(one, taker, rng.choice((shares, -shares)), price, instrument)
        case "bust" if trades:
            return desk.bust(rng.choice(trades))
        case "deposit":
            desk.move(0, one, shares, rng.randint(0, 3_000_000), instrument)
        case "give" if held > 0:
            desk.move(one, rng.choice((0, other, other)), rng.randint(1, held), 0, instrument)
        case "limit":
            desk.set_limit(one, rng.choice((0, WIDE, WIDE, WIDE)))
        case "close":
            desk.set_from_close(rng.choice((0, one, one)), rng.random() < 0.6)
        case "price":  # No trade has such a price, so a bust can tell the two apart.
            desk.set_last_price(instrument, 1_000 * rng.randint(50, 150) + 100)
        case "restart":
            desk.restart()
    return 0


def random_days(count):
    seed = seed_of_this_run()
    print(f"seed {seed}")
    return (Random(f"{seed}.{number}") for number in range(count))


@pytest.mark.property
def test_figures_are_those_of_a_ledger_without_the_busted_trades():
    for rng in random_days(12):
        desk = Desk()
        for account in rng.sample(ACCOUNTS, 2):
            desk.set_limit(account, WIDE)
        for _ in range(80):
            assert random_step(desk, rng) == 0
            desk.check()


@pytest.mark.property
def test_the_engines_agree_on_busts_across_the_upgrade():
    """`Both` compares the events and the digests after each entry."""
    for rng in random_days(5):
        desk = Desk(rule_version=10)
        for step in range(70):
            if step == 30:
                desk.as_owner(ac.SetRules, 11)
                desk.restart()
            random_step(desk, rng)


def test_a_trade_from_before_the_upgrade_is_replayed_with_later_movements():
    desk = Desk(rule_version=10)
    desk.set_limit(1, WIDE)
    desk.set_from_close(1, True)
    desk.move(0, 1, 100, cost=5_000_000)
    match_id = desk.trade(1, 2, 100, 150_000)
    desk.restart()
    desk.as_owner(ac.SetRules, 11)
    desk.move(1, 3, 80)
    desk.trade(1, 2, -10, 60_000)
    desk.restart()
    assert desk.bust(match_id) == 0
    desk.check()


def test_a_movement_from_before_the_upgrade_is_named():
    desk = Desk(rule_version=10)
    desk.move(0, 1, 100, cost=5_000_000)
    match_id = desk.trade(1, 2, 100, 150_000)
    desk.move(1, 3, 100)
    desk.as_owner(ac.SetRules, 11)
    assert desk.bust(match_id) == Uncorrected.UNRECORDED_CHANGE
    assert (desk.position(1), desk.position(3)) == ((0, 0, 5_000_000), (100, 10_000_000, 0))


def test_a_setting_from_before_the_upgrade_is_named():
    desk = Desk(rule_version=10)
    desk.set_limit(1, WIDE)
    match_id = desk.trade(1, 2, 100, 150_000)
    desk.set_from_close(1, True)
    desk.as_owner(ac.SetRules, 11)
    assert desk.bust(match_id) == Uncorrected.UNRECORDED_SETTING


def test_a_bust_can_trip_a_recipient_and_never_clears_the_trip():
    desk = Desk()
    desk.move(0, 1, 100, cost=10_000_000)
    cheap = desk.trade(1, 2, 100, 10_000)
    desk.move(1, 3, 100)
    desk.set_limit(3, 1_000_000)
    sale = desk.trade(3, 2, -100, 80_000)
    assert not desk.view(3).day_limits.tripped_by
    for match_id in (cheap, sale):
        desk.bust(match_id)
        desk.check()
        assert desk.view(3).day_limits.tripped_by == DayLimit.LOSS


def test_a_new_day_forgets_the_movements():
    desk = Desk()
    desk.trade(1, 2, 100, 10_000)
    desk.move(1, 3, 100)
    desk.as_owner(ac.EndDay)
    desk.as_owner(ac.StartDay, 20260106, START_NS)
    desk.restart()
    assert desk.position(3) == (100, 1_000_000, 0)


@pytest.mark.parametrize(
    ("deposits", "uncorrected", "position"),
    [
        (BUST_REPLAY_MAX - 1, 0, (1, 80_000, 0)),
        (BUST_REPLAY_MAX, Uncorrected.TOO_OLD, (1, 100_000, 20_000)),
        (BUST_REPLAY_MAX + 9, Uncorrected.TOO_OLD, (1, 100_000, 20_000)),
    ],
)
def test_movements_count_toward_the_bound(deposits, uncorrected, position):
    desk = Desk()
    match_id = desk.trade(1, 2, 1, 120_000)
    desk.trade(1, 2, 1, 80_000)
    deposit_many(desk, deposits)
    desk.restart()
    assert (desk.bust(match_id), desk.position(1)) == (uncorrected, position)


def test_a_bust_is_rejected_if_a_later_movement_is_forgotten():
    desk = Desk(RULES_EXACT_BUSTS)
    first = desk.trade(1, 2, 1, 120_000)
    desk.move(0, 3, 1, instrument=2)
    second = desk.trade(1, 2, 1, 80_000)
    desk.trade(1, 2, 1, 100_000)
    deposit_many(desk, BUST_REPLAY_MAX)
    desk.apply(ac.BustTrade(*desk.sign(OWNER), first))
    assert desk.events[-1].kind == EventKind.ADMIN_REJECTED
    assert (desk.bust(second), desk.position(1)) == (0, (2, 220_000, 0))


def deposit_many(desk, deposits):
    for first in range(0, deposits, 1_000):
        count = min(1_000, deposits - first)
        commands = [ac.DepositShares(*desk.sign(OWNER), 3, 2, 1) for _ in range(count)]
        desk.index += 1
        for engine in desk.engines:  # A digest after each of these entries would be slow.
            engine.apply(desk.index, pack_batch(START_NS + desk.index, commands))
            assert unpack_events(engine.events())[-1].kind == EventKind.ADMIN_APPLIED

"""The engine refuses each of these commands, and the refusal names the value."""

import msgspec
import pytest

from oms.admin.refused_commands import explain
from oms.admin.session import AdminRejected
from oms.bounds import COLLAR_TICKS_MAX, FEE_RATE_MAX, MONEY_MAX, ORDER_RATE_MAX, PRICE_MAX
from oms.messages import admin_commands as ac
from oms.messages.decimals import to_text
from oms.messages.enums import Phase, RiskField, RiskScope
from oms.messages.reasons import RejectReason
from tests.unit.admin.test_session import FakeVenue, session

U = (0, 0, 0, 0)
_BLANKS = "\0 "
INSTRUMENT = ac.AddInstrument(*U, 9, b"NEW", 1, 100, 100_000, 0, 500, Phase.CONTINUOUS)
SAME = ac.SetInstrument(*U, 1, 1, 100, 100_000, 0, 500)
LIMITS = (1, 1, 1, 1)
RISK = ac.SetRisk(*U, RiskScope.ACCOUNT, 1, RiskField.ORDER_RATE)
change = msgspec.structs.replace


def refusal_of(venue: FakeVenue, command: ac.AdminCommand) -> str:
    """The text with which the administrator's command is refused."""
    with pytest.raises(AdminRejected) as refusal:
        session(venue).execute(command)
    return str(refusal.value)


CASES = [
    (ac.SetDayLimits(0, 0, 0, 0, 1, fields=1, max_day_loss=-1), "max_day_loss"),
    (change(INSTRUMENT, symbol=b"ALDER"), "symbol"),
    (change(INSTRUMENT, lot_size=0), "lot_size"),
    (change(INSTRUMENT, tick_size=0), "tick_size"),
    (change(INSTRUMENT, reference_price=PRICE_MAX + 1), "reference_price"),
    (change(INSTRUMENT, price_collar_bps=10_001), "price_collar_bps"),
    (change(INSTRUMENT, price_collar_bps=5, price_collar_ticks=5), "price_collar_bps"),
    (change(INSTRUMENT, market_collar_bps=0), "market_collar_bps"),
    (change(SAME, price_collar_ticks=COLLAR_TICKS_MAX + 1), "price_collar_ticks"),
    (change(SAME, reference_price=-1), "reference_price"),
    (ac.AddAccount(*U, 99, 1, b"ACC1", *LIMITS), "account"),
    (ac.AddAccount(*U, 99, 1, b"NEW", 1, -10_000, 1, 1), "max_order_value"),
    (ac.SetLimits(*U, 1, 1, 1, -5, 1), "long_limit"),
    (ac.AddUser(*U, 99, 1, b"ADMIN", bytes(16), bytes(32)), "name"),
    (ac.SetCredential(*U, 1, 8, 1), "place"),
    (ac.SetCapacity(*U, 16_000_001), "client_order_ids"),
    (ac.SetCapacity(*U, 5), "client_order_ids"),
    (ac.SetPhase(*U, 1, Phase.HALTED, 5), "seconds"),
    (ac.SetPhase(*U, 1, Phase.OPENING_AUCTION, -(10**9)), "seconds"),
    (ac.SetBands(*U, 1, 10_001, 0, 0), "static"),
    (ac.SetBands(*U, 1, 0, 0, -1), "seconds"),
    (ac.SetTicks(*U, 0, 1, PRICE_MAX + 1), "tick_size"),
    (ac.SetLastPrice(*U, 1, -1), "price"),
    (ac.SetIsin(*U, 1, b"DE0007164601"), "isin"),
    (ac.SetScales(*U, 1, 2, 2), "instrument_id"),
    (ac.SplitShares(*U, 1, 0, 1), "ratio"),
    (ac.AddCurrency(*U, 2, b"EUR", 0), "rate"),
    (ac.AddCurrency(*U, 1, b"USD", 5), "rate"),
    (ac.SetFees(*U, 1, 0, 0, FEE_RATE_MAX + 10, 1), "taker"),
    (change(RISK, scope=RiskScope.SESSION, fields=RiskField.EXPOSURE), "fields"),
    (change(RISK, defaults=RiskField.ORDER_RATE), "follow"),
    (change(RISK, order_rate=ORDER_RATE_MAX + 1, rate_window_ns=1), "order_rate"),
    (change(RISK, order_rate=2, cancel_reserve=2, rate_window_ns=1), "cancel_reserve"),
    (change(RISK, duplicate_window_ns=3_600_001_000_000), "duplicate_window_ms"),
    (change(RISK, max_exposure=-1), "max_exposure"),
    (change(RISK, short_limit=-1), "short_limit"),
    (ac.SetRules(*U, 99), "can only be raised to 16"),
    (ac.PayDividend(*U, 1, 1 << 62, 17), "amount: must be below the reference price"),
    (ac.Delist(*U, 1, 1 << 62, 18), "price: must not be above the maximum"),
    (ac.DepositCash(*U, 1, 0), "amount"),
    (ac.DepositCash(*U, 1, MONEY_MAX), "amount"),
    (ac.DepositShares(*U, 1, 1, 0), "amount"),
    (ac.DepositShares(*U, 1, 1, 5, cost=-1), "cost"),
    (ac.DepositShares(*U, 1, 1, -5, cost=1), "cost"),
    (ac.Transfer(*U, 1, 1, 0, 5), "target"),
    (ac.Transfer(*U, 1, 2, 0, -5), "amount"),
]


@pytest.mark.parametrize(("command", "said"), CASES, ids=[said for _, said in CASES])
def test_the_field_that_is_wrong_is_named(command: ac.AdminCommand, said: str) -> None:
    """BAD_VALUE alone sends people to the source."""
    venue = FakeVenue()
    directory = venue.engine.directory()
    if isinstance(command, ac.AddInstrument):
        command = change(command, instrument_id=len(directory.instruments) + 1)
    if isinstance(command, ac.AddAccount):
        known = directory.accounts[0].firm.strip("\0 ")
        command = change(
            command,
            account_id=len(directory.accounts) + 1,
            firm=known.encode() if command.firm == b"ACC1" else command.firm,
        )
    if isinstance(command, ac.AddUser):
        command = change(command, user_id=len(directory.users) + 1)
    with pytest.raises(AdminRejected, match=f"BAD_VALUE: .*{said}") as refusal:
        session(venue).execute(command)
    assert refusal.value.reason is RejectReason.BAD_VALUE


def test_every_command_that_can_have_a_bad_value_is_among_the_cases() -> None:
    """A new command would be refused without a word."""
    told = {type(command) for command, _ in CASES}
    cannot = {
        ac.AddParticipant, ac.OpenSession, ac.Grant, ac.StartDay, ac.EndDay, ac.AdminMassCancel,
        ac.SetSelfTrade, ac.SetKill, ac.SetRestriction, ac.BustTrade, ac.SetUser, ac.SetSession,
        ac.ForgetNames, ac.AdminCancelOrder, ac.SetUserStatus, ac.Relist,
    }  # fmt: skip
    assert told | cannot == set(ac.AdminCommand.__args__)


def test_a_day_says_what_to_type() -> None:
    """Open, ending, and a date that is over are three reasons with one code."""
    venue = FakeVenue()
    today = venue.engine.directory().trading_date
    tomorrow = today + 1
    start = ac.StartDay(*U, today, 0)
    assert f"day {today} is still open; end it with `oms admin day end`" in refusal_of(venue, start)
    session(venue).execute(ac.EndDay(*U))
    assert f"day was {today}; use --date {tomorrow} or later" in refusal_of(venue, start)
    assert f"no trading day is open; the last one was {today}" in refusal_of(venue, ac.EndDay(*U))
    directory = venue.engine.directory()  # as while a long sweep goes on
    later = explain(change(start, trading_date=tomorrow), RejectReason.WRONG_DAY, directory)
    assert f"day {today} are still expiring" in later


def test_what_an_account_has_free_is_said() -> None:
    """The refusal has the amount that could be taken out."""
    venue = FakeVenue()
    directory = venue.engine.directory()
    account = venue.engine.account(1)
    assert account is not None
    firm, symbol = directory.accounts[0].firm.strip("\0 "), directory.instruments[0].symbol
    cash = account.balances[0].cash
    assert cash > 0
    free = f"{firm} has {to_text(cash)} available"
    assert free in refusal_of(venue, ac.DepositCash(*U, 1, -cash - 1))
    assert free in refusal_of(venue, ac.Transfer(*U, 1, 2, 0, cash + 1))
    held = sum(item.qty for item in account.positions if item.instrument_id == 1)
    free = f"{firm} has {held:,} {symbol.strip(_BLANKS)} available"
    assert free in refusal_of(venue, ac.DepositShares(*U, 1, 1, -held - 1))


def test_what_is_not_there_is_named() -> None:
    """A trade that cannot be taken back, and a fee schedule that does not exist."""
    venue = FakeVenue()
    assert "match 77 is not among the current day's" in refusal_of(venue, ac.BustTrade(*U, 77))
    assert "before a stock split" in refusal_of(venue, ac.BustTrade(*U, 77))
    assert "the next number is 1" in refusal_of(venue, ac.SetFees(*U, 5, 0, 0, 0, 1))
    assert "no fee schedule 5; the venue has 0" in refusal_of(venue, ac.SetFees(*U, 5, 1))


def test_a_name_that_another_session_has_is_said() -> None:
    """Two administrators may want it at once."""
    venue = FakeVenue()
    called = ac.SetSession(*U, 2, 0, name=b"DESK")
    session(venue).execute(called)
    said = refusal_of(venue, change(called, opened_session_id=3))
    assert "another session of this protocol is already named DESK" in said


def test_a_number_beyond_every_command_is_not_sent() -> None:
    """No node could read it: they would be asked until the time is up."""
    venue = FakeVenue()
    for command, name in (
        (ac.DepositCash(*U, 1, 1 << 63), "amount"),
        (ac.SetBands(*U, 1, 1 << 32, 0, 0), "static bps"),
        (ac.SetLimits(*U, 1, 1 << 64, 0, 0, 0), "max order qty"),
    ):
        assert f"{name}: the number is out of range" in refusal_of(venue, command)
    assert venue.submitted == []


def test_without_a_directory_the_code_is_explained_in_general() -> None:
    """The leader may be gone when the answer has come. Those behind are of orders alone."""
    for reason in RejectReason:
        if RejectReason.NOT_ADMIN <= reason <= RejectReason.ALREADY_BUSTED:
            said = explain(ac.EndDay(*U), reason, None)
            assert said.startswith(f"{reason.name}: ")
            assert "no further detail" not in said

"""Operations keep what was omitted, defaults reach new accounts, and keywords stay unambiguous."""

import re

import msgspec
import pytest

from oms.admin import AdminRejected, InvalidField, fields
from oms.admin.interfaces import Interface
from oms.admin.operations import OPERATIONS
from oms.admin.samples import demo_config
from oms.config import InstrumentConfig
from oms.lab import Market
from oms.messages.enums import Phase


@pytest.fixture
def admin():
    return Market().administrator


def rates(admin, whose):
    directory = admin.directory()
    if whose == {"account": "GST"}:
        found = [admin.account("GST").limits]
    elif whose == {"user": "GUEST"}:
        user_id = next(one.user_id for one in directory.users if one.name == "GUEST")
        found = [one.limits for one in directory.sessions if one.user_id == user_id]
    else:
        found = [directory.account_defaults if "account" in whose else directory.session_defaults]
    return {(one.order_rate, one.rate_window_ns // 1_000_000, one.cancel_reserve) for one in found}


@pytest.mark.parametrize(
    "whose", [{"account": "GST"}, {"user": "GUEST"}, {"account": "default"}, {"user": "default"}]
)
def test_the_omitted_parts_of_a_rate_limit_are_kept(admin, whose):
    admin.set_risk(**whose, order_rate=0)
    admin.set_risk(**whose, order_rate=100)
    assert rates(admin, whose) == {(100, 1_000, 0)}
    admin.set_risk(**whose, rate_window_ms=60_000, cancel_reserve=9)
    admin.set_risk(**whose, order_rate=50)
    assert rates(admin, whose) == {(50, 60_000, 9)}
    with pytest.raises(InvalidField, match="the reserve would be 9") as error:
        admin.set_risk(**whose, order_rate=9)
    assert error.value.field == "cancel_reserve"


def test_an_omitted_fee_is_kept_and_is_0_in_a_new_schedule(admin):
    assert "0 bps for takers" in admin.set_fees(1, to="GST", maker="-0.25").message
    assert "-0.25 bps for makers" in admin.set_fees(1, to="GST", taker=5).message
    (fees,) = admin.directory().fees
    assert (fees.maker_rate, fees.taker_rate) == (-250, 5_000)


def test_the_default_limits_reach_each_account_that_does_not_set_its_own(admin):
    """The configuration has the account GST, and gives it no limit."""
    admin.add_trader("OLD")
    count = len(admin.directory().accounts)
    (reach,) = admin.set_risk(account="default", max_order_qty=5, long_limit=6).notes
    assert reach.endswith(f"max-order-qty, long-limit applies to {count} of {count} accounts")
    admin.add_trader("NEW")
    admin.add_account("OWN", participant="NORTH", max_order_qty=70)
    admin.set_limits("NEW", short_limit=3)  # The other limits keep following.
    *_, remedy = admin.set_risk(account="default", max_order_qty=8, long_limit=9).notes
    assert "`set_risk` (account, follow: max-order-qty)" in remedy
    accounts = [admin.account(name) for name in ("GST", "OLD", "NEW", "OWN")]
    assert [(one.max_order_qty, one.long_limit, one.short_limit) for one in accounts] == [
        (8, 9, 0), (8, 9, 0), (8, 9, 3), (70, 9, 0),
    ]  # fmt: skip
    assert {one.max_order_value for one in accounts} == {1_000_000_000 * 10_000}


def test_a_configured_instrument_named_all_is_told_from_the_keyword():
    config = demo_config(1)
    instruments = [*config.instruments, InstrumentConfig("all")]
    admin = Market(msgspec.structs.replace(config, instruments=instruments)).administrator
    admin.set_phase("symbol:all", "HALTED")
    halted = [one.symbol for one in admin.directory().instruments if one.phase == Phase.HALTED]
    assert halted == ["all"]
    admin.set_phase("symbol:all", "CONTINUOUS")
    assert "symbol:all" in admin.set_phase("all", "closed").notes[0]
    assert {one.phase for one in admin.directory().instruments} == {Phase.CLOSED}


def test_a_name_that_differs_only_in_case_is_rejected(admin):
    admin.set_tick_table("CENTS", ["0:0.01"])
    admin.add_account("LONG", participant="NORTH", name="Long name")
    admin.add_session("GUEST", name="DESK")
    before = admin.directory().version
    for add in (
        lambda: admin.add_instrument("alder"),
        lambda: admin.add_participant("north"),
        lambda: admin.add_account("gst", participant="NORTH"),
        lambda: admin.add_account("NEW", participant="NORTH", name="gst"),
        lambda: admin.add_account("NEW", participant="NORTH", name="LONG NAME"),
        lambda: admin.add_trader("NORA", account="gst"),
        lambda: admin.add_trader("NORA", participant="North"),
        lambda: admin.set_tick_table("cents", ["0:0.01"]),
        lambda: admin.add_session("GUEST", name="desk"),
    ):
        with pytest.raises(InvalidField, match="letter case"):
            add()
    assert admin.directory().version == before
    admin.set_session("DESK", name="Desk")


def test_errors_and_notes_name_methods_and_arguments(admin):
    remedy = r"`set_phase` \(symbol: ALDER, phase: HALTED\)"
    with pytest.raises(AdminRejected, match=remedy) as rejection:
        admin.split("ALDER", "2:1")
    assert rejection.value.reason.name == "NOT_IN_PHASE"
    admin.deposit("GST", "1", key=1)
    with pytest.raises(AdminRejected, match="the key was already used"):
        admin.deposit("GST", "2", key=1)
    with pytest.raises(InvalidField, match="at least one of max_order_qty, max_order_value"):
        admin.set_limits("GST")
    with pytest.raises(InvalidField, match=r'such as "10\.5", or a Python Decimal'):
        admin.deposit("GST", 0.1)
    with pytest.raises(InvalidField, match="'NaN' is not a decimal number"):
        admin.deposit("GST", "NaN")
    admin.end_day()
    assert "`set_phase` (symbol: all, phase: CONTINUOUS)" in admin.start_day().notes[0]


@pytest.mark.parametrize("kind", OPERATIONS.values(), ids=OPERATIONS)
def test_the_help_for_rest_names_no_command_or_option(kind):
    texts = [fields.description(kind), *(one.meta.description for one in fields.fields_of(kind))]
    for text in texts:
        assert not re.search(r"`oms|--[a-z]", Interface.REST.text(kind, text))


@pytest.mark.parametrize("account", [None, "GST"])
def test_only_lift_removes_a_restriction(admin, account):
    def restrict(**options):
        return admin.restrict("OAK", account=account, **options).message.partition(": ")[2]

    assert restrict(no_buy=True) == "no-buy"
    assert restrict(no_short=True) == "no-buy, no-short"
    assert restrict(close_only=True) == "no-buy, no-short, close-only"
    assert restrict(lift=True, no_short=True) == "no-buy, close-only"
    assert restrict(lift=True) == "not restricted"


def test_an_omitted_group_of_self_trade_prevention_is_kept(admin):
    admin.set_self_trade("GST", "oldest", group=7)
    admin.set_self_trade("GST", "newest")
    assert admin.account("GST").self_trade_group == 7
    admin.set_self_trade("GST", "newest", group=0)
    assert admin.account("GST").self_trade_group == 0


def test_a_new_venue_requires_collateral_and_measures_losses_from_the_close(admin):
    admin.add_trader("NEW")
    for account in map(admin.account, ("GST", "NEW")):
        assert account.limits.short_collateral
        assert account.day_limits.day_loss_from_close

"""The typed Python API, on an in-process market."""

import subprocess
import sys
from decimal import Decimal

import msgspec
import pytest

from oms.admin import Administrator, AdminRejected, InvalidField, fields
from oms.admin.defined.members import AddParticipant, AddTrader
from oms.admin.operations import OPERATIONS, QUERIES
from oms.admin.samples import demo_config
from oms.client import QuantityUnits
from oms.config import UserConfig
from oms.errors import CommandRejected, InvalidConfiguration
from oms.lab import Market
from oms.messages.enums import Entitlement, Phase
from oms.messages.reasons import RejectReason
from scripts.reference import administrator as generator
from tests.support.older_rules import begin_with_rules

PUBLIC_KEY = "ab" * 32


@pytest.fixture
def market():
    return Market()


@pytest.fixture
def admin(market):
    return market.administrator


def user_named(admin, name):
    return next(user for user in admin.directory().users if user.name.strip("\0 ") == name)


def test_the_generated_methods_are_current():
    assert generator.PATH.read_text() == generator.source(), "run `make reference`"
    for kind in (*OPERATIONS.values(), *QUERIES.values()):
        assert getattr(Administrator, generator.method_name(kind)).__doc__.startswith(
            fields.summary(kind)
        )


def test_the_methods_do_not_import_the_command_line():
    program = (
        "import sys; from oms.lab import Market; from oms.local import LocalVenue, venue_host;"
        "Market().administrator.deposit('GST', '1');"
        "print([name for name in sys.modules if name.startswith(('oms.cli.', 'typer'))])"
    )
    done = subprocess.run(
        [sys.executable, "-c", program], capture_output=True, text=True, check=True
    )
    assert done.stdout == "[]\n"


def test_a_new_trader_can_trade_at_once(market, admin):
    added = admin.add_trader("nora", cash=Decimal("5000.50"), shares={"ALDER": 10})
    assert (added.user, added.account, len(added.password)) == ("NORA", "NORA", 10)
    assert admin.directory().participants[-1].participant_id == added.participant_id
    account = admin.account("NORA")
    assert (account.account_id, account.cash) == (added.account_id, 50_005_000)
    assert [(one.qty, one.unrealised) for one in account.positions] == [(10, 0)]
    market.client("NORA").enter("ALDER", "SELL", 10, "108.00").outcome()
    market.client("GUEST").enter("ALDER", "BUY", 10, "108.00").outcome()
    assert admin.account("NORA").cash == 60_805_000
    assert admin.totals().is_balanced


def test_a_trader_joins_an_existing_participant_and_keeps_a_given_password_secret(admin):
    before = admin.directory().participants
    added = admin.add_trader("OTTO", participant="NORTH", account="O1", password="opensesame")
    assert admin.directory().participants == before
    assert (added.participant_id, added.password) == (2, None)
    assert "opensesame" not in repr(added)


def test_one_order_is_canceled_by_its_id(market, admin):
    client = market.client("GUEST")
    for price in ("100", "101"):
        client.enter("ALDER", "BUY", 1, price).outcome()
    first, second = admin.orders("GUEST").orders
    admin.cancel_order(first.order_id)
    assert admin.orders("GUEST").orders == [second]
    assert [level.price for level in admin.book("ALDER").bids] == [1_010_000]
    with pytest.raises(AdminRejected, match=f"no open order {first.order_id}") as rejection:
        admin.cancel_order(first.order_id)
    assert rejection.value.reason is RejectReason.ORDER_NOT_CANCELABLE


def test_a_deposit_with_a_key_is_applied_once(admin):
    before = admin.account("GST").cash
    assert admin.deposit("GST", "5000.00", key=17).is_repeat is False
    assert admin.deposit("GST", "5000", key=17).is_repeat is True
    assert admin.account("GST").cash == before + 50_000_000


def test_the_other_operations_have_their_effects(admin):
    participant = admin.add_participant("HARBOR").participant_id
    account_id = admin.add_account("HRB", participant="HARBOR", cash="100").account_id
    user_id = admin.add_user("ANNA", accounts=["HRB"]).user_id
    session_id = admin.add_session("ANNA", name="ANNA2", protocol="ouch").session_id
    admin.set_session("ANNA2", cancel_on_disconnect=True)
    admin.share_client_order_ids("ANNA", "GUEST")
    assert len(admin.set_password("ANNA").password) == 10
    admin.add_public_key("ANNA", public=PUBLIC_KEY)
    assert [one.kind for one in admin.credentials("ANNA").credentials][2:] == ["Ed25519"]
    admin.revoke_credential("ANNA", number=2)
    assert len(admin.credentials("ANNA").credentials) == 2
    admin.add_currency("USD")
    admin.add_currency("EUR", rate="1.08")
    admin.set_currency_rate("EUR", "1.09")
    number = admin.add_instrument("YEW", reference_price="25", currency="EUR").instrument_id
    admin.set_tick_table("SMALL", ["0:0.01", "1:0.05"])
    admin.assign_tick_table("ALDER", "SMALL")
    admin.set_tick_size("YEW", "0.5")
    admin.set_instrument("YEW", lot_size=10)
    admin.set_last_price("YEW", "30")
    admin.set_bands("YEW", static=500)
    admin.deposit_shares("HRB", "YEW", 20)
    admin.transfer("HRB", "GST", 10, symbol="YEW")
    admin.set_phase("YEW", "HALTED")
    admin.split("YEW", "2:1")
    admin.set_decimals("YEW", 1)
    admin.set_fees(1, to="GST", maker="-0.2")
    admin.assign_fees("HRB", 1)
    admin.set_limits("HRB", long_limit=QuantityUnits(7))
    admin.set_risk(account="HRB", max_open_orders=3)
    admin.set_self_trade("HRB", "newest")
    admin.restrict("YEW", no_short=True)
    admin.kill("account", "HRB")
    admin.set_capacity(client_order_ids=4_000_000)
    directory, account = admin.risk().directory, admin.risk().accounts[account_id - 1]
    yew, user = directory.instruments[number - 1], directory.users[user_id - 1]
    assert (user.participant_id, bool(user.names_of)) == (participant, True)
    assert directory.sessions[session_id - 1].options == 1
    assert (directory.currencies[1].rate, directory.instruments[0].tick_table) == (109_000_000, 1)
    assert (yew.phase, yew.last_price, yew.quantity_scale) == (Phase.HALTED, 15_000, 1)
    assert yew.restriction
    assert [one.qty for one in account.positions] == [200]
    assert (account.long_limit, account.limits.max_open_orders) == (7, 3)
    assert (account.fee_schedule, account.is_killed) == (1, True)
    admin.unkill("account", "HRB")
    assert not admin.account("HRB").is_killed
    admin.end_day()
    assert admin.start_day(date="2099-01-02").trading_date == admin.directory().trading_date


INVALID = [
    ("amount", lambda admin: admin.deposit("GST", 0.1)),
    ("amount", lambda admin: admin.deposit("GST", True)),
    ("amount", lambda admin: admin.deposit("GST", "1e999999")),
    ("amount", lambda admin: admin.deposit("GST", "1e30")),
    ("amount", lambda admin: admin.deposit("GST", "1." + "0" * 40 + "1")),
    ("amount", lambda admin: admin.deposit("GST", "1e-99999999")),
    ("amount", lambda admin: admin.deposit("GST", "NaN")),
    ("account", lambda admin: admin.deposit("NONE", "1")),
    ("account", lambda admin: admin.deposit(None, "1")),
    ("key", lambda admin: admin.deposit("GST", "1", key=1 << 64)),
    ("target", lambda admin: admin.transfer("GST", "NONE", "1")),
    ("quantity", lambda admin: admin.deposit_shares("GST", "ALDER", "1e30")),
    ("seconds", lambda admin: admin.set_phase("ALDER", "HALTED", seconds=float("nan"))),
    ("phase", lambda admin: admin.set_phase("ALDER", "ASLEEP")),
    ("date", lambda admin: admin.start_day(date="2026-02-30")),
    ("name", lambda admin: admin.kill("instrument", "NONE")),
    ("name", lambda admin: admin.add_trader("GUEST")),
    ("name", lambda admin: admin.add_trader("\ud800")),
    ("account", lambda admin: admin.add_trader("NORA", account="GST")),
    ("cash", lambda admin: admin.add_trader("NORA", cash="-1")),
    ("shares", lambda admin: admin.add_trader("NORA", shares={"NONE": 1})),
    ("shares", lambda admin: admin.add_trader("NORA", shares={"ALDER": 0})),
    ("password", lambda admin: admin.add_trader("NORA", password="")),
    ("participant", lambda admin: admin.add_trader("NORA", participant="99")),
    ("accounts", lambda admin: admin.add_user("NORA", accounts="GST")),
    ("accounts", lambda admin: admin.add_user("NORA")),
    ("role", lambda admin: admin.add_user("NORA", role="owner")),
    ("participant", lambda admin: admin.add_user("NORA", role="risk")),
    ("rights", lambda admin: admin.grant("GUEST", "GST", "risk")),
    ("rights", lambda admin: admin.grant("ADMIN", "venue", "read")),
    ("lot_size", lambda admin: admin.add_instrument("YEW", lot_size=0)),
    ("symbol", lambda admin: admin.add_instrument("MUCH TOO LONG")),
    ("rows", lambda admin: admin.set_tick_table("T", ["1:1"])),
    ("symbol", lambda admin: admin.add_instrument("all")),
    ("symbol", lambda admin: admin.add_instrument("ALDER")),
    ("tick_size", lambda admin: admin.add_instrument("YEW", tick_size="")),
    ("name", lambda admin: admin.add_account("NEW", participant="NORTH", name="venue")),
    ("name", lambda admin: admin.add_user("default", accounts=["GST"])),
    ("account", lambda admin: admin.add_trader("NORA", account="..")),
    ("cash", lambda admin: admin.add_trader("NORA", cash="461168601842738")),
    ("shares", lambda admin: admin.add_trader("NORA", shares={"ALDER": (1 << 62) - 1})),
    ("rights", lambda admin: admin.grant("GUEST", "GST", "admin")),
    ("rights", lambda admin: admin.grant("GUEST", "GST", "none,read")),
    ("amount", lambda admin: admin.transfer("GST", "M1", -1)),
    ("seconds", lambda admin: admin.set_phase("ALDER", "HALTED", seconds=1)),
    ("everything", lambda admin: admin.cancel(account="GST", everything=True)),
    ("max_exposure", lambda admin: admin.set_risk(account="GST", max_exposure="")),
    ("order_id", lambda admin: admin.cancel_order("first")),
    ("depth", lambda admin: admin.book("ALDER", depth=0)),
]


@pytest.mark.parametrize(("field", "call"), INVALID, ids=[field for field, _ in INVALID])
def test_invalid_input_names_its_field_and_changes_nothing(admin, field, call):
    admin.deposit("GST", "1")  # The login is a log entry too.
    before = admin.directory()
    with pytest.raises(InvalidField) as error:
        call(admin)
    assert error.value.field == field
    assert admin.directory() == before


def test_a_users_name_does_not_suggest_the_account_of_another_trader(admin):
    admin.add_trader("STUD00")
    admin.add_trader("STUD01")
    with pytest.raises(InvalidField, match="STUD01 is a user, whose accounts are: ST01"):
        admin.deposit("stud01", "1")


def test_messages_name_arguments_instead_of_options(admin):
    with pytest.raises(InvalidField, match="cancel_reserve and rate_window_ms require order_rate"):
        admin.set_risk(account="GST", cancel_reserve=1)


def test_a_rejection_after_earlier_commands_reports_what_stays(admin):
    def take_the_name(_event_seq, sentence):
        if sentence.startswith("added account"):
            admin.add_user("NORA", accounts=["GST"])

    with pytest.raises(AdminRejected, match=r"stay applied.*added account \d+ NORA") as rejection:
        admin.perform(AddTrader(name="NORA"), take_the_name)
    assert rejection.value.reason is RejectReason.DUPLICATE_ID


def test_an_operation_is_planned_again_if_another_administrator_took_its_number(admin):
    others = ["OTHER"]

    class Overtaken(AddParticipant, frozen=True, kw_only=True):
        def plan(self, facts):
            if others:
                admin.add_participant(others.pop())
            return super().plan(facts)

    assert admin.perform(Overtaken(name="LATE")).participant_id == 8
    assert [one.name for one in admin.directory().participants[-2:]] == ["OTHER", "LATE"]


def test_roles_are_given_by_command_and_by_configuration():
    config = demo_config(1)
    users = [*config.users, UserConfig("OLGA", "VENUE", "secret", role="admin")]
    admin = Market(msgspec.structs.replace(config, users=users)).administrator
    assert user_named(admin, "OLGA").entitlements == {0: Entitlement.ADMIN}
    admin.add_user("RITA", role="risk", participant="NORTH")
    rita = user_named(admin, "RITA")
    assert (rita.participant_id, rita.entitlements) == (2, {0: Entitlement.RISK})
    admin.grant("RITA", "venue", "read")
    assert user_named(admin, "RITA").entitlements == {0: Entitlement.READ}


@pytest.mark.parametrize(
    ("keys", "why"),
    [
        ({"role": "owner"}, "not one of admin"),
        ({"role": "read", "protocol": "FIX"}, "HTTP session"),
    ],
)
def test_an_unusable_role_in_the_configuration_is_rejected(keys, why):
    config = demo_config(1)
    users = [*config.users, UserConfig("OLGA", "VENUE", "secret", **keys)]
    with pytest.raises(InvalidConfiguration, match=why):
        Market(msgspec.structs.replace(config, users=users))


def test_an_older_rule_version_rejects_what_it_would_ignore(monkeypatch):
    begin_with_rules(monkeypatch, 8)
    admin = Market(demo_config(55)).administrator
    assert admin.directory().rule_version == 8
    for call in (lambda: admin.cancel_order(1), lambda: admin.grant("GUEST", "venue", "risk")):
        with pytest.raises(CommandRejected, match="requires rule version 9"):
            call()
    assert admin.add_trader("NORA", participant="NORTH").participant_id == 2


def test_a_market_has_no_reset_and_no_api_keys(admin):
    with pytest.raises(CommandRejected, match="cannot be reset"):
        admin.reset()
    with pytest.raises(CommandRejected, match="cannot create an API key"):
        admin.add_api_key("GUEST")


def test_a_secret_is_in_no_fingerprint_or_command_line():
    one, other = (
        AddTrader(name="NORA", cash="5", password=text) for text in ("first one", "second one")
    )
    assert fields.fingerprint(one) == fields.fingerprint(other)
    assert fields.fingerprint(one) != fields.fingerprint(AddTrader(name="NORA", cash="5"))
    assert fields.command_line(one) == "oms admin trader add NORA --cash 5 --password-stdin"
    assert "first" not in repr(one) + repr(one.prepare())


@pytest.mark.parametrize(
    "values",
    [
        {"tick_size": "0.05", "reference_price": "9000000"},
        {"tick_size": "0.05", "market_collar_bps": 0},
        {"tick_size": "300000", "lot_size": 10},
    ],
)
def test_an_instrument_is_changed_completely_or_not_at_all(values):
    admin = Market().administrator
    before = admin.directory().instruments
    with pytest.raises((AdminRejected, InvalidField)):
        admin.set_instrument("ALDER", **values)
    assert admin.directory().instruments == before

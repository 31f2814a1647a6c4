"""Later sessions inherit their user's controls, and a missing protection is reported."""

from functools import partial
from types import SimpleNamespace

import pytest
from msgspec.structs import replace

from oms.admin.missing_prices import check_configured_prices
from oms.cli.cluster.endless_states import endless_auctions
from oms.cli.cluster.warning_checks import gather_warnings
from oms.cli.gateway_add import open_sessions
from oms.config import RiskConfig, SettingsError, UserConfig, VenueConfig, load
from oms.config.fix import FixConfig, FixSessionConfig
from oms.config.venue_kind import RESET_FILE
from oms.errors import QuorateError
from oms.lab import Market
from oms.local import LocalVenue
from oms.local.health.verdict import Health, NodeHealth, Verdict
from oms.messages import link
from oms.messages.enums import SessionOption
from oms.reference.engine import Engine as ReferenceEngine
from oms.venue.timetable.timetable_file import suspension
from tests.unit.admin.import_venue import GATEWAYS, ImportVenue, quick_hashes  # noqa: F401
from tests.unit.admin.test_first_user import TEMPLATE
from tests.unit.admin.test_trader_import import errors

CONFIG = load(TEMPLATE, VenueConfig)
TOM = UserConfig("TOM", "YOUR FIRM", "WORD", ["HOUS"])
S = 1_000_000_000


def test_later_sessions_have_the_users_kill_switch_and_limits():
    venue = ImportVenue(replace(CONFIG, users=[TOM, replace(TOM, name="LENA")]), gateways=())
    admin = venue.admin
    admin.kill("user", "TOM")
    admin.set_risk(user="TOM", order_rate=9, cancel_reserve=2, rate_window_ms=50, max_open_orders=3)
    for gateway in GATEWAYS:
        open_sessions(venue.session(), gateway)
    assert "kill switch" in admin.add_session("TOM", name="TOM2", protocol="ouch").notes[0]
    assert admin.add_session("LENA", name="LENA2").notes == ()
    admin.set_risk(user="default", max_open_orders=70)
    sessions = admin.directory().sessions
    toms = [(one.is_killed, one.limits) for one in sessions if one.user_id == 2]
    assert toms == [(True, sessions[1].limits)] * 4
    others = {(one.is_killed, one.limits.max_open_orders) for one in sessions if one.user_id != 2}
    assert others == {(False, 70)}


@pytest.mark.parametrize(
    ("of_user", "own", "expected"),
    [
        (True, {}, True),
        (True, {"cancel_on_disconnect": False}, False),
        (True, {"drop_copy": True}, False),
        (False, {}, False),
        (False, {"cancel_on_disconnect": True}, True),
    ],
)
def test_an_order_session_inherits_cancel_on_disconnect(of_user, own, expected):
    fix = FixConfig(sessions=[FixSessionConfig("CONFIGURED", "TOM", **own)])
    users = [replace(TOM, cancel_on_disconnect=of_user)]
    admin = ImportVenue(replace(CONFIG, users=users, fix=fix)).admin
    admin.add_session("TOM", name="ADDED", **own)
    admin.add_session("TOM", name="PLAIN")
    bit = SessionOption.CANCEL_ON_DISCONNECT
    found = {one.name: bool(one.options & bit) for one in admin.directory().sessions[-3:]}
    assert found == {"CONFIGURED": expected, "ADDED": expected, "PLAIN": of_user}


@pytest.mark.parametrize("phase", [None, "PRE_OPEN"])
def test_a_new_instrument_names_what_it_lacks(phase):
    admin = ImportVenue(CONFIG).admin
    (note,) = admin.add_instrument("A", reference_price="25", phase=phase).notes
    assert note.startswith("A lacks what other instruments have: a price collar")
    safe = {"reference_price": "25", "price_collar_ticks": 9, "phase": phase}
    assert admin.add_instrument("B", **safe).notes == ()
    admin.set_bands("ABC", static=500)
    assert admin.add_instrument("C", **safe).notes == (
        "C lacks what other instruments have: price bands, set with `set_bands`",
    )


def test_a_new_account_names_what_it_lacks(tmp_path):
    venue = ImportVenue(replace(CONFIG, risk=RiskConfig()))
    admin = venue.admin
    admin.set_limits("HOUS", max_order_qty=10_000, max_order_value="500000", long_limit=100_000)
    admin.set_fees(1, to="HOUS", taker=1)
    admin.assign_fees("HOUS", 1)
    admin.set_risk(account="HOUS", order_rate=5, max_day_loss="9")
    expected = "order-qty", "order-value", "long-limit", "order-rate", "day-loss", "self-", "fees"
    for note in admin.add_trader("TOM").notes[0], venue.run(tmp_path, "name\nLENA\n")[0]:
        assert [word for word in expected if word not in note] == []
        assert "collateral" not in note
    assert admin.account("TOM").limits.short_collateral
    admin.set_risk(account="default", max_order_qty=20_000, order_rate=50, max_day_loss="90")
    note = admin.add_account("NEW", participant="TOM", long_limit=900_000).notes[-1]
    assert [word for word in expected if word in note] == ["order-value", "self-", "fees"]


def test_a_collar_requires_a_price():
    admin = ImportVenue(CONFIG).admin
    rejected = partial(pytest.raises, SettingsError, match="collar of NEW requires a price")
    with rejected():
        admin.add_instrument("NEW", price_collar_bps=100)
    admin.add_instrument("NEW")
    with rejected():
        admin.set_instrument("NEW", price_collar_ticks=5)
    admin.set_last_price("NEW", "10")
    admin.set_instrument("NEW", price_collar_ticks=5)
    with rejected():
        admin.set_last_price("NEW", 0)


def test_a_loss_limit_requires_the_cost_of_shares():
    venue = ImportVenue(CONFIG)
    admin, rejected = venue.admin, partial(pytest.raises, SettingsError, match="require a cost")
    admin.set_risk(account="default", day_loss_from_close=False)
    admin.deposit_shares("HOUS", "ABC", 10, cost="0")
    (warning,) = admin.set_risk(account="HOUS", max_day_loss="5000").notes
    assert "shares of HOUS have no cost" in warning
    with rejected():
        admin.deposit_shares("HOUS", "ABC", 10, cost="0")
    admin.deposit_shares("HOUS", "ABC", -10)
    admin.deposit_shares("HOUS", "ABC", 10, cost="1000")


def test_deposited_shares_have_their_cost_or_the_current_price(tmp_path):
    venue = ImportVenue(CONFIG)
    admin, rejected = venue.admin, partial(pytest.raises, SettingsError, match="requires? a cost")
    admin.add_instrument("NEW")
    with rejected():
        admin.deposit_shares("HOUS", "NEW", 1)
    with rejected():
        admin.add_trader("TOM", shares={"NEW": 1})
    assert "require a cost" in errors(venue, tmp_path, "name,shares\nTOM,NEW=1\n")
    admin.add_trader("LENA", shares={"ABC": 1})
    admin.set_instrument("NEW", reference_price="7")
    admin.deposit_shares("HOUS", "NEW", 10)
    admin.set_last_price("NEW", "9")
    admin.deposit_shares("HOUS", "NEW", 100)
    with rejected():
        admin.deposit_shares("HOUS", "NEW", 1, key=5)
    assert not admin.deposit_shares("HOUS", "NEW", 1, key=5, cost="3").is_repeat
    admin.set_last_price("NEW", "11")
    assert admin.deposit_shares("HOUS", "NEW", 1, key=5, cost="3").is_repeat
    position = admin.account("HOUS").positions[-1]
    assert (position.qty, position.cost) == (111, (70 + 900 + 3) * 10_000)


@pytest.mark.parametrize(
    ("table", "twin"),
    [
        ("instruments", replace(CONFIG.instruments[0], symbol="abc")),
        ("participants", CONFIG.participants[0].lower()),
        ("accounts", replace(CONFIG.accounts[0], firm="hous")),
    ],
    ids=["instrument", "participant", "account"],
)
def test_a_new_venue_has_no_names_that_differ_only_in_case(tmp_path, table, twin):
    config = replace(CONFIG, **{table: [*getattr(CONFIG, table), twin]})
    with pytest.raises(SettingsError, match="only in letter case"):
        LocalVenue.format(tmp_path / "venue", config)


def test_a_configuration_requires_the_prices_of_its_controls():
    config = replace(CONFIG, accounts=[replace(CONFIG.accounts[0], all_shares=1, max_day_loss="5")])
    check_configured_prices(config)
    unpriced = replace(CONFIG.instruments[0], reference_price="0")
    for collar, cause in (100, "ABC: a price collar"), (0, "HOUS: initial shares"):
        instruments = [replace(unpriced, price_collar_bps=collar)]
        with pytest.raises(SettingsError, match=cause):
            check_configured_prices(replace(config, instruments=instruments))


def test_bands_keep_an_omitted_duration():
    market = Market()
    market.admin("bands", "OAK", "--static", 1_000, "--for", 120)
    assert "lasts 120 s" in market.admin("bands", "OAK", "--dynamic", 300)
    assert "lasts 120 s" in market.administrator.set_bands("OAK", dynamic=200).notes[0]
    assert "until the next phase" in market.admin("bands", "OAK", "--dynamic", 300, "--for", 0)


def test_the_advice_keeps_the_bands_and_so_does_any_omitted_option():
    market = Market()
    advice = market.admin("bands", "OAK", "--static", 900, "--dynamic", 300, "--for", 0)
    output = market.admin(*advice.split("`")[1].replace("SECONDS", "2").split()[2:])
    assert "static 900, dynamic 300" in output
    assert "lasts 2 s" in output
    assert "static 900, dynamic 200" in market.admin("bands", "OAK", "--dynamic", 200)
    assert "static 0, dynamic 200" in market.admin("bands", "OAK", "--static", 0)


def test_a_reference_price_that_the_collars_ignore_is_reported():
    market, command = Market(), ("instrument", "set", "OAK", "--reference-price", "100")
    assert "last price" not in market.admin(*command)
    market.admin("instrument", "price", "OAK", "50")
    assert "`oms admin instrument price OAK 100`" in market.admin(*command)


def test_both_engines_report_the_protections(monkeypatch):
    compiled = ImportVenue(CONFIG)
    monkeypatch.setattr("tests.unit.admin.import_venue.Engine", ReferenceEngine)
    for admin in compiled.admin, ImportVenue(CONFIG).admin:
        admin.set_bands("ABC", dynamic=300, seconds=7)
        admin.set_phase("ABC", "OPENING_AUCTION", seconds=60)
        (one,) = admin.directory().instruments
        assert (one.has_bands, one.volatility_auction_ns, one.has_auction_end) == (
            True,
            7 * S,
            True,
        )
        assert admin.account("HOUS").self_trade


def health_warnings(venue, data):
    status = venue.ask(venue.leader, link.GetStatus(), link.Status, 1)
    found = Health(Verdict.HEALTHY, [], venue.leader, 0, [NodeHealth(venue.leader, status, 0, "")])
    folder = SimpleNamespace(is_operators=True, path=data)
    local = SimpleNamespace(folder=folder, timetable=data / "timetable.toml")
    requests = SimpleNamespace(ask=venue.ask, ask_all=lambda *_: {})
    return [str(one) for one in gather_warnings(local, requests, found)]


@pytest.mark.parametrize("seconds", [0, 60])
def test_health_warns_of_a_volatility_auction_without_an_end(tmp_path, seconds):
    venue = ImportVenue(CONFIG)
    venue.admin.set_phase("ABC", "CONTINUOUS")
    venue.admin.set_phase("ABC", "VOLATILITY_AUCTION", seconds=seconds)
    expected = [] if seconds else ["instrument ABC: its volatility auction has no end"]
    assert health_warnings(venue, tmp_path) == expected
    if not seconds:
        (finding,) = endless_auctions(venue.admin.directory())
        assert "bands ABC --for SECONDS" in repr(finding)


def test_health_warns_of_a_production_day_that_does_not_end(tmp_path):
    def warns_at(hours):
        venue.now_ns = venue.engine.directory().midnight_ns + round(hours * 3_600) * S
        return any("has not ended" in line for line in health_warnings(venue, tmp_path))

    venue, schedule = ImportVenue(CONFIG), tmp_path / "timetable.toml"
    assert (warns_at(23.99), warns_at(24.01)) == (False, True)
    schedule.touch()
    assert (warns_at(47.99), warns_at(48.01)) == (False, True)
    suspension(schedule).touch()
    assert warns_at(25)
    (tmp_path / RESET_FILE).touch()
    assert not warns_at(99)
    (tmp_path / RESET_FILE).unlink()
    venue.admin.end_day()
    assert not warns_at(100)


def test_cancel_on_disconnect_without_a_session_for_it_is_rejected():
    admin = ImportVenue(replace(CONFIG, users=[TOM]), gateways=GATEWAYS[1:]).admin
    with pytest.raises(SettingsError, match="no effect for MARKETMAKER"):
        admin.add_user("MARKETMAKER", accounts=["HOUS"], cancel_on_disconnect=True)
    with pytest.raises(SettingsError, match="no effect for LONGTRADER"):
        admin.add_trader("LONGTRADER", cancel_on_disconnect=True)
    admin.add_user("SHORT", accounts=["HOUS"], cancel_on_disconnect=True)
    admin.add_user("WITHOUTIT", accounts=["HOUS"])


def halted_in(auction, tif):
    market = Market()
    order = market.client("GUEST").enter("ALDER", "BUY", 10, None, tif=tif)
    market.client("MAKE1").enter("ALDER", "SELL", 10, "108.10").outcome(1)
    for phase in (auction, "HALTED"):
        market.admin("phase", "all", phase)
    return market, order


@pytest.mark.parametrize("symbol", ["ALDER", "all"])
@pytest.mark.parametrize(
    ("auction", "tif", "canceling", "resuming"),
    [
        ("OPENING_AUCTION", "AT_THE_OPEN", "VOLATILITY_AUCTION", ["CONTINUOUS"]),
        ("CLOSING_AUCTION", "AT_THE_CLOSE", "CONTINUOUS", ["CLOSING_AUCTION", "CLOSED"]),
    ],
)
def test_the_orders_for_a_halted_auction_are_kept(symbol, auction, tif, canceling, resuming):
    market, order = halted_in(auction, tif)
    with pytest.raises(QuorateError, match="would cancel the orders for the halted auction of ALD"):
        market.admin("phase", symbol, canceling)
    for phase in resuming:
        market.admin("phase", symbol, phase)
    assert order.wait(1).name == "FILLED"


def test_a_halted_auction_can_be_abandoned():
    market, order = halted_in("CLOSING_AUCTION", "AT_THE_CLOSE")
    market.admin("phase", "ALDER", "HALTED")
    market.admin("phase", "all", "CONTINUOUS")  # This command passes ALDER by.
    market.admin("phase", "ALDER", "CONTINUOUS", "--abandon-auction")
    assert order.wait(1).name == "CANCELED"


def test_fewer_decimal_places_do_not_loosen_quantity_limits_unasked():
    market = Market()
    market.admin("phase", "ALDER", "HALTED")
    market.admin("instrument", "scales", "ALDER", 2)
    with pytest.raises(QuorateError, match="limit would allow 100 times as much ALDER"):
        market.admin("instrument", "scales", "ALDER", 0)
    assert "have 0 decimal" in market.admin("instrument", "scales", "ALDER", 0, "--loosen-limits")

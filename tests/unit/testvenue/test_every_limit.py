"""Each row of the table of limits is configured, set, shown, stored and reset in both engines."""

from pathlib import Path
from types import SimpleNamespace

import pytest
from msgspec.structs import replace

from oms._core.engine import Engine as CompiledEngine
from oms.admin.administrator import Administrator
from oms.admin.session import AdminSession
from oms.config import AccountLimitsConfig, CapacityConfig, RiskConfig
from oms.gateways.api.names import Names
from oms.gateways.http.admin import settings
from oms.messages.limits import table
from oms.messages.limits.row import Home, Limit, Measure, Tighter, Unit
from scripts.reference import limit_fields
from tests.unit.testvenue.test_reset import CONFIG, EngineVenue

SCENARIOS = Path(__file__).parents[2] / "scenarios"
SMALL = CapacityConfig(orders_max=16, accounts_max=4, users_max=4, sessions_max=8, trades_max=16)
# Two values of each unit: as a user writes them, and as the engines store them.
VALUES = {
    Unit.COUNT: ((2, 2), (3, 3)),
    Unit.QUANTITY: ((2, 2), (3, 3)),
    Unit.MONEY: (("2.5", 25_000), ("3.5", 35_000)),
    Unit.DURATION: ((2, 2_000_000), (3, 3_000_000)),
    Unit.SWITCH: ((True, 1), (False, 0)),
    Unit.BAN: ((False, 1), (True, 0)),
}


class BothEngines(EngineVenue):
    """The reference engine answers, and the compiled engine applies the same entries."""

    def __init__(self, defaults: dict, own: dict) -> None:
        self.compiled = CompiledEngine()
        first, second = CONFIG.accounts
        config = replace(
            CONFIG,
            instruments=CONFIG.instruments[:1],
            accounts=[replace(first, **own), second],
            risk=RiskConfig(AccountLimitsConfig(**defaults)),
            capacity=SMALL,
        )
        super().__init__(config)
        self.administrator = Administrator(SimpleNamespace(session=lambda: AdminSession(self)))

    def apply(self, entry):
        self.compiled.apply(self.compiled.applied_index + 1, entry)
        return super().apply(entry)

    def check(self, row: Limit, account_id: int, value: tuple) -> None:
        """Both engines have the value, also after a snapshot, and the REST API shows it."""
        written, stored = value
        for engine in (self.engine, self.compiled):
            restored = type(engine)()
            restored.restore(engine.snapshot())
            assert restored.state_digest() == self.engine.state_digest()
            view = restored.account(account_id)
            homes = {Home.ACCOUNT: view, Home.LIMITS: view.limits, Home.DAY: view.day_limits}
            assert getattr(homes[row.home], row.name) == stored
            shown = settings.of_account(view, Names(restored.directory(), ""), None)
            key = "may_sell_short" if row.unit is Unit.BAN else row.key
            assert str(getattr(shown, key)) == str(written)


@pytest.mark.parametrize("row", table.LIMITS, ids=lambda row: row.name)
def test_a_limit_is_configured_set_shown_stored_and_reset(row: Limit) -> None:
    one, other = VALUES[row.unit]
    rate = {"order_rate": 9} if row in table.OF_RATE else {}
    own = other if row.is_account_key else one
    venue = BothEngines(rate | {row.key: one[0]}, {row.key: own[0]} if row.is_account_key else {})
    for _ in ("configured", "reset"):
        venue.check(row, 1, own)
        venue.check(row, 2, one)
        venue.administrator.set_risk(account="default", **{row.key: other[0]})
        venue.administrator.set_risk(account="A", **{row.key: one[0]})
        venue.check(row, 1, one)
        venue.check(row, 2, other)
        venue.reset()


def test_a_reset_removes_every_limit_that_was_not_configured() -> None:
    venue = BothEngines({"short_collateral": False, "day_loss_from_close": False}, {})
    before = venue.state()
    values = {row.key: VALUES[row.unit][0][0] for row in table.LIMITS} | {"order_rate": 9}
    for account in ("default", "A"):
        venue.administrator.set_risk(account=account, **values)
    assert venue.state() != before
    venue.reset()
    assert venue.state() == before
    assert venue.compiled.state_digest() == venue.engine.state_digest()


def test_the_generated_fields_are_those_of_the_table() -> None:
    stale = [path for path, text in limit_fields.sources().items() if path.read_text() != text]
    assert not stale, "run `make reference`"


def test_a_scenario_shows_the_rejection_of_each_appended_limit() -> None:
    """The scenarios compare the checks of the two engines, which no table can generate."""
    for row in table.APPENDED:
        texts = [path.read_text() for path in SCENARIOS.rglob("*.scn")]
        assert any(f"{row.key}=" in text and row.reason in text for text in texts), row.name


VALID = Limit(
    "max_lots",
    1 << 14,
    Unit.COUNT,
    Tighter.LOWER_UNLESS_0,
    "The lots.",
    since=15,
    measure=Measure.OTHER,
)


@pytest.mark.parametrize(
    "change",
    [
        {"bit": 1 << 9},
        {"name": "max_exposure"},
        {"since": 4},
        {"since": 1_000},
        {"tighter": Tighter.LOWER},
        {"measure": None},
        {"measure": Measure.ORDER_QTY},  # It lacks a reason.
        {"home": Home.DAY},
        {"is_of_sessions": True},
        {"unit": Unit.BAN},
        {"unit": Unit.DURATION},
    ],
    ids=str,
)
def test_a_row_that_cannot_be_served_is_rejected(change: dict) -> None:
    table.check_appended([VALID])
    with pytest.raises(ValueError, match="limit"):
        table.check_appended([VALID._replace(**change)])

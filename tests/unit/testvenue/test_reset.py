"""A test venue is reset: whatever a test did to it, the next one finds what is configured."""

import itertools
import time
from pathlib import Path
from typing import TypeVar

import msgspec
import pytest

from oms.admin.genesis import genesis_commands, pack_genesis
from oms.admin.limits_and_fees import set_collateral
from oms.admin.requests import RequestRefused
from oms.admin.session import AdminSession
from oms.config import (
    AccountConfig,
    AccountLimitsConfig,
    CurrencyConfig,
    FeesConfig,
    InstrumentConfig,
    RiskConfig,
    SettingsError,
    UserConfig,
    VenueConfig,
)
from oms.local.new_venue import format_folder
from oms.messages import admin_commands as ac
from oms.messages import commands as c
from oms.messages import link
from oms.messages.enums import (
    DayLimit,
    DaySetting,
    EventKind,
    KillScope,
    OrdType,
    Phase,
    RiskField,
    RiskScope,
    Side,
    TimeInForce,
)
from oms.messages.event_records import EVENT, Event, unpack_events
from oms.messages.packing import pack_batch
from oms.reference.engine import Engine
from oms.testvenue import reset
from tests.support.password_hashes import reused_hashes

_T = TypeVar("_T", bound=msgspec.Struct)
UNSIGNED = (0, 0, 0, 0)
CONFIG = VenueConfig(
    currencies=[CurrencyConfig("USD"), CurrencyConfig("EUR", "1.1")],
    instruments=[
        InstrumentConfig("OAK", reference_price="10.00"),
        InstrumentConfig("ELM", reference_price="20.00", quantity_scale=1),
        InstrumentConfig("ASH", reference_price="5.00", phase="CLOSED", currency="EUR"),
    ],
    participants=["NORTH"],
    accounts=[
        AccountConfig("A", "NORTH", cash="1000", all_shares=50, short_limit=500, fee_schedule=1),
        AccountConfig("B", "NORTH", cash="9000", balances={"EUR": "70"}, shares={"OAK": 3}),
    ],
    users=[UserConfig("ANNA", "NORTH", "PW", ["A", "B"])],
    fees=[FeesConfig("B", maker="-0.1", taker="0.3")],
    risk=RiskConfig(accounts=AccountLimitsConfig(max_exposure="100000")),
)


class EngineVenue:
    """One node around a real engine, as the administrator's session sees it."""

    node_ids = ("n1",)

    def __init__(self, config: VenueConfig = CONFIG) -> None:
        now_ns = time.time_ns()
        commands = genesis_commands(config, 5, now_ns, hashed=reused_hashes())
        self.beginning = reset.encode_beginning(commands)
        self.engine = Engine()
        self.submitted: list[object] = []
        self._numbers = itertools.count(1)
        for entry in pack_genesis(commands, now_ns):
            self.apply(entry)

    def apply(self, entry: bytes) -> list[Event]:
        """Commit one entry."""
        self.engine.apply(self.engine.applied_index + 1, entry)
        return unpack_events(self.engine.events())

    def ask(self, _node_id: str, request: link.Request, answer: type[_T], _timeout_s: float) -> _T:
        """One question to the node."""
        reply: object
        match request:
            case link.Submit(command):
                reply = link.Outcome(self._submit(command))
            case link.GetStatus():
                reply = link.Status(
                    "n1", "leader", 1, "n1", True, 1, 1, 1, "", 0, 1, "disk", 0, 1, 5
                )  # fmt: skip
            case link.GetDirectory():
                while self.engine.is_work_pending:
                    self.apply(pack_batch(time.time_ns(), []))
                reply = self.engine.directory()
            case link.GetAccount(account_id):
                reply = self.engine.account(account_id)
            case _:
                raise RequestRefused("not offered")
        assert isinstance(reply, answer)
        return reply

    def _submit(self, command: c.Command) -> bytes:
        self.submitted.append(command)
        for event in self.apply(pack_batch(time.time_ns(), [command])):
            if event.session_id == 1 and event.kind != EventKind.SYSTEM_EVENT:
                return EVENT.pack(*event)
        raise RequestRefused("no effect")

    def reset(self) -> None:
        """Reset the venue, as `LocalVenue.reset` does."""
        self.submitted.clear()
        beginning = msgspec.msgpack.decode(self.beginning, type=reset.Beginning)
        reset.reset(self, beginning, "UTC")

    def trader(self) -> int:
        """Log ANNA in. Returns: the epoch of the connection."""
        (event,) = self.apply(pack_batch(time.time_ns(), [c.Login(2, next(self._numbers), 1)]))
        return event.conn_epoch

    def state(self) -> object:
        """Whatever the next test could notice."""
        directory = self.engine.directory()
        accounts = [self.engine.account(item.account_id) for item in directory.accounts]
        return (
            directory.is_day_open,
            directory.is_killed,
            directory.instruments,
            directory.account_defaults,
            directory.default_limits,
            directory.session_defaults,
            directory.fees,
            directory.day_limit_defaults,
            [user.entitlements for user in directory.users],
            [(item.is_killed, item.live_orders, item.limits) for item in directory.sessions],
            [
                (
                    item.balances, item.fee_schedule, item.limits, item.is_killed, item.live_orders,
                    item.max_order_qty, item.max_order_value, item.long_limit, item.short_limit,
                    item.day_limits,
                    [
                        (p.instrument_id, p.qty, p.cost, p.held_qty, p.restriction)
                        for p in item.positions
                        if p.qty or p.restriction
                    ],
                )
                for item in accounts
                if item is not None
            ],
        )  # fmt: skip


def order(epoch: int, number: int, account: int, side: Side, qty: int, price: int) -> c.NewOrder:
    """A limit order of ANNA in OAK."""
    return c.NewOrder(
        2, epoch, number, time.time_ns() * 2, policy=0, user_ref_num=number, account_id=account,
        instrument_id=1, side=side, ord_type=OrdType.LIMIT, time_in_force=1, order_qty=qty,
        price=price, cl_ord_id=b"", firm=b"", display=1, capacity=1, iso=0, cross_type=0,
    )  # fmt: skip


def test_next_test_finds_what_is_configured() -> None:
    """Trades, a short position, an order that rests, limits, phases, stops, restrictions, a day."""
    venue = EngineVenue()
    first = venue.state()
    epoch = venue.trader()
    trades = [
        order(epoch, 1, 2, Side.BUY, 60, 110_000),
        order(epoch, 2, 1, Side.SELL, 50, 110_000),
        order(epoch, 3, 1, Side.SELL_SHORT, 10, 110_000),
        order(epoch, 4, 2, Side.BUY, 5, 90_000),
    ]
    events = venue.apply(pack_batch(time.time_ns(), trades))
    assert sum(event.kind == EventKind.TRADE for event in events) == 2
    assert venue.engine.account(1).positions[0].qty == -10
    administrator = reset.AdminSession(venue)
    for command in (
        ac.DepositCash(*UNSIGNED, 1, 777, currency_id=2),
        ac.DepositShares(*UNSIGNED, 2, 2, 8, cost=5),
        ac.SetLimits(*UNSIGNED, 2, 1, 1, 1, 1),
        ac.SetRisk(*UNSIGNED, RiskScope.ACCOUNT, 1, RiskField.SHORT_SALE, short_sale=1),
        ac.SetRisk(*UNSIGNED, RiskScope.SESSION, 2, RiskField.OPEN_ORDERS, max_open_orders=1),
        ac.SetRisk(*UNSIGNED, RiskScope.ACCOUNT, 0, RiskField.EXPOSURE, max_exposure=1),
        ac.SetRisk(*UNSIGNED, RiskScope.ACCOUNT, 0, RiskField.LONG_LIMIT, long_limit=1),
        ac.SetInstrument(*UNSIGNED, 1, 10, 100, 220_000, 7, 8),
        ac.SetPhase(*UNSIGNED, 1, Phase.HALTED),
        ac.SetPhase(*UNSIGNED, 3, Phase.CONTINUOUS),
        ac.SetRestriction(*UNSIGNED, 1, 0, 1),
        ac.SetRestriction(*UNSIGNED, 2, 1, 2),
        ac.SetKill(*UNSIGNED, KillScope.ACCOUNT, 1, 1),
        ac.SetKill(*UNSIGNED, KillScope.SESSION, 2, 1),
        ac.SetKill(*UNSIGNED, KillScope.INSTRUMENT, 2, 1),
        ac.Grant(*UNSIGNED, 2, 1, 0),
        ac.Grant(*UNSIGNED, 2, 2, 1),
        ac.SetFees(*UNSIGNED, 1, 0, 5, 6, 1),
        ac.SetFees(*UNSIGNED, 0, 1),
        ac.SetFees(*UNSIGNED, 1, 2),
        ac.SetKill(*UNSIGNED, KillScope.VENUE, 0, 1),
        ac.EndDay(*UNSIGNED),
    ):
        administrator.execute(command)
    assert venue.state() != first
    venue.reset()
    assert venue.state() == first
    totals = venue.engine.totals()
    assert totals.shares_issued == totals.shares_total
    assert totals.cash_issued == totals.cash_total


@pytest.mark.parametrize("is_changed", [False, True])
def test_daily_limits_usage_trips_and_dormant_orders_are_reset(is_changed):
    own = msgspec.structs.replace(CONFIG.accounts[0], max_day_fills=1)
    risk = RiskConfig(accounts=AccountLimitsConfig(max_day_value="5000"))
    config = msgspec.structs.replace(CONFIG, accounts=[own, CONFIG.accounts[1]], risk=risk)
    venue = EngineVenue(config)
    first = venue.state()
    if is_changed:
        administrator = reset.AdminSession(venue)
        administrator.execute(ac.SetDayLimits(*UNSIGNED, 0, DayLimit.LOSS, max_day_loss=9**9))
        administrator.execute(ac.SetDayLimits(*UNSIGNED, 1, DayLimit.VALUE, DayLimit.FILLS, 0, 1))
        administrator.execute(ac.SetDayLimits(*UNSIGNED, 2, DayLimit.FILLS, max_day_fills=50))
        for account_id in (0, 2):
            administrator.execute(
                ac.SetDayLimits(
                    *UNSIGNED, account_id, DaySetting.LOSS_FROM_CLOSE, day_loss_from_close=1
                )
            )
    epoch = venue.trader()
    for_the_close = msgspec.structs.replace(
        order(epoch, 3, 2, Side.BUY, 5, 90_000), time_in_force=TimeInForce.AT_THE_CLOSE
    )
    trade = [order(epoch, 1, 2, Side.BUY, 9, 100_000), order(epoch, 2, 1, Side.SELL, 9, 100_000)]
    venue.apply(pack_batch(time.time_ns(), [*trade, for_the_close]))
    assert venue.engine.account(1).day_limits.tripped_by
    assert [one.is_dormant for one in venue.engine.session_orders(2)] == [True]
    venue.reset()
    assert venue.state() == first


def test_nothing_is_sent_where_nothing_differs() -> None:
    """Each command is a round through the log, and a reset between tests must be quick. Used client
    order ids cannot be asked for, so they are always forgotten.
    """
    venue = EngineVenue()
    venue.reset()
    _login, *commands = venue.submitted
    assert [type(command) for command in commands] == [ac.ForgetNames]


@pytest.mark.parametrize(
    "changes",
    [
        [ac.SplitShares(*UNSIGNED, 1, 3, 1)],
        [ac.SplitShares(*UNSIGNED, 1, 2, 7), ac.SplitShares(*UNSIGNED, 2, 3, 2)],
        # One split cannot undo these.
        [ac.SplitShares(*UNSIGNED, 1, *ratio) for ratio in ((9973, 9967), (9949, 9941), (3, 1))],
        [ac.SplitShares(*UNSIGNED, 1, 10_000, 1), ac.SetLastPrice(*UNSIGNED, 1, 2_000_000_000)],
        [ac.SetScales(*UNSIGNED, 1, 3, 1), ac.DepositShares(*UNSIGNED, 1, 1, 5)],
        [ac.SetScales(*UNSIGNED, 2, 4, 0), ac.SetLastPrice(*UNSIGNED, 2, 200_001)],
        [ac.SetScales(*UNSIGNED, 1, 2, 2), ac.SplitShares(*UNSIGNED, 1, 3, 1)],
    ],
)
def test_splits_and_decimal_places_are_undone(changes):
    venue = EngineVenue()
    first = venue.state()
    epoch = venue.trader()
    short = [order(epoch, 1, 2, Side.BUY, 60, 100_000), order(epoch, 2, 1, Side.SELL, 50, 100_000)]
    short.append(order(epoch, 3, 1, Side.SELL_SHORT, 10, 100_000))
    venue.apply(pack_batch(time.time_ns(), short))
    administrator = reset.AdminSession(venue)
    for command in (ac.SetPhase(*UNSIGNED, 0, Phase.HALTED), *changes):
        administrator.execute(command)
    venue.reset()
    assert venue.state() == first
    totals = venue.engine.totals()
    assert (totals.shares_issued, totals.cash_issued) == (totals.shares_total, totals.cash_total)


def test_isins_that_were_exchanged_or_added_are_undone():
    sap, bayer, apple = b"DE0007164600", b"DE000BAY0017", b"US0378331005"
    commands = [ac.SetIsin(*UNSIGNED, 1, sap), ac.SetIsin(*UNSIGNED, 2, bayer)]
    venue = EngineVenue()
    administrator = reset.AdminSession(venue)
    for number, isin in ((1, bayer), (2, sap), (3, apple)):
        administrator.execute(ac.SetIsin(*UNSIGNED, number, isin))
    beginning = msgspec.msgpack.decode(reset.encode_beginning(commands), type=reset.Beginning)
    for command in reset.differences(beginning, venue.engine.directory(), []):
        if isinstance(command, ac.SetIsin):
            administrator.execute(command)
    assert [one.isin.encode() for one in venue.engine.directory().instruments] == [sap, bayer, b""]


def test_the_split_of_an_added_instrument_is_undone():
    venue = EngineVenue()
    administrator = reset.AdminSession(venue)
    administrator.execute(
        ac.AddInstrument(*UNSIGNED, 4, b"FIR", 1, 100, 100_000, 0, 500, Phase.CONTINUOUS)
    )
    first = venue.state()
    for command in (
        ac.DepositShares(*UNSIGNED, 1, 4, 7),
        ac.SetPhase(*UNSIGNED, 4, Phase.HALTED),
        ac.SplitShares(*UNSIGNED, 4, 3, 1),
        ac.SetPhase(*UNSIGNED, 4, Phase.CONTINUOUS),
    ):
        administrator.execute(command)
    venue.reset()
    assert venue.state() == first


def test_only_test_venues_can_be_reset(tmp_path: Path) -> None:
    """A wrong path must not cost another venue its orders, cash and shares."""
    config = msgspec.structs.replace(CONFIG, users=[])
    plain = format_folder(tmp_path / "plain", config, node_count=1, gateway_count=1)
    with pytest.raises(SettingsError, match="it is not a test venue") as refused:
        reset.read_beginning(plain.reset)
    assert str(refused.value).count("\n") == 3
    tests = msgspec.structs.replace(config, test_venue=True)
    for name, made in (
        ("said", format_folder(tmp_path / "said", tests, node_count=1, gateway_count=1)),
        (
            "given",
            format_folder(tmp_path / "given", config, node_count=1, gateway_count=1, is_test=True),
        ),
    ):
        assert made.path.name == name
        commands = reset.read_beginning(made.reset).commands
        assert sum(isinstance(command, ac.AddInstrument) for command in commands) == 3


def test_order_that_comes_in_between_is_taken_back_too(monkeypatch: pytest.MonkeyPatch) -> None:
    """It would hold shares that have to go, and stay for the next test."""
    venue = EngineVenue()
    first = venue.state()
    epoch = venue.trader()
    venue.apply(pack_batch(time.time_ns(), [order(epoch, 1, 2, Side.BUY, 5, 90_000)]))
    submit = EngineVenue._submit

    def late(self: EngineVenue, command: c.Command) -> bytes:
        answer = submit(self, command)
        if isinstance(command, ac.AdminMassCancel):
            number = venue.engine.directory().sessions[1].last_user_ref_num + 1
            if number < 4:
                one = order(epoch, number, 1, Side.SELL, 50, 120_000)
                venue.apply(pack_batch(time.time_ns(), [one]))
        return answer

    monkeypatch.setattr(EngineVenue, "_submit", late)
    venue.reset()
    assert sum(isinstance(command, ac.AdminMassCancel) for command in venue.submitted) == 3
    assert venue.state() == first


def test_limits_that_count_begin_anew() -> None:
    """What the last test sent is neither a duplicate nor a part of the next one's rate."""
    risk = RiskConfig(accounts=AccountLimitsConfig(duplicate_window_ms=3_600_000))
    venue = EngineVenue(msgspec.structs.replace(CONFIG, risk=risk))
    epoch = venue.trader()
    for number, is_first in ((1, True), (2, False), (3, True)):
        if number == 3:
            venue.reset()
        events = venue.apply(
            pack_batch(time.time_ns(), [order(epoch, number, 2, Side.BUY, 5, 90_000)])
        )
        assert any(event.kind == EventKind.ORDER_ACCEPTED for event in events) == is_first


def test_dividends_and_delistings_are_undone_and_their_keys_are_forgotten() -> None:
    venue = EngineVenue()
    first = venue.state()
    for _ in range(2):
        session = AdminSession(venue)
        session.execute(ac.SplitShares(*UNSIGNED, 3, 2, 1))
        for number in (1, 2):
            session.execute(ac.SetPhase(*UNSIGNED, number, Phase.HALTED))
        answers = [
            session.execute(ac.PayDividend(*UNSIGNED, 1, 485_000, 17)),
            session.execute(ac.Delist(*UNSIGNED, 2, 55_000_000, 18)),
            session.execute(ac.Delist(*UNSIGNED, 3, 0, 19)),
        ]
        assert [answer.reason for answer in answers] == [0, 0, 0]
        oak, elm, _ = venue.engine.directory().instruments
        assert (oak.reference_price, elm.is_delisted) == (95_150, True)
        venue.reset()
        assert venue.state() == first


@pytest.mark.parametrize("own", [None, False, True])
@pytest.mark.parametrize("default", [False, True])
def test_a_reset_restores_an_account_with_collateral(*, own: bool | None, default: bool) -> None:
    first, second = CONFIG.accounts
    accounts = [msgspec.structs.replace(first, short_collateral=own), second]
    risk = RiskConfig(accounts=AccountLimitsConfig(short_collateral=default, order_rate=100))
    venue = EngineVenue(msgspec.structs.replace(CONFIG, accounts=accounts, risk=risk))
    assert venue.engine.account(1).limits.short_collateral == (default if own is None else own)
    configured, epoch = venue.state(), venue.trader()
    AdminSession(venue).execute(set_collateral(0, is_on=not default))
    AdminSession(venue).execute(set_collateral(1, is_on=True))
    trades = [
        order(epoch, 1, 2, Side.BUY, 150, 100_000),
        order(epoch, 2, 1, Side.SELL_SHORT, 150, 100_000),
    ]
    venue.apply(pack_batch(time.time_ns(), trades))
    assert venue.engine.account(1).collateral == 2_000 * 10_000
    venue.reset()
    assert venue.state() == configured

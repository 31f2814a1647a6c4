"""Makes a venue that has traded for some hours, so that a bot finds candles from the start.

Called by `oms up --past`. The trades are orders in the log like any other: of the login PAST, whose
account trades with itself, at prices that move as those of the robots do. No other account is
touched, no order is left, and days change at midnight. The history of an instrument can end with a
price path. A refused order ends it before anything is written.
"""

import random
import time
from collections.abc import Mapping, Sequence
from pathlib import Path
from typing import Final, Unpack

import msgspec

from oms.admin.instruments import UNSIGNED
from oms.admin.samples import SAMPLE_RATE, new_login
from oms.admin.session import AdminSession
from oms.admin.trading_day import trading_day
from oms.config import AccountConfig, SettingsError, VenueConfig
from oms.datadir.folder import DataFolder, Options
from oms.errors import InvalidArgument
from oms.lab.administrator import MarketHost
from oms.lab.past import FOREVER_NS
from oms.lab.past_paths import PastPaths
from oms.lab.venue import GATEWAY_ID, Venue
from oms.local.new_venue import format_folder
from oms.messages import admin_commands as ac
from oms.messages.commands import Login, Logout, NewOrder
from oms.messages.enums import OUCH_POLICY, EventKind, OrdType, Phase, Side, TimeInForce
from oms.messages.reasons import RejectReason
from oms.messages.views import InstrumentView
from oms.testvenue.price_paths import state_file as path_state
from oms.testvenue.price_paths.messages import SavedState
from oms.testvenue.price_paths.steps import Step
from oms.testvenue.robots.market import Market
from oms.testvenue.robots.path_orders import TRADE_QTY
from oms.testvenue.robots.traders import TAKER_LOTS
from oms.venue.node.genesis import split_entries
from oms.venue.timetable.kept_phases import own_phase
from oms.venue.timetable.missing_commands import scheduled

PAST: Final = "PAST"  # login, account and participant
STEP_S: Final = 20  # between two trades of an instrument: a minute's candle has three prices
HOURS_MAX: Final = 1_000  # of all instruments together: 180,000 trades
_RICH: Final = "10000000000"
_NS: Final = 1_000_000_000
_READ: Final = "docs/bots.md, Generate price history"


def format_with_past(
    path: Path,
    config: VenueConfig,
    hours: int,
    price_paths: Mapping[str, Sequence[Step]] | None = None,
    **wanted: Unpack[Options],
) -> DataFolder:
    """As `format_folder`, for a venue that began so many hours ago. Raises: SettingsError."""
    wanted |= past_options(config, hours, price_paths)
    folder = format_folder(path, with_trader(config), **wanted)
    if price_paths:
        path_state.save(folder.path, SavedState(moved=list(price_paths)))
    return folder


def past_options(
    config: VenueConfig, hours: int, price_paths: Mapping[str, Sequence[Step]] | None = None
) -> Options:
    """Return the options that give a new venue a history. Raises: SettingsError.

    That venue needs the configuration that `with_trader` returns.
    """
    count = len(config.instruments)
    if hours * count > HOURS_MAX:
        raise _no_past(
            f"{hours:,} hours for {count} instruments exceed the limit of {HOURS_MAX:,} "
            "instrument-hours",
            f"use at most {HOURS_MAX // count:,} hours, or configure fewer instruments",
        )
    until_ns = time.time_ns()
    since_ns = until_ns - hours * 3_600 * _NS
    moments_ns = range(since_ns, until_ns, STEP_S * _NS)
    return Options(
        now_ns=since_ns, past=lambda genesis: trade(genesis, config, moments_ns, price_paths)
    )


def with_trader(config: VenueConfig) -> VenueConfig:
    """The configuration with PAST, and room for it. Raises: SettingsError."""
    names = [one.name.upper() for one in config.users] + [one.firm for one in config.accounts]
    if PAST in names + config.participants:
        raise _no_past(
            f"the configuration uses the reserved name {PAST}",
            "rename that user, account or participant",
        )
    account = AccountConfig(
        firm=PAST, participant=PAST, cash=_RICH, all_shares=10_000_000, max_order_qty=1 << 31,
        max_order_value=_RICH, balances={one.code: _RICH for one in config.currencies[1:]},
    )  # fmt: skip
    more = dict.fromkeys(("participants_max", "accounts_max", "users_max", "sessions_max"), 1)
    more["positions_max"] = len(config.instruments)
    room = {name: getattr(config.capacity, name) + count for name, count in more.items()}
    return msgspec.structs.replace(
        config,
        participants=[*config.participants, PAST],
        accounts=[*config.accounts, account],
        users=[*config.users, new_login(PAST, PAST, [PAST])],
        capacity=msgspec.structs.replace(config.capacity, **room),
    )


def trade(
    genesis: bytes,
    config: VenueConfig,
    moments_ns: range,
    price_paths: Mapping[str, Sequence[Step]] | None = None,
) -> list[bytes]:
    """Return the log of a venue in which each open instrument trades at each of these moments.

    While an instrument follows one of the `price_paths`, it has only that path's trades. Raises:
    SettingsError.
    """
    venue = Venue(moments_ns.start)
    venue.play(enumerate(split_entries(genesis), 1))
    views = venue.directory.views.instruments
    if not any(map(_is_traded, views)):
        raise _no_past(
            "no instrument is open for trading",
            "give at least one instrument a reference price and the phase CONTINUOUS",
        )
    draw = random.Random(config.seed)  # noqa: S311 - repeatable prices, not a secret
    market = Market(
        config.instruments, draw, reach_bps=config.robots_reach_bps,
        trend_bps=config.robots_trend_bps, rate=config.robots or SAMPLE_RATE,
    )  # fmt: skip
    traded = {
        quoted.symbol: (view, quoted)
        for view, quoted in zip(views, market.instruments, strict=True)
        if _is_traded(view)
    }
    paths = PastPaths(price_paths or {}, moments_ns, venue.engine.directory)
    days = _TradingDays(venue, config.time_zone)

    def follow_paths(until_ns: int) -> None:
        for moment_ns, symbol, price in paths.trades_until(until_ns):
            view, quoted = traded[symbol]
            days.trader_at(moment_ns).cross([(view, price, TRADE_QTY)])
            quoted.center_on(price)

    for now_ns in moments_ns:
        follow_paths(now_ns)
        trader = days.trader_at(now_ns)
        market.leap(STEP_S)
        trades = [
            (view, quoted.fair_price, draw.choice(TAKER_LOTS))
            for symbol, (view, quoted) in traded.items()
            if not paths.is_running(symbol, now_ns)
        ]
        trader.cross(trades)
    follow_paths(moments_ns.stop)
    days.trader.log_out()
    return [entry for _, entry in venue.entries()]


def _is_traded(view: InstrumentView) -> bool:
    return view.phase == Phase.CONTINUOUS and view.reference_price > 0


class _TradingDays:
    """Advances the venue's time, and starts a new trading day at each midnight."""

    def __init__(self, venue: Venue, time_zone: str) -> None:
        self._venue = venue
        self._time_zone = time_zone
        self._operator = MarketHost(venue, time_zone).session()
        self.trader = _Trader(venue)

    def trader_at(self, now_ns: int) -> "_Trader":
        venue = self._venue
        if now_ns > venue.now_ns:
            venue.wait(now_ns - venue.now_ns)
        date, midnight_ns = trading_day(now_ns, self._time_zone)
        if date > venue.directory.trading_date:
            self.trader.log_out()
            _change_day(venue, self._operator, date, midnight_ns)
            self.trader = _Trader(venue)
        return self.trader


def _change_day(venue: Venue, operator: AdminSession, date: int, midnight_ns: int) -> None:
    """End the day and start the next one, with the phases that the instruments had."""
    before = venue.directory.views.instruments
    operator.execute(ac.EndDay(*UNSIGNED))
    operator.execute(ac.StartDay(*UNSIGNED, date, midnight_ns))
    for was, view in zip(before, venue.directory.views.instruments, strict=True):
        if own_phase(view) != own_phase(was):
            operator.execute(scheduled(view.instrument_id, own_phase(was)))


class _Trader:
    """One login of PAST."""

    def __init__(self, venue: Venue) -> None:
        self._venue = venue
        names = venue.directory
        self._account_id = names.accounts[PAST.encode()]
        self._tables = {one.table_id: one for one in names.views.tick_tables}
        session = next(
            one for one in names.views.sessions if one.default_account_id == self._account_id
        )
        venue.administer(Login(session.session_id, venue.next_number(), GATEWAY_ID))
        self._login = session.session_id, session.conn_epoch + 1
        self._count = 0  # of its orders

    def cross(self, trades: Sequence[tuple[InstrumentView, int, int]]) -> None:
        """Make these trades: instrument, price, quantity. Raises: SettingsError."""
        venue, sides = self._venue, (Side.BUY, Side.SELL)
        before = venue.events.event_seq
        venue.submit([self._order(*one, side) for one in trades for side in sides])
        events = venue.events.records()[before:]
        for refused in events[events["kind"] == EventKind.ORDER_REJECTED]:
            symbol = venue.directory.symbols[int(refused["instrument_id"])].decode().strip()
            raise _no_past(
                f"an order for {symbol} was rejected: {RejectReason(refused['reason']).name}",
                "raise that limit in the configuration, and lower it afterwards with `oms admin`",
            )
        assert (events["kind"] == EventKind.TRADE).sum() == len(trades), "each pair has traded"

    def log_out(self) -> None:
        self._venue.submit([Logout(*self._login)])

    def _order(self, view: InstrumentView, price: int, qty: int, side: Side) -> NewOrder:
        self._count += 1
        table = self._tables.get(view.tick_table)
        tick = table.tick_at(price) if table else view.tick_size
        return NewOrder(
            *self._login, self._count, FOREVER_NS, policy=OUCH_POLICY, user_ref_num=self._count,
            account_id=self._account_id, instrument_id=view.instrument_id, side=side,
            ord_type=OrdType.LIMIT, time_in_force=TimeInForce.DAY,
            order_qty=qty + -qty % view.lot_size, price=price - price % tick, cl_ord_id=b"",
            firm=PAST.encode(), display=ord("Y"), capacity=ord("P"), iso=ord("N"),
            cross_type=ord("N"),
        )  # fmt: skip


def _no_past(why: str, do: str) -> SettingsError:
    return InvalidArgument(
        what="cannot generate the trading history for --past", why=why, do=do, read=_READ
    )

"""Converts the settings in the engine's views to the responses of the read routes. Pure.

Where an operation sets a value, the response has it under the name and in the unit of that field.
"""

from collections.abc import Iterable
from typing import Final

import msgspec
from msgspec.structs import asdict

from oms.admin.default_limits import SIZES
from oms.admin.defined.limits import DAY_FIELDS, FIELDS
from oms.admin.defined.sessions import VERSIONS
from oms.admin.quantity_limits import UNBOUND, is_unbound, shares_per_unit
from oms.gateways.api.names import Names
from oms.gateways.api.schema.text import write_decimal
from oms.gateways.http.admin import contract as a
from oms.messages import views
from oms.messages.decimals import RATE_SCALE, rate_text
from oms.messages.enums import HaltRank, Phase, Protocol, Restriction, SessionOption, SessionSetting
from oms.messages.limit_views import NO_LIMITS, DayLimitsView, LimitsView
from oms.messages.limits import table
from oms.messages.limits.row import Limit, Unit, mask_of
from oms.messages.words import MONEY_DIGITS

_BLANKS: Final = " \0"
_OF_SESSIONS: Final = mask_of(table.OF_SESSIONS)
_LASTING_HALTS: Final[dict[int, str]] = {HaltRank.ALL: "MARKET", HaltRank.NAMED: "INSTRUMENT"}
_VERSION_NAMES: Final = {int(version): name for name, version in VERSIONS.items()}


def unpadded(padded: str) -> str:
    return padded.strip(_BLANKS)


def unless_0(units: int, digits: int = 0) -> str | None:
    return write_decimal(units, digits) if units else None


def strictest_instrument(names: Names) -> views.InstrumentView | None:
    """Return the instrument in which a quantity limit allows the fewest shares."""
    listed = (one for one in names.instruments.values() if not one.is_delisted)
    return min(listed, key=shares_per_unit, default=None)


def of_venue(
    directory: views.Directory, names: Names, strictest: views.InstrumentView | None
) -> a.VenueSettings:
    """Return the settings that belong to no single instrument, account or user."""
    fees = [
        a.FeeSchedule(
            schedule=one.schedule_id, to=names.accounts.get(one.fee_account_id),
            maker=rate_text(one.maker_rate), taker=rate_text(one.taker_rate),
        )
        for one in directory.fees
    ]  # fmt: skip
    return a.VenueSettings(
        account_defaults=_account_limits(
            directory.default_limits,
            directory.account_defaults,
            directory.day_limit_defaults,
            strictest,
        ),
        session_defaults=_session_limits(directory.session_defaults),
        fee_schedules=fees,
        currency_rates={
            one.code: write_decimal(one.rate, RATE_SCALE)
            for one in directory.currencies
            if one.code
        },
        tick_tables={unpadded(one.name): _rows(one) for one in directory.tick_tables},
    )


def _rows(table: views.TickTableView) -> list[str]:
    return [
        f"{write_decimal(price, MONEY_DIGITS)}:{write_decimal(tick, MONEY_DIGITS)}"
        for price, tick in zip(table.prices, table.ticks, strict=True)
    ]


def of_instrument(view: views.InstrumentView, names: Names) -> a.DirectoryInstrument:
    tables = {one.table_id: unpadded(one.name) for one in names.directory.tick_tables}
    return a.DirectoryInstrument(
        symbol=unpadded(view.symbol),
        currency=names.currencies.get(view.currency_id, ""),
        phase=Phase(view.phase).name,
        lasting_halt=None if view.is_delisted else _LASTING_HALTS.get(view.halt_rank),
        is_killed=view.is_killed,
        restrictions=_restrictions(view.restriction),
        decimals=view.quantity_scale,
        lot_size=write_decimal(view.lot_size, view.quantity_scale),
        tick_size=None if view.tick_table else write_decimal(view.tick_size, view.price_scale),
        tick_table=tables.get(view.tick_table),
        reference_price=unless_0(view.reference_price, view.price_scale),
        last_price=unless_0(view.last_price, view.price_scale),
        price_collar_bps=unless_0(view.price_collar_bps),
        price_collar_ticks=unless_0(view.price_collar_ticks),
        market_collar_bps=unless_0(view.market_collar_bps),
        market_collar_ticks=unless_0(view.market_collar_ticks),
        split_ratio=f"{view.new_shares}:{view.old_shares}",
        is_delisted=view.is_delisted,
        isin=view.isin or None,
    )


def of_session(view: views.SessionView, names: Names) -> a.DirectorySession:
    own = view.limits.own if view.limits else 0
    return a.DirectorySession(
        session_id=view.session_id,
        protocol=Protocol(view.protocol).name,
        name=unpadded(view.name),
        is_logged_in=view.is_logged_in,
        is_killed=view.is_killed,
        live_orders=view.live_orders,
        account=names.accounts.get(view.default_account_id),
        cancel_on_disconnect=bool(view.options & SessionOption.CANCEL_ON_DISCONNECT),
        fix=_fix_settings(view) if view.protocol == Protocol.FIX else None,
        limits=_session_limits(view.limits),
        follows=[name for name, bit in FIELDS.items() if bit & _OF_SESSIONS and not bit & own],
    )


def _fix_settings(view: views.SessionView) -> a.FixSettings:
    return a.FixSettings(
        version=_VERSION_NAMES.get(view.version),
        time_digits=view.time_digits or None,
        reset_seq_on_logon=bool(view.settings & SessionSetting.NUMBERS_BEGIN_AT_LOGON),
        drop_copy=bool(view.options & SessionOption.READS_COPIES),
        keep_user_tags=bool(view.settings & SessionSetting.KEEPS_USER_TAGS),
        complete_reports=bool(view.settings & SessionSetting.COMPLETE_REPORTS),
    )


def of_account(
    view: views.AccountView, names: Names, strictest: views.InstrumentView | None
) -> a.AccountLimits:
    limits = _account_limits(
        [getattr(view, name) for name in SIZES], view.limits, view.day_limits, strictest
    )
    own = view.limits.own if view.limits else 0
    follows = [name for name, bit in FIELDS.items() if not bit & own]
    follows += [name for name, bit in DAY_FIELDS.items() if not bit & view.day_limits.own]
    return a.AccountLimits(
        **asdict(limits),
        account=names.accounts[view.account_id],
        is_killed=view.is_killed,
        restrictions={
            names.label(one.instrument_id).symbol: _restrictions(one.restriction)
            for one in view.positions
            if one.restriction
        },
        follows=follows,
        fee_schedule=view.fee_schedule or None,
    )


def _session_limits(limits: LimitsView | None) -> a.SessionLimits:
    return msgspec.convert(_shown(limits or NO_LIMITS, table.OF_SESSIONS), a.SessionLimits)


def _account_limits(
    sizes: list[int],
    limits: LimitsView | None,
    day: DayLimitsView,
    strictest: views.InstrumentView | None,
) -> a.RiskLimits:
    shown = _shown(limits or NO_LIMITS, table.IN_LIMITS) | _shown(day, table.IN_DAY)
    shown["may_sell_short"] = not shown.pop("short_sale")
    for row, units in zip(table.IN_ACCOUNT, sizes, strict=True):
        if row.unit is Unit.MONEY:
            is_set = units < UNBOUND * 10**row.digits
        else:
            is_set = not is_unbound(units, strictest)
        shown[row.key] = write_decimal(units, row.digits) if is_set else None
    return msgspec.convert(shown, a.RiskLimits)


def _shown(view: LimitsView | DayLimitsView, rows: Iterable[Limit]) -> dict[str, object]:
    values = ((row, getattr(view, row.name)) for row in rows)
    return {
        row.key: bool(value) if row.is_boolean else unless_0(value, row.digits)
        for row, value in values
    }


def _restrictions(bits: int) -> list[str]:
    return [one.name for one in Restriction(bits) if one.name]

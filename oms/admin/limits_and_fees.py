"""The configuration's default limits and fees, as commands of the genesis entry. Pure."""

from collections.abc import Iterable
from typing import Final, Protocol

from oms.admin.default_limits import SIZES
from oms.admin.instruments import UNSIGNED
from oms.admin.limit_values import by_name, stored_values
from oms.bounds import FEE_RATE_MAX, FEE_SCHEDULES_MAX, LIMIT_WINDOW_MAX_NS, ORDER_RATE_MAX
from oms.config import (
    AccountConfig,
    AccountLimitsConfig,
    FeesConfig,
    RiskConfig,
    SessionLimitsConfig,
    VenueConfig,
)
from oms.messages import admin_commands as ac
from oms.messages import commands as c
from oms.messages.decimals import fixed_text, quantity_text, to_money, to_rate
from oms.messages.enums import RiskField, RiskScope, SelfTrade
from oms.messages.limits import table
from oms.messages.limits.row import Limit, Unit, mask_of

SELF_TRADE_MODES: Final = {  # by name in a configuration; 0: accounts trade with themselves
    "none": 0,
    "newest": SelfTrade.CANCEL_NEWEST,
    "oldest": SelfTrade.CANCEL_OLDEST,
    "both": SelfTrade.CANCEL_BOTH,
    "decrement": SelfTrade.DECREMENT,
}
# A reset recognizes `short_collateral` by its own command (oms/testvenue/reset_collateral.py).
_DEFAULTS: Final = tuple(row for row in table.OF_SET_RISK if row.name != "short_collateral")


class Counted(Protocol):
    """An instrument of a configuration or of the directory."""

    @property
    def symbol(self) -> str:
        """Its name."""

    @property
    def quantity_scale(self) -> int:
        """The decimals of its quantities."""


def smallest_units(limit: int, instruments: Iterable[Counted]) -> str:
    """What a limit allows in the instrument with the most decimals; empty when none has any."""
    finest = max(instruments, key=lambda one: one.quantity_scale, default=None)
    if finest is None or finest.quantity_scale == 0:
        return ""
    allowed = quantity_text(limit, finest.quantity_scale)
    symbol = finest.symbol.strip("\0 ")
    return (
        f"quantity limits count each instrument's smallest unit: {limit:,} allows {allowed}"
        f" {symbol}"
    )


def lowest_limit(config: VenueConfig) -> str:
    """What the smallest order limit of a new venue's configuration allows, likewise."""
    default = config.risk.accounts.max_order_qty
    lowest = min((one.max_order_qty or default for one in config.accounts), default=0)
    units = smallest_units(lowest, config.instruments) if lowest else ""
    return units and f"the accounts' lowest max_order_qty is {lowest:,}; {units}"


def fee_schedules(
    fees: list[FeesConfig], accounts: list[AccountConfig], account_ids: dict[str, int]
) -> list[c.Command]:
    if len(fees) > FEE_SCHEDULES_MAX:
        raise ValueError(f"fees: {len(fees)} schedules exceed the maximum of {FEE_SCHEDULES_MAX}")
    made: list[c.Command] = []
    for number, schedule in enumerate(fees, 1):
        what = f"fee schedule {number}"
        if schedule.to not in account_ids:
            msg = f"{what}, to: there is no account {schedule.to!r} to receive the fees"
            raise ValueError(msg)
        maker = fee_rate(schedule.maker, f"{what}, maker")
        taker = fee_rate(schedule.taker, f"{what}, taker")
        made.append(ac.SetFees(*UNSIGNED, number, 0, maker, taker, account_ids[schedule.to]))
    for account in accounts:
        number = account.fee_schedule
        if number > len(fees):
            raise ValueError(f"account {account.firm}, fee_schedule: there is no schedule {number}")
        if number:
            made.append(ac.SetFees(*UNSIGNED, number, account_ids[account.firm]))
    return made


def fee_rate(text: str, what: str) -> int:
    rate = to_rate(text, what)
    if abs(rate) > FEE_RATE_MAX:
        msg = f"{what}: a fee or rebate must be at most {FEE_RATE_MAX // 1_000} basis points"
        raise ValueError(msg)
    return rate


def self_trades(accounts: list[AccountConfig], account_ids: dict[str, int]) -> list[c.Command]:
    made: list[c.Command] = []
    for account in accounts:
        if account.self_trade not in SELF_TRADE_MODES:
            msg = f"account {account.firm}, self_trade: {account.self_trade!r} is not one of"
            msg += f" {', '.join(SELF_TRADE_MODES)}"
            raise ValueError(msg)
        mode, group = int(SELF_TRADE_MODES[account.self_trade]), account.self_trade_group
        if mode or group:
            made.append(ac.SetSelfTrade(*UNSIGNED, account_ids[account.firm], group, mode))
    return made


def default_limits(risk: RiskConfig) -> list[c.Command]:
    """SET_RISK for the defaults of accounts, and for those of sessions if there are any."""
    # An appended limit that is off is left out, so that older rule versions accept the command.
    of_accounts = {
        row: value
        for row, value in _configured(risk.accounts, _DEFAULTS, "risk.accounts").items()
        if value or row not in table.APPENDED
    }
    made: list[c.Command] = [_set_risk(RiskScope.ACCOUNT, 0, of_accounts)]
    if risk.sessions != SessionLimitsConfig():
        of_sessions = _configured(risk.sessions, table.OF_SESSIONS, "risk.sessions")
        made.append(_set_risk(RiskScope.SESSION, 0, of_sessions))
    return made


def own_limits(accounts: list[AccountConfig], account_ids: dict[str, int]) -> list[c.Command]:
    """SET_RISK for each account that has its own value of an appended limit."""
    rows = [row for row in table.APPENDED if row.is_account_key]
    return [
        _set_risk(RiskScope.ACCOUNT, account_ids[account.firm], values)
        for account in accounts
        if (values := _configured(account, rows, f"account {account.firm}"))
    ]


def followed_sizes(accounts: list[AccountConfig], account_ids: dict[str, int]) -> list[c.Command]:
    """SET_RISK for each account whose omitted size and position limits follow the defaults."""
    made: list[c.Command] = []
    for account in accounts:
        if omitted := sum(bit for name, bit in SIZES.items() if getattr(account, name) is None):
            account_id = account_ids[account.firm]
            made.append(ac.SetRisk(*UNSIGNED, RiskScope.ACCOUNT, account_id, 0, defaults=omitted))
    return made


def short_collateral(config: VenueConfig, account_ids: dict[str, int]) -> list[c.Command]:
    """SET_RISK for the default if it is on, and for each account with its own setting."""
    settings: dict[int, bool | None] = {0: config.risk.accounts.short_collateral or None}
    settings |= {account_ids[one.firm]: one.short_collateral for one in config.accounts}
    return [
        set_collateral(account_id, is_on=is_on)
        for account_id, is_on in settings.items()
        if is_on is not None
    ]


def set_collateral(account_id: int, *, is_on: bool) -> ac.SetRisk:
    """The command that sets `short_collateral` for an account, or its default for the ID 0."""
    field = RiskField.SHORT_COLLATERAL
    return ac.SetRisk(*UNSIGNED, RiskScope.ACCOUNT, account_id, field, short_collateral=int(is_on))


def day_limits(config: VenueConfig, account_ids: dict[str, int]) -> list[c.Command]:
    """SET_DAY_LIMITS for the defaults that are set, and for each account with its own limits."""
    defaults = _day_limits(config.risk.accounts, 0, "risk.accounts")
    has_defaults = any(getattr(defaults, row.name) for row in table.IN_DAY)
    made: list[c.Command] = [defaults] if has_defaults else []
    for account in config.accounts:
        own = _day_limits(account, account_ids[account.firm], f"account {account.firm}")
        if own.fields:
            made.append(own)
    return made


def _day_limits(
    limits: AccountConfig | AccountLimitsConfig, account_id: int, what: str
) -> ac.SetDayLimits:
    values = _configured(limits, table.IN_DAY, what)
    return ac.SetDayLimits(*UNSIGNED, account_id, mask_of(values), **by_name(values))


def _set_risk(scope: RiskScope, scope_id: int, values: dict[Limit, int]) -> ac.SetRisk:
    return ac.SetRisk(*UNSIGNED, scope, scope_id, mask_of(values), **by_name(values))


def _configured(
    limits: AccountConfig | SessionLimitsConfig, rows: Iterable[Limit], what: str
) -> dict[Limit, int]:
    """The values that a table of the configuration has for these rows. Raises: ValueError."""
    values = stored_values(limits, rows, lambda text, key: to_money(text, f"{what}, {key}"))
    if table.OF_RATE[0] in values:
        rate = _order_rate(*(values[row] for row in table.OF_RATE), what=what)
        values |= zip(table.OF_RATE, rate, strict=True)
    for row, value in values.items():
        if value > row.highest:
            most = "one hour" if row.unit is Unit.DURATION else fixed_text(row.highest, row.digits)
            raise ValueError(f"{what}: {row.key} must be at most {most}")
    return values


def _order_rate(rate: int, reserve: int, window_ns: int, *, what: str) -> tuple[int, int, int]:
    """The three values of SET_RISK for the order rate. Raises: ValueError."""
    if rate == 0 and reserve == 0:
        return 0, 0, 0
    if reserve >= rate or rate > ORDER_RATE_MAX or window_ns > LIMIT_WINDOW_MAX_NS:
        msg = (
            f"{what}: cancel_reserve must be below order_rate, order_rate must be at most"
            f" {ORDER_RATE_MAX:,},"
        )
        msg += " and rate_window_ms must be at most one hour"
        raise ValueError(msg)
    return rate, reserve, window_ns

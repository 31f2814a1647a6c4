"""The responses of the routes through which users with a role read the venue.

Amounts, prices and quantities are decimal strings. Nothing here contains a credential. The fields
are described in `gateways/api/descriptions.toml`.
"""

import msgspec

from oms.gateways.api.schema import contract as c


class Me(msgspec.Struct, frozen=True, kw_only=True):
    """The user of the request."""

    user: str
    participant: str
    roles: list[str]
    accounts: dict[str, list[str]]
    administration: str | None


class DirectoryAccount(msgspec.Struct, frozen=True, kw_only=True):
    """An account in the directory."""

    account: str
    code: str
    participant: str


class SessionLimits(msgspec.Struct, frozen=True, kw_only=True):
    """The risk limits of a session. A limit that is not set is null."""

    max_open_orders: str | None
    order_rate: str | None
    rate_window_ms: str | None
    cancel_reserve: str | None


class RiskLimits(SessionLimits, frozen=True, kw_only=True):
    """The risk limits that an account can have. A limit that is not set is null."""

    max_order_qty: str | None
    max_order_value: str | None
    long_limit: str | None
    short_limit: str | None
    max_exposure: str | None
    duplicate_window_ms: str | None
    max_day_loss: str | None
    max_day_value: str | None
    max_day_fills: str | None
    day_loss_from_close: bool
    may_sell_short: bool
    # `make reference` writes the next lines from oms/messages/limits/table.py.
    short_collateral: bool


class FixSettings(msgspec.Struct, frozen=True, kw_only=True):
    """The settings that only a FIX session has."""

    version: str | None
    time_digits: int | None
    reset_seq_on_logon: bool
    drop_copy: bool
    keep_user_tags: bool
    complete_reports: bool = False


class DirectorySession(msgspec.Struct, frozen=True, kw_only=True):
    """A user's session for one protocol."""

    session_id: int
    protocol: str
    name: str
    is_logged_in: bool
    is_killed: bool
    live_orders: int
    account: str | None
    cancel_on_disconnect: bool
    fix: FixSettings | None
    limits: SessionLimits
    follows: list[str]


class DirectoryUser(msgspec.Struct, frozen=True, kw_only=True):
    """A user in the directory."""

    user: str
    participant: str
    roles: list[str]
    accounts: dict[str, list[str]]
    sessions: list[DirectorySession]
    shares_client_order_ids_of: str | None
    is_disabled: bool


class DirectoryInstrument(msgspec.Struct, frozen=True, kw_only=True):
    """An instrument's trading state and parameters."""

    symbol: str
    currency: str
    phase: str
    lasting_halt: str | None
    is_killed: bool
    restrictions: list[str]
    decimals: int
    lot_size: str
    tick_size: str | None
    tick_table: str | None
    reference_price: str | None
    last_price: str | None
    price_collar_bps: str | None
    price_collar_ticks: str | None
    market_collar_bps: str | None
    market_collar_ticks: str | None
    split_ratio: str
    is_delisted: bool
    isin: str | None


class FeeSchedule(msgspec.Struct, frozen=True, kw_only=True):
    """A fee schedule."""

    schedule: int
    to: str | None
    maker: str
    taker: str


class VenueSettings(msgspec.Struct, frozen=True, kw_only=True):
    """The settings that belong to no single instrument, account or user."""

    account_defaults: RiskLimits
    session_defaults: SessionLimits
    fee_schedules: list[FeeSchedule]
    currency_rates: dict[str, str]
    tick_tables: dict[str, list[str]]


class VenueDirectory(msgspec.Struct, frozen=True, kw_only=True):
    """The venue's state, settings, instruments, participants, accounts and users."""

    trading_date: str
    is_day_open: bool
    is_killed: bool
    rule_version: int
    currencies: list[str]
    instruments: list[DirectoryInstrument]
    participants: list[str]
    accounts: list[DirectoryAccount]
    users: list[DirectoryUser]
    settings: VenueSettings
    seq: str


class UserCredential(msgspec.Struct, frozen=True, kw_only=True):
    """A password or key of a user, without its verifier."""

    number: int
    kind: str
    key_id: str | None


class UserCredentials(msgspec.Struct, frozen=True, kw_only=True):
    """The passwords and keys of a user."""

    credentials: list[UserCredential]


class AccountPage(msgspec.Struct, frozen=True, kw_only=True):
    """A page of accounts."""

    accounts: list[c.Account]
    next: str | None


class AccountLimits(RiskLimits, frozen=True, kw_only=True):
    """The risk limits and the fee schedule of an account. A limit that is not set is null."""

    account: str
    is_killed: bool
    restrictions: dict[str, list[str]]
    follows: list[str]
    fee_schedule: int | None


class LimitsPage(msgspec.Struct, frozen=True, kw_only=True):
    """A page of the limits of accounts."""

    limits: list[AccountLimits]
    next: str | None


class OpenOrder(msgspec.Struct, frozen=True, kw_only=True):
    """An open order of any session."""

    order_id: str
    account: str
    user: str | None
    symbol: str
    side: str
    ord_type: str
    time_in_force: str
    price: str | None
    stop_price: str | None
    leaves_qty: str
    cum_qty: str


class OpenOrderPage(msgspec.Struct, frozen=True, kw_only=True):
    """A page of open orders."""

    orders: list[OpenOrder]
    next: str | None


class DayTrade(msgspec.Struct, frozen=True, kw_only=True):
    """A trade of the current trading day, with both accounts."""

    match_id: str
    time: str
    symbol: str
    qty: str
    price: str
    value: str
    buyer: str
    seller: str
    is_busted: bool


class TradePage(msgspec.Struct, frozen=True, kw_only=True):
    """A page of trades."""

    trades: list[DayTrade]
    next: str | None


class Total(msgspec.Struct, frozen=True, kw_only=True):
    """The amount of one currency or instrument that was deposited, and that accounts have."""

    name: str
    issued: str
    held: str


class Payout(msgspec.Struct, frozen=True, kw_only=True):
    """What a dividend or delisting would pay for the present positions."""

    currency: str
    long_holders: int
    short_holders: int
    to_long: str
    from_short: str
    net: str


class TableUsage(msgspec.Struct, frozen=True, kw_only=True):
    """How full one table of the engine is."""

    table: str
    used: int
    capacity: int
    percent: int
    ceiling: int
    is_freed: bool
    next_capacity: int | None


class VenueCapacity(msgspec.Struct, frozen=True, kw_only=True):
    """The usage of the engine's tables."""

    tables: list[TableUsage]


class VenueTotals(msgspec.Struct, frozen=True, kw_only=True):
    """The totals that show that no cash and no shares were lost."""

    is_balanced: bool
    cash: list[Total]
    shares: list[Total]
    seq: str

"""Typed settings, decoded and validated once; a wrong file stops the start with four lines.

Called at the start of every process. Two kinds of file: the *venue's* configuration becomes the
genesis entry, as the log must have everything that decides outcomes; the *node's* and *gateway's*
files have addresses, paths, keys and cores, which decide none.
"""

import os
from collections.abc import Mapping
from ipaddress import ip_address
from pathlib import Path
from typing import Annotated, Final, Literal, TypeVar

import msgspec
from msgspec import Meta

from oms import bounds
from oms.errors import InvalidConfiguration, QuorateError
from oms.fix_config import DEFAULT_COMP_ID, FixConfig
from oms.standing_rules import CounterpartyRule
from oms.toml_files import convert, parse_toml
from oms.toml_files import read_utf8 as read_utf8  # noqa: PLC0414 - other packages import it here

Port = Annotated[int, Meta(ge=0, le=65535)]
# "host:port" of /metrics, /livez and /readyz; port 0: any free one; "": they are not served
MetricsAddress = Annotated[str, Meta(pattern=r"^([^:]+:\d{1,5}|\[.+\]:\d{1,5})?$")]
METRICS_ANYWHERE: Final = "127.0.0.1:0"
# How `oms cluster health` learns, from any host, that a gateway cannot load its certificate files.
# The gateway then selects this ALPN protocol, which no other client offers. The gRPC gateway cannot
# choose its ALPN protocols, and reports a health service of this name as SERVING instead.
TLS_RELOAD_FAILED: Final = "quorate-reload-failed"
NUMBER_MAX: Final = (1 << 62) - 1  # of any whole number here; fits the log's records
COUNT_MAX: Final = (1 << 32) - 1  # of numbers with a shorter field in the log
Natural = Annotated[int, Meta(ge=0, le=NUMBER_MAX)]
Positive = Annotated[int, Meta(ge=1, le=NUMBER_MAX)]
Count = Annotated[int, Meta(ge=0, le=COUNT_MAX)]
Reach = Annotated[int, Meta(ge=0, le=9_000)]
ROBOTS_REACH_BPS: Final = 300  # how far from its beginning robots let a price go
_TIMES: Final = 16  # the highest capacity of most kinds, as a multiple of its default
SESSIONS_MOST: Final = bounds.SESSIONS_MAX * _TIMES

SettingsError = QuorateError  # Released programs catch every error under this name.


class CurrencyConfig(msgspec.Struct, frozen=True, forbid_unknown_fields=True):
    """A currency. The first currency in the file is the venue's main currency.

    Attributes:
        code: The ISO 4217 code, in capital letters.
        rate: The value of one unit in the main currency. It is used only for exposure limits.
    """

    code: Annotated[str, Meta(min_length=3, max_length=3)]
    rate: str = "1"


class InstrumentConfig(msgspec.Struct, frozen=True, forbid_unknown_fields=True):
    """An instrument. Prices are decimal strings in the instrument's currency, such as "585.33".

    Attributes:
        symbol: The instrument's symbol.
        reference_price: The price that collars use until the first trade, and the cost of the
            accounts' initial shares. With "0", market orders are rejected until the first trade.
        tick_size: The step between valid prices.
        tick_table: The name of a tick table to use instead of `tick_size`.
        quantity_scale: The number of decimal places in quantities. Prices have that many fewer than
            four.
        lot_size: The step between valid quantities. Write a fraction as a string, such as "0.01".
        price_collar_bps: How far above the last price a buy order can be priced, and how far
            below it a sell order, in basis points. 0 means no collar.
        price_collar_ticks: The price collar in ticks, as an alternative to `price_collar_bps`.
        market_collar_bps: The maximum distance from the last price at which a market order trades,
            in basis points. It is 500 unless this key or `market_collar_ticks` is set.
        market_collar_ticks: The market collar in ticks, as an alternative to `market_collar_bps`.
        phase: The initial trading phase: PRE_OPEN, OPENING_AUCTION, CONTINUOUS, VOLATILITY_AUCTION,
            CLOSING_AUCTION, HALTED, CANCEL_ONLY or CLOSED.
        currency: The code of the currency in which the instrument is traded and settled. An empty
            string selects the main currency.
    """

    symbol: Annotated[str, Meta(min_length=1, max_length=8)]
    reference_price: str = "0"
    tick_size: str = "0.01"
    tick_table: str = ""
    quantity_scale: Annotated[int, Meta(ge=0, le=4)] = 0
    lot_size: str | Positive = 1
    price_collar_bps: Natural = 0
    price_collar_ticks: Natural = 0
    market_collar_bps: Positive | None = None
    market_collar_ticks: Natural = 0
    phase: str = "CONTINUOUS"
    currency: str = ""


class TickTableConfig(msgspec.Struct, frozen=True, forbid_unknown_fields=True):
    """A table of tick sizes that depend on the price.

    Attributes:
        name: The name by which instruments refer to the table.
        rows: Strings of the form PRICE:TICK, in ascending order and starting at price 0. For
            example, "1.00:0.05" sets a tick size of 0.05 from a price of 1.00.
    """

    name: Annotated[str, Meta(min_length=1, max_length=8)]
    rows: list[str]


class AccountConfig(msgspec.Struct, frozen=True, forbid_unknown_fields=True):
    """An account, with its initial holdings and its limits.

    Attributes:
        firm: The account's code, which OUCH calls the firm.
        participant: The participant that owns the account.
        cash: The initial cash in the main currency.
        balances: The initial cash in other currencies, by currency code.
        shares: The initial number of whole shares, by symbol.
        all_shares: An initial number of whole shares of every instrument.
        max_order_qty: The maximum quantity of one order, in the instrument's smallest units.
        max_order_value: The maximum value of one order.
        long_limit: The position limit for a long position in each instrument, in its smallest
            units.
        short_limit: The position limit for a short position in each instrument, in its smallest
            units. 0 allows no short position.
        fee_schedule: The number of the fee schedule, counting the `fees` tables from 1. 0 means no
            fees.
        self_trade: The self-trade prevention mode: none, newest, oldest, both or decrement.
        self_trade_group: Accounts with the same nonzero number count as one owner for self-trade
            prevention.
        name: A longer name for the account, which FIX and `oms admin` accept.
        max_day_loss: The daily limit on realized loss plus fees, in the main currency. "0" means no
            limit. If the key is omitted, the default of `risk.accounts` applies.
        max_day_value: The daily limit on the value of all fills, in the main currency. "0" means no
            limit. If the key is omitted, the default of `risk.accounts` applies.
        max_day_fills: The daily limit on the number of fills. 0 means no limit. If the key is
            omitted, the default of `risk.accounts` applies.
    """

    firm: Annotated[str, Meta(min_length=1, max_length=4)]
    participant: str
    cash: str = "0"
    balances: dict[str, str] = {}
    shares: dict[str, Natural] = {}
    all_shares: Natural = 0
    max_order_qty: Positive = 1_000_000
    max_order_value: str = "1000000000"
    long_limit: Natural = 1 << 40
    short_limit: Natural = 0
    fee_schedule: Natural = 0
    self_trade: str = "none"
    self_trade_group: Count = 0
    name: Annotated[str, Meta(max_length=32)] = ""
    max_day_loss: str | None = None
    max_day_value: str | None = None
    max_day_fills: Natural | None = None


class UserConfig(msgspec.Struct, frozen=True, forbid_unknown_fields=True):
    """A user with one session.

    Attributes:
        name: The user name. It is not case-sensitive.
        participant: The participant to which the user belongs.
        password: The initial password, in printable ASCII without spaces. The log stores only a
            salted hash. In production, change it with `oms admin user password`.
        accounts: The codes of the accounts that the user can trade. The first is the default
            account.
        protocol: The protocol of the user's session. With OUCH, the user also gets a session for
            the protocol of each other gateway.
        cancel_on_disconnect: Whether the session's orders are canceled when it is logged out.
        role: The user's role in remote administration: admin, risk (the risk officer of the user's
            participant) or read (an auditor). A user with a role needs no account.
    """

    name: Annotated[str, Meta(min_length=1, max_length=6)]
    participant: str
    password: Annotated[str, Meta(min_length=1, max_length=10)]
    accounts: list[str] = []
    protocol: str = "OUCH"
    cancel_on_disconnect: bool = False
    role: str = ""


class CapacityConfig(msgspec.Struct, frozen=True, forbid_unknown_fields=True):
    """The sizes of the engine's tables, which determine its memory use.

    Attributes:
        orders_max: The maximum number of open orders.
        instruments_max: The maximum number of instruments.
        participants_max: The maximum number of participants.
        accounts_max: The maximum number of accounts.
        users_max: The maximum number of users.
        sessions_max: The maximum number of sessions.
        positions_max: The maximum number of pairs of an account and an instrument that have been
            used.
        duplicates_max: The number of orders per account that the duplicate check can remember.
        currencies_max: The maximum number of currencies.
        trades_max: The number of most recent trades that can be busted.
        stops_max: The maximum number of untriggered stop orders in one instrument.
        trailing_stops_max: The maximum number of trailing stop orders in one instrument.
        pegs_max: The maximum number of pegged orders in the venue.
        shown_pegs_max: The maximum number of displayed pegged orders in one instrument.
    """

    orders_max: Annotated[int, Meta(ge=1, le=bounds.HARD_ORDERS_MAX)] = bounds.ORDERS_MAX
    instruments_max: Annotated[int, Meta(ge=1, le=bounds.INSTRUMENTS_MAX * _TIMES)] = (
        bounds.INSTRUMENTS_MAX
    )
    participants_max: Annotated[int, Meta(ge=1, le=bounds.PARTICIPANTS_MAX * _TIMES)] = (
        bounds.PARTICIPANTS_MAX
    )
    accounts_max: Annotated[int, Meta(ge=1, le=bounds.ACCOUNTS_MAX * _TIMES)] = bounds.ACCOUNTS_MAX
    users_max: Annotated[int, Meta(ge=1, le=bounds.USERS_MAX * _TIMES)] = bounds.USERS_MAX
    sessions_max: Annotated[int, Meta(ge=1, le=SESSIONS_MOST)] = bounds.SESSIONS_MAX
    positions_max: Annotated[int, Meta(ge=1, le=bounds.POSITIONS_MAX * _TIMES)] = (
        bounds.POSITIONS_MAX
    )
    duplicates_max: Annotated[int, Meta(ge=1, le=bounds.DUPLICATES_MAX * _TIMES)] = (
        bounds.DUPLICATES_MAX
    )
    currencies_max: Annotated[int, Meta(ge=1, le=bounds.CURRENCIES_MAX)] = bounds.CURRENCIES_MAX
    trades_max: Annotated[int, Meta(ge=1, le=bounds.TRADES_MAX)] = bounds.TRADES_MAX_DEFAULT
    stops_max: Annotated[int, Meta(ge=1, le=bounds.HARD_STOPS_MAX)] = bounds.STOPS_MAX
    trailing_stops_max: Annotated[int, Meta(ge=1, le=bounds.HARD_TRAILING_STOPS_MAX)] = (
        bounds.TRAILING_STOPS_MAX
    )
    pegs_max: Annotated[int, Meta(ge=1, le=bounds.HARD_PEGS_MAX)] = bounds.PEGS_MAX
    shown_pegs_max: Annotated[int, Meta(ge=1, le=bounds.HARD_SHOWN_PEGS_MAX)] = (
        bounds.SHOWN_PEGS_MAX
    )


class SessionLimitsConfig(msgspec.Struct, frozen=True, forbid_unknown_fields=True):
    """The default risk limits of sessions.

    Attributes:
        order_rate: The rate limit, in commands per window. 0 means no limit.
        cancel_reserve: The part of `order_rate` that is reserved for cancels.
        rate_window_ms: The window of the rate limit, in milliseconds.
        max_open_orders: The maximum number of open orders. 0 means no limit.
    """

    order_rate: Natural = 0
    cancel_reserve: Natural = 0
    rate_window_ms: Positive = 1_000
    max_open_orders: Count = 0


class AccountLimitsConfig(SessionLimitsConfig, frozen=True, forbid_unknown_fields=True):
    """The default risk limits of accounts.

    Attributes:
        duplicate_window_ms: An order that repeats an earlier order within this many milliseconds is
            rejected. 0 turns the check off.
        max_exposure: The maximum value of all open orders, in the main currency. "0" means no
            limit.
        short_sale: Whether short sales are allowed, within the account's `short_limit`.
        max_day_loss: The daily limit on realized loss plus fees, in the main currency. "0" means no
            limit.
        max_day_value: The daily limit on the value of all fills, in the main currency. "0" means no
            limit.
        max_day_fills: The daily limit on the number of fills. 0 means no limit.
    """

    duplicate_window_ms: Natural = 0
    max_exposure: str = "0"
    short_sale: bool = True
    max_day_loss: str = "0"
    max_day_value: str = "0"
    max_day_fills: Natural = 0


class RiskConfig(msgspec.Struct, frozen=True, forbid_unknown_fields=True):
    """The default risk limits. `oms admin set-risk` changes them, and sets individual limits.

    Attributes:
        accounts: The limits of each account that has none of its own.
        sessions: The limits of each session that has none of its own.
    """

    accounts: AccountLimitsConfig = AccountLimitsConfig()
    sessions: SessionLimitsConfig = SessionLimitsConfig()


class FeesConfig(msgspec.Struct, frozen=True, forbid_unknown_fields=True):
    """A fee schedule. Rates are in basis points of a fill's value. A negative rate is a rebate.

    Attributes:
        to: The code of the account that receives the fees and pays the rebates.
        maker: The rate for the resting order.
        taker: The rate for the incoming order.
    """

    to: Annotated[str, Meta(min_length=1, max_length=4)]
    maker: str = "0"
    taker: str = "0"


class VenueConfig(msgspec.Struct, frozen=True, forbid_unknown_fields=True):
    """The initial state of a venue. It is read once, and becomes the first entries of the log.

    Attributes:
        instruments: The instruments.
        participants: The names of the member firms.
        accounts: The accounts.
        users: The users.
        currencies: The currencies. Without any, the venue has one currency that has no code.
        tick_tables: The tick tables.
        capacity: The sizes of the engine's tables.
        risk: The default risk limits.
        fees: The fee schedules.
        test_venue: Whether `oms admin reset` and fault injection are allowed.
        time_zone: The IANA time zone of trading dates, such as "America/New_York".
        robots: The total number of orders per second that eight simulated traders send.
        seed: The seed of the simulated traders' random numbers.
        robots_reach_bps: How far the simulated traders let a price move from its reference price,
            in basis points.
        robots_trend_bps: How far a trend can move a price in one minute, in basis points. With 0,
            prices move by single ticks.
        fix: The CompIDs, sessions, exchange codes, security IDs and TLS of the FIX gateways.
        counterparty: The standing rules that fill, cancel or bust orders on a test venue.
    """

    instruments: list[InstrumentConfig]
    participants: list[str]
    accounts: list[AccountConfig]
    users: list[UserConfig]
    currencies: list[CurrencyConfig] = []
    tick_tables: list[TickTableConfig] = []
    capacity: CapacityConfig = CapacityConfig()
    risk: RiskConfig = RiskConfig()
    fees: list[FeesConfig] = []
    test_venue: bool = False
    time_zone: str = "UTC"
    robots: Annotated[int, Meta(ge=0, le=100_000)] = 0
    seed: int = 1
    robots_reach_bps: Reach = ROBOTS_REACH_BPS
    robots_trend_bps: Natural = 0
    fix: FixConfig = msgspec.field(default_factory=FixConfig)
    counterparty: list[CounterpartyRule] = []


class RobotsConfig(msgspec.Struct, frozen=True, forbid_unknown_fields=True):
    """The robots' settings, `<data>/robots.toml`."""

    robots: int
    seed: int
    instruments: list[InstrumentConfig]
    users: list[UserConfig]
    robots_reach_bps: Reach = ROBOTS_REACH_BPS
    robots_trend_bps: Natural = 0


class NodeAddress(msgspec.Struct, frozen=True, forbid_unknown_fields=True):
    """The network addresses of one node, each as "host:port".

    Attributes:
        node_id: The node's name, such as "n1".
        raft: The address for replication between the nodes.
        pull: The address to which gateways send commands.
        pub: The address at which gateways receive events and the node's status.
        feed: The address of the market data and drop copy feeds.
        router: The address for requests.
    """

    node_id: str
    raft: str
    pull: str  # commands from gateways
    pub: str  # engine stream and status, for gateways
    feed: str  # executions and market data, for subscribers
    router: str  # requests


class NodeSettings(msgspec.Struct, frozen=True, forbid_unknown_fields=True):
    """The settings of one node. The command that creates the node writes this file.

    Attributes:
        node_id: The node's name. Do not change it.
        cluster_id: The cluster's ID, as 16 hexadecimal digits. Do not change it.
        nodes: The addresses of all nodes.
        data: The directory of the node's journal, snapshots and event log.
        keys: The directory of the node's keys.
        genesis: The file that contains the first entries of the log.
        core: The number of the CPU core to which the node's main thread is pinned (Linux only). By
            default it is not pinned.
        durability: The only mode is "disk": an entry is synced before it is acknowledged.
        engine: "core" selects the Cython engine, and "reference" the much slower engine in plain
            Python.
        archive_days: The number of past trading days to keep in the archive. 0 keeps all of them.
        has_journal: Whether the node was created with a journal. If so, it does not start without
            one. Do not change it.
        metrics: The HOST:PORT of `/metrics`, `/livez` and `/readyz`. Port 0 selects a free port,
            and an empty string turns them off.
    """

    node_id: str
    cluster_id: str
    nodes: list[NodeAddress]
    data: str
    keys: str
    genesis: str
    core: int | None = None
    durability: Literal["disk"] = "disk"
    engine: str = "core"
    archive_days: Natural = 0
    has_journal: bool = False
    metrics: MetricsAddress = METRICS_ANYWHERE

    def __post_init__(self) -> None:
        _make_plain(self, "data", "keys", "genesis")


class GatewaySettings(msgspec.Struct, frozen=True, forbid_unknown_fields=True):
    """The settings of one gateway. The command that creates the gateway writes this file.

    Attributes:
        name: The gateway's name. Do not change it.
        cluster_id: The cluster's ID, as 16 hexadecimal digits. Do not change it.
        listen: The HOST:PORT at which the gateway accepts clients.
        nodes: The addresses of all nodes.
        keys: The directory of the gateway's keys.
        core: The number of the CPU core to which the gateway's main thread is pinned (Linux only).
            By default it is not pinned.
        comp_id: The CompID of this gateway (FIX only). With the default value, the gateway uses the
            `comp_id` of the venue's `fix.toml`.
        hosts: The host names, besides loopback, under which clients reach the gateway (REST only).
        orders_per_second: Each user's rate limit for orders (REST and gRPC only). A burst can be
            ten times as large.
        cancels_per_second: Each user's rate limit for cancels (REST and gRPC only).
        reads_per_second: Each user's rate limit for other requests (REST and gRPC only).
        binance_weight_per_minute: The request weight that one client address can use in a minute
            of the Binance-compatible API (HTTP gateways only). Binance allows 6000. By default, the
            weight is reported but not limited.
        tls_certificate: The path of the TLS certificate, in PEM format. REST and gRPC gateways
            require one on any address other than loopback.
        tls_key: The path of the certificate's private key, in PEM format and without a passphrase.
        metrics: The HOST:PORT of `/metrics`, `/livez` and `/readyz`. Port 0 selects a free port,
            and an empty string turns them off.
    """

    name: str
    cluster_id: str
    listen: str
    nodes: list[NodeAddress]
    keys: str
    core: int | None = None
    comp_id: str = DEFAULT_COMP_ID
    hosts: list[str] = []
    orders_per_second: int = 50
    cancels_per_second: int = 50
    reads_per_second: int = 200
    tls_certificate: str = ""
    tls_key: str = ""
    metrics: MetricsAddress = METRICS_ANYWHERE
    binance_weight_per_minute: Annotated[int, msgspec.Meta(ge=1, le=2_000_000_000)] | None = None

    def __post_init__(self) -> None:
        _make_plain(self, "keys")


def plain_path(path: Path) -> Path:
    """Make a path absolute, and resolve links if it has `..`, which would lead through folders that
    may be deleted. Otherwise links stay, so that they can be changed when a venue's folder has
    moved.
    """
    return Path(os.path.realpath(path)) if ".." in path.parts else path.absolute()


def _make_plain(settings: msgspec.Struct, *names: str) -> None:
    """Resolve those of the named paths that have `..`."""
    for name in names:
        value = getattr(settings, name)
        if ".." in value:
            msgspec.structs.force_setattr(settings, name, str(plain_path(Path(value))))


_T = TypeVar("_T")

_READ_VENUE: Final = "docs/configuration.md"


def is_name(host: str) -> bool:
    """Whether a host is a name rather than an address; IPv6 without brackets."""
    try:
        ip_address(host)
    except ValueError:
        return True
    return False


def load(path: Path, kind: type[_T]) -> _T:
    try:
        return convert(parse_toml(read_utf8(path)), kind)
    except (OSError, ValueError) as error:
        cause, why = error, getattr(error, "strerror", None) or str(error)
    is_venue = kind is VenueConfig
    if is_venue:
        do = "correct the file and run the command again"
    elif isinstance(cause, PermissionError):
        do = as_its_owner(path)
    elif "unknown key" in why:
        do = "remove the unknown key; if a newer release wrote the file, run that release instead"
    else:
        do = "correct the file, or restore it from a backup"
    raise InvalidConfiguration(
        what=f"cannot read the settings in {path}",
        why=why,
        do=do,
        read=_READ_VENUE if is_venue else "docs/trouble.md, Startup errors",
    ) from cause


def as_its_owner(path: Path) -> str:
    command = f"`chown -R quorate: {path.parent}`"
    return f"run the command as the file's owner, or give a service its files with {command}"


def venue_config(source: "VenueConfig | Path | str | Mapping[str, object]") -> VenueConfig:
    """Load or build the configuration of a new venue.

    Args:
        source: The path of a TOML configuration file, a dict with the same keys, or a `VenueConfig`
            to validate.

    Returns:
        The configuration.

    Raises:
        oms.errors.QuorateError: The file cannot be read, or a key or value is invalid.
    """
    if isinstance(source, str | Path):
        return load(Path(source), VenueConfig)
    try:
        return convert(msgspec.to_builtins(source, str_keys=True), VenueConfig)
    except (ValueError, TypeError) as error:
        raise refused_config(str(error)) from error


def refused_config(why: str) -> InvalidConfiguration:
    return InvalidConfiguration(
        what="the venue's configuration cannot be used",
        why=why,
        do="correct the configuration and run the command again; nothing was created",
        read=_READ_VENUE,
    )

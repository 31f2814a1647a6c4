"""Typed settings, decoded and validated once; a wrong file stops the start with four lines.

Called at the start of every process. Two kinds of file: the *venue's* configuration becomes the
genesis entry, as the log must have everything that decides outcomes; the *node's* and *gateway's*
files have addresses, paths, keys and cores, which decide none.
"""

import os
import re
import tomllib
from collections.abc import Mapping
from ipaddress import ip_address
from pathlib import Path
from typing import Annotated, Final, TypeVar

import msgspec
from msgspec import Meta

from oms import bounds
from oms.errors import QuorateError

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
    """A currency. The first one in the file is the venue's main currency, with rate 1."""

    code: Annotated[str, Meta(min_length=3, max_length=3)]  # ISO 4217, capital letters
    rate: str = "1"  # value of one unit in the first currency; only for exposure limits


class InstrumentConfig(msgspec.Struct, frozen=True, forbid_unknown_fields=True):
    """One instrument. Prices as decimal strings in units of the quote currency ("585.33")."""

    symbol: Annotated[str, Meta(min_length=1, max_length=8)]
    reference_price: str = "0"
    tick_size: str = "0.01"
    tick_table: str = ""  # name of its tick table; empty: it uses tick_size
    quantity_scale: Annotated[int, Meta(ge=0, le=4)] = 0  # decimal digits of quantities
    lot_size: str | Positive = 1  # as text if quantities have decimals
    price_collar_bps: Natural = 0
    price_collar_ticks: Natural = 0  # instead of basis points
    market_collar_bps: Positive | None = None  # None: 500, unless ticks are given
    market_collar_ticks: Natural = 0
    phase: str = "CONTINUOUS"
    currency: str = ""  # code of its trading currency; empty: the first one


class TickTableConfig(msgspec.Struct, frozen=True, forbid_unknown_fields=True):
    """Tick sizes that depend on the price, for all instruments that name this table."""

    name: Annotated[str, Meta(min_length=1, max_length=8)]
    rows: list[str]  # PRICE:TICK ("1.00:0.05": from 1.00 on), ascending, the first from 0


class AccountConfig(msgspec.Struct, frozen=True, forbid_unknown_fields=True):
    """One account: its name in OUCH, holdings and limits. Quantities are in the smallest unit."""

    firm: Annotated[str, Meta(min_length=1, max_length=4)]
    participant: str
    cash: str = "0"  # in the first currency
    balances: dict[str, str] = {}  # in other currencies, by code
    shares: dict[str, Natural] = {}  # whole shares, by symbol
    all_shares: Natural = 0  # the same number of every instrument
    max_order_qty: Positive = 1_000_000
    max_order_value: str = "1000000000"
    long_limit: Natural = 1 << 40
    short_limit: Natural = 0
    fee_schedule: Natural = 0  # the n-th of [[fees]]; 0: its orders pay nothing
    self_trade: str = "none"  # or newest, oldest, both, decrement: which order is canceled instead
    self_trade_group: Count = 0  # accounts in one group count as one owner; 0: no group
    name: Annotated[str, Meta(max_length=32)] = ""  # a longer one, for FIX and `oms admin`


class UserConfig(msgspec.Struct, frozen=True, forbid_unknown_fields=True):
    """One login with one session. `password` only in demos; else `oms admin` sets it."""

    name: Annotated[str, Meta(min_length=1, max_length=6)]
    participant: str
    password: Annotated[str, Meta(min_length=1, max_length=10)]
    accounts: list[str]  # firms whose orders it may enter; the first is the default
    protocol: str = "OUCH"
    cancel_on_disconnect: bool = False  # cancel its orders when its login ends


class CapacityConfig(msgspec.Struct, frozen=True, forbid_unknown_fields=True):
    """The engine's capacities, from which its memory follows; stored in the genesis entry."""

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
    trades_max: Annotated[int, Meta(ge=1, le=bounds.TRADES_MAX)] = (
        bounds.TRADES_MAX_DEFAULT  # the day's last trades, which can be busted
    )
    stops_max: Annotated[int, Meta(ge=1, le=bounds.HARD_STOPS_MAX)] = bounds.STOPS_MAX
    trailing_stops_max: Annotated[int, Meta(ge=1, le=bounds.HARD_TRAILING_STOPS_MAX)] = (
        bounds.TRAILING_STOPS_MAX
    )
    pegs_max: Annotated[int, Meta(ge=1, le=bounds.HARD_PEGS_MAX)] = bounds.PEGS_MAX
    shown_pegs_max: Annotated[int, Meta(ge=1, le=bounds.HARD_SHOWN_PEGS_MAX)] = (
        bounds.SHOWN_PEGS_MAX
    )


class SessionLimitsConfig(msgspec.Struct, frozen=True, forbid_unknown_fields=True):
    """Limits for all sessions that have none of their own; 0: no limit."""

    order_rate: Natural = 0  # commands within the window
    cancel_reserve: Natural = 0  # the part of these kept for cancels
    rate_window_ms: Positive = 1_000
    max_open_orders: Count = 0


class AccountLimitsConfig(SessionLimitsConfig, frozen=True, forbid_unknown_fields=True):
    """Limits for all accounts that have none of their own; 0: no limit."""

    duplicate_window_ms: Natural = 0
    max_exposure: str = "0"
    short_sale: bool = True


class RiskConfig(msgspec.Struct, frozen=True, forbid_unknown_fields=True):
    """The default limits; `oms admin set-risk` changes them and sets single ones."""

    accounts: AccountLimitsConfig = AccountLimitsConfig()
    sessions: SessionLimitsConfig = SessionLimitsConfig()


class FeesConfig(msgspec.Struct, frozen=True, forbid_unknown_fields=True):
    """One fee schedule. Rates in basis points of a fill's value ("0.3"); below zero a rebate."""

    to: Annotated[str, Meta(min_length=1, max_length=4)]  # the firm that receives the fees
    maker: str = "0"
    taker: str = "0"


class VenueConfig(msgspec.Struct, frozen=True, forbid_unknown_fields=True):
    """A venue's configuration (config/*.toml), from which the genesis entry is made."""

    instruments: list[InstrumentConfig]
    participants: list[str]
    accounts: list[AccountConfig]
    users: list[UserConfig]
    currencies: list[CurrencyConfig] = []  # empty: one currency without a code
    tick_tables: list[TickTableConfig] = []
    capacity: CapacityConfig = CapacityConfig()
    risk: RiskConfig = RiskConfig()
    fees: list[FeesConfig] = []
    test_venue: bool = False  # allows `oms admin reset`, which restores this configuration
    time_zone: str = "UTC"  # IANA name, as "America/New_York", for trading dates and midnight
    robots: Annotated[int, Meta(ge=0, le=100_000)] = 0  # orders a second by robots
    seed: int = 1  # of the robots' random numbers
    robots_reach_bps: Reach = ROBOTS_REACH_BPS
    robots_trend_bps: Natural = 0


class RobotsConfig(msgspec.Struct, frozen=True, forbid_unknown_fields=True):
    """The robots' settings, `<data>/robots.toml`."""

    robots: int
    seed: int
    instruments: list[InstrumentConfig]
    users: list[UserConfig]
    robots_reach_bps: Reach = ROBOTS_REACH_BPS
    robots_trend_bps: Natural = 0


class NodeAddress(msgspec.Struct, frozen=True, forbid_unknown_fields=True):
    """A node's addresses, each "host:port"."""

    node_id: str
    raft: str
    pull: str  # commands from gateways
    pub: str  # engine stream and status, for gateways
    feed: str  # executions and market data, for subscribers
    router: str  # requests


class NodeSettings(msgspec.Struct, frozen=True, forbid_unknown_fields=True):
    """One node's file, `<data>/<node_id>/node.toml`."""

    node_id: str
    cluster_id: str  # 16 hex digits
    nodes: list[NodeAddress]
    data: str  # this node's folder: journal, snapshots, event log
    keys: str  # folder of keys
    genesis: str  # file of packed log entries (oms/local writes it)
    core: int | None = None
    durability: str = "disk"
    engine: str = "core"  # "core", or "reference": the slow second engine, with the same rules
    archive_days: Natural = 0  # how many past days stay in its archive; 0: all
    has_journal: bool = False  # it was created with one, without which it must not start
    metrics: MetricsAddress = METRICS_ANYWHERE

    def __post_init__(self) -> None:
        _make_plain(self, "data", "keys", "genesis")


class GatewaySettings(msgspec.Struct, frozen=True, forbid_unknown_fields=True):
    """One gateway's file, `<data>/<gateway>/gateway.toml`."""

    name: str
    cluster_id: str
    listen: str  # host:port for its clients
    nodes: list[NodeAddress]
    keys: str
    core: int | None = None
    comp_id: str = "QUORATE"  # the venue's CompID for FIX clients
    hosts: list[str] = []  # names of an HTTP gateway besides loopback
    orders_per_second: int = 50  # of one user over HTTP; ten times as many may come at once
    cancels_per_second: int = 50
    reads_per_second: int = 200
    tls_certificate: str = ""  # PEM files; HTTP and gRPC need them beyond loopback
    tls_key: str = ""
    metrics: MetricsAddress = METRICS_ANYWHERE

    def __post_init__(self) -> None:
        _make_plain(self, "keys")


def plain_path(path: Path) -> Path:
    """Make a path absolute, and resolve links if it has `..`, which would lead through folders that
    may be deleted. Otherwise links stay, so that they can be set anew when a venue's folder has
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

_BYTE_ORDER_MARK: Final = b"\xef\xbb\xbf"  # Windows Notepad writes it; it means UTF-8
_UTF_16_MARKS: Final = (b"\xff\xfe", b"\xfe\xff")
_READ_VENUE: Final = "docs/configuration.md"
# By list: the word for an item, and the key with its name.
_ITEMS: Final = {
    "instruments": ("instrument", "symbol"),
    "currencies": ("currency", "code"),
    "tick_tables": ("tick table", "name"),
    "accounts": ("account", "firm"),
    "users": ("user", "name"),
    "fees": ("fee schedule", ""),
    "nodes": ("node", "node_id"),
    "gateways": ("gateway", "name"),
}


def is_name(host: str) -> bool:
    """Whether a host is a name rather than an address; IPv6 without brackets."""
    try:
        ip_address(host)
    except ValueError:
        return True
    return False


def load(path: Path, kind: type[_T]) -> _T:
    try:
        return _converted(_parsed(read_utf8(path)), kind)
    except (OSError, ValueError) as error:
        cause, why = error, getattr(error, "strerror", None) or str(error)
    is_venue = kind is VenueConfig
    if is_venue:
        do = "correct the file and run the command again"
    elif isinstance(cause, PermissionError):
        do = as_its_owner(path)
    elif "unknown field" in why:
        do = "a newer version of this program may have written it: run that one; or take out what"
        do += " you wrote there"
    else:
        do = "correct the file, or put it back from a copy"
    raise SettingsError(
        what=f"cannot read the settings in {path}",
        why=why,
        do=do,
        read=_READ_VENUE if is_venue else "docs/trouble.md, When something does not start",
    ) from cause


def as_its_owner(path: Path) -> str:
    place = f"`chown -R quorate: {path.parent}`"
    return f"run the command as the file's owner; a service's files belong to its user: {place}"


def venue_config(source: "VenueConfig | Path | str | Mapping[str, object]") -> VenueConfig:
    """A configuration from a TOML file, or from data like its content. Raises: SettingsError."""
    if isinstance(source, str | Path):
        return load(Path(source), VenueConfig)
    try:
        return _converted(msgspec.to_builtins(source), VenueConfig)
    except (ValueError, TypeError) as error:
        raise refused_config(str(error)) from error


def refused_config(why: str) -> SettingsError:
    return SettingsError(
        what="the venue's configuration cannot be used",
        why=why,
        do="correct the configuration and run the command again; nothing was made",
        read=_READ_VENUE,
    )


def read_utf8(path: Path) -> str:
    """Read a text file as UTF-8 in any locale. Raises: OSError; ValueError with the place."""
    data = path.read_bytes()
    if data.startswith(_UTF_16_MARKS):
        raise ValueError("it is saved as UTF-16 (some editors call that Unicode): save it as UTF-8")
    data = data.removeprefix(_BYTE_ORDER_MARK)
    try:
        return data.decode().replace("\r\n", "\n").replace("\r", "\n")
    except UnicodeDecodeError as error:
        before = data[: error.start]
        line, column = before.count(b"\n") + 1, len(before.rpartition(b"\n")[2]) + 1
        msg = (
            f"line {line}, byte {column}: {data[error.start]:#04x} is not UTF-8."
            " The file is saved in another encoding: save it as UTF-8"
        )
        raise ValueError(msg) from None


def _parsed(text: str) -> dict[str, object]:
    """Parse TOML. Raises: ValueError with the line's text."""
    try:
        return tomllib.loads(text)
    except tomllib.TOMLDecodeError as error:
        found = re.search(r"at line (\d+)", str(error))
        if found is None:
            raise
        line = text.split("\n")[int(found[1]) - 1].strip()
        raise ValueError(f"{error}: `{line}`. Is a quote or a bracket missing?") from None


def _converted(data: object, kind: type[_T]) -> _T:
    """Check data and convert it to `kind`. Raises: ValueError with the place in words."""
    try:
        return msgspec.convert(data, kind, strict=True)
    except msgspec.ValidationError as error:
        text, _, path = str(error).partition(" - at `$")
        place, value = _place_in_words(data, path.removesuffix("`"))
        if text.startswith(("Expected `str`, got `int`", "Expected `str`, got `float`")):
            text += f': write it in quotes, "{value}"'
        text = re.sub(r"^Expected `str` of length <= (\d+)", r"it has at most \1 characters", text)
        text = re.sub(r"^Expected `str` of length >= 1$", "it is empty", text)
        raise ValueError(f"{place}: {text}" if place else text) from None


def _place_in_words(data: object, path: str) -> tuple[str, object]:
    """Words for a path like `.instruments[0].symbol` ("instrument ALDER, symbol"); its value."""
    words: list[str] = []
    for key, index in re.findall(r"\.(\w+)|\[(\d+|\.\.\.)\]", path):
        if key:
            words.append(key)
            data = data.get(key) if isinstance(data, Mapping) else None
        elif index == "...":  # some value of a table: msgspec does not name it
            data = None
        else:
            data = data[int(index)] if isinstance(data, list | tuple) else None
            kind, name = _ITEMS.get(words[-1] if words else "", ("", ""))
            if kind:
                called = data.get(name) if isinstance(data, Mapping) else None
                words[-1] = f"{kind} {called or int(index) + 1}"
            else:
                words.append(f"item {int(index) + 1}")
    return ", ".join(words), data

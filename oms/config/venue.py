"""The keys of a venue's configuration.

The configuration becomes the first entries of the log, which must have everything that decides an
outcome.
"""

from typing import Annotated, Final, Literal

import msgspec
from msgspec import Meta

from oms import bounds
from oms.config.fix import FixConfig
from oms.config.standing_rules import CounterpartyRule
from oms.config.timeouts import ElectionTimeout

NUMBER_MAX: Final = (1 << 62) - 1  # of any whole number here; fits the log's records
COUNT_MAX: Final = (1 << 32) - 1  # of numbers with a shorter field in the log
Natural = Annotated[int, Meta(ge=0, le=NUMBER_MAX)]
Positive = Annotated[int, Meta(ge=1, le=NUMBER_MAX)]
Count = Annotated[int, Meta(ge=0, le=COUNT_MAX)]
Reach = Annotated[int, Meta(ge=0, le=9_000)]
ROBOTS_REACH_BPS: Final = 300  # how far from its beginning robots let a price go
_TIMES: Final = 16  # the highest capacity of most kinds, as a multiple of its default
SESSIONS_MOST: Final = bounds.SESSIONS_MAX * _TIMES
_SESSIONS_DEFAULT: Final = 4 * bounds.USERS_MAX  # OUCH, FIX, HTTP and one more for each user.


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
        isin: The instrument's ISIN, which no other instrument may have. An empty string means none.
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
    isin: str = ""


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

    An omitted limit or setting follows the default of `risk.accounts`, also when that changes.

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
        max_day_loss: The daily limit on realized loss plus fees, in the venue's first currency. 0
            means no limit.
        max_day_value: The daily limit on the value of all fills, in the venue's first currency. 0
            means no limit.
        max_day_fills: The daily limit on the number of fills. 0 means no limit.
        day_loss_from_close: Whether the daily loss is measured from the previous close, and not
            from the cost of the shares.
        short_collateral: Whether a short sale uses buying power, and its proceeds stay reserved. It
            cannot change while the account has open orders.
    """

    firm: Annotated[str, Meta(min_length=1, max_length=4)]
    participant: str
    cash: str = "0"
    balances: dict[str, str] = {}
    shares: dict[str, Natural] = {}
    all_shares: Natural = 0
    max_order_qty: Positive | None = None
    max_order_value: str | None = None
    long_limit: Natural | None = None
    short_limit: Natural | None = None
    fee_schedule: Natural = 0
    self_trade: str = "none"
    self_trade_group: Count = 0
    name: Annotated[str, Meta(max_length=32)] = ""
    # `make reference` writes the next lines from oms/messages/limits/table.py.
    max_day_loss: str | None = None
    max_day_value: str | None = None
    max_day_fills: Natural | None = None
    day_loss_from_close: bool | None = None
    short_collateral: bool | None = None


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
        cancel_on_disconnect: Whether the orders of the user's OUCH and FIX sessions are canceled
            when their session is logged out.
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
        sessions_max: The maximum number of sessions. A user normally has three.
        positions_max: The maximum number of pairs of an account and an instrument that have been
            used.
        duplicates_max: The number of orders per account that the duplicate check can remember.
        currencies_max: The maximum number of currencies.
        trades_max: The number of most recent trades that can be busted.
        stops_max: The maximum number of untriggered stop orders in one instrument.
        trailing_stops_max: The maximum number of trailing stop orders in one instrument.
        pegs_max: The maximum number of pegged orders in the venue.
        shown_pegs_max: The maximum number of displayed pegged orders in one instrument.
        payment_keys_max: The maximum number of idempotency keys of payments. Each is kept for at
            least seven days.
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
    sessions_max: Annotated[int, Meta(ge=1, le=SESSIONS_MOST)] = _SESSIONS_DEFAULT
    positions_max: Annotated[int, Meta(ge=1, le=bounds.HARD_POSITIONS_MAX)] = bounds.POSITIONS_MAX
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
    payment_keys_max: Annotated[int, Meta(ge=1, le=bounds.HARD_PAYMENT_KEYS_MAX)] = (
        bounds.PAYMENT_KEYS_MAX
    )


class SessionLimitsConfig(msgspec.Struct, frozen=True, forbid_unknown_fields=True):
    """The default risk limits of sessions.

    Attributes:
        order_rate: The rate limit, in requests per rate window. 0 means no limit.
        cancel_reserve: How many requests of the rate limit are reserved for cancels. The cancel of
            an open order is accepted even without a reserve.
        rate_window_ms: The length of the rate window, in milliseconds.
        max_open_orders: The maximum number of open orders. 0 means no limit.
    """

    # `make reference` writes the next lines from oms/messages/limits/table.py.
    order_rate: Natural = 0
    cancel_reserve: Natural = 0
    rate_window_ms: Positive = 1_000
    max_open_orders: Count = 0


class AccountLimitsConfig(SessionLimitsConfig, frozen=True, forbid_unknown_fields=True):
    """The default risk limits of accounts.

    Attributes:
        max_order_qty: The maximum quantity of one order. The limit counts shares, or the smallest
            unit of an instrument that has fractional quantities.
        max_order_value: The maximum value of one order.
        long_limit: The maximum long position in each instrument. The limit counts shares, or the
            smallest unit of an instrument that has fractional quantities.
        short_limit: The maximum short position in each instrument. 0 allows no short position. The
            limit counts shares, or the smallest unit of an instrument that has fractional
            quantities.
        duplicate_window_ms: An order that repeats another within this many milliseconds is
            rejected. 0 means no limit.
        max_exposure: The maximum total value of open orders, in the venue's first currency. 0 means
            no limit.
        short_sale: Whether short sales are allowed, within the account's short position limit.
        max_day_loss: The daily limit on realized loss plus fees, in the venue's first currency. 0
            means no limit.
        max_day_value: The daily limit on the value of all fills, in the venue's first currency. 0
            means no limit.
        max_day_fills: The daily limit on the number of fills. 0 means no limit.
        day_loss_from_close: Whether the daily loss is measured from the previous close, and not
            from the cost of the shares.
        short_collateral: Whether a short sale uses buying power, and its proceeds stay reserved. It
            cannot change while the account has open orders.
    """

    # `make reference` writes the next lines from oms/messages/limits/table.py.
    max_order_qty: Positive = 1_000_000
    max_order_value: str = "1000000000"
    long_limit: Natural = 1_099_511_627_776
    short_limit: Natural = 0
    duplicate_window_ms: Natural = 0
    max_exposure: str = "0"
    short_sale: bool = True
    max_day_loss: str = "0"
    max_day_value: str = "0"
    max_day_fills: Natural = 0
    day_loss_from_close: bool = True
    short_collateral: bool = True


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
        test_venue: Whether `oms admin reset` and fault injection are allowed, and the Binance and
            Alpaca APIs are as strict as those services.
        time_zone: The IANA time zone of trading dates, such as "America/New_York".
        timetable: How trading days change. "midnight" starts a new day at each midnight, and keeps
            the instruments' phases. "manual" leaves the days to `oms admin day`. A table has the
            keys of a trading schedule. The default is "manual" for a test venue, and otherwise
            "midnight".
        robots: The total number of orders per second that eight simulated traders send.
        seed: The seed of the simulated traders' random numbers.
        robots_reach_bps: How far the simulated traders let a price move from its reference price,
            in basis points.
        robots_trend_bps: How far a trend can move a price in one minute, in basis points. With 0,
            prices move by single ticks.
        fix: The CompIDs, sessions, exchange codes, security IDs and TLS of the FIX gateways.
        counterparty: The standing rules that fill, cancel or bust orders on a test venue.
        election_timeout_ms: The election timeout of the nodes of a venue on one host, in
            milliseconds. The default is 2000 for the `venue` fixture and `LocalVenue.temporary`,
            and otherwise 300.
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
    election_timeout_ms: ElectionTimeout | None = None
    timetable: Literal["midnight", "manual"] | dict[str, object] | None = None


class RobotsConfig(msgspec.Struct, frozen=True, forbid_unknown_fields=True):
    """The robots' settings, `<data>/robots.toml`."""

    robots: int
    seed: int
    instruments: list[InstrumentConfig]
    users: list[UserConfig]
    robots_reach_bps: Reach = ROBOTS_REACH_BPS
    robots_trend_bps: Natural = 0

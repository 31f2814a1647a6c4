"""The answers to reads: the engine's state as other programs see it.

Called by nodes, gateways, the client's feed reader and the command line. Plain data, msgspec,
array-like, fields only appended.
"""

from bisect import bisect_right
from dataclasses import make_dataclass

import msgspec

from oms.messages.enums import Restriction
from oms.messages.limit_views import DayLimitsView, LimitsView
from oms.messages.links import Membership
from oms.messages.printing import book_html, code_text, object_text, struct_text


class InstrumentView(msgspec.Struct, frozen=True, array_like=True):
    """The present state of an instrument."""

    instrument_id: int
    symbol: str
    lot_size: int
    tick_size: int
    price_scale: int
    reference_price: int
    last_price: int
    price_collar_bps: int
    market_collar_bps: int
    phase: int
    is_killed: bool = False
    restriction: int = 0  # Restriction, for every account
    currency_id: int = 1  # prices, holds, fees and profit are in it
    tick_table: int = 0  # the TickTableView that it follows; 0: none, only `tick_size`
    price_collar_ticks: int = 0  # where a collar is in ticks, its basis points are 0
    market_collar_ticks: int = 0
    quantity_scale: int = 0  # quantities are in 10^-quantity_scale units
    new_shares: int = 1  # all splits together made so many of `old_shares`
    old_shares: int = 1
    # The latest changes under rule version 10, the oldest first: the time and the former scale.
    earlier_scales: tuple[tuple[int, int], ...] = ()
    is_delisted: bool = False
    dividend_count: int = 0  # It changes with each dividend. After 65,535, it continues at 1.
    has_bands: bool = False
    volatility_auction_ns: int = 0  # The duration that was set with the bands, or 0.
    has_auction_end: bool = False  # The present auction has an end time, or is ending.
    # The static and the dynamic band in basis points. Release 0.39.0 does not report them.
    band_bps: tuple[int, int] | None = None
    isin: str = ""  # The text is empty if the instrument has no ISIN.
    halt_rank: int = 0  # HaltRank
    phase_without_kill: int = 0  # The phase that a kill switch shows as HALTED, or 0.
    phase_after_auction: int = 0  # The phase that an extension of the auction has delayed, or 0.
    # The auction whose orders are in the book of a halted instrument, or 0.
    halted_auction: int = 0

    def __eq__(self, other: object) -> bool:
        """Compare only the present state, so that an instrument equals itself after a reset."""
        return isinstance(other, InstrumentView) and self._present() == other._present()

    def __ne__(self, other: object) -> bool:
        return not self == other

    def __hash__(self) -> int:
        return hash(self._present())

    def _present(self) -> tuple[object, ...]:
        present = msgspec.structs.replace(
            self,
            earlier_scales=(),
            dividend_count=0,
            has_bands=False,
            volatility_auction_ns=0,
            has_auction_end=False,
            band_bps=None,
            halt_rank=0,
            halted_auction=0,
        )
        return msgspec.structs.astuple(present)

    def quantity_scale_at(self, time_ns: int) -> int:
        """Return the decimal places of the quantities in an event with this time."""
        for end_ns, quantity_scale in self.earlier_scales:
            if time_ns < end_ns:
                return quantity_scale
        return self.quantity_scale

    def in_shares(self, limit: int) -> int:
        """Convert an account's quantity limit, which counts shares as before all splits."""
        return -(-limit * self.new_shares // self.old_shares)


class TickTableView(msgspec.Struct, frozen=True, array_like=True):
    """A tick table: from `prices[i]` on, the tick is `ticks[i]`."""

    table_id: int
    name: str
    prices: list[int]
    ticks: list[int]

    def tick_at(self, price: int) -> int:
        return self.ticks[bisect_right(self.prices, price) - 1]


class ParticipantView(msgspec.Struct, frozen=True, array_like=True):
    """A participant, which is the firm that owns accounts and users."""

    participant_id: int
    name: str


class FirmView(msgspec.Struct, frozen=True, array_like=True):
    """The public data of an account."""

    account_id: int
    participant_id: int
    firm: str
    name: str = ""  # a longer name; empty: only `firm`


class CredentialView(msgspec.Struct, frozen=True, array_like=True):
    """A credential that a user can log in with."""

    place: int
    kind: int  # CredentialKind
    salt: bytes
    verifier: bytes  # a password's scrypt, or a public key


class UserView(msgspec.Struct, frozen=True, array_like=True):
    """A login. Only gateways get salt and hash (their keys are on the allow-list)."""

    user_id: int
    participant_id: int
    name: str
    salt: bytes
    key_hash: bytes
    entitlements: dict[int, int]  # account_id -> bits, account 0 is the venue
    names_of: int = 0  # the user whose client order ids it shares; 0: it has its own
    credentials: list[CredentialView] = []  # secret, too; salt and hash above are those of place 0
    is_disabled: bool = False
    login_epoch: int = 0  # It changes when the user is disabled, which voids all earlier logins.


class SessionView(msgspec.Struct, frozen=True, array_like=True):
    """The present state of a session."""

    session_id: int
    user_id: int
    protocol: int
    default_account_id: int
    conn_epoch: int
    is_logged_in: bool
    client_seq: int
    out_seq: int
    last_user_ref_num: int
    gateway_id: int = 0  # that logged it in; 0: an administrator at a node's ROUTER
    is_killed: bool = False
    live_orders: int = 0
    limits: LimitsView | None = None
    options: int = 0  # SessionOption
    version: int = 0  # this and all that follow as in OpenSession
    time_digits: int = 0
    settings: int = 0
    name: str = ""


class FeeView(msgspec.Struct, frozen=True, array_like=True):
    """A fee schedule. Rates in 10^-7 of a fill's value; below zero: a rebate."""

    schedule_id: int
    maker_rate: int
    taker_rate: int
    fee_account_id: int  # the account that is paid


class CurrencyView(msgspec.Struct, frozen=True, array_like=True):
    """A currency; the first has no code until an administrator sets one."""

    currency_id: int
    code: str  # ISO 4217, or empty
    rate: int  # what one unit is worth in the first currency, in 10^-8; for exposure limits


class RowCounts(msgspec.Struct, frozen=True, array_like=True):
    """The number of rows in each large table of the directory, which is also its highest ID."""

    instruments: int
    participants: int
    accounts: int
    users: int
    sessions: int


class Directory(msgspec.Struct, frozen=True, array_like=True):
    """All instruments, parties, sessions and settings at one moment.

    Attributes:
        applied_index: The index of the last log entry that this state includes.
        trading_date: The current or last trading day, as the number yyyymmdd.
        is_day_open: Whether that day is open.
        instruments: The instruments, each with `symbol`, `phase`, `last_price` and its parameters.
        participants: The participants, each with `participant_id` and `name`.
        accounts: The accounts, each with `account_id`, `participant_id`, `firm` and `name`.
        users: The users, each with `user_id`, `participant_id`, `name` and `entitlements`.
        sessions: The sessions, each with `session_id`, `user_id`, `protocol` and its settings.
        is_killed: Whether the venue's kill switch is on.
        rule_version: The venue's rule version.
        event_seq: The sequence number of the last event that this state includes.
    """

    applied_index: int
    cluster_id: int
    trading_date: int
    midnight_ns: int
    is_day_open: bool
    instruments: list[InstrumentView]
    accounts: list[FirmView]
    users: list[UserView]
    sessions: list[SessionView]
    is_killed: bool = False
    account_defaults: LimitsView | None = None  # None: before genesis
    session_defaults: LimitsView | None = None
    default_limits: list[int] = []  # of accounts, as in SetLimits
    rule_version: int = 4
    fees: list[FeeView] = []
    currencies: list[CurrencyView] = []  # by currency_id, from 1; none before genesis
    tick_tables: list[TickTableView] = []
    history: int = 0  # This and the two times are 0 until the venue is restored from a backup.
    restored_ns: int = 0
    first_restored_ns: int = 0
    rules_9_since_ns: int = 0  # The time of the entry that began rule version 9, or 0 before it.
    day_limit_defaults: DayLimitsView = DayLimitsView()
    participants: list[ParticipantView] = []
    version: int = 1  # From rule version 9 on, each command that changes the directory adds 1.
    rules_10_since_ns: int = 0  # The time of the entry that began rule version 10, or 0 before it.
    capacities: dict[str, int] = {}  # These are the sizes of tables, by configuration key.
    counts: RowCounts | None = None  # It is set only in a part (directory_parts.py).
    rules_12_since_ns: int = 0  # The time of the entry that began rule version 12, or 0 before it.
    event_seq: int = 0
    rules_14_since_ns: int = 0  # The time of the entry that began rule version 14, or 0 before it.


class TableUsage(msgspec.Struct, frozen=True, array_like=True):
    """How full one table of the engine is.

    A capacity for each instrument or account has the usage of the fullest one. A user may have half
    of the client order IDs, so their usage is at least twice that of the busiest user. It is
    estimated from a sample. Of the keys of payments, only those that must still be kept count.
    """

    table: int  # This is a `Table`.
    used: int
    capacity: int
    next_capacity: int = 0  # If it is not 0, it applies from the next trading day.


class PositionView(msgspec.Struct, frozen=True, array_like=True, dict=True):
    """An account's position in one instrument.

    Quantities are in the instrument's smallest unit (normally one share). Money is in units of
    0.0001 of the instrument's currency.

    Attributes:
        instrument_id: The number of the instrument, counted from 1 in the order of listing.
        qty: The position. It is negative for a short position.
        open_buy_qty: The total quantity of open buy orders.
        open_sell_qty: The total quantity of open sell orders.
        held_qty: The part of the position that is reserved for open sell orders.
        cost: The cost of the position. A negative value is the proceeds of a short sale.
        realised: The profit on closed quantities, before fees.
        unrealised: The profit on the position at the last price, or else at the reference price. It
            is 0 while the instrument has neither, and is limited to 64 bits.
        restriction: A bit mask of the account's restrictions in this instrument: 1 (no buying), 2
            (no selling), 4 (no short sales) and 8 (closing orders only).
    """

    instrument_id: int
    qty: int
    open_buy_qty: int
    open_sell_qty: int
    held_qty: int
    cost: int = 0
    realised: int = 0
    unrealised: int = 0
    restriction: int = 0

    def __repr__(self) -> str:
        codes = {"restriction": code_text(Restriction, self.restriction)}
        return object_text(self, self.__struct_fields__, codes)


class BalanceView(msgspec.Struct, frozen=True, array_like=True):
    """An account's cash in one currency.

    Attributes:
        currency_id: The number of the currency. The venue's first currency is 1.
        cash: The balance, in units of 0.0001.
        hold: The part of the balance that is reserved for open orders, in units of 0.0001.
        collateral: The further part that is reserved for short sales, in units of 0.0001. It is 0
            unless the account has the setting `short_collateral`.
    """

    currency_id: int
    cash: int
    hold: int
    collateral: int = 0

    @property
    def buying_power(self) -> int:
        """The cash that is left for new positions and withdrawals. It can be negative."""
        return self.cash - self.hold - self.collateral

    def __repr__(self) -> str:
        return struct_text(self)


class AccountView(msgspec.Struct, frozen=True, array_like=True):
    """The cash, positions and limits of an account at one moment.

    Quantities are in an instrument's smallest unit (normally one share). Money is in units of
    0.0001, so 1000000 means 100.00.

    Attributes:
        account_id: The number of the account.
        cash: The balance in the venue's first currency.
        hold: The part of `cash` that is reserved for open orders.
        max_order_qty: The maximum quantity of one order.
        max_order_value: The maximum value of one order.
        long_limit: The maximum long position in each instrument.
        short_limit: The maximum short position in each instrument.
        positions: The positions, as a list of `PositionView`.
        applied_index: The index of the last log entry that this state includes.
        is_killed: Whether the account's kill switch is on.
        live_orders: The number of open orders.
        exposure: The total value of the open orders in the first currency, capped at 2^63 - 1.
        limits: The other risk limits, as a `LimitsView`.
        fee_schedule: The number of the fee schedule for new orders, or 0 if there are no fees.
        is_overdrawn: Whether fees or a bust have taken the cash of a currency below its hold.
        balances: The cash in every currency, as a list of `BalanceView` ordered by currency number.
        day_limits: The daily limits and their usage, as a `DayLimitsView`.
        event_seq: The sequence number of the last event that this state includes.
        collateral: The part of `cash` that is reserved for short sales, in addition to `hold`.
        self_trade: The number of the account's self-trade prevention mode, or 0 if it has none.
        self_trade_group: The number of the account's self-trade prevention group, or 0 if it has
            none. It is None if the node runs the previous release.
    """

    account_id: int
    cash: int
    hold: int
    max_order_qty: int
    max_order_value: int
    long_limit: int
    short_limit: int
    positions: list[PositionView]
    applied_index: int = 0
    is_killed: bool = False
    live_orders: int = 0
    exposure: int = 0
    limits: LimitsView | None = None
    fee_schedule: int = 0
    is_overdrawn: bool = False
    balances: list[BalanceView] = []
    day_limits: DayLimitsView = DayLimitsView()
    event_seq: int = 0
    collateral: int = 0
    self_trade: int = 0
    self_trade_group: int | None = None

    @property
    def buying_power(self) -> int:
        """The cash that is left for new positions and withdrawals, in the first currency."""
        return self.cash - self.hold - self.collateral

    def __repr__(self) -> str:
        return struct_text(self)


class OrderView(msgspec.Struct, frozen=True, array_like=True):
    """A live order."""

    order_id: int
    session_id: int
    user_ref_num: int
    account_id: int
    instrument_id: int
    side: int
    ord_type: int
    time_in_force: int
    price: int
    leaves_qty: int
    cum_qty: int
    display_qty: int = 0  # an iceberg's shown part, while it has a reserve
    is_hidden: bool = False
    public_id: int = 0  # its number in public data, where that is not the order_id
    stop_price: int = 0  # the present stop price of a waiting stop order
    peg_offset: int = 0
    pegged_price: int = 0  # a peg's present price; 0: it is suspended
    trail: int = 0  # a trailing stop's distance or ratio (trails.py)
    trigger: int = 0  # Trigger of a stop order
    link_id: int = 0  # This and `link_bits` are the fields of `links.Membership`.
    link_bits: int = 0
    is_dormant: bool = False  # It waits for its link's entry or for its auction.
    first_stop: int = 0  # The stop price of a trailing stop to which its `price` belongs.
    expires_ns: int = 0  # When a GTD or GTT order expires.

    @property
    def link(self) -> Membership:
        return Membership(self.link_id, self.link_bits)


class OrderDetails(msgspec.Struct, frozen=True):
    """An open order with the facts that a reader otherwise takes from its earlier events."""

    view: OrderView
    client_order_id: str | None  # The engine stores neither this nor `value` for an OUCH order.
    value: int
    fee_account_id: int
    terms: dict[str, int]  # The attributes that its events repeat, by name.


class LevelView(msgspec.Struct, frozen=True, array_like=True, dict=True):
    """One price level on one side of an order book.

    Attributes:
        price: The price in units of 0.0001, so 900000 means 90.00.
        qty: The total quantity at this price, in the instrument's smallest unit.
        order_count: The number of orders at this price.
    """

    price: int
    qty: int
    order_count: int

    def __repr__(self) -> str:
        return struct_text(self)


# pandas and Polars make a column of each field if the items of a list look like data classes.
LevelView.__dataclass_fields__ = make_dataclass(  # type: ignore[attr-defined]
    "LevelView", [(name, int) for name in LevelView.__struct_fields__]
).__dataclass_fields__


class BookView(msgspec.Struct, frozen=True, array_like=True):
    """The best price levels of an order book at one moment.

    Attributes:
        instrument_id: The number of the instrument, counted from 1 in the order of listing.
        bids: The buy side, as a list of `LevelView` with the highest price first.
        asks: The sell side, as a list of `LevelView` with the lowest price first.
        applied_index: The index of the last log entry that this state includes.
        event_seq: The sequence number of the last event that this state includes.
    """

    instrument_id: int
    bids: list[LevelView]
    asks: list[LevelView]
    applied_index: int = 0
    event_seq: int = 0

    def _repr_html_(self) -> str:
        """Show both sides as one table in a notebook."""
        return book_html(self.bids, self.asks)


class CurrencyTotals(msgspec.Struct, frozen=True, array_like=True):
    """Totals of one currency: cash issued and present; cash held, and what live orders need."""

    currency_id: int
    cash_issued: int
    cash_total: int
    hold_total: int
    hold_of_orders: int


class Totals(msgspec.Struct, frozen=True, array_like=True):
    """What was deposited, and what accounts have, in the same units; the differences must be zero.

    Attributes:
        cash_issued: The cash that was deposited in the first currency, in units of 0.0001.
        cash_total: The cash that the accounts have in that currency.
        shares_issued: The shares that were deposited, by instrument number.
        shares_total: The shares that the accounts have, by instrument number.
        hold_total: The cash that the accounts have reserved in the first currency.
        hold_of_orders: The cash that the open orders require in that currency.
        applied_index: The index of the last log entry that this state includes.
        currencies: The cash and holds of every currency, ordered by currency number.
        event_seq: The sequence number of the last event that this state includes.
    """

    cash_issued: int
    cash_total: int
    shares_issued: dict[int, int]  # instrument_id -> shares
    shares_total: dict[int, int]
    hold_total: int
    hold_of_orders: int
    applied_index: int = 0  # where they were read
    currencies: list[CurrencyTotals] = []  # by currency_id, from 1
    event_seq: int = 0

    @property
    def is_balanced(self) -> bool:
        """Whether the accounts hold exactly what was issued, and the holds match the orders."""
        return all(
            (one.cash_issued, one.hold_total) == (one.cash_total, one.hold_of_orders)
            for one in self.currencies
        ) and all(
            self.shares_issued.get(number, 0) == self.shares_total.get(number, 0)
            for number in self.shares_issued.keys() | self.shares_total.keys()
        )


def print_with_scale(view: LevelView | PositionView, quantity_scale: int) -> None:
    """Make a view print with its instrument's decimals.

    The scale is not a field, so the view's encoding and equality do not depend on it.
    """
    if quantity_scale:
        view.__dict__["quantity_scale"] = quantity_scale

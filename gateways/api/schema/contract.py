"""The requests and answers of the API, as plain data.

Used by every gateway: requests are checked against these classes, and OpenAPI describes them with
their docstrings and `descriptions.toml`. Amounts, IDs and sequence numbers are strings, because
JSON numbers lose digits. Fields are only added, with a default.
"""

from typing import Annotated, Final, Literal

import msgspec
from msgspec import Meta

from oms.bounds import LINK_ORDERS_MAX
from oms.gateways.api.schema import fields

ENTER_WITHIN_MS: Final = 5_000  # A command expires this long after its gateway has sent it.
PAGE_ROWS: Final = 100
PAGE_ROWS_MAX: Final = 1_000
DEPTH_MAX: Final = 100


# ---- requests


class LinkedOrder(msgspec.Struct, frozen=True, forbid_unknown_fields=True, kw_only=True):
    """One new order of a link."""

    symbol: fields.Name
    side: fields.Side
    order_qty: fields.Decimal
    ord_type: fields.OrdType = "LIMIT"
    price: fields.Decimal | None = None  # for order types with a limit price, and for pegs
    time_in_force: fields.TimeInForce = "DAY"
    account: fields.Name | None = None  # optional for users with one account
    client_order_id: fields.ClientOrderId | None = None  # repeated: the first one's order
    expire_at: fields.Time | None = None  # GTD only
    expire_after_ms: Annotated[int, Meta(ge=1, le=31_536_000_000)] | None = None  # GTT only
    min_qty: fields.Decimal | None = None
    display_qty: fields.Decimal | None = None  # an iceberg's visible part
    is_hidden: bool = False
    post_only: fields.PostOnly | None = None
    self_trade: fields.SelfTrade | None = None
    stop_price: fields.Decimal | None = None
    trigger: fields.Trigger | None = None  # for stop orders; the default is LAST_TRADE
    trail: fields.Decimal | None = None  # for trailing stops: the distance from the market's price
    trail_percent: fields.Decimal | None = None  # in place of `trail`
    peg_offset: fields.SignedDecimal | None = None
    note: fields.Note | None = None


class OrderEntry(LinkedOrder, frozen=True, kw_only=True):
    """A new order."""

    enter_within_ms: Annotated[int, Meta(ge=1, le=ENTER_WITHIN_MS)] = ENTER_WITHIN_MS
    take_profit: fields.Decimal | None = None  # This or `stop_loss` makes it the entry of a link.
    stop_loss: fields.Decimal | None = None


class LinkEntry(msgspec.Struct, frozen=True, forbid_unknown_fields=True, kw_only=True):
    """A new link: an entry with one or two legs, or two legs without an entry."""

    entry: LinkedOrder | None = None
    legs: Annotated[list[LinkedOrder], Meta(min_length=1, max_length=LINK_ORDERS_MAX - 1)]
    reduces: bool = True
    protects: bool = True
    enter_within_ms: Annotated[int, Meta(ge=1, le=ENTER_WITHIN_MS)] = ENTER_WITHIN_MS


class OrderChange(msgspec.Struct, frozen=True, forbid_unknown_fields=True, kw_only=True):
    """The changes to an open order. Omitted fields keep their values, except for `min_qty`."""

    order_qty: fields.Decimal | None = None  # the total, including the executed quantity
    price: fields.Decimal | None = None
    time_in_force: fields.TimeInForce | None = None
    client_order_id: fields.ClientOrderId | None = None  # the order's new id
    expire_at: fields.Time | None = None
    min_qty: fields.Decimal | None = None
    display_qty: fields.Decimal | None = None
    stop_price: fields.Decimal | None = None
    trail: fields.Decimal | None = None
    trail_percent: fields.Decimal | None = None
    peg_offset: fields.SignedDecimal | None = None
    note: fields.Note | None = None
    enter_within_ms: Annotated[int, Meta(ge=1, le=ENTER_WITHIN_MS)] = ENTER_WITHIN_MS


class MassCancel(msgspec.Struct, frozen=True, forbid_unknown_fields=True, kw_only=True):
    """A request to cancel an account's open orders, optionally of one instrument or side."""

    account: fields.Name
    symbol: fields.Name | None = None
    side: Literal["BUY", "SELL"] | None = None  # SELL includes short sales


class TokenRequest(msgspec.Struct, frozen=True, forbid_unknown_fields=True, kw_only=True):
    """The credentials for a token. Omit both fields in a signed request."""

    user: Annotated[str, Meta(min_length=1, max_length=16)] | None = None
    password: Annotated[str, Meta(min_length=1, max_length=128)] | None = None


# ---- answers


class Order(msgspec.Struct, frozen=True, kw_only=True):
    """The current state of an order."""

    order_id: str
    client_order_id: str | None
    account: str
    symbol: str
    side: fields.Side
    ord_type: fields.OrdType
    time_in_force: fields.TimeInForce
    price: str | None
    order_qty: str
    cum_qty: str
    leaves_qty: str
    avg_price: str | None
    fee: str
    ord_status: fields.OrdStatus
    reason: str | None  # why it ended or was refused
    created_at: str
    updated_at: str
    seq: str  # the last event that changed the order
    stop_price: str | None = None  # from here on: the order's terms as they were requested
    display_qty: str | None = None
    expire_at: str | None = None  # GTD and GTT only
    min_qty: str | None = None
    is_hidden: bool = False
    post_only: fields.PostOnly | None = None
    self_trade: fields.SelfTrade | None = None
    trigger: fields.Trigger | None = None  # for stop orders
    trail: str | None = None
    trail_percent: str | None = None
    peg_offset: str | None = None
    note: str | None = None
    is_triggered: bool = False  # a stop order that has entered the book
    link_id: str | None = None
    link_role: fields.LinkRole | None = None
    is_dormant: bool = False  # It is open, but waits for its link's entry or for its auction.
    cum_value: str | None = None  # The exact sum of price times quantity of its executions.
    stop_type: fields.OrdType | None = None  # A stop order's type before it was triggered.
    triggered_at: str | None = None
    released_at: str | None = None  # When it ceased to be dormant.
    ended_at: str | None = None  # When it got its final status.


class Link(msgspec.Struct, frozen=True, kw_only=True):
    """The current state of a link's orders."""

    link_id: str
    entry: Order | None
    legs: list[Order]
    reduces: bool
    protects: bool
    is_open: bool


class Orders(msgspec.Struct, frozen=True, omit_defaults=True):
    """One page of orders."""

    orders: list[Order]
    next: str | None  # the next page's cursor
    may_be_incomplete: bool = False


class Execution(msgspec.Struct, frozen=True, kw_only=True):
    """An execution (fill), which is one side of a trade."""

    exec_id: str
    match_id: str
    order_id: str
    client_order_id: str | None
    account: str
    symbol: str
    side: fields.Side
    last_qty: str
    last_price: str
    fee: str
    liquidity: str
    time: str
    seq: str
    is_busted: bool = False


class Executions(msgspec.Struct, frozen=True, omit_defaults=True):
    """One page of executions."""

    executions: list[Execution]
    next: str | None
    may_be_incomplete: bool = False


class Rejection(msgspec.Struct, frozen=True, kw_only=True):
    """A rejected order, and the cause of its rejection."""

    order: Order
    reason: str
    detail: str


class Rejections(msgspec.Struct, frozen=True, omit_defaults=True):
    """One page of rejected orders."""

    rejections: list[Rejection]
    next: str | None
    may_be_incomplete: bool = False


class OrderEvent(msgspec.Struct, frozen=True, kw_only=True, tag_field="type", tag="event"):
    """An order event, with the state of the order after the event."""

    channel: str
    seq: str
    time: str
    event: str
    exec_id: str
    order: Order
    last_qty: str | None = None
    last_price: str | None = None
    reason: str | None = None  # why a request was refused
    cause: str | None = None  # the exact cause of a cancel, a restatement or a rejection
    last_fee: str | None = None  # This and `liquidity` belong to an execution.
    liquidity: str | None = None
    orig_client_order_id: str | None = None  # The order's ID before a replace that changed it.
    cancel_id: str | None = None  # The client's ID for the cancel request, if it had one.


class OrderEvents(msgspec.Struct, frozen=True):
    """The history of an order."""

    events: list[OrderEvent]


class Canceled(msgspec.Struct, frozen=True):
    """The result of a mass cancel."""

    canceled: int


class Balance(msgspec.Struct, frozen=True):
    """An account's cash in one currency."""

    currency: str
    cash: str
    hold: str
    collateral: str
    buying_power: str


class Position(msgspec.Struct, frozen=True, kw_only=True):
    """An account's position in one instrument."""

    symbol: str
    qty: str
    cost: str
    realised: str
    unrealised: str
    open_buy_qty: str
    open_sell_qty: str
    max_order_qty: str


LimitName = Literal["OPEN_ORDERS", "EXPOSURE", "LONG", "SHORT"]


class Limit(msgspec.Struct, frozen=True):
    """A risk limit of an account, and its current usage."""

    name: LimitName
    used: str
    most: str
    symbol: str | None = None  # for LONG and SHORT


DayLimitName = Literal["LOSS", "VALUE", "FILLS"]


class DayLimit(msgspec.Struct, frozen=True):
    """A daily limit of an account, and how much of it has been used today."""

    name: DayLimitName
    used: str
    most: str


class Trip(msgspec.Struct, frozen=True):
    """The daily limit that has made an account close-only."""

    name: DayLimitName
    used: str  # This and `most` are the figures at the moment of the trip.
    most: str
    detail: str


class Account(msgspec.Struct, frozen=True, kw_only=True):
    """The current state of an account."""

    account: str
    balances: list[Balance]
    positions: list[Position]
    live_orders: int
    is_killed: bool
    seq: str
    max_order_value: str
    limits: list[Limit] = []  # only those that are set
    day_limits: list[DayLimit] = []  # likewise
    trip: Trip | None = None
    short_collateral: bool = False


class Accounts(msgspec.Struct, frozen=True):
    """The accounts on which the user has a permission."""

    accounts: dict[str, list[str]]


class Tick(msgspec.Struct, frozen=True):
    """One price range of a tick size table."""

    price: str
    tick: str


class Instrument(msgspec.Struct, frozen=True, kw_only=True):
    """The definition and current state of an instrument."""

    symbol: str
    phase: str
    last_price: str | None
    reference_price: str | None
    tick_size: str | None  # None: it depends on the price, see `ticks`
    ticks: list[Tick]
    lot_size: str
    currency: str
    price_digits: int  # the most digits behind the decimal point
    qty_digits: int
    bid_price: str | None = None
    ask_price: str | None = None
    is_delisted: bool = False
    isin: str | None = None


class Instruments(msgspec.Struct, frozen=True):
    """The instruments of the venue."""

    instruments: list[Instrument]


class Level(msgspec.Struct, frozen=True):
    """One price level of an order book."""

    price: str
    qty: str
    orders: int


class Book(msgspec.Struct, frozen=True):
    """The best price levels of an order book."""

    symbol: str
    bids: list[Level]
    asks: list[Level]
    seq: str


class Trade(msgspec.Struct, frozen=True, kw_only=True):
    """A trade, as published in market data."""

    match_id: str
    price: str
    qty: str
    side: fields.Side
    time: str
    seq: str


class Trades(msgspec.Struct, frozen=True):
    """An instrument's latest trades."""

    trades: list[Trade]


class Token(msgspec.Struct, frozen=True):
    """A bearer token, which is valid at every HTTP and gRPC gateway of the venue."""

    token: str
    expires_at: str


class Bar(msgspec.Struct, frozen=True, omit_defaults=True):
    """A bar (candle). An interval without trades has no bar."""

    time: str  # its start
    open: str
    high: str
    low: str
    close: str
    qty: str
    is_simulated: bool = False


class BarAction(msgspec.Struct, frozen=True):
    """A stock split or a cash dividend."""

    time: str
    new_shares: int
    old_shares: int
    dividend: str


class Bars(msgspec.Struct, frozen=True, omit_defaults=True):
    """An instrument's bars for one trading day, or a page of its bars across days."""

    bars: list[Bar]
    seq: str  # the last event of channel `market` that is included; 0 for past days
    actions: list[BarAction] = []
    next_before: str | None = None
    complete_since: str | None = None
    time_zone: str | None = None


class Statistics(msgspec.Struct, frozen=True, kw_only=True):
    """An instrument's trading in the last 24 hours, including the previous trading day."""

    symbol: str
    since: str
    until: str
    open_price: str | None
    high_price: str | None
    low_price: str | None
    last_price: str | None
    qty: str
    value: str  # the sum of price times quantity


class PriceChange(msgspec.Struct, frozen=True, kw_only=True):
    """An instrument's change since the previous close."""

    symbol: str
    previous_close: str | None
    last_price: str | None
    change: str | None
    change_percent: str | None


class PriceChanges(msgspec.Struct, frozen=True):
    """The changes of instruments since the previous close."""

    changes: list[PriceChange]


class ProfitPoint(msgspec.Struct, frozen=True):
    """The day's profit at one time."""

    time: str
    profit: str


class CurrencyProfit(msgspec.Struct, frozen=True, kw_only=True):
    """An account's profit of the day in one currency."""

    currency: str
    profit: str | None
    fees: str
    curve: list[ProfitPoint]


class PositionProfit(msgspec.Struct, frozen=True, kw_only=True):
    """An account's profit of the day in one instrument."""

    symbol: str
    currency: str
    profit: str | None
    fees: str


class Profit(msgspec.Struct, frozen=True, kw_only=True):
    """An account's profit of the current trading day."""

    account: str
    currencies: list[CurrencyProfit]
    positions: list[PositionProfit]
    time: str
    seq: str


class Clock(msgspec.Struct, frozen=True, kw_only=True):
    """The venue's time and its next trading hours."""

    time: str
    trading_date: str
    is_open: bool  # whether any instrument trades continuously now, even against the timetable
    next_open: str | None
    next_close: str | None


class CalendarDay(msgspec.Struct, frozen=True):
    """The hours of continuous trading on one day."""

    trading_date: str
    open: str
    close: str


class Calendar(msgspec.Struct, frozen=True):
    """The trading days, according to the trading schedule."""

    days: list[CalendarDay]
    time_zone: str | None  # None: the venue follows no timetable


class Member(msgspec.Struct, frozen=True, kw_only=True):
    """The last status that the gateway received from a node."""

    name: str
    role: str  # leader, follower, candidate or fenced
    seq: str
    log_index: str
    digest: str  # over all events up to `seq`; nodes with the same `seq` must have the same
    room: str  # free space on its disk: ample, low or reserve
    silent_ms: int  # since its last message
    is_up: bool
    is_in_quorum: bool


class LeaderChange(msgspec.Struct, frozen=True):
    """A change of the cluster's leader."""

    time: str
    leader: str
    term: int


class Gateway(msgspec.Struct, frozen=True):
    """A gateway that has at least one session logged in."""

    protocol: str  # OUCH, FIX, HTTP or GRPC
    sessions: int  # HTTP and GRPC gateways have one session for all users
    name: str | None = None  # HTTP and GRPC only


class Cluster(msgspec.Struct, frozen=True, kw_only=True):
    """The status of the cluster."""

    venue_id: str  # part of the text that clients sign
    leader: str | None
    term: int
    nodes: dict[str, str]  # the last known event_seq of each node, by name
    trading_date: str
    time: str  # the log's time
    version: str
    members: list[Member] = []
    changes: list[LeaderChange] = []  # those that this gateway has seen, the newest last
    gateways: list[Gateway] = []  # empty for clients that are not logged in
    history: int = 0  # It changes with each restore from a backup, and is 0 before the first.
    restored_at: str | None = None
    unheard: list[str] = []
    time_zone: str = "UTC"


class Fault(msgspec.Struct, frozen=True):
    """An error in one field of a request."""

    pointer: str
    detail: str


class Problem(msgspec.Struct, frozen=True, kw_only=True, omit_defaults=True):
    """An error response in the format of RFC 9457 (problem details)."""

    type: str
    title: str
    status: int
    code: str
    detail: str
    errors: list[Fault] = []
    order: Order | None = None  # the order that the request was about, in its present state
    certain_at: str | None = None  # A request that a gateway has sent to the log expires by then.
    is_final: bool | None = None
    skew_ms: int | None = None  # the client's clock minus the venue's
    reason: str | None = None  # the venue's reason, where it is more exact than the code
    needed: str | None = None  # this, `had` and `limit`: the figures behind the refusal, if any
    had: str | None = None
    limit: str | None = None
    applied: int | None = None  # the commands of a rejected operation that took effect

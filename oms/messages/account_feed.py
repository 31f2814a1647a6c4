"""The response to `FollowAccount`, which docs/protocols/feed.md specifies field by field.

The node encodes these messages as MessagePack maps. Fields are only added, with a default.
"""

import msgspec

from oms.messages.executions import OrderEvent


class AccountEvent(OrderEvent, frozen=True, gc=False, omit_defaults=True):
    """An order event with its effect on the account. Only fills and busts have an effect."""

    currency: str = ""
    cash_change: int = 0  # The change of the account's cash, including the fee.
    position_change: int = 0


class OpenOrder(msgspec.Struct, frozen=True, gc=False, omit_defaults=True):
    """An order in a snapshot. The fields have the same names as in `OrderEvent`."""

    order_id: int
    session_id: int
    user_ref_num: int
    symbol: str
    side: str
    ord_type: str
    time_in_force: str
    price: int
    leaves_qty: int
    stop_price: int = 0
    link_id: int = 0
    is_dormant: bool = False


class Holdings(msgspec.Struct, frozen=True):
    """The account's cash by currency code and its positions by symbol, without zeros."""

    causes: list[str]
    trading_date: int
    cash: dict[str, int]
    positions: dict[str, int]
    quantity_scales: dict[str, int]


class Snapshot(msgspec.Struct, frozen=True):
    """An account's open orders, for a subscriber that starts or cannot resume at its cursor."""

    reason: str  # Why the snapshot is sent: START, EXPIRED or RESTORED.
    order_count: int
    # None if the account has more than SNAPSHOT_ORDERS_MAX open orders.
    orders: list[OpenOrder] | None


class AccountUpdate(msgspec.Struct, frozen=True, kw_only=True):
    """An account's changes since a subscriber's cursor.

    An update with a snapshot has holdings and no events.
    """

    snapshot: Snapshot | None
    events: list[AccountEvent]
    holdings: Holdings | None  # The account's cash and positions, including the effect of `events`.
    cursor: bytes
    topic_seq: int
    event_seq: int
    is_end: bool
    leader_id: str | None

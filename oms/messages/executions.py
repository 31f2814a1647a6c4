"""The messages on an account's topic (`exec.<account_id>|`): one map per event of its orders.

Called by the node (encode) and by the feed reader (decode). Plain data, msgspec maps: readable
without this file, by any MessagePack library. A field that does not apply is left out. Fields are
only added, with a default.

Units: prices 10^-price_scale of the instrument, quantities 10^-quantity_scale, nanoseconds since
1970.
"""

import msgspec

from oms.messages.printing import object_text


class OrderEvent(msgspec.Struct, frozen=True, gc=False, omit_defaults=True):
    """A drop copy of one order event, on the topic ``exec.ACCOUNT_ID|``.

    Prices are in price units (0.0001). A field that does not apply to the event is 0, "" or False.
    The fields from `is_hidden` to `peg_offset` are set as they were sent, when an order is
    accepted, replaced or rejected. A restatement for a split or a dividend repeats them with their
    new values, except for `is_hidden` and `expire_ns`.

    Attributes:
        event: The kind of event, such as "ORDER_ACCEPTED", "ORDER_EXECUTED" or "ORDER_CANCELED".
        event_seq: The sequence number in the venue's event log.
        topic_seq: The sequence number within the topic.
        timestamp_ns: The venue's time, in nanoseconds since 1970.
        account_id: The account's numeric ID.
        session_id: The ID of the session that entered the order.
        user_ref_num: The order's number within that session.
        symbol: The instrument.
        order_id: The venue's order ID.
        orig_user_ref_num: The number of the order that was replaced.
        cl_ord_id: The client order ID.
        firm: The account's name.
        side: The side, such as "BUY".
        ord_type: The order type, such as "LIMIT".
        time_in_force: The time in force, such as "DAY".
        price: The limit price.
        order_qty: The open quantity of an accepted or replaced order, or the requested quantity of
            a rejected order.
        leaves_qty: The open quantity after the event.
        is_live: Whether an accepted or replaced order is open.
        last_qty: The quantity of a fill.
        last_price: The price of a fill.
        match_id: The ID of the trade.
        liquidity: The liquidity flag of a fill, such as "ADDED" or "REMOVED".
        fee: The fee for a fill, in 0.0001 of the currency. A rebate is negative.
        canceled_qty: The canceled quantity.
        cancel_reason: The name of the cancel reason.
        reject_reason: The name of the reject reason.
        public_id: The order's ID in market data, if it differs from `order_id`.
        shown_qty: The displayed quantity after a restatement.
        restated_reason: The reason for a restatement, such as "DISPLAY", "ELECTED" or "PRICE".
        is_hidden: Whether the order is hidden.
        min_qty: The minimum quantity.
        display_qty: The display quantity of an iceberg order.
        self_trade: The self-trade prevention mode.
        post_only: The post-only mode.
        expire_ns: The expiry time (GTD) or lifetime (GTT), in nanoseconds.
        stop_price: The stop price.
        trigger: What triggers a stop order, which is "LAST_TRADE", "BEST_PRICE" or "IF_TOUCHED".
        trail: The distance of a trailing stop that has no `trail_percent`.
        peg_offset: The offset of a pegged order.
        link_id: The ID of the order's link. It is 0 for a rejected link, and for a bust after
            the order has ended.
        link_role: "ENTRY" or "LEG" for a linked order.
        is_dormant: Whether the order is still waiting for its link's entry or for its auction.
        trail_percent: The distance of a trailing stop as a percentage, such as "1.5". It is set in
            the same events as `trail`.
    """

    event: str
    event_seq: int
    topic_seq: int
    timestamp_ns: int
    account_id: int
    session_id: int
    user_ref_num: int
    symbol: str = ""
    order_id: int = 0
    orig_user_ref_num: int = 0
    cl_ord_id: str = ""
    firm: str = ""
    side: str = ""
    ord_type: str = ""
    time_in_force: str = ""
    price: int = 0
    order_qty: int = 0
    leaves_qty: int = 0
    is_live: bool = False
    last_qty: int = 0
    last_price: int = 0
    match_id: int = 0
    liquidity: str = ""
    fee: int = 0
    canceled_qty: int = 0
    cancel_reason: str = ""
    reject_reason: str = ""
    public_id: int = 0
    shown_qty: int = 0
    restated_reason: str = ""
    is_hidden: bool = False
    min_qty: int = 0
    display_qty: int = 0
    self_trade: str = ""
    post_only: str = ""
    expire_ns: int = 0
    stop_price: int = 0
    trigger: str = ""
    trail: int = 0
    peg_offset: int = 0
    link_id: int = 0
    link_role: str = ""
    is_dormant: bool = False
    trail_percent: str = ""

    def __repr__(self) -> str:
        """Format the fields that apply to this event."""
        return object_text(self, [name for name in self.__struct_fields__ if getattr(self, name)])

"""The messages of a stream: the client's subscriptions, and what it gets on each channel.

Used by `stream.py` and by what makes its messages; an order's event is in `contract.py`, because
a route answers with it, too. Fields are only added, with a default.
"""

from typing import Literal

import msgspec

from oms.gateways.api.schema.contract import Account, Cluster
from oms.gateways.api.schema.fields import SeqText


class Subscribe(msgspec.Struct, frozen=True, forbid_unknown_fields=True, kw_only=True):
    """The client's request to subscribe to a channel, or to leave it."""

    op: Literal["subscribe", "unsubscribe"]
    channel: Literal["orders", "market", "depth", "account", "cluster"]
    account: str | None = None  # for `orders` and `account`
    symbol: str | None = None  # for `market` and `depth`
    after: SeqText | None = None  # the last `seq` that the client has; later events are sent


class Subscribed(msgspec.Struct, frozen=True, tag_field="type", tag="subscribed"):
    """Confirms a subscription; events with numbers above `seq` follow."""

    channel: str
    seq: str


class Unsubscribed(msgspec.Struct, frozen=True, tag_field="type", tag="unsubscribed"):
    """Confirms that the client has left the channel."""

    channel: str


class MarketEvent(
    msgspec.Struct, frozen=True, kw_only=True, omit_defaults=True, tag_field="type", tag="event"
):
    """An instrument's event; only the fields that belong to its kind are present."""

    channel: str
    seq: str
    time: str
    event: Literal["TRADE", "TOP", "PHASE", "CALL", "CALL_TRADE", "TRADE_BUSTED"]
    price: str | None = None
    qty: str | None = None
    side: str | None = None
    match_id: str | None = None
    bid_price: str | None = None
    bid_qty: str | None = None
    ask_price: str | None = None
    ask_qty: str | None = None
    phase: str | None = None
    imbalance: str | None = None
    last_price: str | None = None  # The last price that a bust has restored, or "0" for none.


class Indicative(msgspec.Struct, frozen=True, omit_defaults=True):
    """The result that an auction would have if it ended now."""

    price: str
    qty: str
    imbalance: str | None = None
    side: str | None = None  # The side that has the imbalance.


class Depth(msgspec.Struct, frozen=True, omit_defaults=True, tag_field="type", tag="depth"):
    """All shown levels of a book, as (price, quantity), as of event `seq`."""

    channel: str
    seq: str
    bids: list[tuple[str, str]]
    asks: list[tuple[str, str]]
    indicative: Indicative | None = None  # It is set in an auction in which orders match.


class AccountNow(msgspec.Struct, frozen=True, tag_field="type", tag="account"):
    """The state of an account, sent whenever it has changed."""

    channel: str
    account: Account


class ClusterNow(msgspec.Struct, frozen=True, tag_field="type", tag="cluster"):
    """The state of the cluster, sent whenever it has changed."""

    channel: str
    cluster: Cluster


class Heartbeat(msgspec.Struct, frozen=True, tag_field="type", tag="heartbeat"):
    """Sent each second, with the last number of each channel."""

    seqs: dict[str, str]


class StreamError(msgspec.Struct, frozen=True, tag_field="type", tag="error"):
    """The client's request is refused; the stream stays open."""

    code: str
    detail: str

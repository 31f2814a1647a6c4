"""Shows what a replay would send, without a venue.

Called by the verb for `--dry-run`. Plain data.
"""

import datetime as dt
from collections.abc import Sequence

import msgspec

from oms.replay.lobster import NS, Kind, Messages
from oms.replay.recording import Recording
from oms.replay.sending.flow import Flow
from oms.replay.units import Units


class Preview(msgspec.Struct, frozen=True):
    """Numbers of recorded messages, and of the packets made from them."""

    recorded: dict[str, int]  # the file's messages by kind
    messages: int  # sent
    orders: int
    cancels: int
    executions_known: int
    first_ns: int  # after midnight
    last_ns: int
    lowest_price: int  # of the orders sent, in the engine's units
    highest_price: int
    levels: int | None
    taken_out: int


def preview(recording: Recording, flows: Sequence[Flow]) -> Preview:
    messages = recording.messages
    prices = messages["price"][messages["kind"] == Kind.NEW]
    recorded = {kind.name.lower(): int((messages["kind"] == kind).sum()) for kind in Kind}
    recorded["delete"] -= recording.taken_out
    return Preview(
        recorded=recorded,
        messages=sum(flow.message_count for flow in flows),
        orders=sum(flow.order_count for flow in flows),
        cancels=sum(flow.cancel_count for flow in flows),
        executions_known=sum(len(flow.known) for flow in flows),
        first_ns=int(messages["time_ns"][0]),
        last_ns=int(messages["time_ns"][-1]),
        lowest_price=int(prices.min()),
        highest_price=int(prices.max()),
        levels=recording.levels,
        taken_out=recording.taken_out,
    )


def price_line(messages: Messages, units: Units) -> str:
    """The range of prices, so that a wrong unit is noticed at once."""
    prices = messages["price"][messages["kind"] == Kind.NEW]
    return _price_line(int(prices.min()), int(prices.max()), units)


def _price_line(lowest: int, highest: int, units: Units) -> str:
    texts = [units.price_text(price).replace(",", "") for price in (lowest, highest)]
    return f"prices      {texts[0]} to {texts[1]}"


def to_text(one: Preview, units: Units) -> list[str]:
    recorded = [f"{count:,} {kind.replace('_', ' ')}" for kind, count in one.recorded.items()]
    sent = f"{one.messages:,} messages: {one.orders:,} orders, {one.cancels:,} cancels"
    return [
        f"recorded    {', '.join(recorded)}",
        f"time        {_clock(one.first_ns)} to {_clock(one.last_ns)}",
        _price_line(one.lowest_price, one.highest_price, units),
        f"would send  {sent}",
        f"executions  {one.executions_known:,} recorded executions to compare",
    ]


def _clock(time_ns: int) -> str:
    return str(dt.timedelta(seconds=time_ns / NS))

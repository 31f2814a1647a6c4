"""Lists an order's events as its account's stream has sent them.

Called by the route. Nodes keep the events of two days; a binary search finds the order's first.
"""

from collections.abc import AsyncIterator
from typing import Final

from oms.gateways.api import describe
from oms.gateways.api.following.channels import Channel
from oms.gateways.api.names import Asker
from oms.gateways.api.schema import contract as c
from oms.gateways.api.schema.problems import Refusal
from oms.gateways.api.steps import offsets_in_steps
from oms.gateways.api.venue import Venue
from oms.messages.event_records import pick
from oms.messages.order import REPLACED, Orders, OrderState

PIECES_MAX: Final = 64  # answers of at most 1 MiB: half a million events; beyond: CAPACITY
_SEQS: Final = pick("event_seq", "topic_seq")
_HEAD: Final = pick("kind", "session_id", "order_id", "orig_user_ref_num")


async def order_life(venue: Venue, asker: Asker, order: c.Order) -> c.OrderEvents:
    channel = await venue.accounts.channel(asker, order.account)
    states = await venue.accounts.states(asker, order.account)
    state = states.by_id.get(int(order.order_id))
    if state is None or not state.first_seq:
        raise _too_old()
    orders, events = Orders({}), []
    now: OrderState | None = None
    last_seq = max(state.event_seq, states.rejected_seqs.get(state.order_id, 0))
    async for data, offset in _between(channel, state.first_seq, last_seq):
        if now is None and _SEQS.unpack_from(data, offset)[0] != state.first_seq:
            break
        kind, session_id, order_id, replaced = _HEAD.unpack_from(data, offset)
        is_it = now is None or order_id == now.order_id
        if now is not None and kind == REPLACED:  # the order may have a new number
            is_it |= (session_id, replaced) == (now.session_id, now.user_ref_num)
        if is_it:
            happened = orders.apply(data, offset)
            now = happened.order
            events.append(describe.order_event(happened, channel.name, venue.names, data, offset))
    if not events:
        raise _too_old()
    return c.OrderEvents(events)


def _too_old() -> Refusal:
    kept = "events are kept only for this and the previous trading day"
    return Refusal("NOT_OFFERED", f"{kept}; GET /v1/reports/order has an order's whole history")


async def _between(channel: Channel, first: int, last: int) -> AsyncIterator[tuple[bytes, int]]:
    """The channel's events from one event_seq to another: records, and the event's offset."""
    at = await _piece_with(channel, first)
    for _ in range(PIECES_MAX):
        data, event_seq = (await channel.past(at)).data, last
        async for offsets in offsets_in_steps(data):
            for offset in offsets:
                event_seq, topic_seq = _SEQS.unpack_from(data, offset)
                if topic_seq and first <= event_seq <= last:
                    yield data, offset
                at = max(at, topic_seq + 1)
        if event_seq >= last:
            return
    raise Refusal("CAPACITY", f"{channel.name} has too many events since the order was entered")


async def _piece_with(channel: Channel, event_seq: int) -> int:
    """The channel's number to ask from, so that the answer contains that event if it is kept."""
    low, high = 1, channel.seq
    while low < high:
        middle = (low + high + 1) // 2
        data = (await channel.past(middle)).data
        seqs = [seqs for seqs in _SEQS.iter_unpack(data) if seqs[1]]
        if not seqs or seqs[0][0] > event_seq:
            high = middle - 1
        elif seqs[-1][0] >= event_seq:
            return middle
        else:
            low = middle + len(seqs)
    return low

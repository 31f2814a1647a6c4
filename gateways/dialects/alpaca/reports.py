"""Describes orders in Alpaca's form.

At Alpaca, a replace ends an order and creates another one. The venue changes the order instead, so
one order of the venue appears as a series of *revisions*, each with its own ID.
"""

from functools import partial
from typing import Final, NamedTuple

import msgspec

from oms.gateways.api import describe
from oms.gateways.api.calls import JsonObject
from oms.gateways.api.following.account_history import Replacement
from oms.gateways.api.names import Names
from oms.gateways.api.schema import contract as c
from oms.gateways.api.schema.text import write_time
from oms.gateways.dialects import linked, queries
from oms.gateways.dialects.alpaca import classes, trailing
from oms.gateways.dialects.alpaca.assets import ASSET_CLASS
from oms.gateways.dialects.alpaca.notes import OrderNote, read_note
from oms.gateways.dialects.alpaca.stored_revisions import before_replace, last_entry
from oms.gateways.dialects.alpaca.words import WORDS, asset_id, in_microseconds, order_uuid
from oms.gateways.dialects.table import DialectRequest
from oms.messages.client_order_ids import SECOND_ATTEMPT
from oms.messages.order import OrderState

_END_TIMES: Final = (*WORDS.events.values(), "replaced_at")
_WITHOUT_LIMIT: Final = frozenset(("MARKET", "MARKET_TO_LIMIT", "STOP", "TRAILING_STOP"))


class Revision(NamedTuple):
    """What Alpaca calls an order."""

    order: c.Order  # The present state, or the last one before it was replaced.
    number: int
    submitted_at: str
    replaced_at: str | None = None

    @property
    def id(self) -> str:
        return order_uuid(self.order.order_id, self.number)

    @property
    def is_open(self) -> bool:
        return self.replaced_at is None and self.order.ord_status not in WORDS.events

    @property
    def client_order_id(self) -> str:
        name = self.order.client_order_id or ""
        return name.removesuffix(SECOND_ATTEMPT) if read_note(self.order.note).is_market else name


async def replacements_of(request: DialectRequest, order: c.Order) -> list[Replacement]:
    """The replaces that gave an order another note, the oldest first. Raises: Refusal."""
    content = await queries.content_for(request, order)
    return content.history.replacements(int(order.order_id))


async def current_revision(request: DialectRequest, order: c.Order) -> Revision:
    """The revision that this state of an order belongs to. Raises: Refusal."""
    number = read_note(order.note).revision
    if number:
        for replacement in reversed(await replacements_of(request, order)):
            if read_note(replacement.note).revision == number:
                return Revision(order, number, write_time(replacement.time_ns))
        if replaced_ns := await _last_replace_ns(request, order):
            return Revision(order, number, write_time(replaced_ns))
    return Revision(order, number, order.created_at)


async def _last_replace_ns(request: DialectRequest, order: c.Order) -> int:
    """The time of a replace whose event is too old to be kept, or 0 if it is unknown."""
    content, order_id = await queries.content_for(request, order), int(order.order_id)
    if state := content.states.by_id.get(order_id):
        return state.entered_ns
    stored = await request.call.venue.past_days.recall([order_id])
    return stored[0].order.entered_ns if stored else 0


async def replaced_revisions(request: DialectRequest, order: c.Order) -> list[Revision]:
    """An order's earlier revisions that are still kept, the oldest first. Raises: Refusal."""
    if not read_note(order.note).revision:
        return []
    found: list[Revision] = []
    venue, submitted_at = request.call.venue, order.created_at
    for replacement in await replacements_of(request, order):
        number, replaced_at = (
            read_note(replacement.note).revision - 1,
            write_time(replacement.time_ns),
        )
        if number >= 0 and replacement.before is not None:
            if number and not found:
                submitted_at = await _entered_at(request, replacement.before) or submitted_at
            before = describe.order(replacement.before, venue.names)
            found.append(Revision(before, number, submitted_at, replaced_at))
        elif number >= 0 and replacement.after is not None and venue.past_days.exists:
            read = partial(before_replace, describe.order(replacement.after, venue.names))
            if stored := await venue.past_days.try_to_read(read):
                before, entered_at = stored
                since = entered_at if number else submitted_at
                found.append(Revision(before, number, since, replaced_at))
        submitted_at = replaced_at
    return found


async def _entered_at(request: DialectRequest, order: OrderState) -> str | None:
    """When an order got these terms. If that event is no longer kept, the database has it."""
    if order.entered_ns:
        return write_time(order.entered_ns)
    database = request.call.venue.past_days
    if not database.exists:
        return None
    return await database.try_to_read(partial(last_entry, order.order_id, order.event_seq))


async def revisions_seq(request: DialectRequest, order: c.Order) -> int:
    """Return the event that the reporting database needs for `replaced_revisions`, or 0."""
    if not read_note(order.note).revision:
        return 0
    return max(map(_required_seq, await replacements_of(request, order)), default=0)


def _required_seq(replacement: Replacement) -> int:
    before, number = replacement.before, read_note(replacement.note).revision - 1
    if before is None:
        return replacement.event_seq if number >= 0 and replacement.after is not None else 0
    return before.event_seq if number > 0 and not before.entered_ns else 0


async def first_revision(request: DialectRequest, order: c.Order) -> Revision:
    """The revision that was entered, or else the oldest one that is kept. Raises: Refusal."""
    earlier = await replaced_revisions(request, order)
    return earlier[0] if earlier else await current_revision(request, order)


def order_type(order: c.Order) -> str:
    """The type with which the client entered the order, in the venue's words."""
    return "MARKET" if read_note(order.note).is_market else linked.shown_type(order)


def order_json(revision: Revision, names: Names, link: c.Link | None = None) -> JsonObject:
    """An order without its legs. `link` is its link, if it has one."""
    order, number = revision.order, revision.number
    note, ord_type = read_note(order.note), order_type(order)
    submitted_at = in_microseconds(revision.submitted_at)
    updated_at = in_microseconds(revision.replaced_at or order.updated_at)
    ended_at = in_microseconds(revision.replaced_at or order.ended_at or order.updated_at)
    is_replaced = revision.replaced_at is not None
    status = "replaced" if is_replaced else classes.status_of(order, link)
    if _has_ended_while_trailing(revision):
        order = msgspec.structs.replace(order, stop_price=None)
    end_time = "replaced_at" if is_replaced else WORDS.events.get(status.upper())
    return {
        "id": revision.id,
        "client_order_id": revision.client_order_id,
        "created_at": submitted_at,
        "submitted_at": submitted_at,
        "updated_at": updated_at,
        **{name: ended_at if name == end_time else None for name in _END_TIMES},
        "replaced_by": order_uuid(order.order_id, number + 1) if is_replaced else None,
        "replaces": order_uuid(order.order_id, number - 1) if number else None,
        "asset_id": asset_id(order.symbol),
        "symbol": order.symbol,
        "asset_class": ASSET_CLASS,
        "notional": note.notional,
        "qty": None if note.notional else order.order_qty,
        "filled_qty": order.cum_qty,
        "filled_avg_price": order.avg_price,
        "order_class": classes.class_of(link),
        "order_type": _type_shown(order, ord_type),
        "type": _type_shown(order, ord_type),
        "side": "buy" if order.side == "BUY" else "sell",
        "position_intent": note.position_intent,
        "time_in_force": "gtc" if note.is_gtc else WORDS.times_shown[order.time_in_force],
        "limit_price": None if ord_type in _WITHOUT_LIMIT else order.price,
        "stop_price": order.stop_price,
        "status": status,
        "extended_hours": note.extended_hours,
        "legs": None,
        **_trailing_fields(order, note, names),
    }


def _type_shown(order: c.Order, ord_type: str) -> str:
    """Alpaca has no if-touched order, and a program would take a `stop` for a stop-loss."""
    if order.trigger == "IF_TOUCHED":
        return "market" if ord_type in _WITHOUT_LIMIT else "limit"
    return WORDS.types_shown[ord_type]


def _has_ended_while_trailing(revision: Revision) -> bool:
    """No event has the last stop price of such an order, so a gateway knows only an older one."""
    order = revision.order
    is_trailing = bool(order.trail or order.trail_percent)
    return is_trailing and not revision.is_open and not order.is_triggered


def _trailing_fields(order: c.Order, note: OrderNote, names: Names) -> JsonObject:
    mark = trailing.high_water_mark(order, names)
    return {
        "trail_percent": order.trail_percent or note.trail_percent,
        "trail_price": None if note.trail_percent else order.trail,
        "hwm": None if mark is None else queries.plain(mark),
    }


def is_parent(revision: Revision) -> bool:
    """Whether the other orders of its link are shown as its legs."""
    return revision.replaced_at is None and revision.order.order_id == revision.order.link_id


async def nested_json(
    request: DialectRequest, revision: Revision, link: c.Link | None
) -> JsonObject:
    """An order with its legs, if it is the first order of a link. Raises: Refusal."""
    names = request.call.venue.names
    row = order_json(revision, names, link)
    if link is not None and is_parent(revision):
        legs = [leg for leg in linked.orders_of(link) if leg.order_id != revision.order.order_id]
        row["legs"] = [
            order_json(await current_revision(request, leg), names, link) for leg in legs
        ] or None
    return row


async def report(
    request: DialectRequest, revision: Revision, *, is_nested: bool = True
) -> JsonObject:
    """Describe an order with what is known of its link. Raises: Refusal."""
    link = (await linked.links_of(request, [revision.order])).get(revision.order.link_id)
    if is_nested:
        return await nested_json(request, revision, link)
    return order_json(revision, request.call.venue.names, link)

"""What both dialects need for linked orders.

The dialects' own functions call this module. A refusal of a link names the client's own parameter,
or else the order that caused it.
"""

from collections.abc import Iterable, Mapping, Sequence
from dataclasses import replace
from typing import NamedTuple

from msgspec.structs import asdict

from oms.gateways.api.calls import JsonObject
from oms.gateways.api.handlers.links import find_own, shape_of
from oms.gateways.api.schema import contract as c
from oms.gateways.api.schema.problems import Refusal, wrong_field
from oms.gateways.api.steps import in_steps
from oms.gateways.dialects.table import DialectRequest

Links = Mapping[str | None, c.Link]  # The keys are link IDs.


class Part(NamedTuple):
    """One order of a request for a link."""

    label: str  # What an error message calls the order.
    body: JsonObject  # The order in the words of the REST API.
    parameters: Mapping[str, str]  # The request's parameter for each field of `body`.


class _IncompleteLink(c.Link, frozen=True, kw_only=True):
    """A link without those of its old orders that only the reporting database has."""

    has_entry: bool
    leg_count: int


async def enter(
    request: DialectRequest, entry: Part | None, legs: Sequence[Part], *, reduces: bool
) -> c.Link:
    """Enter a link. Neither service protects an entry that ends partly filled. Raises: Refusal."""
    body: JsonObject = {"legs": [leg.body for leg in legs], "reduces": reduces, "protects": False}
    parts = {f"/legs/{index}": leg for index, leg in enumerate(legs)}
    if entry is not None:
        body["entry"], parts["/entry"] = entry.body, entry
    try:
        return await request.perform(c.Link, "POST /v1/links", body=body)
    except Refusal as refusal:
        raise _in_clients_words(refusal, parts) from None


def _in_clients_words(refusal: Refusal, parts: Mapping[str, Part]) -> Refusal:
    """`parts` has the orders by their JSON pointers in the request to the REST API."""
    for fault in refusal.errors:
        if fault.pointer in parts:
            detail = f"{parts[fault.pointer].label}: {fault.detail}"
            return replace(refusal, detail=detail, errors=())
        pointer, _, field = fault.pointer.rpartition("/")
        if pointer in parts:
            return blaming(refusal, parts[pointer].parameters.get(field, field), fault.detail)
    return refusal


def blaming(refusal: Refusal, parameter: str, detail: str) -> Refusal:
    """The same refusal as an error in another parameter."""
    renamed = wrong_field(parameter, detail)
    return replace(refusal, detail=renamed.detail, errors=renamed.errors)


async def find(request: DialectRequest, link_id: str) -> c.Link:
    """A link of a readable account, or one of the login's own links. Raises: Refusal."""
    try:
        link = await request.perform(c.Link, "GET /v1/links/{link_id}", {"link_id": link_id})
    except Refusal as refusal:
        if refusal.code != "NOT_FOUND":
            raise
        link = await find_own(request.call.venue, request.call.asker, int(link_id))
    shape = await shape_of(request.call.venue, request.call.asker, link)
    if shape is None or shape.size == len(orders_of(link)):
        return link
    return _IncompleteLink(
        **asdict(link), has_entry=shape.has_entry, leg_count=shape.size - shape.has_entry
    )


async def links_of(request: DialectRequest, orders: Iterable[c.Order]) -> Links:
    """Look up the links of these orders, as far as they are still known. Raises: Refusal."""
    found: dict[str | None, c.Link] = {}
    async for link_id in in_steps(dict.fromkeys(one.link_id for one in orders if one.link_id)):
        try:
            found[link_id] = await find(request, link_id)
        except Refusal as refusal:
            if refusal.code != "NOT_FOUND":
                raise
    return found


def orders_of(link: c.Link) -> list[c.Order]:
    """The link's orders, in the order of the request."""
    return link.legs if link.entry is None else [link.entry, *link.legs]


def has_entry(link: c.Link) -> bool:
    """Whether the link was entered with an entry order."""
    return link.has_entry if isinstance(link, _IncompleteLink) else link.entry is not None


def leg_count(link: c.Link) -> int:
    """The number of legs with which the link was entered."""
    return link.leg_count if isinstance(link, _IncompleteLink) else len(link.legs)


def shown_type(order: c.Order) -> str:
    """A triggered stop order keeps its type, as it does at both services."""
    return order.stop_type or order.ord_type

"""What both dialects need for linked orders.

The dialects' own functions call this module. A refusal of a link names the client's own parameter,
or else the order that caused it.
"""

from collections.abc import Iterable, Mapping, Sequence
from dataclasses import replace
from typing import NamedTuple

from oms.gateways.api import contract as c
from oms.gateways.api.calls import JsonObject
from oms.gateways.api.links import find_own
from oms.gateways.api.problems import Refusal, wrong_field
from oms.gateways.dialects.table import DialectRequest

Links = Mapping[str | None, c.Link]  # The keys are link IDs.


class Part(NamedTuple):
    """One order of a request for a link."""

    label: str  # What an error message calls the order.
    body: JsonObject  # The order in the words of the REST API.
    parameters: Mapping[str, str]  # The request's parameter for each field of `body`.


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
        return await request.perform(c.Link, "GET /v1/links/{link_id}", {"link_id": link_id})
    except Refusal as refusal:
        if refusal.code != "NOT_FOUND":
            raise
    return await find_own(request.call.venue, request.call.asker, int(link_id))


async def links_of(request: DialectRequest, orders: Iterable[c.Order]) -> Links:
    """Look up the links of these orders, as far as they are still known. Raises: Refusal."""
    found: dict[str | None, c.Link] = {}
    for link_id in dict.fromkeys(one.link_id for one in orders if one.link_id):
        try:
            found[link_id] = await find(request, link_id)
        except Refusal as refusal:
            if refusal.code != "NOT_FOUND":
                raise
    return found


def orders_of(link: c.Link) -> list[c.Order]:
    """The link's orders, in the order of the request."""
    return link.legs if link.entry is None else [link.entry, *link.legs]


def shown_type(order: c.Order) -> str:
    """A triggered stop order keeps its type, as it does at both services."""
    return order.stop_type or order.ord_type

"""Every field of every OUCH request is honored, rejected, or listed as harmless.

The table of docs/protocols/ouch.md is the specification. Each request goes through the gateway and
the engine with and without a field, and the responses are compared.
"""

import functools
import re
from typing import get_args

import pytest
from msgspec.structs import replace

from oms.gateways.binary.request_fields import HARMLESS, HONORED
from oms.wire import ouch_messages as m
from oms.wire.appendage import Option, Tag, build_appendage, numbers_of
from tests.support.ouch_desk import RawClient, quoted_market
from tests.support.page_examples import DOCS

PAGE = (DOCS / "protocols" / "ouch.md").read_text(encoding="utf-8")
BID, HIGH, STOP = 95_000, 105_000, 103_000
ORDER = m.EnterOrder(1, m.SIDE_BUY, 100, b"AA", BID)
REQUESTS = {
    "Enter Order": replace(ORDER, user_ref_num=5),
    "Replace Order": m.ReplaceRequest(1, 5, 100, BID),
    "Cancel Order": m.CancelRequest(1, 40),
    "Modify Order": m.ModifyRequest(1, m.SIDE_BUY, 40),
    "Mass Cancel": m.MassCancelRequest(5),
    "Disable Order Entry": m.DisableRequest(5),
    "Enable Order Entry": m.EnableRequest(5),
    "Account Query": m.AccountQueryRequest(),
}
# A value that asks for something. That of the other tags is 1.
VALUES = {
    2: b"D", 3: 10, 5: 10, 6: "M", 7: 100, 12: "P", 14: b"X", 15: 60, 26: b"X", 27: "S", 29: "O",
    30: b"X", 200: STOP + 100, 201: "B", 202: 2_000, 216: "C", 217: "Y", 218: 20_000, 219: "Y",
}  # fmt: skip
NEUTRAL = {4: "R", 9: 0, 10: "L", 11: 0, 13: 0, 14: b"", 16: "N", 17: " ", 24: 0, 28: 0, 30: b""}
FIXED = {
    "user_ref_num": 7, "orig_user_ref_num": 7, "side": m.SIDE_SELL, "qty": 30, "symbol": b"BB",
    "price": 96_000, "time_in_force": m.TIF_IOC, "display": ord("N"), "capacity": ord("A"),
    "iso": ord("Y"), "cross_type": ord("C"), "cl_ord_id": b"mine", "firm": b"D",
}  # fmt: skip
# The optional and fixed fields of an order to which a tag applies.
CONTEXTS = {
    7: ({6: "R"}, {}),
    15: ({15: 30}, {"time_in_force": m.TIF_GTT}),
    200: ({200: STOP}, {"price": HIGH}),
    202: ({202: 1_000}, {"price": m.PRICE_MARKET}),
    218: ({218: 10_000}, {"price": m.PRICE_MARKET}),
}
market = functools.cache(quoted_market)


def having(message, fields, **fixed):
    options = [Option(tag, ord(it) if isinstance(it, str) else it) for tag, it in fields.items()]
    return replace(message, appendage=build_appendage(options), **fixed)


@functools.cache
def responses(request, order=ORDER):
    client = RawClient(market().fork())
    assert isinstance(client.send(order)[0], m.Accepted)
    return [replace(one, timestamp_ns=0) for one in client.send(request)]


def reject_code(request, order=ORDER):
    first, *_ = responses(request, order)
    if isinstance(first, m.Rejected):
        return first.reason
    return numbers_of(first.appendage).get(Tag.REJECT_CODE)


def documented(name):
    """The honored and the harmless tags of a request."""
    return [
        {
            tag
            for first, last in re.findall(r"(\d+)(?:-(\d+))?", cell)
            for tag in Tag
            if int(first) <= tag <= int(last or first)
        }
        for cell in re.search(rf"(?m)^\| {name} \|(.*)\|(.*)\|$", PAGE).groups()
    ]


def test_the_page_and_the_gateway_have_the_same_table():
    assert {type(one) for one in REQUESTS.values()} == set(get_args(m.Inbound))
    for name, request in REQUESTS.items():
        assert documented(name) == [HONORED[type(request)], HARMLESS[type(request)]], name


@pytest.mark.parametrize("tag", Tag, ids=lambda tag: tag.name)
@pytest.mark.parametrize("name", REQUESTS)
def test_an_optional_field_is_honored_rejected_or_harmless(name, tag):
    plain, (honored, harmless) = REQUESTS[name], documented(name)
    if (name, tag) == ("Replace Order", Tag.MIN_QTY):  # Replaced does not echo it.
        plain = replace(plain, qty=600, price=HIGH)
        assert [type(one) for one in responses(having(plain, {3: 600}))] == [m.Replaced, m.Canceled]
        return
    if (name, tag) == ("Replace Order", Tag.UNCHANGED):  # Only another quantity shows its effect.
        plain = replace(plain, qty=60)
    request = having(plain, {tag: VALUES.get(tag, 1)})
    assert reject_code(plain) is None
    if tag in harmless:
        assert responses(request) == responses(plain)
    elif tag in honored:
        assert responses(request) not in ([], responses(plain))
    else:
        assert reject_code(request) == 0x0F
        assert len(responses(request)) == 1


def test_an_unassigned_bit_of_unchanged_is_rejected():
    assert reject_code(having(REQUESTS["Replace Order"], {Tag.UNCHANGED: 127})) is None
    assert reject_code(having(REQUESTS["Replace Order"], {Tag.UNCHANGED: 128})) == 0x0F


@pytest.mark.parametrize("tag", [5, 7, 12, 15, 29, 200, 202, 218])
@pytest.mark.parametrize("name", ["Enter Order", "Replace Order"])
def test_an_honored_attribute_is_echoed(name, tag):
    fields, fixed = CONTEXTS.get(tag, ({}, {}))
    request = having(REQUESTS[name], fields | {tag: VALUES[tag]}, **fixed)
    first, *_ = responses(request, having(ORDER, fields, **fixed))
    assert numbers_of(first.appendage)[tag] == numbers_of(request.appendage)[tag]


@pytest.mark.parametrize("name", REQUESTS)
def test_every_fixed_field_has_an_effect_and_neutral_or_unknown_tags_have_none(name):
    plain = REQUESTS[name]
    for field in plain.__struct_fields__[:-1]:
        assert responses(replace(plain, **{field: FIXED[field]})) != responses(plain), field
    assert responses(having(plain, NEUTRAL | {99: b"new", 250: b""})) == responses(plain)


@pytest.mark.parametrize("entered", "LRPM")
@pytest.mark.parametrize("asked", "LRPM")
def test_a_replace_must_state_the_price_type_of_its_order(entered, asked):
    request = having(REQUESTS["Replace Order"], {6: asked}, display=ord("N"))
    order = having(ORDER, {6: entered}, display=ord("N"))
    assert reject_code(request, order) == (None if entered == asked else 0x0F)


def test_the_replace_of_a_stop_limit_order_may_state_that_it_has_no_peg():
    request = having(REQUESTS["Replace Order"], {6: "L"}, price=HIGH)
    assert reject_code(request, having(ORDER, {200: STOP}, price=HIGH)) is None


@pytest.mark.parametrize(("firm", "code"), [(b"", None), (b"A", None), (b"D", 12), (b"NO", 12)])
def test_a_replace_must_state_the_account_of_its_order(firm, code):
    assert reject_code(having(REQUESTS["Replace Order"], {2: firm})) == code


@pytest.mark.parametrize("name", ["Mass Cancel", "Disable Order Entry", "Enable Order Entry"])
def test_the_optional_firm_means_the_same_as_the_fixed_one(name):
    plain = REQUESTS[name]
    assert responses(having(plain, {2: b"D"})) == responses(replace(plain, firm=b"D"))
    assert reject_code(having(plain, {2: b"D"}, firm=b"A")) == 0x0C


@pytest.mark.parametrize("tag", [202, 218])
def test_a_new_order_cannot_trail_by_zero(tag):
    assert reject_code(having(REQUESTS["Enter Order"], {200: STOP, tag: 0}, price=HIGH)) == 0x1D


def test_a_field_that_a_cancel_ignores_still_applies_to_a_later_order():
    client = RawClient(market().fork())
    client.send(having(m.CancelRequest(9), {12: "P"}))
    assert numbers_of(client.send(having(ORDER, {12: "P"}))[0].appendage) == {12: ord("P")}

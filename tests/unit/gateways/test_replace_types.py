"""No gateway confirms a replace and ignores its price or its order type."""

import pytest

from tests.unit.gateways import served_api, served_venue
from tests.unit.gateways.fix.test_fix_orders import answer, check, logged_on
from tests.unit.gateways.fix.test_fix_terms import ask, said
from tests.unit.gateways.fix.test_fix_wording import reports
from tests.unit.gateways.fix_line import FIX
from tests.unit.gateways.served_api import order


@pytest.mark.parametrize(
    ("first", "then"),
    [
        ("40=3 99=105", "40=4 99=105 44=106"),
        ("40=3 99=105", "40=2 44=99"),
        ("40=3 99=105", "40=3 99=105 44=106"),
        ("40=4 99=105 44=106", "40=3 99=105"),
        ("40=2 44=99", "40=1 44=99"),
        ("40=1 59=7", "40=1 59=7 44=99"),
        ("40=1 59=7", "40=1"),
    ],
)
def test_fix_rejects_another_type(first, then):
    async def scenario(served):
        line = await logged_on(served)
        ask(line, b"D", f"11=a 38=10 {first}")
        check(await answer(served, line), "150=0")
        ask(line, b"G", f"11=b 41=a 38=5 {then}")
        rejected = await answer(served, line)
        check(rejected, "35=9 39=0")
        assert rejected[b"58"].startswith(b"BAD_ORDER_TYPE: a replace cannot change the order type")

    served_venue.play(scenario, FIX)


@pytest.mark.parametrize("terms", ["40=1 59=2", "40=1 59=7"])
def test_fix_changes_the_quantity_of_a_market_order_for_an_auction(terms):
    async def scenario(served):
        line = await logged_on(served)
        ask(line, b"D", f"11=a 38=10 {terms}")
        await answer(served, line)
        ask(line, b"G", f"11=b 41=a 38=5 {terms}")
        replaced = await answer(served, line)
        check(replaced, "150=5 38=5 151=5")
        assert said(replaced) == terms
        first, had = reports(line, 0), len(line.fields)
        line.send(b"2", (b"7", b"1"), (b"16", b"0"))
        await served.until(lambda: len(reports(line, had)) == len(first))
        assert reports(line, had) == first

    served_venue.play(scenario, FIX)


async def entered(api, **fields):
    await api.log_in()
    body = order("a", **fields)
    del body["price"]
    made = await api.call("POST", "/v1/orders", body)
    assert made.status == 201, made
    return f"/v1/orders/{made.body['order_id']}"


@pytest.mark.parametrize(
    "fields",
    [{"ord_type": "STOP", "stop_price": "105"}, {"ord_type": "TRAILING_STOP", "trail": "2"}],
)
def test_rest_rejects_a_limit_for_a_stop_market_order(fields):
    async def scenario(api):
        path = await entered(api, **fields)
        rejected = await api.call("PATCH", path, {"price": "106"})
        assert rejected.body["errors"][0]["pointer"] == "/price"
        assert "has no limit price" in rejected.body["detail"]
        assert (await api.call("PATCH", path, {"order_qty": "5"})).body["leaves_qty"] == "5"

    served_api.play(scenario)


def test_rest_changes_the_quantity_of_a_market_order_for_an_auction():
    async def scenario(api):
        path = await entered(api, ord_type="MARKET", time_in_force="AT_THE_CLOSE")
        changed = (await api.call("PATCH", path, {"order_qty": "5"})).body
        assert (changed["ord_type"], changed["price"], changed["order_qty"]) == (
            "MARKET",
            None,
            "5",
        )
        rejected = await api.call("PATCH", path, {"time_in_force": "AT_THE_OPEN"})
        assert rejected.body["reason"] == "TYPE_CHANGED"
        assert (await api.call("PATCH", path, {"price": "99"})).body["ord_type"] == "LIMIT"

    served_api.play(scenario)

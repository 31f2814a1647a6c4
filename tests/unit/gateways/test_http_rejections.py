"""The list of rejections has exactly the rejected orders that the stream has sent."""

import asyncio

import pytest

from oms.gateways.api import order_states
from tests.unit.gateways.served_api import order, play
from tests.unit.gateways.test_http_stream import subscribe, until

PATH = "/v1/rejections?account=A1"
TOO_MANY = "900000000"


async def reject(api, *names):
    for name in names:
        response = await api.call("POST", "/v1/orders", order(name, order_qty=TOO_MANY))
        assert response.status >= 400


async def listed(api, query=""):
    body = (await api.call("GET", PATH + query)).body
    return [one["order"]["client_order_id"] for one in body["rejections"]], body.get(
        "may_be_incomplete"
    )


def test_the_list_equals_the_stream_also_at_a_restarted_gateway():
    async def scenario(api):
        await api.log_in()
        async with api.stream() as socket:
            await subscribe(socket, channel="orders", account="A1")
            large = await api.call("POST", "/v1/orders", order("large", order_qty=TOO_MANY))
            await api.call("POST", "/v1/orders", order("accepted"))
            zero = await api.call("POST", "/v1/orders", order("zero", order_qty="0"))
            events = await asyncio.wait_for(until(socket, "event", 3), 20)
        streamed = [one["order"] for one in events if one.get("event") == "REJECTED"]
        assert [one["order_qty"] for one in streamed] == [TOO_MANY, "0"]
        rows = [
            {"order": one, "reason": response.body["reason"], "detail": response.body["detail"]}
            for one, response in zip(streamed, (large, zero), strict=True)
        ]
        assert (await api.call("GET", PATH)).body == {"rejections": rows, "next": None}
        await api.restart()
        await api.log_in()
        assert (await api.call("GET", PATH)).body == {"rejections": rows, "next": None}
        orders = (await api.call("GET", "/v1/orders?account=A1")).body["orders"]
        assert [one["client_order_id"] for one in orders] == ["accepted"]
        await api.log_in("U2", "P2")
        assert (await api.call("GET", PATH)).status == 403

    play(scenario)


@pytest.mark.parametrize("newest_first", [False, True])
def test_the_pages_have_each_order_once(newest_first):
    async def scenario(api):
        await api.log_in()
        await reject(api, *"abcde")
        names, cursor = [], "0"
        while cursor is not None:
            query = f"&limit=2&cursor={cursor}&newest_first={str(newest_first).lower()}"
            page = (await api.call("GET", PATH + query)).body
            names.append("".join(one["order"]["client_order_id"] for one in page["rejections"]))
            cursor = page["next"]
        assert names == (["ed", "cb", "a"] if newest_first else ["ab", "cd", "e"])

    play(scenario)


def test_a_list_that_lacks_orders_says_so(monkeypatch):
    monkeypatch.setattr(order_states, "REJECTIONS_MAX", 3)

    async def scenario(api):
        await api.log_in()
        await reject(api, "a", "b")
        api.new_day()
        await reject(api, "c")
        assert await listed(api) == (["a", "b", "c"], None)
        api.new_day()
        await reject(api, "d")
        assert await listed(api) == (["c", "d"], True)
        await reject(api, "e", "f")
        assert await listed(api) == (["d", "e", "f"], True)
        since = (await api.call("GET", PATH)).body["rejections"][1]["order"]["created_at"]
        assert await listed(api, f"&since={since}") == (["e", "f"], None)

    play(scenario)

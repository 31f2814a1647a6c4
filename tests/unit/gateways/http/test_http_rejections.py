"""The list of rejections equals the stream, and an ID returns its own request's outcome."""

import asyncio

import pytest

from oms.gateways.api.orders import order_states
from oms.gateways.api.repeats import REPEATED_WITHIN_S
from oms.messages.commands import Named, ReplaceOrder
from tests.unit.gateways.api.nodes.test_request_deadlines import NAMED, S, in_seconds
from tests.unit.gateways.http.test_http_stream import subscribe, until
from tests.unit.gateways.served_api import order, play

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


@pytest.mark.parametrize("is_change", [False, True])
def test_the_id_of_a_rejected_request_returns_its_cause_and_never_an_order(is_change):
    async def scenario(api):
        async def check_cause():
            proof = await api.call("GET", f"{NAMED}b&deadline={deadline}")
            plain = await api.call("GET", NAMED + "b")
            assert (proof.status, proof.body["is_final"], plain.status) == (404, True, 404)
            for found in (proof.body, plain.body):
                assert first.body["detail"] in found["detail"]
                for name in ("reason", "needed", "limit"):
                    assert found[name] == first.body[name]

        await api.log_in()
        entered = (await api.call("POST", "/v1/orders", order("a", time_in_force="GTC"))).body
        by_id, deadline = f"/v1/orders/{entered['order_id']}", in_seconds(api, 5)
        request = ("POST", f"/v1/orders?deadline={deadline}", order("b", order_qty=TOO_MANY))
        if is_change:
            change = {"client_order_id": "b", "order_qty": TOO_MANY}
            request = ("PATCH", f"{by_id}?deadline={deadline}", change)
        first = await api.call(*request)
        assert (first.status, first.body["code"]) == (422, "QUANTITY_ABOVE_MAX")
        for again in (request, ("GET", NAMED + "b"), ("DELETE", NAMED + "b")):
            response = await api.call(*again)
            assert (response.status, response.body["code"]) == (422, "QUANTITY_ABOVE_MAX")
        early = await api.call("GET", f"{NAMED}b&deadline={deadline}")
        assert (early.status, early.body["is_final"]) == (404, False)
        api.pass_time(6 * S)
        assert (await api.call(*request)).body["code"] == "TOO_LATE"
        await check_cause()
        await api.restart()
        await check_cause()
        api.new_day()
        await check_cause()
        await api.restart()
        await check_cause()
        found = (await api.call("GET", by_id)).body
        assert (found["ord_status"], found["order_qty"]) == ("NEW", "10")
        await api.log_in("U2", "P2")
        assert "reason" not in (await api.call("GET", NAMED + "b")).body

    play(scenario)


def test_a_rejection_is_not_reported_for_a_later_request_with_its_id():
    async def scenario(api):
        await api.log_in()
        await reject(api, "a", "b")
        api.pass_time(6 * S)
        assert (await api.call("POST", "/v1/orders", order("a"))).status == 201
        assert (await api.call("GET", NAMED + "a")).status == 200
        api.pass_time(REPEATED_WITHIN_S * S)
        await api.log_in()
        lost = (await api.call("GET", f"{NAMED}b&deadline={in_seconds(api, -1)}")).body
        assert (lost["is_final"], lost.get("reason")) == (True, None)
        api.new_day()
        expired = await api.call("GET", NAMED + "a")
        assert (expired.status, expired.body.get("reason")) == (404, None)

    play(scenario)


@pytest.mark.parametrize("is_committed", [False, True])
def test_a_change_is_rejected_across_a_failover(is_committed):
    async def scenario(api):
        await api.log_in()
        await api.call("POST", "/v1/orders", order("a"))
        venue, step = api.venue, api.venue.step

        def fail_over():
            venue.run()
            named = (one for one in venue.pushed if isinstance(one, Named))
            if any(isinstance(one.request, ReplaceOrder) for one in named):
                venue.step = step
                if is_committed:
                    step(lost=True)
                venue.elect("n2")
            step()

        venue.step = fail_over
        change = "PATCH", NAMED + "a", {"client_order_id": "b", "order_qty": TOO_MANY}
        for request in (change, change, ("GET", NAMED + "b")):
            assert (await api.call(*request)).body["code"] == "QUANTITY_ABOVE_MAX"
        assert venue.leader == "n2"

    play(scenario)


@pytest.mark.parametrize("post_only", [None, "CANCEL", "SLIDE"])
def test_a_change_with_a_used_id_is_not_taken_for_a_repeat(post_only):
    async def scenario(api):
        async def change(name, price):
            return await api.call("PATCH", NAMED + "a", {"client_order_id": name, "price": price})

        await api.log_in()
        await api.call("POST", "/v1/orders", order("a", post_only=post_only))
        assert (await change("b", "98")).status == 200
        for name, price in (("a", "99"), ("a", "99.5"), ("b", "97"), ("b", "98.5")):
            used = await change(name, price)
            assert (used.status, used.body["code"]) == (409, "CLIENT_ORDER_ID_USED")
        assert (await change("b", "98")).headers["idempotent-replayed"] == "true"

    play(scenario)


def test_only_the_same_price_repeats_a_change_that_has_slid():
    async def scenario(api):
        async def change(name, price):
            return await api.call("PATCH", NAMED + "a", {"client_order_id": name, "price": price})

        await api.log_in("U2", "P2")
        await api.call("POST", "/v1/orders", order("s", account="A2", side="SELL", price="100"))
        await api.log_in()
        await api.call("POST", "/v1/orders", order("a", post_only="SLIDE"))
        assert (await change("b", "101")).body["price"] == "99.99"
        for present in ("99.99", "98"):
            repeat = await change("b", "101")
            assert (repeat.headers["idempotent-replayed"], repeat.body["price"]) == (
                "true",
                present,
            )
            for price in ("100.5", "102", "99"):
                assert (await change("b", price)).body["code"] == "CLIENT_ORDER_ID_USED"
            await change("c", "98")
            await api.restart()
            await api.log_in()

    play(scenario)


def test_an_open_orders_history_ends_with_its_rejected_change():
    async def scenario(api):
        await api.log_in()
        entered = (await api.call("POST", "/v1/orders", order("a"))).body
        path = f"/v1/orders/{entered['order_id']}"
        rejected = await api.call("PATCH", path, {"order_qty": "90000000"})
        events = (await api.call("GET", f"{path}/events")).body["events"]
        assert [one["event"] for one in events] == ["ACCEPTED", "CANCEL_REJECTED"]
        assert events[-1]["cause"] == rejected.body["reason"]

    play(scenario)


def test_a_superseded_change_stays_accepted_and_is_not_applied_again():
    async def scenario(api):
        async def check_accepted():
            for response in (await api.call(*first), await api.call("GET", NAMED + "b")):
                assert (response.status, response.body["time_in_force"]) == (200, "GTC")

        await api.log_in()
        terms = {"time_in_force": "GTD", "expire_at": in_seconds(api, 9_000)}
        entered = (await api.call("POST", "/v1/orders", order("a", **terms))).body
        by_id = f"/v1/orders/{entered['order_id']}"
        first = "PATCH", by_id, {"client_order_id": "b", "expire_at": in_seconds(api, 8_000)}
        assert (await api.call(*first)).status == 200
        await api.call("PATCH", by_id, {"client_order_id": "c", "time_in_force": "GTC"})
        await check_accepted()
        api.pass_time((REPEATED_WITHIN_S + 1) * S)
        await api.restart()
        await api.log_in()
        await check_accepted()
        canceled = (await api.call("DELETE", NAMED + "a")).body
        assert (canceled["client_order_id"], canceled["ord_status"]) == ("c", "CANCELED")

    play(scenario)

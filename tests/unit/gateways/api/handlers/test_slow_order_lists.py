"""Queries wait for a node that needs a long time to list a session's open orders."""

import asyncio

from oms.gateways.api.nodes.questions import NODE_ANSWERS_S, Questions
from oms.gateways.api.schema import contract
from oms.gateways.api.schema.problems import Refusal
from oms.messages.link import GetOpenOrders
from tests.unit.gateways.administered_api import play_administered
from tests.unit.gateways.api.entry.test_change_races import TRAILING
from tests.unit.gateways.served_api import order, play

NODE_NEEDS_S = 10


def test_the_admin_list_and_trailing_stops_wait_for_a_slow_node(monkeypatch):
    ask = Questions.ask

    async def ask_slow_node(questions, request, *more, within_s=NODE_ANSWERS_S, **options):
        if isinstance(request, GetOpenOrders) and within_s < NODE_NEEDS_S:
            raise Refusal("UNAVAILABLE", "no node responded in time")
        return await ask(questions, request, *more, **options)

    async def scenario(world):
        await world.api.log_in()
        await world.api.call("POST", "/v1/orders", order("a", **TRAILING))
        own = await world.api.call("GET", "/v1/orders?account=A1")
        for response in (own, await world.get("ADA", "orders")):
            assert [one["order_id"] for one in response.body["orders"]] == ["1"]

    monkeypatch.setattr(Questions, "ask", ask_slow_node)
    play_administered(scenario)


def test_a_change_of_a_trailing_stop_is_rejected_instead_of_being_sent_late(monkeypatch):
    async def scenario(api):
        await api.log_in()
        await api.call("POST", "/v1/orders", order("a", **TRAILING))
        with monkeypatch.context() as patch:
            patch.setattr(Questions, "open_orders", lambda *_: asyncio.Event().wait())
            patch.setattr(contract, "ENTER_WITHIN_MS", 50)
            change = {"client_order_id": "b", "order_qty": "5"}
            response = await api.call("PATCH", "/v1/orders/1", change)
        assert (response.status, response.body["detail"]) == (503, "no node responded in time")
        assert (await api.call("GET", "/v1/orders/1")).body["order_qty"] == "10"

    play(scenario)

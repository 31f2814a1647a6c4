"""A PATCH keeps the values that the order has in the engine, not those of the gateway's copy."""

import pytest

from oms.messages.commands import ReplaceOrder
from tests.unit.gateways.dialects.alpaca import test_alpaca
from tests.unit.gateways.dialects.binance import test_binance
from tests.unit.gateways.served_api import play
from tests.unit.gateways.test_order_changes import enter, split, trade

TRAILING = {"ord_type": "TRAILING_STOP_LIMIT", "price": "111", "stop_price": "110", "trail": "10"}


def overtake_with_split(served):
    """A 2:1 split reaches the log just before the next change."""
    requests = served.server._service.venue.requests
    submit = requests.submit

    async def overtaken(asker, request, **options):
        if isinstance(request, ReplaceOrder):
            requests.submit = submit
            split(served.venue, 2, 1)
        return await submit(asker, request, **options)

    requests.submit = overtaken


@pytest.mark.parametrize(
    ("entry", "change", "kept"),
    [
        ({"price": "90"}, {"order_qty": "30"}, {"price": "45"}),
        (
            {"price": "90", "display_qty": "2"},
            {"price": "44"},
            {"order_qty": "20", "display_qty": "4"},
        ),
        (
            {"ord_type": "STOP", "price": None, "stop_price": "110"},
            {"stop_price": "56"},
            {"order_qty": "20"},
        ),
        (TRAILING, {"price": "57"}, {"order_qty": "20", "stop_price": "55", "trail": "5"}),
        (TRAILING, {"price": "111", "order_qty": "30"}, {"stop_price": "55"}),
        (TRAILING, {"stop_price": "54"}, {"order_qty": "20", "price": "55.5"}),
        (TRAILING, {"order_qty": "30"}, {"price": "55.5", "stop_price": "55"}),
    ],
)
def test_a_change_that_a_split_overtakes_keeps_the_new_values(entry, change, kept):
    async def scenario(served):
        await served.log_in()
        await trade(served, "100")
        path = f"/v1/orders/{(await enter(served, 'first', **entry))['order_id']}"
        overtake_with_split(served)
        expected = change | kept
        for _repeat in range(2):
            said = await served.call("PATCH", path, change | {"client_order_id": "second"})
            assert said.status == 200, said.body
            assert {name: said.body[name] for name in expected} == expected

    play(scenario)


def test_alpacas_patch_keeps_the_quantity_after_a_split():
    async def scenario(served):
        test_binance.give_key(served)
        body = test_alpaca.ORDER | {"qty": "10", "limit_price": "90"}
        path = f"/orders/{(await test_alpaca.ask(served, 'POST', '/orders', **body)).body['id']}"
        overtake_with_split(served)
        said = await test_alpaca.ask(served, "PATCH", path, limit_price="44")
        assert (said.body["qty"], said.body["limit_price"]) == ("20", "44")

    play(scenario)


def overtake_with_change(served, path):
    """Another request changes the order's price just before the next one reaches the log."""
    requests = served.server._service.venue.requests
    submit = requests.submit

    async def overtaken(asker, request, **options):
        requests.submit = submit
        assert (await served.call("PATCH", path, {"price": "89"})).status == 200
        return await submit(asker, request, **options)

    requests.submit = overtaken


@pytest.mark.parametrize(
    ("method", "body", "expected"),
    [
        ("PATCH", {"order_qty": "5"}, {"order_qty": "5", "price": "89"}),
        ("DELETE", None, {"ord_status": "CANCELED", "price": "89"}),
    ],
)
def test_a_request_that_another_change_overtakes_still_applies(method, body, expected):
    async def scenario(served):
        await served.log_in()
        path = f"/v1/orders/{(await enter(served, 'first', price='90'))['order_id']}"
        overtake_with_change(served, path)
        said = await served.call(method, path, body)
        assert said.status == 200, said.body
        assert {name: said.body[name] for name in expected} == expected

    play(scenario)


def test_an_overtaken_change_with_an_id_reports_that_the_order_is_still_open():
    async def scenario(served):
        await served.log_in()
        path = f"/v1/orders/{(await enter(served, 'first', price='90'))['order_id']}"
        overtake_with_change(served, path)
        said = await served.call("PATCH", path, {"order_qty": "5", "client_order_id": "second"})
        assert (said.status, said.body["order"]["ord_status"]) == (409, "NEW")
        assert "still open" in said.body["detail"]

    play(scenario)

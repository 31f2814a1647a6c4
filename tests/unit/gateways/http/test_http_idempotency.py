"""The header Idempotency-Key makes a repeated request place no second order."""

import json

import pytest

from tests.unit.gateways.http.test_http_who import signed, with_key
from tests.unit.gateways.served_api import order, play

ORDER = {name: value for name, value in order("").items() if name != "client_order_id"}
LEG = ORDER | {"side": "SELL", "price": "101.00"}


async def open_ids(api):
    found = await api.call("GET", "/v1/orders?account=A1&open=true")
    return [one["client_order_id"] for one in found.body["orders"]]


@pytest.mark.parametrize("key", ["one", '"one"', "with a space", "k" * 255])
@pytest.mark.parametrize(
    ("path", "body", "count"),
    [
        ("/v1/orders", ORDER, 1),
        ("/v1/orders", ORDER | {"take_profit": "101", "stop_loss": "98"}, 3),
        ("/v1/links", {"entry": ORDER, "legs": [LEG]}, 2),
    ],
)
def test_a_repeat_places_nothing_even_after_a_restart(key, path, body, count):
    async def scenario(api):
        await api.log_in()
        first = await api.call("POST", path, body, {"idempotency-key": key})
        await api.restart()
        repeat = await api.call("POST", path, body, {"idempotency-key": key})
        assert (first.status, repeat.status, repeat.body) == (201, 200, first.body)
        assert repeat.headers["idempotent-replayed"] == "true"
        ids = await open_ids(api)
        assert len(ids) == count
        assert (ids[0] == "one") == ("one" in key and path == "/v1/orders")
        assert (await api.call("POST", path, body, {"idempotency-key": "two"})).status == 201

    play(scenario)


def test_a_key_that_cannot_be_honored_is_rejected():
    async def scenario(api):
        await api.log_in()

        async def status(key, **changes):
            headers = {"idempotency-key": key}
            return (await api.call("POST", "/v1/orders", ORDER | changes, headers)).status

        assert [await status(key) for key in ("", '""', "é", "k" * 256)] == [400] * 4
        assert [await status("one"), await status("one", price="98.00")] == [201, 409]
        assert [await status("two", client_order_id="mine") for _ in range(2)] == [201, 200]
        assert await open_ids(api) == ["one", "mine"]

    play(scenario)


def test_a_copy_of_a_signed_request_cannot_be_replayed_under_a_new_key():
    async def scenario(api):
        key, body = with_key(api), json.dumps(ORDER)
        await api.log_in("U2", "P2")  # The gateway learns the key in the meantime.
        api.token = ""
        headers = signed(api, key, ("POST", "/v1/orders", body))
        assert (await api.call("POST", "/v1/orders", body.encode(), headers)).status == 201
        copy = await api.call(
            "POST", "/v1/orders", body.encode(), headers | {"idempotency-key": "k"}
        )
        assert copy.status == 400
        assert "send the key as client_order_id" in copy.body["detail"]

    play(scenario)

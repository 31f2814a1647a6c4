"""A wrong request is answered with the wrong fields, and affects no other client."""

import gzip
import json
import re
from collections.abc import Iterator

import msgspec
import pytest

from oms.gateways.api.schema.field_errors import read_json
from oms.gateways.api.schema.problems import Refusal
from oms.gateways.api.schema.stream_messages import Subscribe
from oms.messages.admin_commands import AddInstrument
from oms.messages.enums import Phase
from tests.unit.gateways.http.test_http_who import administrator
from tests.unit.gateways.served_api import ServedApi, order, play

OF_LIBRARIES = re.compile(r"[Ee]xpected|regex|\\")  # their words lead nobody to the right value
BAD_ORDERS = [
    ("price", 108.05),
    ("price", "4.252e-05"),
    ("price", "1,080.50"),
    ("price", "NaN"),
    ("price", ""),
    ("price", "-1"),
    ("price", "99.00\n"),
    ("price", "٣"),
    ("order_qty", "1e2"),
    ("order_qty", -1),
    ("order_qty", None),
    ("side", "buy"),
    ("ord_type", "ICEBERG"),
    ("time_in_force", 0),
    ("client_order_id", "a" * 65),
    ("client_order_id", ""),
    ("client_order_id", "two words"),
    ("client_order_id", "größe"),
    ("client_order_id", "x\n"),
    ("account", ""),
    ("expire_at", "2026-12-21"),
    ("expire_at", "2026-12-21T10:00:00Z"),  # of a DAY order
    ("expire_after_ms", 5),
    ("enter_within_ms", 5001),
    ("trail", []),
    ("colour", "red"),
]


def test_a_wrong_field_is_named() -> None:
    """Nothing is guessed, nothing rounded."""

    async def scenario(api: ServedApi) -> None:
        await api.log_in()
        for field, value in BAD_ORDERS:
            said = await api.call("POST", "/v1/orders", order("x-1") | {field: value})
            assert (said.status, said.body["code"]) == (400, "MALFORMED"), (field, value, said)
            assert said.headers["content-type"] == "application/problem+json"
            assert said.body["errors"][0]["pointer"] == f"/{field}", (field, value, said)
            assert field in said.body["detail"]
            assert not OF_LIBRARIES.search(said.body["detail"]), said
            if field == "client_order_id":
                assert "1 to 64 printable ASCII" in said.body["detail"]
        assert not api.venue.engine.directory().sessions[-3].live_orders

    play(scenario)


BAD_REQUESTS = [
    ("POST", "/v1/orders", b"{", 400, "MALFORMED"),
    ("POST", "/v1/orders", b"", 400, "MALFORMED"),
    ("POST", "/v1/orders", b"\xff\xfe", 400, "MALFORMED"),
    ("POST", "/v1/orders", b"[" * 60_000, 400, "MALFORMED"),
    ("POST", "/v1/orders", b"[]", 400, "MALFORMED"),
    ("POST", "/v1/orders", b"x" * 70_000, 413, "TOO_LARGE"),
    ("GET", "/v1/orders?account=A1&limit=0", None, 400, "MALFORMED"),
    ("GET", "/v1/orders?account=A1&limit=many", None, 400, "MALFORMED"),
    ("GET", "/v1/orders?account=A1&limit=9999", None, 400, "MALFORMED"),
    ("GET", "/v1/orders?account=A1&trading_date=2026-03-02", None, 400, "MALFORMED"),
    ("GET", f"/v1/orders?account={'A' * 33}", None, 400, "MALFORMED"),
    ("GET", "/v1/orders?account=", None, 400, "MALFORMED"),
    ("GET", "/v1/orders?account=A1&acount=A2", None, 400, "MALFORMED"),
    ("GET", "/v1/orders?account=A1&account=A2", None, 400, "MALFORMED"),
    ("GET", "/v1/orders", None, 400, "MALFORMED"),  # U1 has two accounts
    ("GET", "/v1/orders?account=A9", None, 403, "NOT_ENTITLED"),
    ("GET", "/v1/orders/12x", None, 404, "NOT_FOUND"),
    ("GET", "/v1/orders/99999", None, 404, "NOT_FOUND"),
    ("DELETE", "/v1/orders", None, 405, "METHOD_NOT_ALLOWED"),
    ("GET", "/v1/instruments/oak", None, 404, "NOT_FOUND"),
    ("GET", "/v1/instruments/OAK/book?depth=1000", None, 400, "MALFORMED"),
    ("GET", "/orders", None, 404, "NOT_FOUND"),
    ("GET", "/v1/orders?account=A1&min_seq=999999", None, 412, "NOT_YET"),
    ("GET", "/v1/orders?account=A1", b'{"open": true}', 400, "MALFORMED"),
]


def test_a_wrong_request_is_explained() -> None:
    """By its own code; the next request is served."""

    async def scenario(api: ServedApi) -> None:
        await api.log_in()
        for method, path, body, status, code in BAD_REQUESTS:
            said = await api.call(method, path, body)
            assert (said.status, said.body["code"]) == (status, code), (method, path, said)
            assert said.body["detail"]
            assert not OF_LIBRARIES.search(said.body["detail"]), said
            assert (await api.call("GET", "/v1/accounts")).status == 200

    play(scenario)


# What people bring along from other venues, and the word that sets them right.
FOREIGN = [
    ("POST", "/v1/orders", None, "a JSON body is required"),
    ("POST", "/v1/orders", {"qty": "10"}, "did you mean order_qty?"),
    ("POST", "/v1/orders", {"timeInForce": "GTC"}, "did you mean time_in_force?"),
    ("POST", "/v1/orders", {"newClientOrderId": "x"}, "did you mean client_order_id?"),
    ("POST", "/v1/orders", {"notional": "10"}, "the fields are symbol, side, order_qty,"),
    (
        "POST",
        "/v1/orders",
        {"side": "buy"},
        "must be one of BUY, SELL, SELL_SHORT, SELL_SHORT_EXEMPT, not 'buy'",
    ),
    ("POST", "/v1/orders", {"order_qty": 10}, "must be a string in quotes"),
    ("POST", "/v1/orders", {"price": 99.5}, "must be a string in quotes"),
    ("POST", "/v1/orders", {"is_hidden": "yes"}, "true or false"),
    ("POST", "/v1/orders", {"symbol": "oak"}, "did you mean OAK?"),
    ("POST", "/v1/orders", {"symbol": "BTC-USD"}, "symbols include OAK, ELM"),
    ("POST", "/v1/orders", {"order_qty": "0.5"}, "must be a whole number; the lot size is 1"),
    (
        "POST",
        "/v1/orders",
        {"price": "99.00001"},
        "more than 4 decimal places; the tick size is 0.01",
    ),
    (
        "POST",
        "/v1/orders",
        {"ord_type": "STOP_LIMIT"},
        "stop_price is required for a STOP_LIMIT order",
    ),
    ("POST", "/v1/orders", {"price": None}, "price is required for a LIMIT order; for a market"),
    ("POST", "/v1/orders", {"ord_type": "MARKET"}, "price is not allowed for a MARKET order"),
    ("POST", "/v1/orders", {"time_in_force": "GTD"}, "expire_at is required for a GTD order"),
    ("POST", "/v1/orders", {"time_in_force": "GTT"}, "expire_after_ms is required for a GTT order"),
    ("POST", "/v1/orders", {"account": None}, "the user may enter orders for: A1, A2"),
    ("POST", "/v1/orders", {"account": "U1"}, "its accounts: A1, A2"),
    ("GET", "/v1/orders?status=open", None, "did you mean open?"),
    ("GET", "/v1/instruments/OAKK", None, "did you mean OAK?"),
    ("GET", "/v2/orders", None, "did you mean /v1/orders?"),
    ("GET", "/api/v3/exchangeInfo", None, "did you mean /v1/instruments?"),
    ("GET", "/v1/positions", None, "did you mean /v1/accounts/ACCOUNT?"),
    ("GET", "/v1/stream", None, "a WebSocket"),
    ("GET", "/unheard-of", None, "see /docs or /openapi.json"),
]


def test_who_comes_from_elsewhere_is_led_to_our_words() -> None:
    """Nothing is guessed: the request is refused, with the right name in the answer."""

    async def scenario(api: ServedApi) -> None:
        await api.log_in()
        for number, (method, path, changes, hint) in enumerate(FOREIGN):
            sent = None if changes is None else order(f"x-{number}") | changes
            said = await api.call(method, path, sent)
            assert 400 <= said.status < 500, (path, changes, said)
            assert hint in said.body["detail"], (path, changes, said)

    play(scenario)


def leaves(value: object, key: str = "") -> Iterator[tuple[str, object]]:
    """Each value that holds no others, with the name of its field."""
    if isinstance(value, dict):
        for name, one in value.items():
            yield from leaves(one, name)
    elif isinstance(value, list):
        for one in value:
            yield from leaves(one, key)
    else:
        yield key, value


def test_amounts_and_ids_are_text_everywhere() -> None:
    """A client in any language keeps all digits."""

    async def scenario(api: ServedApi) -> None:
        await api.log_in()
        await api.call("POST", "/v1/orders", order("x-1"))
        counts = {
            "live_orders", "price_digits", "qty_digits", "orders", "sessions", "silent_ms", "term",
            "history",
        }  # fmt: skip
        for path in (
            "/v1/orders?account=A1", "/v1/accounts/A1", "/v1/instruments", "/v1/instruments/OAK",
            "/v1/instruments/OAK/book", "/v1/cluster", "/v1/accounts",
        ):  # fmt: skip
            said = await api.call("GET", path)
            assert said.status == 200, said
            assert int(said.headers["quorate-seq"]) > 0

            for key, value in leaves(said.body):
                is_text = value is None or isinstance(value, str | bool)
                assert is_text or key in counts, (path, key, value)
        book = (await api.call("GET", "/v1/instruments/OAK/book")).body
        assert book["bids"] == [{"price": "99", "qty": "10", "orders": 1}]

    play(scenario)


def test_what_is_said_twice_is_refused() -> None:
    """Nobody knows which of the two is meant."""

    async def scenario(api: ServedApi) -> None:
        await api.log_in()
        text = json.dumps(order("12:30:00"))
        twice = text.replace('"price"', '"price": "1.00", "price"').encode()
        said = await api.call("POST", "/v1/orders", twice)
        assert (said.status, said.body["errors"][0]["pointer"]) == (400, "/price")
        assert (await api.call("POST", "/v1/orders", text.encode())).status == 201
        async with api.stream() as socket:
            await socket.send(
                '{"op": "subscribe", "channel": "depth", "symbol": "A", "symbol": "OAK"}'
            )
            assert "twice" in json.loads(await socket.recv())["detail"]

    play(scenario)


def test_a_body_that_says_nothing_is_none_and_a_coded_one_is_named() -> None:
    async def scenario(api: ServedApi) -> None:
        await api.log_in()
        for body in (b"{}", b" null\n", b""):
            made = (await api.call("POST", "/v1/orders", order(f"x-{len(body)}"))).body
            said = await api.call("DELETE", f"/v1/orders/{made['order_id']}", body)
            assert (said.status, said.body["ord_status"]) == (200, "CANCELED")
        body = gzip.compress(json.dumps(order("z")).encode())
        said = await api.call("POST", "/v1/orders", body, {"content-encoding": "gzip"})
        assert (said.status, said.headers["accept-encoding"]) == (415, "identity")
        assert "'gzip'" in said.body["detail"]

    play(scenario)


def test_a_pointer_leads_to_the_field() -> None:
    """RFC 6901: the whole body has an empty one."""
    for body, pointer in ((b"[]", ""), (b'{"a/b~c": 1}', "/a~1b~0c"), (b'{"op": 1}', "/op")):
        with pytest.raises(Refusal) as found:
            read_json(body, msgspec.json.Decoder(Subscribe))
        assert found.value.errors[0].pointer == pointer


def test_names_with_a_slash_are_found() -> None:
    """What is behind a percent sign is a part of the name."""

    async def scenario(api: ServedApi) -> None:
        await api.log_in()
        commands = administrator(api)
        terms = 3, b"A/B%2F", 1, 100, 10_000, 0, 500, Phase.CONTINUOUS
        api.venue.apply([AddInstrument(*next(commands), *terms)])
        api.venue.statuses()
        path = "/v1/instruments/A%2fB%252F"
        for part in ("", "/book", "/trades"):
            assert (await api.call("GET", path + part)).status == 200, part
        assert (await api.call("GET", "/v1/%69nstruments/%4FAK")).body["symbol"] == "OAK"
        assert (await api.call("GET", "/v1/instruments/A/B%252F")).status == 404

    play(scenario)


def test_too_many_orders_are_refused_and_cancels_still_pass() -> None:
    """A user that has sent too many orders can still cancel them."""

    async def scenario(api: ServedApi) -> None:
        await api.log_in()
        made = (await api.call("POST", "/v1/orders", order("x-0"))).body
        for number in range(1, 30):
            said = await api.call("POST", "/v1/orders", order(f"x-{number}"))
            if said.status == 429:
                break
        assert (said.status, said.body["code"]) == (429, "TOO_MANY_REQUESTS")
        assert int(said.headers["retry-after"]) >= 1
        assert said.headers["ratelimit"].startswith('"orders";r=0')
        assert (await api.call("DELETE", f"/v1/orders/{made['order_id']}")).status == 200

    play(scenario, rates={"orders": 1, "cancels": 10, "reads": 100})


def test_the_description_names_what_there_is() -> None:
    """Every route, and every code has its page."""

    async def scenario(api: ServedApi) -> None:
        document = (await api.call("GET", "/openapi.json")).body
        assert set(document["paths"]["/v1/orders"]) == {"post", "get"}
        asked = document["components"]["schemas"]["OrderEntry"]
        assert asked["required"] == ["symbol", "side", "order_qty"]
        assert not any("default" in of for of in asked["properties"].values())
        assert asked["properties"]["ord_type"]["description"].endswith('The default is `"LIMIT"`.')
        text = json.dumps(document)
        assert "#/components/schemas/OrderEntry" in text
        assert (await api.call("GET", "/problems/BAD_PRICE")).body["text"].startswith("BAD_PRICE")
        assert (await api.call("GET", "/problems/NO")).status == 404

    play(scenario)

"""Tries every route, channel and method with every set of permissions on a shared account.

U2 sends the requests, with the account named and omitted. U1 trades for the same account. The
requests are listed by the servers, so one that `permission_table.py` lacks raises a KeyError.
"""

import asyncio
import hmac
import itertools
import json
import re
from contextlib import closing
from functools import partial
from string import Template
from typing import get_args, get_type_hints
from urllib.parse import urlencode

import pytest
import websockets.asyncio.client as ws
from google.protobuf.json_format import ParseDict

from oms.gateways.api.entry import link_members
from oms.gateways.api.handlers import links
from oms.gateways.api.schema import contract as c
from oms.gateways.api.schema.stream_messages import Subscribe
from oms.gateways.api.stored import past_days
from oms.gateways.dialects.alpaca import market_feed
from oms.gateways.dialects.alpaca.dialect import ALPACA
from oms.gateways.dialects.alpaca.words import order_uuid
from oms.gateways.dialects.binance import feeds
from oms.gateways.dialects.binance.dialect import BINANCE
from oms.gateways.dialects.binance.session import METHODS
from oms.gateways.dialects.binance.trading_methods import TRADING_METHODS, endpoint_of
from oms.gateways.http.endpoint import Endpoint
from oms.grpc import quorate_pb2 as pb
from oms.local.testvenue.control_server import ControlServer
from oms.local.testvenue.controls import Controls
from oms.messages.admin_commands import Grant
from oms.messages.enums import Entitlement
from oms.venue.history.store import FILE, Store
from oms.venue.history.writing.following import follow, open_projector
from tests.support.link_venue import CLUSTER_ID
from tests.unit.gateways import permission_table as table
from tests.unit.gateways.administered_api import RATES
from tests.unit.gateways.dialects.alpaca import test_alpaca
from tests.unit.gateways.dialects.binance import test_binance
from tests.unit.gateways.dialects.binance.test_binance import KEY_ID, USER_ID, give_key
from tests.unit.gateways.dialects.binance.test_binance_stream import connect, until
from tests.unit.gateways.dialects.binance.test_binance_trading_methods import hooks_in
from tests.unit.gateways.grpc import served_grpc
from tests.unit.gateways.readers import A2, as_owner
from tests.unit.gateways.served_api import play, secret_of

RIGHTS = ("ENTER", "CANCEL", "READ", "DROP_COPY")
SETS = [set(one) for size in range(5) for one in itertools.combinations(RIGHTS, size)]
CHANNELS = get_args(get_type_hints(Subscribe)["channel"])
PRIVATE = re.compile(r"private-|\b97\.53")  # These are the IDs and the price of U1's hidden orders.
DENIAL = re.compile(
    "NOT_ENTITLED|FORBIDDEN|NOT_FOUND|UNKNOWN_ID|CANCEL_REJECTED|may not read|lacks the|is required"
)
# These requests check a password, which is slow, so they are sent without one.
WITH_PASSWORD = {"POST /v1/tokens", "POST /v1/me/password", "CreateToken"}
SECRET = secret_of(USER_ID, KEY_ID)


def without_account(value):
    if isinstance(value, dict):
        return {name: without_account(one) for name, one in value.items() if name != "account"}
    return list(map(without_account, value)) if isinstance(value, list) else value


class SharedAccount:
    """Prepares the orders that a request names, and compares its result with the rule."""

    def __init__(self, served):
        self.served, self.venue = served, served.server._service.venue
        self.rights, self.mismatches = set(), []
        self._ids = (f"n{number}" for number in itertools.count())

    async def grant(self, rights):
        self.rights, bits = rights, sum(Entitlement[one] for one in rights)
        as_owner(self.served.venue, (Grant, USER_ID, A2, bits))
        await self.venue.wait_for_seq(self.served.venue.engine.event_seq)
        assert self.venue.names.asker("U2").rights.get(A2, 0) == bits
        give_key(self.served)

    async def enter(self, user, name, **terms):
        entry = c.OrderEntry(**table.BUY | table.ACCOUNT | terms)
        order, _ = await self.venue.order_commands.enter(self.venue.names.asker(user), entry, name)
        return order.order_id

    async def other_order(self):
        return await self.enter("U1", f"private-{next(self._ids)}", price="97.53", is_hidden=True)

    async def other_link(self):
        entry = c.OrderEntry(**table.ENTRY | {"client_order_id": f"private-{next(self._ids)}"})
        request = c.LinkEntry(entry=entry, legs=[c.OrderEntry(**table.LEG | table.ACCOUNT)])
        asker = self.venue.names.asker("U1")
        return (await links.enter(self.venue, asker, link_members.of_link(request)))[0].link_id

    async def cancel_all(self):
        await self.venue.order_commands.cancel_all(
            self.venue.names.asker("U1"), c.MassCancel(account="A2"), 5000
        )

    async def trade(self):
        await self.enter("U1", f"private-{next(self._ids)}", price="100")
        await self.enter("U1", next(self._ids), price="100", side="SELL", account="A1")

    async def _fill_in(self, request):
        text, values = json.dumps(request), {"new": next(self._ids)}
        if "$order" in text or "$uuid" in text:
            values["order"] = await self.other_order()
            values["uuid"] = order_uuid(values["order"], 0)
        if "$link" in text:
            values["link"] = await self.other_link()
        if "$own" in text:
            rights, values["own"] = self.rights, next(self._ids)
            await self.grant({"ENTER"})
            await self.enter("U2", values["own"])
            await self.grant(rights)
        return json.loads(Template(text).substitute(values))

    async def check(self, name, send, rule, fields, target=None):
        """`send` returns whether the request has succeeded, and the response."""
        cases = [(fields, rule(self.rights))]
        if (omitted := without_account(fields)) != fields:
            has_default = name not in table.WITHOUT_DEFAULT
            cases.append((omitted, name in table.FILTERED or (has_default and rule(self.rights))))
        for sent, is_allowed in cases:
            async with asyncio.timeout(60):
                has_succeeded, response = await send(*await self._fill_in([target or name, sent]))
            text = str(response)
            if name in WITH_PASSWORD:
                has_succeeded = "password" in text and "FORBIDDEN" not in text
            is_leak = not table.reads(self.rights) and PRIVATE.search(text)
            if has_succeeded != is_allowed or is_leak or not (is_allowed or DENIAL.search(text)):
                self.mismatches.append(f"{name} {sorted(self.rights)} {text[:300]} for {sent}")

    async def with_every_set(self, check_all):
        await self.served.log_in("U2", "P2")
        for rights in SETS:
            await self.grant(rights)
            await self.other_order()
            await check_all(self)
            await self.cancel_all()
        assert not self.mismatches, "\n".join(self.mismatches)


# ---- REST and its streams


async def send_rest(api, target, fields):
    method, path = target.split()
    if method in {"POST", "PATCH"}:
        answer = await api.call(method, path, fields)
    else:
        answer = await api.call(method, f"{path}?{urlencode(fields)}" if fields else path)
    return answer.status < 300, answer.body


async def send_on_stream(api, channel, fields):
    request = {"op": "console"} if channel == "console" else {"op": "subscribe", "channel": channel}
    async with api.stream() as socket:
        await socket.send(json.dumps(request | fields, separators=(",", ":")))
        async for text in socket:
            if (kind := json.loads(text)["type"]) in {"subscribed", "quotes", "error"}:
                return kind != "error", text
    raise AssertionError("the stream has ended")


def routes_of(server):
    """Yield the name of each route of the API, with its `Route` if it has one."""
    for path in server._router.routes:
        for method, endpoint in getattr(path.endpoint, "does", {}).items():
            if isinstance(endpoint, Endpoint):
                yield f"{method} {path.path}", endpoint._route
            elif path.path.startswith("/v1/"):
                yield f"{method} {path.path}", None


async def check_rest(shared):
    api = shared.served
    routes = {name: route for name, route in routes_of(api.server) if name not in table.DEMO}
    assert routes.keys() == {name for name in table.REST_RULES if "/v1/test/" not in name}
    for name, route in routes.items():
        fields, target = table.REST_FIELDS.get(name, {}), name.format_map(table.PATH_VALUES)
        if "account" in route.parameters.__struct_fields__:
            fields = fields | table.ACCOUNT
        if name.endswith("by-client-order-id"):
            target += "?client_order_id=$own"
        await shared.check(name, partial(send_rest, api), table.REST_RULES[name], fields, target)
    for name in CHANNELS:
        await shared.check(name, partial(send_on_stream, api), *table.CHANNELS[name])
    await shared.check("console", partial(send_on_stream, api), table.anybody, {"show": ["OAK"]})


async def check_controls(shared):
    api, rules = shared.served, table.REST_RULES | table.DEMO
    assert dict(routes_of(api.server)).keys() == rules.keys()
    for name, rule in rules.items():
        fields, target = table.REST_FIELDS.get(name, {}), name.format_map(table.PATH_VALUES)
        if name in table.DEMO:
            await shared.check(name, partial(send_rest, api), rule, fields)
        elif "/v1/test/" in name:
            _, response = await send_rest(api, target, fields)
            assert response["code"] == "FORBIDDEN", (name, shared.rights, response)


def test_every_control_of_a_test_venue_with_every_set_of_permissions(tmp_path):
    async def scenario(api):
        api.venue.allow_administration()
        demo = dict.fromkeys(("demo-audit", "demo-last-kill", "demo-kill"), dict)
        async with ControlServer(Controls(tmp_path, {}), demo=demo).listening(tmp_path / "run"):
            for name in table.DEMO:
                assert (await api.call(*name.split())).status == 401
            await SharedAccount(api).with_every_set(check_controls)

    (tmp_path / "reset.bin").touch()
    play(scenario, rates=RATES, hooks=hooks_in(tmp_path))


# ---- Binance and Alpaca


async def send_binance(api, target, fields):
    answer = await test_binance.ask(api, *target.split(), **fields)
    return answer.status == 200, answer.body


async def send_binance_method(shared, socket, method, fields):
    if method in {*TRADING_METHODS, "session.logon", "userDataStream.subscribe.signature"}:
        fields = fields | {"apiKey": KEY_ID, "timestamp": shared.venue.requests.log_ns() // 10**6}
        text = urlencode(sorted(fields.items())).encode()
        fields["signature"] = hmac.new(SECRET.encode(), text, "sha256").hexdigest()
    await socket.send(json.dumps({"id": "a", "method": method, "params": fields}))
    response = await until(socket, id="a")
    return response["status"] == 200, response


async def subscribe_to_binance(socket, kind, _):
    name = kind.replace("INTERVAL", "1m").replace("WINDOW", "1h")
    params = [name if name.startswith("!") else f"oak@{name}"]
    await socket.send(json.dumps({"id": 1, "method": "SUBSCRIBE", "params": params}))
    response = await until(socket, id=1)
    return "result" in response, response


async def check_binance(shared):
    for name in {**BINANCE.public, **BINANCE.private}:
        await shared.check(name, partial(send_binance, shared.served), *table.BINANCE[name])
    async with connect(shared.served, "ws-api/v3") as socket:
        send = partial(send_binance_method, shared, socket)
        for name in TRADING_METHODS:
            await shared.check(name, send, *table.BINANCE[endpoint_of(name)])
        for name in METHODS:
            await send("userDataStream.unsubscribe", {})
            await send("session.logon", {})
            await shared.check(name, send, table.BINANCE_SESSION[name], {})
    url = f"ws://127.0.0.1:{shared.served.server.port}/binance/stream/stream"
    async with ws.connect(url, additional_headers={"X-MBX-APIKEY": KEY_ID}) as socket:
        send = partial(subscribe_to_binance, socket)
        for name in re.split(r", | and ", feeds._OFFERED):
            await shared.check(name, send, table.BINANCE_STREAMS[name], {})


async def send_alpaca(api, target, fields):
    method, path = target.replace("/v2", "", 1).split()
    if path == "/events/trades":  # The body ends if the period is in the past.
        fields = {"since": "2020-01-01T00:00:00Z", "until": "2020-01-02T00:00:00Z"}
    if method in {"POST", "PATCH"}:
        answer = await test_alpaca.ask(api, method, path, **fields)
    else:
        answer = await test_alpaca.ask(api, method, f"{path}?{urlencode(fields)}")
    return answer.status < 300 and "NOT_ENTITLED" not in str(answer.body), answer.body


async def listen_to_alpaca(api, stream, _):
    async with ws.connect(f"ws://127.0.0.1:{api.server.port}/alpaca/stream") as socket:
        await socket.send(json.dumps({"action": "auth", "key": KEY_ID, "secret": SECRET}))
        await socket.recv()
        await socket.send(json.dumps({"action": "listen", "data": {"streams": [stream]}}))
        response = json.loads(await socket.recv())
    return response["data"].get("streams") == [stream], response


async def subscribe_to_alpaca(socket, channel, _):
    await socket.send(json.dumps({"action": "subscribe", channel: ["OAK"]}))
    async for text in socket:
        for row in json.loads(text):
            if row["T"] in {"subscription", "error"}:
                return row.get(channel) == ["OAK"], row
    raise AssertionError("the stream has ended")


async def check_alpaca(shared):
    for name in {**ALPACA.public, **ALPACA.private}:
        target = name.format_map(table.ALPACA_PATH_VALUES)
        if name.startswith("DELETE /v2/positions"):  # Without bids, the position remains.
            await shared.cancel_all()
        await shared.check(name, partial(send_alpaca, shared.served), *table.ALPACA[name], target)
    await shared.check("trade_updates", partial(listen_to_alpaca, shared.served), table.reads, {})
    async with ws.connect(f"ws://127.0.0.1:{shared.served.server.port}/alpaca/v2/iex") as socket:
        await socket.send(json.dumps({"action": "auth", "key": KEY_ID, "secret": SECRET}))
        send = partial(subscribe_to_alpaca, socket)
        for name in market_feed.CHANNELS:
            await shared.check(name, send, table.ALPACA_CHANNELS[name], {})


@pytest.mark.parametrize("check_all", [check_rest, check_binance, check_alpaca])
def test_every_http_request_with_every_set_of_permissions(check_all, tmp_path, monkeypatch):
    monkeypatch.setattr(past_days, "FRESH_WITHIN_S", 0.0)

    async def scenario(api):
        def entries(from_index):
            yield from enumerate(api.venue.entries[from_index - 1 :], from_index)

        api.venue.allow_administration()
        shared = SharedAccount(api)
        await shared.trade()
        if check_all is check_rest:
            with closing(Store(tmp_path / FILE)) as store:
                projector = open_projector(store, f"{CLUSTER_ID:016x}", entries)
                follow(projector, entries, lambda _: None)
        await shared.with_every_set(check_all)

    if check_all is check_rest:
        monkeypatch.setattr("tests.unit.gateways.served_api.ApiVenue.tables", tmp_path / FILE)
    play(scenario, rates=RATES)


# ---- gRPC

GRPC_METHODS = pb.DESCRIPTOR.services_by_name["Quorate"].methods_by_name


async def send_grpc(served, method, fields):
    request = ParseDict(fields, getattr(pb, GRPC_METHODS[method].input_type.name)())
    try:
        return True, await served.call(method, request)
    except served_grpc.Refused as refused:
        return False, f"{refused.reason} {refused.details}"


async def send_watch(served, channel, fields):
    call = served.watch([pb.Subscribe(channel=channel, **fields)])
    message = await call.read()
    call.cancel()
    return message.HasField("subscribed"), message


async def send_trade(served, kind, fields):
    trading = served.trade(ParseDict({kind: fields}, pb.TradeRequest()))
    await trading.send()
    await trading.stream.done_writing()
    text = "".join([str(message) async for message in trading.stream])
    return "events" in text and not re.search("REJECTED|refused", text), text


async def check_grpc(shared):
    served = shared.served
    for name in sorted(set(GRPC_METHODS) - {"Watch", "Trade"}):
        await shared.check(name, partial(send_grpc, served), *table.GRPC[name])
    for name in CHANNELS:
        await shared.check(name, partial(send_watch, served), *table.CHANNELS[name])
    for name in sorted(set(pb.TradeRequest.DESCRIPTOR.fields_by_name) - {"login"}):
        await shared.check(name, partial(send_trade, served), *table.TRADE[name])


def test_every_grpc_request_with_every_set_of_permissions():
    served_grpc.play(lambda served: SharedAccount(served).with_every_set(check_grpc), rates=RATES)


def test_a_mass_cancel_on_trade_does_not_reveal_whether_an_account_exists():
    async def scenario(served):
        shared = SharedAccount(served)
        await served.log_in("U2", "P2")
        await shared.grant(set())
        responses = set()
        for name in ("A2", "NONE"):
            _, text = await send_trade(served, "cancel_all", {"account": name})
            responses.add(text[text.index("refused") :].replace(name, ""))
        (response,) = responses
        assert "NOT_ENTITLED" in response

        trading = served.trade()
        await trading.send()
        await trading.stream.read()
        await shared.grant({"CANCEL"})  # A grant after the login counts.
        await trading.stream.write(pb.TradeRequest(cancel_all=pb.MassCancel(account="A2")))
        await trading.stream.done_writing()
        assert "MASS_CANCEL_ACCEPTED" in str(await trading.stream.read())

    served_grpc.play(scenario)


# ---- users who may not read


def test_a_bot_that_may_only_enter_finds_its_own_orders():
    async def scenario(api):
        await SharedAccount(api).grant({"ENTER"})
        named = table.OAK | {"origClientOrderId": "mine"}
        for target, fields in 2 * [  # Binance allows the ID of an ended order to be used again.
            ("POST /api/v3/order", table.LIMIT | {"newClientOrderId": "mine"}),
            ("GET /api/v3/order", named),
            ("DELETE /api/v3/order", named),
            ("POST /api/v3/orderList/oto", table.OTO | {"listClientOrderId": "mine-list"}),
            ("DELETE /api/v3/orderList", table.OAK | {"listClientOrderId": "mine-list"}),
            ("GET /api/v3/orderList", {"origClientOrderId": "mine-list"}),
        ]:
            has_succeeded, response = await send_binance(api, target, fields)
            assert has_succeeded, (target, response)
            assert "mine" in str(response)
        _, order = await send_alpaca(api, "POST /v2/orders", table.ALPACA_ORDER)
        _, order = await send_alpaca(api, f"PATCH /v2/orders/{order['id']}", {"qty": "1"})
        _, found = await send_alpaca(api, f"GET /v2/orders/{order['id']}", {})
        assert found["qty"] == "1"

    play(scenario)


@pytest.mark.parametrize(
    ("right", "statuses"), [("ENTER", [404] * 4), ("CANCEL", [403, 403, 200, 409])]
)
def test_changes_and_cancels_do_not_serve_as_queries(right, statuses):
    async def scenario(api):
        shared = SharedAccount(api)
        await api.log_in("U2", "P2")
        await shared.grant({right})
        path = f"/v1/orders/{await shared.other_order()}"
        answers = [
            await api.call("PATCH", path, {"order_qty": "2"}),  # This changes nothing.
            await api.call("PATCH", path, {"price": "98.0001"}),
            await api.call("DELETE", path),
            await api.call("DELETE", path),
        ]
        assert [one.status for one in answers] == statuses
        assert not PRIVATE.search(str(answers))
        assert not any(one.body.get("order") for one in answers)

    play(scenario)


def test_a_key_that_may_only_cancel_cancels_all_orders_without_seeing_them():
    async def scenario(api):
        shared = SharedAccount(api)
        await api.log_in()
        await shared.grant({"CANCEL"})
        for send, target, fields in (
            (send_binance, "DELETE /api/v3/openOrders", table.OAK),
            (send_alpaca, "DELETE /v2/orders", {}),
        ):
            path = f"/v1/orders/{await shared.other_order()}"
            assert await send(api, target, fields) == (True, [])
            assert (await api.call("GET", path)).body["ord_status"] == "CANCELED"

    play(scenario)

"""No request changes the venue after its deadline, and only the log makes an absence final."""

import asyncio
import base64
import json
import sys

import pytest
from cryptography.hazmat.primitives.asymmetric.ed25519 import Ed25519PrivateKey
from websockets.asyncio.client import connect

from oms.admin.instruments import UNSIGNED
from oms.gateways.api.auth.identity import signed_text
from oms.gateways.api.schema.problems import Refusal
from oms.gateways.api.schema.text import write_time
from oms.gateways.http import server
from oms.gateways.http.websocket import BatchingWebSocket
from oms.messages.admin_commands import SetCredential
from oms.messages.enums import CredentialKind
from oms.testvenue.faults.kinds import FaultRequest
from tests.unit.gateways.administered_api import PASSWORD, play_administered
from tests.unit.gateways.dialects.binance import binance_client
from tests.unit.gateways.dialects.binance.test_binance_trading_methods import hooks_in
from tests.unit.gateways.served_api import order, play

S = 1_000_000_000
NAMED = "/v1/orders/by-client-order-id?client_order_id="


def gateway(api):
    return api.server._service.venue


def in_seconds(api, seconds):
    return write_time(gateway(api).requests.log_ns() + seconds * S)


def until(path, deadline):
    return f"{path}{'&' if '?' in path else '?'}deadline={deadline}"


def suspend_before_sending(api, seconds):
    """Let this time pass between the gateway's checks of its next request and the log."""
    requests = gateway(api).requests

    def push(*arguments):
        del requests.push
        api.pass_time(seconds * S)
        requests.push(*arguments)

    requests.push = push


def test_every_change_of_orders_is_rejected_after_its_deadline_and_applied_before_it():
    async def scenario(api):
        await api.log_in()
        first, *_, bracket = [
            (await api.call("POST", "/v1/orders", body)).body
            for body in (order("a"), order("b"), order("c", take_profit="101"))
        ]
        link = {"entry": order("e"), "legs": [order("f", side="SELL", price="101")]}
        for method, path, body in (
            ("POST", "/v1/orders", order("d")),
            ("POST", "/v1/orders", order("g", take_profit="101")),
            ("POST", "/v1/links", link),
            ("PATCH", f"/v1/orders/{first['order_id']}", {"price": "98"}),
            ("PATCH", NAMED + "b", {"price": "98", "client_order_id": "b2"}),
            ("DELETE", f"/v1/orders/{first['order_id']}", None),
            ("DELETE", NAMED + "b2", None),
            ("DELETE", f"/v1/links/{bracket['link_id']}", None),
            ("POST", "/v1/orders/cancel", {"account": "A1"}),
        ):
            before = (await api.call("GET", "/v1/orders?open=true&account=A1")).body
            for deadline, code in (
                (in_seconds(api, -1), "TOO_LATE"),
                ("1970-01-01T00:00:00Z", "TOO_LATE"),
                ("2027-02-30T00:00:00Z", "MALFORMED"),
            ):
                late = await api.call(method, until(path, deadline), body)
                assert late.body.get("code") == code, (method, path, late)
            assert (await api.call("GET", "/v1/orders?open=true&account=A1")).body == before
            assert (await api.call(method, until(path, in_seconds(api, 4)), body)).status < 300
            assert (await api.call("GET", "/v1/orders?open=true&account=A1")).body != before

    play(scenario)


def test_a_route_that_cannot_honor_a_deadline_rejects_it():
    async def scenario(api):
        await api.log_in()
        paths = (await api.call("GET", "/openapi.json")).body["paths"]
        without = {
            path
            for path, methods in paths.items()
            if not path.startswith("/v1/test/")  # This gateway has no test controls.
            for method, operation in methods.items()
            if method != "get" and "deadline" not in [p["name"] for p in operation["parameters"]]
        }
        assert without == {"/v1/tokens", "/v1/tokens/renew"}
        for path in without:
            refused = await api.call("POST", until(path, in_seconds(api, 4)), {})
            assert refused.body["errors"][0]["pointer"] == "/deadline"

    play(scenario)


@pytest.mark.parametrize(("deadline_s", "delay_s"), [(1, 2), (3_600, 6)])
def test_the_log_enforces_the_earlier_of_the_deadline_and_five_seconds(deadline_s, delay_s):
    async def scenario(api):
        await api.log_in()
        path = until("/v1/orders", in_seconds(api, deadline_s))
        assert (await api.call("POST", path, order("a"))).status == 201
        suspend_before_sending(api, delay_s)
        assert (await api.call("POST", path, order("b"))).body["code"] == "TOO_LATE"
        assert (await api.call("POST", path, order("a"))).status == 200
        suspend_before_sending(api, 6)  # A late query is not the order's rejection.
        assert (await api.call("GET", NAMED + "a")).status == 503

    play(scenario)


def test_an_absence_is_final_only_while_the_log_proves_it():
    async def scenario(api):
        await api.log_in()
        deadline, requests = in_seconds(api, 4), gateway(api).requests

        async def look_up(name):
            return (await api.call("GET", until(NAMED + name, deadline))).body

        await api.call("POST", until("/v1/orders", deadline), order("a", time_in_force="IOC"))
        assert (await look_up("b"))["is_final"] is False
        log_ns = requests.log_ns
        requests.log_ns = lambda: log_ns() + 60 * S  # The gateway's clock proves nothing.
        assert (await look_up("b"))["is_final"] is False
        del requests.log_ns
        api.pass_time(5 * S)
        assert (await look_up("b"))["is_final"] is True
        assert "is_final" not in (await api.call("GET", NAMED + "b")).body
        api.new_day()
        assert (await look_up("a"))["client_order_id"] == "a"
        assert (await look_up("b"))["is_final"] is True
        api.pass_time(700 * S)
        forgotten = await look_up("a")
        assert (forgotten["is_final"], "certain_at" in forgotten) == (False, False)

    play(scenario)


def test_a_placed_link_that_cannot_be_described_is_not_reported_as_rejected(monkeypatch):
    async def fail(*_, **__):
        raise Refusal("UNAVAILABLE", "no node responded in time")

    async def scenario(api):
        await api.log_in()
        await api.call("POST", "/v1/orders", order("a"))
        stop = {"symbol": "OAK", "side": "BUY", "order_qty": order("b")["order_qty"], "trail": "2"}
        stop |= {"ord_type": "TRAILING_STOP", "client_order_id": "c", "account": "A1"}
        link = {"legs": [order("b"), stop]}
        with monkeypatch.context() as patch:  # Only a node knows the price of a trailing stop.
            patch.setattr(gateway(api).questions, "ask", fail)
            first = await api.call("POST", "/v1/links", link)
        assert first.body.get("code") == "OUTCOME_UNKNOWN", first
        assert (await api.call("POST", "/v1/links", link)).status == 200

    play(scenario)


def test_an_operation_and_a_change_of_password_honor_their_deadlines():
    async def scenario(world):
        before, path = world.cash(), until("deposit", in_seconds(world.api, 4))
        assert (await world.post("ADA", path, "k1", account="A1", amount="5")).status == 200
        world.api.pass_time(5 * S)
        assert (await world.post("ADA", path, "k1", account="A1", amount="5")).body["is_repeat"]
        late = await world.post("ADA", path, "k2", account="A1", amount="5")
        assert (late.status, late.body["code"], late.body["applied"]) == (422, "TOO_LATE", 0)
        assert world.cash() == before + 5
        past = in_seconds(world.api, -1)
        assert (await world.call("ADA", "GET", until(NAMED + "x", past))).body["is_final"]
        change = {"current_password": PASSWORD, "new_password": "another-one"}
        late = await world.call("SAM", "POST", until("/v1/me/password", past), change)
        assert late.body["code"] == "TOO_LATE"
        assert (await world.call("SAM", "GET", "/v1/accounts")).status == 200

    play_administered(scenario)


def test_a_signed_request_expires_with_its_timestamp():
    async def scenario(world):
        api, key = world.api, Ed25519PrivateKey.generate()
        user_id, public = world.names.user("U1").user_id, key.public_key().public_bytes_raw()
        world.send(SetCredential(*UNSIGNED, user_id, 3, CredentialKind.ED25519, b"", public))
        await world.caught_up()
        await api.log_in()
        api.token = ""
        for delay_s, code in ((0, None), (3, "TOO_LATE")):
            stamp = str(gateway(api).requests.clock_ns() // 1_000_000 - 28_000)
            body = json.dumps(order(f"after-{delay_s}")).encode()
            text = signed_text(gateway(api).venue_id, stamp, "POST", "/v1/orders", body)
            headers = {"quorate-user": "U1", "quorate-timestamp": stamp}
            headers["quorate-signature"] = base64.b64encode(key.sign(text)).decode()
            suspend_before_sending(api, delay_s)
            assert (await api.call("POST", "/v1/orders", body, headers)).body.get("code") == code

    play_administered(scenario)


def test_the_log_enforces_the_window_of_a_binance_request():
    async def scenario(api):
        terms = {"symbol": "OAK", "side": "BUY", "type": "LIMIT", "timeInForce": "GTC"}
        terms |= {"price": "99", "quantity": "1", "recvWindow": 1_000}
        await binance_client.call(api, "POST", "order", **terms)
        suspend_before_sending(api, 2)
        assert (await binance_client.error(api, "POST", "order", **terms))["code"] == -1021
        assert len(await binance_client.call(api, "GET", "openOrders")) == 1

    play(scenario)


def test_a_silent_websocket_is_ended_although_data_is_pending(monkeypatch):
    monkeypatch.setattr(server, "PING_EVERY_S", 0.05)
    monkeypatch.setattr(server, "PONG_WITHIN_S", 0.05)

    async def scenario(api):
        is_lost = asyncio.Event()
        ping, lose = BatchingWebSocket.send_keepalive_ping, BatchingWebSocket.connection_lost

        def ping_behind_data(socket):
            socket.write_now([b"x" * 65_000] * 256)
            ping(socket)

        def note_loss(socket, error):
            lose(socket, error)
            is_lost.set()

        monkeypatch.setattr(BatchingWebSocket, "send_keepalive_ping", ping_behind_data)
        monkeypatch.setattr(BatchingWebSocket, "connection_lost", note_loss)
        await api.log_in()
        client = await api.stream()
        client.transport.pause_reading()
        await asyncio.wait_for(is_lost.wait(), 20)
        client.transport.abort()

    play(scenario)


@pytest.mark.parametrize(("path", "seconds"), [("binance/stream/ws", 60), ("alpaca/stream", 20)])
def test_the_time_for_a_pong_is_that_of_the_service(path, seconds):
    async def scenario(api):
        async with connect(f"ws://127.0.0.1:{api.server.port}/{path}"):
            connections = api.server._state.connections
            (socket,) = (one for one in connections if isinstance(one, BatchingWebSocket))
            socket.send_keepalive_ping()
            assert round(socket.pong_timer.when() - socket.ping_sent_at) == seconds

    play(scenario)


def test_an_injected_stall_outlasts_the_ping_that_it_holds_back(tmp_path):
    async def scenario(api):
        await api.log_in("U2", "P2")
        client = await api.stream()
        await client.send(json.dumps({"op": "subscribe", "channel": "cluster"}))
        await client.recv()
        hooks.use_directory(api.venue.engine.directory())
        stall = FaultRequest("U2", "stall", of="stream", ms=600_000)
        assert not hooks._injector.accept(stall, list(hooks._injector.connections)).why_not
        connections = api.server._state.connections
        (socket,) = (one for one in connections if isinstance(one, BatchingWebSocket))
        socket.send_keepalive_ping()
        socket.keepalive_timeout()
        await api.call("GET", "/v1/clock")
        is_connected = socket in connections
        client.transport.abort()
        assert is_connected

    hooks = hooks_in(tmp_path)
    play(scenario, hooks=hooks)


@pytest.mark.skipif(sys.platform != "linux", reason="only Linux has TCP_USER_TIMEOUT")
def test_a_connection_without_pings_is_ended_when_its_output_is_not_acknowledged(monkeypatch):
    monkeypatch.setattr(server, "UNACKNOWLEDGED_MS", 500)

    async def scenario(api):
        connections = api.server._state.connections
        earlier = set(connections)
        reader, writer = await asyncio.open_connection("127.0.0.1", api.server.port)
        writer.write(b"GET /readyz HTTP/1.1\r\nHost: 127.0.0.1\r\n\r\n")
        await reader.readline()
        writer.transport.pause_reading()
        (connection,) = connections - earlier
        lost, lose = asyncio.get_running_loop().create_future(), connection.connection_lost
        connection.connection_lost = lambda error: (lose(error), lost.set_result(error))
        connection.transport.write(bytes(8_000_000))
        assert isinstance(await asyncio.wait_for(lost, 30), TimeoutError)
        writer.transport.abort()

    play(scenario)


def test_the_rejection_of_one_copy_is_no_verdict_before_the_deadline():
    async def scenario(api):
        await api.log_in()
        deadline = in_seconds(api, 12)
        path, query = until("/v1/orders", deadline), until(NAMED + "a", deadline)
        assert (await api.call("POST", path, order("a", symbol="NONE"))).status == 422
        early = await api.call("GET", query)
        assert (early.status, early.body["is_final"]) == (404, False)
        assert "was rejected" in early.body["detail"]
        api.pass_time(8 * S)
        assert (await api.call("POST", path, order("a"))).status == 201
        assert (await api.call("GET", query)).status == 200

    play(scenario)


def test_a_query_that_the_log_does_not_answer_names_no_time_of_certainty(monkeypatch):
    monkeypatch.setattr("oms.gateways.api.nodes.requests.SURVEY_WITHIN_MS", 1)

    async def scenario(api):
        await api.log_in()
        monkeypatch.setattr(api.venue, "step", lambda: None)
        response = await api.call("GET", until(NAMED + "a", in_seconds(api, -1)))
        assert (response.status, response.body.get("certain_at")) == (503, None)

    play(scenario)

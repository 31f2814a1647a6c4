"""Requests over HTTP when the trading day changes: unanswered ones are repeated on the next day."""

import json
from unittest import mock

import pytest

from oms.bounds import EVENT_BYTES
from oms.gateways.api.repeats import REPEATED_WITHIN_S
from oms.messages import kept_terms
from oms.messages.admin_commands import SetPhase
from oms.messages.commands import Login
from oms.messages.enums import EventKind, Phase
from oms.messages.event_records import echo_of
from tests.unit.gateways.readers import as_owner
from tests.unit.gateways.served_api import ServedApi, order, play

BY_NAME = "/v1/orders/by-client-order-id?client_order_id="
FORGOTTEN_S = 6  # then the log knows no id of the day before


def begin_next_day(api: ServedApi, *, seconds: int = FORGOTTEN_S) -> None:
    """And so much time goes by."""
    api.new_day()
    api.pass_time(seconds * 1_000_000_000)


@pytest.mark.parametrize("time_in_force", ["DAY", "GTC"])
@pytest.mark.parametrize("is_by_name", [True, False])
def test_a_change_of_the_day_before_is_repeated(time_in_force: str, *, is_by_name: bool) -> None:
    """It is answered by the order as it became, also if it is over or called otherwise since."""

    async def scenario(api: ServedApi) -> None:
        await api.log_in()
        made = await api.call("POST", "/v1/orders", order("a", time_in_force=time_in_force))
        path = f"{BY_NAME}a" if is_by_name else f"/v1/orders/{made.body['order_id']}"
        change = {"client_order_id": "b", "price": "98", "order_qty": "9"}
        assert (await api.call("PATCH", path, change)).headers.get("idempotent-replayed") is None
        await api.call("PATCH", path, {"client_order_id": "c", "price": "97"})
        begin_next_day(api)
        again = await api.call("PATCH", path, change)
        assert (again.status, again.headers["idempotent-replayed"]) == (200, "true"), again
        status = "EXPIRED" if time_in_force == "DAY" else "NEW"
        assert (again.body["ord_status"], again.body["price"]) == (status, "97")
        other = await api.call("PATCH", path, change | {"price": "96"})
        if time_in_force == "DAY":
            assert (other.status, other.body["code"]) == (409, "ORDER_NOT_CANCELABLE")
            assert other.body["order"] == again.body
        else:
            assert (other.status, other.body["price"]) == (200, "96")  # the id is free again

    play(scenario)


def test_a_change_leaves_what_another_protocol_has_said_again() -> None:
    """A FIX client's parties stay with its order, whoever changes it."""
    parties = b"453=1\x01448=DESK-7"

    async def scenario(api: ServedApi) -> None:
        await api.log_in()
        with mock.patch.object(kept_terms, "text_of", return_value=parties):  # as FIX enters it
            await api.call("POST", "/v1/orders", order("a", time_in_force="GTC"))
        said = await api.call("PATCH", f"{BY_NAME}a", {"client_order_id": "b", "price": "98"})
        assert (said.status, said.body["price"]) == (200, "98")
        events = api.venue.events
        at = events[::EVENT_BYTES].rindex(EventKind.ORDER_REPLACED) * EVENT_BYTES
        assert echo_of(events, at) == parties

    play(scenario)


def test_an_order_of_the_day_before_is_entered_once() -> None:
    """The same request is a repeat for some minutes; another one has the id for itself."""

    async def scenario(api: ServedApi) -> None:
        await api.log_in()
        sent = [order(name) for name in ("a", "b", "c")]
        first, second, _ = [(await api.call("POST", "/v1/orders", one)).body for one in sent]
        begin_next_day(api)
        again = await api.call("POST", "/v1/orders", sent[0])
        assert (again.status, again.headers["idempotent-replayed"]) == (200, "true")
        assert (again.body["order_id"], again.body["ord_status"]) == (first["order_id"], "EXPIRED")
        other = await api.call("POST", "/v1/orders", sent[1] | {"price": "98"})
        assert (other.status, other.body["ord_status"]) == (201, "NEW")
        assert other.body["order_id"] != second["order_id"]
        assert (await api.call("GET", f"{BY_NAME}b")).body == other.body
        api.pass_time(REPEATED_WITHIN_S * 1_000_000_000)
        late = await api.call("POST", "/v1/orders", sent[2])
        assert (late.status, late.body["ord_status"]) == (201, "NEW")

    play(scenario)


def test_a_gateway_that_starts_on_the_next_day_knows_repeats() -> None:
    """It has heard nothing of the account itself: the nodes tell it of the day before."""

    async def scenario(api: ServedApi) -> None:
        await api.log_in()
        first = (await api.call("POST", "/v1/orders", order("a"))).body
        begin_next_day(api)
        await api.restart()
        await api.log_in()
        again = await api.call("POST", "/v1/orders", order("a"))
        assert (again.status, again.headers.get("idempotent-replayed")) == (200, "true")
        assert again.body["order_id"] == first["order_id"]

    play(scenario)


def test_an_id_of_the_day_before_says_how_its_order_ended() -> None:
    """A look-up, a repeated and a late cancel return it; an id without an order is free."""

    async def scenario(api: ServedApi) -> None:
        await api.log_in()
        for name in ("a", "b"):
            await api.call("POST", "/v1/orders", order(name))
        gone = await api.call("DELETE", f"{BY_NAME}a")
        begin_next_day(api)
        for method in ("GET", "DELETE"):
            assert (await api.call(method, f"{BY_NAME}a")).body == gone.body
        late = await api.call("DELETE", f"{BY_NAME}b")
        assert (late.status, late.body["order"]["ord_status"]) == (409, "EXPIRED")
        for method in ("GET", "DELETE"):
            assert (await api.call(method, f"{BY_NAME}x")).status == 404
        await api.log_in("U2", "P2")  # has ids of its own
        assert (await api.call("GET", f"{BY_NAME}a")).status == 404
        await api.log_in()
        api.pass_time(REPEATED_WITHIN_S * 1_000_000_000)
        await api.log_in()
        assert (await api.call("GET", f"{BY_NAME}a")).status == 404

    play(scenario)


def test_lists_and_streams_go_on_over_the_change_of_the_day() -> None:
    """A cursor and a number of the day before lead to what comes behind them, without a hole."""

    async def scenario(api: ServedApi) -> None:
        await api.log_in()
        made = [
            (await api.call("POST", "/v1/orders", order(name, time_in_force="GTC"))).body
            for name in ("a", "b")
        ]
        page = (await api.call("GET", "/v1/orders?account=A1&limit=1")).body
        async with api.stream() as stream:
            wish = {"op": "subscribe", "channel": "orders", "account": "A1", "after": "1"}
            await stream.send(json.dumps(wish))
            assert json.loads(await stream.recv())["type"] == "subscribed"
            begin_next_day(api)
            third = (await api.call("POST", "/v1/orders", order("c"))).body
            seqs = []
            while True:
                said = json.loads(await stream.recv())
                if said["type"] == "event":
                    seqs.append(int(said["seq"]))
                    if said["order"]["client_order_id"] == "c":
                        break
            assert seqs == list(range(2, 2 + len(seqs)))
        rest = (await api.call("GET", f"/v1/orders?account=A1&cursor={page['next']}")).body
        found = [one["order_id"] for one in rest["orders"]]
        assert found == [made[1]["order_id"], third["order_id"]]
        done = await api.call("POST", "/v1/orders/cancel", {"account": "A1"})
        assert done.body == {"canceled": 3}

    play(scenario)


def test_a_gateway_that_begins_now_tells_what_all_others_tell() -> None:
    """Of orders that are over: today's and the day before's. A list of today has today's alone."""
    paths = ("/v1/orders?account=A1", "/v1/executions?account=A1", "/v1/orders/1", "/v1/orders/4")

    async def trade(api: ServedApi, name: str) -> None:
        api.venue.apply([Login(1, 4713, 1)])
        epoch = api.venue.engine.directory().sessions[0].conn_epoch
        api.venue.apply([SetPhase(1, epoch, 1, 1 << 62, 0, Phase.CONTINUOUS)])
        for side in ("BUY", "SELL"):
            said = await api.call("POST", "/v1/orders", order(f"{name}-{side}", side=side))
            assert said.status == 201, said

    async def scenario(api: ServedApi) -> None:
        await api.log_in()
        for name in ("first", "second", "third"):
            if name != "first":
                begin_next_day(api)
            await trade(api, name)
        told = [await api.call("GET", path) for path in paths]
        assert [one.status for one in told] == [200, 200, 404, 200]
        names = [one["client_order_id"] for one in told[0].body["orders"]]
        assert names == ["second-BUY", "second-SELL", "third-BUY", "third-SELL"]
        date = api.venue.link.events.trading_date
        for kind in ("orders", "executions"):
            path = f"/v1/{kind}?account=A1&trading_date={date}"
            rows = (await api.call("GET", path)).body[kind]
            assert [one["client_order_id"] for one in rows] == names[2:]
            newest = (await api.call("GET", f"{path}&newest_first=true&limit=1")).body
            assert newest[kind] == rows[1:]
            path += f"&newest_first=true&cursor={newest['next']}"
            assert (await api.call("GET", path)).body == {kind: rows[:1], "next": None}
        await api.restart()
        assert [(await api.call("GET", path)).body for path in paths] == [one.body for one in told]

    play(scenario)


def reopen(api: ServedApi) -> None:
    """Begin the next day without letting time pass, as a test suite does."""
    api.new_day()
    as_owner(api.venue, (SetPhase, 0, Phase.CONTINUOUS))


@pytest.mark.parametrize("bracket", [{}, {"take_profit": "120", "stop_loss": "90"}])
def test_an_id_is_free_as_soon_as_the_next_day_begins(bracket) -> None:
    async def scenario(api: ServedApi) -> None:
        await api.log_in()
        first = await api.call("POST", "/v1/orders", order("a", **bracket))
        reopen(api)
        again = await api.call("POST", "/v1/orders", order("a", **bracket))
        assert (again.status, again.body["order_id"]) == (200, first.body["order_id"]), again
        order_ids = {first.body["order_id"]}
        for days in (0, 2, 2):
            for _ in range(days):
                reopen(api)
            other = await api.call("POST", "/v1/orders", order("a", price="98.00", **bracket))
            assert (other.status, other.body["ord_status"]) == (201, "NEW"), other
            order_ids.add(other.body["order_id"])
        assert len(order_ids) == 4

    play(scenario)


def test_a_repeat_of_a_dropped_order_places_no_order_and_names_the_first(monkeypatch) -> None:
    monkeypatch.setattr("oms.gateways.api.orders.order_states.CLOSED_MAX", 2)

    async def scenario(api: ServedApi) -> None:
        await api.log_in()
        requests = [order(name, time_in_force="IOC") for name in "abcd"]
        first, *_ = [await api.call("POST", "/v1/orders", one) for one in requests]
        again = await api.call("POST", "/v1/orders", requests[0])
        assert (again.status, again.body["code"]) == (409, "CLIENT_ORDER_ID_USED")
        assert f"order {first.body['order_id']}," in again.body["detail"]

    play(scenario)

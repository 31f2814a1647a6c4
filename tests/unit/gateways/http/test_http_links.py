"""Linked orders over HTTP: entering, reading and canceling them, and the errors that name a leg."""

import asyncio
import json

import msgspec
import pytest

from oms.bounds import EVENT_BYTES
from oms.gateways.api.stored.past_days import PastDays
from oms.messages.admin_commands import SplitShares
from oms.messages.commands import NewLink, ReplaceOrder
from oms.messages.enums import EventKind, OrdType, Phase, Side
from oms.messages.links import link_policy
from oms.messages.order import Orders, StoredOrder
from oms.messages.words import ORDER_EVENTS
from tests.unit.gateways.api.orders.test_old_orders import pass_days
from tests.unit.gateways.http.test_http_days import begin_next_day
from tests.unit.gateways.http.test_http_instruments import Administrator
from tests.unit.gateways.http.test_http_stream import subscribe, until
from tests.unit.gateways.served_api import ServedApi, order, play

LINKS = "/v1/links"
GENERATED = ["made-tFw3T3qvhN_kYZp1cTWqbRha", "tp", "made-8q0iNkW4aozcdHz5fHzFR5RH"]


def bracket(*, take_profit: dict | None = None, stop_loss: dict | None = None, **every) -> dict:
    """A resting buy of 10 OAK at 99, with a take-profit at 102 and a stop-loss at 97."""
    stop = order("sl", side="SELL", ord_type="STOP", stop_price="97", **every)
    del stop["price"]
    limit = order("tp", side="SELL", price="102", **every)
    legs = [limit | (take_profit or {}), stop | (stop_loss or {})]
    return {"entry": order("in", **every), "legs": legs}


async def enter(api: ServedApi, body: dict) -> str:
    """Enter a link, and return its path."""
    made = await api.call("POST", LINKS, body)
    assert made.status == 201, made
    return f"{LINKS}/{made.body['link_id']}"


async def take(api: ServedApi, side: str, qty: str, price: str) -> None:
    """Another account trades with an order in the book."""
    name = f"other-{api.venue.engine.event_seq}"
    other = order(name, account="A2", side=side, order_qty=qty, price=price)
    assert (await api.call("POST", "/v1/orders", other)).body["ord_status"] == "FILLED"


def summary(link: dict) -> list[str]:
    """The state and the open quantity of each order."""
    return [
        f"{'DORMANT' if one['is_dormant'] else one['reason'] or one['ord_status']} "
        + one["leaves_qty"]
        for one in filter(None, (link["entry"], *link["legs"]))
    ]


async def look(api: ServedApi, path: str) -> list[str]:
    return summary((await api.call("GET", path)).body)


def accepted(api: ServedApi) -> int:
    return api.venue.events[::EVENT_BYTES].count(EventKind.ORDER_ACCEPTED)


def test_the_stream_and_the_link_show_the_life_of_a_bracket() -> None:
    async def scenario(api: ServedApi) -> None:
        await api.log_in()
        async with api.stream() as socket:
            await subscribe(socket)
            path = await enter(api, bracket())
            assert await look(api, path) == ["NEW 10", "DORMANT 10", "DORMANT 10"]
            listed = (await api.call("GET", "/v1/orders?account=A1&open=true")).body["orders"]
            assert [one["link_role"] for one in listed] == ["ENTRY", "LEG", "LEG"]
            assert {one["link_id"] for one in listed} == {listed[0]["order_id"]}
            await take(api, "SELL", "10", "99")
            assert await look(api, path) == ["FILLED 0", "NEW 10", "NEW 10"]
            await take(api, "BUY", "4", "102")
            assert await look(api, path) == ["FILLED 0", "PARTIALLY_FILLED 6", "NEW 6"]
            await take(api, "BUY", "6", "102")
            events = await until(socket, "event", 10)
        of_stop = [
            (one["event"], one["cause"], one["order"]["is_dormant"], one["order"]["leaves_qty"])
            for one in events
            if one["order"]["client_order_id"] == "sl"
        ]
        assert of_stop == [
            ("ACCEPTED", None, True, "10"),
            ("RESTATED", "RELEASED", False, "10"),
            ("CANCELED", "LINKED", False, "6"),
            ("CANCELED", "LINKED", False, "0"),
        ]
        assert (await api.call("GET", path)).body["is_open"] is False
        late = await api.call("DELETE", path)
        assert (late.status, late.body["code"]) == (409, "ORDER_NOT_CANCELABLE")
        assert late.body["order"]["client_order_id"] == "tp"

    play(scenario)


def test_the_response_shows_the_legs_of_an_entry_that_is_filled_at_once() -> None:
    async def scenario(api: ServedApi) -> None:
        await api.log_in()
        await api.call("POST", "/v1/orders", order("ask", account="A2", side="SELL"))
        made = await api.call("POST", LINKS, bracket())
        assert summary(made.body) == ["FILLED 0", "NEW 10", "NEW 10"]

    play(scenario)


@pytest.mark.parametrize("filled", ["0", "4", "10"])
def test_a_cancel_ends_every_order_and_can_be_repeated(filled: str) -> None:
    async def scenario(api: ServedApi) -> None:
        await api.log_in()
        path = await enter(api, bracket())
        if filled != "0":
            await take(api, "SELL", filled, "99")
        gone = await api.call("DELETE", path)
        entry = "FILLED 0" if filled == "10" else "LINKED 0"
        assert (gone.status, summary(gone.body)) == (200, [entry, "LINKED 0", "USER 0"])
        again = await api.call("DELETE", path)
        assert (again.status, again.body) == (200, gone.body)

    play(scenario)


def test_the_options_of_a_link_take_effect() -> None:
    async def scenario(api: ServedApi) -> None:
        await api.log_in()
        pair = {"legs": bracket()["legs"], "reduces": False, "protects": False}
        path = await enter(api, pair)
        await take(api, "BUY", "4", "102")
        link = (await api.call("GET", path)).body
        assert (link["entry"], link["reduces"], link["protects"]) == (None, False, False)
        assert summary(link) == ["PARTIALLY_FILLED 6", "LINKED 0"]
        assert summary((await api.call("DELETE", path)).body) == ["USER 0", "LINKED 0"]

    play(scenario)


def test_a_leg_is_modified_but_cannot_grow() -> None:
    async def scenario(api: ServedApi) -> None:
        await api.log_in()
        path = await enter(api, bracket())
        leg = "/v1/orders/by-client-order-id?client_order_id=sl"
        moved = (await api.call("PATCH", leg, {"stop_price": "98"})).body
        assert (moved["stop_price"], moved["is_dormant"], moved["link_role"]) == ("98", True, "LEG")
        grown = (await api.call("PATCH", leg, {"order_qty": "11"})).body
        assert (grown["reason"], grown["order"]) == ("BAD_LINK", moved)
        assert grown["detail"] == "the open quantity of a linked order cannot be increased"
        assert (await api.call("GET", path)).body["legs"][1] == moved

    play(scenario)


@pytest.mark.parametrize(
    ("side", "prices", "legs"),
    [
        ("BUY", {"take_profit": "102", "stop_loss": "97"}, ["SELL LIMIT 102", "SELL STOP 97"]),
        ("BUY", {"stop_loss": "97"}, ["SELL STOP 97"]),
        ("SELL", {"take_profit": "96", "stop_loss": "103"}, ["BUY LIMIT 96", "BUY STOP 103"]),
        ("SELL", {"take_profit": "96"}, ["BUY LIMIT 96"]),
    ],
)
def test_the_short_form_adds_legs_once(side: str, prices: dict, legs: list[str]) -> None:
    async def scenario(api: ServedApi) -> None:
        await api.log_in()
        body = order("in", side=side, **prices)
        made = await api.call("POST", "/v1/orders", body)
        assert (made.status, made.body["link_role"]) == (201, "ENTRY")
        found = (await api.call("GET", f"{LINKS}/{made.body['link_id']}")).body["legs"]
        shown = [f"{o['side']} {o['ord_type']} {o['price'] or o['stop_price']}" for o in found]
        assert shown == legs
        assert {(one["time_in_force"], one["order_qty"]) for one in found} == {("GTC", "10")}
        await api.restart()
        again = await api.call("POST", "/v1/orders", body)
        assert (again.status, again.body) == (200, made.body)
        for other in (order("in", side=side), body | {"stop_loss": "90"}):
            used = await api.call("POST", "/v1/orders", other)
            assert (used.status, used.body["order"]) == (409, made.body)
        assert accepted(api) == 1 + len(legs)

    play(scenario)


def test_generated_ids_are_the_same_in_every_release() -> None:
    """A request may be repeated at a gateway that has been upgraded in the meantime."""

    async def scenario(api: ServedApi) -> None:
        await api.log_in()
        body = bracket()
        del body["entry"]["client_order_id"], body["legs"][1]["client_order_id"]
        made = (await api.call("POST", LINKS, body)).body
        assert [one["client_order_id"] for one in (made["entry"], *made["legs"])] == GENERATED
        assert (await api.call("POST", LINKS, body)).status == 200

    play(scenario)


@pytest.mark.parametrize("is_committed", [False, True])
def test_a_link_enters_once_across_a_failover_and_a_restart(*, is_committed: bool) -> None:
    """The old leader dies before or after it has committed the link, and publishes nothing."""

    async def scenario(api: ServedApi) -> None:
        await api.log_in()
        await api.call("GET", "/v1/orders?account=A1")
        venue, step = api.venue, api.venue.step

        def fail_over() -> None:
            venue.run()
            if any(isinstance(command, NewLink) for command in venue.pushed):
                venue.step = step
                if is_committed:
                    step(lost=True)
                venue.elect("n2")
            step()

        venue.step = fail_over
        both = await asyncio.gather(*(api.call("POST", LINKS, bracket()) for _ in range(2)))
        assert venue.leader == "n2"
        assert sorted(one.status for one in both) == [200, 201]
        await api.restart()
        again = await api.call("POST", LINKS, bracket())
        assert (again.status, again.headers["idempotent-replayed"]) == (200, "true")
        assert again.body == both[0].body == both[1].body
        assert accepted(api) == 3

    play(scenario)


@pytest.mark.parametrize("time_in_force", ["DAY", "GTC"])
@pytest.mark.parametrize("is_filled", [False, True])
def test_a_link_of_the_day_before_is_repeated(time_in_force: str, *, is_filled: bool) -> None:
    """The log remembers the IDs of all, some or none of its orders."""

    async def scenario(api: ServedApi) -> None:
        await api.log_in()
        body = bracket(time_in_force=time_in_force)
        path = await enter(api, body)
        if is_filled:
            await take(api, "SELL", "10", "99")
        begin_next_day(api)
        await api.restart()
        before = accepted(api)
        again = await api.call("POST", LINKS, body)
        assert (again.status, again.body) == (200, (await api.call("GET", path)).body)
        assert (again.body["is_open"], accepted(api)) == (time_in_force == "GTC", before)

    play(scenario)


def test_an_id_of_the_day_before_is_free_for_another_request() -> None:
    async def scenario(api: ServedApi) -> None:
        await api.log_in()
        await enter(api, bracket())
        await api.call("POST", "/v1/orders", order("short", stop_loss="97"))
        await api.call("POST", "/v1/orders", order("open", price="99.5", stop_loss="97"))
        await take(api, "SELL", "10", "99.5")
        begin_next_day(api)
        Administrator(api).set_phase(Phase.CONTINUOUS)
        await enter(api, bracket(stop_loss={"stop_price": "96"}))
        alone = await api.call("POST", "/v1/orders", order("short"))
        assert (alone.status, alone.body["link_id"]) == (201, None)
        used = await api.call("POST", "/v1/orders", order("open", stop_loss="96"))
        assert (used.status, used.body["errors"][0]["pointer"]) == (409, "/stop_loss")
        assert "belongs to an earlier link" in used.body["detail"]

    play(scenario)


@pytest.mark.parametrize(
    ("body", "code", "pointer", "detail"),
    [
        (bracket(take_profit={"price": "96"}), "BAD_LINK", "/legs/1", "legs[1]: the limit leg's"),
        (bracket(take_profit={"is_hidden": True}), "BAD_LINK", "/legs/0", "cannot be hidden"),
        (bracket(stop_loss={"symbol": "ELM"}), "BAD_LINK", "/legs/1", "same account and symbol"),
        (bracket(stop_loss={"stop_price": "99.5"}), "STOP_REACHED", "/legs/1", "entry price 99.00"),
        (bracket(take_profit={"price": "102.005"}), "BAD_PRICE", "/legs/0/price", "use 102 or"),
        (bracket(take_profit={"price": "1.00001"}), "BAD_PRICE", "/legs/0/price", "legs[0]: "),
        (bracket(symbol="OAC"), "UNKNOWN_INSTRUMENT", "/entry/symbol", "did you mean OAK?"),
        (bracket(stop_loss={"account": "A9"}), "NOT_ENTITLED", "/legs/1", "account 'A9'"),
        (bracket(stop_loss={"price": "9"}), "MALFORMED", "/legs/1/price", "not allowed for a STOP"),
        (bracket(stop_loss={"qty": "9"}), "MALFORMED", "/legs/1/qty", "did you mean order_qty?"),
        (bracket(stop_loss={"side": "sell"}), "MALFORMED", "/legs/1/side", "one of BUY, SELL"),
        (bracket(stop_loss={"stop_loss": "9"}), "MALFORMED", "/legs/1/stop_loss", "not a known"),
        (bracket(client_order_id="a"), "MALFORMED", "/legs/0/client_order_id", "must differ"),
        ({"legs": bracket()["legs"][:1]}, "MALFORMED", "/legs", "must contain two orders"),
        (bracket() | {"legs": []}, "MALFORMED", "/legs", "must not be empty"),
        ({"legs": bracket()["legs"] * 2}, "MALFORMED", "/legs", "at most 2 items"),
        (order("a", stop_loss="99.5"), "STOP_REACHED", "/stop_loss", "stop_loss: the stop price"),
        (order("a", take_profit="102.005"), "BAD_PRICE", "/take_profit", "take_profit: price"),
    ],
)
def test_an_error_names_the_order_and_the_cause(body, code: str, pointer: str, detail: str) -> None:
    """So does the response to a repeated request."""

    async def scenario(api: ServedApi) -> None:
        await api.log_in()
        path = LINKS if "legs" in body else "/v1/orders"
        first, again = [(await api.call("POST", path, body)).body for _ in range(2)]
        for problem in (first, again):
            reason = problem.get("reason", problem["code"])
            assert (reason, problem["errors"][0]["pointer"]) == (code, pointer), problem
        assert detail in first["detail"]
        assert accepted(api) == 0

    play(scenario)


def test_the_other_orders_of_a_rejected_link_are_not_blamed() -> None:
    async def scenario(api: ServedApi) -> None:
        await api.log_in()
        async with api.stream() as socket:
            await subscribe(socket)
            await api.call("POST", LINKS, bracket(take_profit={"is_hidden": True}))
            causes = [one["cause"] for one in await until(socket, "event", 3)]
        assert causes == ["LINK_REFUSED", "BAD_LINK", "LINK_REFUSED"]
        found = (await api.call("GET", "/v1/orders/by-client-order-id?client_order_id=in")).body
        assert found["reason"] == "LINK_REFUSED"
        assert found["detail"].endswith("another order of the link was rejected")

    play(scenario)


def test_a_repeated_key_within_a_leg_is_rejected() -> None:
    async def scenario(api: ServedApi) -> None:
        await api.log_in()
        text = json.dumps(bracket()).replace('"price": "102"', '"price": "102", "price": "103"')
        assert (await api.call("POST", LINKS, text.encode())).body[
            "detail"
        ] == "price appears twice"

    play(scenario)


def test_a_link_is_found_only_by_its_id_and_with_a_permission() -> None:
    async def scenario(api: ServedApi) -> None:
        await api.log_in()
        path = await enter(api, bracket())
        leg = (await api.call("GET", path)).body["legs"][0]
        alone = (await api.call("POST", "/v1/orders", order("alone"))).body
        for wrong in (leg["order_id"], alone["order_id"], "0", "x", "9" * 20):
            for method in ("GET", "DELETE"):
                assert (await api.call(method, f"{LINKS}/{wrong}")).status == 404
        await api.log_in("U2", "P2")
        assert [(await api.call(one, path)).status for one in ("GET", "DELETE")] == [404, 404]

    play(scenario)


def test_a_link_follows_a_bust_and_a_split() -> None:
    async def scenario(api: ServedApi) -> None:
        await api.log_in()
        path = await enter(api, bracket(time_in_force="GTC"))
        await take(api, "SELL", "4", "99")
        await take(api, "SELL", "6", "99")
        fill = (await api.call("GET", "/v1/executions?account=A1")).body["executions"][0]
        administrator = Administrator(api)
        administrator.bust(int(fill["match_id"]))
        assert (await look(api, path))[1:] == ["NEW 6", "NEW 6"]
        administrator.set_phase(Phase.HALTED)
        api.venue.apply([SplitShares(*next(administrator.signs), 1, 2, 1)])
        api.venue.apply([])
        api.venue.run()
        limit, stop = (await api.call("GET", path)).body["legs"]
        assert (limit["price"], stop["stop_price"], stop["leaves_qty"]) == ("51", "48.5", "12")

    play(scenario)


@pytest.mark.parametrize("is_filled", [False, True])
@pytest.mark.parametrize("has_tables", [False, True])
def test_a_gateway_that_starts_days_later_finds_the_link(
    monkeypatch, *, is_filled: bool, has_tables: bool
) -> None:
    """An entry that ended before yesterday is known only to the reporting database."""

    async def scenario(api: ServedApi) -> None:
        await api.log_in()
        path = await enter(api, bracket(time_in_force="GTC"))
        if is_filled:
            await take(api, "SELL", "10", "99")
        expected, stored, events = await look(api, path), Orders({}), api.venue.events
        for at in range(0, len(events), EVENT_BYTES):
            if events[at] in ORDER_EVENTS:
                stored.apply(events, at)

        async def recall(_: PastDays, order_ids: list[int]) -> tuple[int, list[StoredOrder]]:
            found = filter(None, map(stored.by_id.get, order_ids))
            return 0, [StoredOrder(4, 0, state) for state in found if has_tables]

        monkeypatch.setattr(PastDays, "recall_with_progress", recall)
        await pass_days(api, 3, is_forgotten=True)
        assert await look(api, path) == expected[is_filled and not has_tables :]
        assert summary((await api.call("DELETE", path)).body)[-2:] == ["LINKED 0", "USER 0"]

    play(scenario)


def test_a_link_of_ouch_is_found_after_its_orders_got_new_ids() -> None:
    async def scenario(api: ServedApi) -> None:
        await api.log_in()
        client = api.venue.log_in()
        entry = api.venue.order(client, 1)
        leg = msgspec.structs.replace(
            entry, user_ref_num=2, side=Side.SELL, ord_type=OrdType.LIMIT, price=1_020_000
        )
        session, deadline_ns = (entry.session_id, entry.conn_epoch), entry.not_after_ns
        commands = [NewLink(*session, 1, deadline_ns, link_policy(has_entry=True), (entry, leg))]
        commands += [
            ReplaceOrder(
                *session, 1 + old.user_ref_num, deadline_ns, old.policy, old.user_ref_num,
                2 + old.user_ref_num, old.time_in_force, 10, old.price + 100, b"", old.display,
                old.iso,
            )
            for old in (entry, leg)
        ]  # fmt: skip
        api.venue.link.submit(client.window, commands)
        api.venue.step()
        listed = (await api.call("GET", "/v1/orders?account=A1")).body["orders"]
        assert [one["price"] for one in listed] == ["99.01", "102.01"]
        path = f"{LINKS}/{listed[0]['link_id']}"
        link = (await api.call("GET", path)).body
        assert [link["entry"], *link["legs"]] == listed
        assert link["entry"]["order_id"] != link["link_id"]
        assert summary((await api.call("DELETE", path)).body) == ["LINKED 0", "USER 0"]

    play(scenario)

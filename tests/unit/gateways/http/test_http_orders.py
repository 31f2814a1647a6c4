"""Orders over HTTP: one certain answer for each request, whatever is repeated."""

import pytest

from oms.bounds import EVENT_BYTES
from oms.messages.commands import CancelOrder, Login, Meant, Named
from oms.messages.enums import EventKind
from tests.support.link_venue import SESSION
from tests.unit.gateways.served_api import ServedApi, order, play


def test_an_order_is_entered_once_however_often_it_is_sent() -> None:
    """201 at first, then the same order again; another content is refused and shows whose it is."""

    async def scenario(api: ServedApi) -> None:
        await api.log_in()
        first = await api.call("POST", "/v1/orders", order("x-1"))
        assert (first.status, first.body["ord_status"]) == (201, "NEW"), first
        again = await api.call("POST", "/v1/orders", order("x-1"))
        assert (again.status, again.headers["idempotent-replayed"]) == (200, "true")
        assert again.body["order_id"] == first.body["order_id"]
        other = await api.call("POST", "/v1/orders", order("x-1", order_qty="11"))
        assert (other.status, other.body["code"]) == (409, "CLIENT_ORDER_ID_USED")
        assert other.body["order"]["order_id"] == first.body["order_id"]

    play(scenario)


def test_an_answer_shows_the_order_behind_its_trades() -> None:
    """Both sides, exact to the last digit; the executions have the same numbers as by FIX."""

    async def scenario(api: ServedApi) -> None:
        await api.log_in()
        await api.call("POST", "/v1/orders", order("x-1"))
        await api.call("POST", "/v1/orders", order("x-2", price="98.99"))
        await api.log_in("U2", "P2")
        sale = order("y-1", account="A2", side="SELL", price="98.50", order_qty="15")
        said = (await api.call("POST", "/v1/orders", sale)).body
        assert (said["ord_status"], said["cum_qty"], said["leaves_qty"]) == ("FILLED", "15", "0")
        assert said["avg_price"] == "98.9966666667"
        fills = (await api.call("GET", "/v1/executions?account=A2")).body["executions"]
        assert [(one["last_qty"], one["last_price"]) for one in fills] == [
            ("10", "99"), ("5", "98.99"),
        ]  # fmt: skip
        assert fills[0]["exec_id"] == f"{fills[0]['match_id']}-2"
        await api.log_in()
        rest = (await api.call("GET", "/v1/orders?account=A1&open=true")).body["orders"]
        assert [(one["client_order_id"], one["leaves_qty"]) for one in rest] == [("x-2", "5")]

    play(scenario)


def test_a_repeated_change_is_the_same_change() -> None:
    """Also of an order that is called otherwise since then, or is over."""

    async def scenario(api: ServedApi) -> None:
        await api.log_in()
        await api.call("POST", "/v1/orders", order("a"))
        by_name = "/v1/orders/by-client-order-id?client_order_id="
        change = {"client_order_id": "b", "price": "98"}
        first, again = [await api.call("PATCH", f"{by_name}a", change) for _ in range(2)]
        assert (first.status, again.status, again.body) == (200, 200, first.body)
        await api.call("DELETE", f"{by_name}b")
        late = await api.call("PATCH", f"{by_name}a", change)
        assert (late.status, late.body["ord_status"]) == (200, "CANCELED")
        other = await api.call("PATCH", f"{by_name}a", change | {"price": "97"})
        assert (other.status, other.body["code"]) == (409, "CLIENT_ORDER_ID_USED")

        entered = await api.call("POST", "/v1/orders", order("c"))
        by_number = f"/v1/orders/{entered.body['order_id']}"
        change["client_order_id"] = "d"
        first, again = [await api.call("PATCH", by_number, change) for _ in range(2)]
        assert (first.status, again.status, again.body) == (200, 200, first.body)
        other = await api.call("PATCH", by_number, change | {"price": "97"})
        assert (other.status, other.body["code"]) == (409, "CLIENT_ORDER_ID_USED")

    play(scenario)


@pytest.mark.parametrize("change", [{}, {"price": "99"}, {"price": "99.0", "order_qty": "10"}])
def test_a_change_that_changes_nothing_keeps_the_orders_place(change: dict[str, str]) -> None:
    """By its number or by a name: the order still trades before later ones."""

    async def scenario(api: ServedApi) -> None:
        await api.log_in()
        first, _ = [(await api.call("POST", "/v1/orders", order(name))).body for name in "ab"]
        by_name = "/v1/orders/by-client-order-id?client_order_id=a"
        for path in (by_name, f"/v1/orders/{first['order_id']}"):
            said = await api.call("PATCH", path, change)
            assert (said.status, said.body) == (200, first)
        await api.log_in("U2", "P2")
        await api.call("POST", "/v1/orders", order("y", account="A2", side="SELL", order_qty="4"))
        await api.log_in()
        assert (await api.call("GET", by_name)).body["cum_qty"] == "4"
        other = await api.call("PATCH", by_name, change | {"price": "98"})
        assert (other.status, other.body["price"]) == (200, "98")

    play(scenario)


@pytest.mark.parametrize(
    ("terms", "change"),
    [
        ({"post_only": "SLIDE"}, {"price": "98"}),
        ({"min_qty": "1"}, {"order_qty": "9"}),
        ({"is_hidden": True, "post_only": "CANCEL", "note": "kept"}, {"price": "98"}),
        ({"display_qty": "5", "time_in_force": "GTC"}, {"order_qty": "20"}),
        ({"time_in_force": "GTD", "expire_at": "2030-01-02T03:04:05Z"}, {"price": "98"}),
        ({"take_profit": "101"}, {"price": "98"}),
        ({"display_qty": "5"}, {"display_qty": "4"}),
        ({"ord_type": "STOP", "price": None, "stop_price": "110"}, {"stop_price": "111"}),
        ({"ord_type": "PEG_PRIMARY", "price": "99", "peg_offset": "0"}, {"price": "98"}),
        ({"time_in_force": "GTT", "expire_after_ms": 60_000}, {"time_in_force": "GTC"}),
    ],
)
def test_a_change_of_one_thing_is_made(terms: dict[str, object], change: dict[str, str]) -> None:
    """Whatever else the order asks for."""

    async def scenario(api: ServedApi) -> None:
        await api.log_in()
        made = (await api.call("POST", "/v1/orders", order("a", **terms))).body
        said = await api.call("PATCH", f"/v1/orders/{made['order_id']}", change)
        assert said.status == 200, said
        different = {name for name, value in said.body.items() if value != made[name]}
        of_its_entry = {"leaves_qty", "min_qty", "expire_at"}  # it enters anew, or lives on
        assert different - of_its_entry == {*change, "updated_at", "seq"}
        assert {name: said.body[name] for name in change} == change
        assert "time_in_force" in change or said.body["expire_at"] == made["expire_at"]

    play(scenario)


def test_an_order_is_changed_and_canceled_by_number_and_by_name() -> None:
    """What is not named stays; a repeated cancel has the same answer; then it is too late."""

    async def scenario(api: ServedApi) -> None:
        await api.log_in()
        made = (await api.call("POST", "/v1/orders", order("x-1"))).body
        by_id = f"/v1/orders/{made['order_id']}"
        changed = await api.call("PATCH", by_id, {"order_qty": "20"})
        assert (changed.status, changed.body["order_qty"], changed.body["price"]) == (
            200, "20", "99",
        )  # fmt: skip
        assert changed.body["order_id"] == made["order_id"]
        by_name = "/v1/orders/by-client-order-id?client_order_id=x-1"
        changed = await api.call("PATCH", by_name, {"price": "98.5", "client_order_id": "x-2"})
        assert (changed.body["price"], changed.body["client_order_id"]) == ("98.5", "x-2")
        by_name = "/v1/orders/by-client-order-id?client_order_id=x-2"
        assert (await api.call("GET", by_name)).body == (await api.call("GET", by_id)).body
        for _ in range(2):
            gone = await api.call("DELETE", by_id)
            assert (gone.status, gone.body["ord_status"]) == (200, "CANCELED")
        assert (await api.call("DELETE", by_name)).status == 200
        late = await api.call("PATCH", by_id, {"order_qty": "30"})
        assert (late.status, late.body["code"]) == (409, "ORDER_NOT_CANCELABLE")
        assert late.body["order"]["ord_status"] == "CANCELED"

    play(scenario)


def test_a_changed_order_keeps_the_rest_of_its_time() -> None:
    """Counted from its entry, whatever has traded since then."""

    async def scenario(api: ServedApi) -> None:
        await api.log_in()
        sent = order("x-1", time_in_force="GTT", expire_after_ms=60_000)
        path = f"/v1/orders/{(await api.call('POST', '/v1/orders', sent)).body['order_id']}"
        api.pass_time(30_000_000_000)
        await api.log_in("U2", "P2")
        await api.call("POST", "/v1/orders", order("y", account="A2", side="SELL", order_qty="1"))
        await api.log_in()
        assert (await api.call("PATCH", path, {"price": "98"})).body["cum_qty"] == "1"
        api.pass_time(31_000_000_000)
        await api.call("POST", "/v1/orders", order("x-2"))  # an entry of the log
        assert (await api.call("GET", path)).body["ord_status"] == "EXPIRED"

    play(scenario)


def test_an_order_keeps_its_id_when_its_cancel_has_one() -> None:
    """As cancels by FIX have."""

    async def scenario(api: ServedApi) -> None:
        await api.log_in()
        made = (await api.call("POST", "/v1/orders", order("x-1"))).body
        cancel = CancelOrder(0, 0, 0, 0, policy=0, user_ref_num=0, order_qty=0)
        named = Named(SESSION, 1, 1, 1 << 62, cancel, b"c-1", meant=Meant(b"x-1"))
        api.venue.apply([Login(SESSION, 1, 1), named])
        gone = (await api.call("GET", f"/v1/orders/{made['order_id']}")).body
        assert (gone["ord_status"], gone["client_order_id"]) == ("CANCELED", "x-1")

    play(scenario)


def test_too_late_to_cancel_says_how_the_order_ended() -> None:
    """It has traded."""

    async def scenario(api: ServedApi) -> None:
        await api.log_in()
        made = (await api.call("POST", "/v1/orders", order("x-1"))).body
        await api.log_in("U2", "P2")
        await api.call("POST", "/v1/orders", order("y-1", account="A2", side="SELL"))
        await api.log_in()
        late = await api.call("DELETE", f"/v1/orders/{made['order_id']}")
        assert (late.status, late.body["code"]) == (409, "ORDER_NOT_CANCELABLE")
        assert late.body["order"]["ord_status"] == "FILLED"

    play(scenario)


def test_a_name_that_nobody_used_is_not_found_and_from_when_on_that_is_final() -> None:
    """The log is asked, not this gateway's memory."""

    async def scenario(api: ServedApi) -> None:
        await api.log_in()
        path = "/v1/orders/by-client-order-id?client_order_id=x-9"
        said = await api.call("GET", path)
        assert (said.status, said.body["code"]) == (404, "NOT_FOUND")
        assert said.body["certain_at"].endswith("Z")
        refused = await api.call("POST", "/v1/orders", order("x-9", order_qty="2000000000"))
        assert (refused.status, refused.body["code"]) == (422, "QUANTITY_ABOVE_MAX"), refused
        assert refused.body["detail"].endswith(f", limit {int(refused.body['limit']):,}")
        assert int(refused.body["needed"]) > int(refused.body["limit"])
        assert (refused.body["reason"], "had" in refused.body) == ("QUANTITY_ABOVE_MAX", False)
        assert (await api.call("GET", path)).body["code"] == "QUANTITY_ABOVE_MAX"

    play(scenario)


def test_the_next_prices_are_named_and_the_name_stays_free() -> None:
    """What the log would refuse for certain does not go there."""

    async def scenario(api: ServedApi) -> None:
        await api.log_in()
        off = await api.call("POST", "/v1/orders", order("x-1", price="98.999"))
        assert (off.status, off.body["code"]) == (422, "BAD_PRICE")
        assert "tick size 0.01; use 98.99 or 99" in off.body["errors"][0]["detail"]
        made = await api.call("POST", "/v1/orders", order("x-1"))
        assert made.status == 201
        off = await api.call("PATCH", f"/v1/orders/{made.body['order_id']}", {"price": "98.999"})
        assert (off.status, off.body["code"]) == (422, "BAD_PRICE")
        assert off.body["order"]["price"] == "99"

    play(scenario)


def test_a_mass_cancel_is_answered_when_it_is_done() -> None:
    """Of what fits, whoever entered it."""

    async def scenario(api: ServedApi) -> None:
        await api.log_in()
        for number in range(3):
            await api.call("POST", "/v1/orders", order(f"x-{number}"))
        await api.call("POST", "/v1/orders", order("x-elm", symbol="ELM", price="49"))
        said = await api.call("POST", "/v1/orders/cancel", {"account": "A1", "symbol": "OAK"})
        assert (said.status, said.body) == (200, {"canceled": 3})
        said = await api.call("POST", "/v1/orders/cancel", {"account": "A1", "side": "SELL"})
        assert said.body == {"canceled": 0}
        said = await api.call("POST", "/v1/orders/cancel", {"account": "A1"})
        assert said.body == {"canceled": 1}

    play(scenario)


def test_every_order_is_on_one_page() -> None:
    """By the log's order: what shares a timestamp comes once, too."""

    async def scenario(api: ServedApi) -> None:
        await api.log_in()
        made = [
            (await api.call("POST", "/v1/orders", order(f"x-{number}"))).body["order_id"]
            for number in range(11)
        ]
        found: list[str] = []
        cursor = ""
        while cursor is not None:
            path = f"/v1/orders?account=A1&limit=3&cursor={cursor or 0}"
            page = (await api.call("GET", path)).body
            found += [one["order_id"] for one in page["orders"]]
            cursor = page["next"]
        assert found == made

    play(scenario)


@pytest.mark.parametrize(
    ("changes", "status"),
    [
        ({"ord_type": "MARKET", "price": None, "time_in_force": "IOC"}, "CANCELED"),
        ({"time_in_force": "FOK"}, "CANCELED"),
        ({"time_in_force": "GTC"}, "NEW"),
        ({"time_in_force": "GTT", "expire_after_ms": 60_000}, "NEW"),
        ({"display_qty": "5"}, "NEW"),
        ({"is_hidden": True}, "NEW"),
        ({"post_only": "CANCEL"}, "NEW"),
        ({"ord_type": "STOP", "price": None, "stop_price": "101"}, "NEW"),
        ({"ord_type": "STOP_LIMIT", "price": "102", "stop_price": "101"}, "NEW"),
        ({"ord_type": "TRAILING_STOP", "price": None, "trail": "2"}, "NEW"),
        ({"ord_type": "PEG_PRIMARY", "is_hidden": True}, "NEW"),
    ],
    ids=lambda value: value if isinstance(value, str) else "-".join(map(str, value.values())),
)
def test_everything_that_the_engine_offers(changes: dict[str, object], status: str) -> None:
    """Every type, time and instruction; what a change does not name is kept."""

    async def scenario(api: ServedApi) -> None:
        await api.log_in()
        await api.call("POST", "/v1/orders", order("x-0", order_qty="1"))  # pegs follow it
        said = await api.call("POST", "/v1/orders", order("x-1", **changes))
        assert (said.status, said.body.get("ord_status")) == (201, status), said
        if status == "NEW":
            path = f"/v1/orders/{said.body['order_id']}"
            changed = await api.call("PATCH", path, {"order_qty": "8"})
            assert changed.status == 200, changed
            same = {"ord_type", "price", "stop_price", "client_order_id"}
            assert {key: changed.body[key] for key in same} == {key: said.body[key] for key in same}

    play(scenario)


def test_a_late_query_of_the_gateway_is_not_reported_as_the_orders_outcome(monkeypatch) -> None:
    """TOO_LATE is final, but an earlier attempt with the same ID may have entered the order."""

    async def scenario(api: ServedApi) -> None:
        await api.log_in()
        with monkeypatch.context() as patch:
            patch.setattr("oms.gateways.api.nodes.requests.SURVEY_WITHIN_MS", -500)
            first = await api.call("POST", "/v1/orders", order("x-1"))
        assert (first.status, first.body["code"]) == (503, "UNAVAILABLE")
        assert (await api.call("POST", "/v1/orders", order("x-1"))).status == 201

    play(scenario)


def test_the_filter_open_selects_open_or_closed_orders() -> None:
    async def scenario(served: ServedApi) -> None:
        await served.log_in()
        await served.call("POST", "/v1/orders", order("rests"))
        await served.call("POST", "/v1/orders", order("ends", time_in_force="IOC"))
        for query, expected in (
            ("", ["rests", "ends"]), ("&open=true", ["rests"]), ("&open=false", ["ends"]),
        ):  # fmt: skip
            listed = (await served.call("GET", f"/v1/orders?account=A1{query}")).body["orders"]
            assert [one["client_order_id"] for one in listed] == expected

    play(scenario)


@pytest.mark.parametrize(
    ("changes", "code", "detail"),
    [
        ({"order_qty": "1.5"}, "BAD_QUANTITY", "order_qty 1.5 must be a whole number"),
        ({"order_qty": "2147483648"}, "BAD_QUANTITY", "the maximum of 2147483647"),
        ({"min_qty": "0.5"}, "BAD_QUANTITY", "min_qty 0.5 must be a whole number"),
        ({"price": "99.00001"}, "BAD_PRICE", "price 99.00001 has more than 4 decimal places"),
        (
            {"order_qty": "1.5", "symbol": "OAC"},
            "UNKNOWN_INSTRUMENT",
            "symbol 'OAC' is not listed; did you mean OAK?",
        ),
    ],
)
def test_an_amount_that_the_log_cannot_hold_is_not_logged_as_zero(changes, code, detail) -> None:
    async def scenario(api: ServedApi) -> None:
        await api.log_in()
        rejected = await api.call("POST", "/v1/orders", order("x-1", **changes))
        assert (rejected.status, rejected.body["code"]) == (422, code)
        assert detail in rejected.body["detail"]
        assert EventKind.ORDER_REJECTED not in api.venue.events[::EVENT_BYTES]
        assert (await api.call("POST", "/v1/orders", order("x-1"))).status == 201

    play(scenario)

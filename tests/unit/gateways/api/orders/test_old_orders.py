"""Orders that live for days are seen and changed on every one of them, whoever has entered them.

A node tells a gateway of two days: what it has to know of older orders comes in other ways.
"""

import msgspec
import pytest

from oms.bounds import EVENT_BYTES
from oms.gateways.api.stored.past_days import PastDays
from oms.messages import kept_terms
from oms.messages.admin_commands import SetPhase, SplitShares
from oms.messages.commands import Login, Named, NewOrder
from oms.messages.enums import EventKind, Phase, Protocol, SelfTrade, TimeInForce
from oms.messages.event_records import unpack_event, unpack_terms
from oms.messages.order import Orders, OrderState, StoredOrder
from oms.messages.terms import NO_TERMS
from tests.support.older_rules import begin_with_rules
from tests.unit.gateways.served_api import ServedApi, order, play

BY_NAME = "/v1/orders/by-client-order-id?client_order_id="
DAY_MS = 86_400_000
NS = 1_000_000_000
GTD_NS = 1_798_675_200 * NS  # 2026-12-31
HIDDEN = ord("N")
PARTIES = b"453=1\x01448=DESK-7"
DAYS = pytest.mark.parametrize(("days", "is_forgotten"), [(0, False), (1, False), (2, True)])


async def pass_days(api: ServedApi, days: int, *, is_forgotten: bool) -> None:
    """Then the gateway starts anew; `is_forgotten`: no node tells it of the order's events."""
    for _ in range(days):
        api.new_day()
        epoch = api.venue.engine.directory().sessions[0].conn_epoch
        api.venue.apply([SetPhase(1, epoch, 3, 1 << 62, 0, Phase.CONTINUOUS)])
        api.pass_time(6 * NS)
    await api.restart(is_past_kept=not is_forgotten)
    await api.log_in()


def enter_elsewhere(api: ServedApi, protocol: Protocol, **echo: bytes) -> None:
    """An order of user U1 that is good till canceled, by OUCH or as `F` by FIX."""
    sessions = api.venue.engine.directory().sessions
    session_id = next(
        one.session_id for one in sessions if (one.user_id, one.protocol) == (2, protocol)
    )
    client = api.venue.log_in(session_id)
    request = msgspec.structs.replace(
        api.venue.order(client, 1), time_in_force=int(TimeInForce.GTC),
        self_trade=int(SelfTrade.CANCEL_BOTH), display=HIDDEN,
    )  # fmt: skip
    command: NewOrder | Named = request
    if protocol == Protocol.FIX:
        signed = (request.session_id, request.conn_epoch, request.client_seq, request.not_after_ns)
        asked = msgspec.structs.replace(
            request, session_id=0, conn_epoch=0, client_seq=0, not_after_ns=0, user_ref_num=0
        )
        echo = echo or {"echo": kept_terms.text_of(asked, "F")}
        command = Named(*signed, asked, b"F", **echo)
    assert client.window is not None
    api.venue.link.submit(client.window, [command])
    api.venue.step()


def replaced(api: ServedApi) -> list[tuple[int, int, int]]:
    """The terms that each change has kept: visibility, self-trade, expiry."""
    events = api.venue.events
    found = []
    for at in range(0, len(events), EVENT_BYTES):
        if events[at] == EventKind.ORDER_REPLACED:
            terms = unpack_terms(events, at - EVENT_BYTES)
            found.append((unpack_event(events, at).display, terms.self_trade, terms.expire_ns))
    return found


@DAYS
@pytest.mark.parametrize("is_changed_before", [False, True])
def test_what_a_change_does_not_name_stays_on_any_day(
    days: int, *, is_forgotten: bool, is_changed_before: bool
) -> None:
    """Of an order that came by HTTP, whatever it lives for."""
    lives = (
        {"time_in_force": "GTC"},
        {"time_in_force": "GTD", "expire_at": "2026-12-31T00:00:00Z"},
        {"time_in_force": "GTT", "expire_after_ms": DAY_MS},
    )

    async def scenario(api: ServedApi) -> None:
        await api.log_in()
        began_ns = api.venue.clock.wall_ns()
        for number, life in enumerate(lives):
            terms = life | {"is_hidden": True, "self_trade": "CANCEL_BOTH"}
            await api.call("POST", "/v1/orders", order(f"{number}", **terms))
            if is_changed_before:
                change = {"client_order_id": f"{number}b", "price": "98"}
                assert (await api.call("PATCH", f"{BY_NAME}{number}", change)).status == 200
        passed_ns = api.venue.clock.wall_ns() - began_ns
        await pass_days(api, days, is_forgotten=is_forgotten)
        first = len(replaced(api))
        for number in range(len(lives)):
            name = f"{number}b" if is_changed_before else f"{number}"
            for price in ("97", "96"):
                said = await api.call("PATCH", f"{BY_NAME}{name}", {"price": price})
                assert (said.status, said.body["price"]) == (200, price), said
        seen, modes, ends = zip(*replaced(api)[first:], strict=True)
        assert set(seen) == {HIDDEN}
        assert set(modes) == {SelfTrade.CANCEL_BOTH}
        assert ends[:4] == (0, 0, GTD_NS, GTD_NS)
        assert ends[4] == ends[5]
        assert 0 <= ends[4] - began_ns - DAY_MS * 1_000_000 <= passed_ns + NS

    play(scenario)


def test_a_converted_row_does_not_erase_what_the_log_repeats(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    """The reporting database of 0.13.0 has no attributes, and does not mark named orders."""
    attributes = (
        {"time_in_force": "GTC", "display_qty": "2"},
        {"time_in_force": "GTC", "ord_type": "STOP", "price": None, "stop_price": "101"},
        {"time_in_force": "GTT", "expire_after_ms": DAY_MS, "is_hidden": True},
    )
    rows: list[StoredOrder] = []

    async def recall(_self: PastDays, order_ids: list[int]) -> tuple[int, list[StoredOrder]]:
        return 0, [row for row in rows if row.order.order_id in order_ids]

    async def scenario(api: ServedApi) -> None:
        await api.log_in()
        entered = [
            (await api.call("POST", "/v1/orders", order(f"{number}", **more))).body
            for number, more in enumerate(attributes)
        ]
        states, events = Orders({}), api.venue.events
        rows.extend(
            as_converted(states.apply(events, at).order)
            for at in range(0, len(events), EVENT_BYTES)
            if events[at] == EventKind.ORDER_ACCEPTED
        )
        await pass_days(api, 2, is_forgotten=True)
        for before in entered:
            path = f"/v1/orders/{before['order_id']}"
            assert (await api.call("GET", path)).body == before
            assert (await api.call("PATCH", path, {"order_qty": "9"})).status == 200

    monkeypatch.setattr(PastDays, "recall_with_progress", recall)
    play(scenario)


def as_converted(state: OrderState) -> StoredOrder:
    lacking = {"terms": NO_TERMS, "has_terms": False, "is_named": False, "is_hidden": False}
    return StoredOrder(4, 0, msgspec.structs.replace(state, **lacking))


def test_a_split_leaves_the_expiry_of_a_gtt_order() -> None:
    async def scenario(api: ServedApi) -> None:
        await api.log_in()
        entry = order("t", time_in_force="GTT", expire_after_ms=DAY_MS)
        before = (await api.call("POST", "/v1/orders", entry)).body
        api.venue.apply([Login(1, 4713, 1)])
        epoch = api.venue.engine.directory().sessions[0].conn_epoch
        halt = SetPhase(1, epoch, 1, 1 << 62, 0, Phase.HALTED)
        api.venue.apply([halt, SplitShares(1, epoch, 2, 1 << 62, 1, 2, 1)])
        after = (await api.call("GET", f"{BY_NAME}t")).body
        assert (after["order_qty"], after["expire_at"]) == ("20", before["expire_at"])

    play(scenario)


@DAYS
def test_an_order_by_fix_is_changed_on_any_day(days: int, *, is_forgotten: bool) -> None:
    """Likewise: its gateway has the log say the same."""

    async def scenario(api: ServedApi) -> None:
        await api.log_in()
        enter_elsewhere(api, Protocol.FIX)
        await pass_days(api, days, is_forgotten=is_forgotten)
        for price in ("97", "96"):
            said = await api.call("PATCH", f"{BY_NAME}F", {"price": price})
            assert (said.status, said.body["price"]) == (200, price), said
        assert replaced(api) == [(HIDDEN, SelfTrade.CANCEL_BOTH, 0)] * 2

    play(scenario)


@DAYS
def test_who_cannot_change_an_order_is_told_what_to_do(days: int, *, is_forgotten: bool) -> None:
    """OUCH's clients number their orders: the answer names the way, and the order stands as before.
    A FIX order's parties are no hindrance.
    """

    async def scenario(api: ServedApi) -> None:
        await api.log_in()
        for protocol in (Protocol.OUCH, Protocol.FIX):
            enter_elsewhere(api, protocol, echo=PARTIES)
        await pass_days(api, days, is_forgotten=is_forgotten)
        found = (await api.call("GET", "/v1/orders?account=A1")).body["orders"]
        for protocol, before in zip(("OUCH", "FIX"), found, strict=True):
            path = f"/v1/orders/{before['order_id']}"
            said = await api.call("PATCH", path, {"price": "97"})
            if protocol == "FIX":
                assert (said.status, said.body["price"]) == (200, "97")
                continue
            assert (said.status, said.body["code"]) == (422, "NOT_OFFERED")
            assert f"replace it over {protocol}, or cancel it and enter" in said.body["detail"]
            assert said.body["order"] == before
            gone = await api.call("DELETE", path)
            assert (gone.status, gone.body["ord_status"]) == (200, "CANCELED")

    play(scenario)


@DAYS
def test_a_trailing_stop_says_where_it_stands(days: int, *, is_forgotten: bool) -> None:
    """In every kind of answer, although it moves with the market without an event."""
    trailing = {"price": None, "trail": "3", "side": "SELL", "time_in_force": "GTC"}
    kinds = {
        "t": {"ord_type": "TRAILING_STOP"},
        "l": {"ord_type": "TRAILING_STOP_LIMIT", "price": "95", "stop_price": "97"},
    }

    async def scenario(api: ServedApi) -> None:
        await api.log_in()
        made = {
            name: (await api.call("POST", "/v1/orders", order(name, **trailing | terms))).body
            for name, terms in kinds.items()
        }
        assert [one["stop_price"] for one in made.values()] == ["97", "97"]
        await pass_days(api, days, is_forgotten=is_forgotten)
        paths = [f"/v1/orders/{one['order_id']}" for one in made.values()]
        for price, stop_price in (("101", "98"), ("103", "100"), ("102", "100")):
            for side in ("SELL", "BUY"):
                trade = order(f"{side}{price}", side=side, price=price)
                assert (await api.call("POST", "/v1/orders", trade)).status == 201
            seen = [(await api.call("GET", path)).body for path in (*paths, f"{BY_NAME}t")]
            seen += (await api.call("GET", "/v1/orders?account=A1&open=true")).body["orders"]
            assert [one["stop_price"] for one in seen] == [stop_price] * 5
        for path in paths:
            changed = await api.call("PATCH", path, {"order_qty": "9"})
            assert (changed.status, changed.body["stop_price"]) == (200, "100")

    play(scenario)


@pytest.mark.parametrize("rule_version", [6, 9])
def test_a_late_gateway_shows_the_moved_limit_and_the_exact_expiry(
    monkeypatch: pytest.MonkeyPatch, rule_version: int
) -> None:
    """It has neither the orders' events nor a reporting database."""
    begin_with_rules(monkeypatch, rule_version)

    async def scenario(api: ServedApi) -> None:
        async def trade(price: str) -> None:
            for side in ("SELL", "BUY"):
                await api.call("POST", "/v1/orders", order(side + price, side=side, price=price))

        await api.log_in()
        await trade("100")
        terms = {"ord_type": "TRAILING_STOP_LIMIT", "trail": "2", "stop_price": "98", "price": "97"}
        life = {"time_in_force": "GTT", "expire_after_ms": DAY_MS}
        made = await api.call("POST", "/v1/orders", order("t", side="SELL", **terms, **life))
        await trade("103")
        client = api.venue.log_in()
        of_ouch = msgspec.structs.replace(
            api.venue.order(client, 1), time_in_force=int(TimeInForce.GTD), expire_ns=GTD_NS
        )
        api.venue.link.submit(client.window, [of_ouch])
        api.venue.step()
        api.venue.raise_rules()
        await pass_days(api, 2, is_forgotten=True)
        trailing, other = (await api.call("GET", "/v1/orders?account=A1&open=true")).body["orders"]
        assert (trailing["stop_price"], trailing["price"]) == ("101", "100")
        assert trailing["expire_at"] == made.body["expire_at"]
        assert other["expire_at"] == "2026-12-31T00:00:00.000000000Z"
        changed = (await api.call("PATCH", f"{BY_NAME}t", {"order_qty": "9"})).body
        assert (changed["stop_price"], changed["price"]) == ("101", "100")

    play(scenario)

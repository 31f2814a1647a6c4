"""A gateway that has not received an order's events catches up before it denies that order."""

import pytest
from msgspec.structs import replace

from oms.gateways.api.queries import unseen_orders
from oms.messages.commands import NewLink
from oms.messages.enums import EventKind, OrdType
from oms.messages.event_records import unpack_events
from tests.unit.gateways.served_api import order, play


async def enter_unseen(api, monkeypatch, *, is_link):
    """Enter an order elsewhere. Neither its events nor a node's status reach the gateway."""
    await api.log_in()
    for account in ("A1", "A2"):  # Loading an account would make the gateway catch up too.
        assert (await api.call("POST", "/v1/orders", order(account, account=account))).status == 201
    command = api.venue.order(api.venue.log_in(), 1)
    if is_link:
        stop = replace(
            command, user_ref_num=2, ord_type=OrdType.STOP, price=0, stop_price=1_020_000
        )
        signature = command.session_id, command.conn_epoch, command.client_seq, command.not_after_ns
        command = NewLink(*signature, 0, (command, stop))
    monkeypatch.setattr(api.venue, "statuses", lambda: None)
    events = unpack_events(api.venue.apply([command], lost=True))
    return next(one.order_id for one in events if one.kind == EventKind.ORDER_ACCEPTED)


@pytest.mark.parametrize("method", ["GET", "DELETE"])
@pytest.mark.parametrize("kind", ["order", "link"])
def test_an_order_of_another_gateway_is_found(method, kind, monkeypatch):
    async def scenario(api):
        number = await enter_unseen(api, monkeypatch, is_link=kind == "link")
        response = await api.call(method, f"/v1/{kind}s/{number}")
        assert (response.status, response.body.get(f"{kind}_id")) == (200, str(number))
        assert (await api.call(method, f"/v1/{kind}s/{number + 100}")).status == 404

    play(scenario)


def test_a_gateway_that_cannot_catch_up_does_not_deny_the_order(monkeypatch):
    monkeypatch.setattr(unseen_orders, "ENTER_WITHIN_MS", 1)

    async def scenario(api):
        number = await enter_unseen(api, monkeypatch, is_link=False)
        api.venue.leader = None
        response = await api.call("DELETE", f"/v1/orders/{number}")
        assert (response.status, response.body["code"]) == (503, "UNAVAILABLE")
        # The gateway has seen a later order than this one, so it needs no leader.
        assert (await api.call("DELETE", "/v1/orders/0")).status == 404

    play(scenario)

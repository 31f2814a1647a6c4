"""Users who may only read, or who have a role and no account, can log in and cannot trade."""

import pytest
from cryptography.hazmat.primitives.asymmetric.ed25519 import Ed25519PrivateKey

from oms.gateways.api.queries import order_queries
from oms.messages import admin_commands as ac
from oms.messages.enums import CredentialKind, Protocol
from oms.venue.link.directory import NOBODY, DirectoryIndex
from tests.unit.gateways import credentials
from tests.unit.gateways.api.orders.test_old_orders import pass_days
from tests.unit.gateways.http.test_http_stream import subscribe, until
from tests.unit.gateways.http.test_http_who import signed
from tests.unit.gateways.readers import PASSWORD, add_users, as_owner
from tests.unit.gateways.served_api import ServedApi, order, play, secret_of

READABLE = {
    "BOSS": ["A1", "A2", "B1"],
    "AUDIT": ["A1", "A2", "B1"],
    "RISKN": ["A1", "A2"],
    "VIEWER": ["A1"],
}


@pytest.mark.parametrize("user", READABLE)
def test_a_reader_sees_accounts_and_orders_and_cannot_trade(user: str) -> None:
    async def scenario(api: ServedApi) -> None:
        add_users(api.venue)
        await api.log_in()
        entered = (await api.call("POST", "/v1/orders", order("one"))).body
        path = f"/v1/orders/{entered['order_id']}"
        await api.restart()
        await api.log_in(user, PASSWORD)
        listed = (await api.call("GET", "/v1/accounts")).body["accounts"]
        assert listed == {account: ["READ"] for account in READABLE[user]}
        for account in ("A1", "A2", "B1"):
            expected = 200 if account in READABLE[user] else 403
            for where in ("accounts/", "orders?account=", "executions?account="):
                assert (await api.call("GET", f"/v1/{where}{account}")).status == expected
        assert (await api.call("GET", path)).body == entered
        for method, where, body in (
            ("POST", "/v1/orders", order("two")),
            ("PATCH", path, {"price": "98.00"}),
            ("DELETE", path, None),
            ("POST", "/v1/orders/cancel", {"account": "A1"}),
        ):
            refused = await api.call(method, where, body)
            assert (refused.status, refused.body["code"]) == (403, "NOT_ENTITLED"), (method, where)
        assert (await api.call("GET", "/v1/orders?account=A1&open=true")).body["orders"] == [
            entered
        ]

    play(scenario)


@pytest.mark.parametrize("user", ["AUDIT", "VIEWER"])
def test_a_reader_can_use_a_signature_and_an_api_key(user: str) -> None:
    async def scenario(api: ServedApi) -> None:
        user_id, key = add_users(api.venue)[user], Ed25519PrivateKey.generate()
        public = key.public_key().public_bytes_raw()
        credentials.set_credential(api.venue, user_id, 2, CredentialKind.ED25519, verifier=public)
        credentials.set_credential(
            api.venue, user_id, 3, CredentialKind.API_KEY, salt=b"1", verifier=b"KEY"
        )
        headers = signed(api, key, ("GET", "/v1/accounts/A1", "")) | {"quorate-user": user}
        assert (await api.call("GET", "/v1/accounts/A1", headers=headers)).status == 200
        headers = {"apca-api-key-id": "KEY", "apca-api-secret-key": secret_of(user_id, "KEY")}
        assert (await api.call("GET", "/alpaca/v2/assets", headers=headers)).status == 200
        if user == "VIEWER":  # The Alpaca-compatible API has no parameter for the account.
            assert (await api.call("GET", "/alpaca/v2/account", headers=headers)).status == 200
            body = {"symbol": "OAK", "side": "buy", "type": "limit", "time_in_force": "day"}
            body |= {"qty": "1", "limit_price": "99"}
            assert (await api.call("POST", "/alpaca/v2/orders", body, headers)).status == 403

    play(scenario)


def test_a_login_requires_a_permission_and_reading_does_not_open_order_entry() -> None:
    async def scenario(api: ServedApi) -> None:
        user_ids = add_users(api.venue)
        said = await api.call("POST", "/v1/tokens", {"user": "NOBODY", "password": PASSWORD})
        assert said.status == 401
        session_id = len(api.venue.engine.directory().sessions) + 1
        as_owner(api.venue, (ac.OpenSession, session_id, user_ids["BOSS"], 0, Protocol.FIX))
        index = DirectoryIndex(api.venue.engine.directory())
        assert index.credentials("BOSS", Protocol.FIX) == NOBODY

    play(scenario)


def test_an_officer_streams_orders_until_the_role_is_removed() -> None:
    async def scenario(api: ServedApi) -> None:
        user_id = add_users(api.venue)["RISKN"]
        await api.log_in("RISKN", PASSWORD)
        async with api.stream() as socket:
            await subscribe(socket)
            await api.log_in()
            await api.call("POST", "/v1/orders", order("one"))
            assert (await until(socket, "event"))[-1]["order"]["client_order_id"] == "one"
            as_owner(api.venue, (ac.Grant, user_id, 0, 0))
            assert (await until(socket, "error"))[-1]["code"] == "NOT_ENTITLED"

    play(scenario)


def test_an_auditor_sees_an_old_order_which_its_owner_can_still_change() -> None:
    async def scenario(api: ServedApi) -> None:
        add_users(api.venue)
        await api.log_in()
        entered = (await api.call("POST", "/v1/orders", order("old", time_in_force="GTC"))).body
        await pass_days(api, 2, is_forgotten=True)
        await api.log_in("AUDIT", PASSWORD)
        (seen,) = (await api.call("GET", "/v1/orders?account=A1")).body["orders"]
        for field in ("order_id", "price", "order_qty", "leaves_qty", "time_in_force", "side"):
            assert seen[field] == entered[field]
        await api.log_in()
        path = "/v1/orders/by-client-order-id?client_order_id=old"
        changed = (await api.call("PATCH", path, {"price": "98.00"})).body
        assert (changed["client_order_id"], changed["price"]) == ("old", "98")

    play(scenario)


def test_a_role_can_list_more_accounts_than_a_search_loads(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(order_queries, "SEARCHED_ACCOUNTS_MAX", 2)

    async def scenario(api: ServedApi) -> None:
        add_users(api.venue)
        await api.log_in("AUDIT", PASSWORD)
        assert (await api.call("GET", "/v1/orders/77")).status == 404
        assert (await api.call("GET", "/v1/orders?account=B1")).status == 200
        assert (await api.call("GET", "/v1/orders?account=A1")).status == 200
        await api.log_in()
        assert (await api.call("POST", "/v1/orders", order("one"))).status == 201

    play(scenario)

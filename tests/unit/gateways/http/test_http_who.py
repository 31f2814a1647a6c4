"""Logins over HTTP: passwords, tokens, signatures, and rights that change."""

import base64
import io
import itertools
from collections.abc import Iterator
from pathlib import Path

import pytest
from cryptography.hazmat.primitives.asymmetric.ed25519 import Ed25519PrivateKey

from oms.gateways.testvenue.http_hooks import HttpFaultHooks
from oms.local.testvenue.control_server import ControlServer
from oms.local.testvenue.controls import Controls
from oms.messages.admin_commands import Grant, SetCredential
from oms.messages.commands import Login
from oms.messages.enums import CredentialKind, Entitlement
from oms.messages.passwords import hash_password
from oms.runtime.process_log import Log
from tests.unit.gateways.served_api import ServedApi, order, play


def administrator(api: ServedApi) -> Iterator[tuple[int, int, int, int]]:
    """Signs further commands."""
    api.venue.apply([Login(1, 4712, 1)])
    epoch = api.venue.engine.directory().sessions[0].conn_epoch
    return ((1, epoch, number, 1 << 62) for number in itertools.count(1))


def signed(
    api: ServedApi, key: Ed25519PrivateKey, text: tuple[str, str, str], *, ahead_ms: int = 0
) -> dict[str, str]:
    """Headers of a request: method, path, body."""
    stamp = str(api.venue.clock.wall_ns() // 1_000_000 + ahead_ms)
    venue_id = f"{api.venue.engine.directory().cluster_id:016x}"
    lines = "\n".join((venue_id, stamp, *text)).encode()
    signature = base64.b64encode(key.sign(lines)).decode()
    return {"quorate-user": "u1", "quorate-timestamp": stamp, "quorate-signature": signature}


def with_key(api: ServedApi) -> Ed25519PrivateKey:
    """U1 has it."""
    key = Ed25519PrivateKey.generate()
    public = key.public_key().public_bytes_raw()
    command = SetCredential(*next(administrator(api)), 2, 0, CredentialKind.ED25519, b"", public)
    api.venue.apply([command])
    return key


def test_a_signed_request_is_the_users_and_its_copy_enters_nothing() -> None:
    """Without a client order id, too."""

    async def scenario(api: ServedApi) -> None:
        key = with_key(api)
        body = '{"symbol":"OAK","account":"A1","side":"BUY","price":"99","order_qty":"1"}'
        headers = signed(api, key, ("POST", "/v1/orders", body))
        made = await api.call("POST", "/v1/orders", body.encode(), headers)
        assert made.status == 201, made
        again = await api.call("POST", "/v1/orders", body.encode(), headers)
        assert (again.status, again.body["order_id"]) == (200, made.body["order_id"])
        path = "/v1/orders?account=A1&open=true"
        assert (
            await api.call("GET", path, headers=signed(api, key, ("GET", path, "")))
        ).status == 200
        other = await api.call("GET", "/v1/accounts", headers=signed(api, key, ("GET", path, "")))
        assert (other.status, other.body["code"]) == (401, "UNKNOWN_CREDENTIALS")

    play(scenario)


@pytest.mark.parametrize("ahead_ms", [-90_000, 90_000])
def test_a_clock_that_is_wrong_is_named_as_the_cause(ahead_ms: int) -> None:
    """With the amount; a few seconds do not matter."""

    async def scenario(api: ServedApi) -> None:
        key = with_key(api)
        text = ("GET", "/v1/accounts", "")
        said = await api.call("GET", text[1], headers=signed(api, key, text, ahead_ms=ahead_ms))
        assert (said.status, said.body["code"]) == (401, "CLOCK_SKEW")
        assert abs(said.body["skew_ms"] - ahead_ms) < 5_000
        near = signed(api, key, text, ahead_ms=ahead_ms // 18)
        assert (await api.call("GET", text[1], headers=near)).status == 200

    play(scenario)


def test_a_token_ends_with_its_time_and_with_its_password() -> None:
    """At every gateway: it is checked against the log's names."""

    async def scenario(api: ServedApi) -> None:
        await api.log_in()
        assert (await api.call("GET", "/v1/accounts")).status == 200
        verifier = hash_password(b"new", bytes(16), is_exact=True)
        commands = administrator(api)
        api.venue.apply(
            [SetCredential(*next(commands), 2, 0, CredentialKind.PASSWORD, bytes(16), verifier)]
        )
        api.venue.statuses()
        said = await api.call("GET", "/v1/accounts")
        assert (said.status, said.body["code"]) == (401, "UNKNOWN_CREDENTIALS")
        await api.log_in(password="new")
        assert (await api.call("GET", "/v1/accounts")).status == 200
        api.pass_time(901 * 1_000_000_000)
        said = await api.call("GET", "/v1/accounts")
        assert "has expired" in said.body["detail"]

    play(scenario)


def test_a_token_makes_no_other_one() -> None:
    """Else who has found one would have it for ever."""

    async def scenario(api: ServedApi) -> None:
        await api.log_in()
        said = await api.call("POST", "/v1/tokens", {})
        assert (said.status, said.body["code"]) == (401, "UNKNOWN_CREDENTIALS")

    play(scenario)


@pytest.mark.parametrize("token", ["", "null", "over"])
def test_an_old_token_does_not_keep_anybody_from_the_next_one(token: str) -> None:
    """Sessions send their headers with every request, also where nobody has to say who it is."""

    async def scenario(api: ServedApi) -> None:
        await api.log_in()
        headers = {"authorization": f"Bearer {api.token if token == 'over' else token}"}
        api.pass_time(901 * 1_000_000_000)
        assert (await api.call("GET", "/v1/accounts", headers=headers)).status == 401
        assert (await api.call("GET", "/v1/cluster", headers=headers)).status == 200
        login = {"user": "U1", "password": "P1"}
        said = await api.call("POST", "/v1/tokens", login, headers)
        assert said.status == 200
        headers["authorization"] = f"Bearer {said.body['token']}"
        assert (await api.call("GET", "/v1/accounts", headers=headers)).status == 200

    play(scenario)


def test_who_signs_a_login_hears_why_that_was_not_enough() -> None:
    async def scenario(api: ServedApi) -> None:
        key = with_key(api)
        late = signed(api, key, ("POST", "/v1/tokens", "{}"), ahead_ms=-40_000)
        said = await api.call("POST", "/v1/tokens", b"{}", late)
        assert (said.status, said.body["code"]) == (401, "CLOCK_SKEW")
        said = await api.call("POST", "/v1/tokens", {"user": "U2", "password": "P2"}, late)
        assert said.status == 200

    play(scenario)


def test_a_demo_is_shown_to_who_is_known(tmp_path: Path) -> None:
    async def scenario(api: ServedApi) -> None:
        assert (await api.call("GET", "/v1/demo")).status == 200  # The body is null.
        demo = ControlServer(Controls(tmp_path, {}), demo={"demo-audit": lambda: {"lost": "0"}})
        async with demo.listening(tmp_path / "run"):
            assert (await api.call("GET", "/v1/demo")).status == 401
            await api.log_in()
            said = await api.call("GET", "/v1/demo")
            assert (said.status, said.body) == (200, {"lost": "0"})

    (tmp_path / "reset.bin").touch()
    (tmp_path / "run").mkdir()
    play(scenario, hooks=HttpFaultHooks("http", Log("h1", io.StringIO()), tmp_path, "h1"))


def test_a_token_is_renewed_for_twelve_hours() -> None:
    """At whichever gateway; then somebody has to log in again."""

    async def scenario(api: ServedApi) -> None:
        await api.log_in()
        renewed = 0
        while (said := await api.call("POST", "/v1/tokens/renew")).status == 200:
            api.token = said.body["token"]
            api.pass_time(14 * 60 * 1_000_000_000)
            renewed += 1
        assert said.body["code"] == "UNKNOWN_CREDENTIALS"
        assert renewed == 12 * 60 // 14 + 1
        assert (await api.call("GET", "/v1/accounts")).status == 401

    play(scenario)


def test_tokens_of_nobody() -> None:
    """Cut, changed, of another venue, none at all."""

    async def scenario(api: ServedApi) -> None:
        await api.log_in()
        good = api.token
        for token in ("", "x", good[:-1], good[:-2] + "AA", good + "A", "é", "A" * 10_000):
            api.token = ""
            headers = {"authorization": f"Bearer {token}"}
            said = await api.call("GET", "/v1/accounts", headers=headers)
            assert (said.status, said.body["code"]) == (401, "UNKNOWN_CREDENTIALS"), token
        assert (await api.call("GET", "/v1/accounts")).status == 401

    play(scenario)


def test_who_guesses_has_to_wait_and_nobody_else() -> None:
    """The right password of another user is taken meanwhile."""

    async def scenario(api: ServedApi) -> None:
        for _ in range(5):
            said = await api.call("POST", "/v1/tokens", {"user": "U1", "password": "no"})
            assert said.status == 401
        said = await api.call("POST", "/v1/tokens", {"user": "u1", "password": "no"})
        assert (said.status, said.body["code"]) == (429, "TOO_MANY_REQUESTS")
        await api.log_in("U2", "P2")
        api.pass_time(2_000_000_000)
        await api.log_in()
        assert "no" not in [line.partition("password")[2] for line in api.log.getvalue().split()]

    play(scenario)


RIGHTS = [Entitlement.ENTER, Entitlement.CANCEL, Entitlement.READ, Entitlement.DROP_COPY]


@pytest.mark.parametrize("right", [Entitlement(0), *RIGHTS], ids=str)
def test_every_route_needs_its_right(right: Entitlement) -> None:
    """U1 has one right for A1: what takes another one is refused, and nothing happens."""

    async def scenario(api: ServedApi) -> None:
        await api.log_in()
        made = (await api.call("POST", "/v1/orders", order("x-1"))).body
        api.venue.apply([Grant(*next(administrator(api)), 2, 1, right)])
        api.venue.statuses()
        reads = bool(right & (Entitlement.READ | Entitlement.DROP_COPY))
        enters, cancels = (
            right == Entitlement.ENTER,
            right in {Entitlement.ENTER, Entitlement.CANCEL},
        )
        path = f"/v1/orders/{made['order_id']}"
        for method, where, body, may in (
            ("GET", "/v1/orders?account=A1", None, reads),
            ("GET", "/v1/executions?account=A1", None, reads),
            ("GET", "/v1/accounts/A1", None, reads),
            ("GET", path, None, reads),
            ("POST", "/v1/orders", order("x-2"), enters),
            ("PATCH", path, {"order_qty": "9"}, enters),
            ("DELETE", path, None, cancels),
            ("POST", "/v1/orders/cancel", {"account": "A1"}, right == Entitlement.CANCEL),
            ("GET", "/v1/instruments", None, True),
        ):
            said = await api.call(method, where, body)
            wanted = {200, 201} if may else {403, 404}
            assert said.status in wanted, (right, method, where, said)

    play(scenario)

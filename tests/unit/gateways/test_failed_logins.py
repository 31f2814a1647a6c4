"""Each protocol throttles and logs failed logins (docs/reference/credentials.md, Failed logins)."""

import asyncio
import json
from collections import Counter

import pytest

from tests.unit.gateways import served_api, served_venue
from tests.unit.gateways.dialects.binance.test_binance import KEY_ID, ask, give_key
from tests.unit.gateways.fix_line import FIX
from tests.unit.gateways.lines import OUCH, LetIn

SECOND = 1_000_000_000
BINANCE, ALPACA = "/binance/api/v3/account?signature=hush", "/alpaca/v2/account"


def failures(served):
    lines = map(json.loads, served.log.getvalue().splitlines())
    return [(one["user"], one["peer"]) for one in lines if one["event"] == "login_refused"]


async def statuses(api, count, *request):
    answers = await asyncio.gather(*(api.call(*request) for _ in range(count)))
    return Counter(one.status for one in answers)


@pytest.mark.parametrize("user", ["U1", "NOBODY"])
def test_concurrent_wrong_passwords_get_five_tries(user):
    async def scenario(api):
        body = {"user": user, "password": "hush"}
        assert await statuses(api, 24, "POST", "/v1/tokens", body) == {401: 5, 429: 19}
        assert failures(api) == [(user, "127.0.0.1")] * 5
        assert "hush" not in api.log.getvalue()

    served_api.play(scenario)


def test_concurrent_correct_passwords_are_accepted_and_reset_the_count():
    async def scenario(api):
        for password, count, status in (("no", 4, 401), ("P1", 100, 200), ("no", 5, 401)):
            body = {"user": "U1", "password": password}
            assert await statuses(api, count, "POST", "/v1/tokens", body) == {status: count}

    served_api.play(scenario)


@pytest.mark.parametrize(
    ("path", "headers", "user"),
    [
        ("/v1/orders", {"authorization": "Bearer hush"}, ""),
        ("/v1/orders", {"quorate-user": "u1", "quorate-signature": "hush"}, "U1"),
        (BINANCE, {"x-mbx-apikey": KEY_ID}, "U2"),
        (BINANCE, {"x-mbx-apikey": "hush"}, ""),
        (ALPACA, {"apca-api-key-id": KEY_ID, "apca-api-secret-key": "hush"}, "U2"),
        (ALPACA, {"apca-api-key-id": "hush"}, ""),
    ],
)
def test_keys_and_tokens_get_twenty_tries(path, headers, user):
    async def scenario(api):
        give_key(api)
        assert (await statuses(api, 24, "GET", path, None, headers))[429] == 4
        assert failures(api) == [(user, "127.0.0.1")] * 20
        assert "hush" not in api.log.getvalue().lower()
        api.pass_time(SECOND)
        assert (await ask(api, "GET", "/api/v3/account")).status == 200

    served_api.play(scenario)


def test_websockets_are_throttled_and_a_valid_token_still_works():
    async def scenario(api):
        async def first_message():
            async with api.stream() as socket:
                return json.loads(await socket.recv())["code"]

        await api.log_in()
        valid, api.token = api.token, api.token[:30] + "A" * 18
        codes = Counter(await asyncio.gather(*(first_message() for _ in range(22))))
        assert codes == {"UNKNOWN_CREDENTIALS": 20, "TOO_MANY_REQUESTS": 2}
        assert failures(api) == [("U1", "127.0.0.1")] * 20
        api.token = valid
        assert (await api.call("GET", "/v1/accounts")).status == 200

    served_api.play(scenario)


def test_an_expired_token_always_gets_401():
    async def scenario(api):
        await api.log_in()
        api.pass_time(1_000 * SECOND)
        assert await statuses(api, 30, "GET", "/v1/orders") == {401: 30}
        assert failures(api) == [("U1", "127.0.0.1")] * 20

    served_api.play(scenario)


@pytest.mark.parametrize("protocol", [OUCH, FIX], ids=["ouch", "fix"])
def test_a_correct_login_waits_for_its_turn_beyond_the_login_timeout(protocol):
    async def scenario(served):
        def has_failed(count):
            served.venue.clock.now_ns += SECOND // 20
            return sum(one.is_over for one in wrong) >= count

        wrong = [await served.connect() for _ in range(10)]
        for line in wrong:
            line.login(password="no")
        await served.until(lambda: has_failed(1))
        correct, start_ns = await served.connect(), served.venue.clock.now_ns
        correct.login()
        await served.logged_in(user="u2")
        await served.until(lambda: has_failed(10))
        assert (correct.heard, correct.is_over) == ([], False)
        await served.until(lambda: has_failed(10) and bool(correct.heard))
        assert isinstance(correct.heard[0], LetIn)
        assert served.venue.clock.now_ns - start_ns > 18 * SECOND  # This clock is simulated.
        assert failures(served) == [("U1", "127.0.0.1")] * 10

    served_venue.play(scenario, protocol)

"""Users change their own passwords by REST, and administrators disable and enable users."""

import asyncio

from oms.gateways.http import own_password
from oms.messages.enums import Protocol
from oms.messages.passwords import is_right_password
from oms.venue.link.directory import NOBODY, DirectoryIndex
from tests.unit.gateways.administered_api import PASSWORD, play_administered
from tests.unit.gateways.served_api import order

NEW = "Eight ch"


async def change(world, current=PASSWORD, new=NEW, user="SAM"):
    body = {"current_password": current, "new_password": new}
    answer = await world.call(user, "POST", "/v1/me/password", body)
    if answer.status == 200:
        world.tokens[user] = answer.body["token"]
    return answer


async def login_status(world, password, user="SAM"):
    return (await world.api.call("POST", "/v1/tokens", {"user": user, "password": password})).status


def by_ouch(world):
    return DirectoryIndex(world.venue.engine.directory()).credentials("SAM", Protocol.OUCH)


def test_a_change_replaces_the_password_and_its_tokens_and_keeps_the_keys():
    async def scenario(world):
        world.own("add-api-key", user="SAM")
        key = world.names.user("SAM").credentials[-1]
        await world.api.log_in("SAM", PASSWORD)
        world.tokens["SAM"] = world.api.token
        assert (await change(world)).body["notes"] == []
        assert (await world.call("SAM", "GET", "/v1/me")).status == 200
        assert (await world.api.call("GET", "/v1/me")).status == 401
        statuses = [await login_status(world, one) for one in (PASSWORD, NEW.upper(), NEW)]
        assert statuses == [401, 401, 200]
        ouch = by_ouch(world)
        assert is_right_password(NEW.encode(), salt=ouch.salt, key_hash=ouch.key_hash)
        assert "OUCH" in (await change(world, NEW, "x" * 128)).body["notes"][0]
        assert (by_ouch(world), await login_status(world, "x" * 128)) == (NOBODY, 200)
        assert key in world.names.user("SAM").credentials
        assert NEW not in world.api.log.getvalue()

    play_administered(scenario)


def test_invalid_and_wrong_passwords_change_nothing_and_wrong_ones_are_throttled():
    async def scenario(world):
        before = world.names.user("SAM")
        for new in ("", "x" * 7, "x" * 129, " leading space", "pässwörter", "a\tbcdefgh", NEW):
            answer = await change(world, NEW.upper(), new)
            assert (answer.status, answer.body["errors"][0]["pointer"]) == (400, "/new_password")
        answers = await asyncio.gather(*(change(world, "wrong") for _ in range(7)))
        codes = sorted(one.body["code"] for one in answers)
        assert codes == ["TOO_MANY_REQUESTS"] * 2 + ["WRONG_PASSWORD"] * 5
        assert (await world.call("SAM", "GET", "/v1/me")).status == 200
        assert world.names.user("SAM") == before

    play_administered(scenario)


def test_of_two_concurrent_changes_only_one_takes_effect():
    async def scenario(world):
        wanted = ("first one", "second one")
        answers = await asyncio.gather(*(change(world, new=one) for one in wanted))
        succeeded = [one.status == 200 for one in answers]
        assert sorted(succeeded) == [False, True]
        assert [await login_status(world, one) == 200 for one in wanted] == succeeded

    play_administered(scenario)


def test_the_number_of_changes_is_limited(monkeypatch):
    monkeypatch.setattr(own_password, "CHANGES_MAX", 1)

    async def scenario(world):
        assert (await change(world)).status == 200
        assert (await change(world, NEW, "another one")).status == 429
        world.api.pass_time(600 * 10**9)
        assert (await change(world, NEW, "another one")).status == 200

    play_administered(scenario)


def test_a_full_list_of_keys_is_explained():
    async def scenario(world):
        world.tokens["U1"] = world.token("U1")
        for _ in range(7):
            world.own("add-api-key", user="U1")
        assert "revoke one" in (await change(world, "P1", user="U1")).body["detail"]

    play_administered(scenario)


def test_disabling_cancels_only_the_users_orders_and_enabling_revives_no_token_or_key():
    async def scenario(world):
        world.own("add-user", name="TWIN", accounts=["B1"])
        for user in ("SAM", "TWIN"):
            await world.call(user, "POST", "/v1/orders", order("one", account="B1"))
        world.own("add-api-key", user="SAM")
        assert (await world.post("ADA", "disable-user", user="sam")).status == 200
        orders = (await world.get("ADA", "orders")).body["orders"]
        assert [one["user"] for one in orders] == ["TWIN"]
        users = (await world.get("ADA", "directory")).body["users"]
        assert [one["user"] for one in users if one["is_disabled"]] == ["SAM"]
        assert "disabled" in (await world.call("SAM", "GET", "/v1/me")).body["detail"]
        assert (await login_status(world, PASSWORD), by_ouch(world)) == (401, NOBODY)
        assert "is disabled" in (await world.post("ADA", "add-api-key", user="SAM")).body["detail"]
        unkilled = (await world.post("ADA", "unkill", scope="user", name="SAM")).body
        assert unkilled["message"] == "the kill switch is off: user SAM"
        assert "stays disabled" in unkilled["notes"][0]

        assert (await world.post("ADA", "enable-user", user="SAM")).status == 200
        assert (await world.call("SAM", "POST", "/v1/tokens/renew")).status == 401
        kept = (await world.get("ADA", "credentials?user=SAM")).body["credentials"]
        assert [one["kind"] for one in kept] == ["OUCH_PASSWORD", "PASSWORD"]
        await world.api.log_in("SAM", PASSWORD)
        entered = await world.api.call("POST", "/v1/orders", order("two", account="B1"))
        assert entered.status == 201
        for user, text in (("ADA", "venue's owner"), ("ADMIN", "the venue itself")):
            assert text in (await world.post("ADA", "disable-user", user=user)).body["detail"]

    play_administered(scenario)

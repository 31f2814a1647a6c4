"""What a page needs besides orders: bars, an order's life, accounts and the cluster as streams."""

import asyncio
import re

from oms.messages.admin_commands import Grant, SetLimits, SetPhase, SplitShares
from oms.messages.commands import GatewayLost, Login
from oms.messages.enums import Phase, Protocol
from tests.unit.gateways.http.test_http_instruments import Administrator
from tests.unit.gateways.http.test_http_stream import subscribe, until
from tests.unit.gateways.http.test_http_who import administrator
from tests.unit.gateways.served_api import GATEWAY, ServedApi, order, play

BARS = "/v1/instruments/OAK/bars"
MINUTE_NS = 60_000_000_000
OTHER_GATEWAY = (1 << 63) - 1


async def trade(api: ServedApi, *prices: str) -> None:
    """With oneself, 10 at each price."""
    for number, price in enumerate(prices):
        name = f"{price}-{number}-{api.venue.engine.event_seq}"
        await api.call("POST", "/v1/orders", order(f"b{name}", price=price))
        await api.call("POST", "/v1/orders", order(f"s{name}", price=price, side="SELL"))


def test_bars_have_what_was_traded() -> None:
    """Each minute, or longer; without what was taken back; at every gateway the same."""

    async def scenario(api: ServedApi) -> None:
        async def bars(**wanted: object) -> list[list[str]]:
            query = "&".join(f"{name}={value}" for name, value in wanted.items())
            said = (await api.call("GET", f"{BARS}?{query}")).body
            return [list(bar.values())[1:] for bar in said["bars"]]

        await api.log_in()
        assert await bars() == []
        start_ns = api.venue.clock.now_ns
        api.pass_time(15 * MINUTE_NS - start_ns % (15 * MINUTE_NS))
        await api.log_in()
        await trade(api, "100.00", "102.00", "99.00", "101.00")
        api.pass_time(MINUTE_NS)
        await trade(api, "101.50")
        first, second = ["100", "102", "99", "101", "40"], ["101.5"] * 4 + ["10"]
        assert await bars() == [first, second]
        assert await bars(minutes=15) == [["100", "102", "99", "101.5", "50"]]
        assert await bars(minutes=1440) == [["100", "102", "99", "101.5", "50"]]
        since = (await api.call("GET", BARS)).body["bars"][1]["time"]
        assert await bars(since=since) == [second]
        for what, count in (("orders", 2), ("executions", 2)):
            later = await api.call("GET", f"/v1/{what}?account=A1&since={since}")
            assert len(later.body[what]) == count
        never = await api.call("GET", f"{BARS}?since=2026-13-45T00:00:00Z")
        assert (never.status, never.body["errors"][0]["pointer"]) == (400, "/since")
        trades = (await api.call("GET", "/v1/instruments/OAK/trades")).body["trades"]
        seq = (await api.call("GET", BARS)).body["seq"]
        assert seq >= trades[-1]["seq"]
        Administrator(api).bust(int(trades[0]["match_id"]))
        Administrator(api).bust(int(trades[2]["match_id"]))
        wanted = [["102", "102", "101", "101", "20"], second]
        while await bars() != wanted:  # until the gateway has heard of it
            pass
        Administrator(api).bust(int(trades[4]["match_id"]))
        while await bars() != wanted[:1]:
            pass
        await api.restart()
        assert await bars() == wanted[:1]
        said = await api.call("GET", f"{BARS}?trading_date=20200102")
        assert (said.status, said.body["code"]) == (422, "NOT_OFFERED")

    play(scenario)


def test_the_life_of_an_order_is_what_its_stream_has_told() -> None:
    """Without what happened to others meanwhile."""

    async def scenario(api: ServedApi) -> None:
        await api.log_in()
        async with api.stream() as socket:
            await subscribe(socket)
            made = (await api.call("POST", "/v1/orders", order("one"))).body
            path = f"/v1/orders/{made['order_id']}"
            await api.call("POST", "/v1/orders", order("two", price="98.00"))
            await api.call("PATCH", path, {"price": "98.50"})
            await api.call("POST", "/v1/orders", order("three", price="98.50", side="SELL",
                                                       order_qty="4"))  # fmt: skip
            await api.call("DELETE", path)
            told = [one for one in await until(socket, "event", 7)
                    if one["order"]["order_id"] == made["order_id"]]  # fmt: skip
        life = (await api.call("GET", f"{path}/events")).body["events"]
        assert [one["event"] for one in life] == ["ACCEPTED", "REPLACED", "EXECUTED", "CANCELED"]
        assert life == told
        assert (await api.call("GET", "/v1/orders/999/events")).status == 404

    play(scenario)


def test_an_account_is_told_whenever_it_changes() -> None:
    """With what is used of its limits, until the right is taken away."""

    async def scenario(api: ServedApi) -> None:
        await api.log_in()
        async with api.stream() as socket:
            await subscribe(socket, channel="account")
            (first,) = await until(socket, "account")
            assert first["channel"] == "account:A1"
            assert first["account"] == (await api.call("GET", "/v1/accounts/A1")).body
            await api.call("POST", "/v1/orders", order("one"))
            while (await until(socket, "account"))[0]["account"]["live_orders"] != 1:
                pass
            api.venue.apply([Grant(*next(administrator(api)), 2, 1, 0)])
            (error,) = await until(socket, "error")
            assert error["code"] == "NOT_ENTITLED"

    play(scenario)


def test_limits_of_quantity_are_told_in_the_shares_of_today() -> None:
    """They go with a split."""

    async def scenario(api: ServedApi) -> None:
        async def most() -> dict[str, str]:
            limits = (await api.call("GET", "/v1/accounts/A1")).body["limits"]
            return {one["name"]: one["most"] for one in limits if one.get("symbol") == "OAK"}

        await api.log_in()
        signs = Administrator(api).signs
        number = 1 + [one.symbol for one in api.venue.engine.directory().instruments].index("OAK")
        api.venue.apply([SetLimits(*next(signs), 1, 1_000, 1 << 60, 1 << 30, 0)])
        await api.call("POST", "/v1/orders", order("one"))
        assert await most() == {"LONG": str(1 << 30)}
        api.venue.apply([SetPhase(*next(signs), number, Phase.HALTED)])
        api.venue.apply([SplitShares(*next(signs), number, 3, 1)])
        while await most() != {"LONG": str(3 << 30)}:  # until the gateway has heard of it
            pass

    play(scenario)


def test_the_cluster_is_told_as_it_stands() -> None:
    """The leader is shown, and since when it leads."""

    async def scenario(api: ServedApi) -> None:
        await api.log_in()
        async with api.stream() as socket:
            await subscribe(socket, channel="cluster")
            (said,) = await until(socket, "cluster")
        cluster = said["cluster"]
        leading = [one["name"] for one in cluster["members"] if one["role"] == "leader"]
        assert [cluster["leader"]] == leading
        assert cluster["changes"][-1]["leader"] == cluster["leader"]

    play(scenario)


def test_gateways_are_those_that_somebody_uses() -> None:
    """The list follows logins and logouts; clients that are not logged in do not get it."""

    async def are_told(api: ServedApi, *wanted: dict[str, object]) -> None:
        for _ in range(500):
            found = (await api.call("GET", "/v1/cluster")).body["gateways"]
            if found == list(wanted):
                return
            await asyncio.sleep(0.01)
        raise AssertionError(found)

    async def scenario(api: ServedApi) -> None:
        await are_told(api)
        await api.log_in()
        own = {"protocol": "HTTP", "sessions": 1, "name": GATEWAY}
        await are_told(api, own)
        sessions = api.venue.engine.directory().sessions
        by_ouch = [one.session_id for one in sessions if one.protocol == Protocol.OUCH]
        api.venue.apply([Login(one, 1 + one, OTHER_GATEWAY) for one in by_ouch])
        await are_told(api, own, {"protocol": "OUCH", "sessions": len(by_ouch), "name": None})
        api.venue.apply([GatewayLost(OTHER_GATEWAY)])
        await are_told(api, own)

    play(scenario)


def test_the_page_runs_nothing_but_its_own_files() -> None:
    """Nobody frames it, and a page of another origin gets nothing."""

    async def scenario(api: ServedApi) -> None:
        page = await api.call("GET", "/")
        policy = page.headers["content-security-policy"].split("; ")
        allowed = dict(part.split(" ", 1) for part in policy)
        assert allowed == {
            "default-src": "'self'", "base-uri": "'none'", "form-action": "'none'",
            "frame-ancestors": "'none'",
        }  # fmt: skip
        files = re.findall(r'(?:src|href)="([^#"][^"]*)"', page.body["text"])
        for path in [f"/{file}" for file in (*files, "web/api.js")]:
            said = await api.call("GET", path)
            assert (said.status, said.headers["x-content-type-options"]) == (200, "nosniff"), path
        foreign = {"origin": "https://evil.example"}
        assert (await api.call("GET", "/web/api.js", headers=foreign)).status == 403

    play(scenario)

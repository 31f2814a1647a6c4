"""Daily limits in the account resource, and orders that wait for the closing auction."""

from oms.messages.admin_commands import SetDayLimits
from oms.messages.enums import DayLimit, Phase
from tests.unit.gateways.http.test_http_instruments import Administrator
from tests.unit.gateways.http.test_http_links import bracket, take
from tests.unit.gateways.http.test_http_stream import subscribe, until
from tests.unit.gateways.served_api import ServedApi, order, play

ACCOUNT = "/v1/accounts/A1"
TRIP_TEXT = (
    "the account has reached its daily limit on traded value, and may only reduce its positions:"
    " traded value 1,485.00, limit 1,000.00"
)


def limit_account(api: ServedApi) -> None:
    """A1 may trade a value of 1,000 in 50 fills."""
    signature = next(Administrator(api).signs)
    fields = DayLimit.VALUE | DayLimit.FILLS
    api.venue.apply([SetDayLimits(*signature, 1, fields, 0, 0, 10_000_000, 50)])


def test_the_account_shows_the_usage_and_the_trip_until_the_next_day() -> None:
    async def scenario(api: ServedApi) -> None:
        async def usage() -> tuple[list[list[str]], dict | None]:
            account = (await api.call("GET", ACCOUNT)).body
            return [list(one.values()) for one in account["day_limits"]], account["trip"]

        await api.log_in()
        assert await usage() == ([], None)
        limit_account(api)
        made = (await api.call("POST", "/v1/orders", order("a", order_qty="20"))).body
        await take(api, "SELL", "5", "99")
        assert await usage() == ([["VALUE", "495", "1000"], ["FILLS", "1", "50"]], None)
        await take(api, "SELL", "10", "99")
        trip = {"name": "VALUE", "used": "1485", "most": "1000", "detail": TRIP_TEXT}
        assert await usage() == ([["VALUE", "1485", "1000"], ["FILLS", "2", "50"]], trip)
        async with api.stream() as socket:
            await subscribe(socket, channel="account")
            assert (await until(socket, "account"))[0]["account"]["trip"] == trip
        last = (await api.call("GET", f"/v1/orders/{made['order_id']}/events")).body["events"][-1]
        assert (last["order"]["reason"], last["cause"]) == ("SYSTEM", "DAY_LIMIT")
        problem = (await api.call("POST", "/v1/orders", order("b"))).body
        assert (problem["code"], problem["reason"]) == ("RESTRICTED", "DAY_LIMIT")
        assert (problem["detail"], problem["had"], problem["limit"]) == (TRIP_TEXT, "1485", "1000")
        problem = (await api.call("POST", "/v1/links", bracket())).body
        assert (problem["reason"], problem["detail"]) == ("DAY_LIMIT", f"entry: {TRIP_TEXT}")
        api.new_day()
        assert await usage() == ([["VALUE", "0", "1000"], ["FILLS", "0", "50"]], None)

    play(scenario)


def test_an_order_for_the_close_is_dormant_until_its_auction() -> None:
    async def scenario(api: ServedApi) -> None:
        await api.log_in()
        made = (await api.call("POST", "/v1/orders", order("a", time_in_force="AT_THE_CLOSE"))).body
        assert (made["ord_status"], made["is_dormant"], made["link_id"]) == ("NEW", True, None)
        path = f"/v1/orders/{made['order_id']}"
        await api.restart()
        assert (await api.call("PATCH", path, {"price": "98"})).body["is_dormant"] is True
        Administrator(api).set_phase(Phase.CLOSING_AUCTION)
        api.venue.apply([])
        last = (await api.call("GET", f"{path}/events")).body["events"][-1]
        assert (last["event"], last["cause"]) == ("RESTATED", "RELEASED")
        assert (last["order"]["is_dormant"], last["order"]["price"]) == (False, "98")

    play(scenario)

"""What the venue tells of its hours and of a day's trades, and each dialect in its own words."""

from datetime import date, datetime, timedelta

from oms.messages.admin_commands import EndDay
from oms.messages.enums import Phase
from oms.venue.timetable.timetable import Timetable
from tests.support.link_venue import start_day
from tests.support.timetables import EXCHANGE, timetable
from tests.unit.gateways.dialects.alpaca import test_alpaca as alpaca
from tests.unit.gateways.dialects.binance.test_binance import give_key, with_others
from tests.unit.gateways.http.test_http_instruments import Administrator
from tests.unit.gateways.served_api import ServedApi, order, play

LATE_SESSION = """
weekdays = ["Mon", "Tue", "Wed", "Thu", "Fri", "Sat", "Sun"]
[day]
"23:58" = "CONTINUOUS"
"23:59" = "END"
"""


def follow(served: ServedApi, found: Timetable) -> datetime:
    """From now on it is the venue's; returns what time it is there."""
    venue = served.server._service.venue
    venue.timetable = lambda: found
    return datetime.fromtimestamp(venue.requests.log_ns() / 1e9).astimezone()


def test_24_hours_are_the_trades_of_now_whatever_day_it_is() -> None:
    async def scenario(served: ServedApi) -> None:
        await served.log_in()

        async def trade(price: str) -> dict:
            for side in ("SELL", "BUY"):
                terms = {"side": side, "price": price, "order_qty": "2"}
                await served.call("POST", "/v1/orders", order(f"{side}{price}", **terms))
            return (await served.call("GET", "/v1/instruments/OAK/statistics")).body

        empty = (await served.call("GET", "/v1/instruments/OAK/statistics")).body
        assert (empty["last_price"], empty["qty"], empty["value"]) == (None, "0", "0")
        await trade("99")
        served.new_day()
        Administrator(served).set_phase(Phase.CONTINUOUS)
        await trade("98.5")
        said = await trade("98.8")
        names = ("open_price", "high_price", "low_price", "last_price", "qty", "value")
        assert [said[name] for name in names] == ["99", "99", "98.5", "98.8", "6", "592.6"]
        served.pass_time(86_400 * 10**9)
        await served.log_in()
        said = (await served.call("GET", "/v1/instruments/OAK/statistics")).body
        assert (said["open_price"], said["qty"]) == (None, "0")

    play(scenario)


def test_clock_and_calendar_follow_timetable_and_phase(tmp_path) -> None:
    async def scenario(served: ServedApi) -> None:
        await with_others(served)
        await served.log_in()
        clock = (await served.call("GET", "/v1/clock")).body
        assert (clock["is_open"], clock["next_open"], clock["next_close"]) == (True, None, None)
        assert (await served.call("GET", "/v1/calendar")).body == {"days": [], "time_zone": None}
        now = follow(served, timetable(tmp_path, EXCHANGE))
        path = "/v1/calendar?trading_date=20261223&days=6"
        assert (await served.call("GET", path)).body == {
            "time_zone": "Europe/Berlin",
            "days": [
                {
                    "trading_date": day,
                    "open": f"2026-12-{day[-2:]}T08:00:00.000000000Z",
                    "close": f"2026-12-{day[-2:]}T{close}:00.000000000Z",
                }
                for day, close in (
                    ("20261223", "16:30"),
                    ("20261224", "13:00"),
                    ("20261228", "16:30"),
                )
            ],
        }
        assert (await served.call("GET", "/v1/calendar?trading_date=20261399")).status == 400
        clock = (await served.call("GET", "/v1/clock")).body
        assert clock["is_open"]
        for name in ("next_open", "next_close"):
            assert datetime.fromisoformat(clock[name][:19] + "+00:00") > now
        theirs = (await alpaca.ask(served, "GET", "/clock")).body
        assert [theirs[name] for name in ("next_open", "next_close")] == [
            clock[name] for name in ("next_open", "next_close")
        ]
        Administrator(served).set_phase(Phase.HALTED, 0)
        assert not (await served.call("GET", "/v1/clock")).body["is_open"]
        days = (await alpaca.ask(served, "GET", "/calendar?start=2026-12-24&end=2026-12-28")).body
        assert [(one["date"], one["open"], one["close"]) for one in days] == [
            ("2026-12-24", "09:00", "14:00"),
            ("2026-12-28", "09:00", "17:30"),
        ]

    play(scenario)


def test_the_clock_skips_the_hours_of_a_day_that_was_ended_by_hand(tmp_path) -> None:
    async def scenario(served: ServedApi) -> None:
        await with_others(served)
        await served.log_in()
        administrator = Administrator(served)
        follow(served, timetable(tmp_path, LATE_SESSION))
        today = date.fromisoformat(str(served.venue.link.events.trading_date))

        async def check_hours(day) -> None:
            expected = [f"{day}T23:58:00.000000000Z", f"{day}T23:59:00.000000000Z"]
            ours = (await served.call("GET", "/v1/clock")).body
            theirs = (await alpaca.ask(served, "GET", "/clock")).body
            for clock in (ours, theirs):
                assert [clock["next_open"], clock["next_close"]] == expected
                assert not clock["is_open"]

        administrator.set_phase(Phase.CLOSED, 0)
        await check_hours(today)
        served.venue.apply([EndDay(*next(administrator.signs))])
        served.venue.apply([])  # The day ends once another entry has expired its orders.
        tomorrow = today + timedelta(days=1)
        await check_hours(tomorrow)
        administrator.set_phase(Phase.CONTINUOUS, 0)  # This phase applies once a day has started.
        await check_hours(tomorrow)
        served.venue.reload_directory()  # A new process starts with the current directory.
        await served.restart()
        give_key(served)
        follow(served, timetable(tmp_path, LATE_SESSION))
        await served.log_in()
        await check_hours(tomorrow)
        served.venue.apply([start_day(*next(administrator.signs)[:3], int(f"{tomorrow:%Y%m%d}"))])
        await served.log_in()
        assert (await served.call("GET", "/v1/clock")).body["is_open"]

    play(scenario)

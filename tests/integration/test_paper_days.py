"""A paper venue has New York's days (docs/reference/paper-venue.md, Trading days)."""

import json
import re
import subprocess
import sys
from collections import Counter
from datetime import date, datetime, time, timedelta
from decimal import Decimal
from urllib.request import Request, urlopen
from zoneinfo import ZoneInfo

import pytest

from oms.cli.run_bot import own_key
from oms.local.venue import LocalVenue
from tests.integration.test_day_roll import wait
from tests.support.oms_command import oms_here
from tests.support.shifted_clock import ShiftedClock

pytestmark = [
    pytest.mark.integration,
    pytest.mark.timeout(240),
    pytest.mark.skipif(sys.platform != "linux", reason="the shifted clock requires LD_PRELOAD"),
]
SATURDAY = date(2036, 3, 8)  # Daylight saving time starts on the next day.
SUNDAY, MONDAY = SATURDAY + timedelta(days=1), SATURDAY + timedelta(days=2)


def midnight(day):
    return datetime.combine(day, time(), ZoneInfo("America/New_York"))


class Paper:
    """A venue with a shifted clock, and a bot that keeps its own record of purchases."""

    def __init__(self, folder):
        self.clock, self.data = ShiftedClock(folder), folder / "venue"
        self.bought = []

    def up(self, *options):
        command = [sys.executable, "-m", "oms.cli.main", "up", "--data", self.data, *options]
        subprocess.run(command, env=self.clock.environment, check=True)
        self._address = LocalVenue.open(self.data).addresses_of("http")[0]
        self._key = own_key(self.data, "GUEST")

    def call(self, path, **fields):
        headers = dict(zip(("APCA-API-KEY-ID", "APCA-API-SECRET-KEY"), self._key, strict=True))
        body = json.dumps(fields).encode() if fields else None
        request = Request("http://{}:{}/alpaca/v2/".format(*self._address) + path, body, headers)
        request.add_header("Content-Type", "application/json")
        with urlopen(request, timeout=60) as response:
            return json.load(response)

    def order(self, qty=1, **terms):
        terms = {"type": "market", "time_in_force": "day"} | terms
        return self.call("orders", symbol="SPY", side="buy", qty=qty, **terms)

    def bid(self, time_in_force):
        return self.order(type="limit", limit_price="80", time_in_force=time_in_force)["id"]

    def buy(self, qty, **terms):
        """Buy at the market, which must fill at once."""
        order = self.call(f"orders/{self.order(qty, **terms)['id']}?nested=true")
        assert order["status"] == "filled", order
        self.bought.append(order)
        return order

    def status(self, order_id):
        return self.call(f"orders/{order_id}")["status"]

    def now(self):
        clock = self.call("clock")
        now = datetime.fromisoformat(clock["timestamp"])
        assert clock["is_open"]
        assert datetime.fromisoformat(clock["next_close"]) - now == timedelta(days=1)
        return now

    def step_to(self, moment):
        self.clock.set(moment)
        wait(lambda: self.now() >= moment, "the gateway has the new time")

    def quotes_of_the_day(self):
        """The maker and the side of each ordinary quote, in the order of the log."""
        log = oms_here("log", "events", "--data", str(self.data), environment={}).stdout
        return re.findall(r"(MAKE\d) +\w+ +accepted +(BUY|SELL) +[1235]00 SPY", log)

    def last_price(self, trading_day):
        """An order that was under way when the host fell asleep trades on the next date."""
        options = "--data", str(self.data), "--day", str(trading_day), "--fills", "--json"
        fills = oms_here("log", "events", *options, environment={}).stdout.splitlines()
        return Decimal(json.loads(fills[-1])["price"])

    def check_close(self, last_day, today):
        """Compare the venue's figures with the bot's purchases and the last trade."""
        (trade,) = self.call(
            f"stocks/SPY/trades?start={last_day}&end={last_day}&sort=desc&limit=1"
        )["trades"]
        close, equity = self.last_price(last_day), Decimal(100_000)
        by_day = {}
        for order in self.bought:
            day = (
                datetime.fromisoformat(order["filled_at"]).astimezone(midnight(today).tzinfo).date()
            )
            by_day.setdefault(day, set()).add(order["id"])
            if day < today:
                equity += int(order["qty"]) * (close - Decimal(order["filled_avg_price"]))
        assert Decimal(self.call("account")["last_equity"]) == round(equity, 2)
        assert Decimal(self.call("positions/SPY")["lastday_price"]) == close
        snapshot = self.call("stocks/SPY/snapshot")
        assert snapshot["prevDailyBar"]["c"] == trade["p"]
        starts = [
            datetime.fromisoformat(snapshot[one]["t"]) for one in ("prevDailyBar", "dailyBar")
        ]
        assert starts == [midnight(last_day), midnight(today)]
        for day, ids in by_day.items():
            fills = self.call(f"account/activities/FILL?date={day}")
            assert {one["order_id"] for one in fills} == ids


@pytest.fixture
def paper(tmp_path):
    made = Paper(tmp_path)
    yield made
    LocalVenue.open(made.data).stop(is_killed=True)


def test_days_end_at_midnight_and_at_a_start_on_a_later_date(paper):
    paper.clock.set(midnight(SATURDAY) + timedelta(hours=21))  # It is already Sunday in UTC.
    paper.up("--symbols", "SPY", "--nodes", "1")
    exits = {"take_profit": {"limit_price": "120"}, "stop_loss": {"stop_price": "85"}}
    bracket = paper.buy(100, time_in_force="gtc", order_class="bracket", **exits)
    lasting = {
        one: paper.status(one)
        for one in (paper.bid("gtc"), *(leg["id"] for leg in bracket["legs"]))
    }
    assert Decimal(paper.call("account")["last_equity"]) == 100_000
    (deposit,) = paper.call(f"account/activities/CSD?date={SATURDAY}")
    assert (deposit["date"], deposit["net_amount"]) == (str(SATURDAY), "100000")
    snapshot = paper.call("stocks/SPY/snapshot")
    assert float(paper.call("positions/SPY")["lastday_price"]) == snapshot["prevDailyBar"]["c"]

    # The bot trades without a pause through the first midnight.
    expiring, opening = paper.bid("day"), paper.order(10, time_in_force="opg")["id"]
    paper.step_to(midnight(SUNDAY) - timedelta(seconds=1))
    while datetime.fromisoformat(paper.buy(1)["filled_at"]) < midnight(SUNDAY):
        paper.now()
    assert paper.status(expiring) == "expired"
    assert paper.status(opening) == "filled"
    paper.bought.append(paper.call(f"orders/{opening}"))
    paper.check_close(SATURDAY, SUNDAY)

    # The host sleeps through the second midnight, which ends a day of 23 hours.
    expiring = paper.bid("day")
    paper.step_to(midnight(MONDAY) + timedelta(minutes=30))
    paper.buy(50)
    assert paper.status(expiring) == "expired"
    paper.check_close(SUNDAY, MONDAY)
    # Each of the four makers starts the day with four quotes on each side.
    wait(lambda: len(paper.quotes_of_the_day()) >= 32, "the makers have quoted")
    assert list(Counter(paper.quotes_of_the_day()[:32]).values()) == [4] * 8

    # A venue of release 0.38.0 has no schedule. The simulated traders would fill this day order.
    venue = LocalVenue.open(paper.data)
    venue.stop(names=["robots"])
    expiring = paper.order(type="limit", limit_price="104")["id"]
    venue.stop(is_killed=True)
    venue.timetable.unlink()
    later = date(2036, 11, 2)  # Daylight saving time ends on this day.
    paper.clock.set(midnight(later) + timedelta(hours=23, minutes=30))
    paper.up()
    paper.buy(20)
    assert paper.status(expiring) == "expired"
    paper.check_close(MONDAY, later)
    assert {one: paper.status(one) for one in lasting} == lasting
    assert set(lasting.values()) == {"new", "held"}

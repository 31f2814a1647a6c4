"""The console stays right across the midnights of a venue with a schedule."""

import subprocess
import sys
from datetime import datetime
from zoneinfo import ZoneInfo

import msgspec
import pytest

from oms.client.blocking import Client
from oms.local.venue import LocalVenue
from tests.integration.test_http_page_answers import Visit
from tests.support.browser import DRIVER, browser
from tests.support.console import Console
from tests.support.shared_venue import PASSWORD, PASSWORDS, SAMPLE
from tests.support.shifted_clock import ShiftedClock
from tests.support.timetables import written

pytestmark = [
    pytest.mark.integration,
    pytest.mark.timeout(240),
    pytest.mark.skipif(DRIVER is None, reason="chromedriver is not installed (chromium-driver)"),
    pytest.mark.skipif(sys.platform != "linux", reason="the shifted clock requires LD_PRELOAD"),
]

SCHEDULE = """
time_zone = "Europe/Berlin"

[day]
"00:01" = "CONTINUOUS"
"23:59" = "END"
"""
ISIN = "DE000YEW0000"
HALT = "halted, until an operator ends it"
CLOSES = "return import('/web/state.js').then(({state}) => state.bars.map((bar) => +bar.close))"
HISTORY = """
    return [...document.querySelectorAll("#story li")].map((item) =>
        [item.lastChild.textContent.slice(0, 10), item.firstChild.textContent]);
"""


class Days:
    """GUEST's console on a venue with one node. 10 March 2036 is a Monday."""

    text, rows, expect = Console.text, Console.rows, Console.expect

    def __init__(self, folder, page):
        self.page, self.clock, self.data = page, ShiftedClock(folder), folder / "venue"
        self.set_time(10, 23, 50)
        config = msgspec.structs.replace(SAMPLE, time_zone="Europe/Berlin")
        LocalVenue.format(self.data, config, node_count=1, others=["http"])
        for settings in self.data.glob("*/node.toml"):  # The test steps the clock by days.
            settings.write_text(f"clock_step_limit_s = 1000000\n{settings.read_text()}")
        self.oms("up")
        self.oms("admin", "timetable", "set", written(folder, SCHEDULE))
        self.visit = Visit(LocalVenue.open(self.data), page)

    def oms(self, *words):
        environment = self.clock.environment | {"OMS_DATA": str(self.data)}
        subprocess.run([sys.executable, "-m", "oms.cli.main", *words], env=environment, check=True)

    def set_time(self, day, *time):
        self.clock.set(datetime(2036, 3, day, *time, tzinfo=ZoneInfo("Europe/Berlin")))

    def order(self, side, qty, price, **more):
        terms = {"symbol": "ALDER", "side": side, "order_qty": str(qty), "price": price}
        return self.visit.ask("POST", "/v1/orders", terms | more)["order_id"]

    def sell_to_guest(self, qty, price):
        with self.maker() as client:
            client.enter("ALDER", "SELL", qty, price).outcome(timeout=30)

    def maker(self):
        addresses = LocalVenue.open(self.data).gateway_addresses
        return Client.connect(addresses, "MAKE1", PASSWORDS["MAKE1"])

    def expect_history(self, order_id, *lines):
        self.page.run("location.hash = 'orders'")
        self.page.wait(lambda: self.text(f"#all [data-key='{order_id}']"))
        self.page.press(f"#all [data-key='{order_id}'] td", 10)
        wanted = [[f"2036-03-{day}", text] for day, text in lines]
        self.expect(lambda: self.page.run(HISTORY), wanted)
        self.page.run("location.hash = 'market'")


@pytest.fixture
def days(tmp_path):
    with browser(tmp_path) as page:
        page.screen(1440, 900)
        try:
            yield Days(tmp_path, page)
        finally:
            LocalVenue.open(tmp_path / "venue").stop(is_killed=True)


def test_the_console_follows_the_days_of_a_schedule(days):
    page = days.page
    days.visit.log_in(PASSWORD)
    days.oms("admin", "instrument", "set", "ALDER", "--isin", ISIN)
    days.expect("[data-live=isin]", ISIN)
    days.order("BUY", 10, "108")
    days.sell_to_guest(10, "108")
    lasting = days.order("BUY", 20, "106", time_in_force="GTC", take_profit="110")
    expiring = days.order("BUY", 30, "104")
    days.expect("#lists button", "Open orders 3")
    days.expect("[data-live=volume]", "10")

    # The open page sees the day end, and the next one begin.
    days.set_time(10, 23, 59, 0)
    days.expect("#phase b", "closed")
    days.expect("#lists button", "Open orders 2")
    days.set_time(11, 0, 1)
    days.expect("#phase b", "continuous")
    days.expect("[data-live=volume]", "")
    days.expect(lambda: [row[0][:16] for row in days.rows("#mine")], ["2036-03-10 23:50"] * 2)
    days.expect_history(
        expiring, (10, "Accepted: 30 at 104.00"), (10, "Canceled: the trading day ended")
    )

    # The chart follows a split during the halt, which outlasts the next midnight.
    days.oms("admin", "phase", "ALDER", "HALTED")
    days.expect("#phase > span", HALT)
    days.expect(lambda: page.run(CLOSES), [108])
    days.oms("admin", "split", "ALDER", "2:1", "--key", "1")
    days.expect(lambda: page.run(CLOSES), [54])
    days.set_time(12, 9, 0)
    page.wait(lambda: page.run("return login.open"))
    days.visit.log_in(PASSWORD)
    page.wait(lambda: days.visit.ask("GET", "/v1/cluster")["trading_date"] == "20360312")
    days.expect("#phase > span", HALT)
    days.oms("admin", "phase", "ALDER", "CONTINUOUS")
    days.expect("#phase > span", "continuous")

    # The nodes no longer have the first event of the lasting order.
    days.sell_to_guest(15, "53")
    days.expect_history(
        lasting,
        (10, "Accepted: 20 at 106.00"),
        (11, "Displayed anew: 20 open at 106.00"),
        (11, "Adjusted for a split: 40 open at 53.00"),
        (12, "Displayed anew: 40 open at 53.00"),
        (12, "Filled 15 at 53.00"),
    )
    assert [line for line in page.messages() if "Uncaught" in line] == []

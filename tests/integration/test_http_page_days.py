"""The page shows a day that is over: its candles, its figures, and what one traded then."""

import asyncio
import datetime as dt

import pytest
from typer.testing import CliRunner

from oms.admin.samples import GUEST
from oms.cli.main import app
from oms.history.store import tables_of
from tests.support.browser import DRIVER, browser
from tests.support.days import roll
from tests.support.shared_venue import PASSWORD
from tests.unit.gateways.served_api import order, play

pytestmark = [
    pytest.mark.integration,
    pytest.mark.timeout(120),
    pytest.mark.skipif(DRIVER is None, reason="chromedriver is not there (chromium-driver)"),
]

# Triangles at the candles, in the color of what is one's own.
OWN_TRADES = """
    const sheet = document.querySelector("#candles"), probe = document.createElement("i");
    probe.style.color = "var(--mark)";
    document.body.append(probe);
    const [red, green, blue] = getComputedStyle(probe).color.match(/\\d+/g).map(Number);
    probe.remove();
    const {data} = sheet.getContext("2d").getImageData(0, 0, sheet.width, sheet.height);
    let found = 0;
    for (let at = 0; at < data.length; at += 4)
        found += data[at] === red && data[at + 1] === green && data[at + 2] === blue;
    return found;
"""


@pytest.fixture
def tables(venue):
    """Where reports keep days; other tests want to find none."""
    yield tables_of(venue.folder.path)
    for file in venue.folder.path.glob(f"{tables_of(venue.folder.path).name}*"):
        file.unlink()


def trade(client, *prices):
    for price in prices:
        client.enter("ALDER", "SELL", 7, price).outcome()
        client.enter("ALDER", "BUY", 7, price).wait(timeout=60)


def choose_day(page, date):
    """As one types it, in the browser's order."""
    page.run("document.activeElement.blur(); document.querySelector('#day').focus()")
    for digit in f"{date:%m%d%Y}":
        page.key(digit)


def test_a_day_that_is_over(venue, venue_client, tables, tmp_path):
    """Chosen by keys; and the way back to today, when nobody has traded yet."""
    roll(venue)  # others have traded today
    with venue_client() as client:
        trade(client, "107.50", "108.50", "108.25")
    before = dt.date.fromisoformat(str(venue.wait_equal()[0].trading_date))
    roll(venue)
    words = ["report", "fills", "--data", str(venue.folder.path)]
    assert CliRunner().invoke(app, words, catch_exceptions=False).exit_code == 0
    assert tables.exists()
    (host, port), *_ = venue.addresses_of("http")
    with browser(tmp_path) as page:
        page.screen(1440, 900)
        page.open(f"http://{host}:{port}")
        page.wait(lambda: page.run("return document.querySelector('#login').open"))
        page.run(f"user.value = '{GUEST}'; password.value = '{PASSWORD}'")
        page.press("#login button")
        page.wait(lambda: page.run("return document.querySelectorAll('.rung').length") > 3)
        choose_day(page, before)
        page.wait(lambda: "close 108.25   volume 21" in page.text("#legend"))
        figures = f"{before:%Y-%m-%d} +0.75 (0.70 %) High 108.50 Low 107.50 Volume 21"
        page.wait(lambda: figures in page.text(".facts").replace("\n", " "))
        page.wait(lambda: page.run(OWN_TRADES) > 0)
        choose_day(page, before + dt.timedelta(days=1))
        page.wait(lambda: page.text("#legend") == "No trades")
        page.wait(lambda: "Today High Low Volume" in page.text(".facts").replace("\n", " "))
        page.wait(lambda: page.run(OWN_TRADES) == 0)


def test_the_first_trade_of_all_is_a_candle(tmp_path):
    """The page was there before anything had happened in the instrument."""

    def look(url, trade):
        with browser(tmp_path) as page:
            page.open(url)
            page.wait(lambda: page.text("#legend") == "No trades")
            trade()
            page.wait(lambda: "close 100.00   volume 10" in page.text("#legend"))

    async def scenario(api):
        await api.log_in()

        async def trade():
            for side in ("BUY", "SELL"):
                await api.call("POST", "/v1/orders", order(side, side=side, price="100.00"))

        loop, url = asyncio.get_running_loop(), f"http://127.0.0.1:{api.server.port}"
        now = lambda: asyncio.run_coroutine_threadsafe(trade(), loop).result()  # noqa: E731
        await asyncio.to_thread(look, f"{url}/#token={api.token}", now)

    play(scenario)

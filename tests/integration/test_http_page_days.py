"""The chart covers many days: its intervals, earlier bars, live trades, the mouse and fingers."""

import asyncio
from decimal import Decimal

import pytest

from oms.datadir.paper_mark import PaperMark
from tests.support.browser import DRIVER, browser
from tests.support.console import with_console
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
BARS = "return import('/web/state.js').then(({state}) => state.bars)"
# The variable `written` has the texts of the chart's last painting.
RECORD_TEXTS = """
    const pen = candles.getContext("2d"), {clearRect, fillText} = pen;
    window.written = [];
    pen.clearRect = (...values) => (written = [], clearRect.apply(pen, values));
    pen.fillText = (...values) => (written.push(values[0]), fillText.apply(pen, values));
"""
# The clocks of New York advance on this day, at 07:00 UTC.
DAY_STARTS = """
    const times = ["04:59", "06:00", "23:00"];
    return import("/web/bar_times.js").then(({barStart}) => times.map((time) =>
        new Date(barStart(Date.parse(`2026-03-08T${time}Z`), 1440, "America/New_York")).toJSON()));
"""


def trade(console, price):
    console.order("SELL", 7, price, account="B1")
    console.order("BUY", 7, price)


def figures(bars):
    names = ("open", "high", "low", "close", "qty")
    return [(bar["time"][:16], *(Decimal(bar[name]) for name in names)) for bar in bars]


def touch(page, *steps):
    """Each step has the positions of all fingers."""
    for number, fingers in enumerate(steps):
        points = [{"x": x, "y": y, "id": finger} for finger, (x, y) in enumerate(fingers)]
        kind = "touchMove" if number else "touchStart"
        page.devtools("Input.dispatchTouchEvent", type=kind, touchPoints=points)
    page.devtools("Input.dispatchTouchEvent", type="touchEnd", touchPoints=[])


def trade_for_three_days(console, folder):
    """The venue gets a simulated past, and a split after its first day."""
    api = console.world.api
    mark = PaperMark(api.venue.clock.wall_ns(), ["OAK"], account_id=1)
    api.server._service.shared.venue.paper = mark
    trade(console, "100.00")
    console.administer("set-phase", symbol="OAK", phase="CLOSED")
    console.administer("split", symbol="OAK", ratio="2:1")
    console.administer("set-phase", symbol="OAK", phase="CONTINUOUS")
    for price in ("50.50", "50.25"):
        console.pass_seconds(86_400)
        console.end_login()
        trade(console, price)
    console.write_database(folder)


def check_intervals(console):
    page = console.page
    for number, minutes in enumerate((1440, 60, 15, 5, 1)):
        console.press(f"#minutes [value='{minutes}']")
        path = f"/v1/instruments/OAK/bars?minutes={minutes}&limit=20&adjusted=true"
        page.wait(lambda: "volume" in console.text("#legend"))
        console.pass_seconds(61)
        trade(console, f"50.{number}1")
        console.expect(lambda: figures(page.run(BARS)[-20:]), figures(console.get(path)["bars"]))
        assert max(Decimal(bar["high"]) for bar in page.run(BARS)) < 60
    page.wait(lambda: page.run(OWN_TRADES) > 0)
    assert "Simulated" in page.run("return written")


def check_mouse(console):
    page = console.page
    x, y = page.center("#candles")
    page.devtools("Input.dispatchMouseEvent", type="mouseMoved", x=x, y=y)
    page.wait(lambda: "(simulated)" in console.text("#legend"))
    *_, price, time = page.run("return written")
    assert time == console.text("#legend")[:16]
    assert 49 < float(price) < 51
    page.devtools("Input.dispatchMouseEvent", type="mouseWheel", x=x, y=y, deltaX=-4000, deltaY=0)
    page.wait(lambda: len(page.run(BARS)) > 1_000)
    bars = page.run(BARS)
    path = f"/v1/instruments/OAK/bars?limit=1000&adjusted=true&before={bars[1_000]['time']}"
    assert figures(bars[:1_000]) == figures(console.get(path)["bars"])
    console.press("#newest")
    page.wait(lambda: page.run("return newest.hidden"))


def check_fingers(console):
    page = console.page
    page.screen(390, 844)
    page.devtools("Emulation.setTouchEmulationEnabled", enabled=True)
    _, y = page.center("#candles")

    def age_at(x):
        """Tap, and return the number of bars after the one under the finger."""
        before = console.text("#legend")
        touch(page, [(x, y)])
        page.wait(lambda: console.text("#legend") != before)
        times = [bar["time"][:16].replace("T", " ") for bar in page.run(BARS)]
        return times[::-1].index(console.text("#legend")[:16])

    age = age_at(60)
    touch(page, *([(150 - gap, y), (150 + gap, y)] for gap in (30, 50, 70, 90)))
    page.wait(lambda: "simulated" not in console.text("#legend"))
    zoomed_age = age_at(60)
    assert zoomed_age < age / 2
    touch(page, *([(x, y)] for x in (40, 100, 200, 280)))
    page.wait(lambda: not page.run("return newest.hidden"))
    assert age_at(60) > zoomed_age + 8


def test_the_chart_covers_many_days(tmp_path):
    def test(console):
        trade_for_three_days(console, tmp_path)
        console.order("BUY", 5, "49.00")
        console.open()
        console.page.run(RECORD_TEXTS)
        check_intervals(console)
        assert {"↓49.00", "Buy 5"} <= set(console.page.run("return written"))
        check_mouse(console)
        check_fingers(console)
        starts = [time[5:16] for time in console.page.run(DAY_STARTS)]
        assert starts == ["03-07T05:00", "03-08T05:00", "03-08T05:00"]

    with browser(tmp_path) as page:
        page.screen(1440, 900)
        with_console(page, test)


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

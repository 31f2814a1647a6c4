"""An idle console sends no requests, and still shows every change."""

import asyncio
import json
import re
import threading
from contextlib import contextmanager

import pytest

from oms.gateways.http.console import feed
from oms.gateways.http.pages import PAGES
from oms.gateways.http.protocol import BoundedHttp
from perf import console_traffic
from tests.support.browser import DRIVER, browser
from tests.support.console import USER, with_console

pytestmark = [
    pytest.mark.integration,
    pytest.mark.timeout(180),
    pytest.mark.skipif(DRIVER is None, reason="chromedriver is not there (chromium-driver)"),
]

CATALOG = "/v1/console/catalog"
# This records the page's periodic functions, and lets a test move its monotonic clock.
CLOCK = """
    window.skippedMs = 0;
    window.periodic = [];
    const [realNow, realInterval] = [performance.now.bind(performance), setInterval];
    performance.now = () => realNow() + skippedMs;
    window.setInterval = (run, ms) => periodic.push([run, ms]) && realInterval(run, ms);
"""
PASS_TIME = """
    return (async () => {
        for (let second = 0; second < 12; second++) {
            skippedMs += 1000;
            // No heartbeat arrives in skipped time, so the check for silence is left out.
            for (const [run, ms] of periodic) {
                if (ms <= 1000 && run.name !== "checkSilence") await run();
            }
        }
        await fetch("/readyz");
    })();
"""


class Traffic:
    """What the gateway has received from the browser."""

    def __init__(self):
        self.heads, self.messages, self.connections = [], [], set()

    def targets(self):
        found = (re.sub(r"[?&]min_seq=\d+", "", head.split()[1].decode()) for head in self.heads)
        return [one for one in found if one.startswith("/v1/") and one != "/v1/stream"]

    def shown(self):
        symbols = set()
        for message in map(json.loads, self.messages):
            symbols = symbols.difference(message.get("hide", ())).union(message.get("show", ()))
        return symbols

    @contextmanager
    def expecting(self, console, *targets):
        """Only these targets are requested within the block, and in the seconds after it."""
        console.page.run(PASS_TIME)
        self.heads.clear()
        yield
        console.page.run(PASS_TIME)
        assert set(self.targets()) == set(targets)


@pytest.fixture(scope="module")
def page(tmp_path_factory):
    with browser(tmp_path_factory.mktemp("browser")) as window:
        window.screen(1440, 900)
        window.devtools("Page.addScriptToEvaluateOnNewDocument", source=CLOCK)
        yield window


@pytest.fixture
def traffic(monkeypatch):
    seen, receive, obey = Traffic(), BoundedHttp.data_received, feed.ConsoleFeed._obey

    def note_request(connection, data):
        if b"Chrome" in data:
            seen.heads.append(data.partition(b"\r\n\r\n")[0])
            seen.connections.add(connection)
        receive(connection, data)

    async def note_message(self, stream, text):
        seen.messages.append(text)
        await obey(self, stream, text)

    monkeypatch.setattr(BoundedHttp, "data_received", note_request)
    monkeypatch.setattr(feed.ConsoleFeed, "_obey", note_message)
    monkeypatch.setattr(feed, "PERIOD_S", 0.05)
    return seen


def list_instrument(console, symbol):
    console.administer("add-instrument", symbol=symbol, reference_price="7", phase="CONTINUOUS")


def expect_row(console, *cells):
    console.page.wait(lambda: list(cells) in console.rows("#instruments"))


def open_console(console, traffic):
    console.open()
    console.page.wait(lambda: traffic.targets().count("/v1/accounts") >= 2)


def disconnect(console, meanwhile=lambda: None):
    async def close_streams():
        for stream in console.world.api.server._service.streams:
            stream.end(feed.End.GONE)
        meanwhile()
        await asyncio.sleep(0)

    console._await(close_streams())


def header_names(head):
    return sorted(line.partition(b":")[0] for line in head.strip().split(b"\r\n")[1:])


def test_the_benchmarks_imitate_a_real_console(page, traffic):
    def check(console):
        open_console(console, traffic)
        symbols = [one["symbol"] for one in console.get("/v1/instruments")["instruments"]]
        own = {"account": "A1", "symbol": symbols[0]}
        date = console.get("/v1/cluster")["trading_date"]
        page.run(PASS_TIME)
        assert traffic.messages == console_traffic.stream_requests(**own, symbols=symbols)
        [((_, renewal), period_s)] = console_traffic.PERIODS_S.items()
        expected = [renewal, *console_traffic.first_queries(**own, trading_date=date)]
        # The console asks for the date only if the stream has not delivered it in time.
        assert sorted(one for one in traffic.targets() if one != "/v1/cluster") == sorted(expected)
        periods_ms = page.run("return periodic.map(([, ms]) => ms).filter((ms) => ms > 1000)")
        assert periods_ms == [period_s * 1_000]
        assert len(traffic.connections) <= console_traffic.HTTP_CONNECTIONS + 1
        page.run(
            "return import('/web/api.js')"
            ".then(({call}) => call('DELETE', '/v1/orders/9')).catch(() => 0)"
        )
        for head in traffic.heads:
            method, target, *_ = head.decode().split()
            # The request for the cluster's status that precedes the stream has no token.
            if target not in {*PAGES, "/v1/stream", "/readyz", "/v1/cluster"}:
                imitated = console_traffic.request_head(method, target, host="", token="")
                assert header_names(head) == header_names(imitated)
        with traffic.expecting(console):
            for name in ("orders", "cluster"):
                page.run(f"location.hash = {name!r}")
                page.run(PASS_TIME)
        console.expect(traffic.shown, {symbols[0]})

    with_console(page, check)


def test_changes_arrive_without_polling(page, traffic, monkeypatch):
    def check(console):
        open_console(console, traffic)
        with traffic.expecting(console):
            list_instrument(console, "YEW")
            expect_row(console, "YEW", "ref 7.00", "")
            console.administer("kill", scope="account", name="B1")
            console.administer("grant", user="U2", account="A1", rights="read")
            console.administer("set-phase", symbol="YEW", phase="HALTED")
            console.administer("set-last-price", symbol="YEW", price="7.50")
            console.administer("set-instrument", symbol="YEW", tick_size="0.001")
            expect_row(console, "YEWhalted", "7.500", "+7.14%")
        with traffic.expecting(console, "/v1/me", "/v1/accounts"):
            console.administer("grant", user=USER, account="A2", rights="none")
            console.expect("#whose", "A1")
        own = console.world.own
        with traffic.expecting(console, "/v1/me", "/v1/accounts"):
            disconnect(console, lambda: own("set-phase", symbol="YEW", phase="CONTINUOUS"))
            expect_row(console, "YEW", "7.500", "+7.14%")
        with traffic.expecting(console, "/v1/me", "/v1/accounts", CATALOG):
            disconnect(console, lambda: own("set-instrument", symbol="YEW", tick_size="0.01"))
            expect_row(console, "YEW", "7.50", "+7.14%")
        monkeypatch.setattr(feed, "DEFINITIONS_MAX", 0)
        with traffic.expecting(console, CATALOG):
            list_instrument(console, "FIG")
            expect_row(console, "FIG", "ref 7.00", "")
        console.set("#search", "FIG")
        page.run(PASS_TIME)
        console.expect(traffic.shown, {"OAK", "FIG"})
        console.administer("disable-user", user=USER)
        page.wait(lambda: page.run("return login.open"))

    with_console(page, check)


def test_a_quote_that_returns_within_one_period_of_the_feed_is_shown(page, traffic, monkeypatch):
    """The console sees a price on the channel `market`, and leaves before the price returns."""
    has_paused = threading.Event()

    async def skip_period(_feed):
        has_paused.set()

    def trade(console, price):
        console.order("SELL", 10, price, account="B1")
        assert console.order("BUY", 10, price)["ord_status"] == "FILLED"

    def check(console):
        def last_price():
            return next(last for name, last, _ in console.rows("#instruments") if name == "OAK")

        console.administer("deposit-shares", account="B1", symbol="OAK", quantity="100")
        trade(console, "100.00")
        open_console(console, traffic)
        console.expect(last_price, "100.00")
        with monkeypatch.context() as paused:
            paused.setattr(feed.ConsoleFeed, "_send_changes", skip_period)
            page.wait(has_paused.is_set)
            trade(console, "100.01")
            console.expect(last_price, "100.01")
            console.set("#symbol", "ELM")
            page.wait(lambda: any(b"unsubscribe" in one for one in traffic.messages))
            trade(console, "100.00")
        console.expect(last_price, "100.00")

    with_console(page, check)


def test_the_admin_page_reads_only_what_may_have_changed(page, traffic):
    def expect_account(console, column, text):
        page.wait(lambda: page.run(PASS_TIME) or any(
            (row[0], row[column]) == ("A1", text) for row in console.rows("#overview")
        ))  # fmt: skip

    def check(console):
        page.open(f"{console.url}#token={console.world.token('ADA')}")
        page.wait(lambda: traffic.messages and console.rows("#overview"))
        console.administer("kill", scope="account", name="A1")
        expect_account(console, 7, "on")
        console.administer("unkill", scope="account", name="A1")
        expect_account(console, 7, "off")
        with traffic.expecting(console):
            page.run(PASS_TIME)
        with traffic.expecting(console, "/v1/admin/accounts?limit=200"):
            console.order("BUY", 10, "99.00")
            expect_account(console, 6, "1")

    with_console(page, check)

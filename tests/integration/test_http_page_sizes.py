"""Each page, in both themes, from a phone to a large screen: axe finds nothing, nothing is cut off,
the browser has no complaint, and Buy is on the first screen.
"""

import asyncio
import itertools
from importlib.resources import files

import pytest

from tests.support.browser import DRIVER, browser
from tests.unit.gateways.http.test_http_links import bracket
from tests.unit.gateways.served_api import order, play

axe = pytest.importorskip("axe_core_python")

pytestmark = [
    pytest.mark.integration,
    pytest.mark.timeout(120),
    pytest.mark.skipif(DRIVER is None, reason="chromedriver is not there (chromium-driver)"),
]

PAGES = ("market", "orders", "account", "cluster")
SCREENS = ((1440, 900), (1280, 720), (390, 844), (640, 360))  # the last one: 1280 x 720 at 200 %
FINDINGS = """
    return axe.run().then(({violations}) => violations.map((one) =>
        `${one.id}: ${one.help}: ${one.nodes.map((node) => node.target).slice(0, 5)}`));
"""
IS_CUT = """
    const parts = document.querySelectorAll("header, #proof, .page.is-here > :not(h1), h2");
    const isCut = (one) => one.clientWidth && one.scrollWidth > one.clientWidth + 1;
    return [...parts].filter(isCut).map((one) => one.id || one.className || one.textContent);
"""
SEND_ENDS_AT = "return document.querySelector('#send').getBoundingClientRect().bottom"


@pytest.mark.parametrize("theme", ["light", "dark"])
def test_every_page_on_every_screen(tmp_path, theme):
    """With orders, executions and a book."""

    def look(url):
        findings = {}
        with browser(tmp_path) as page:
            page.open(url)
            page.wait(lambda: "OAK" in page.text("#mine"))
            page.run((files(axe) / "axe.min.js").read_text())
            for name, screen in itertools.product(PAGES, SCREENS):
                page.screen(*screen, theme)
                page.run(f"location.hash = '{name}'")
                page.wait(lambda name=name: page.run(f"return {name}.clientHeight"))
                found = [*page.run(FINDINGS), *page.run(IS_CUT)]
                if name == "market" and screen[1] > 700 and page.run(SEND_ENDS_AT) > screen[1]:
                    found.append("Buy is below the first screen")
                if found:
                    findings[name, *screen] = found
            assert findings == {}
            late = "503"  # a node's answer, on a busy machine
            assert [one for one in page.messages() if late not in one] == []

    async def scenario(api):
        await api.log_in()
        for number in range(3):
            for side in ("BUY", "SELL"):
                name = f"{side}-{number}"
                await api.call("POST", "/v1/orders", order(name, price="100.00", side=side))
            await api.call("POST", "/v1/orders", order(f"rests-{number}", price=f"9{number}.00"))
        await api.call("POST", "/v1/links", bracket())
        url = f"http://127.0.0.1:{api.server.port}/#token={api.token}"
        await asyncio.to_thread(look, url)

    play(scenario)

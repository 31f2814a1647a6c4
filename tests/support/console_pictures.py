"""Makes the pictures of docs/console.md again: `python -m tests.support.console_pictures`.

Starts a demo, trades a little, kills its leader, and stops it. The Admin page is shown for a
small venue in this process.
"""

import tempfile
import time
from pathlib import Path

from tests.support.browser import Browser, browser
from tests.support.console import Console, with_console
from tests.support.demo import demo

DOCS = Path(__file__).resolve().parents[2] / "docs"
TRADING_S = 60  # This fills the latency chart.


def look(page: Browser, link: str) -> None:
    """Trade as a visitor would, and kill the leader."""
    page.open(link)
    page.wait(lambda: page.run("return document.querySelectorAll('.rung').length") > 9)
    page.press("#near button:last-child")
    page.press("#send")
    time.sleep(TRADING_S)
    page.press(".rung:last-child")
    page.press("#send")
    page.press("#kill")
    page.wait(lambda: page.text("#lens h2"))
    time.sleep(1)
    page.picture(DOCS / "console-kill.png")


def administer(console: Console) -> None:
    """Sort the accounts by equity, and begin a deposit."""
    page = console.page
    console.administer("add-currency", code="USD")
    for number, cash in enumerate(("99918.70", "250000", "8402.15"), 1):
        shares = {"OAK": 150 * number}
        console.administer(
            "add-trader", name=f"T{number}", participant="SOUTH", cash=cash, shares=shares
        )
    page.open(f"{console.url}#token={console.world.token('ADA')}")
    page.wait(lambda: console.rows("#overview"))
    console.press("#overview th:nth-child(5) button")
    console.press("#overview td button")
    console.set("#fields [name=amount]", "100k")
    console.press("#apply")
    page.picture(DOCS / "console-admin.png")


def main() -> None:
    """See the module's header."""
    with tempfile.TemporaryDirectory() as folder, browser(Path(folder)) as page:
        page.screen(1280, 720)
        with_console(page, administer)
        with demo("--rate", "300") as (link, _):
            page.screen(1440, 900)
            look(page, link)


if __name__ == "__main__":
    main()

"""Makes the pictures of docs/console.md again: `python -m tests.support.console_pictures`.

Starts a demo, trades a little, kills its leader, and stops it.
"""

import tempfile
import time
from pathlib import Path

from tests.support.browser import Browser, browser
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


def main() -> None:
    """See the module's header."""
    with (
        tempfile.TemporaryDirectory() as folder,
        demo("--rate", "300") as (link, _),
        browser(Path(folder)) as page,
    ):
        page.screen(1440, 900)
        look(page, link)


if __name__ == "__main__":
    main()

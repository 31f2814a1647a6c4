"""Measures the console on a demo.

`python -m tests.support.console_figures --rate 800 --minutes 30` prints the first paint, how busy
the page's main thread is (processor time), how many of 21 presses on a price and on Cancel land,
and what the page keeps in memory at minute 5 and at the end.
"""

import argparse
import gzip
import tempfile
import time
from pathlib import Path
from threading import Thread

from oms.gateways.http.pages import PAGES
from tests.support.browser import Browser, browser
from tests.support.demo import demo

PRESSES = 21
PRESSED_MS = (60, 150, 220)
LOOK_S = 20
EARLY_S = 300
LOOKS = 20  # at the memory
NOTE_PRESSES = """
    window.pressed = [];
    document.addEventListener("pointerdown", (event) =>
        pressed.push(event.target.closest(".rung")?.dataset.price), true);
"""
ENTER = """
    for (let n = 0; n < COUNT; n++) fetch("/v1/orders", {
        method: "POST", headers: {Authorization: `Bearer ${sessionStorage.token}`},
        body: JSON.stringify({symbol: "ALDER", side: "BUY", order_qty: "1", price: "50.00"}),
    });
"""
CANCEL = "#mine button:last-child:not([aria-disabled])"


def metrics(page: Browser) -> dict[str, float]:
    """Chromium's own."""
    found = page.devtools("Performance.getMetrics")["metrics"]
    return {one["name"]: one["value"] for one in found}


def count(page: Browser, selector: str) -> int:
    """How many there are."""
    return int(str(page.run(f"return document.querySelectorAll('{selector}').length")))


def kept_mb(page: Browser) -> float:
    """The page's memory after a collection: the least of several looks, because messages come in
    between.
    """
    found = []
    for _ in range(LOOKS):
        page.devtools("HeapProfiler.collectGarbage")
        found.append(metrics(page)["JSHeapUsedSize"])
    return min(found) / 1e6


def busy(page: Browser) -> tuple[float, float]:
    """The main thread's share of a core, in %, and the orders a second meanwhile."""
    answered = "return document.querySelector('#acknowledged').textContent.replaceAll(',', '')"
    before, began, orders = metrics(page), time.monotonic(), int(str(page.run(answered)))
    time.sleep(LOOK_S)
    after, seconds = metrics(page), time.monotonic() - began
    share = 100 * (after["TaskDuration"] - before["TaskDuration"]) / seconds
    return share, (int(str(page.run(answered))) - orders) / seconds


def press_prices(page: Browser) -> int:
    """How many presses take the price that they meant."""
    page.run(NOTE_PRESSES)
    landed = 0
    for number in range(PRESSES):
        page.press(f".rung:nth-child({5 + number})", PRESSED_MS[number % 3])
        landed += bool(page.run("return ticket.price.value === pressed.at(-1)"))
    return landed


def press_cancels(page: Browser) -> int:
    """How many presses end an order; the next one waits for that."""
    page.run(ENTER.replace("COUNT", str(PRESSES)))
    page.wait(lambda: count(page, CANCEL) == PRESSES, seconds=90)
    for number in range(PRESSES):
        page.press(CANCEL, PRESSED_MS[number % 3])
        try:
            page.wait(lambda left=PRESSES - number - 1: count(page, CANCEL) == left)
        except AssertionError:
            return number
    return PRESSES


def main() -> None:
    """See the module's header."""
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--rate", default="800")
    parser.add_argument("--minutes", type=float, default=0)
    wanted = parser.parse_args()
    size = len(gzip.compress(b"".join(body for body, _ in PAGES.values())))
    print(f"all files, compressed: {size / 1000:.0f} kB", flush=True)
    with (
        tempfile.TemporaryDirectory(ignore_cleanup_errors=True) as folder,
        demo("--rate", wanted.rate) as (link, running),
        browser(Path(folder)) as page,
    ):
        assert running.stderr is not None
        Thread(target=running.stderr.read, daemon=True).start()  # or it is full one day
        page.screen(1440, 900)
        page.devtools("Performance.enable", timeDomain="threadTicks")
        page.open(link)
        began = time.monotonic()
        page.wait(lambda: count(page, ".rung") > PRESSES + 5 and count(page, "#tape tr") > 3)
        paint = page.run("return performance.getEntriesByType('paint')[0].startTime")
        print(f"first paint: {paint:.0f} ms", flush=True)
        share, rate = busy(page)
        print(f"main thread: {share:.1f} % of a core at {rate:.0f} orders/s", flush=True)
        print(f"prices taken: {press_prices(page)} of {PRESSES}", flush=True)
        print(f"orders canceled: {press_cancels(page)} of {PRESSES}", flush=True)
        for until_s in (EARLY_S, 60 * wanted.minutes):
            if 0 < until_s <= 60 * wanted.minutes:
                time.sleep(max(0, began + until_s - time.monotonic()))
                print(f"minute {until_s / 60:.0f}: {kept_mb(page):.2f} MB", flush=True)


if __name__ == "__main__":
    main()

"""A headless Chromium for the tests of pages, driven over WebDriver (W3C) without further packages.

Used by the tests of the HTTP gateway's page. Debian has it: chromium, chromium-driver.
"""

import base64
import contextlib
import json
import os
import shutil
import subprocess
import time
import urllib.request
from collections.abc import Callable, Iterator
from pathlib import Path
from typing import Any

from oms.datadir.ports import free_ports

DRIVER = shutil.which("chromedriver")
# Without these it looks for hosts of others at every start.
QUIET = (
    "--headless=new", "--disable-gpu", "--disable-quic", "--no-first-run",
    "--disable-background-networking", "--disable-component-update", "--disable-sync",
    "--window-size=1280,860",
)  # fmt: skip


class Browser:
    """One window."""

    def __init__(self, url: str) -> None:
        self._url = url

    def _call(self, path: str, body: object = None) -> object:
        data = None if body is None else json.dumps(body).encode()
        request = urllib.request.Request(
            self._url + path, data, {"Content-Type": "application/json"}
        )
        with urllib.request.urlopen(request, timeout=90) as answer:
            return json.loads(answer.read())["value"]

    def open(self, url: str) -> None:
        """Go there."""
        self._call("/url", {"url": url})

    def reload(self) -> None:
        """Load the page again."""
        self._call("/refresh", {})

    def run(self, script: str) -> object:
        """What the script returns, in the page."""
        return self._call("/execute/sync", {"script": script, "args": []})

    def text(self, selector: str) -> str:
        """The text of a part of the page."""
        return str(self.run(f"return document.querySelector({selector!r}).innerText"))

    def wait(self, what: Callable[[], object], seconds: float = 30) -> None:
        """Wait until a condition holds."""
        until = time.monotonic() + seconds
        while not what():
            assert time.monotonic() < until, self.text("body")
            time.sleep(0.05)
        self.repaint()

    def repaint(self) -> None:
        """Bring all parts of the console to the same state, as each is painted by its own timer."""
        self.run("document.dispatchEvent(new Event('visibilitychange'))")

    def center(self, selector: str) -> list[int]:
        """Scroll an element into view, and return the coordinates of its center."""
        where = self.run(
            f"const found = document.querySelector({selector!r});"
            "found.scrollIntoView({block: 'nearest'});"
            "const at = found.getBoundingClientRect();"
            "return [at.x + at.width / 2, at.y + at.height / 2].map(Math.round)"
        )
        assert isinstance(where, list)
        return where

    def click_at(self, x: int, y: int, count: int = 1) -> None:
        """Click once. `count` is the click's number within a double click."""
        self.devtools("Input.dispatchMouseEvent", type="mouseMoved", x=x, y=y)
        for kind in ("mousePressed", "mouseReleased"):
            self.devtools(
                "Input.dispatchMouseEvent", type=kind, x=x, y=y, button="left", clickCount=count
            )

    def press(self, selector: str, pressed_ms: int = 150) -> None:
        """Hold the mouse's button down there for as long as a person does."""
        x, y = self.center(selector)
        steps = [
            {"type": "pointerMove", "x": x, "y": y},
            {"type": "pointerDown", "button": 0},
            {"type": "pause", "duration": pressed_ms},
            {"type": "pointerUp", "button": 0},
        ]
        self._call("/actions", {"actions": [{"type": "pointer", "id": "mouse", "actions": steps}]})

    def key(self, value: str) -> None:
        """Press a key (WebDriver's name for it), wherever the focus is."""
        steps = [{"type": kind, "value": value} for kind in ("keyDown", "keyUp")]
        self._call("/actions", {"actions": [{"type": "key", "id": "keys", "actions": steps}]})

    def messages(self) -> list[str]:
        """The messages in the browser's console since the last call."""
        said = self._call("/se/log", {"type": "browser"})
        assert isinstance(said, list)
        return [str(one["message"]) for one in said]

    def screen(self, width: int, height: int, theme: str = "light") -> None:
        """Look at it so."""
        size = {"width": width, "height": height, "deviceScaleFactor": 1, "mobile": width < 500}
        theme_is = {"features": [{"name": "prefers-color-scheme", "value": theme}]}
        self.devtools("Emulation.setDeviceMetricsOverride", **size)
        self.devtools("Emulation.setEmulatedMedia", **theme_is)

    def devtools(self, command: str, **said: object) -> dict[str, Any]:
        """Chromium's own protocol."""
        answer = self._call("/goog/cdp/execute", {"cmd": command, "params": said})
        assert isinstance(answer, dict)
        return answer

    def picture(self, path: Path) -> None:
        """What it looks like."""
        path.write_bytes(base64.b64decode(str(self._call("/screenshot"))))


@contextlib.contextmanager
def browser(folder: Path) -> Iterator[Browser]:
    """It is gone afterwards, and so are its files."""
    assert DRIVER is not None
    (port,) = free_ports(1)
    driver = subprocess.Popen([DRIVER, f"--port={port}"], stdout=subprocess.DEVNULL)
    arguments = [*QUIET, f"--user-data-dir={folder / 'chromium'}"]
    if os.geteuid() == 0:  # else it does not start
        arguments.append("--no-sandbox")
    wanted = {"goog:chromeOptions": {"args": arguments}, "goog:loggingPrefs": {"browser": "ALL"}}
    root = Browser(f"http://127.0.0.1:{port}")
    session = None
    try:
        for _ in range(200):
            with contextlib.suppress(OSError):
                root._call("/status")
                break
            time.sleep(0.05)
        made = root._call("/session", {"capabilities": {"alwaysMatch": wanted}})
        assert isinstance(made, dict)
        session = f"http://127.0.0.1:{port}/session/{made['sessionId']}"
        yield Browser(session)
    finally:
        if session is not None:
            urllib.request.urlopen(
                urllib.request.Request(session, method="DELETE"), timeout=30
            ).close()
        driver.terminate()
        driver.wait()

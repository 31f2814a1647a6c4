"""Prometheus' own programs, for the tests that ask them, and what a process tells them.

scripts/test unpacks the package where they are not installed. Nothing here runs as a service.
"""

import contextlib
import json
import re
import shutil
import subprocess
import time
import urllib.parse
from http import HTTPStatus
from pathlib import Path

import pytest

from oms.datadir.ports import free_ports
from tests.support.http_client import fetch

PATIENCE_S = 30.0
MONITORING = Path(__file__).parents[2] / "config" / "monitoring"
UNPACKED = Path(__file__).parents[2] / "build" / "prometheus" / "usr" / "bin"
_SAMPLE = re.compile(r"^(\w+(?:\{[^}]*\})?) (\S+)$", re.MULTILINE)


def program(name: str) -> str:
    """Where it is; the test is skipped if it is nowhere."""
    found = shutil.which(name) or shutil.which(name, path=str(UNPACKED))
    if found is None:
        pytest.skip(f"{name} is not here: scripts/test unpacks Debian's package prometheus")
    return found


def complaints(text: str) -> str:
    """What promtool has against an answer to a scrape."""
    done = subprocess.run(
        [program("promtool"), "check", "metrics"],
        input=text, capture_output=True, check=False, text=True,
    )  # fmt: skip
    return done.stdout + done.stderr


def values(text: str) -> dict[str, float]:
    """Every sample, by its name with labels."""
    return {name: float(value) for name, value in _SAMPLE.findall(text)}


def get(address: str, path: str) -> tuple[int, str]:
    """Status and text of a page of a process on this machine."""
    reply = fetch(f"http://{address}{path}")
    return reply.status, reply.content.decode()


class Prometheus:
    """Debian's, with our files and a shorter interval. `edit` changes the text of each file."""

    def __init__(self, folder, targets, edit=str):
        command = program("prometheus")  # or the test is skipped
        for file in MONITORING.glob("*.yml"):
            text = file.read_text().replace("_interval: 5s", "_interval: 1s")
            (folder / file.name).write_text(edit(text))
        (folder / "quorate.json").write_bytes(targets.read_bytes())
        self.address = f"127.0.0.1:{free_ports(1)[0]}"
        self._log = (folder / "log").open("wb")
        self.process = subprocess.Popen(
            [
                command,
                f"--config.file={folder / 'prometheus.yml'}",
                f"--storage.tsdb.path={folder / 'data'}",
                f"--web.listen-address={self.address}",
            ],
            stderr=self._log,
        )

    def query(self, expression):
        """The series that it answers with; none while it is starting."""
        status, text = get(
            self.address, f"/api/v1/query?{urllib.parse.urlencode({'query': expression})}"
        )
        assert status in {HTTPStatus.OK, HTTPStatus.SERVICE_UNAVAILABLE}, (expression, text)
        return json.loads(text)["data"]["result"] if status == HTTPStatus.OK else []

    def wait_answers(self, silent, count=1):
        """Until each expression has so many series."""
        deadline = time.monotonic() + PATIENCE_S
        while silent:
            assert time.monotonic() < deadline, silent
            time.sleep(0.2)
            with contextlib.suppress(OSError):  # it has just been started
                silent = [one for one in silent if len(self.query(one)) < count]

    def close(self):
        """End it."""
        self.process.kill()
        self.process.wait()
        self._log.close()

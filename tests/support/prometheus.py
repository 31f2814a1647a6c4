"""Prometheus' own programs, for the tests that ask them, and what a process tells them.

scripts/test unpacks the package where they are not installed. Nothing here runs as a service.
"""

import re
import shutil
import subprocess
from pathlib import Path

import pytest

from tests.support.http_client import fetch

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

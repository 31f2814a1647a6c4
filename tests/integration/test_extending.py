"""Applies the examples of docs/extending.md to a copy of the source, and runs them."""

import os
import re
import shutil
import socket
import subprocess
import sys
import textwrap
from pathlib import Path

import pytest

from oms.datadir.processes import Processes
from oms.messages.limits.table import APPENDED
from oms.messages.reasons import RejectReason
from tests.support.oms_command import oms_here

pytestmark = [pytest.mark.integration, pytest.mark.timeout(240)]

ROOT = Path(__file__).resolve().parents[2]
# The page's example takes the first free bit and reason, which a contributor may have used since.
PAGE = (
    (ROOT / "docs/extending.md")
    .read_text("utf-8")
    .replace("1 << 14,", f"1 << {14 + len(APPENDED)},")
    .replace(" 91", f" {max(91, max(RejectReason) + 1)}")
)
WALKS = dict(re.findall(r"(?ms)^## (.+?)\n(.+?)(?=^## |\Z)", PAGE))
CODE_LINES_MAX = 20
PLACE = re.compile(r"# (\S+), (above|below|instead of) `(.+)`\n")
OMS = "import sys; from oms.cli.main import main; sys.argv[0] = 'oms'; main()"
# An account's minimum is 1.00, and the orders are worth 1.00 and 0.99.
CHECK_IN_ADVANCE = """
from unittest.mock import Mock
from oms.gateways.dialects.binance.filters import Measure, _exceeded_appended_limit
from oms.messages.limits.table import APPENDED
limits = Mock(**{row.name: 0 for row in APPENDED} | {"min_order_value": 10_000})
for value in (10_000, 9_900):
    breach = _exceeded_appended_limit({Measure.ORDER_VALUE: value}, Mock(), Mock(limits=limits))
    print(breach and (breach[0].name, breach[1].limit))
"""


@pytest.fixture
def tree(tmp_path):
    """The source: each file is a link, until a test writes into it."""
    path = tmp_path / "source"
    for name in ("config", "gateways", "oms"):
        skipped = shutil.ignore_patterns("__pycache__")
        shutil.copytree(
            ROOT / name, path / name, symlinks=True, copy_function=os.symlink, ignore=skipped
        )
    for name in ("scripts", "tests"):
        (path / name).symlink_to(ROOT / name)
    return path


@pytest.fixture
def data(tmp_path):
    """A folder for a venue, which is stopped at the end."""
    yield tmp_path / "venue"
    Processes(tmp_path / "venue/run", tmp_path / "venue/logs").stop(["l1", "g1", "n1"], 5)


def blocks(walk, language):
    """The code blocks of a section, without the indentation of their list items."""
    found = re.findall(rf"(?s)```{language}\n(.*?) *```", WALKS[walk])
    return [textwrap.dedent(block) for block in found]


def follow(tree, walk):
    """Write what the page has into the files that it names."""
    for code in blocks(walk, "(?:python|cython)"):
        _, *parts = PLACE.split(code)
        for name, side, line, added in zip(*[iter(parts)] * 4, strict=True):
            before = (tree / name).read_text("utf-8")
            [found] = re.finditer(rf"(?m)^{re.escape(line)}.*\n", before)
            start = found.end() if side == "below" else found.start()
            end = found.start() if side == "above" else found.end()
            (tree / name).unlink()
            (tree / name).write_text(before[:start] + added + before[end:], "utf-8")


def run(tree, *words):
    """A program of the copy; what it printed."""
    done = subprocess.run(
        [sys.executable, *map(str, words)],
        cwd=tree, env=os.environ | {"PYTHONPATH": str(tree)}, capture_output=True, text=True,
        check=False,
    )  # fmt: skip
    assert done.returncode == 0, done.stdout + done.stderr
    return done.stdout


def test_each_walk_is_short_and_names_what_there_is():
    assert len(WALKS) == 4
    for walk, text in WALKS.items():
        assert 0 < "".join(blocks(walk, "python")).count("\n") <= CODE_LINES_MAX, walk
        for name in re.findall(r"`([\w/]+(?:/[\w.]+))`", text):
            folders = (ROOT, ROOT / "oms/_core")
            is_new = name.startswith("gateways/lines")
            assert is_new or any((folder / name).exists() for folder in folders), name


def test_a_new_order_type(tree):
    """The reference engine plays it."""
    follow(tree, "Add an order type")
    [scenario] = blocks("Add an order type", "text")
    (tree / "best.scn").write_text(scenario)
    played = run(tree, "-m", "tests.scenarios.play", "best.scn")
    assert "> bob executed #1 100 @ 10.00 removed, 50 left" in played
    assert "> bob canceled #1 50, 0 left" in played
    [shown] = blocks("Add an order type", "console")
    assert shown == f"$ python -m tests.scenarios.play best.scn\n{played}"


def test_a_new_risk_check(tree):
    """The reference engine plays it. `test_extending_compiled.py` builds the other engine."""
    follow(tree, "Add a risk check")
    run(tree, "-m", "scripts.reference.limit_fields")
    [scenario] = blocks("Add a risk check", "text")
    (tree / "minimum.scn").write_text(scenario)
    played = run(tree, "-m", "tests.scenarios.play", "minimum.scn")
    assert played.count("VALUE_BELOW_MIN") == 2
    [shown] = blocks("Add a risk check", "console")
    assert shown == f"$ python -m tests.scenarios.play minimum.scn\n{played}"
    assert run(tree, "-c", CHECK_IN_ADVANCE) == "None\n('VALUE_BELOW_MIN', 10000)\n"


@pytest.mark.usefixtures("binary_only")
def test_a_new_gateway_and_a_new_report(tree, data):
    """An order by the one is in the other."""
    follow(tree, "Add a report")
    (tree / "gateways/lines").mkdir()
    shutil.copy(tree / "tests/support/lines_gateway.py", tree / "gateways/lines/main.py")
    follow(tree, "Add a gateway")
    done = oms_here("up", "--data", str(data), "--nodes", "1", "--no-projector", environment={})
    assert done.returncode == 0, done.stdout + done.stderr
    said = run(tree, "-c", OMS, "gateway", "add", "--protocol", "lines", "--data", data)
    [port] = re.findall(r"lines gateway l1 \(lines\) at 127\.0\.0\.1:(\d+)", said)
    [password] = re.findall(r"(?m)^GUEST +(\S+)", (data / "first-logins.txt").read_text())
    with (
        socket.create_connection(("127.0.0.1", int(port)), 60) as client,
        client.makefile("r") as answers,
    ):
        asked = "BUY 10 ALDER 90.00 a1\nBUY 10 NOSUCH 90.00 a2"
        client.sendall(f"GUEST {password}\n{asked}\n".encode())
        assert [next(answers) for _ in range(3)] == [
            "LOGGED_IN\n", "ORDER_ACCEPTED a1 10\n", "ORDER_REJECTED a2 0\n"
        ]  # fmt: skip
    assert blocks("Add a gateway", "text") == ["LOGGED_IN\nORDER_ACCEPTED a1 10\n"]
    assert "UNKNOWN_INSTRUMENT" in run(tree, "-c", OMS, "report", "rejected", "--data", data)

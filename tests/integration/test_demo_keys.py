"""`oms demo` at a terminal: what its keys do, and what it prints then."""

import os
import pty
import re
import subprocess
import sys
import termios
from pathlib import Path

import pytest

from tests.support.leftovers import processes_of

pytestmark = [pytest.mark.integration, pytest.mark.timeout(120)]

ROOT = Path(__file__).resolve().parents[2]
LOG_IN = """
import os, sys
os.login_tty(0)
os.execv(sys.executable, [sys.executable, *sys.argv[1:]])
"""


class Terminal:
    """A terminal with the demo in it: its screen and its keys."""

    def __init__(self, folder):
        self._ours, theirs = pty.openpty()
        termios.tcsetwinsize(theirs, (24, 150))
        self.shown = ""
        self.demo = subprocess.Popen(
            [sys.executable, "-c", LOG_IN, "-m", "oms.cli.main", "demo", "--rate", "200"],
            env=dict(os.environ, PYTHONPATH=str(ROOT), TMPDIR=str(folder)),
            stdin=theirs, stdout=theirs, stderr=theirs,
        )  # fmt: skip
        os.close(theirs)

    def press(self, key):
        os.write(self._ours, key)

    def wait(self, pattern):
        """Until the screen has had this since the last time."""
        while not (found := re.search(pattern, self.shown)):
            self.shown += os.read(self._ours, 4096).decode()
        self.shown = self.shown[found.end() :]
        return found


def test_a_key_kills_the_leader_and_another_ends_it(tmp_path):
    """At k it prints at once how long the market stood still, at q what it still waits for."""
    terminal = Terminal(tmp_path)
    terminal.wait(r"orders [1-9]")
    terminal.press(b"k")
    told = terminal.wait(
        r"(n\d) was killed: orders were accepted again after (\d+) ms, 0 lost, 0 duplicated\r\n"
    )
    assert int(told[2]) > 0
    terminal.press(b"q")
    terminal.wait("Ctrl-C to skip the final audit")
    terminal.wait("waiting for the last responses")
    terminal.wait("PASSED: nothing lost, nothing duplicated")
    assert terminal.demo.wait(60) == 0
    assert not list(tmp_path.iterdir())
    assert not processes_of(tmp_path)

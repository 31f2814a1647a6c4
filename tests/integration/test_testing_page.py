"""docs/testing.md, run: its files are a project of their own, whose tests pass."""

import os
import re
import subprocess
import sys
from pathlib import Path

import pytest

pytestmark = [pytest.mark.before_merge, pytest.mark.integration, pytest.mark.timeout(120)]

ROOT = Path(__file__).resolve().parents[2]
TEXT = (ROOT / "docs" / "testing.md").read_text(encoding="utf-8")
BLOCKS = re.findall(r"```(\w*)\n(.*?)```", TEXT, re.DOTALL)
MY_ENGINE = """
import configparser
from types import SimpleNamespace
from tests.support.fix_client import FixClient

def start(settings_file):
    settings = configparser.ConfigParser()
    settings.read(settings_file)
    session = settings["SESSION"]
    address = session["SocketConnectHost"], int(session["SocketConnectPort"])
    client = FixClient(address, session["SenderCompID"], session["Password"])
    answer = client.log_on((b"141", b"Y"))
    client.close()
    return SimpleNamespace(is_logged_on=answer[b"35"] == b"A")
"""


def run_pytest(folder):
    """As in a project of its own; what it prints."""
    environment = dict(os.environ, PYTHONPATH=str(ROOT), PYTEST_DISABLE_PLUGIN_AUTOLOAD="1")
    plugins = ["-p", "oms.local.pytest_plugin", "-p", "oms.lab.pytest_plugin"]
    run = subprocess.run(
        [sys.executable, "-m", "pytest", "-q", *plugins, "--rootdir", str(folder), str(folder)],
        env=environment, cwd=folder, capture_output=True, text=True, timeout=100, check=False,
    )  # fmt: skip
    return run.stdout + run.stderr


def test_the_tests_of_the_page_pass(tmp_path):
    """Every block of Python is a file, named in its first line."""
    (tmp_path / "my_engine.py").write_text(MY_ENGINE)
    count = 0
    for language, block in BLOCKS:
        if language == "python":
            name = block.splitlines()[0].removeprefix("# ")
            assert name.endswith(".py"), name
            (tmp_path / name).write_text(block)
            count += block.count("\ndef test_")
        else:
            assert language == "sh", block  # test_container.py has these
    assert count > 1
    said = run_pytest(tmp_path)
    assert f"{count} passed" in said, said

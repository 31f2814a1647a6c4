"""The files in docs/testing.md and docs/fault-injection.md form a project whose tests pass."""

import os
import subprocess
import sys
from pathlib import Path

import pytest

from tests.support.page_examples import code_blocks

pytestmark = [pytest.mark.integration, pytest.mark.timeout(120)]

ROOT = Path(__file__).resolve().parents[2]
BLOCKS = [*code_blocks("testing.md"), *code_blocks("fault-injection.md")]
COMMAND_TEST = """
import subprocess
import sys

def test_the_command(venue):
    words = [str(venue.folder.path) if word == "DIR" else word for word in {words!r}]
    command = [sys.executable, "-m", "oms.cli.main", *words]
    assert subprocess.check_output(command, text=True) == {output!r}
    venue.provoke("BOT", "none")
"""


def run_pytest(folder):
    """As in a project of its own; what it prints."""
    environment = dict(os.environ, PYTHONPATH=str(ROOT), PYTEST_DISABLE_PLUGIN_AUTOLOAD="1")
    plugins = ["-p", "pytest_quorate.venue", "-p", "pytest_quorate.lab"]
    run = subprocess.run(
        [sys.executable, "-m", "pytest", "-q", *plugins, "--rootdir", str(folder), str(folder)],
        env=environment, cwd=folder, capture_output=True, text=True, timeout=100, check=False,
    )  # fmt: skip
    return run.stdout + run.stderr


def test_the_tests_of_the_page_pass(tmp_path):
    """Every block of Python is a file, named in its first line."""
    count = 0
    for language, block in BLOCKS:
        if language == "python":
            name = block.splitlines()[0].removeprefix("# ")
            assert name.endswith(".py"), name
            (tmp_path / name).write_text(block)
            count += block.count("\ndef test_")
        elif block.startswith("$ oms "):
            command, _, output = block.partition("\n")
            test = COMMAND_TEST.format(words=command.split()[2:], output=output)
            (tmp_path / "test_the_command.py").write_text(test)
            count += 1
        elif block.startswith("$ pytest "):
            shown = (tmp_path / block.split()[3]).read_text().count("\ndef test_")
            assert f"\n{shown} passed in " in block
        else:
            pytest.fail(f"no test runs this block:\n{block}")
    assert count > 1
    said = run_pytest(tmp_path)
    assert f"{count} passed" in said, said

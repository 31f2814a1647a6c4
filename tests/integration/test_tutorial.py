"""Follows docs/tutorial.md in one shell, and compares each command's output with the page."""

import json
import os
import re
import subprocess
import sys
from pathlib import Path

import pytest

from tests.support.page_examples import code_blocks

pytestmark = [pytest.mark.integration, pytest.mark.timeout(300)]

EXAMPLE_PORTS = {"g1": "16673", "h1": "25101"}
END = "end of command, exit code"


class Shell:
    """A shell that keeps its variables between commands."""

    def __init__(self, process):
        self._process = process

    def run(self, command):
        """Return the command's output and its exit code."""
        self._process.stdin.write(f"{{ {command}\n}} < /dev/null\necho {END} $?\n")
        self._process.stdin.flush()
        lines = []
        for line in self._process.stdout:
            if line.startswith(END):
                return "".join(lines), int(line.removeprefix(END))
            lines.append(line)
        pytest.fail(f"the shell exited during {command}")


@pytest.fixture
def shell(tmp_path):
    environment = {key: value for key, value in os.environ.items() if not key.startswith("PYTEST")}
    environment["PATH"] = f"{Path(sys.executable).parent}:{os.environ['PATH']}"
    with subprocess.Popen(
        ["bash"], cwd=tmp_path, env=environment, text=True,
        stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=subprocess.STDOUT,
    ) as process:  # fmt: skip
        try:
            yield Shell(process)
        finally:
            down = ["oms", "down", "--data", str(tmp_path / "venue")]
            subprocess.run(down, env=environment, capture_output=True, check=False)


def values_of_this_run(shell):
    """The reader's replacements for the page's example ports and its placeholder."""
    text, _ = shell.run("oms status")
    values = {
        example: re.search(rf" {name} .* at 127\.0\.0\.1:(\d+)", text)[1]
        for name, example in EXAMPLE_PORTS.items()
    }
    nodes = json.loads(shell.run("oms status --json")[0])["nodes"]
    [leader] = [node for node in nodes if node["role"] == "leader"]
    return values | {"LEADER_PID": str(leader["pid"])}


def substituted(text, values):
    return re.sub(r"\w+", lambda word: values.get(word[0], word[0]), text)


def pattern(expected):
    """`...` matches any text within a line. On a line of its own, it matches any lines."""
    return "".join(
        r"(?:.*\n)*?" if line == "..." else re.escape(line).replace(r"\.\.\.", ".*") + "\n"
        for line in expected.splitlines()
    )


def test_every_command_prints_what_the_tutorial_shows(shell, tmp_path):
    values = {}
    count = 0
    for language, block in code_blocks("tutorial.md"):
        if language != "console":
            name = block.splitlines()[0].removeprefix("# ")
            (tmp_path / name).write_text(substituted(block, values))
            continue
        _, *pieces = re.split(r"^\$ ((?:.*\\\n)*.*)\n", block, flags=re.MULTILINE)
        for command, expected in zip(pieces[::2], pieces[1::2], strict=True):
            output, code = shell.run(substituted(command, values))
            if command.startswith(("oms up --config", "oms status")):
                values = values_of_this_run(shell)
            assert re.fullmatch(pattern(substituted(expected, values)), output), (command, output)
            assert code == int(command.partition("# exit code ")[2] or 0), (command, output)
            count += 1
    assert count > 15


def test_the_failover_test_of_the_readme_passes(venue, venue_client):
    [code] = [block for _, block in code_blocks("../README.md") if "def test_" in block]
    names = {}
    exec(code, names)
    names["test_a_subscriber_receives_a_fill_through_a_failover"](venue, venue_client)
    assert None in venue.pids().values()

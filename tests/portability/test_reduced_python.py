"""Whole venues under a Python that lacks the calls which uv's builds or macOS lack."""

import json
import subprocess
import sys
from pathlib import Path

import pytest

from oms.local.venue import LocalVenue
from oms.runtime.children import module_command
from tests.portability.pretending import reduced_environment
from tests.support.http_client import fetch

EXERCISE = Path(__file__).with_name("exercise.py")


def run(pretended, *command):
    return subprocess.run(
        [str(word) for word in command],
        env=reduced_environment(pretended),
        capture_output=True,
        text=True,
        check=False,
    )


def oms(*words):
    return run("macos", *module_command("oms.cli.main"), *words)


@pytest.mark.integration
@pytest.mark.parametrize("pretended", ["old-libc", "macos"])
def test_the_lab_the_client_and_a_temporary_venue_work(pretended):
    done = run(pretended, sys.executable, EXERCISE)
    assert done.returncode == 0, done.stderr
    assert not Path(done.stdout.strip()).parent.exists()


@pytest.mark.integration
def test_a_venue_is_operated_without_linux(tmp_path):
    data = tmp_path / ("a long name " * 10).strip()
    try:
        for words in (["up"], ["backup", tmp_path / "backup"], ["admin", "show", "totals"]):
            done = oms(*words, "--data", data)
            assert done.returncode == 0, done.stdout + done.stderr
        status = json.loads(oms("status", "--json", "--data", data).stdout)
        metrics = fetch(f"http://{status['nodes'][0]['metrics']}/metrics").ok()
        assert b"\nprocess_resident_memory_bytes " in metrics.content
    finally:
        stopped = oms("down", "--data", data)
    assert "n1, n2, n3" in stopped.stdout
    assert not LocalVenue.open(data).is_running


@pytest.mark.parametrize(
    "words",
    [
        ["chaos"],
        ["run-bot", "--as", "GUEST", "--data", ".", "true"],
        ["install-systemd", "--data", "."],
    ],
    ids=lambda words: words[0],
)
def test_a_command_that_needs_linux_reports_that(words):
    done = oms(*words)
    assert done.returncode == 1
    assert f"`oms {words[0]}` requires Linux" in done.stderr

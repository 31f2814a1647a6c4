"""examples/, as somebody has it who copied it: the tests of each example pass."""

import os
import re
import shutil
import subprocess
import sys
from pathlib import Path

import pytest

from oms.config import VenueConfig, load
from oms.datadir.processes import CONTROL
from oms.local.venue import LocalVenue
from tests.support import go_example
from tests.support.foreign_dictionary import JARS

pytestmark = [pytest.mark.integration, pytest.mark.timeout(120)]

ROOT = Path(__file__).resolve().parents[2]


def test_the_workflow_of_the_bot_passes(tmp_path):
    """With the plugins that pytest finds by itself once the package is installed."""
    project = tmp_path / "bot"
    shutil.copytree(ROOT / "examples" / "bot", project)
    workflow = (project / ".github" / "workflows" / "test.yml").read_text()
    *_, install, command = re.findall(r"^ +- run: (.*)$", workflow, re.MULTILINE)
    assert install.startswith("pip install pytest ")
    environment = dict(
        os.environ, PYTHONPATH=str(ROOT), PYTEST_DISABLE_PLUGIN_AUTOLOAD="1",
        PYTEST_ADDOPTS="-q -p pytest_quorate.venue -p pytest_quorate.lab --rootdir .",
    )  # fmt: skip
    run = subprocess.run(
        [sys.executable, "-m", *command.split()], env=environment, cwd=project,
        capture_output=True, text=True, timeout=100, check=False,
    )  # fmt: skip
    assert "3 passed" in run.stdout, run.stdout + run.stderr


@pytest.mark.timeout(400)
def test_the_fix_certification_suite_passes(tmp_path):
    if not shutil.which("java") or not any(JARS.glob("quickfixj-core*.jar")):
        pytest.skip("Java or QuickFIX/J is not installed; `scripts/test --all` fetches QuickFIX/J")
    project = tmp_path / "fix_certification"
    shutil.copytree(ROOT / "examples" / "fix_certification", project)
    artifacts = re.findall(r"<artifactId>(quickfixj-.*)<", (project / "pom.xml").read_text())
    assert sorted([*artifacts, "quickfixj-base"]) == sorted(  # The core depends on the base.
        jar.name.rpartition("-")[0] for jar in JARS.glob("quickfixj-*.jar")
    )
    (command,) = re.findall(r"^pytest .*$", (project / "README.md").read_text(), re.MULTILINE)
    environment = dict(
        os.environ, PYTHONPATH=str(ROOT), PYTEST_DISABLE_PLUGIN_AUTOLOAD="1",
        PYTEST_ADDOPTS="-q -p pytest_quorate.venue --rootdir .", QUICKFIXJ_JARS=str(JARS),
    )  # fmt: skip
    run = subprocess.run(
        [sys.executable, "-m", *command.split()], env=environment, cwd=project,
        capture_output=True, text=True, timeout=380, check=False,
    )  # fmt: skip
    assert "\n24 passed in " in run.stdout, run.stdout + run.stderr
    assert (project / "certification.xml").exists()


@pytest.mark.timeout(300)
@go_example.needs_go
def test_the_suite_in_go_passes_twice_on_one_venue(tmp_path):
    program = go_example.build(tmp_path)
    config = load(ROOT / "config/dev.toml", VenueConfig)
    with LocalVenue.temporary(config, others=["http"], administers=True) as venue:
        host, port = venue.addresses_of("http")[0]
        for _ in range(2):
            run = subprocess.run(
                [program, "-test.v"], env={"QUORATE_URL": f"http://{host}:{port}"},
                capture_output=True, text=True, check=False,
            )  # fmt: skip
            go_example.assert_passed(run.stdout + run.stderr)
        assert not venue.wait_gone(CONTROL, 0)
        venue.stop()
        assert venue.wait_gone(CONTROL, 0)

"""What others install: built as scripts/release builds it, and at work far from the checkout.

Fetches the dependencies from the package registry, as pip's own settings say. The engine is not
optimized: this is about what the package holds, and the compiler needs a fraction of the time.
"""

import json
import os
import subprocess
import sys
import tomllib
from pathlib import Path

import pytest

from tests.unit.replay.recordings import LINES, written

pytestmark = [pytest.mark.before_merge, pytest.mark.integration, pytest.mark.timeout(400)]

ROOT = Path(__file__).resolve().parents[2]


def run(folder, *command, **environment):
    """What it prints, run in `folder` with nothing that could lead back to the checkout."""
    kept = {name: text for name, text in os.environ.items() if not name.startswith("PYTHON")}
    done = subprocess.run(
        [str(word) for word in command], cwd=folder, env=kept | environment,
        capture_output=True, text=True, check=False,
    )  # fmt: skip
    assert done.returncode == 0, done.stdout + done.stderr
    return done.stdout


@pytest.fixture(scope="module")
def prefix(tmp_path_factory):
    """An environment that has the wheel and what it depends on, and nothing else."""
    folder = tmp_path_factory.mktemp("a stranger's place")
    compiler = tmp_path_factory.mktemp("compiler") / "cc"
    compiler.write_text('#!/bin/sh\nexec gcc "$@" -O0\n')  # the last one holds
    compiler.chmod(0o755)
    release = (ROOT / "scripts/release", "--into", folder / "dist", sys.executable)
    run(folder, *release, CC=str(compiler))
    assert len(list(folder.glob("dist/quorate_venue-*.tar.gz"))) == 1
    [wheel] = folder.glob("dist/quorate_venue-*.whl")
    assert "manylinux" in wheel.name
    run(folder, sys.executable, "-m", "venv", "--without-pip", folder / "venv")
    pip = (sys.executable, "-m", "pip", "--python", folder / "venv/bin/python", "install")
    run(folder, *pip, "-c", ROOT / "requirements.lock", wheel)
    return folder / "venv"


def test_an_installed_venue_trades(prefix, tmp_path):
    day = written(tmp_path, "day.csv", LINES)
    report = json.loads(run(tmp_path, prefix / "bin/oms", "replay", day, "--json"))
    assert report["trades"] == 4
    assert len(report["nodes"]) == 3
    assert len({node["digest"] for node in report["nodes"]}) == 1


def test_it_says_the_version_of_the_project(prefix, tmp_path):
    project = tomllib.loads((ROOT / "pyproject.toml").read_text())["project"]
    assert run(tmp_path, prefix / "bin/oms", "version") == f"quorate {project['version']}\n"


def test_it_brings_types_and_sample_configurations(prefix, tmp_path):
    marks = "import oms, gateways; print(oms.__path__[0], gateways.__path__[0], sep='\\n')"
    for package in run(tmp_path, prefix / "bin/python", "-c", marks).splitlines():
        assert Path(package).is_relative_to(prefix)
        assert (Path(package) / "py.typed").exists()
    assert (Path(package).parent / "oms/grpc/quorate_pb2.pyi").exists()
    for sample in ROOT.glob("config/*.toml"):
        assert (prefix / "share/quorate/config" / sample.name).read_bytes() == sample.read_bytes()

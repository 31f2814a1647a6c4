"""The program of a released commit, built beside this one: what users have before they upgrade."""

import os
import subprocess
import sys
from pathlib import Path

import pytest

ROOT = Path(__file__).resolve().parents[2]
RELEASES = {
    "0.16.0": "981934dd",  # The first that can be upgraded without a stop.
    "0.28.0": "d0890ce7",  # The last without the compiled data plane.
}
BUILD_S = 1_200
_OMS = "import sys; from oms.cli.main import main; sys.argv[0] = 'oms'; main()"


def build(tree: Path, commit: str) -> None:
    """Extract and compile a release, and write its metadata. Skips where there is no history."""
    tree.mkdir()
    archive = subprocess.run(["git", "archive", commit], cwd=ROOT, capture_output=True, check=False)
    if archive.returncode:
        pytest.skip(f"this clone has no commit {commit}: {archive.stderr.decode().strip()}")
    subprocess.run(["tar", "-x"], cwd=tree, input=archive.stdout, check=True)
    subprocess.run(
        [sys.executable, "setup.py", "-q", "egg_info", "build_ext", "--inplace"],
        cwd=tree, capture_output=True, check=True, timeout=BUILD_S,
    )  # fmt: skip


def oms(tree: Path, folder: Path, *words: str) -> str:
    """Type a command of the program in `tree`; what it printed."""
    environment = os.environ | {"PYTHONPATH": str(tree), "OMS_DATA": str(folder / "venue")}
    done = subprocess.run(
        [sys.executable, "-c", _OMS, *words],
        cwd=folder, env=environment, capture_output=True, text=True, check=False,
    )  # fmt: skip
    assert done.returncode == 0, f"{words}: {done.stdout}{done.stderr}"
    return done.stdout

"""Builds and runs earlier releases, which users have before they upgrade.

A build takes minutes, so it is kept in `build/releases` for later test runs.
"""

import fcntl
import os
import shutil
import subprocess
import sys
import sysconfig
from pathlib import Path

import pytest

ROOT = Path(__file__).resolve().parents[2]
RELEASES = {
    "0.13.0": "981934dd",  # The first that can be upgraded without a stop.
    "0.28.0": "d0890ce7",  # The last without the compiled data plane.
}
BUILD_S = 1_200
_CACHE = ROOT / "build" / "releases"
_OMS = "import sys; from oms.cli.main import main; sys.argv[0] = 'oms'; main()"


def tree_of(release: str) -> Path:
    """Return the source tree of a release, compiled for this interpreter."""
    commit = RELEASES[release]
    name = f"{commit}-{sysconfig.get_config_var('SOABI')}"
    tree, complete = _CACHE / name, _CACHE / f"{name}.complete"
    _CACHE.mkdir(parents=True, exist_ok=True)
    with (_CACHE / f"{name}.lock").open("w") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        if not (complete.exists() and tree.exists()):
            complete.unlink(missing_ok=True)
            shutil.rmtree(tree, ignore_errors=True)  # An earlier build was interrupted.
            _build(tree, commit)
            complete.touch()
    return tree


def _build(tree: Path, commit: str) -> None:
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


def oms(tree: Path, folder: Path, *words: str, code: int = 0) -> str:
    """Run a command of the release in `tree`; return stdout, or stderr if `code` is not 0."""
    environment = os.environ | {"PYTHONPATH": str(tree), "OMS_DATA": str(folder / "venue")}
    done = subprocess.run(
        [sys.executable, "-c", _OMS, *words],
        cwd=folder, env=environment, capture_output=True, text=True, check=False,
    )  # fmt: skip
    assert done.returncode == code, f"{words}: {done.stdout}{done.stderr}"
    return done.stderr if code else done.stdout

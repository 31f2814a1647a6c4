"""Builds and runs earlier releases, which users have before they upgrade.

Each test process extracts its own copy, and compiles it without optimization through the build
cache. The copy is deleted when the process exits.
"""

import atexit
import functools
import os
import shutil
import subprocess
import sys
import tempfile
from pathlib import Path

import pytest

from oms.datadir.ports import RANGE_VARIABLE, port_range
from tests.support.building import BUILD_IN_PLACE, unoptimized_compiler

ROOT = Path(__file__).resolve().parents[2]
RELEASES = {
    "0.13.0": "981934dd",  # The first that can be upgraded without a stop.
    "0.28.0": "d0890ce7",  # The last without the compiled data plane.
    "0.34.3": "3d369e98",  # The last without standby.
    "0.35.0": "c6c86dce",  # The last without sparse statuses.
    "0.36.0": "e9f86194",  # The last without the admission of empty nodes.
    "0.37.0": "c644f038",  # The last whose leader waits for its own disk.
    "0.38.0": "16be8723",  # The last whose nodes report `event_seq` only for an account.
}
BUILD_S = 1_200
_OMS = "import sys; from oms.cli.main import main; sys.argv[0] = 'oms'; main()"


@functools.cache
def tree_of(release: str) -> Path:
    """Return the source tree of a release, compiled for this interpreter."""
    directory = Path(tempfile.mkdtemp(prefix="quorate-released-"))
    atexit.register(shutil.rmtree, directory, ignore_errors=True)
    tree = directory / "tree"
    _build(tree, RELEASES[release])
    return tree


def _build(tree: Path, commit: str) -> None:
    """Extract and compile a release, and write its metadata. Skips where there is no history."""
    tree.mkdir()
    archive = subprocess.run(["git", "archive", commit], cwd=ROOT, capture_output=True, check=False)
    if archive.returncode:
        pytest.skip(f"this clone has no commit {commit}: {archive.stderr.decode().strip()}")
    subprocess.run(["tar", "-x"], cwd=tree, input=archive.stdout, check=True)
    done = subprocess.run(
        [*BUILD_IN_PLACE, "egg_info"],
        cwd=tree, env=os.environ | {"CC": unoptimized_compiler(tree.parent)},
        capture_output=True, text=True, check=False, timeout=BUILD_S,
    )  # fmt: skip
    assert done.returncode == 0, done.stderr[-4000:]


def oms(tree: Path, folder: Path, *words: str, code: int = 0) -> str:
    """Run a command of the release in `tree`; return stdout, or stderr if `code` is not 0."""
    environment = os.environ | {"PYTHONPATH": str(tree), "OMS_DATA": str(folder / "venue")}
    # Older releases know no share of a worker, and would take ports of other workers' venues.
    ports = port_range()
    environment[RANGE_VARIABLE] = f"{ports[0]}-{ports[-1]}"
    done = subprocess.run(
        [sys.executable, "-c", _OMS, *words],
        cwd=folder, env=environment, capture_output=True, text=True, check=False,
    )  # fmt: skip
    assert done.returncode == code, f"{words}: {done.stdout}{done.stderr}"
    return done.stderr if code else done.stdout

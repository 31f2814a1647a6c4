"""Builds and runs earlier releases, which users have before they upgrade.

Each release has a directory in build/released, with its source and a virtual environment. That
environment has Python 3.11 and the versions in the release's own requirements.lock. The first test
that needs a release builds it, without optimization and through the build cache. Other workers and
later runs use the same directory, so a test must never write to it.
"""

import fcntl
import functools
import os
import shutil
import subprocess
import sys
import tomllib
from collections.abc import Callable
from pathlib import Path
from typing import Final

import pytest

from oms.datadir.ports import RANGE_VARIABLE, port_range
from scripts.build_cache.store import key_of
from tests.support.building import BUILD_IN_PLACE, unoptimized_compiler
from tests.support.fix_engine import fetched

ROOT: Final = Path(__file__).resolve().parents[2]
RELEASES: Final = {
    "0.13.0": "981934dd",  # The first that can be upgraded without a stop.
    "0.28.0": "d0890ce7",  # The last without the compiled data plane.
    "0.34.3": "3d369e98",  # The last without standby.
    "0.35.0": "c6c86dce",  # The last without sparse statuses.
    "0.36.0": "e9f86194",  # The last without the admission of empty nodes.
    "0.37.0": "c644f038",  # The last whose leader waits for its own disk.
    "0.38.0": "16be8723",  # The last whose nodes report `event_seq` only for an account.
    "0.39.0": "1bd054dc",  # The last for Python 3.11.
}
PYTHON_VERSION: Final = "3.11"  # The lock of every release above was made for this version.
BUILD_S: Final = 1_200
_BUILT: Final = ROOT / "build/released"
_SYSTEM_PYTHON: Final = Path(f"/usr/bin/python{PYTHON_VERSION}")
_CAN_BUILD: Final = (
    "import ensurepip, os, sysconfig; os.stat(sysconfig.get_path('include') + '/Python.h')"
)
_COMPILER: Final = "import sysconfig; print(sysconfig.get_config_var('CC'))"
_OMS: Final = "import sys; from oms.cli.main import main; sys.argv[0] = 'oms'; main()"


def oms(tree: Path, folder: Path, *words: str, code: int = 0) -> str:
    """Run a command of the release in `tree`; return stdout, or stderr if `code` is not 0."""
    done = subprocess.run(
        oms_command(tree, *words),
        cwd=folder, env=environment(tree, folder), capture_output=True, text=True, check=False,
    )  # fmt: skip
    assert done.returncode == code, f"{words}: {done.stdout}{done.stderr}"
    return done.stderr if code else done.stdout


def oms_command(tree: Path, *words: str) -> list[str]:
    return [python_of(tree), "-c", _OMS, *words]


def environment(tree: Path, folder: Path) -> dict[str, str]:
    """Return the variables for a command of the release, whose venue is in `folder`."""
    # Older releases know no share of a worker, and would take ports of other workers' venues.
    ports = port_range()
    return os.environ | {
        "PYTHONPATH": str(tree),
        "OMS_DATA": str(folder / "venue"),
        RANGE_VARIABLE: f"{ports[0]}-{ports[-1]}",
    }


def python_of(tree: Path) -> str:
    """Return the interpreter that runs a release's tree, or this checkout."""
    return sys.executable if tree == ROOT else str(tree.parent / "venv/bin/python")


@functools.cache
def tree_of(release: str) -> Path:
    """Return the compiled source tree of a release. Skips where there is no history."""
    commit, python = RELEASES[release], base_python()
    inputs = commit, str(python), Path(__file__).read_bytes()
    return _once(release, functools.partial(_build, commit, python), *inputs) / "tree"


@functools.cache
def base_python() -> Path:
    """Return the distribution's Python 3.11 if it can build a release, or else conda-forge's."""
    if _SYSTEM_PYTHON.exists():
        probe = subprocess.run([_SYSTEM_PYTHON, "-c", _CAN_BUILD], capture_output=True, check=False)
        if probe.returncode == 0:
            return _SYSTEM_PYTHON
    return _once("python", _fetch_python, PYTHON_VERSION) / f"prefix/bin/python{PYTHON_VERSION}"


def _once(name: str, fill: Callable[[Path], None], *inputs: str | bytes) -> Path:
    """Return a directory that `fill` has completed for these inputs, in any process."""
    directory = _BUILT / name
    # An environment contains its own absolute path, so a moved clone needs a new one.
    stamp, key = directory / "complete", key_of("released", str(directory), *inputs)
    _BUILT.mkdir(parents=True, exist_ok=True)
    with (_BUILT / f"{name}.lock").open("w") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        if not stamp.exists() or stamp.read_text() != key:
            shutil.rmtree(directory, ignore_errors=True)
            directory.mkdir()
            fill(directory)
            stamp.write_text(key)
    return directory


def _fetch_python(directory: Path) -> None:
    create = ["micromamba", "create", "--yes", "--quiet", "--prefix", str(directory / "prefix")]
    channel = ["--override-channels", "--channel", "conda-forge"]
    fetched([*create, *channel, f"python={PYTHON_VERSION}"], directory)


def _build(commit: str, python: Path, directory: Path) -> None:
    """Extract a release, install its dependencies, compile it and write its metadata."""
    tree = directory / "tree"
    tree.mkdir()
    archive = subprocess.run(["git", "archive", commit], cwd=ROOT, capture_output=True, check=False)
    if archive.returncode:
        pytest.skip(f"this clone has no commit {commit}: {archive.stderr.decode().strip()}")
    subprocess.run(["tar", "-x"], cwd=tree, input=archive.stdout, check=True)

    subprocess.run([python, "-m", "venv", directory / "venv"], check=True)
    settings = tomllib.loads((tree / "pyproject.toml").read_text())
    project = settings["project"]
    wanted = [*settings["build-system"]["requires"], *project["dependencies"]]
    wanted += project["optional-dependencies"].get("postgres", [])
    install = [python_of(tree), "-m", "pip", "install", "--no-compile"]
    fetched([*install, "--constraint", "requirements.lock", *wanted], tree)

    compiler = subprocess.check_output([python, "-c", _COMPILER], text=True).strip()
    done = subprocess.run(
        [python_of(tree), *BUILD_IN_PLACE[1:], "egg_info"],
        cwd=tree, env=os.environ | {"CC": unoptimized_compiler(directory, compiler)},
        capture_output=True, text=True, check=False, timeout=BUILD_S,
    )  # fmt: skip
    assert done.returncode == 0, done.stderr[-4000:]

"""Builds the wheel as scripts/release does, and installs it far from the checkout.

Dependencies come from the package registry in pip's settings. The code is not optimized, because
these tests are about what the package contains, and compiling then takes a fraction of the time.
scripts/release has no cache, so Cython translates the source distribution every time. The tests
supply a compiler that caches object files. That compiler still reads every header and links.
"""

import os
import shutil
import subprocess
import sys
from pathlib import Path

import pytest

from scripts.build_cache.compiler import through_cache
from tests.support.building import unoptimized_compiler

ROOT = Path(__file__).resolve().parents[2]


def attempt(folder, *command, **environment):
    """Run a command in `folder`, with nothing that could lead back to the checkout."""
    inherited = os.environ.items()
    kept = {name: text for name, text in inherited if not name.startswith(("PYTHON", "PYTEST"))}
    return subprocess.run(
        [str(word) for word in command],
        cwd=folder,
        env=kept | environment,
        capture_output=True,
        text=True,
        check=False,
    )


def run(folder, *command, **environment):
    """Return the output of a command that must succeed."""
    done = attempt(folder, *command, **environment)
    assert done.returncode == 0, done.stdout + done.stderr
    return done.stdout


def build_wheel(folder):
    compiler = through_cache(unoptimized_compiler(folder))
    run(folder, ROOT / "scripts/release", "--into", folder / "the dist", CC=compiler)
    assert len(list(folder.glob("the dist/quorate_venue-*.tar.gz"))) == 1
    [wheel] = folder.glob("the dist/quorate_venue-*.whl")
    assert "manylinux" in wheel.name
    return wheel


def conda_python(prefix, version):
    """Install conda-forge's build of a version such as "3.15"."""
    if shutil.which("micromamba") is None:
        pytest.skip("micromamba is not installed")
    create = ("micromamba", "create", "--yes", "--quiet", "--prefix", prefix)
    wanted = (f"python={version}", f"python_abi={version}=*_cp{version.replace('.', '')}")
    run(prefix.parent, *create, "--override-channels", "--channel", "conda-forge", *wanted)
    return prefix / "bin/python"


def install(python, *requirements):
    pip = (sys.executable, "-m", "pip", "--python", python, "install", "--no-compile")
    run(python.parent, *pip, *requirements)

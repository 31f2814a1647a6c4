"""The clone keeps its debug build until a command needs the release build.

The Makefile and the scripts are real. The interpreter only records what it would build and test.
"""

import os
import shutil
import subprocess

import pytest

from tests.support.lists import ROOT

COPIED = ("Makefile", "scripts/setup", "scripts/test")
EMPTY = ("setup.py", "pyproject.toml", "requirements.lock", "oms/engine.pyx", "gateways/a.py")
PYTHON = """#!/bin/sh
case "$*" in
  *hashlib*) cksum ;;
  setup.py* | *" -e .")
    echo "build debug=$QUORATE_DEBUG" >>calls
    echo "debug=$QUORATE_DEBUG" >oms/engine.so
    [ ! -f fails ] ;;
  "-m pytest"*) echo "test $(cat oms/engine.so)" >>calls ;;
esac
"""


@pytest.fixture
def make(tmp_path):
    python = tmp_path / ".venv/bin/python"
    files = dict.fromkeys(EMPTY, "") | {
        ".venv/bin/python": PYTHON.replace("$QUORATE_DEBUG", "${QUORATE_DEBUG:-0}"),
        ".venv/bin/pip": f"#!{python}\n",
        ".venv/bin/oms": "",
        "scripts/system_packages.sh": "system_packages=no\nmay_install() { false; }\n",
        "tests/quick.txt": "tests/test_a.py\n",
    }
    for name, text in (files | {name: (ROOT / name).read_text() for name in COPIED}).items():
        (tmp_path / name).parent.mkdir(parents=True, exist_ok=True)
        (tmp_path / name).write_text(text)
        (tmp_path / name).chmod(0o755)
    if shutil.which("make") is None:
        pytest.skip("make is not installed")

    def run(target, status=0):
        (tmp_path / "calls").write_text("")
        variables = {"PATH": os.environ["PATH"], "PYTHON": str(python), "CC": "true"}
        assert subprocess.call(["make", target], cwd=tmp_path, env=variables) == status
        return (tmp_path / "calls").read_text().splitlines()

    return run


def test_the_tests_use_the_debug_build_until_make_build(make, tmp_path):
    assert make("debug") == ["build debug=1"]
    assert make("types") == []
    assert make("test") == ["test debug=1"]
    (tmp_path / "oms/engine.pyx").write_text("changed")
    assert make("test") == ["build debug=1", "test debug=1"]
    assert make("build") == ["build debug=0"]
    assert make("test") == ["test debug=0"]


def test_a_benchmark_never_uses_the_remains_of_a_failed_debug_build(make, tmp_path):
    make("build")
    (tmp_path / "fails").touch()
    make("debug", status=2)
    (tmp_path / "fails").unlink()
    assert make("bench") == ["build debug=0"]

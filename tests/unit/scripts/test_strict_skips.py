"""With `--strict-skips`, only the listed skips pass."""

import os
import subprocess
import sys
from pathlib import Path

ROOT = Path(__file__).resolve().parents[3]
TESTS = """
import pytest

def test_listed():
    pytest.skip("no IPv6 here")

@pytest.mark.xfail(strict=True)
def test_known_to_fail():
    assert False

def test_in_the_body():
    pytest.skip("no mount")

@pytest.mark.skipif(True, reason="no browser")
def test_by_a_mark():
    pass

@pytest.fixture
def tool():
    pytest.skip("no tool")

def test_in_a_fixture(tool):
    pass
"""


def test_every_kind_of_unlisted_skip_fails(tmp_path):
    (tmp_path / "test_some.py").write_text(TESTS)
    (tmp_path / "test_file.py").write_text("import pytest\npytest.importorskip('no_library')\n")
    options = ["-q", "-p", "tests.support.strict_skips", "--continue-on-collection-errors"]
    done = subprocess.run(
        [sys.executable, "-m", "pytest", *options],
        cwd=tmp_path,
        env=os.environ | {"PYTHONPATH": str(ROOT), "PYTEST_DISABLE_PLUGIN_AUTOLOAD": "1"},
        capture_output=True,
        text=True,
        check=False,
    )
    assert done.returncode == 1
    assert "1 failed, 1 skipped, 1 xfailed, 3 errors" in done.stdout
    for message in ("no mount", "no browser", "no tool", "could not import 'no_library'"):
        assert f"Skipped with --strict-skips: {message}" in done.stdout

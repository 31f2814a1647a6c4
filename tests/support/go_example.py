"""Builds the test suite of examples/go, which needs no module besides Go's standard library."""

import os
import shutil
import subprocess
from pathlib import Path

import pytest

PROJECT = Path(__file__).resolve().parents[2] / "examples" / "go"
TEST_COUNT = 3

needs_go = pytest.mark.skipif(shutil.which("go") is None, reason="go is not installed")


def build(folder):
    """Return the path of the program that `go test` would run."""
    program = folder / "go-tests"
    environment = os.environ | {"GOPROXY": "off", "GOFLAGS": "-buildvcs=false"}
    subprocess.run(["go", "test", "-c", "-o", program], cwd=PROJECT, env=environment, check=True)
    return program


def assert_passed(output):
    """`output` is that of the program with the option -test.v."""
    assert output.count("--- PASS: ") == TEST_COUNT, output
    assert "--- FAIL" not in output, output

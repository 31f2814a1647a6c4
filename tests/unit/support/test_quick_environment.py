"""The quick list's environment has the extra `quick` with its dependencies, and nothing else."""

import subprocess

from tests.support import quick_environment

LIST_MODULES = """
import importlib.util, sys
print(*(name for name in sys.argv[1:] if importlib.util.find_spec(name)))
"""
START_CHILD = (
    "import subprocess, sys; subprocess.run([sys.executable, '-I', *sys.argv[1:]], env={})"
)
NEEDED = [
    "oms",
    "pytest",
    "pluggy",
    "pysyncobj",
    "xdist",
    "nasdaq_protocols",
    "grpc",
    "google.protobuf",
]
OTHERS = ["numba", "pandas", "pyarrow", "grpc_tools", "schemathesis", "requests"]


def test_a_process_that_a_test_starts_finds_only_the_quick_packages(tmp_path):
    quick_environment.create(tmp_path / "venv")
    python = tmp_path / "venv/bin/python"
    command = [python, "-c", START_CHILD, "-c", LIST_MODULES, *NEEDED, *OTHERS]
    assert subprocess.check_output(command, text=True).split() == NEEDED
    assert str(python) in (tmp_path / "venv/bin/oms").read_text()

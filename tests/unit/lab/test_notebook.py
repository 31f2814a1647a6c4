"""The example notebook runs in a real kernel, and shows what its text promises."""

import re
import subprocess
import sys
from pathlib import Path

import nbformat

from oms.runtime.children import child_environment

NOTEBOOK = Path(__file__).parents[3] / "examples/backtest.ipynb"
# The kernel is this interpreter, whatever kernels the user has installed.
EXECUTE = """
import sys, nbclient, nbformat
from jupyter_client.kernelspec import KernelSpecManager
from jupyter_client.manager import AsyncKernelManager

notebook = nbformat.read(sys.argv[1], 4)
manager = AsyncKernelManager(kernel_spec_manager=KernelSpecManager(kernel_dirs=[]))
nbclient.NotebookClient(notebook, km=manager).execute(cleanup_kc=True)
nbformat.write(notebook, "executed.ipynb")
"""


def test_the_notebook_goes_from_a_file_to_a_curve_a_sweep_and_an_explanation(tmp_path):
    own = {name: str(tmp_path) for name in ("IPYTHONDIR", "JUPYTER_RUNTIME_DIR")}
    done = subprocess.run(
        [sys.executable, "-c", EXECUTE, NOTEBOOK], cwd=tmp_path, env=child_environment() | own,
        capture_output=True, text=True, check=False,
    )  # fmt: skip
    assert done.returncode == 0, done.stderr
    cells = nbformat.read(tmp_path / "executed.ipynb", 4).cells
    outputs = [one for cell in cells for one in cell.get("outputs", ())]
    run, equity, _, grid, why = (one.data for one in outputs if "data" in one)
    assert "Profit after fees" in run["text/html"]
    assert "maker on DEMO" in run["text/plain"]
    assert int(re.search(r"\n  fills +(\d+)", run["text/plain"])[1]) > 20
    assert re.search(r"2026-01-05 09:31:00[.0]*-05:00", equity["text/plain"])
    assert "skew" in grid["text/plain"]
    assert "not filled, canceled on request" in why["text/plain"]
    printed = "".join(one.text for one in outputs if "text" in one)
    assert "9 of 9 runs" in printed
    assert "Warning" not in printed + run["text/plain"]

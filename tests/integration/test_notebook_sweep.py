"""In a real Jupyter kernel, sweeps run the notebook's modules, also on a real Dask cluster.

The cluster's worker has two threads, outlives all sweeps, and listens only on loopback.
"""

import subprocess
import sys

import nbformat
import pytest

from oms.runtime.children import child_environment
from tests.support.page_examples import ROOT
from tests.support.sweep_days import write_day
from tests.support.sweep_modules import GRID, POSITIONS, PRELUDE, STORIES
from tests.unit.lab.test_notebook import EXECUTE

pytestmark = [pytest.mark.integration, pytest.mark.timeout(600)]

START = """
import os, warnings
from distributed import Client, LocalCluster
from oms.errors import InvalidArgument
from oms.lab import Market, sweep

warnings.filterwarnings("error", "the sweep uses only one core")
day = Market.day(days["mon"]["source"], trades=days["mon"]["trades"])
cluster = LocalCluster(
    n_workers=1, threads_per_worker=2, host="127.0.0.1", memory_limit=0,
    dashboard_address=None, scheduler_kwargs={"dashboard_address": "127.0.0.1:0"},
    local_directory=os.getcwd(),
)
client = Client(cluster)
executor = client.get_executor(pure=False)

def check(table, expected):
    assert table["position"].tolist() == expected, (story, table["position"], table.get("error"))

def forget_modules():
    for name, module in list(sys.modules.items()):
        if (vars(module).get("__file__") or "").startswith(os.getcwd()):
            del sys.modules[name]
    pathlib.Path("colorsys.py").unlink(missing_ok=True)
"""
ON_DASK = f"""
check(sweep(buy, days, executor=executor, results=f"{{story}}.jsonl", **{GRID}), {POSITIONS})
assert day.backtest(buy, k=2).summary.position == 100
"""
# The worker has imported the first version of the module by the time that it is edited.
EDITED = """
story = "edited"
write("sizes.py", "def size(k): return k * 100")
import sizes
size = lambda k: sizes.size(k)
check(sweep(buy, days, executor=executor, results="first.jsonl", k=[1, 2]), [100, 200])
write("sizes.py", "def size(k): return k * 7")
check(sweep(buy, days, workers=2, results="first.jsonl", k=[1, 2, 3, 4]), [100, 200, 300, 400])
importlib.reload(sizes)
check(sweep(buy, days, executor=executor, results="second.jsonl", k=[1, 2]), [7, 14])
check(sweep(buy, days, workers=1, results="second.jsonl", k=[1, 2, 3]), [7, 14, 21])
try:
    sweep(buy, days, executor=executor, results="first.jsonl", k=[1, 2])
except InvalidArgument as error:
    assert error.why.endswith("a change in the function sizes.size"), error.why
else:
    raise AssertionError("the file was resumed")
assert client.submit(eval, "__import__('sys').modules['sizes'].size(1)").result() == 100
forget_modules()
"""


def test_local_workers_and_a_cluster_give_the_rows_of_backtest(tmp_path):
    cells = [f"days = {{'mon': {write_day(tmp_path, 'mon')}}}", PRELUDE, START, EDITED]
    for name, story in STORIES.items():
        cells += [f"story = {name!r}", story]
        if name in {"global", "class attribute", "computed import"}:
            cells.append(f"check(day.sweep(buy, workers=2, **{GRID}), {POSITIONS})")
        cells += [ON_DASK, "forget_modules()"]
    cells.append("client.close()\ncluster.close()")
    notebook = nbformat.v4.new_notebook(cells=list(map(nbformat.v4.new_code_cell, cells)))
    nbformat.write(notebook, tmp_path / "research.ipynb")
    own = {name: str(tmp_path / "jupyter") for name in ("IPYTHONDIR", "JUPYTER_RUNTIME_DIR")}
    own |= {"PYTHONPATH": str(ROOT), "PYTHONDONTWRITEBYTECODE": "1"}
    done = subprocess.run(
        [sys.executable, "-c", EXECUTE, "research.ipynb"], cwd=tmp_path,
        env=child_environment() | own, capture_output=True, text=True, check=False,
    )  # fmt: skip
    assert done.returncode == 0, done.stderr[-5_000:]
    assert len(list(tmp_path.glob("*.jsonl"))) == len(STORIES) + 2

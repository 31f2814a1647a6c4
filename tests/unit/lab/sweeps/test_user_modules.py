"""A sweep runs the user's modules as the calling process has them, or names what prevents that."""

import importlib
import json
import multiprocessing
import site
import subprocess
import sys
from concurrent.futures import ProcessPoolExecutor, ThreadPoolExecutor
from pathlib import Path

import cloudpickle
import pytest

from oms.errors import InvalidArgument
from oms.lab import sweep
from oms.lab.backtest.run_of import BacktestWarning
from oms.lab.sweeps import workers
from oms.runtime.children import child_environment
from tests.support.page_examples import ROOT
from tests.support.sweep_days import load, write_day
from tests.support.sweep_modules import GRID, POSITIONS, STORIES, notebook

RESULTS = Path("runs.jsonl")
# pytest has imported many modules of this project, which a computed import could all lead to.
NAMED = [name for name in STORIES if name != "computed import"]
CONNECTION = """
write("ledger.py", '''
import sqlite3
SIZE, database = 50, sqlite3.connect(":memory:")
def size(k): return database.execute("select ?", [k * SIZE]).fetchone()[0]
''')
import ledger
from ledger import size
"""


@pytest.fixture(scope="module")
def directory(tmp_path_factory):
    return tmp_path_factory.mktemp("research")


@pytest.fixture(autouse=True)
def days(directory, monkeypatch):
    monkeypatch.chdir(directory)
    monkeypatch.syspath_prepend(directory)
    monkeypatch.setattr(workers, "is_fork_safe", lambda: False)
    monkeypatch.setenv("PYTHONDONTWRITEBYTECODE", "1")
    RESULTS.unlink(missing_ok=True)
    return {"mon": write_day(directory, "mon")}


@pytest.fixture(scope="module")
def pool(directory):
    """One worker for all tests, which keeps what it has imported, as a Dask worker does."""
    context = multiprocessing.get_context("spawn")
    with ProcessPoolExecutor(1, context, site.addsitedir, [str(directory)]) as executor:
        yield executor


def positions(strategy, days, **options):
    table = sweep(strategy, days, **GRID | options)
    assert not any(table["error"])
    return table["position"].tolist()


@pytest.mark.parametrize("story", NAMED)
def test_an_executor_and_this_process_give_the_rows_of_backtest(days, pool, story):
    with notebook(STORIES[story]) as cells:
        assert positions(cells.buy, days, executor=pool, results=RESULTS) == POSITIONS
        assert positions(cells.buy, days, workers=1) == POSITIONS
        assert positions(cells.buy, days, workers=1, results=RESULTS) == POSITIONS
        assert RESULTS.read_text().count("\n") == 3
        assert load(days["mon"]).backtest(cells.buy, k=2).summary.position == 100
    assert not cloudpickle.list_registry_pickle_by_value()


def test_forked_workers_and_a_computed_import_give_the_rows_of_backtest(days):
    text = f"""
import multiprocessing, os, sys
from concurrent.futures import ProcessPoolExecutor
from oms.lab import sweep
from tests.support.sweep_days import load
from tests.support.sweep_modules import GRID, POSITIONS, STORIES, notebook

days = {days}
day = load(days["mon"])
for name in [one for one in sys.modules if one.startswith("tests")]:
    del sys.modules[name]
for name, story in STORIES.items():
    with notebook(story) as cells:
        assert day.sweep(cells.buy, workers=2, **GRID)["position"].tolist() == POSITIONS, name
with ProcessPoolExecutor(1, multiprocessing.get_context("fork")) as pool:
    for options in {{"executor": pool}}, {{"workers": 1}}:
        with notebook(STORIES["computed import"]) as cells:
            table = sweep(cells.buy, days, results="runs.jsonl", **GRID, **options)
            assert table["position"].tolist() == POSITIONS, table["error"]
"""
    environment = child_environment() | {"PYTHONPATH": str(ROOT)}
    subprocess.run([sys.executable, "-W", "error", "-c", text], env=environment, check=True)
    assert RESULTS.read_text().count("\n") == 3


def test_new_interpreters_receive_the_module_and_return_its_exception(days):
    story = """
write("settings.py", "SIZE = 1\\nclass TooLarge(Exception): ...")
import settings
settings.SIZE = 50
def size(k):
    if k > 2:
        raise settings.TooLarge(k * settings.SIZE)
    return k * settings.SIZE
"""
    with notebook(story) as cells, pytest.raises(cells.settings.TooLarge, match="150"):
        load(days["mon"]).sweep(cells.buy, k=[1, 3], workers=2)


def test_a_traceback_through_a_copied_module_causes_no_warning(days, pool):
    story = '''
write("traced.py", """
import traceback, warnings
SIZE = 1
def size(k):
    with warnings.catch_warnings(action="error"):
        traceback.extract_stack(limit=1)
    return k * SIZE
""")
import traced
from traced import size
traced.SIZE = 50
'''
    with notebook(story) as cells:
        assert positions(cells.buy, days, executor=pool) == POSITIONS


def test_parameters_can_be_modules_and_objects_of_changed_classes(days, pool):
    story = """
write("settings.py", "A = 1\\nclass Plan: B = 1")
import settings
settings.A, settings.Plan.B = 5, 10
size = lambda k: k[0].A * k[1].B
"""
    with notebook(story) as cells:
        k = [(cells.settings, cells.settings.Plan())]
        assert positions(cells.buy, days, executor=pool, results=RESULTS, k=k) == [50]
        del cells.settings.Plan.B
        cells.settings.Plan.__getattr__ = lambda _self, _name: 2
        assert positions(cells.buy, days, executor=pool, results=RESULTS, k=k) == [10]


def test_a_worker_keeps_its_own_module_for_other_tasks(days, pool):
    with notebook('write("kept.py", "SIZE = 7")') as cells:
        own = "__import__('kept').SIZE"
        pool.submit(importlib.invalidate_caches).result()
        assert pool.submit(eval, own).result() == 7
        exec(
            "import kept\nkept.SIZE = 50\ndef size(k): import kept; return k * kept.SIZE",
            vars(cells),
        )
        assert positions(cells.buy, days, executor=pool) == POSITIONS
        assert pool.submit(eval, own).result() == 7


@pytest.mark.parametrize("installed", [49, 1])
def test_a_package_that_is_editable_here_can_be_installed_on_the_worker(days, pool, installed):
    story = f"""
text = "calls = [%d]\\ndef size(k):\\n calls[0] += 1\\n return k * calls[0]"
write("site-packages/tools_{installed}.py", text % {installed})
write("source/tools_{installed}.py", text % 49)
sys.path.insert(0, str(pathlib.Path("source").absolute()))
from tools_{installed} import size
"""
    with notebook(story) as cells:
        pool.submit(site.addsitedir, str(Path("site-packages").absolute())).result()
        pool.submit(importlib.invalidate_caches).result()
        assert positions(cells.buy, days, executor=pool) == POSITIONS


def test_a_module_with_a_connection_is_imported_or_named(days, pool):
    with notebook(CONNECTION) as cells:
        assert positions(cells.buy, days, executor=pool) == POSITIONS
        cells.ledger.database.execute("create table changed (a)")
        with pytest.raises(InvalidArgument, match=r"another version of the variable ledger\.data"):
            sweep(cells.buy, days, executor=pool, **GRID)
        cells.ledger.SIZE = 3
        why = r"the variable ledger\.SIZE.*, and the variable ledger\.database cannot be pickled"
        with pytest.raises(InvalidArgument, match=why):
            sweep(cells.buy, days, executor=pool, **GRID)
        with pytest.warns(RuntimeWarning, match=f"only one core.*{why}") as warned:
            assert positions(cells.buy, days, workers=2, k=2) == [6]
        assert warned[0].filename == __file__
        cells.ledger.database.close()


def test_what_cannot_be_copied_is_no_obstacle_while_the_module_is_unchanged(days, pool):
    story = """
write("native.py", '''
import attrs, ctypes, functools, msgspec, sys
library = ctypes.CDLL(None)
class Limits(msgspec.Struct):
    size: int = 50
@attrs.frozen
class Factor:
    value: int = 1
@functools.cache
def limits(_key): return Limits()
def size(k):
    return library.abs(k) * limits(0).size * Factor().value * ("sys" in sys.modules)
''')
from native import limits, size
size(1), limits(one for one in ())
"""
    with notebook(story) as cells:
        assert positions(cells.buy, days, executor=pool) == POSITIONS


def test_a_sweep_in_this_process_does_not_search_cached_results(days):
    story = """
import functools
searched = []
class Large:
    def __reduce__(self): searched.append(self)
@functools.cache
def signal(_name): return kinds[0]()
kinds, size = [Large], lambda k: k * 50 * bool(signal("a"))
size(1)
"""
    with notebook(story) as cells:
        assert positions(cells.buy, days, workers=1, results=RESULTS) == POSITIONS
        assert not cells.searched


def test_an_environment_variable_counts_if_this_program_has_set_it(days, pool, monkeypatch):
    story = """
write("shell.py", "import os\\ndef size(k): return k * int(os.getenv('SWEEP_SIZE', 50))")
import os, shell
size = lambda k: shell.size(k) * bool(os.environ["PATH"])
"""
    pool.submit(exec, "import os; os.environ['PATH'] += ':/of/this/host'").result()
    with notebook(story) as cells:
        assert positions(cells.buy, days, executor=pool) == POSITIONS
        monkeypatch.setenv("SWEEP_SIZE", "3")
        with pytest.raises(InvalidArgument) as raised:
            sweep(cells.buy, days, executor=pool, **GRID)
    assert raised.value.why == "a worker has another value of the environment variable SWEEP_SIZE"


def test_without_cloudpickle_a_changed_module_is_named(days, pool, monkeypatch):
    story = """
write("plain.py", "SIZE = 50\\ndef buy(s, k): s.step(ms=500); s.buy(None, k * SIZE)")
import plain
"""
    monkeypatch.setitem(sys.modules, "cloudpickle", None)
    with notebook(story) as cells:
        assert positions(cells.plain.buy, days, executor=pool) == POSITIONS
        cells.plain.SIZE = 3
        with pytest.raises(InvalidArgument, match=r"(?s)plain\.SIZE.*install\s+cloudpickle"):
            sweep(cells.plain.buy, days, executor=pool, **GRID)


def test_a_function_of_numba_has_the_globals_of_this_process(days, pool):
    story = """
write("fast.py", "import numba\\nSIZE = 1\\n@numba.njit\\ndef size(k): return k * SIZE")
import fast
from fast import size
"""
    with notebook(story) as cells:
        for cells.fast.SIZE in 3, 50:
            assert positions(cells.buy, days, executor=pool, k=1) == [cells.fast.SIZE]
        assert cells.size(1) == 50
        cells.fast.SIZE = 1
        with pytest.raises(InvalidArgument, match=r"compiled fast\.size with .* value of SIZE"):
            sweep(cells.buy, days, executor=pool, k=1)
        cells.size.recompile()
        assert positions(cells.buy, days, executor=pool, k=2) == [2]


@pytest.mark.parametrize(
    ("change", "named"),
    [
        ("settings.SIZE = 2", "the variable settings.SIZE"),
        ("settings.Limits.TOP = 2", "the attribute settings.Limits.TOP"),
        ("settings.one.__defaults__ = (2,)", "the default arguments of settings.one"),
        ("settings.one.__code__ = (lambda by: -by).__code__", "the function settings.one"),
        ("import late; late.STEPS.append(1)", "the variable late.STEPS"),
        ("LOCAL = 2", "the variable LOCAL"),
        ("days['mon']['taker_bps'] = 2", "taker_bps"),
        ("write(days['mon']['trades'], 'time,side,price,size')", "trades"),
    ],
)
def test_a_refusal_to_resume_names_the_change(days, change, named):
    story = """
write("settings.py", "SIZE = 1\\nclass Limits: TOP = 1\\ndef one(by=1): return by")
write("late.py", "STEPS = [1]")
import settings
LOCAL = 1
def size(k):
    import late
    return settings.SIZE * settings.Limits.TOP * settings.one() * len(late.STEPS) * LOCAL
"""
    with notebook(story) as cells:
        positions(cells.buy, days, results=RESULTS, workers=1)
        before, cells.days = RESULTS.read_bytes(), days
        exec(change, vars(cells))
        with pytest.raises(InvalidArgument) as raised:
            sweep(cells.buy, days, results=RESULTS, workers=1, **GRID)
    assert raised.value.why.endswith(f", with a change in {named}")
    assert RESULTS.read_bytes() == before


@pytest.mark.parametrize(
    "story",
    [
        "write('late.py', 'SIZE = {}')\nlazy import late\nsize = lambda k: late.SIZE",
        "write('late.py', 'def size(k): return {}')\nlazy from late import size",
        (
            "write('later/__init__.py', '')\nwrite('later/part.py', 'SIZE = {}')\n"
            "lazy import later.part\nsize = lambda k: later.part.SIZE"
        ),
        "SIZES = frozendict(a={})\nsize = lambda k: SIZES['a']",
        "TEXT = t'{{ {} }}'\nsize = lambda k: TEXT.values[0]",
        "type Size = {}\nsize = lambda k: Size.__value__",
        "def size(k):\n class Limits: SIZE = {}\n return Limits.SIZE",
        ("SIZE = {}\ndef size(k):\n class Limits: type Size = SIZE\n return Limits.Size.__value__"),
        (
            "import functools\nclass Traced:\n"
            " def __init__(self, function): functools.update_wrapper(self, function)\n"
            "class Limits:\n @Traced\n def size(k: int): return {}\n"
            "size = lambda k: Limits.size.__wrapped__(k)"
        ),
    ],
)
def test_a_restarted_program_resumes_only_with_the_same_strategy(days, story):
    with notebook(story.format(1)) as cells:
        assert positions(cells.buy, days, results=RESULTS, workers=1, k=1) == [1]
        assert positions(cells.buy, days, results=RESULTS, workers=1, k=[1, 2]) == [1, 1]
    with notebook("# Comments move the code.\n" * 300 + story.format(1)) as cells:
        assert positions(cells.buy, days, results=RESULTS, workers=1, k=[1, 2]) == [1, 1]
    with notebook(story.format(2)) as cells, pytest.raises(InvalidArgument, match="another strat"):
        sweep(cells.buy, days, results=RESULTS, workers=1, k=1)
    assert RESULTS.read_text().count("\n") == 2


def test_a_lazy_import_can_name_a_library_that_only_the_worker_has(days, pool):
    story = """
write("site-packages/remote.py", "SIZE = 50")
lazy from remote import SIZE
size = lambda k: k * SIZE
"""
    with notebook(story) as cells:
        pool.submit(site.addsitedir, str(Path("site-packages").absolute())).result()
        pool.submit(importlib.invalidate_caches).result()
        assert positions(cells.buy, days, executor=pool) == POSITIONS


def test_a_frozendict_a_template_and_a_sentinel_are_single_parameters(days, pool):
    story = """
LARGE, SMALL = sentinel("LARGE"), sentinel("SMALL")
def buy(s: OnlyForTypeCheckers, k, limits, label):
    s.step(ms=500)
    s.buy(None, limits["size"] * label.values[0] * (2 if k is LARGE else 1))
"""
    options = {"limits": frozendict(size=10), "label": t"{5} lots", "results": RESULTS}
    with notebook(story) as cells:
        assert positions(cells.buy, days, executor=pool, k=cells.LARGE, **options) == [100]
        both = [cells.SMALL, cells.LARGE]
        assert positions(cells.buy, days, workers=1, k=both, **options) == [50, 100]
        del options["results"]
        table = load(days["mon"]).sweep(cells.buy, workers=1, k=both, latency_ms=1, **options)
        assert table["position"].tolist() == [50, 100]
    assert RESULTS.read_text().count("\n") == 2


@pytest.mark.parametrize("container", ["([1],)", "frozendict({0: [1]})"])
def test_a_resume_notices_that_two_variables_no_longer_share_an_object(days, container):
    with notebook(f"A = B = {container}\nsize = lambda k: A[0].append(1) or len(B[0])") as cells:
        assert positions(cells.buy, days, results=RESULTS, workers=1, k=1) == [2]
        cells.B = eval(container)
        with pytest.raises(InvalidArgument) as raised:
            sweep(cells.buy, days, results=RESULTS, workers=1, **GRID)
    assert raised.value.why.endswith("sharing of an object by the variable A and the variable B")


@pytest.mark.parametrize(
    "story",
    [
        (
            "import functools\nclass Model:\n size = functools.cached_property(lambda _: 1)\n"
            "model = Model()\nsize = lambda k: model.size"
        ),
        "model = None\ndef size(k):\n global model\n model = model or [1]\n return model[0]",
        "def size(k, memo={}): return memo.setdefault(k, 1)",
    ],
)
def test_a_refusal_after_a_backtest_says_how_to_resume(days, story):
    with notebook(story) as cells:
        positions(cells.buy, days, results=RESULTS, workers=1, k=1)
        load(days["mon"]).backtest(cells.buy, k=1)
        with pytest.raises(InvalidArgument) as raised:
            sweep(cells.buy, days, results=RESULTS, workers=1, **GRID)
    assert "backtest may have changed" in raised.value.do
    assert "delete" not in raised.value.do
    with notebook(story) as cells:
        assert positions(cells.buy, days, results=RESULTS, workers=1) == [1, 1, 1]
        cells.size.__code__ = (lambda k: -k).__code__
        with pytest.raises(InvalidArgument) as raised:
            sweep(cells.buy, days, results=RESULTS, workers=1, **GRID)
    assert "backtest" not in raised.value.do


def test_the_subclasses_that_a_strategy_lists_are_those_of_this_process(days, pool):
    story = """
write("signals.py", "class Signal: ...\\nclass A(Signal): n = 1")
write("plugin.py", "import signals\\nclass B(signals.Signal): n = 2")
import plugin, signals
size = lambda k: sum(one.n for one in signals.Signal.__subclasses__())
"""
    with notebook(story) as cells:
        assert positions(cells.buy, days, executor=pool, results=RESULTS, k=1) == [3]
        exec("class C(signals.Signal): n = 4", vars(cells))
        with pytest.raises(InvalidArgument, match=r"subclass\s+C\s+of\s+Signal"):
            sweep(cells.buy, days, executor=pool, k=1)
        with pytest.raises(InvalidArgument, match=r"subclasses\s+of\s+signals.Signal"):
            sweep(cells.buy, days, results=RESULTS, workers=1, k=1)
        with pytest.warns(RuntimeWarning, match="only one core.*subclass C"):
            assert positions(cells.buy, days, workers=2, k=1) == [7]


def test_a_relative_path_is_refused_if_a_worker_would_read_another_file(days, pool, monkeypatch):
    story = """
write("model.txt", "1")
write("other/model.txt", "3")
def size(k):
    pathlib.Path("written.txt").write_text("")
    return int(pathlib.Path(k).read_text())
"""
    with notebook(story) as cells, monkeypatch.context() as patch:
        assert positions(cells.buy, days, executor=pool, k="model.txt") == [1]
        before = Path.cwd()
        patch.chdir("other")
        assert positions(cells.buy, days, executor=pool, k=str(before / "other/model.txt")) == [3]
        with pytest.raises(InvalidArgument, match=r"relative\s+path\s+model.txt"):
            sweep(cells.buy, days, executor=pool, results=RESULTS, k="model.txt")
        assert not RESULTS.read_text()
        assert pool.submit(Path("model.txt").read_text).result() == "1"


def test_a_resume_notices_a_change_in_cached_settings(days):
    story = """
import functools
@functools.lru_cache
def settings(): return {"size": 1}
size = lambda k: settings()["size"]
"""
    options, refused = {"results": RESULTS, "workers": 1}, r"cached\s+result\s+of\s+settings"
    with notebook(story) as cells:
        assert positions(cells.buy, days, k=1, **options) == [1]
        assert positions(cells.buy, days, k=[1, 2], **options) == [1, 1]
        cells.settings.cache_clear()
        assert positions(cells.buy, days, k=[1, 2, 3], **options) == [1, 1, 1]
        cells.settings()["size"] = 3
        with pytest.raises(InvalidArgument, match=refused):
            sweep(cells.buy, days, k=4, **options)
        RESULTS.unlink()
        assert positions(cells.buy, days, k=1, **options) == [3]
        assert positions(cells.buy, days, k=[1, 2], **options) == [3, 3]
        cells.settings.cache_clear()
        with pytest.raises(InvalidArgument, match=refused):
            sweep(cells.buy, days, k=4, **options)


def test_a_run_has_the_values_of_the_calling_thread(days, pool):
    story = """
write("context.py", '''
import threading
own = threading.local()
own.size = 49
def size(k):
    own.size = getattr(own, "size", 0) + 1
    own.calls = getattr(own, "calls", 0) + 1
    return k * own.size * own.calls
''')
from context import own, size
"""
    with notebook(story) as cells, ThreadPoolExecutor(1) as threads:
        assert positions(cells.buy, days, executor=pool, results=RESULTS) == POSITIONS
        cells.own.size = 2
        assert positions(cells.buy, days, executor=threads) == [3, 6, 3]
        assert threads.submit(lambda: dict(vars(cells.own))).result() == {}
        for options in {"executor": pool}, {"workers": 1, "results": RESULTS}:
            with pytest.raises(InvalidArgument, match=r"variable\s+context\.own"):
                sweep(cells.buy, days, **GRID, **options)


@pytest.mark.parametrize("name", ["'SWEEP_SIZE'", "NAME"])
def test_an_environment_variable_counts_if_a_helper_reads_it(days, pool, monkeypatch, name):
    story = f"""
import os
NAME = "SWEEP_SIZE"
def setting(name, default): return int(os.getenv(name, default))
size = lambda k: k * setting({name}, 50)
"""
    with notebook(story) as cells:
        assert positions(cells.buy, days, executor=pool, results=RESULTS) == POSITIONS
        monkeypatch.setenv("SWEEP_SIZE", "3")
        for options in {"executor": pool}, {"workers": 1, "results": RESULTS}:
            with pytest.raises(InvalidArgument, match=r"environment\s+variable\s+SWEEP_SIZE"):
                sweep(cells.buy, days, **GRID, **options)


def test_deeply_nested_lists_do_not_prevent_a_sweep_with_threads(days):
    # The size of the stack limits pickle to about 30,000 levels.
    story = "deep = []\nfor _ in range(200_000): deep = [deep]\nsize = lambda k: len(deep)"
    with (
        notebook(story) as cells,
        ThreadPoolExecutor(1) as threads,
        pytest.warns(BacktestWarning, match="cannot be copied"),
    ):
        assert positions(cells.buy, days, executor=threads, results=RESULTS, k=1) == [1]


def test_a_file_is_checked_even_without_its_first_row(days):
    with notebook(STORIES["global"]) as cells:
        positions(cells.buy, days, results=RESULTS, workers=1)
        rows = RESULTS.read_text().splitlines(keepends=True)
        assert ["parts" in json.loads(row)["_sweep"] for row in rows] == [True, False, False]
        RESULTS.write_text("".join(rows[1:]))
        cells.settings.SIZE = 1
        with pytest.raises(InvalidArgument, match="another strategy"):
            sweep(cells.buy, days, results=RESULTS, workers=1, **GRID)
        cells.settings.SIZE = 50
        assert positions(cells.buy, days, results=RESULTS, workers=1) == POSITIONS


def test_the_file_of_an_earlier_release_is_refused_and_not_changed(days):
    written = (ROOT / "tests/golden/sweep_results_0.35.0.jsonl").read_bytes()
    RESULTS.write_bytes(written)
    with pytest.raises(InvalidArgument, match=r"has the results of Quorate 0\.35\.0\+\w+, and"):
        sweep(lambda _s: None, days, results=RESULTS, workers=1)
    assert RESULTS.read_bytes() == written

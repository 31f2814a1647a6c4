"""Every run of a sweep starts from the same state, wherever the strategy keeps that state."""

import queue
import subprocess
import sys
import types
from concurrent.futures import ThreadPoolExecutor

import numpy as np
import pandas as pd
import pytest

from oms.lab import BacktestWarning, sweep
from oms.lab.sweeps.strategy_fingerprint import value_fingerprint
from oms.lab.sweeps.strategy_variables import UserCode
from oms.runtime.children import child_environment
from tests.support.sweep_days import load, take, write_day

# Each `count` returns how often it was called.
COUNTERS = {
    "object": """
@dataclasses.dataclass
class Counter:
    calls: list = dataclasses.field(default_factory=list)
    def __call__(self):
        self.calls.append(1)
        return len(self.calls)
count = Counter()
""",
    "method of an object with a lock": """
class Counter:
    def __init__(self):
        self.calls, self.lock = 0, threading.Lock()
    def count(self):
        with self.lock:
            self.calls += 1
        return self.calls
count = Counter().count
""",
    "attribute of a base class": """
class Base:
    calls = 0
    @classmethod
    def count(cls):
        cls.calls += 1
        return cls.calls
class Counter(Base): ...
count = Counter.count
""",
    "nonlocal": """
def make():
    calls = 0
    def count():
        nonlocal calls
        calls += 1
        return calls
    return count
count = make()
""",
    "closure": "count = (lambda calls: lambda: calls.append(1) or len(calls))([])",
    "default": "count = lambda calls=[]: calls.append(1) or len(calls)",
    "keyword default": "count = lambda *, calls=[]: calls.append(1) or len(calls)",
    "partial": "count = functools.partial(lambda calls: calls.append(1) or len(calls), [])",
    "attribute of a function": """
def count():
    count.calls = getattr(count, "calls", 0) + 1
    return count.calls
""",
    "global that a property reads": """
calls = 0
class Reader:
    value = property(lambda self: calls)
def count():
    global calls
    calls += 1
    return Reader().value
""",
    "global with two names": "calls = same = []\ncount = lambda: calls.append(1) or len(same)",
    "global array": "calls = np.zeros(1, int)\ndef count():\n calls[0] += 1\n return int(calls[0])",
    "defaultdict": """
calls = collections.defaultdict(lambda: 0)
def count():
    calls["all"] += 1
    return calls["all"]
""",
    "global of another module": """
state = types.ModuleType("state")
state.calls = 0
def count():
    state.calls += 1
    return state.calls
""",
}
PROGRAM = """
import collections, dataclasses, functools, threading, time, types
import numpy as np

def strategy(s, number):
    count()
    time.sleep(0.001)  # Another thread can run now.
    s.step(ms=500)
    s.buy(None, count())
"""


@pytest.fixture(scope="module")
def arguments(tmp_path_factory):
    return write_day(tmp_path_factory.mktemp("day"), "mon")


@pytest.fixture(scope="module")
def day(arguments):
    return load(arguments)


@pytest.fixture
def define(monkeypatch):
    def module_of(text):
        monkeypatch.setitem(sys.modules, "research", module := types.ModuleType("research"))
        exec(text, vars(module))
        return module

    return module_of


def fingerprint(strategy):
    return value_fingerprint(strategy, UserCode(strategy))


@pytest.mark.parametrize("kind", COUNTERS)
def test_runs_share_no_state_and_leave_the_original_unchanged(day, arguments, define, kind):
    module = define(PROGRAM + COUNTERS[kind])
    before = fingerprint(module.strategy)
    assert day.sweep(module.strategy, number=range(2), workers=1)["position"].tolist() == [2, 2]
    with ThreadPoolExecutor(2) as threads:
        table = sweep(module.strategy, {"mon": arguments}, executor=threads, number=range(4))
    assert table["position"].tolist() == [2] * 4
    assert fingerprint(module.strategy) == before
    assert module.count() == 1
    assert fingerprint(module.strategy) != before


@pytest.mark.parametrize("workers", [1, 2])
def test_each_run_has_its_own_strategy_object_and_parameters(day, workers):
    class Once:
        has_bought = False

        def __call__(self, s, plan, dice, number):
            if not self.has_bought:
                self.has_bought = True
                take(s, number + plan["sizes"].pop() + int(dice.integers(100)))

    plan, dice = {"sizes": [1, 10]}, np.random.default_rng(1)
    table = day.sweep(Once(), plan=plan, dice=dice, number=range(4), workers=workers)
    first = 10 + dice.integers(100)
    assert table["position"].tolist() == list(range(first, first + 4))
    assert plan == {"sizes": [1, 10]}


def test_outputs_and_read_only_arrays_are_not_copied(day):
    listed, by_number, queued, signal = [], {}, queue.Queue(), np.zeros(3)
    signal.flags.writeable = False

    def collects(_s, number):
        listed.append(id(signal))
        by_number[number, "key"] = number
        queued.put(number)

    day.sweep(collects, number=[1, 2], workers=1)
    assert (listed, list(by_number.values()), queued.qsize()) == ([id(signal)] * 2, [1, 2], 2)


def test_state_that_cannot_be_copied_has_a_warning(day):
    sizes = (size for size in (1, 2))
    with pytest.warns(BacktestWarning, match="generator cannot be copied"):
        day.sweep(lambda s: take(s, next(sizes)), workers=1)


def test_the_fingerprint_follows_code_and_values_but_not_layout(define):
    text = "SIZE = 1\ndef size(): return SIZE + 2\ndef strategy(s, away=3): s.buy(away, size())"
    changes = [("1", "9"), ("2", "9"), ("3", "9"), ("+", "-"), ("buy", "sell")]
    texts = [text, *(text.replace(*change) for change in changes)]
    found = [fingerprint(define(one).strategy) for one in texts]
    assert len(set(found)) == len(texts)
    assert fingerprint(define(f"# A comment\nUNUSED = 5\n{text}").strategy) == found[0]


def test_the_fingerprint_of_a_frame_changes_only_with_its_content():
    times = pd.date_range("2024", periods=2, tz="UTC")
    signal = pd.DataFrame({"value": [1.0, 2.0], "side": ["BUY", "SELL"]}, index=times)
    before = fingerprint(signal)
    assert signal.loc[times[0]]["value"] == 1
    assert fingerprint(signal) == fingerprint(signal.copy()) == before
    assert before not in map(fingerprint, [signal.assign(side="BUY"), signal.shift(freq="1s")])


def test_the_fingerprint_is_the_same_in_another_process():
    text = f"""{PROGRAM}{COUNTERS["object"]}
from oms.lab.sweeps.strategy_fingerprint import UserCode, value_fingerprint
count.calls += [set("abcdefgh"), np.arange(3), object(), lambda side: side in {{"BUY", "SELL", ""}}]
print(value_fingerprint(strategy, UserCode(strategy)))
"""
    first, second = (
        subprocess.check_output(
            [sys.executable, "-c", text], env=child_environment() | {"PYTHONHASHSEED": seed}
        )
        for seed in "12"
    )
    assert first == second

"""Ways in which a user's modules come to differ from their files, for the tests of sweeps.

Each story is the text of a notebook. It defines `size(k)`, which must give 50 times `k`. The
stories share the names of modules, so a worker that outlives a sweep has those of an earlier story.
"""

import importlib
import sys
import types
from contextlib import contextmanager
from pathlib import Path

PRELUDE = """
import importlib, pathlib, sys
sys.dont_write_bytecode = True

def write(path, text):
    pathlib.Path(path).parent.mkdir(exist_ok=True)
    pathlib.Path(path).write_text(text)
    importlib.invalidate_caches()

def buy(s, k):
    s.step(ms=500)
    s.buy(None, size(k))
"""
STORIES = {
    "global": """
write("settings.py", "SIZE = 1")
import settings
settings.SIZE = 50
size = lambda k: k * settings.SIZE
""",
    "global that the module's function reads": """
write("settings.py", "SIZE = 1\\ndef size(k): return k * SIZE")
import settings
from settings import size
settings.SIZE = 50
""",
    "class attribute": """
write("settings.py", "class Base: SIZE = 1\\nclass Limits(Base): ...")
from settings import Base, Limits
Base.SIZE = 50
size = lambda k: k * Limits.SIZE
""",
    "container": """
write("settings.py", "SIZES = {'a': [1]}\\ndef size(k): return k * SIZES['a'][0]")
from settings import SIZES, size
SIZES["a"][0] = 50
""",
    "edited and not reloaded": """
write("settings.py", "def size(k): return k * 50")
from settings import size
write("settings.py", "def size(k): return k * 3")
""",
    "edited with a mistake": """
write("settings.py", "def size(k): return k * 50")
from settings import size
write("settings.py", "def size(k) return")
""",
    "reloaded": """
write("settings.py", "def size(k): return k * 7")
import settings
write("settings.py", "def size(k): return k * 50")
importlib.reload(settings)
size = lambda k: settings.size(k)
""",
    "old function and class after a reload": """
write("settings.py", "A = 1\\ndef old(k): return k * A\\nclass Old: B = 5")
import settings
from settings import Old, old
write("settings.py", "A = 10\\ndef old(k): return 1\\nclass Old: B = 1")
importlib.reload(settings)
size = lambda k: old(k) * Old.B * settings.Old.B
""",
    "submodule": """
write("desk/__init__.py", "")
write("desk/limits.py", "SIZE = 1")
write("desk/rules.py", "def size(k):\\n from . import limits\\n return k * limits.SIZE")
import desk.limits, desk.rules
desk.limits.SIZE = 50
size = lambda k: desk.rules.size(k)
""",
    "computed attribute": """
write("settings.py", "")
import settings
settings.SIZE_1, settings.SIZE_2 = 50, 100
size = lambda k: getattr(settings, f"SIZE_{k}", 1)
""",
    "name in globals()": """
SIZE = 50
size = lambda k: k * globals().get("SIZE", 1)
""",
    "attribute of the main program": """
import types
main = types.ModuleType("__main__")
main.SIZE = 50
size = lambda k: k * getattr(main, "SIZE", 1)
""",
    "module in an object": """
write("settings.py", "SIZE = 1")
import settings, types
holder = types.SimpleNamespace(module=settings)
settings.SIZE = 50
size = lambda k: k * holder.module.SIZE
""",
    "import in the function": """
write("settings.py", "SIZE = 1")
importlib.import_module("settings").SIZE = 50
def size(k):
    from settings import SIZE
    return k * SIZE
""",
    "first import in the function, with state": """
write("settings.py", "calls = [49]")
def size(k):
    import settings
    settings.calls[0] += 1
    return k * settings.calls[0]
""",
    "importlib": """
write("settings.py", "SIZE = 1")
importlib.import_module("settings").SIZE = 50
size = lambda k: k * importlib.import_module("settings").SIZE
""",
    "computed import": """
write("settings.py", "SIZE = 1")
write("desk/__init__.py", "")
for k in 1, 2:
    write(f"desk/model_{k}.py", f"import settings\\nsize = lambda: {k} * settings.SIZE")
import settings
settings.SIZE = 50
size = lambda k: importlib.import_module(f"desk.model_{k}").size()
""",
    "state of an earlier run": """
write("settings.py", "SIZE = 1\\ndef total(): return SIZE + extra")
import settings
settings.SIZE = 40
def size(k):
    settings.SIZE += 5
    settings.extra = getattr(settings, "extra", 0) + 5
    return k * settings.total()
""",
    "two names of one container": """
write("settings.py", "SIZES = {'a': 1}\\ndef read(): return SIZES['a']")
from settings import SIZES, read
def size(k):
    SIZES["a"] = 50
    return k * read()
""",
    "equal containers that a reload has separated": """
write("split.py", "SIZES = {'a': 50}")
write("reader.py", "from split import SIZES\\ndef read(): return SIZES['a']")
import reader, split
importlib.reload(split)
def size(k):
    split.SIZES["a"] = 1
    return k * reader.read()
""",
    "separated container that is only written": """
write("store.py", "SIZES = {'a': 50}")
write("writer.py", "from store import SIZES\\ndef put(): SIZES['a'] = 1")
import store, writer
importlib.reload(store)
size = lambda k: writer.put() or k * store.SIZES["a"]
""",
    "name for a part of a container": """
write("nested.py", "SIZES = {'a': [1], 'b': [1]}\\ndef read(): return SIZES['b'][0]")
import nested
part = nested.SIZES["b"]
def size(k):
    part[0] = 50
    return k * nested.read()
""",
    "lock, logger and unused connection": """
write("settings.py", '''
import logging, sqlite3, threading
SIZE, lock, log, database = 1, threading.Lock(), logging.getLogger("a"), sqlite3.connect("")
def size(k):
    with lock:
        log.debug("size")
        return k * SIZE
database.close()
''')
import settings
from settings import size
settings.SIZE = 50
""",
    "kinds of classes": """
write("settings.py", '''
import abc, dataclasses, enum, functools, typing
T = typing.TypeVar("T")
class Side(enum.Enum):
    BUY = 1, 2
    def __init__(self, sign, weight): self.weight = weight
class Pair(typing.NamedTuple):
    a: int
class Base(abc.ABC, typing.Generic[T]):
    def value(self): return FACTOR
@dataclasses.dataclass(frozen=True)
class Plan(Base[int]):
    pair: Pair
    side: Side = Side.BUY
    def value(self): return super().value() * self.pair.a * self.side.weight
    @functools.cached_property
    def total(self): return self.value()
FACTOR = 1
''')
import settings
settings.FACTOR = 5
plan = settings.Plan(settings.Pair(5))
size = lambda k: k * plan.total * isinstance(plan, settings.Base)
""",
    "decorators": """
write("settings.py", '''
import contextlib, functools
SIZE = 1
@contextlib.contextmanager
def sized(): yield SIZE
@functools.singledispatch
def times(k, one): return 1
times.register(int, lambda k, one: k * one)
@functools.cache
def size(k):
    with sized() as one: return times(k, one)
''')
import settings
from settings import size
settings.SIZE = 50
""",
    "cached results of an earlier value": """
write("settings.py", '''
import functools
A, B = 1, 1
@functools.cache
def a(): return A
@functools.lru_cache(4, typed=True)
def b(x, *, y): return B
''')
import settings
settings.A, settings.B = 5, 10
settings.a(), settings.b(0, y=0), settings.b(1, y=2)
settings.A, settings.B = 1, 1
size = lambda k: k * settings.a() * settings.b(1, y=2)
""",
    "cached call that changes a variable": """
write("counter.py", '''
import functools
calls = [0]
@functools.cache
def one():
    calls[0] = calls[0] + 1
    return 1
''')
import counter
counter.one()
counter.calls[0] = 0
size = lambda k: k * (50 + counter.calls[0]) * counter.one()
""",
    "attribute of an enumeration's member": """
write("sides.py", "import enum\\nSide = enum.Enum('Side', 'BUY')\\nSide.BUY.size = 1")
from sides import Side
Side.BUY.size = 50
size = lambda k: k * Side.BUY.size
""",
    "deleted global": """
write("options.py", "SIZE = 1")
import options
del options.SIZE
size = lambda k: k * getattr(options, "SIZE", 50)
""",
    "submodule that another function imports": """
write("firm/__init__.py", "")
write("firm/state.py", "calls = [49]")
import firm
def prepare():
    import firm.state
def size(k):
    prepare()
    firm.state.calls[0] += 1
    return k * firm.state.calls[0]
""",
    "name of a standard module": """
write("colorsys.py", "SIZE = 1")
sys.path.insert(0, str(pathlib.Path.cwd()))  # A notebook prefers the standard library.
sys.modules.pop("colorsys", None)
import colorsys
colorsys.SIZE = 50
size = lambda k: k * colorsys.SIZE
""",
    "lazy import of a module with state": """
write("settings.py", "calls = [49]")
lazy import settings
def size(k):
    settings.calls[0] += 1
    return k * settings.calls[0]
""",
    "lazy import in a changed module": """
write("limits.py", "SIZE = 1\\ndef read(): return SIZE")
write("settings.py", "lazy import limits\\nlazy from limits import read")
import limits, settings
limits.SIZE = 5
size = lambda k: k * 2 * settings.read() * settings.limits.SIZE
""",
    "lazy import of submodules": """
write("bank/__init__.py", "")
write("bank/desk/__init__.py", "")
write("bank/desk/state.py", "calls = [49]")
write("bank/other.py", "")
lazy import bank.desk.state
lazy import bank.other
def size(k):
    bank.desk.state.calls[0] += 1
    return k * bank.desk.state.calls[0]
""",
    "lazy import of a submodule with a computed name": """
write("fund/__init__.py", "")
write("fund/state.py", "calls = [49]")
lazy import fund.state
def size(k):
    calls = getattr(fund, "STATE".lower()).calls
    calls[0] += 1
    return k * calls[0]
""",
    "submodules of libraries": """
import wsgiref.util
lazy import xml.dom.pulldom
lazy from fractions import Fraction
size = lambda k: int(Fraction(k * 50)) * bool(xml.dom.pulldom.parse and wsgiref.util.guess_scheme)
""",
    "lazy imports that fail": """
write("mistaken.py", "def size(k) return")
lazy import absent.part
lazy from absent.part import member
lazy from mistaken import size as other
def size(k):
    if k > 2:
        return other(k)
    try:
        return absent.part.SIZE
    except ModuleNotFoundError:
        try:
            return member
        except ModuleNotFoundError:
            return k * 50
""",
    "annotations that only a type checker can resolve": """
import contextlib, dataclasses, functools
lazy from absent import Price
@dataclasses.dataclass
class Plan:
    size: int = 50
    limit: Limit | None = None
    @functools.cache
    def one(k: int, limit: Limit = None) -> Price: return 1
@contextlib.contextmanager
def planned(price: Price = 0) -> Iterator[Plan]: yield Plan()
@functools.cache
def settings() -> Settings: return {}
def size(k: Price) -> Quantity:
    with planned() as plan:
        return k * plan.size * Plan.one(k) + len(settings())
""",
    "annotations that the strategy reads": """
class Signals:
    fast: int
    slow: float
size = lambda k: k * 25 * len(Signals.__annotations__)
""",
    "type parameters and aliases": """
import typing
type Sizes = typing.Literal[50]
type Tree[T] = T | list[Tree[T]]
Other = typing.TypeAliasType("Other", int)
class Box[T: Unknown, U = int]:
    def __init__(self, value: T): self.value = value
class Call[*Ts, **P]: ...
def first[T](values: Tree[T]) -> T: return values[0]
def size(k):
    assert Call and Tree[int].__value__ and first.__type_params__ and Other.__value__ is int
    return k * Box[int](first(typing.get_args(Sizes.__value__))).value
""",
    "frozendict, sentinel and template": """
write("settings.py", "LIMITS = frozendict(calls=[1])\\nNONE = sentinel('NONE')")
from settings import LIMITS, NONE
import settings
LIMITS["calls"][0] = 9
FACTORS, MISSING = frozendict(a=5), sentinel("MISSING")
TEXT = t"{FACTORS['a']} lots"
def size(k, given=MISSING):
    settings.LIMITS["calls"][0] += 1
    assert given is MISSING and NONE is settings.NONE and TEXT.values == (FACTORS["a"],)
    return k * LIMITS["calls"][0] * FACTORS["a"]
""",
    "closure variable that only the body of a class reads": """
def make(calls):
    def size(k):
        calls.append(1)
        class Counted: count = len(calls)
        return k * 50 * Counted.count
    return size
size = make([])
""",
}
POSITIONS = [50, 100, 50]
GRID = {"k": [1, 2, 1]}


@contextmanager
def notebook(story):
    """Run the text in the working directory, which must be in `sys.path`, and undo its imports."""
    module, writes_bytecode = types.ModuleType("__main__"), sys.dont_write_bytecode
    try:
        exec(PRELUDE + story, vars(module))
        yield module
    finally:
        sys.dont_write_bytecode = writes_bytecode
        for name, one in sys.modules.copy().items():
            path = getattr(one, "__dict__", {}).get("__file__") or "/"
            if Path(path).is_relative_to(Path.cwd()):
                del sys.modules[name]
        Path("colorsys.py").unlink(missing_ok=True)
        importlib.invalidate_caches()

"""A change in a private interface of cloudpickle or numba is reported, and alters no result."""

import contextlib

import cloudpickle
import numba
import pytest
from numba.core import callconv, ir
from numba.experimental import jitclass

from oms.lab import compiled
from oms.lab.private_interfaces import InterfaceChanged
from oms.lab.sweeps import strategy_variables
from oms.lab.sweeps.shipping import code_pickler, numba_functions
from oms.lab.sweeps.shipping.parcel import CannotStart, Parcel


@pytest.fixture(autouse=True)
def _nothing_is_checked_yet():
    for module in code_pickler, numba_functions, compiled:
        for name, check in vars(module).items():
            if name.startswith("_check_"):
                check.cache_clear()


def assert_refused(value, library, interface):
    def strategy(_):
        return value

    message = f"{interface}, which has changed in {library.__name__} {library.__version__}"
    with pytest.raises(CannotStart, match=f"^Quorate requires the private interface {message}"):
        Parcel(strategy, strategy, {})


@contextlib.contextmanager
def renamed(kind):
    name, kind.__name__ = kind.__name__, "Renamed"
    try:
        yield
    finally:
        kind.__name__ = name


def local_class():
    class Sizer:
        def __init__(self):
            self.size = 1

    return Sizer


@pytest.mark.parametrize(
    ("name", "replacement"),
    [
        ("_dynamic_class_reduce", None),
        ("_make_skeleton_class", lambda *_reordered: None),
        ("_class_setstate", lambda _kind, _state: None),
        ("_lookup_class_or_track", {}.setdefault),  # It reuses a class that has no ID.
    ],
)
def test_cloudpickle_copies_classes_differently(monkeypatch, name, replacement):
    monkeypatch.setattr(cloudpickle.cloudpickle, name, replacement)
    assert_refused(local_class(), cloudpickle, "_dynamic_class_reduce")


def test_cloudpickle_copies_functions_differently(monkeypatch):
    decorated = contextlib.contextmanager(lambda: iter([1]))
    assert Parcel(decorated, local_class, decorated).pickled
    code_pickler._check_function_reducer.cache_clear()
    monkeypatch.delattr(cloudpickle.Pickler, "_dynamic_function_reduce")
    assert_refused(decorated, cloudpickle, "Pickler._dynamic_function_reduce")


def test_numba_records_globals_differently():
    function = numba.njit("int64()")(lambda: 1)
    with renamed(ir.Global):
        assert_refused(function, numba, "CompileResult.type_annotation")


def test_numba_marks_fixed_signatures_differently(monkeypatch):
    function = numba.njit(lambda: 1)
    monkeypatch.setattr(type(function), "disable_compile", lambda *_: None)
    assert_refused(function, numba, "Dispatcher")


def test_numbas_objects_are_recognized_under_other_names():
    function, kind = numba.njit(lambda: 1), jitclass([("size", numba.int64)])(local_class())
    with renamed(type(function)), renamed(type(kind)):
        assert numba_functions.is_numba_function(function)
        assert strategy_variables.declared_fields(kind) == [("size", "int64")]


def test_numba_stores_fields_differently(monkeypatch):
    kind = jitclass([("size", numba.int64)])(local_class())
    monkeypatch.setattr(strategy_variables._numba_example()[1].class_type, "struct", {})
    assert_refused(kind, numba, "JitClassType")


def test_numba_propagates_exceptions_differently(monkeypatch):
    monkeypatch.setattr(callconv.BaseCallConv, "return_exc", lambda *_: None)
    call = compiled._call
    with pytest.raises(InterfaceChanged, match="return_exc, which has changed in numba"):
        numba.njit((compiled.STRATEGY,))(lambda s: call(s, 0, 0, 0, 0, 0, 0))


def test_numba_stores_strings_differently(monkeypatch):
    address_of = compiled._address_of
    monkeypatch.setattr(compiled, "_address_of", numba.njit(lambda data: address_of(data) + 1))
    with pytest.raises(InterfaceChanged, match="_kind and _data, which has changed in numba"):
        compiled._compile_code(compiled.STRATEGY, numba.int64, numba.types.unicode_type)

"""Every public name of `oms.lab` has a docstring that describes its arguments and result."""

import ast
import inspect
import re
import subprocess
import sys
import textwrap

import pytest

import oms.lab

CREATED_BY_USERS = {"Market"}
CLASSES = [name for name in oms.lab.__all__ if inspect.isclass(getattr(oms.lab, name))]


def members(cls):
    """The public methods and properties, including inherited ones."""
    for name, member in inspect.getmembers(cls):
        if not name.startswith("_") and (
            inspect.isfunction(member) or isinstance(member, property)
        ):
            yield name, member


def attributes(cls):
    """The public fields, and the attributes that the constructor sets."""
    if cls is oms.lab.Strategy:  # A compiled class has descriptors instead of source code.
        found = inspect.getmembers(cls, inspect.isdatadescriptor)
        return {name for name, _ in found if name[0] != "_"}
    source = ast.parse(textwrap.dedent(inspect.getsource(cls)))
    assigned = {
        node.attr
        for node in ast.walk(source)
        if isinstance(node, ast.Attribute)
        and isinstance(node.ctx, ast.Store)
        and getattr(node.value, "id", "") == "self"
    }
    return {name for name in {*assigned, *inspect.get_annotations(cls)} if name[0] != "_"}


def entries(docstring, section):
    found = re.search(rf"^{section}:\n((?: .*\n?)+)", docstring, re.MULTILINE)
    return set(re.findall(r"^    \*{0,2}(\w+): ", found[1], re.MULTILINE)) if found else set()


def parameters(function):
    return set(inspect.signature(function).parameters) - {"self"}


@pytest.mark.parametrize("name", CLASSES)
def test_a_class_documents_itself_and_its_attributes(name):
    cls = getattr(oms.lab, name)
    assert cls.__doc__
    assert "See the module" not in cls.__doc__
    documented = [entries(inspect.getdoc(one) or "", "Attributes") for one in cls.__mro__]
    assert attributes(cls) <= set().union(*documented)
    if name in CREATED_BY_USERS:
        assert entries(inspect.getdoc(cls), "Args") == parameters(cls)


@pytest.mark.parametrize("name", CLASSES)
def test_every_member_documents_its_arguments_and_result(name):
    for member_name, member in members(getattr(oms.lab, name)):
        docstring = inspect.getdoc(member)
        assert docstring, member_name
        assert "See the module" not in docstring, member_name
        if inspect.isfunction(member) and ":meta private:" not in docstring:
            assert entries(docstring, "Args") == parameters(member), member_name
            has_result = inspect.signature(member).return_annotation is not None
            assert ("\nReturns:\n" in docstring) == has_result, member_name


@pytest.mark.parametrize("name", [name for name in oms.lab.__all__ if name not in CLASSES])
def test_a_function_documents_its_arguments_and_result(name):
    function = getattr(oms.lab, name)
    assert entries(inspect.getdoc(function), "Args") == parameters(function)
    assert "\nReturns:\n" in inspect.getdoc(function)


def test_signatures_and_help_need_no_optional_library():
    code = """
import inspect, pydoc, sys
sys.modules.update(dict.fromkeys(["cloudpickle", "numba", "pandas", "polars", "pyarrow"]))
import oms.lab
assert [name for name in sys.modules if name.startswith("oms.")] == ["oms.lab"]
assert "class Market" in pydoc.render_doc(oms.lab, renderer=pydoc.plaintext)
for value in (getattr(oms.lab, name) for name in oms.lab.__all__):
    for name, one in [("self", value), *inspect.getmembers(value)]:
        if inspect.isfunction(one) and (name[0] != "_" or name == "__init__"):
            inspect.signature(one)
"""
    subprocess.run([sys.executable, "-c", code], check=True)


def test_every_method_of_the_compiled_strategy_documents_its_arguments():
    methods = inspect.getmembers(oms.lab.Strategy, callable)
    public = {name: method for name, method in methods if name[0] != "_"}
    assert "step" in public
    for name, method in public.items():
        assert entries(inspect.getdoc(method), "Args") == parameters(method), name


def test_the_types_that_a_market_returns_are_public():
    day = oms.lab.Market.day()
    trader = day.trader()
    trader.enter(1, 1, 100, 5_000_000, 1)
    book, account, why = day.book("AAPL"), day.account(), day.why(1, user="GUEST")
    results = [
        day, trader, day.report(), day.feed("md.AAPL|"), why, book, book.bids[0], account,
        account.positions[0], account.balances[0], account.limits,
    ]  # fmt: skip
    for result in results:
        assert getattr(oms.lab, type(result).__name__) is type(result)
    assert repr(why) == str(why)
    assert set(oms.lab.__all__) <= set(dir(oms.lab))

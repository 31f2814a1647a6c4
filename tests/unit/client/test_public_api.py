"""Every public name of `oms.client` and `oms.local`, and every fixture, is documented."""

import ast
import inspect
import re
import subprocess
import sys

import pytest

from oms import client, local
from pytest_quorate import lab, venue

PUBLIC = {name: package for package in (client, local) for name in package.__all__}
PLUGIN = [
    lab.market, lab.moving_market, venue.venue, venue.venue_admin, venue.venue_client,
    venue.venue_config, venue.venue_fix, venue.venue_logins, venue.Administrator.__call__,
    venue.ClientMaker.__call__, venue.FixLoginMaker.__call__,
]  # fmt: skip
# Members that other modules of Quorate use, and that the reference omits.
INTERNAL = {
    "AsyncClient": {"recorder"},
    "AsyncOrder": {"waiter"},
    "Client": {"outside"},
    "EventOfOrder": {"stood"},
    "ItchBook": {"day_number", "levels_since", "standing", "trades_since", "trades_view"},
    "LocalVenue": {"enter", "node_module"},
    "Requesting": {"session"},
}


def entries(docstring, section):
    """The names that a section of a Google-style docstring describes."""
    found = re.search(rf"^{section}:\n((?: {{4}}.*\n?)+)", docstring, re.MULTILINE)
    return set(re.findall(r"^ {4}\**(\w+): \S", found[1], re.MULTILINE)) if found else set()


def own_docstring(thing):
    docstring = inspect.cleandoc(thing.__doc__ or "")
    assert docstring, thing
    assert not re.search(r"See the (module|file)", docstring), thing
    return docstring


def check_function(function, *, describes_arguments=True):
    docstring = own_docstring(function)
    if ":meta private:" in docstring:
        return
    signature = inspect.signature(function)
    if describes_arguments:
        assert entries(docstring, "Args") == set(signature.parameters) - {"self", "cls"}, function
    if signature.return_annotation is not None:
        assert re.search(r"^(Returns|Yields):$", docstring, re.MULTILINE), function


def members_of(kind):
    """The public names that a class defines, including attributes that `__init__` assigns."""
    names = {*vars(kind), *inspect.get_annotations(kind)}
    constructor = vars(kind).get("__init__")
    if inspect.isfunction(constructor) and constructor.__code__.co_filename.endswith(".py"):
        tree = ast.parse("if True:\n" + inspect.getsource(constructor))
        names |= {
            node.attr
            for node in ast.walk(tree)
            if isinstance(node, ast.Attribute) and isinstance(node.ctx, ast.Store)
        } - set(dir(Exception))
    return {name for name in names if not name.startswith("_")} - INTERNAL.get(kind.__name__, set())


@pytest.mark.parametrize("name", PUBLIC)
def test_a_public_name_and_its_members_are_documented(name):
    thing = getattr(PUBLIC[name], name)
    if not inspect.isclass(thing):
        check_function(thing)
        return
    own_docstring(thing)
    if thing.__module__ == "oms.config" and name.endswith("Config"):
        return  # Its fields are configuration keys, which have their own reference.
    ours = [kind for kind in thing.__mro__ if kind.__module__.startswith("oms.")]
    described = set().union(
        *(entries(inspect.cleandoc(kind.__doc__ or ""), "Attributes") for kind in ours)
    )
    for member in set().union(*map(members_of, ours)) - described:
        value = getattr(thing, member, None)
        assert isinstance(value, property) or inspect.isroutine(value), f"{name}.{member}"
        if isinstance(value, property):
            own_docstring(value)
        else:
            check_function(value)


@pytest.mark.parametrize("function", PLUGIN, ids=lambda function: function.__qualname__)
def test_the_fixtures_are_documented(function):
    """The arguments of a fixture are other fixtures, which a user does not pass."""
    check_function(inspect.unwrap(function), describes_arguments=function.__name__ == "__call__")


def test_importing_the_packages_loads_no_other_module_of_quorate():
    code = "import sys, oms.client, oms.local; print(*(m for m in sys.modules if m[:4] == 'oms.'))"
    loaded = subprocess.check_output([sys.executable, "-c", code], text=True)
    assert set(loaded.split()) == {"oms.client", "oms.local"}

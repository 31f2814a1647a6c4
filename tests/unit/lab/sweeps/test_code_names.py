"""The names that a function uses are found in every form that the compiler gives them."""

import pytest

from oms.lab.sweeps.code_names import Import, names_in


def names(body):
    variables = {}
    exec(f"def function(a, b):\n {body}", variables)
    return names_in(variables["function"].__code__)


@pytest.mark.parametrize("key", ["a", "a, b", "-1", "a + 1", "f'{a!r:>3}'", "t'{a}'", "a:b", "1:2"])
def test_an_assignment_to_an_item_does_not_read_the_container(key):
    assert "kept" not in names(f"kept[{key}] = b").read
    assert "kept" in names(f"other[kept[{key}]] = b").read


def test_an_import_is_found_next_to_another_local_variable():
    assert names("import sys; return sys.modules[a]").reads_sys_modules
    assert names("from importlib import import_module; return a, import_module(b)").computes_imports
    assert names("from .. import c; return c").imports == [Import("..", ("c",), ("c",))]


def test_a_module_is_passed_on_unless_only_its_attribute_is_used():
    assert "c" not in names("import c; return c.SIZE").passed
    assert "c" in names("import c; return c, a.SIZE").passed

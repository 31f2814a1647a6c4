"""The generated pages of docs/reference are current and complete."""

import importlib
import inspect
import re

import pytest

from scripts.reference import cli, python_api
from scripts.reference.__main__ import DIRECTORY, PAGES
from scripts.reference.docstrings import parse

PUBLIC = [
    (module, name) for module in python_api.MODULES for name in python_api.listed_names(module)
]


@pytest.mark.parametrize("name", PAGES)
def test_the_committed_page_is_current(name):
    committed = (DIRECTORY / name).read_text(encoding="utf-8")
    assert committed == PAGES[name](), "run `make reference`"


def test_every_committed_page_is_generated_or_listed_in_the_table_of_contents():
    index = (DIRECTORY.parent / "index.md").read_text(encoding="utf-8")
    listed = re.findall(r"\(reference/([\w-]+\.md)\)", index)
    assert {path.name for path in DIRECTORY.glob("*.md")} == {*PAGES, *listed}


def test_a_page_begins_with_its_main_class_and_hides_internal_bases():
    page = PAGES["python-client.md"]()
    assert page.partition("\n## ")[2].startswith("Client\n\n```python\nclass Client\n")
    assert "class Accepted(EventOfOrder)\n" in page


def test_the_reference_covers_what_the_guides_and_the_notebook_import():
    index = PAGES["python.md"]()
    written = [path for path in DIRECTORY.glob("*.md") if path.name not in PAGES]
    for path in [
        *DIRECTORY.parent.glob("*.md"),
        *written,
        DIRECTORY.parents[1] / "examples/backtest.ipynb",
    ]:
        # A block that begins with the name of a source file changes the product itself, and is
        # not a user's program. The files integration/test_extending*.py apply those blocks.
        text = re.sub(r"(?s)```python\n *# oms/.*?```", "", path.read_text(encoding="utf-8"))
        for module, names in re.findall(r"from (oms[\w.]+) import (\w+(?:, \w+)*)", text):
            if f"* `{module}`" not in index:
                assert {(module, name) for name in names.split(", ")} <= set(PUBLIC), path


def test_the_command_line_page_has_the_options_of_commands_that_are_imported_late():
    section = cli.page().partition("### oms admin limits\n")[2].partition("\n#")[0]
    assert "--long-limit" in section


@pytest.mark.parametrize(("module", "name"), PUBLIC)
def test_a_public_name_has_its_own_docstring(module, name):
    value = getattr(importlib.import_module(module), name)
    if inspect.isclass(value) or inspect.isfunction(value):
        assert parse(value.__doc__).description
        assert not re.search(r"module's header", value.__doc__)


def test_a_docstring_is_rendered_with_its_sections():
    text = """Send an order.

    Args:
        price: The limit, or None
            for a market order.

    Returns:
        The order.
    """
    assert parse(text).markdown() == [
        "Send an order.",
        "**Arguments**",
        "* `price`: The limit, or None for a market order.",
        "**Returns:** The order.",
    ]

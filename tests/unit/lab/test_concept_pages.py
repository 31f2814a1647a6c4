"""Runs the examples of the README and of the concept pages, and compares their output."""

import doctest
import re
from pathlib import Path

import pytest

from oms.reference.engine import Engine
from tests.scenarios.play import Player

ROOT = Path(__file__).resolve().parents[3]
PAGES = [
    "README.md",
    "docs/accounts.md",
    "docs/order-lifecycle.md",
    "docs/prices.md",
    "docs/trading.md",
]


def blocks(page, language):
    text = (ROOT / page).read_text(encoding="utf-8")
    return re.findall(rf"```{language}\n(.*?)```", text, re.DOTALL)


@pytest.mark.parametrize("page", PAGES)
def test_the_examples_print_what_the_page_shows(page):
    session = "\n".join(blocks(page, "pycon"))
    examples = doctest.DocTestParser().get_doctest(session, {}, page, page, 0)
    failed, attempted = doctest.DocTestRunner().run(examples)
    assert attempted > 0
    assert failed == 0


def test_the_scenario_of_the_trading_rules_has_the_events_that_it_shows():
    [scenario] = [block for block in blocks("docs/trading.md", "text") if "@ best" in block]
    assert Player(Engine()).play(scenario) == scenario

"""The files in docs/bot-failures.md form a project whose tests pass, as the page shows."""

import pytest

from tests.support.page_examples import DOCS, assert_same_output, run_examples

pytestmark = [pytest.mark.integration, pytest.mark.timeout(400)]


def test_the_project_passes_as_printed(tmp_path):
    page = (DOCS / "bot-failures.md").read_text(encoding="utf-8")
    recipes, heading, bot = page.partition("## The example bot")
    [(_, shown, printed)] = run_examples(heading + bot + recipes, tmp_path)
    assert_same_output(shown, printed, r"(?<=passed in ).*")
    assert len(list(tmp_path.glob("test_*.py"))) == 1

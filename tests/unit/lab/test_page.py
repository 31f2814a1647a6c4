"""The examples of the pages about the lab print what the pages show."""

import re
import subprocess
import sys
from xml.etree import ElementTree as ET

import pytest

from tests.support.page_examples import ROOT, check_examples, sections

PAGES = [
    "backtest-client",
    "backtest-speed",
    "backtesting",
    "explaining-orders",
    "gymnasium",
    "lab",
    "position-errors",
    "reference/backtest-instruments",
    "reference/backtest-results",
    "sweeps",
]
SECTIONS = {title: text for page in PAGES for title, text in sections(f"{page}.md").items()}
del SECTIONS["Run on a cluster"]  # tests/integration/test_dask_sweep.py runs this example.
CHART = "Draw a chart"


@pytest.mark.timeout(240)
@pytest.mark.parametrize("title", [title for title in SECTIONS if title != CHART])
def test_the_examples_print_what_the_page_shows(title, tmp_path):
    check_examples(SECTIONS[title], tmp_path)


def test_the_chart_of_the_page_is_drawn(tmp_path):
    check_examples(SECTIONS[CHART], tmp_path)
    drawn = ET.parse(tmp_path / "day.svg").getroot()
    fills = [one.get("class") for one in drawn.iter("{http://www.w3.org/2000/svg}circle")]
    assert {"buy", "sell"} == set(fills)
    assert "0:00" in "".join(drawn.itertext())


def test_no_section_hides_one_with_the_same_title():
    titles = [title for page in PAGES for title in sections(f"{page}.md")]
    assert len(titles) == len(set(titles))


def test_no_backtest_of_the_page_is_without_fills():
    assert not [title for title, text in SECTIONS.items() if re.search(r"\b0 fills", text)]


def test_a_pytest_run_without_the_fixtures_pays_nothing():
    """Every run imports the plugin, so the plugin itself imports nothing that is slow."""
    code = "import sys, pytest_quorate.lab; print({'numpy', 'msgspec'} & sys.modules.keys())"
    done = subprocess.run([sys.executable, "-c", code], cwd=ROOT, capture_output=True, check=True)
    assert done.stdout.split() == [b"set()"]

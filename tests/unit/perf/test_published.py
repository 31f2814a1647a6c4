"""The pages of figures quote the commands that `make benchmarks` runs."""

import re

import pytest

from perf.published import BENCHMARKS, RECORDINGS
from perf.run_benchmarks import ROOT

PAGE = (ROOT / "perf/README.md").read_text("utf-8")
FIGURES = PAGE + (ROOT / "perf/results.md").read_text("utf-8")
RUNNING = (ROOT / "perf/running.md").read_text("utf-8")
CITED_BY_NAME = ("engine", "engine-ids", "engine-apple")


@pytest.mark.parametrize("name", [name for name in BENCHMARKS if name not in CITED_BY_NAME])
def test_the_page_quotes_each_command(name):
    assert [one.text for one in BENCHMARKS[name] if f"`{one.text}`" not in FIGURES] == []


def test_the_page_names_each_recording():
    assert dict(re.findall(r"^\| `\$(\w+)` \| `(.+?)`", RUNNING, re.MULTILINE)) == RECORDINGS


def test_the_headlines_of_the_readme_are_on_the_page():
    section = (ROOT / "README.md").read_text("utf-8").split("## Performance")[1].split("\n## ")[0]
    number = re.compile(r"\d+(?:[,.]\d+)*")
    headlines = set(number.findall(section))
    assert headlines
    assert headlines <= set(number.findall(PAGE))

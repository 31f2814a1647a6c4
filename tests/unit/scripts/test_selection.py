"""A selection of this repository's tests gets the packages and tools that it uses, and no other."""

import pytest

from scripts import selection
from tests.support.lists import ROOT


@pytest.fixture
def needs(monkeypatch, capsys):
    monkeypatch.chdir(ROOT)

    def ask(question, arguments):
        monkeypatch.setattr("sys.argv", ["selection.py", question, *arguments.split()])
        selection.main()
        return capsys.readouterr().out.strip()

    return ask


@pytest.mark.parametrize(
    ("arguments", "extra", "tools"),
    [
        ("tests/scenarios", "quick", ""),
        ("-x -n 3 ./tests/scenarios/ --ignore tests/hosts", "quick", ""),
        ("tests/unit/gateways/test_process.py", "quick", ""),
        ("tests/unit/lab/test_gym.py", "test", ""),
        ("tests/integration/test_clocks.py::test_a[b/c]", "quick", "faketime"),
        ("tests/integration/test_postgres_rows.py", "test", "initdb"),
        ("tests/unit/venue/metrics", "quick", "promtool"),
        ("tests/unit/venue/metrics tests/tshark -k alerts", "quick", "promtool"),
    ],
)
def test_the_needs_of_a_selection(needs, arguments, extra, tools):
    assert (needs("extra", arguments), needs("tools", arguments)) == (extra, tools)


@pytest.mark.parametrize("arguments", ["-x", "--junitxml build/a.xml --ignore-glob tests/h*"])
def test_a_selection_without_a_path_needs_everything(needs, arguments):
    assert needs("extra", arguments) == "test"
    assert needs("tools", arguments).split() == sorted(selection.TOOLS)

"""Each test is in the right list, and the release list has no stale pattern."""

from types import SimpleNamespace

import pytest

from tests.support import lists

TEST_IDS = ["a.py::x[1]", "a.py::x[10]", "a.py::xy", "b.py::y[1]", "b.py::z", "c.py::x"]


@pytest.fixture
def project(tmp_path):
    """Return a function that makes the pytest configuration of a project with these lists."""

    def configure(*, quick="", release="", options=(), args=("tests",)):
        (tmp_path / "tests").mkdir()
        (tmp_path / lists.QUICK_LIST).write_text(quick)
        (tmp_path / lists.RELEASE_LIST).write_text(release)
        for name in "abcd":
            (tmp_path / f"{name}.py").touch()
        return SimpleNamespace(
            rootpath=tmp_path,
            args=args,
            stash={lists.COLLECTED: TEST_IDS},
            getoption=options.__contains__,
            hook=SimpleNamespace(pytest_deselected=lambda **_: None),
        )

    return configure


class Item:
    def __init__(self, nodeid):
        self.nodeid = nodeid


def test_every_pattern_of_the_release_list_matches_a_test(pytestconfig):
    """The check is complete in a run that collects all files, as CI's does."""
    assert lists.stale_patterns(pytestconfig) == []


def test_a_pattern_is_stale_if_its_test_or_its_file_is_gone(project):
    config = project(release="a.py::x[??]\na.py::renamed*\ngone.py::*\nd.py::not_collected\n")
    assert lists.stale_patterns(config) == ["a.py::renamed*", "gone.py::*"]


def test_a_partly_collected_file_makes_no_pattern_stale(project):
    assert not lists.stale_patterns(project(release="a.py::other", args=["a.py::x"]))


@pytest.mark.parametrize(
    ("options", "expected"),
    [
        ((), TEST_IDS),
        (["--without-release"], ["a.py::x[1]", "a.py::xy", "b.py::y[1]", "b.py::z", "c.py::x"]),
        (["--without-quick"], ["a.py::x[10]", "a.py::xy", "b.py::z"]),
    ],
)
def test_a_run_leaves_out_only_the_listed_tests(project, options, expected):
    quick, release = "a.py::x[1]\nb.py::y\nc.py\n", "# A comment.\n*::x[??]  # Its code.\n"
    items = list(map(Item, TEST_IDS))
    lists.pytest_collection_modifyitems(
        project(quick=quick, release=release, options=options), items
    )
    assert [item.nodeid for item in items] == expected

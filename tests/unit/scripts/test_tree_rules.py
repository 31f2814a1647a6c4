"""The linter's rules for the shape of the tree, each at its limit and one beyond."""

from pathlib import PurePosixPath

import pytest

from scripts.house_rules import tree


def found(check, names):
    return [(one.rule, one.path) for one in check([PurePosixPath(name) for name in names])]


@pytest.mark.parametrize(("count", "expected"), [(19, []), (20, [("packages", "oms")])])
def test_the_gateways_count_as_one_of_twenty_packages(count, expected):
    names = ["oms/bounds.py", *(f"oms/p{at}/{name}.py" for at in range(count) for name in "ab")]
    assert found(tree.check_packages, names) == expected


@pytest.mark.parametrize("directory", ["oms/venue/node", "gateways/http/web", "tests/unit/cli"])
def test_a_directory_has_at_most_55_files_of_its_own(directory):
    names = [f"{directory}/inner/a.py", *(f"{directory}/m{at}.py" for at in range(55))]
    assert not found(tree.check_directories, names)
    assert found(tree.check_directories, [*names, f"{directory}/a.js"]) == [
        ("directory", directory)
    ]


@pytest.mark.parametrize(
    ("directory", "is_mirrored"),
    [
        ("venue", True),
        ("venue/node", True),
        ("venue/node/loop", True),
        ("gateways/fix", True),
        ("node", False),
        ("venue/node/events", False),
    ],
)
def test_unit_tests_have_the_path_of_their_subject(directory, is_mirrored):
    names = ["oms/venue/node/loop.py", "gateways/fix/main.py", f"tests/unit/{directory}/test_a.py"]
    expected = [] if is_mirrored else [("mirror", f"tests/unit/{directory}")]
    assert found(tree.check_mirror, names) == expected

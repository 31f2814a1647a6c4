"""An operator's pages: every procedure has a test, and every place that refusals name exists."""

import re

from tests.support.procedures import ROOT, all_procedures, procedures

TESTS = ROOT / "tests" / "integration"
_FOLLOWED = re.compile(r"\.follow\(\s*\"([^\"]+)\"")
_TITLES = re.compile(r"parametrize\(\"title\", \[([^\]]+)\]")
_NAMED = re.compile(r"docs/([\w/-]+)\.md, ([A-Z][\w .,']+?)\.?\"")


def test_every_procedure_is_executed_by_a_test() -> None:
    """Operators rely on each step, at night too, so none is left untried."""
    paths = [*TESTS.glob("test_procedures_*.py"), *TESTS.glob("test_clocks.py")]
    paths += TESTS.glob("test_disk_troubles.py")
    text = "".join(path.read_text(encoding="utf-8") for path in sorted(paths))
    followed = set(_FOLLOWED.findall(text))
    followed |= {
        title for titles in _TITLES.findall(text) for title in re.findall(r'"(.+?)"', titles)
    }
    # The fixture of all of them begins with it.
    assert followed | {"Start a venue"} == set(all_procedures())


def test_every_procedure_has_commands() -> None:
    """A procedure without commands would pass its test without doing anything."""
    for title, steps in all_procedures().items():
        assert steps, title


def headings(page: str) -> set[str]:
    text = (ROOT / "docs" / f"{page}.md").read_text(encoding="utf-8")
    return set(re.findall(r"^#{2,3} (.+)$", text, re.MULTILINE))


def test_every_place_that_a_refusal_names_is_there() -> None:
    """The fourth line of a refusal names a page and a heading; both must exist."""
    named = {
        place
        for folder in ("oms", "gateways")
        for path in sorted((ROOT / folder).rglob("*.py"))
        for place in _NAMED.findall(path.read_text(encoding="utf-8"))
    }
    assert len(named) > 10
    for page, title in named:
        assert any(heading.startswith(title) for heading in headings(page)), (page, title)


def test_the_pages_parser_reads_what_it_should() -> None:
    """Commands, exit codes and output; blocks of other kinds and other chapters are left out."""
    page = (
        "# Page\n\n## Procedures\n\n### One\n\n"
        "```console\n$ a   # exit code 4\nx\n...\n$ b | c\n```\n"
        "\n```\n$ not this\n```\n\n### Two\n\n```console\n$ d\n```\n\n## Other\n\n### Three\n"
    )
    found = procedures(page)
    assert list(found) == ["One", "Two"]
    assert [(s.command, s.exit_code, s.prints) for s in found["One"]] == [
        ("a", 4, ("x", "...")),
        ("b | c", 0, ()),
    ]

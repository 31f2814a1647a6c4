"""In the manual, only the release notes name a release or a rule version."""

import pytest

from scripts import tidy
from scripts.house_rules.findings import finding
from scripts.house_rules.releases import check_releases

NOTES = {
    "CHANGELOG.md": "# Changelog\n\n## 0.36.0\n",
    "docs/upgrade-steps.md": "# Upgrade steps\n",
    "docs/reference/rule-versions.md": "# Rule versions\n",
    "docs/reference/stored-formats.md": "| Release | Backup |\n|---|---|\n| 0.1.0 | None |\n",
}


@pytest.mark.parametrize(
    ("text", "names"),
    [
        ("A node of release 0.1.0 ignores it.", ["0.1.0"]),
        ("It is new in 0.36.0.", ["0.36.0"]),
        ("From rule version 11 on, it is kept.", ["rule version 11"]),
        ("Rule versions 9 and 10 reject it.", ["Rule versions 9"]),
        ("It requires [rule version](upgrades.md) 10.", ["rule version 10"]),
        ("The rule version is below 9.", ["rule version is below 9"]),
        ("The [rule version](notes/0.1.0.md) is too old.", []),
        ("It works with hftbacktest 2.4.4 and DBN version 3.", []),
        ("The addresses are 10.0.1.0 and 0.1.0.5.", []),
        ("It prints `release 0.36.0`.\n```text\nrule version 11\n```", []),
    ],
)
def test_numbers_are_found_in_the_prose_of_a_guide(text, names):
    found = check_releases({**NOTES, "docs/guide.md": f"```sh\noms up\n```\n{text}"})
    assert list(found) == [finding("docs/guide.md", 4, "releases", name=name) for name in names]


def test_tidy_checks_every_page_of_the_manual_except_the_release_notes(tmp_path):
    checked = ["README.md", "docs/a.md", "docs/protocols/a.md", "docs/reference/a.md"]
    for path in [*checked, *NOTES, "oms/venue/link/README.md"]:
        page = tmp_path / path
        page.parent.mkdir(parents=True, exist_ok=True)
        page.write_text(NOTES.get(path, "") + "Release 0.1.0 ignores it.\n")
    found = tidy.check_tree(tmp_path, is_documents_only=True)
    assert [(one.path, one.rule) for one in found] == [(path, "releases") for path in checked]

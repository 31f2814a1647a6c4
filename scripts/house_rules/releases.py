"""Finds the numbers of releases and rule versions in the guides and reference pages.

Called by scripts/tidy.py. In the manual, only the pages in `DATED` may name them.
The READMEs of the source are not checked, because they explain the code that supports old data.
"""

import re
from collections.abc import Iterator, Mapping

from scripts.house_rules.documents import DATED, without_code
from scripts.house_rules.findings import Finding, finding

MANUAL = ("docs/", "README.md")
# A release is a heading of the changelog, or begins a row in the table of stored formats.
PUBLISHED = re.compile(r"^(?:##|\|) (\d+\.\d+\.\d+)(?:$| \|)", re.MULTILINE)
VERSION = re.compile(r"(?<![\d.])\d+\.\d+\.\d+(?!\.?\d)")  # It is not a part of an IP address.
RULE_VERSION = re.compile(
    r"\brule versions? (?:(?:is|of|below|above|before|up to) )*\d+", re.IGNORECASE
)
LINK_TEXT = re.compile(r"\[([^\]]*)\]\([^)]*\)")


def check_releases(documents: Mapping[str, str]) -> Iterator[Finding]:
    """Report each number of a published release or a rule version outside the release notes."""
    notes = "\n".join(text for path, text in documents.items() if path in DATED)
    published = set(PUBLISHED.findall(notes))
    for path, text in documents.items():
        if not path.startswith(MANUAL) or path in DATED:
            continue
        for number, line in enumerate(without_code(text).splitlines(), 1):
            prose = LINK_TEXT.sub(r"\1", line)
            releases = [version for version in VERSION.findall(prose) if version in published]
            for name in (*releases, *RULE_VERSION.findall(prose)):
                yield finding(path, number, "releases", name=name)

"""What documents must be like, and how code refers to them: every reference leads somewhere.

Called by scripts/tidy.py. CONTRIBUTING.md has the rules in words.
"""

import hashlib
import re
from collections.abc import Iterator, Mapping
from pathlib import Path, PurePosixPath

from scripts.house_rules.findings import Finding, finding
from scripts.house_rules.sources import Source

LINK = re.compile(r"\[[^\]]*\]\((?!https?://|mailto:)([^)#\s]*)(?:#([^)\s]+))?[^)]*\)")
# `docs/client.md`, and behind a comma the heading or rule that is meant, as far as the line has it.
MENTION = re.compile(r"(?<![\w/.])((?:[a-z_]+/)+[\w-]+\.md|[A-Z]+\.md)(?:, ([A-Z][^\"')(:;,.]*))?")
HEADING = re.compile(r"^(?:#{1,6} |(?:\d+\. |\* )?\*\*)([^*\n]+)", re.MULTILINE)
CODE = re.compile(r"```.*?```|`[^`\n]*`|^(?: {4}|\t)[^\n]*", re.MULTILINE | re.DOTALL)
# References that a reader cannot follow: numbers of decisions, rules and papers that are not here.
NUMBERED = re.compile(
    r"\bADR[ -]?\d|\badr/|\bRULES [A-Z]?\d|\bDESIGN \d|\bSTYLE [a-z]\b|\bwire[ ]reference\b"
)
DIARY = re.compile(
    r"\b20\d\d-\d\d-\d\d\b|\b(?:no longer|previously|formerly|used to be)\b|\(before, \d",
    re.IGNORECASE,
)
DATED = (  # Only these pages describe earlier releases.
    "CHANGELOG.md",
    "docs/upgrade-steps.md",
    "docs/reference/rule-versions.md",
    "docs/reference/stored-formats.md",
)


def read_documents(root: Path) -> dict[str, str]:
    """Every page of the tree: those at the top, in docs, and the README of each folder."""
    tops = ("docs", "perf", "oms", "gateways", "tests", "scripts")
    pages = [*root.glob("*.md"), *(page for top in tops for page in (root / top).rglob("*.md"))]
    return {page.relative_to(root).as_posix(): page.read_text() for page in sorted(pages)}


def check_links(path: str, text: str, root: Path) -> Iterator[Finding]:
    """Relative links in documents lead somewhere, and to a heading that is there."""
    for number, line in enumerate(text.splitlines(), 1):
        for target, anchor in LINK.findall(line):
            page = (root / path).parent / target if target else root / path
            if not page.exists():
                yield finding(path, number, "links", name=target)
            elif anchor and page.suffix == ".md" and anchor not in _anchors(page.read_text()):
                yield finding(path, number, "links", name=f"{target}#{anchor}")


def _anchors(document: str) -> set[str]:
    """What a link can name in a page: its headings as browsers of repositories spell them."""
    titles = re.findall(r"^#{1,6} (.+)$", document, re.MULTILINE)
    return {re.sub(r"[^\w -]", "", title.lower()).replace(" ", "-") for title in titles}


def check_diary(path: str, text: str) -> Iterator[Finding]:
    """Documents say how things are; how they were is in git. Examples may have dates."""
    if path in DATED:
        return
    for number, line in enumerate(without_code(text).splitlines(), 1):
        for found in DIARY.finditer(line):
            yield finding(path, number, "diary", name=found[0])


def without_code(text: str) -> str:
    """Remove a page's code blocks and code spans, and keep its line numbers."""
    return CODE.sub(lambda match: "\n" * match[0].count("\n"), text)


def check_mentions(source: Source, documents: Mapping[str, str]) -> Iterator[Finding]:
    """Pages that code sends its reader to are there, and have the heading that is named."""
    for number, line in enumerate(source.lines, 1):
        for page, heading in MENTION.findall(line):
            if page not in documents:
                yield finding(source.path, number, "links", name=page)
            elif heading and not _has_heading(documents[page], heading.strip()):
                yield finding(source.path, number, "headings", name=page, heading=heading.strip())


def check_numbered(path: str, text: str) -> Iterator[Finding]:
    """A reason stands in the README of its folder and has a name, not a number."""
    for number, line in enumerate(text.splitlines(), 1):
        for found in NUMBERED.finditer(line):
            yield finding(path, number, "numbered", name=found[0])


def _has_heading(document: str, start: str) -> bool:
    # A sentence may go on behind the heading, and a line may end within it.
    return any(start.startswith(one) or one.startswith(start) for one in HEADING.findall(document))


def check_golden(golden: Mapping[str, bytes], signatures: Mapping[str, str]) -> Iterator[Finding]:
    """A golden file's content is signed, so that no format changes unnoticed."""
    for path, content in sorted(golden.items()):
        name, sign = PurePosixPath(path).name, hashlib.sha256(content).hexdigest()[:8]
        if signatures.get(name) != sign:
            yield finding(path, 1, "golden", name=name, sign=sign)

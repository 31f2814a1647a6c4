"""Comments that a reader has to guess: data that "says" something, *who* as a noun, empty names.

Called by scripts/tidy.py for the product. CONTRIBUTING.md, Comments, has the rule in words.
"""

import ast
import re
from collections.abc import Iterator

from scripts.house_rules.findings import Finding, finding
from scripts.house_rules.sources import CYTHON_SUFFIXES, Source

PLAIN = ("oms/", "gateways/")
COMMENT = re.compile(
    r'^[ \t]*(?P<quotes>""")(?P<text>.*?)"""|(?:^|\s)# (?P<note>.*?)$', re.MULTILINE | re.DOTALL
)
SAID = re.compile(r"\b(?:says|said|told)\b", re.IGNORECASE)
# A relative pronoun follows a person: "a client who". Anywhere else it stands for one.
WHO = re.compile(
    r"(?:^|[.,:;(] |\b(?:as|by|for|from|if|of|than|to|where|with) )who\b", re.IGNORECASE
)
NAMELESS = re.compile(
    r"^[ \t]*(?:cdef )?class (Known|Parts|Places|Said|Standing|Told|Wanted)\b", re.MULTILINE
)


# These words are never right in the manual or in a message. Keep the list short: a banned word is
# easily replaced by another odd one, which only a reader notices.
NONSTANDARD = re.compile(
    r"(?<![\w/.-])(?:anew|verbs?|mend(?:s|ed)?|time-outs?|fail-overs?|tables of reports)"
    r"\b(?![/.]\w)",
    re.IGNORECASE,
)
STYLE_GUIDE = "CONTRIBUTING.md"  # It discusses grammar, and therefore verbs.
RELEASED_TEXTS = "gateways/fix/texts_before_rules_9.py"  # A resent message must be identical.


def check_page_terms(path: str, text: str) -> Iterator[Finding]:
    """Find the nonstandard words in a Markdown page."""
    if path == STYLE_GUIDE:
        return
    for number, line in enumerate(text.splitlines(), 1):
        for found in NONSTANDARD.finditer(line):
            yield finding(path, number, "terms", name=found[0])


def check_message_terms(source: Source) -> Iterator[Finding]:
    """Find the nonstandard words in string literals of several words, other than docstrings."""
    if not source.is_python or source.path == RELEASED_TEXTS:
        return
    nodes = list(ast.walk(ast.parse(source.text)))
    docstrings = {id(node.value) for node in nodes if isinstance(node, ast.Expr)}
    for node in nodes:
        if isinstance(node, ast.Constant) and id(node) not in docstrings:
            text = node.value if isinstance(node.value, str) and " " in node.value else ""
            for found in NONSTANDARD.finditer(text):
                yield finding(source.path, node.lineno, "terms", name=found[0])


def check_wording(source: Source) -> Iterator[Finding]:
    """Every place in a file that should be rewritten."""
    if not source.is_python and source.suffix not in CYTHON_SUFFIXES:
        return
    places = [(found.start(1), found[1]) for found in NAMELESS.finditer(source.text)]
    for comment in COMMENT.finditer(source.text):
        group = "text" if comment["quotes"] else "note"
        for habit in (SAID, WHO):
            start = comment.start(group)
            places += [(start + one.start(), one[0]) for one in habit.finditer(comment[group])]
    for at, name in places:
        yield finding(source.path, source.text.count("\n", 0, at) + 1, "wording", name=name.strip())

"""Reads the fenced code blocks of a page of the manual, including those inside list items."""

import re
import textwrap
from pathlib import Path

DOCS = Path(__file__).resolve().parents[2] / "docs"
_BLOCK = re.compile(r"^( *)```(\w*)\n(.*?)^\1```$", re.DOTALL | re.MULTILINE)


def code_blocks(page):
    """The language and the unindented text of each block."""
    text = (DOCS / page).read_text(encoding="utf-8")
    return [(language, textwrap.dedent(block)) for _, language, block in _BLOCK.findall(text)]


def python_examples(page):
    """Each Python block and its output, which is the text block that follows it, if any."""
    blocks = code_blocks(page)
    return [
        (code, output if following == "text" else "")
        for (language, code), (following, output) in zip(
            blocks, [*blocks[1:], ("", "")], strict=True
        )
        if language == "python"
    ]

"""The Sphinx configuration of the manual. `make docs` builds the site in build/site.

The source directory is the repository's root, so the pages use the same relative links as on a
Git hosting service. They contain no Sphinx directives: the navigation is derived from index.md.
"""

import re
from pathlib import Path

from sphinx.application import Sphinx

project = "Quorate"
root_doc = "docs/index"
include_patterns = [
    "*.md", "docs/**.md", "gateways/**.md", "oms/**.md", "perf/**.md", "tests/**.md",
]  # fmt: skip
extensions = ["myst_parser", "sphinxcontrib.mermaid"]
myst_heading_anchors = 4
myst_fence_as_directive = ["mermaid"]
html_theme = "furo"
html_title = "Quorate manual"
html_show_copyright = False
smartquotes = False  # It would turn the two hyphens of an option into a dash.

_LISTED_PAGE = re.compile(r"^\* \[([^\]]+)\]\(([^)]+)\.md\)", re.MULTILINE)
_RELATIVE_LINK = re.compile(r"\[([^\]]+)\]\(([\w./-]+)\)")


def _with_navigation(index: str) -> str:
    """Append one hidden table of contents for each section of the index page."""
    _, *parts = re.split(r"^## (.+)$", index, flags=re.MULTILINE)
    for caption, section in zip(parts[::2], parts[1::2], strict=True):
        entries = "".join(f"{title} <{page}>\n" for title, page in _LISTED_PAGE.findall(section))
        index += f"\n```{{toctree}}\n:hidden:\n:caption: {caption}\n\n{entries}```\n"
    return index


def _prepare_page(app: Sphinx, name: str, source: list[str]) -> None:
    directory = (Path(app.srcdir) / name).parent

    def without_directory(link: re.Match[str]) -> str:
        return link[1] if (directory / link[2]).is_dir() else link[0]

    text = _RELATIVE_LINK.sub(without_directory, source[0])  # The site has no directory listings.
    if name == root_doc:
        text = _with_navigation(text)
    elif not name.startswith("docs/"):
        text = f"---\norphan: true\n---\n{text}"  # Only pages in docs/ must be in the index.
    source[0] = text


def setup(app: Sphinx) -> None:
    """Register the hook that adapts each page for Sphinx."""
    app.connect("source-read", _prepare_page)

"""The Sphinx configuration of the manual. `make docs` builds the site in build/site.

The source directory is the repository's root, so the pages use the same relative links as on a
Git hosting service. They contain no Sphinx directives: the navigation is derived from index.md.
"""

import re
import tomllib
from pathlib import Path
from typing import ClassVar

from pygments.lexer import inherit
from pygments.lexers.sql import SqlLexer
from pygments.token import Name
from sphinx.application import Sphinx

_PYPROJECT = Path(__file__).resolve().parents[1] / "pyproject.toml"

project = "Quorate"
release = tomllib.loads(_PYPROJECT.read_text(encoding="utf-8"))["project"]["version"]
root_doc = "docs/index"
include_patterns = [
    "*.md", "docs/**.md", "gateways/**.md", "oms/**.md", "perf/**.md", "tests/**.md",
]  # fmt: skip
extensions = ["myst_parser"]
myst_enable_extensions = ["html_image"]  # The README scales its picture.
myst_heading_anchors = 4
html_theme = "furo"
html_title = f"Quorate {release} manual"
html_show_copyright = False
smartquotes = False  # It would turn the two hyphens of an option into a dash.

_PYTHON_INDEX = "docs/reference/python"
_REDIRECT = f"""<!DOCTYPE html>
<html lang="en">
<meta charset="utf-8">
<meta http-equiv="refresh" content="0; url={root_doc}.html">
<title>{html_title}</title>
<a href="{root_doc}.html">{html_title}</a>
</html>
"""
_LISTED_PAGE = re.compile(r"^\* \[([^\]]+)\]\(([^)]+)\.md\)", re.MULTILINE)
_SIDEBAR_SECTION = re.compile(
    r'(<p class="caption".*?</p>)(.*?)(?=<p class="caption"|\Z)', re.DOTALL
)
_SUMMARY_STYLE = "margin:.6rem .5rem 0 2rem;list-style-position:outside;cursor:pointer"
_RELATIVE_LINK = re.compile(r"\[([^\]]+)\]\(([\w./-]+)\)")


class _SqlWithMacros(SqlLexer):
    """Highlights SQL that may contain Grafana's macros, such as `$__timeFilter`."""

    tokens: ClassVar = {"root": [(r"\$__\w+", Name.Function), inherit]}


def _table_of_contents(text: str, options: str = "") -> str:
    """Return a hidden table of contents with the pages that the text lists."""
    entries = "".join(f"{title} <{page}>\n" for title, page in _LISTED_PAGE.findall(text))
    return f"\n```{{toctree}}\n:hidden:\n{options}\n{entries}```\n"


def _with_navigation(index: str) -> str:
    """Append one hidden table of contents for each section of the index page."""
    _, *parts = re.split(r"^## (.+)$", index, flags=re.MULTILINE)
    for caption, section in zip(parts[::2], parts[1::2], strict=True):
        index += _table_of_contents(section, f":caption: {caption}\n")
    return index


def _prepare_page(app: Sphinx, name: str, source: list[str]) -> None:
    directory = (Path(app.srcdir) / name).parent

    def without_directory(link: re.Match[str]) -> str:
        return link[1] if (directory / link[2]).is_dir() else link[0]

    text = _RELATIVE_LINK.sub(without_directory, source[0])  # The site has no directory listings.
    if name == root_doc:
        text = _with_navigation(text.replace("# Quorate manual", f"# {html_title}", 1))
    elif name == _PYTHON_INDEX:
        text += _table_of_contents(text)
    elif not name.startswith("docs/") and name != "CHANGELOG":
        text = f"---\norphan: true\n---\n{text}"  # Only pages in docs/ must be in the index.
    source[0] = text


def _fold_sidebar(
    _app: Sphinx, _name: str, _template: str, context: dict[str, object], _tree: object
) -> None:
    """Fold each section of the sidebar, except the one that contains the current page."""

    def folded(section: re.Match[str]) -> str:
        state = " open" if "current-page" in section[2] else ""
        caption = section[1].replace("<p ", '<p style="display:inline;padding:0" ', 1)
        summary = f'<summary style="{_SUMMARY_STYLE}">{caption}</summary>'
        return f"<details{state}>{summary}{section[2]}</details>"

    tree = str(context["furo_navigation_tree"])
    context["furo_navigation_tree"] = _SIDEBAR_SECTION.sub(folded, tree)


def _write_root_page(app: Sphinx, error: Exception | None) -> None:
    if error is None:
        (Path(app.outdir) / "index.html").write_text(_REDIRECT, encoding="utf-8")


def setup(app: Sphinx) -> None:
    """Register the hooks that adapt each page, and redirect the site's root to the front page."""
    app.add_lexer("sql", _SqlWithMacros)
    app.connect("source-read", _prepare_page)
    app.connect("html-page-context", _fold_sidebar, priority=900)  # The theme's hook runs first.
    app.connect("build-finished", _write_root_page)

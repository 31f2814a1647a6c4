"""Renders the outline of the API reference as the HTML page `/docs`. Pure.

All text is escaped. The page has no script and no inline style, and loads only the gateway's files.
"""

import re
from collections.abc import Iterable
from html import escape
from typing import Final

from oms.gateways.http.reference import Block, Cell, Heading, Link, Paragraph, Table, anchor

_PAGE: Final = """<!doctype html>
<html lang="en"><head>
<meta charset="utf-8">
<meta name="viewport" content="width=device-width, initial-scale=1">
<title>Quorate REST API reference</title>
<link rel="icon" href="web/icon.svg">
<link rel="stylesheet" href="web/reference.css">
</head><body>
<nav>
<a href="#endpoints">Endpoints</a>
<a href="#schemas">Schemas</a>
<a href="#error-codes">Error codes</a>
<a href="openapi.json">openapi.json</a>
<a href="./">Web console</a>
</nav>
<main>
{}
</main></body></html>
"""


def render(blocks: Iterable[Block]) -> str:
    return _PAGE.format("\n".join(map(_block, blocks)))


def _block(block: Block) -> str:
    if isinstance(block, Heading):
        return f'<h{block.level} id="{anchor(block.text)}">{escape(block.text)}</h{block.level}>'
    if isinstance(block, Paragraph):
        return f"<p>{_cell(block.parts)}</p>"
    return _table(block)


def _table(table: Table) -> str:
    head = "".join(f"<th>{escape(column)}</th>" for column in table.columns)
    rows = ("".join(f"<td>{_cell(cell)}</td>" for cell in row) for row in table.rows)
    body = "\n".join(f"<tr>{row}</tr>" for row in rows)
    return f"<table><thead><tr>{head}</tr></thead><tbody>\n{body}\n</tbody></table>"


def _cell(parts: Cell) -> str:
    return "".join(map(_part, parts))


def _part(part: str | Link) -> str:
    if isinstance(part, Link):
        return f'<a href="#{anchor(part.heading)}">{escape(part.heading)}</a>'
    return re.sub(r"`([^`]+)`", r"<code>\1</code>", escape(part))

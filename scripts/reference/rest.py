"""Generates docs/reference/rest.md from the OpenAPI document that the HTTP gateway serves."""

from typing import Final

from oms.gateways.http.pages import openapi_json
from oms.gateways.http.reference import Block, Cell, Heading, Link, Paragraph, anchor, outline

_ORIGIN: Final = (
    "This page is generated from `/openapi.json`. Every HTTP gateway serves the same reference at"
    " `/docs`. For examples, authentication and streaming, see"
    " [REST and WebSocket API](../protocols/http.md)."
)


def page() -> str:
    """Return the page as Markdown."""
    title, *rest = map(_block, outline(openapi_json()))
    return "\n\n".join([title, _ORIGIN, *rest]) + "\n"


def _block(block: Block) -> str:
    if isinstance(block, Heading):
        return f"{'#' * block.level} {block.text}"
    if isinstance(block, Paragraph):
        return _text(block.parts)
    rows = [[_text(cell).replace("|", r"\|") for cell in row] for row in block.rows]
    head, *body = (f"| {' | '.join(row)} |" for row in [list(block.columns), *rows])
    return "\n".join([head, "|" + "---|" * len(block.columns), *body])


def _text(parts: Cell) -> str:
    return "".join(
        f"[{part.heading}](#{anchor(part.heading)})" if isinstance(part, Link) else part
        for part in parts
    )

"""Generates docs/reference/rest.md from the OpenAPI document that the HTTP gateway serves.

The page has the outline of the gateway's `/docs`, but explains the parameters and error statuses
that many endpoints share only once. Each endpoint refers to those that apply to it.
"""

import json
from collections import Counter
from collections.abc import Iterator
from typing import Final

from oms.gateways.http.pages import openapi_json
from oms.gateways.http.reference import (
    Block,
    Cell,
    Heading,
    Link,
    Paragraph,
    Table,
    anchor,
    outline,
)

_ORIGIN: Final = (
    "This page is generated from `/openapi.json`. Every HTTP gateway serves the same reference at"
    " `/docs`. For examples, authentication and streaming, see"
    " [REST and WebSocket API](../protocols/http.md)."
)
_COMMON_ENDPOINTS_MIN: Final = 6  # A rarer parameter is easier to read at its endpoints.
_PARAMETERS: Final = "Common parameters"
_STATUSES: Final = "Common statuses"


def page() -> str:
    """Return the page as Markdown."""
    document = openapi_json()
    blocks = _share_parameters(outline(document))
    title, *rest = map(_block, _share_statuses(list(blocks), _error_statuses(document)))
    return "\n\n".join([title, _ORIGIN, *rest]) + "\n"


def _share_parameters(blocks: list[Block]) -> Iterator[Block]:
    """Move the parameters that are identical at many endpoints into one table."""
    tables = [one for one in blocks if isinstance(one, Table) and one.columns[0] == "Parameter"]
    common = _common_rows(tables)
    for block in blocks:
        if block == Heading(2, "Endpoints"):
            yield Heading(2, _PARAMETERS)
            yield Paragraph(["Each endpoint names the common parameters that it accepts."])
            yield Table(tables[0].columns, common)
        if isinstance(block, Table) and block in tables:
            if own := [row for row in block.rows if row not in common]:
                yield Table(block.columns, own)
            if names := [_text(row[0]) for row in block.rows if row in common]:
                yield Paragraph([Link(_PARAMETERS), f": {', '.join(names)}."])
        else:
            yield block


def _common_rows(tables: list[Table]) -> list[list[Cell]]:
    """Return the frequent rows. Endpoints refer to a row by name, so each name has at most one."""
    counts = Counter(tuple(map(tuple, row)) for table in tables for row in table.rows)
    by_name: dict[str, list[Cell]] = {}
    for cells, count in counts.most_common():
        if count >= _COMMON_ENDPOINTS_MIN:
            row = [list(cell) for cell in cells]
            by_name.setdefault(_text(row[0]), row)
    return list(by_name.values())


def _error_statuses(document: bytes) -> dict[str, set[str]]:
    """Return the error statuses of each endpoint, by the endpoint's heading."""
    return {
        f"{method.upper()} {path}": {one for one in operation["responses"] if one[0] != "2"}
        for path, methods in json.loads(document)["paths"].items()
        for method, operation in methods.items()
    }


def _share_statuses(blocks: list[Block], statuses: dict[str, set[str]]) -> Iterator[Block]:
    """List the error statuses of all endpoints once, and only the others at each endpoint."""
    common = set.intersection(*statuses.values())
    heading = ""
    for block in blocks:
        if block == Heading(2, "Endpoints"):
            yield Heading(2, _STATUSES)
            yield Paragraph(
                [
                    f"Every endpoint can return the error statuses {', '.join(sorted(common))}.",
                    " Each endpoint lists its further statuses. The body of an error is a ",
                    Link("Problem"),
                    ", and ",
                    Link("Error codes"),
                    " explains the causes of each status.",
                ]
            )
        if isinstance(block, Heading):
            heading = block.text
        if isinstance(block, Paragraph) and block.parts[0] == "Errors: ":
            further = [f", {status}" for status in sorted(statuses[heading] - common)]
            yield Paragraph(["Errors: ", Link(_STATUSES), *further, "."])
        else:
            yield block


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

"""The parameters and responses of the report routes, generated from the definition of each report.

Requests are validated against these types, and the OpenAPI document is made of them. The columns
are described in `columns.toml`.
"""

import tomllib
from importlib import resources
from typing import Annotated, Final, Literal

import msgspec
from msgspec import Meta

from oms.gateways.api.calls import NoParameters
from oms.venue.history.reading.reports import TICKET, Report

PAGE_ROWS: Final = 1_000
PAGE_ROWS_MAX: Final = 10_000
_COLUMNS: Final[dict[str, dict[str, str]]] = tomllib.loads(
    (resources.files(__package__) / "columns.toml").read_text(encoding="utf-8")
)
_MISSING_DAYS: Final = (
    "The ranges of missing or incomplete trading days that overlap the requested dates, such as"
    " `2026-12-01/2026-12-03`. A range that starts with `..` includes all earlier days."
)

Field = tuple[str, object, object]  # A name, a type and a default.


def _text(description: str, most: int | None = None, example: str = "") -> object:
    """The type of a described text. With a maximum length, it must not be empty."""
    meta = Meta(
        description=description, examples=[example] if example else None,
        min_length=None if most is None else 1, max_length=most,
    )  # fmt: skip
    return Annotated[str, meta]


def _optional(name: str, kind: object) -> Field:
    return name, _or_null(kind), None


def _or_null(kind: object) -> object:
    return kind | None  # type: ignore[operator]


_DATE_LENGTH: Final = 10
_DATES: Final = (
    _optional("date", _text(
        "The trading date, such as `2026-12-22`. The default is the current or last trading day.",
        _DATE_LENGTH, "2026-12-22",
    )),
    _optional("from", _text("The first trading date of a range.", _DATE_LENGTH)),
    _optional("to", _text("The last trading date of a range.", _DATE_LENGTH)),
)  # fmt: skip
_FILTERS: Final = {
    "account": _optional("account", _text("Include only this account.", 32)),
    "symbol": _optional("symbol", _text("Include only this instrument.", 32)),
}
_ORDER: Final = _optional("order", _text(
    "Any order ID or client order ID that the order has had. It cannot be combined with a date"
    " or `symbol`. Without it, `symbol` is required.",
    64, "1",
))  # fmt: skip


class PageWanted(NoParameters, frozen=True, kw_only=True):
    """The parameters of every report."""

    format: (
        Annotated[
            Literal["json", "csv"],
            Meta(description="The format of the response. It overrides the header `Accept`."),
        ]
        | None
    ) = None
    partial: Annotated[
        bool, Meta(description="Accept a page that lacks the days in `missing_days`.")
    ] = False
    limit: Annotated[int, Meta(ge=1, le=PAGE_ROWS_MAX)] = PAGE_ROWS
    cursor: Annotated[str, Meta(min_length=1, max_length=1_024)] | None = None


class ReportListing(msgspec.Struct, frozen=True):
    """A report that the user may read."""

    name: Annotated[str, Meta(description="The last part of the report's path.")]
    summary: Annotated[str, Meta(description="What the report contains.")]
    parameters: Annotated[list[str], Meta(description="The parameters that select its rows.")]
    columns: Annotated[list[str], Meta(description="The names of its columns, in their order.")]


class Reports(msgspec.Struct, frozen=True):
    """The reports that the user may read."""

    reports: Annotated[list[ReportListing], Meta(description="One item for each report.")]
    is_available: Annotated[
        bool, Meta(description="Whether this gateway has the reporting database.")
    ]


def selecting_fields(report: Report) -> list[Field]:
    """The parameters that select the rows of a report."""
    fields = [*_DATES, *map(_FILTERS.__getitem__, report.filters)]
    return [_ORDER, *fields] if report is TICKET else fields


def parameters_type(name: str, report: Report) -> type[PageWanted]:
    kind = msgspec.defstruct(
        f"{name.title()}ReportWanted", selecting_fields(report),
        bases=(PageWanted,), frozen=True, kw_only=True,
    )  # fmt: skip
    assert issubclass(kind, PageWanted)
    return kind


def page_type(name: str, report: Report) -> type[msgspec.Struct]:
    """The JSON response. Its rows are encoded one by one, and only described by this type."""
    texts = _COLUMNS["all"] | _COLUMNS.get(name, {})
    row = msgspec.defstruct(
        f"{name.title()}ReportRow",
        [(column, _or_null(_text(texts.get(column, "")))) for column in report.columns],
        namespace={"__doc__": f"A row of the report `{name}`. Null means that it does not apply."},
    )
    meta = Meta(description="The rows of this page.")
    rows = Annotated[list[row], meta]  # type: ignore[valid-type]
    fields: list[tuple[str, object]] = [
        ("rows", rows),
        ("next", str | None),
        ("log_index", _text("The last log entry that the reporting database contained.")),
        ("seq", _text("The last event that the reporting database contained.")),
        ("missing_days", Annotated[list[str], Meta(description=_MISSING_DAYS)]),
    ]
    return msgspec.defstruct(
        f"{name.title()}Report", fields,
        namespace={"__doc__": f"A page of the report `{name}`."},
    )  # fmt: skip

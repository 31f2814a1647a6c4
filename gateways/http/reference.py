"""Turns the OpenAPI document into the outline of a readable reference. Pure.

`reference_page.py` renders the outline as HTML for `/docs`, and `scripts/reference/rest.py` renders
it as Markdown for the manual. Texts mark code with backticks, and have no other markup.
"""

import json
import re
from collections.abc import Iterator
from typing import NamedTuple

import msgspec


class Link(NamedTuple):
    """A link to the heading that has this text."""

    heading: str


class Heading(NamedTuple):
    """A heading; level 1 is the title."""

    level: int
    text: str


Cell = list[str | Link]


class Table(NamedTuple):
    """The column titles, and the cells of each row."""

    columns: tuple[str, ...]
    rows: list[list[Cell]]


class Paragraph(NamedTuple):
    """Running text, which may contain links."""

    parts: Cell


Block = Heading | Paragraph | Table


def anchor(heading: str) -> str:
    """The fragment that GitHub and MyST derive from a heading."""
    return re.sub(r"[^\w\- ]", "", heading.lower()).replace(" ", "-")


# ---- the parts of OpenAPI that the reference shows


class _Schema(msgspec.Struct, rename="camel"):
    description: str = ""
    type: str = ""
    ref: str = msgspec.field(default="", name="$ref")
    enum: list[str] = []
    any_of: list[_Schema] = []
    items: _Schema | None = None
    properties: dict[str, _Schema] = {}
    additional_properties: _Schema | bool = False
    required: list[str] = []
    minimum: int | float | None = None
    maximum: int | float | None = None
    max_length: int | None = None
    default: object = None


class _Media(msgspec.Struct):
    schema: _Schema


class _Body(msgspec.Struct):
    content: dict[str, _Media]
    description: str = ""

    @property
    def schema(self) -> _Schema:
        return next(iter(self.content.values())).schema  # JSON comes first.


class _Parameter(msgspec.Struct):
    name: str
    place: str = msgspec.field(name="in")
    required: bool
    description: str
    schema: _Schema


class _Operation(msgspec.Struct, rename="camel"):
    summary: str
    description: str
    parameters: list[_Parameter]
    responses: dict[str, _Body]
    request_body: _Body | None = None


class _Info(msgspec.Struct):
    description: str


class _Components(msgspec.Struct):
    schemas: dict[str, _Schema]


class _Code(msgspec.Struct):
    status: int
    title: str


class _Document(msgspec.Struct):
    info: _Info
    paths: dict[str, dict[str, _Operation]]
    components: _Components
    codes: dict[str, _Code] = msgspec.field(name="x-error-codes")


# ---- the outline


def outline(openapi_json: bytes) -> list[Block]:
    """The reference, beginning with its title."""
    document = msgspec.json.decode(openapi_json, type=_Document)
    operations = {
        f"{method.upper()} {path}": operation
        for path, methods in document.paths.items()
        for method, operation in methods.items()
    }
    blocks: list[Block] = [
        Heading(1, "REST API reference"),
        Paragraph([document.info.description]),
        Heading(2, "Endpoints"),
        Table(
            ("Endpoint", "Purpose"),
            [[[Link(name)], [operation.summary]] for name, operation in operations.items()],
        ),
    ]
    for name, operation in operations.items():
        blocks += _operation(name, operation)
    blocks.append(Heading(2, "Schemas"))
    for name, schema in sorted(document.components.schemas.items()):
        blocks += [Heading(3, name), Paragraph([schema.description]), _fields(schema)]
    codes = sorted(document.codes.items(), key=lambda item: (item[1].status, item[0]))
    return [
        *blocks,
        Heading(2, "Error codes"),
        Paragraph(["The field `code` of a ", Link("Problem"), " has one of these values."]),
        Table(
            ("Code", "Status", "Meaning"),
            [[[f"`{name}`"], [str(code.status)], [f"{code.title}."]] for name, code in codes],
        ),
    ]


def _operation(name: str, operation: _Operation) -> Iterator[Block]:
    yield Heading(3, name)
    yield Paragraph([f"{operation.summary} {operation.description}"])
    yield Table(
        ("Parameter", "In", "Type", "Required", "Description"),
        [_parameter(parameter) for parameter in operation.parameters],
    )
    if operation.request_body is not None:
        yield Paragraph(["Request body: ", *_type(operation.request_body.schema), "."])
    successes = [status for status in operation.responses if status.startswith("2")]
    errors = ", ".join(status for status in operation.responses if status not in successes)
    result = _type(operation.responses[successes[0]].schema)
    yield Paragraph(["Response: ", *result, f", with status {' or '.join(successes)}."])
    yield Paragraph(["Errors: ", Link("Problem"), f", with status {errors}."])


def _parameter(parameter: _Parameter) -> list[Cell]:
    text, default = parameter.description, parameter.schema.default
    if default is not None:
        text += f" The default is `{json.dumps(default)}`."
    required = "yes" if parameter.required else "no"
    return [[f"`{parameter.name}`"], [parameter.place], _type(parameter.schema), [required], [text]]


def _fields(schema: _Schema) -> Table:
    rows: list[list[Cell]] = [
        [[f"`{name}`"], _type(of), ["yes" if name in schema.required else "no"], [of.description]]
        for name, of in schema.properties.items()
    ]
    return Table(("Field", "Type", "Required", "Description"), rows)


def _type(schema: _Schema) -> Cell:
    """The type of a value in words, with links to other schemas."""
    if schema.ref:
        return [Link(schema.ref.rpartition("/")[2])]
    if schema.any_of:
        choices = sorted(schema.any_of, key=lambda choice: choice.type == "null")
        return [part for choice in choices for part in (" or ", *_type(choice))][1:]
    if schema.enum:
        return [", ".join(f"`{value}`" for value in schema.enum)]
    if schema.items is not None:
        return ["array of ", *_type(schema.items)]
    if isinstance(schema.additional_properties, _Schema):
        return ["map from string to ", *_type(schema.additional_properties)]
    return [schema.type + _limits(schema)]


def _limits(schema: _Schema) -> str:
    if schema.max_length is not None:
        return f" (up to {schema.max_length} characters)"
    if schema.minimum and schema.maximum:  # A range from 0 only keeps a number within 64 bits.
        return f" ({schema.minimum:,} to {schema.maximum:,})"
    return ""

"""Describes the API for programs (OpenAPI 3.1), from the table of routes.

Called by `pages.py` for `/openapi.json`. Requests are validated against the same types. The
descriptions of fields and parameters are in `gateways/api/descriptions.toml`, except for those
of the limits, which are in `oms/messages/limits/table.py`.
"""

import json
import re
from importlib import resources
from typing import Final

import msgspec

from oms.gateways.api.calls import Route
from oms.gateways.api.schema.contract import Link, LinkedOrder, Order, Problem
from oms.gateways.api.schema.problems import CODES, REFUSED
from oms.gateways.http.openapi_types import Json, add_formats, query_schema
from oms.messages.enums import Entitlement
from oms.messages.limits.row import Unit
from oms.messages.limits.table import LIMITS
from oms.runtime.release import installed_version

_REF: Final = "#/components/schemas/{name}"
_ALWAYS: Final = (
    "MALFORMED", "NOT_YET", "FOREIGN_HOST", "TOO_LARGE", "CODED_BODY", "HEADERS_TOO_LARGE",
    "INTERNAL", "UNAVAILABLE",
)  # fmt: skip
_OF_LOGINS: Final = ("UNKNOWN_CREDENTIALS", "CLOCK_SKEW", "TOO_MANY_REQUESTS")
_BASES: Final = {  # A schema shares the descriptions of its bases.
    "OrderEntry": ("LinkedOrder",),
    "CounterpartyFillRequest": ("CounterpartyTarget",),
    "CounterpartyBustRequest": ("CounterpartyTarget",),
    "CounterpartyRejectRequest": ("CounterpartyTarget",),
    "RiskLimits": ("SessionLimits",),
    "AccountLimits": ("SessionLimits", "RiskLimits"),
}
_REJECTED: Final = "The venue rejected the request. The field `code` contains the reject reason."
_IN_SMALLEST_UNITS: Final = " The limit counts each instrument's smallest unit before all splits."
# Both are read at the start, because an upgrade can replace the files while the gateway runs.
_DESCRIPTIONS: Final = (resources.files("oms.gateways.api") / "descriptions.toml").read_bytes()
_VERSION: Final = installed_version()


class Descriptions(msgspec.Struct, forbid_unknown_fields=True):
    """The content of `descriptions.toml`."""

    introduction: str
    path: dict[str, str]
    common: dict[str, str]
    schemas: dict[str, dict[str, str]]


def descriptions() -> Descriptions:
    texts = msgspec.toml.decode(_DESCRIPTIONS, type=Descriptions)
    for row in LIMITS:
        if row.unit is not Unit.BAN:  # The response names a ban by what it allows.
            schema = "SessionLimits" if row.is_of_sessions else "RiskLimits"
            texts.schemas.setdefault(schema, {})[row.key] = row.description + (
                _IN_SMALLEST_UNITS if row.unit is Unit.QUANTITY else ""
            )
    return texts


def describe(routes: tuple[Route, ...]) -> Json:
    texts = descriptions()
    kinds: list[type] = [Problem, LinkedOrder]
    for route in routes:
        kinds += [route.answers, route.parameters]
        if route.takes is not None:
            kinds.append(route.takes)
    _, schemas = msgspec.json.schema_components(list(dict.fromkeys(kinds)), ref_template=_REF)
    for name, schema in schemas.items():
        own = dict(texts.common)
        for source in (*_BASES.get(name, ()), name):
            own |= texts.schemas.get(source, {})
        for field, of in schema["properties"].items():
            of["description"] = _declared_description(of) or own.get(field, "")
    asked = {route.takes for route in routes}
    parameters = {route.parameters.__name__ for route in routes}
    for kind in kinds:
        if kind in asked or kind in {Problem, LinkedOrder}:
            _describe_defaults(schemas[kind.__name__])
    paths: dict[str, Json] = {}
    for route in routes:
        operation = _operation(route, schemas, texts)
        paths.setdefault(route.path, {})[route.method.lower()] = operation
    add_formats([paths, schemas])
    return {
        "openapi": "3.1.0",
        "info": {"title": "Quorate", "version": _VERSION, "description": texts.introduction},
        "paths": paths,
        "components": {
            "schemas": {name: schema for name, schema in schemas.items() if name not in parameters},
            "securitySchemes": {
                "token": {
                    "type": "http",
                    "scheme": "bearer",
                    "description": "A token from `POST /v1/tokens`.",
                }
            },
        },
        "security": [{"token": []}],
        "x-error-codes": {name: code._asdict() for name, code in CODES.items()},
    }


def _declared_description(schema: Json) -> str:
    """The description in a field's annotation, if it is a sentence and not only a format's name."""
    choices = schema.get("anyOf", [])
    assert isinstance(choices, list)
    texts = (str(one.get("description", "")) for one in (schema, *choices))
    return next((text for text in texts if text.endswith(".")), "")


def _describe_defaults(schema: Json) -> None:
    """Move defaults into descriptions: code generators take such fields for always there."""
    properties = schema["properties"]
    assert isinstance(properties, dict)
    for of in properties.values():
        default = of.pop("default", None)
        if default not in (None, [], {}, ""):
            of["description"] += f" The default is `{json.dumps(default)}`."


def _operation(route: Route, schemas: dict[str, Json], texts: Descriptions) -> Json:
    words = re.findall(r"[a-z_]+", route.path.removeprefix("/v1"))
    operation: Json = {
        "summary": route.summary,
        "description": f"{route.description} {_access(route)}".lstrip(),
        "operationId": "_".join((route.method.lower(), *words)),
        "parameters": [
            *_path_parameters(route, texts),
            *_query_parameters(route, schemas),
            *route.headers,
        ],
        "responses": _responses(route),
        **(route.extensions or {}),
    }
    if route.is_open:
        operation["security"] = [{}, {"token": []}]
    if route.takes is not None:
        operation["requestBody"] = {
            "required": True,
            "content": {"application/json": {"schema": _ref_to(route.takes)}},
        }
    return operation


def _access(route: Route) -> str:
    if route.roles:
        return f"Requires the role {' or '.join(f'`{role}`' for role in route.roles)}."
    if route.needs is Entitlement.CANCEL and route.method == "DELETE":
        return "Requires the `CANCEL` permission on the account, or `ENTER` for an own order."
    if route.needs is not None:
        return f"Requires the `{route.needs.name}` permission on the account."
    return "Requires no token." if route.is_open else "Requires authentication."


def _path_parameters(route: Route, texts: Descriptions) -> list[Json]:
    return [
        {
            "name": name,
            "in": "path",
            "required": True,
            "description": texts.path.get(name, ""),
            "schema": {"type": "string"},
        }
        for name in re.findall(r"{(\w+)}", route.path)
    ]


def _query_parameters(route: Route, schemas: dict[str, Json]) -> list[Json]:
    schema = schemas[route.parameters.__name__]
    required, properties = schema.get("required", []), schema["properties"]
    assert isinstance(properties, dict)
    assert isinstance(required, list)
    return [
        {
            "name": name,
            "in": "query",
            "required": name in required,
            "description": of["description"],
            "schema": query_schema(name, _not_null(of)),
        }
        for name, of in properties.items()
    ]


def _not_null(schema: Json) -> Json:
    """The schema without null, which a query cannot have: a client leaves the parameter out."""
    kinds = schema.get("anyOf")
    if not isinstance(kinds, list):
        return schema
    found: Json = next(kind for kind in kinds if kind.get("type") != "null")
    return found


def _ref_to(kind: type) -> Json:
    return {"$ref": _REF.format(name=kind.__name__)}


def _responses(route: Route) -> Json:
    codes = [*_ALWAYS, *route.problems, *_OF_LOGINS]
    if route.needs is not None:
        codes.append("NOT_ENTITLED")
    if "{" in route.path:
        codes.append("NOT_FOUND")
    by_status: dict[int, list[str]] = {}
    for code in dict.fromkeys(codes):
        by_status.setdefault(CODES[code].status, []).append(code)
    success: Json = {
        "description": route.answers.__doc__,
        "content": {
            "application/json": {"schema": _ref_to(route.answers)},
            **{media_type: {"schema": {"type": "string"}} for media_type in route.text_types},
        },
    }
    if route.answers is Order:  # what may be done with it next
        success["links"] = {
            f"{method}_order": {
                "operationId": f"{method}_orders_order_id",
                "parameters": {"order_id": "$response.body#/order_id"},
            }
            for method in ("get", "patch", "delete")
        }
    if route.answers is Link:
        success["links"] = {
            f"{method}_link": {
                "operationId": f"{method}_links_link_id",
                "parameters": {"link_id": "$response.body#/link_id"},
            }
            for method in ("get", "delete")
        }
    responses: Json = {str(status): success for status in route.statuses}
    errors = {
        status: " ".join(f"`{name}`: {CODES[name].title}." for name in names)
        for status, names in by_status.items()
    }
    if route.counts_as in {"orders", "cancels"}:
        errors[REFUSED] = _REJECTED
    for status, text in sorted(errors.items()):
        responses[str(status)] = {
            "description": text,
            "content": {"application/problem+json": {"schema": _ref_to(Problem)}},
        }
    return responses

"""Describes the API for programs (OpenAPI 3.1), from the table of routes.

Called by the server for `/openapi.json`. The same types, bounds and words check requests.
"""

import json
import re
from typing import Final

import msgspec

from oms.gateways.api.calls import Route
from oms.gateways.api.contract import Order, Problem
from oms.gateways.api.problems import CODES
from oms.release import installed_version

_REF: Final = "#/components/schemas/{name}"
_ALWAYS: Final = (
    "MALFORMED", "NOT_YET", "FOREIGN_HOST", "TOO_LARGE", "CODED_BODY", "HEADERS_TOO_LARGE",
    "INTERNAL", "UNAVAILABLE",
)  # fmt: skip
_OF_LOGINS: Final = ("UNKNOWN_CREDENTIALS", "CLOCK_SKEW", "TOO_MANY_REQUESTS")
_VENUE_REFUSES: Final = "HALTED"  # stands for all reasons of status 422

Json = dict[str, object]


def describe(routes: tuple[Route, ...]) -> Json:
    kinds: list[type] = [Problem]
    for route in routes:
        kinds += [route.answers, route.parameters]
        if route.takes is not None:
            kinds.append(route.takes)
    _, schemas = msgspec.json.schema_components(list(dict.fromkeys(kinds)), ref_template=_REF)
    asked = {route.takes for route in routes}
    parameters = {route.parameters.__name__ for route in routes}
    for kind in kinds:
        if kind in asked or kind is Problem:
            _describe_defaults(schemas[kind.__name__])
    paths: dict[str, Json] = {}
    for route in routes:
        paths.setdefault(route.path, {})[route.method.lower()] = _operation(route, schemas)
    return {
        "openapi": "3.1.0",
        "info": {"title": "Quorate", "version": installed_version()},
        "paths": paths,
        "components": {
            "schemas": {name: schema for name, schema in schemas.items() if name not in parameters},
            "securitySchemes": {
                "token": {
                    "type": "http",
                    "scheme": "bearer",
                    "description": "a token of POST /v1/tokens",
                }
            },
        },
        "security": [{"token": []}],
    }


def _describe_defaults(schema: Json) -> None:
    """Move defaults into descriptions: code generators take such fields for always there."""
    properties = schema["properties"]
    assert isinstance(properties, dict)
    for of in properties.values():
        default = of.pop("default", None)
        if default not in (None, []):
            before = f"{of['description']}; " if "description" in of else ""
            of["description"] = f"{before}{json.dumps(default)} if it is left out"


def _operation(route: Route, schemas: dict[str, Json]) -> Json:
    words = re.findall(r"[a-z_]+", route.path.removeprefix("/v1"))
    operation: Json = {
        "summary": route.description,
        "operationId": "_".join((route.method.lower(), *words)),
        "parameters": [*_path_parameters(route), *_query_parameters(route, schemas)],
        "responses": _responses(route),
    }
    if route.is_open:
        operation["security"] = [{}, {"token": []}]
    if route.needs is not None:
        operation["description"] = f"Needs the right {route.needs.name} for the account."
    if route.takes is not None:
        operation["requestBody"] = {
            "required": True,
            "content": {"application/json": {"schema": _ref_to(route.takes)}},
        }
    return operation


def _path_parameters(route: Route) -> list[Json]:
    return [
        {"name": name, "in": "path", "required": True, "schema": {"type": "string"}}
        for name in re.findall(r"{(\w+)}", route.path)
    ]


def _query_parameters(route: Route, schemas: dict[str, Json]) -> list[Json]:
    schema = schemas[route.parameters.__name__]
    required, properties = schema.get("required", []), schema["properties"]
    assert isinstance(properties, dict)
    assert isinstance(required, list)
    return [
        {"name": name, "in": "query", "required": name in required, "schema": _not_null(of)}
        for name, of in properties.items()
    ]


def _not_null(schema: Json) -> Json:
    """The schema without null, which a query cannot have: a client leaves the parameter out."""
    kinds = schema.get("anyOf")
    if not isinstance(kinds, list):
        return schema
    return next(kind for kind in kinds if kind.get("type") != "null")


def _ref_to(kind: type) -> Json:
    return {"$ref": _REF.format(name=kind.__name__)}


def _responses(route: Route) -> Json:
    codes = [*_ALWAYS, *route.problems, *_OF_LOGINS]
    if route.needs is not None:
        codes.append("NOT_ENTITLED")
    if route.counts_as in {"orders", "cancels"}:
        codes.append(_VENUE_REFUSES)
    if "{" in route.path:
        codes.append("NOT_FOUND")
    by_status: dict[int, list[str]] = {}
    for code in dict.fromkeys(codes):
        by_status.setdefault(CODES[code].status, []).append(code)
    success: Json = {
        "description": route.description,
        "content": {"application/json": {"schema": _ref_to(route.answers)}},
    }
    if route.answers is Order:  # what may be done with it next
        success["links"] = {
            f"{method}_order": {
                "operationId": f"{method}_orders_order_id",
                "parameters": {"order_id": "$response.body#/order_id"},
            }
            for method in ("get", "patch", "delete")
        }
    responses: Json = {str(status): success for status in route.statuses}
    for status, names in sorted(by_status.items()):
        responses[str(status)] = {
            "description": "; ".join(f"{name}: {CODES[name].title}" for name in names),
            "content": {"application/problem+json": {"schema": _ref_to(Problem)}},
        }
    return responses

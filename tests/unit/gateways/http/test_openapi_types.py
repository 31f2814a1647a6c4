"""In /openapi.json, a value has the same type in both directions, and counters have 64 bits."""

import json

from oms.gateways.http.pages import openapi_json


def parts_of(part):
    if isinstance(part, dict):
        yield part
        part = list(part.values())
    if isinstance(part, list):
        for item in part:
            yield from parts_of(item)


def types_of(schema):
    return {one["type"] for one in schema.get("anyOf", [schema])} - {"null"}


def test_a_parameter_has_the_type_of_the_field_that_it_is_copied_from():
    parts = list(parts_of(json.loads(openapi_json())))
    for parameter, field in (("cursor", "next"), ("min_seq", "seq")):
        sent = [one["schema"] for one in parts if one.get("name") == parameter]
        returned = [one["properties"][field] for one in parts if field in one.get("properties", {})]
        for schemas in (sent, returned):
            assert set().union(*map(types_of, schemas)) == {"string"}


def test_every_integer_has_a_format_that_holds_its_values():
    integers = [one for one in parts_of(json.loads(openapi_json())) if one.get("type") == "integer"]
    assert {one["format"] for one in integers} == {"int32", "int64"}
    assert all(one["maximum"] < 1 << 31 for one in integers if one["format"] == "int32")

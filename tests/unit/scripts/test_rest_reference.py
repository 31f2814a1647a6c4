"""The REST reference explains common parts once, and still describes each endpoint completely."""

import json
import re

import pytest

from oms.gateways.http.pages import openapi_json
from oms.gateways.http.reference import Heading, Table, outline
from scripts.reference import rest


@pytest.fixture(scope="module")
def document():
    return json.loads(openapi_json())


@pytest.fixture(scope="module")
def sections():
    _, *parts = re.split(r"^#+ (.+)$", rest.page(), flags=re.MULTILINE)
    return dict(zip(parts[::2], parts[1::2], strict=True))


def operations(document):
    return [
        (f"{method.upper()} {path}", operation)
        for path, methods in document["paths"].items()
        for method, operation in methods.items()
    ]


def rows(section):
    """Return the cells of each table row that begins with a name."""
    found = re.findall(r"^\| (`.*) \|$", section, re.MULTILINE)
    return [[cell.replace(r"\|", "|") for cell in row.split(" | ")] for row in found]


def line(section, start):
    return "".join(one for one in section.splitlines() if one.startswith(start))


def statuses(text):
    return re.findall(r"\b\d{3}\b", text)


def parameters(sections, endpoint):
    """Return an endpoint's own rows, and the common rows that it names."""
    names = re.findall(r"`[^`]+`", line(sections[endpoint], "[Common parameters]"))
    common = [row for row in rows(sections["Common parameters"]) if row[0] in names]
    assert len(common) == len(names), endpoint
    return sorted(rows(sections[endpoint]) + common)


def test_each_endpoint_has_exactly_its_parameters(document, sections):
    for endpoint, operation in operations(document):
        expected = []
        for one in operation["parameters"]:
            text, default = one["description"], one["schema"].get("default")
            if default is not None:
                text += f" The default is `{json.dumps(default)}`."
            expected.append((f"`{one['name']}`", one["in"], one["required"], text))
        shown = [
            (name, place, required == "yes", text)
            for name, place, _, required, text in parameters(sections, endpoint)
        ]
        assert shown == sorted(expected), endpoint


def test_parameters_with_the_same_name_keep_their_own_types_and_limits(document, sections):
    tables, heading = {}, ""
    for block in outline(openapi_json()):
        if isinstance(block, Heading):
            heading = block.text
        elif isinstance(block, Table):
            tables[heading] = block
    for endpoint, _ in operations(document):
        served = [["".join(cell) for cell in row] for row in tables[endpoint].rows]
        assert parameters(sections, endpoint) == sorted(served), endpoint


def test_each_endpoint_has_exactly_its_statuses(document, sections):
    common = statuses(sections["Common statuses"])
    for endpoint, operation in operations(document):
        errors = line(sections[endpoint], "Errors: [Common statuses]")
        assert errors, endpoint
        shown = statuses(line(sections[endpoint], "Response: ")) + common + statuses(errors)
        assert sorted(shown) == sorted(operation["responses"]), endpoint


def test_each_endpoint_has_its_description_and_its_bodies(document, sections):
    for endpoint, operation in operations(document):
        assert f"{operation['summary']} {operation['description']}" in sections[endpoint]
        for name in re.findall(r"#/components/schemas/(\w+)", json.dumps(operation)):
            place = "Common statuses" if name == "Problem" else endpoint
            assert f"[{name}](#" in sections[place], endpoint


def test_each_schema_has_its_fields(document, sections):
    for name, schema in document["components"]["schemas"].items():
        assert schema["description"] in sections[name]
        assert [(row[0], row[2] == "yes", row[3]) for row in rows(sections[name])] == [
            (f"`{field}`", field in schema.get("required", []), of["description"])
            for field, of in schema["properties"].items()
        ]


def test_each_error_code_is_explained(document, sections):
    assert sorted(rows(sections["Error codes"])) == sorted(
        [f"`{name}`", str(code["status"]), f"{code['title']}."]
        for name, code in document["x-error-codes"].items()
    )


def test_a_common_parameter_is_explained_once(sections):
    common = rows(sections["Common parameters"])
    assert {"`min_seq`", "`Idempotency-Key`", "`idempotency_key`"} <= {row[0] for row in common}
    everywhere = rows("\n".join(sections.values()))
    assert [row for row in common if everywhere.count(row) > 1] == []

"""Everything in `/openapi.json` has a description, and `/docs` shows the same document."""

import json
import re
from collections.abc import Iterator
from html import escape

import msgspec

from oms.gateways.api.handlers.routes import ROUTES
from oms.gateways.api.schema.problems import CODES
from oms.gateways.http import openapi, reference, reference_page
from oms.gateways.http.admin.read_routes import READ_ROUTES
from oms.gateways.http.pages import PAGES, openapi_json
from tests.unit.gateways.served_api import ServedApi, play


def described(document: dict) -> Iterator[tuple[str, str]]:
    """The location and description of each operation, parameter, schema and field."""
    for path, methods in document["paths"].items():
        for method, operation in methods.items():
            yield f"{method} {path} summary", operation["summary"]
            yield f"{method} {path}", operation["description"]
            for parameter in operation["parameters"]:
                yield f"{method} {path} {parameter['name']}", parameter["description"]
    for name, schema in document["components"]["schemas"].items():
        yield name, schema.get("description", "")
        for field, of in schema["properties"].items():
            yield f"{name}.{field}", of["description"]


def test_everything_is_described_by_a_sentence() -> None:
    found = dict(described(json.loads(openapi_json())))
    assert {"Order.cum_qty", "get /v1/orders cursor", "post /v1/orders"} <= found.keys()
    assert [where for where, text in found.items() if not re.fullmatch(r"[A-Z].+\.", text)] == []


def test_every_description_belongs_to_a_field() -> None:
    texts = openapi.descriptions()
    routes = (*ROUTES, *READ_ROUTES)
    kinds = [kind for route in routes for kind in (route.answers, route.parameters, route.takes)]
    _, schemas = msgspec.json.schema_components(filter(None, kinds))
    schemas |= json.loads(openapi_json())["components"]["schemas"]
    for name, fields in texts.schemas.items():
        assert fields.keys() <= schemas[name]["properties"].keys(), name
    assert texts.common.keys() <= {name for one in schemas.values() for name in one["properties"]}


def test_the_gateway_serves_the_complete_reference_without_a_login() -> None:
    async def scenario(api: ServedApi) -> None:
        document = (await api.call("GET", "/openapi.json")).body
        response = await api.call("GET", "/docs")
        assert response.status == 200
        assert response.headers["content-type"] == "text/html; charset=utf-8"
        assert response.headers["content-security-policy"].startswith("default-src 'self';")
        page = response.body["text"]
        text = re.sub(r"</?code>", "`", page)
        assert [where for where, one in described(document) if escape(one) not in text] == []
        assert all(f"`{code}`" in text for code in CODES)
        assert not re.search(r"<script|<style| style=| src=", page)
        ids = re.findall(r' id="([^"]*)"', page)
        assert len(ids) == len(set(ids))
        targets = {
            *(path[1:] or "./" for path in PAGES),
            "openapi.json",
            *(f"#{one}" for one in ids),
        }
        assert set(re.findall(r'href="([^"]*)"', page)) <= targets

    play(scenario)


def test_the_page_escapes_all_text() -> None:
    markup = '"><b>&'
    cell: reference.Cell = [markup, f"`{markup}`", reference.Link(markup)]
    page = reference_page.render(
        [
            reference.Heading(2, markup),
            reference.Paragraph(cell),
            reference.Table((markup,), [[cell]]),
        ]
    )
    assert "<b>" not in page
    assert page.count(escape(markup)) == 8

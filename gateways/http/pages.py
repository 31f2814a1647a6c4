"""The console's files and the API reference, with the headers that browsers get.

Called by the server, which has a route for each. The files are served as they are; nothing builds
them. The headers forbid pages to load anything from other hosts, and to run inline scripts.
"""

from functools import cache
from pathlib import Path
from typing import Final

import msgspec

from oms.gateways.api.handlers.routes import ROUTES
from oms.gateways.http import openapi, reference, reference_page
from oms.gateways.http.admin.operation_routes import operation_routes
from oms.gateways.http.admin.read_routes import READ_ROUTES
from oms.gateways.http.own_password import OwnPasswords
from oms.gateways.http.reports.routes import report_routes

_FOLDER: Final = Path(__file__).with_name("web")
_TYPES: Final = {
    ".html": b"text/html; charset=utf-8",
    ".js": b"text/javascript; charset=utf-8",
    ".css": b"text/css; charset=utf-8",
    ".svg": b"image/svg+xml",
}
_SAFE: Final = [
    (
        b"content-security-policy",
        b"default-src 'self'; base-uri 'none'; form-action 'none'; frame-ancestors 'none'",
    ),
    (b"cross-origin-opener-policy", b"same-origin"),
    (b"cross-origin-resource-policy", b"same-origin"),
    (b"referrer-policy", b"no-referrer"),
    (b"x-content-type-options", b"nosniff"),
]
HTML_HEADERS: Final = [(b"content-type", _TYPES[".html"]), *_SAFE]

# By path: the content and its headers.
PAGES: Final = {
    "/" if file.name == "index.html" else f"/web/{file.relative_to(_FOLDER)}": (
        file.read_bytes(),
        [(b"content-type", _TYPES[file.suffix]), *_SAFE],
    )
    for file in sorted(_FOLDER.rglob("*"))
    if file.suffix in _TYPES
}


@cache
def openapi_json() -> bytes:
    """The body of `/openapi.json`, which describes `/v1/test` on every venue."""
    from oms.gateways.testvenue.control_routes import ControlRoutes  # noqa: PLC0415 - on first use

    routes = (
        *ROUTES,
        *report_routes(),
        OwnPasswords(None).route,
        *READ_ROUTES,
        *operation_routes(None),
        *ControlRoutes(None).routes,
    )
    return msgspec.json.encode(openapi.describe(routes))


def openapi_json_under(prefix: str) -> bytes:
    """The body of `/openapi.json` for clients that reach the gateway under a path prefix."""
    if not prefix:
        return openapi_json()
    members = msgspec.json.decode(openapi_json(), type=dict[str, msgspec.Raw])
    return msgspec.json.encode({**members, "servers": [{"url": prefix}]})


@cache
def reference_html() -> bytes:
    """The body of `/docs`."""
    return reference_page.render(reference.outline(openapi_json())).encode()

"""One HTTP request on its own connection, for tests whose subject is not the connection."""

import json
from contextlib import closing
from http.client import HTTPConnection, HTTPMessage
from typing import NamedTuple
from urllib.parse import urlsplit


class Reply(NamedTuple):
    status: int
    headers: HTTPMessage
    content: bytes

    def json(self):
        return json.loads(self.content)

    def ok(self):
        """Return the reply, which must report success."""
        assert 200 <= self.status < 300, (self.status, self.content)
        return self


def url_of(address, path):
    host, port = address
    return f"http://{host}:{port}{path}"


def fetch(url, body=None, headers=None, *, method=None):
    """Send a GET, or a POST if there is a body. A body other than bytes or text is sent as JSON."""
    if not isinstance(body, bytes | str | None):
        body = json.dumps(body)
    host = urlsplit(url).netloc
    with closing(HTTPConnection(host, timeout=100)) as connection:
        method = method or ("GET" if body is None else "POST")
        connection.request(method, url.removeprefix(f"http://{host}"), body, headers or {})
        response = connection.getresponse()
        return Reply(response.status, response.headers, response.read())

"""Calls the REST API of a real venue as one user, for the tests of the test controls."""

import json
import re
import time
from typing import NamedTuple

from oms.admin.session import AdminSession
from oms.messages.admin_commands import Grant
from oms.messages.link import GetDirectory
from oms.messages.views import Directory
from tests.support.http_client import fetch, url_of


class Response(NamedTuple):
    status: int
    body: dict

    @property
    def problem(self):
        """The status, the code and the fields of an error."""
        pointers = [one["pointer"] for one in self.body.get("errors", ())]
        return self.status, self.body.get("code"), *pointers


class Caller:
    """Each request has a connection of its own. Without `log_in`, it is not authenticated."""

    def __init__(self, address, token=""):
        self.address, self.token = address, token
        self.user = self.password = ""

    def log_in(self, user, password):
        """Log in, as soon as the gateway has learned of the user."""
        self.user, self.password = user, password
        body = {"user": user, "password": password}
        self.token = until(lambda: self.post("/v1/tokens", body).body.get("token"))
        return self

    def get(self, path):
        return self.call("GET", path)

    def post(self, path, body=None, **headers):
        return self.call("POST", path, body, **headers)

    def call(self, method, path, body=None, **headers):
        headers = {name.replace("_", "-"): value for name, value in headers.items()}
        if self.token:
            headers["Authorization"] = f"Bearer {self.token}"
        data = None if body is None else json.dumps(body)
        reply = fetch(url_of(self.address, path), data, headers, method=method)
        return Response(reply.status, reply.json())


def add_user(venue, venue_admin, role):
    """Add and log in a user who cannot enter orders. `role` is its grant on the venue."""
    session = AdminSession(venue.requests())
    user_id = len(session.read(GetDirectory(linearizable=True), Directory).users) + 1
    name = f"CTL{user_id:03}"
    said = venue_admin("user", "add", name, "--account", "NT")
    venue_admin("grant", name, "NT", "cancel")
    if role:
        AdminSession(venue.requests()).execute(Grant(0, 0, 0, 0, user_id, 0, role))
    password = re.search(r"(?m)^password (\S+)", said)[1]
    return Caller(venue.addresses_of("http")[0]).log_in(name, password)


def until(result):
    """Call `result` until it returns something true, and return that."""
    deadline = time.monotonic() + 30
    while not (found := result()):
        assert time.monotonic() < deadline
        time.sleep(0.05)
    return found

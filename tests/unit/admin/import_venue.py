"""A venue in memory with three protocols and real credentials, whose commands can be cut off."""

import csv
import hashlib

import pytest
from msgspec.structs import replace

from oms._core.engine import Engine
from oms.admin import Administrator
from oms.admin.genesis import build_genesis
from oms.admin.importing.running import run_import
from oms.admin.requests import NoAnswer, NotTheLeader, RequestRefused
from oms.admin.samples import demo_config
from oms.datadir.gateway_kinds import Gateway
from oms.messages.enums import CredentialKind
from oms.messages.passwords import is_right_password
from tests.unit.admin.test_session import NOW_NS, FakeVenue, session

GATEWAYS = (Gateway("fix", "f1"), Gateway("http", "h1"))


@pytest.fixture(autouse=True)
def quick_hashes(monkeypatch):
    monkeypatch.setattr(
        hashlib, "scrypt", lambda text, *, salt, **_: hashlib.sha256(salt + text).digest()
    )


class ImportVenue(FakeVenue):
    """It is also the `Host` of its administrator."""

    def __init__(self, config=None, *, gateways=GATEWAYS, cluster_id=5, **capacity):
        self.engine, self.leader, self.now_ns, self.clock_ahead_ns = Engine(), "n2", NOW_NS, 0
        self.stream, self.faults, self.submitted = [], [], []
        config = config or demo_config(1)
        config = replace(config, capacity=replace(config.capacity, **capacity))
        entries = build_genesis(config, cluster_id, NOW_NS, gateways=gateways)
        for entry in entries:
            self.apply(entry)
        self.admin = Administrator(self)

    def ask_each(self, node_id, requests, answer, timeout_s):
        """As with a node, a lost response does not stop the requests that follow."""
        responses = []
        for request in requests:
            try:
                responses.append(self.ask(node_id, request, answer, timeout_s))
            except (NoAnswer, NotTheLeader, RequestRefused) as error:
                responses.append(error)
        for response in responses:
            if isinstance(response, Exception):
                raise response
            yield response

    def session(self):
        return session(self)

    def has_groups(self):
        return False

    def time_zone(self):
        return "UTC"

    def await_new_names(self):
        """There are no gateways to wait for."""

    def run(self, folder, content, *, out="out.csv", is_dry_run=False):
        """Import a list, and return the printed lines."""
        file, lines = folder / "traders.csv", []
        file.write_bytes(content.encode() if isinstance(content, str) else content)
        run_import(self, file, passwords=folder / out, is_dry_run=is_dry_run, report=lines.append)
        return lines

    def members(self):
        """Return all that an import can change, without the random hashes."""
        now = self.engine.directory()
        return (
            now.participants,
            [(one, self.engine.account(one.account_id)) for one in now.accounts],
            [
                (one.name, one.participant_id, one.entitlements, [c.kind for c in one.credentials])
                for one in now.users
            ],
            [(s.user_id, s.protocol, s.default_account_id, s.options) for s in now.sessions],
        )

    def accepts(self, name, password):
        (user,) = (one for one in self.engine.directory().users if one.name == name)
        return {
            is_right_password(
                password.encode(),
                salt=one.salt,
                key_hash=one.verifier,
                is_exact=one.kind == CredentialKind.PASSWORD,
            )
            for one in user.credentials
        } == {True}


def saved(path):
    return list(csv.DictReader(path.read_text().splitlines()))

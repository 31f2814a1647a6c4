"""A venue with many traders, each of whom has one account, a token and an API key.

Hashing and checking a thousand passwords would take longer than the measurement. Only the first
trader therefore has a usable password, and the tokens are signed with the venue's own key.
"""

import contextlib
import os
import time
from collections.abc import Iterator
from pathlib import Path
from typing import Final, NamedTuple
from unittest import mock

from oms.admin.instruments import UNSIGNED
from oms.admin.session import AdminSession
from oms.config import AccountConfig, InstrumentConfig, UserConfig, VenueConfig
from oms.datadir.guardian import guarded_folder
from oms.gateways.api.auth.identity import TOKEN_MS, Identity
from oms.local.venue import LocalVenue
from oms.local.venue_host import api_secrets_in
from oms.messages.admin_commands import SetCredential
from oms.messages.enums import CredentialKind
from oms.messages.passwords import KEY_BYTES, hash_password
from oms.wire.transport import keys
from perf.started_venue import rules_of, run_oms

ROOT: Final = Path(__file__).resolve().parents[2]
PASSWORD: Final = "CROWD"
SYMBOLS: Final = tuple(f"S{first}{second}" for first in "ABCDEFGH" for second in "ABCDEFGH")
SYMBOL: Final = SYMBOLS[0]  # All traders watch and trade this instrument.
POSITIONS: Final = 8
CASH: Final = 100_000_000
SHARES: Final = 100_000


class Trader(NamedTuple):
    """A user, whose account has the same name."""

    name: str
    token: str
    key_id: str
    secret: str


class CrowdVenue(NamedTuple):
    """A running venue."""

    local: LocalVenue
    traders: list[Trader]

    def address(self, protocol: str) -> tuple[str, int]:
        return self.local.addresses_of(protocol)[0]


@contextlib.contextmanager
def crowd_venue(count: int, *, build: Path = ROOT, node_count: int = 1) -> Iterator[CrowdVenue]:
    """Run a venue with `count` traders on the code of a checkout."""
    names = [_name(number) for number in range(count)]
    with guarded_folder() as folder:
        data = folder / "venue"
        with mock.patch("oms.admin.genesis.hash_password", _hash_if_used), rules_of(build):
            local = LocalVenue.format(
                data, _config(names), node_count=node_count, others=["http", "grpc"],
                election_timeout_ms=1_000,
            )  # fmt: skip
        with contextlib.closing(local):
            try:
                run_oms(build, data, "up", "--no-history")
                yield CrowdVenue(local, _issue_credentials(local, names))
            finally:
                run_oms(build, data, "down", "--now")


def _name(number: int) -> str:
    return "".join(chr(ord("A") + number // 26**place % 26) for place in (3, 2, 1, 0))


def _hash_if_used(password: bytes, salt: bytes) -> bytes:
    return hash_password(password, salt) if password == PASSWORD.encode() else os.urandom(KEY_BYTES)


def _config(names: list[str]) -> VenueConfig:
    return VenueConfig(
        instruments=[InstrumentConfig(symbol, "100.00") for symbol in SYMBOLS],
        participants=["CROWD"],
        accounts=[
            AccountConfig(
                name, "CROWD", cash=str(CASH), shares=dict.fromkeys(SYMBOLS[:POSITIONS], SHARES)
            )
            for name in names
        ],
        users=[
            UserConfig(name, "CROWD", PASSWORD if name == names[0] else "UNUSED", [name])
            for name in names
        ],
    )


def _issue_credentials(local: LocalVenue, names: list[str]) -> list[Trader]:
    session, secrets = AdminSession(local.requests()), api_secrets_in(local.keys)
    users = {user.name.strip(): user for user in session.directory(None).users}
    identity = Identity(keys.load(local.keys, keys.Role.GATEWAY).secret)
    expiry_ms = time.time_ns() // 1_000_000 + TOKEN_MS
    traders, commands, kind = [], [], CredentialKind.API_KEY
    for name in names:
        user, key_id = users[name], f"KEY{name}"
        token = identity.make_token(user, user.key_hash, expiry_ms)
        traders.append(Trader(name, token, key_id, secrets.derive(user.user_id, key_id)))
        commands.append(
            SetCredential(*UNSIGNED, user.user_id, 1, kind, secrets.number, key_id.encode())
        )
    session.execute_independent(commands)
    return traders

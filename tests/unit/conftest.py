"""Unit tests reuse password hashes, also where the product has no argument for that."""

import hashlib
from collections.abc import Iterator

import pytest

from oms.admin.genesis import genesis_commands
from oms.local import new_venue
from oms.messages.commands import Command
from tests.support.password_hashes import cached_scrypt, reused_hashes


@pytest.fixture(scope="module", autouse=True)
def _hash_passwords_once() -> Iterator[None]:
    """Cover logins and new data directories. Other layers of tests use the unchanged product."""

    def with_reused_hashes(*arguments: object, **options: object) -> list[Command]:
        return genesis_commands(*arguments, **options, hashed=reused_hashes())

    with pytest.MonkeyPatch.context() as patch:
        patch.setattr(hashlib, "scrypt", cached_scrypt)
        patch.setattr(new_venue, "genesis_commands", with_reused_hashes)
        yield

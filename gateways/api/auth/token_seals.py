"""Marks the tokens that an administering gateway has issued.

Every gateway has the secret from which tokens are made, so a compromised FIX gateway could make a
token for an administrator. An administering gateway therefore appends a seal for each administering
gateway, itself included. The key of a seal is the X25519 secret that the two gateways share. Only a
sealed token can be used to administer, and a gateway's seals become void with its key.
"""

import hmac
from base64 import urlsafe_b64encode
from collections.abc import Iterable, Sequence
from hashlib import blake2b
from typing import Final

from cryptography.hazmat.primitives.asymmetric.x25519 import X25519PrivateKey, X25519PublicKey

SEPARATOR: Final = "."
_SEAL_BYTES: Final = 15


def seal_keys(secret: bytes, publics: Iterable[bytes]) -> list[bytes]:
    """Derive a key for each administering gateway. The arguments are raw CURVE keys."""
    own = X25519PrivateKey.from_private_bytes(secret)
    shared = (own.exchange(X25519PublicKey.from_public_bytes(one)) for one in publics)
    return [blake2b(one, person=b"quorate seals", digest_size=32).digest() for one in shared]


def sealed(token: str, keys: Sequence[bytes]) -> str:
    return SEPARATOR.join([token, *(_seal(token, key) for key in keys)])


def is_sealed(token: str, keys: Sequence[bytes]) -> bool:
    plain, *seals = token.split(SEPARATOR)
    expected = [_seal(plain, key).encode() for key in keys]
    return any(hmac.compare_digest(seal.encode(), one) for seal in seals for one in expected)


def _seal(token: str, key: bytes) -> str:
    return urlsafe_b64encode(hmac.digest(key, token.encode(), "sha256")[:_SEAL_BYTES]).decode()

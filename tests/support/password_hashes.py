"""Computes the scrypt hash of each test password once in a process.

A hash takes ten milliseconds, and thousands of tests create the same users. Every result is a real
scrypt hash with the product's parameters, so a gateway in another process accepts it too.
"""

import functools
import hashlib
import itertools
import secrets
from typing import Final

from oms.admin.genesis import Hashed
from oms.messages import passwords

cached_scrypt: Final = functools.lru_cache(maxsize=4_096)(hashlib.scrypt)
_ADMIN_PASSWORD: Final = secrets.token_hex(32)


def reused_hashes() -> Hashed:
    """Return the argument `hashed` for one genesis. Each of its users gets a different salt."""
    numbers = itertools.count(1)

    def hashed(password: str) -> tuple[bytes, bytes]:
        number = next(numbers)
        if number == 1:  # The built-in administrator has a random password that is never disclosed.
            assert len(password) == len(_ADMIN_PASSWORD)
            password = _ADMIN_PASSWORD
        salt = hashlib.shake_128(b"%d" % number).digest(passwords.SALT_BYTES)
        return salt, cached_scrypt(
            passwords.compared(password.encode(), is_exact=False),
            salt=salt,
            n=passwords.SCRYPT_N,
            r=passwords.SCRYPT_R,
            p=passwords.SCRYPT_P,
            dklen=passwords.KEY_BYTES,
        )

    return hashed

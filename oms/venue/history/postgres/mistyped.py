"""Detects a connection string that libpq can parse, but not in the way that its author meant.

A wrong separator or a missing escape moves a password into a parameter that error messages show.
Called by `connection.py`. Pure.
"""

import re
from typing import Final

SECRETS: Final = frozenset(("password", "sslpassword", "oauth_client_secret"))
URL_SCHEMES: Final = ("postgresql://", "postgres://")
_FREE_TEXTS: Final = SECRETS | {"options", "application_name", "fallback_application_name"}
# This matches the assignment of a secret, or a URL with a login, within another value.
_SWALLOWED_SECRET: Final = re.compile(r"(pass\w*|pwd|secret|_key)\s*=|://.*@", re.IGNORECASE)


def is_mistyped(dsn: str, parameters: dict[str, str]) -> bool:
    """`parameters` is the result of parsing `dsn`."""
    shown = [value for name, value in parameters.items() if name not in _FREE_TEXTS]
    return (
        _has_split_password(dsn)
        or any(map(_SWALLOWED_SECRET.search, shown))
        or not all(map(_is_host, parameters.get("host", "").split(",")))
        or not re.fullmatch(r"[\d\s,+]*", parameters.get("port", ""))
    )


def _has_split_password(dsn: str) -> bool:
    """In a URL, libpq ends the login at the first @ or /, even if that is part of the password."""
    if not dsn.startswith(URL_SCHEMES):
        return False
    address = dsn.partition("://")[2]
    after_login = re.sub(r"^[^@/]*@", "", address)
    may_have_password = ":" in address.rpartition("@")[0]
    return may_have_password and "@" in after_login.partition("?")[0]


def _is_host(host: str) -> bool:
    is_unix_socket = host.startswith(("/", "@"))
    return is_unix_socket or not re.search("[=@]", host)

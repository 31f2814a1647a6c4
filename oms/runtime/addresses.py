"""Splits a network address into its host and its port.

Called wherever settings, options or headers contain `HOST:PORT`. Pure. The callers check the two
parts, because some accept the port 0 or `*`, and each has its own error.
"""


def split_address(address: str) -> tuple[str, str]:
    """Return the host without brackets, and the port. A text without a colon has an empty host."""
    host, _, port = address.rpartition(":")
    return host.removeprefix("[").removesuffix("]"), port

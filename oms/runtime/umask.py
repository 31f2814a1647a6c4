"""Makes every file that a venue's process creates private to its user.

Decorates the main functions of nodes, gateways and companions. Commands and the Python API keep the
user's umask, which a bot would inherit, and state the mode of each private file instead.
"""

import contextlib
import os
from collections.abc import Iterator


@contextlib.contextmanager
def private_umask() -> Iterator[None]:
    before = os.umask(0o077)
    try:
        yield
    finally:
        os.umask(before)

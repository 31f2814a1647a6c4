"""Reports that a private interface of cloudpickle or numba has changed.

Neither library is pinned. The code that uses such an interface therefore first tries it on an
example with a known result, so that a change cannot silently alter the result of a backtest.
"""

import sys
from collections.abc import Iterator
from contextlib import contextmanager


class InterfaceChanged(RuntimeError):
    """The message names the library, its version, the interface and the remedy."""


@contextmanager
def relying_on(library: str, *, interface: str) -> Iterator[None]:
    """Turn any error into InterfaceChanged. The block must run none of the user's code."""
    try:
        yield
    except Exception as error:
        version = getattr(sys.modules.get(library), "__version__", "of an unknown version")
        raise InterfaceChanged(
            f"Quorate requires the private interface {interface}, which has changed in {library} "
            f"{version}; upgrade Quorate, or install an earlier version of {library}"
        ) from error

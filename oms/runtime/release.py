"""The name under which Quorate is installed, and the installed version."""

from importlib.metadata import version
from typing import Final

DISTRIBUTION: Final = "quorate-venue"  # `quorate` in the public index is another project.


def installed_version() -> str:
    """Raises: PackageNotFoundError in a source tree that has not been installed."""
    return version(DISTRIBUTION)

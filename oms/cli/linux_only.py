"""Rejects the commands that need Linux on any other system."""

from oms.errors import CommandRejected
from oms.runtime import system


def require_linux(command: str, feature: str) -> None:
    """Raises: SettingsError."""
    if not system.has_proc():
        raise CommandRejected(
            what=f"`oms {command}` requires Linux",
            why=f"it uses {feature}",
            do="run it on a Linux host or in a Linux virtual machine",
            read="docs/installation.md, macOS",
        )

"""Reads and validates a configuration or a settings file, and explains what is wrong with it."""

from collections.abc import Mapping
from pathlib import Path
from typing import Final

import msgspec

from oms.config.toml_files import MISPLACED_KEY, convert, parse_toml, read_utf8
from oms.config.venue import VenueConfig
from oms.errors import InvalidConfiguration

_READ_VENUE: Final = "docs/configuration.md"


def load[T](path: Path, kind: type[T]) -> T:
    try:
        return convert(parse_toml(read_utf8(path)), kind)
    except (OSError, ValueError) as error:
        cause, why = error, getattr(error, "strerror", None) or str(error)
    is_venue = kind is VenueConfig
    if MISPLACED_KEY in why:
        do = "move the key above the first line that begins with `[`"
    elif is_venue:
        do = "correct the file and run the command again"
    elif isinstance(cause, PermissionError):
        do = as_its_owner(path)
    elif "unknown key" in why:
        do = "remove the unknown key; if a newer release wrote the file, run that release instead"
    else:
        do = "correct the file, or restore it from a backup"
    raise InvalidConfiguration(
        what=f"cannot read the settings in {path}",
        why=why,
        do=do,
        read=_READ_VENUE if is_venue else "docs/trouble.md, Startup errors",
    ) from cause


def as_its_owner(path: Path) -> str:
    command = f"`chown -R quorate: {path.parent}`"
    return f"run the command as the file's owner, or give a service its files with {command}"


def venue_config(source: VenueConfig | Path | str | Mapping[str, object]) -> VenueConfig:
    """Load or build the configuration of a new venue.

    Args:
        source: The path of a TOML configuration file, a dict with the same keys, or a `VenueConfig`
            to validate.

    Returns:
        The configuration.

    Raises:
        oms.errors.QuorateError: The file cannot be read, or a key or value is invalid.
    """
    if isinstance(source, str | Path):
        return load(Path(source), VenueConfig)
    try:
        return convert(msgspec.to_builtins(source, str_keys=True), VenueConfig)
    except (ValueError, TypeError) as error:
        raise refused_config(str(error)) from error


def refused_config(why: str) -> InvalidConfiguration:
    return InvalidConfiguration(
        what="the venue's configuration cannot be used",
        why=why,
        do="correct the configuration and run the command again; nothing was created",
        read=_READ_VENUE,
    )

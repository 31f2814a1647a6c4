"""Reads a venue's `fix.toml`, and applies it to the settings of a FIX gateway.

Called by the FIX gateways when they start, and by the commands that describe them. One file serves
all gateways of a data directory. A file with a mistake is refused, with the reason.
"""

from pathlib import Path
from typing import Final

import msgspec

from oms.config import GatewaySettings
from oms.config.fix import DEFAULT_COMP_ID, FILE_NAME, FixSettings
from oms.config.toml_files import convert, parse_toml, read_utf8
from oms.config.venue_kind import is_test_venue
from oms.errors import InvalidConfiguration

READ: Final = "docs/fix-configuration.md"


def read_fix_settings(data: Path) -> FixSettings:
    """Return the settings of a data directory, which may have no file. Raises: SettingsError."""
    path = data / FILE_NAME
    if not path.exists():
        return FixSettings()
    try:
        settings = convert(parse_toml(read_utf8(path)), FixSettings)
    except (OSError, ValueError) as error:
        raise _unusable(path, str(error)) from error
    if settings.without_password and not is_test_venue(data):
        why = "without_password: only a test venue on one host accepts a Logon without a password"
        raise _unusable(path, why)
    return settings


def has_wire_log(data: Path, settings: FixSettings) -> bool:
    return is_test_venue(data) if settings.wire_log is None else settings.wire_log


def with_fix_settings(gateway: GatewaySettings, fix: FixSettings) -> GatewaySettings:
    """Fill in the CompID and certificate that a gateway lacks. Raises: SettingsError."""
    data = Path(gateway.keys).parent
    if gateway.comp_id == DEFAULT_COMP_ID:
        gateway = msgspec.structs.replace(gateway, comp_id=fix.comp_id)
    if not fix.tls or gateway.tls_certificate:
        return gateway
    if not fix.tls_certificate:
        why = f"`tls = true` requires tls_certificate, here or in the settings of {gateway.name}"
        raise _unusable(data / FILE_NAME, why)
    return msgspec.structs.replace(
        gateway,
        tls_certificate=str(data / fix.tls_certificate),
        tls_key=str(data / fix.tls_key) if fix.tls_key else "",
    )


def _unusable(path: Path, why: str) -> InvalidConfiguration:
    return InvalidConfiguration(
        what=f"cannot use the FIX settings in {path}",
        why=why,
        do="correct the file and restart the gateway",
        read=READ,
    )

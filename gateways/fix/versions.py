"""The versions of FIX that the venue supports, and the rules of FIXT.1.1 for application versions.

Called by the FIX gateways and by the tools that name a version. Pure. FIXT.1.1 is a session
layer that can carry several application versions. The venue accepts only FIX 5.0 SP2 in it.
"""

import functools
from collections.abc import Mapping
from typing import Final

from oms.gateways.fix.dictionary import Fault, read_table
from oms.messages.enums import FixVersion
from oms.wire.fix import Field

FIXT: Final = b"FIXT.1.1"
VERSIONS: Final = {
    b"FIX.4.2": FixVersion.FIX42,
    b"FIX.4.4": FixVersion.FIX44,
    FIXT: FixVersion.FIX50SP2,
}
BEGIN_STRINGS: Final = {version: begin_string for begin_string, version in VERSIONS.items()}
SUPPORTED: Final = "FIX.4.2, FIX.4.4 or FIXT.1.1"
APPL_VERSION: Final = b"9"  # This value of ApplVerID (1128) means FIX 5.0 SP2.
UNSUPPORTED_APPL_VERSION: Final = 18  # This is a value of SessionRejectReason (373).
WRONG_DEFAULT_VERSION: Final = "DefaultApplVerID (1137) must be 9 (FIX 5.0 SP2)"


def has_value(version: FixVersion, tag: bytes, value: bytes) -> bool:
    """Whether a version defines this value of a field.

    A report can repeat a value that was entered in another version, as in a drop copy. A client's
    FIX engine rejects the whole report if its dictionary lacks the value.
    """
    values = _values_of(version, tag)
    return not values or value in values


@functools.cache
def _values_of(version: FixVersion, tag: bytes) -> frozenset[bytes]:
    _, _, *values = read_table(version.name.lower()).fields[tag.decode()].split(" ")
    return frozenset(value.encode() for value in values)


def has_wrong_default_version(logon: Mapping[bytes, bytes]) -> bool:
    """Whether a Logon asks for an application version other than FIX 5.0 SP2."""
    return logon[b"8"] == FIXT and logon.get(b"1137") != APPL_VERSION


def version_fields(version: FixVersion) -> list[Field]:
    """The fields with which a Logon names its application version."""
    return [(b"1137", APPL_VERSION)] if version is FixVersion.FIX50SP2 else []


def check_appl_version(message: Mapping[bytes, bytes]) -> Fault | None:
    """Check the ApplVerID (1128) with which a message may override the session's default."""
    if message[b"8"] != FIXT or (message.get(b"1128") or APPL_VERSION) == APPL_VERSION:
        return None
    return Fault(UNSUPPORTED_APPL_VERSION, b"1128", "Invalid/Unsupported Application Version")

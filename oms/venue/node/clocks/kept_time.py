"""Preserves a single node's time across a restart, after it has ignored a jump of the host clock.

With several nodes, a restarted node learns the venue's time from the others. For a single node,
`oms cluster restart` writes this file instead. The node reads the file once, and only if the host
has not rebooted.
"""

from pathlib import Path
from typing import Final

import msgspec

from oms.runtime import system

FILE_NAME: Final = "kept_time.json"


class _KeptTime(msgspec.Struct, frozen=True):
    boot_id: str
    offset_ns: int  # The venue's time minus the time since the host's boot.


def encode(now_ns: int) -> bytes:
    """Return the file's content for a node whose clock shows `now_ns` at this moment."""
    return msgspec.json.encode(_KeptTime(system.boot_id(), now_ns - system.boottime_ns()))


def take(folder: Path) -> int | None:
    """Remove the file, and return its clock offset in ns, or None if it is missing or invalid.

    The offset is the venue's time minus the time since the host's boot, so a reboot invalidates it.
    """
    path = folder / FILE_NAME
    if not path.exists():
        return None
    try:
        kept = msgspec.json.decode(path.read_bytes(), type=_KeptTime)
    except msgspec.DecodeError:
        return None
    finally:
        path.unlink()
    return kept.offset_ns if kept.boot_id == system.boot_id() else None

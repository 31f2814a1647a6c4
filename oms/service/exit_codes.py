"""Exit codes (sysexits.h) by which systemd decides whether to start a process again."""

import errno
import os
from typing import Final

from oms.config import SettingsError

_PASSES: Final = frozenset(
    {
        errno.EADDRNOTAVAIL,  # the network is not up yet
        errno.EADDRINUSE,  # a program before this one is still ending
        errno.ENODEV,  # libzmq's error for an address without interface
        errno.ENETDOWN,
        errno.EAGAIN,  # its lock is held
        errno.ENOENT,  # a disk is not mounted yet
        errno.ENXIO,
        errno.ENOTCONN,
        errno.ESTALE,
        errno.ENOSPC,  # A shortage ends without a change of the configuration.
        errno.EDQUOT,
        errno.ENOMEM,
        errno.ENFILE,
    }
)


def exit_code(error: SettingsError) -> int:
    """EX_TEMPFAIL for what the machine refused and may grant in a moment, otherwise EX_CONFIG."""
    number = getattr(error.__cause__, "errno", None)
    is_passing = number is not None and (number in _PASSES or number < 0)  # < 0: a name server's
    return os.EX_TEMPFAIL if is_passing else os.EX_CONFIG

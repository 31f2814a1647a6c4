"""Keeps a service running after SIGHUP, which tools such as logrotate send to request a reload."""

import os
import signal


def ignore_unless_in_terminal() -> None:
    """Ignore SIGHUP, also after an exec. A process in a terminal still exits with that terminal."""
    try:
        os.close(os.open(os.ctermid(), os.O_RDONLY | os.O_NONBLOCK))
    except OSError:
        signal.signal(signal.SIGHUP, signal.SIG_IGN)

"""Lets a node or gateway be stopped at any moment when it is a container's first process.

The kernel discards a signal for PID 1 unless the process handles or blocks it, and every exec
removes the handlers. The command therefore handles the signals from its first import, blocks them
across its exec, and then runs the node or gateway as a child. Other processes are not affected.
"""

import os
import signal
from typing import Final

_STOP_SIGNALS: Final = frozenset({signal.SIGTERM, signal.SIGINT})
_KILLED: Final = 128  # A shell adds the signal's number to this exit code.


def exit_at_stop_signals() -> None:
    """Exit immediately at a signal. The caller's work must be safe to interrupt anywhere."""
    if os.getpid() == 1:
        for number in _STOP_SIGNALS:
            signal.signal(number, lambda *_: os._exit(0))


def hold_stop_signals() -> None:
    """Keep the signals pending until the next program calls `continue_as_child`."""
    if os.getpid() == 1:
        signal.pthread_sigmask(signal.SIG_BLOCK, _STOP_SIGNALS)


def continue_as_child() -> None:
    """Return in a child. PID 1 forwards stop signals, reaps orphans, and exits with the child."""
    if os.getpid() != 1:
        return
    awaited = {*_STOP_SIGNALS, signal.SIGCHLD}
    signal.pthread_sigmask(signal.SIG_BLOCK, awaited)
    child = os.fork()
    if child == 0:
        signal.pthread_sigmask(signal.SIG_UNBLOCK, awaited)
        return
    while True:
        if signal.sigwait(awaited) in _STOP_SIGNALS:
            os.kill(child, signal.SIGTERM)
        while (ended := os.waitpid(-1, os.WNOHANG))[0]:
            if ended[0] == child:
                os._exit(_exit_code(ended[1]))


def _exit_code(status: int) -> int:
    code = os.waitstatus_to_exitcode(status)
    if code == -signal.SIGTERM:  # The child was stopped before it had installed its handler.
        return 0
    return code if code >= 0 else _KILLED - code

"""Runs a command, and prints the CPU time of all processes that it started.

The shell's `time` misses processes that outlive their parents, as those of `oms up` do. On Linux,
this program adopts them. `.ci/run` calls it before `.venv` exists, so it uses only the standard
library. The exit code is the command's.
"""

import ctypes
import os
import signal
import sys
from typing import Final

PR_SET_CHILD_SUBREAPER: Final = 36


def main(command: list[str]) -> int:
    if sys.platform == "linux":
        ctypes.CDLL(None).prctl(PR_SET_CHILD_SUBREAPER, 1, 0, 0, 0)
    ignored_by_python = (signal.SIGPIPE, signal.SIGXFSZ)
    child = os.posix_spawnp(command[0], command, os.environ, setsigdef=ignored_by_python)
    signal.signal(signal.SIGINT, signal.SIG_IGN)  # The terminal also sends it to the command.
    signal.signal(signal.SIGTERM, lambda number, _frame: os.kill(child, number))
    exited, status = os.wait()
    while exited != child:
        exited, status = os.wait()
    times = os.times()
    print(f"CPU time of all processes: {times.children_user + times.children_system:.0f} s")
    code = os.waitstatus_to_exitcode(status)
    return code if code >= 0 else 128 - code


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))

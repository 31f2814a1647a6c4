"""Runs a command as on a more restrictive system. `restricted` returns the command line.

With `no-mounts`, the system call `mount` fails as under a container's seccomp profile. With
`ordinary-user`, root becomes a user without capabilities, who can still read root's files.
"""

import ctypes
import os
import platform
import struct
import sys
from errno import EPERM

_MOUNT = {"x86_64": 165, "aarch64": 40}
_PR_SET_SECCOMP, _PR_SET_NO_NEW_PRIVS, _SECCOMP_MODE_FILTER = 22, 38, 2
_LOAD_WORD, _JUMP_IF_EQUAL, _RETURN = 0x20, 0x15, 0x06
_FAIL_WITH, _ALLOW = 0x0005_0000, 0x7FFF_0000
ORDINARY_ID = 4321


def restricted(mode, *command):
    return [sys.executable, "-I", __file__, mode, *map(str, command)]


def forbid_mounts():
    steps = [
        (_LOAD_WORD, 0, 0, 0),
        (_JUMP_IF_EQUAL, 0, 1, _MOUNT[platform.machine()]),
        (_RETURN, 0, 0, _FAIL_WITH | EPERM),
        (_RETURN, 0, 0, _ALLOW),
    ]
    code = ctypes.create_string_buffer(b"".join(struct.pack("HBBI", *step) for step in steps))
    program = struct.pack("HP", len(steps), ctypes.addressof(code))
    prctl, word = ctypes.CDLL(None).prctl, ctypes.c_ulong
    assert not prctl(_PR_SET_NO_NEW_PRIVS, word(1), word(0), word(0), word(0))
    assert not prctl(_PR_SET_SECCOMP, word(_SECCOMP_MODE_FILTER), program)


if __name__ == "__main__":
    mode, *command = sys.argv[1:]
    if mode == "no-mounts":
        forbid_mounts()
    else:
        assert mode == "ordinary-user"
        mapping = [f"--map-user={ORDINARY_ID}", f"--map-group={ORDINARY_ID}"]
        command = ["unshare", *mapping, *command]
    os.execvp(command[0], command)

"""Makes oms/runtime/system.py take its fallbacks, in this process or in a new one."""

import os
import posix
import signal
from pathlib import Path
from types import SimpleNamespace

from oms.runtime import system

SYSTEMS = ("complete", "old-libc", "macos")
REDUCED_PYTHON = Path(__file__).with_name("reduced_python")


def pretend(name, monkeypatch):
    """For one test in this process. reduced_python/sitecustomize.py is more thorough."""
    if name == "complete":
        return
    missing = ["pidfd_open", "memfd_create"]
    monkeypatch.delattr(signal, "pidfd_send_signal", raising=False)
    if name == "old-libc":
        monkeypatch.setattr(os, "posix_spawn", spawn_without_setsid)
    else:
        missing += ["fdatasync", "posix_fallocate", "sched_getaffinity", "sched_setaffinity"]
        monkeypatch.setattr(system, "has_proc", lambda: False)
        monkeypatch.setattr(system, "_libc", SimpleNamespace())
    for call in missing:
        monkeypatch.delattr(os, call, raising=False)


def spawn_without_setsid(*arguments, setsid, **options):
    if setsid:
        raise NotImplementedError
    return posix.posix_spawn(*arguments, **options)


def reduced_environment(name):
    """The environment for a process and its children."""
    return os.environ | {"PYTHONPATH": str(REDUCED_PYTHON), "QUORATE_PRETEND": name}

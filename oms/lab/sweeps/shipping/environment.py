"""Compares the environment variables that the calling program has set with those of a worker.

A long-lived worker does not see an assignment to `os.environ` in a notebook. The variables with
which a program was started are not compared, because hosts differ in those. Only hashes are sent,
since a variable can be a secret, and a worker's environment is never changed.
"""

import hashlib
import os
from collections.abc import Iterable, Mapping
from pathlib import Path


def hashes_of_assigned(names: Iterable[str]) -> dict[str, str]:
    """The hashes of those variables that this process has set, changed or deleted."""
    now, first = dict(os.environ), _first_environment()
    return {name: _hash(now.get(name)) for name in names if now.get(name) != first.get(name)}


def differing_variables(hashes: Mapping[str, str]) -> list[str]:
    return [name for name in sorted(hashes) if _hash(os.environ.get(name)) != hashes[name]]


def _first_environment() -> dict[str, str]:
    """Only Linux has this file. Elsewhere, every variable counts as set by the program."""
    try:
        entries = os.fsdecode(Path("/proc/self/environ").read_bytes()).split("\0")
    except OSError:
        return {}
    return {name: value for name, _, value in (one.partition("=") for one in entries)}


def _hash(value: str | None) -> str:
    return hashlib.sha256(ascii(value).encode()).hexdigest()

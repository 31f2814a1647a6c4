"""Turns a path that a user passes to the lab into a `Path`, with `~` as the home directory.

A shell expands `~` before a command starts, but nothing does that for the argument of a function.
"""

import os
from pathlib import Path


def user_path(path: str | os.PathLike[str]) -> Path:
    """A name such as `~draft.csv`, which is no user's home directory, stays as it is."""
    return Path(os.path.expanduser(path))  # noqa: PTH111 - Path.expanduser raises for such a name

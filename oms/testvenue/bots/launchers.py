"""Keeps a bot from being started by a daemon of the host, which is outside the isolation.

The bot cannot reach a daemon's socket unless the user shares it, or a directory above it. For that
case, and for a clear error, `launch.py` rejects a command that is a known launcher, and replaces
the launchers for the bot's scripts.
"""

import os
import re
import shlex
import shutil
from collections.abc import Mapping, Sequence
from pathlib import Path
from typing import Final

from oms.errors import InvalidArgument

NAMES: Final = (
    "tmux", "screen", "docker", "docker-compose", "podman", "pm2", "systemctl", "systemd-run",
    "supervisorctl",
)  # fmt: skip
NO_CONNECTION: Final = (
    "the command exited without connecting to the venue. If it has passed the program to a daemon,"
    " the program runs outside the isolation, so stop it."
)
_WRAPPERS: Final = frozenset(
    ("env", "sudo", "doas", "nohup", "setsid", "nice", "timeout", "stdbuf", "npx", "bunx")
)
_WRAPPER_ARGUMENT: Final = re.compile(r"-.*|\w+=.*|[\d.]+[smhd]?")
_SYSTEM_PATH: Final = "/usr/local/bin:/usr/bin:/bin"
_WHY: Final = "{} has a daemon start programs outside the isolation, with the host's network"
_DO: Final = "give the command that starts the program itself, as in `python bot.py`"


def check_command(command: Sequence[str]) -> None:
    """Raises: InvalidArgument if the command is a known launcher."""
    for word in command:
        name = Path(word).name
        if name in NAMES and _is_installed(word):
            raise InvalidArgument(
                what="the program was not started",
                why=_WHY.format(name),
                do=_DO,
                read="docs/bots.md, Network isolation",
            )
        if name not in _WRAPPERS and not _WRAPPER_ARGUMENT.fullmatch(word):
            return


def _is_installed(word: str) -> bool:
    """A path such as `./screen` can be the user's own program."""
    if os.sep not in word or "node_modules" in Path(word).parts:
        return True
    return os.path.realpath(word) in _executables(Path(word).name, os.environ)


def _executables(name: str, environment: Mapping[str, str]) -> set[str]:
    directories = (*os.get_exec_path(environment), *_SYSTEM_PATH.split(os.pathsep))
    found = (shutil.which(name, path=one) for one in directories if Path(one).is_absolute())
    return {os.path.realpath(path) for path in found if path}


def write_stand_ins(directory: Path, environment: Mapping[str, str]) -> dict[str, str]:
    """Write a failing script for each installed launcher. Return the scripts by the real paths."""
    directory.mkdir()
    mounts = {}
    for name in NAMES:
        for path in _executables(name, environment):
            message = shlex.quote(f"error: {_WHY.format(name)}; {_DO}")
            script = directory / name
            script.write_text(f"#!/bin/sh\necho {message} >&2\nexit 126\n", encoding="ascii")
            script.chmod(0o700)
            if Path(path).name.startswith(name):  # A link to snap or BusyBox serves other commands.
                mounts[path] = str(script)
    return mounts

"""Keeps a bot from being started by a daemon of the host, which is outside the isolation.

`launch.py` uses three measures, because none covers every case. It rejects a command that is a
known launcher, replaces the launchers for the bot's scripts, and hides the daemons' usual sockets.
This module only looks at paths, and connects to none of them.
"""

import contextlib
import os
import pwd
import re
import shlex
import shutil
from collections.abc import Iterator, Mapping, Sequence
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
_SOCKET_VARIABLES: Final = (
    "TMUX", "DOCKER_HOST", "CONTAINER_HOST", "DBUS_SESSION_BUS_ADDRESS", "DBUS_SYSTEM_BUS_ADDRESS",
)  # fmt: skip
_SOCKET_ADDRESS: Final = re.compile(r"(?:unix://|unix:path=)?(/[^,;]*)")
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


def hidden_paths(environment: Mapping[str, str]) -> list[str]:
    """List the daemons' existing sockets, and the directories that contain only their files."""
    found = set()
    for path in _candidates(environment):
        with contextlib.suppress(OSError):  # The bot cannot reach it either.
            if path.is_dir() or path.is_socket():
                found.add(os.path.realpath(path))
    return sorted(found, reverse=True)  # A socket is covered before its directory.


def _candidates(environment: Mapping[str, str]) -> Iterator[Path]:
    def paths(variable: str, *usual: str) -> list[Path]:
        return [Path(one) for one in (environment.get(variable), *usual) if one]

    user_id = os.getuid()
    try:
        user = pwd.getpwuid(user_id)
        user_name, home = user.pw_name, user.pw_dir
    except KeyError:  # A container can run under any ID.
        user_name, home = "", ""
    shared = "/tmp"  # noqa: S108 - tmux and screen use it, whatever TMPDIR is
    yield from (one / f"tmux-{user_id}" for one in paths("TMUX_TMPDIR", shared))
    for screens in "/run/screen", f"{shared}/screens", f"{shared}/uscreens":
        yield Path(screens, f"S-{user_name}")
    for directory in (*paths("SCREENDIR"), *paths("PM2_HOME")):  # These can have other files.
        with contextlib.suppress(OSError):
            yield from [one for one in directory.iterdir() if one.is_socket()]
    for parent in paths("HOME", home):
        for name in ".screen", ".pm2", ".docker/run", ".docker/desktop":
            yield parent / name
    for parent in paths("XDG_RUNTIME_DIR", f"/run/user/{user_id}", "/run", "/var/run"):
        for name in "docker.sock", "podman/podman.sock", "containerd/containerd.sock":
            yield parent / name
        for name in "systemd/private", "bus", "dbus/system_bus_socket", "supervisor.sock":
            yield parent / name
    for variable in _SOCKET_VARIABLES:
        match = _SOCKET_ADDRESS.match(environment.get(variable, ""))
        if match and not os.path.isdir(match[1]):  # noqa: PTH112 - it must not raise
            yield Path(match[1])

"""Prints the commands of a procedure on several hosts as a shell script.

Every other line of the standard output must be a comment, so that the output can be piped to `sh`.
Quorate never runs these commands itself.
"""

import os
import shlex
import sys
from collections.abc import Iterable
from pathlib import Path
from typing import Final

FOLDER: Final = "/var/lib/quorate"  # The data directory of each host, as in the manual.


def program() -> str:
    """Return the full path of `oms`, which is usually not on the search path of an ssh session."""
    called = Path(sys.argv[0])
    if called.name == "oms" and called.is_file():
        return str(called.absolute())
    return str(Path(sys.executable).with_name("oms"))


def oms(words: str) -> str:
    return f"{shlex.quote(program())} {words}"


def as_root(command: str) -> str:
    """Return the line with which the present user runs a command as root."""
    return command if os.geteuid() == 0 else f"sudo {command}"


def ssh(host: str, command: str) -> str:
    """Return the line that runs a command on a host. Without -n, ssh would consume the script."""
    words = shlex.quote(command) if "'" in command else command  # Two shells parse the command.
    return f"ssh -n {shlex.quote(f'root@{host}')} {words}"


def oms_on(host: str, words: str) -> str:
    return ssh(host, oms(f"{words} --data {FOLDER}"))


def comment(text: str) -> None:
    for line in text.splitlines():
        print(f"# {line}", flush=True)


def stop_at_errors() -> None:
    """Print `set -e`, except on a terminal, where pasting it would affect the operator's shell."""
    if not sys.stdout.isatty():
        print("set -e")


def print_commands(commands: Iterable[str]) -> None:
    comment(f"run these commands, which assume that each host's data directory is {FOLDER}:")
    stop_at_errors()
    for command in commands:
        print(f"  {command}")


def print_for_later(title: str, commands: Iterable[str]) -> None:
    """Print commands that must not run as a part of the script."""
    comment(title)
    for command in commands:
        comment(f"  {command}")

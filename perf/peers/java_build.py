"""Fetches a Java peer's libraries with Maven, and compiles the peer against them.

The comparisons with QuickFIX/J, Aeron Cluster and exchange-core use this module. All files go into
the caller's directory, and none into the clone.
"""

import shutil
import subprocess
import sys
from pathlib import Path
from typing import Final

from perf.builds_in_turn import NoFigure

_PROGRAMS: Final = ("mvn", "javac", "java")


def has_tools() -> bool:
    """Return whether Java and Maven are installed. Otherwise, report the benchmark as skipped."""
    if missing := [name for name in _PROGRAMS if not shutil.which(name)]:
        print(f"skipped: requires {', '.join(missing)} on the PATH", file=sys.stderr)
    return not missing


def build(folder: Path, *, pom: Path, sources: Path, library: str) -> str:
    """Compile the Java files of `sources` into `folder`, and return the library's version."""
    fetch = ["mvn", "-q", "-B", "-f", str(pom), "validate", "dependency:copy-dependencies"]
    for command in (
        [*fetch, f"-DoutputDirectory={folder}"],
        ["javac", "-cp", f"{folder}/*", "-d", str(folder), *map(str, sources.glob("*.java"))],
    ):
        done = subprocess.run(command, capture_output=True, text=True, check=False)
        if done.returncode:
            raise NoFigure(f"{command[0]} failed:\n{done.stdout}{done.stderr}")
    [jar] = folder.glob(f"{library}-*.jar")
    return jar.stem.rpartition("-")[2]


def java(built: Path, *words: str) -> list[str]:
    """Return a command line that runs a compiled peer. The JVM's options precede the class."""
    return ["java", "-cp", f"{built}/*:{built}", *words]

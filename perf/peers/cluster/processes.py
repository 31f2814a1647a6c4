"""Builds the Aeron Cluster of this directory, and runs it on 127.0.0.1 for perf/peers/aeron.py.

The cluster has three members and a TCP gateway, each in its own JVM. The archives are in the
temporary directory, like a venue's journals, and the drivers' buffers are in shared memory.
"""

import contextlib
import random
import select
import socket
import subprocess
from collections.abc import Iterator
from pathlib import Path
from tempfile import TemporaryDirectory
from typing import Final, Literal, NamedTuple

from oms.datadir.ports import free_ports
from perf.builds_in_turn import NoFigure
from perf.peers import java_build

_HERE: Final = Path(__file__).parent
_MEMBERS: Final = range(3)
_START_S: Final = 60
_JVM_OPTIONS: Final = (
    "--add-opens=java.base/jdk.internal.misc=ALL-UNNAMED",
    "--add-opens=java.base/java.util.zip=ALL-UNNAMED",
    "-XX:+UseSerialGC",  # The serial collector has no threads that compete for the cores.
    "-Xms256m",
    "-Xmx256m",
    "-Dagrona.disable.bounds.checks=true",
    "-Daeron.pre.touch.mapped.memory=true",
)

type Idle = Literal["sleep", "yield"]


class Cluster(NamedTuple):
    """The gateway's address, and the processes of the members and the gateway."""

    address: tuple[str, int]
    pids: list[int]


def build(folder: Path) -> str:
    """Compile the cluster into the directory, and return the version of Aeron."""
    return java_build.build(folder, pom=_HERE / "pom.xml", sources=_HERE, library="aeron-all")


@contextlib.contextmanager
def running(built: Path, *, idle: Idle, is_synced: bool) -> Iterator[Cluster]:
    """Start a cluster with an empty log. With syncs, a member confirms only what is on its disk."""
    with contextlib.ExitStack() as stack:
        folder = stack.enter_context(TemporaryDirectory())
        shared = (stack.enter_context(TemporaryDirectory(dir="/dev/shm")), _free_port_base(), idle)

        def start(*words: object) -> subprocess.Popen[bytes]:
            command = java_build.java(built, *_JVM_OPTIONS, *map(str, words))
            pipe = subprocess.PIPE
            return stack.enter_context(subprocess.Popen(command, stdin=pipe, stdout=pipe))

        members = [start("Member", number, *shared, folder, int(is_synced)) for number in _MEMBERS]
        _expect(members[0], "leading")
        [port] = free_ports(1)
        gateway = start("Gateway", port, *shared)
        _expect(gateway, "listening")
        yield Cluster(("127.0.0.1", port), [process.pid for process in (*members, gateway)])


def _expect(process: subprocess.Popen[bytes], word: str) -> None:
    assert process.stdout is not None, "the output is a pipe"
    is_readable = select.select([process.stdout], [], [], _START_S)[0]
    if not is_readable or process.stdout.readline().decode().strip() != word:
        raise NoFigure(f"the Aeron Cluster did not print {word!r} within {_START_S} s")


def _free_port_base() -> int:
    """Aeron's `ClusterConfig` gives a member the UDP ports from base + 100 * member + 1 to 5."""
    for base in random.sample(range(12_000, 30_000), 100):
        with contextlib.suppress(OSError), contextlib.ExitStack() as stack:
            for port in (base + 100 * member + at for member in _MEMBERS for at in range(1, 6)):
                stack.enter_context(socket.socket(type=socket.SOCK_DGRAM)).bind(("127.0.0.1", port))
            return base
    raise NoFigure("no free UDP ports were found for the Aeron Cluster")

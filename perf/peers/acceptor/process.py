"""Builds Acceptor.java, and runs it on a free port of 127.0.0.1 for perf/peers/quickfixj.py.

Maven fetches the version of QuickFIX/J that the tests use. The JVM and the engine keep their
defaults, which include the validation of each request against the dictionary of FIX 4.4.
"""

import contextlib
import subprocess
from collections.abc import Iterator, Sequence
from pathlib import Path
from tempfile import TemporaryDirectory
from typing import Final

from oms.check.chaos.fix_session import BEGIN_STRING, VENUE
from oms.datadir.ports import free_ports
from perf.builds_in_turn import OWN, NoFigure
from perf.peers import java_build

_POM: Final = OWN / "tests/fix_peers/quickfixj/pom.xml"


def build(folder: Path) -> str:
    """Compile the acceptor into the directory, and return the version of QuickFIX/J."""
    sources = Path(__file__).parent
    return java_build.build(folder, pom=_POM, sources=sources, library="quickfixj-core")


@contextlib.contextmanager
def running(built: Path, members: Sequence[str], *, is_synced: bool) -> Iterator[tuple[str, int]]:
    """Start an acceptor with an empty store, and yield its address.

    With syncs, each session has its own thread, so that the sessions' syncs overlap. Without them,
    one thread is faster.
    """
    [port] = free_ports(1)
    threads = "thread-per-session" if is_synced else "one-thread"
    with TemporaryDirectory() as folder:
        settings, errors = Path(folder, "acceptor.cfg"), Path(folder, "errors")
        settings.write_text(_settings(folder, port, members, is_synced=is_synced))
        command = java_build.java(built, "Acceptor", str(settings), threads)
        pipe = subprocess.PIPE
        with (
            errors.open("w") as stderr,
            subprocess.Popen(command, stdin=pipe, stdout=pipe, stderr=stderr) as process,
        ):
            assert process.stdout is not None, "it is a pipe"
            if process.stdout.readline() != b"listening\n":
                raise NoFigure(f"the acceptor did not start:\n{errors.read_text()}")
            yield "127.0.0.1", port


def _settings(store: str, port: int, members: Sequence[str], *, is_synced: bool) -> str:
    lines = [
        "[DEFAULT]",
        "ConnectionType=acceptor",
        "SocketAcceptAddress=127.0.0.1",
        f"SocketAcceptPort={port}",
        f"BeginString={BEGIN_STRING.decode()}",
        f"SenderCompID={VENUE.decode()}",
        "NonStopSession=Y",
        f"FileStorePath={store}",
        f"FileStoreSync={'Y' if is_synced else 'N'}",
    ]
    for member in members:
        lines += ["[SESSION]", f"TargetCompID={member}"]
    return "\n".join(lines) + "\n"

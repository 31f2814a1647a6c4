"""Lets the venue's HTTP gateway read the demo's audit, and kill a leader.

Called by `oms demo`. The interface is a Unix socket in the venue's own folder, which only its owner
may enter. One line of JSON each way.
"""

import asyncio
import contextlib
import time
from collections.abc import AsyncIterator
from pathlib import Path
from typing import Final

import msgspec

from oms.robots.demo import Demo
from oms.system import short_socket_path

SOCKET: Final = "demo.sock"  # in the folder of the processes' pid files
_KILL: Final = b"kill\n"
_KILLED: Final = b"killed\n"
LATELY_NS: Final = 250_000_000


class Audit(msgspec.Struct, frozen=True):
    """The audit's numbers, as in the live line."""

    acknowledged: str
    lost: str
    duplicated: str
    kills: str
    usual_ms: float  # a typical time from order to answer
    longest_ms: float  # among the latest answers; 0 without any
    said: str  # the result of the last kill, when it is known
    time_ms: float  # since 1970


def _audit(demo: Demo) -> Audit:
    line = demo.line()
    return Audit(
        acknowledged=str(line.orders),
        lost=str(line.lost),
        duplicated=str(line.duplicated),
        kills=str(line.kills),
        usual_ms=line.p50_us / 1000,
        longest_ms=demo.crowd.tally.longest_ms(time.perf_counter_ns() - LATELY_NS),
        said=line.last_kill,
        time_ms=time.time() * 1000,
    )


@contextlib.asynccontextmanager
async def remote(demo: Demo, folder: Path) -> AsyncIterator[None]:
    """Answer at the socket until the end of the block."""

    async def answer(reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        with contextlib.suppress(OSError):
            word = await reader.readline()
            if word == _KILL:
                demo.kill_leader()
            said = demo.killer.kills.last if word == _KILLED else _audit(demo)
            writer.write(msgspec.json.encode(said) + b"\n")
            await writer.drain()
            writer.close()

    path = folder / SOCKET
    with short_socket_path(path) as name:
        server = await asyncio.start_unix_server(answer, name)
        try:
            yield
        finally:
            server.close()
            path.unlink(missing_ok=True)

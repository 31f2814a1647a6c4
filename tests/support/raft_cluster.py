"""Logs on real sockets: what a test makes them with, and how it turns their loops."""

import contextlib
import select
import socket
import time
from collections.abc import Iterator
from pathlib import Path
from typing import NoReturn

from oms.venue.replication.raft_log import RaftLog

KEY = b"k" * 32
CLUSTER_ID = 0x0123_4567_89AB_CDEF


class Fatal(Exception):
    """What a process would have died of."""


def raise_fatal(event: str, reason: str) -> NoReturn:
    """Instead of aborting the test's process."""
    raise Fatal(f"{event}: {reason}")


def free_addresses(names: list[str]) -> dict[str, str]:
    """Loopback addresses where no process listens."""
    socks = {name: socket.socket() for name in names}
    for sock in socks.values():
        sock.bind(("127.0.0.1", 0))
    result = {name: f"127.0.0.1:{sock.getsockname()[1]}" for name, sock in socks.items()}
    for sock in socks.values():
        sock.close()
    return result


def poll(log: RaftLog, timeout_ms: float) -> None:
    """Hand a log what is ready, as a node's loop does."""
    poller = select.poll()
    for fd, want_read, want_write in log.fds():
        events = (select.POLLIN if want_read else 0) | (select.POLLOUT if want_write else 0)
        poller.register(fd, events)
    for fd, events in poller.poll(timeout_ms):
        readable, writable = bool(events & ~select.POLLOUT), bool(events & select.POLLOUT)
        log.on_ready(fd, readable=readable, writable=writable)


@contextlib.contextmanager
def linked_logs(folder: Path) -> Iterator[dict[str, RaftLog]]:
    """Three logs in this process, by address, each linked with both others."""
    addresses = free_addresses(["n1", "n2", "n3"])
    logs = {
        address: RaftLog(
            name, addresses, CLUSTER_ID, KEY, folder / name,
            on_commit=lambda *_: None, on_skip=lambda _: None, on_fatal=raise_fatal,
            segment_bytes=1 << 16,
        )
        for name, address in addresses.items()
    }  # fmt: skip
    end_s = time.monotonic() + 20
    while any(len(log._transport._links) < 2 for log in logs.values()):
        assert time.monotonic() < end_s
        for log in logs.values():
            poll(log, 1)
            log.tick()
    yield logs
    for log in logs.values():
        log.close()

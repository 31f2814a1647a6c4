"""A subscriber of the account feed that follows only docs/protocols/feed.md.

`run.py` starts its thread, and `read_checks.py` checks its updates. It must not use the Python
client, whose own choice of node would hide a node that is silently behind. It reads the key
directory for each connection, because some faults replace that directory.
"""

import contextlib
import itertools
import os
import threading
import time
from concurrent.futures import Future, ThreadPoolExecutor
from pathlib import Path
from typing import Final

import msgspec
import zmq

from oms.check.chaos.read_checks import FeedUpdate

FOLLOW_ACCOUNT: Final = 40
RESPONSE_S: Final = 7.0
CONNECT_MS: Final = 500
LOOK_MS: Final = 100
RETRY_S: Final = 0.1
PROCESSING_S: Final = 0.02  # This pause after each update leaves the CPU to the traders.


class _Node(msgspec.Struct):
    node_id: str
    router: str


class _FeedFile(msgspec.Struct):
    nodes: list[_Node]
    accounts: dict[str, int]


class _Update(msgspec.Struct):
    cursor: bytes
    event_seq: int
    is_end: bool
    leader_id: str | None


class PlainSubscriber:
    """`updates` are the responses that claimed to be current. `node_id` is "" between nodes."""

    def __init__(self, key: Path, account: str) -> None:
        self.updates: list[FeedUpdate] = []
        self.node_id = ""
        self._key = key
        self._account = account
        self._cursor: bytes | None = None
        self._stop = threading.Event()
        self._thread = ThreadPoolExecutor(max_workers=1, thread_name_prefix="subscriber")
        self._running: Future[None] | None = None

    def start(self) -> None:
        self._running = self._thread.submit(self._run)

    def stop(self) -> None:
        """End the thread, and raise the error that has ended it earlier, if there is one."""
        self._stop.set()
        self._thread.shutdown()
        if self._running is not None:
            self._running.result()

    def _run(self) -> None:
        with zmq.Context() as context:
            for connection in itertools.count():
                with context.socket(zmq.DEALER) as dealer, contextlib.suppress(zmq.Again):
                    dealer.linger = 0
                    if found := self._connect(dealer, connection):
                        self._follow(dealer, *found, connection=connection)
                self.node_id = ""
                if self._stop.wait(RETRY_S):
                    return

    def _connect(self, dealer: zmq.Socket[bytes], connection: int) -> tuple[str, int] | None:
        """Return the next node's name and the account's ID, or None without a complete key."""
        try:
            listed = msgspec.json.decode(self._read("feed.json"), type=_FeedFile)
            node = listed.nodes[connection % len(listed.nodes)]
            dealer.curve_serverkey = self._read(f"node-{node.node_id}.public")
            dealer.curve_publickey = self._read("login.public")
            dealer.curve_secretkey = self._read("login.secret")
        except FileNotFoundError, msgspec.DecodeError, zmq.ZMQError:
            return None
        dealer.routing_id = os.urandom(16).hex().encode()
        dealer.immediate, dealer.sndtimeo = 1, CONNECT_MS
        dealer.connect(f"tcp://{node.router}")
        return node.node_id, listed.accounts[self._account]

    def _read(self, name: str) -> bytes:
        return (self._key / name).read_bytes().strip()

    def _follow(
        self, dealer: zmq.Socket[bytes], node_id: str, account_id: int, *, connection: int
    ) -> None:
        """Return when the protocol's rules require another node. Raises: zmq.Again."""
        while not self._stop.is_set():
            request = msgspec.msgpack.encode([FOLLOW_ACCOUNT, account_id, self._cursor])
            dealer.send_multipart([os.urandom(8), request])
            if not self._wait_for_response(dealer):
                return
            _, code, body = dealer.recv_multipart()
            if code != b"1":
                return
            update = msgspec.msgpack.decode(body, type=_Update)
            self._cursor = update.cursor
            if update.leader_id in {None, node_id}:
                return
            self.node_id = node_id
            if update.is_end:
                now_s = time.monotonic()
                self.updates.append(FeedUpdate(connection, node_id, now_s, update.event_seq))
                self._stop.wait(PROCESSING_S)

    def _wait_for_response(self, dealer: zmq.Socket[bytes]) -> bool:
        deadline = time.monotonic() + RESPONSE_S
        while not dealer.poll(LOOK_MS):
            is_closed = not dealer.poll(0, zmq.POLLOUT)
            if is_closed or self._stop.is_set() or time.monotonic() > deadline:
                return False
        return True

"""A process with either the sending or the receiving end of every kind of ZeroMQ connection.

libzmq reports its bugs by aborting, so tests/integration/test_full_queues.py runs both ends as
processes. Each line on standard input is a command, which is confirmed when it is complete.
"""

import contextlib
import select
import sys
import time
from pathlib import Path

import zmq

from oms import bounds
from oms.wire.transport import keys, sockets

# The server, the client, and whether the server is the sender.
CONNECTIONS = {
    "events": (sockets.pub, sockets.subscriber, True),
    "feed": (sockets.feed, sockets.subscriber, True),
    "subscriptions": (sockets.feed, sockets.subscriber, False),
    "commands": (sockets.pull, sockets.push, False),
    "requests": (sockets.router, sockets.dealer, False),
    "responses": (sockets.router, sockets.dealer, True),
}
QUEUE = 1_024


class Ends:
    def __init__(self, folder, ports, *, is_sender):
        bounds.PUB_HWM = bounds.ENGINE_HWM = QUEUE
        self.context = sockets.context()
        self.zap = keys.ZapHandler(self.context, folder)
        self.sockets = {}
        self.requester = b"nobody"
        self.repeated = b""
        node, admin = keys.load(folder, "node-n1"), keys.load(folder, "admin")
        for port, (name, connection) in zip(ports, CONNECTIONS.items(), strict=True):
            serve, connect, server_sends = connection
            address = f"127.0.0.1:{port}"
            if server_sends == is_sender:
                socket = serve(self.context, address, node)
            else:
                socket = connect(self.context, address, pair=admin, server_public=node.public)
            if socket.type == zmq.SUB and not is_sender:
                socket.subscribe(b"")
            self.sockets[name] = socket

    def send(self, text):
        for name, socket in self.sockets.items():
            with contextlib.suppress(zmq.ZMQError):  # The queue is full, or there is no peer.
                if name == "subscriptions":
                    socket.poll(0)  # Only a read lets libzmq resume a queue that was full.
                    socket.subscribe(text[:20])
                elif name == "responses":
                    while socket.poll(0):
                        self.requester = socket.recv_multipart()[0]
                    socket.send_multipart([self.requester, text], sockets.NOW)
                else:
                    socket.send(text, sockets.NOW)

    def repeat(self, text):
        """Send this text on every connection until the next command."""
        self.repeated = text.encode()

    def flood(self, count, size):
        self.repeated = b""
        for number in range(int(count)):
            self.send(bytes(int(size)))
            if number % 32 == 0:
                time.sleep(0.002)

    def read(self, count):
        for socket in self.sockets.values():
            with contextlib.suppress(zmq.Again):
                for _ in range(int(count)):
                    socket.recv_multipart(sockets.NOW)

    def expect(self, text):
        """Read until this text has arrived on every connection."""
        waiting = set(self.sockets)
        deadline = time.monotonic() + 60
        while waiting:
            assert time.monotonic() < deadline, f"{text} did not arrive in {waiting}"
            self.zap.on_readable()
            with contextlib.suppress(zmq.Again):
                self.sockets["responses"].send(b"a ROUTER needs our identity", sockets.NOW)
            for name, socket in self.sockets.items():
                while socket.poll(0):
                    if socket.recv_multipart()[-1].endswith(text.encode()):
                        waiting.discard(name)
            time.sleep(0.02)


def main():
    side, folder, *ports = sys.argv[1:]
    ends = Ends(Path(folder), ports, is_sender=side == "sender")
    while True:
        ends.zap.on_readable()
        if ends.repeated:
            ends.send(ends.repeated)
        if select.select([sys.stdin], [], [], 0.05)[0]:
            words = sys.stdin.readline().split()
            if not words:
                return
            getattr(ends, words[0])(*words[1:])
            print("done", flush=True)


if __name__ == "__main__":
    main()

"""Requests with a feed key, which use only its directory and docs/protocols/feed.md."""

import json
import os
import time

import msgspec
import zmq

from oms.venue.node.serving.feed_watch import IS_STARTING

REPLAY_TOPIC, FOLLOW_TOPIC, FOLLOW_ACCOUNT = 5, 14, 40
WAIT_MS = 60_000


def ask(key, node_id, *request):
    """Return the code and the decoded body of a node's response, once the node has started."""
    nodes = json.loads((key / "feed.json").read_text())["nodes"]
    [address] = [node["router"] for node in nodes if node["node_id"] == node_id]
    with zmq.Context() as context, context.socket(zmq.DEALER) as socket:
        socket.curve_serverkey = (key / f"node-{node_id}.public").read_bytes().strip()
        socket.curve_publickey = (key / "login.public").read_bytes().strip()
        socket.curve_secretkey = (key / "login.secret").read_bytes().strip()
        socket.routing_id, socket.linger = os.urandom(16).hex().encode(), 0
        socket.rcvtimeo = WAIT_MS
        socket.connect(f"tcp://{address}")
        deadline = time.monotonic() + WAIT_MS / 1_000
        while True:
            socket.send_multipart([bytes(8), msgspec.msgpack.encode(request)])
            _, code, body = socket.recv_multipart()
            found = msgspec.msgpack.decode(body)
            if found != [IS_STARTING] or time.monotonic() > deadline:
                return code, found


def read_into(copy, key, node_id):
    """Apply the next response to an `AccountCopy`, and return the response."""
    code, update = ask(key, node_id, FOLLOW_ACCOUNT, copy.account_id, copy.cursor)
    assert code == b"1", update
    copy.apply(update)
    return update

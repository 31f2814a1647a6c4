"""Bids for 10 OAK by FIX, and recovers from faults by resends.

With the argument "impatient", it cancels the order after two seconds. With "careless", it ignores
the venue's sequence numbers. With "market", it sends a market order.
"""

import contextlib
import json
import os
import socket
import sys
import time
from pathlib import Path

from oms.wire import fix

IS_CAREFUL = sys.argv[1:] != ["careless"]
IS_IMPATIENT = sys.argv[1:] == ["impatient"]
PRICE = {40: 1} if sys.argv[1:] == ["market"] else {40: 2, 44: "99.90"}
STATE = Path("state.json")
state = {"in": 1, "out": 1, "position": 0, "ordered_at": 0, "is_open": False}
if STATE.exists():
    state = json.loads(STATE.read_text())


def save():
    for path, value in ((STATE, state), ("position.json", {"OAK": state["position"]})):
        Path("new").write_text(json.dumps(value))
        Path("new").replace(path)


def now():
    return time.strftime("%Y%m%d-%H:%M:%S", time.gmtime())


def send(link, msg_type, body, number=None):
    fields = {35: msg_type, 34: number or state["out"], 49: "BOT", 56: "QUORATE", 52: now()} | body
    state["out"] += number is None
    save()
    link.sendall(fix.encode(b"FIX.4.4", [(b"%d" % k, str(v).encode()) for k, v in fields.items()]))


def receive(link, message):
    number = int(message[b"34"])
    if message[b"35"] == b"2":
        send(link, "4", {43: "Y", 122: now(), 123: "Y", 36: state["out"]}, int(message[b"7"]))
    if IS_CAREFUL and number != state["in"]:
        if number > state["in"]:
            send(link, "2", {7: state["in"], 16: 0})
        return
    state["in"] = int(message.get(b"36", number + 1))
    if message[b"35"] == b"8":
        state["position"] += int(message.get(b"32", 0))
        state["is_open"] = message[b"151"] != b"0" and message[b"39"] != b"6"
    save()


def act(link):
    order = {55: "OAK", 54: 1, 60: now()}
    if not state["ordered_at"]:
        state["ordered_at"] = time.time()
        send(link, "D", order | {11: "bid", 38: 10} | PRICE)
    elif IS_IMPATIENT and state["is_open"] and time.time() > state["ordered_at"] + 2:
        state["is_open"] = False
        send(link, "F", order | {11: "cancel", 41: "bid"})
    else:
        send(link, "1", {112: "ping"})


def trade(link):
    send(link, "A", {98: 0, 108: 30, 554: os.environ["QUORATE_FIX_PASSWORD"]})
    framer = fix.Framer(10_000)
    while True:
        try:
            data = link.recv(10_000)
        except TimeoutError:
            act(link)
            continue
        if not data:
            return
        link.settimeout(0.2)
        for raw in framer.receive(data):
            receive(link, dict(fix.parse(raw)))


while True:
    with contextlib.suppress(OSError), socket.create_connection(("127.0.0.1", 9001)) as connection:
        trade(connection)
    time.sleep(0.2)

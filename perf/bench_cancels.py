"""Compares the HTTP gateway's CPU time for a cancel with that for an order, among many users.

    python perf/bench_cancels.py [--users 1000] [--rounds 3] [--build CHECKOUT]

Each user has an account, a token and a connection, and one request is in flight at a time. Groups
of users enter an order each and then cancel it by its ID, so both sides share the host's changes
of speed. The requests have the heads of `requests` and of Chromium. The exit code is 1 if a cancel
costs more than RATIO_MAX orders.
"""

import argparse
import socket
import statistics
import subprocess
import sys
import uuid
from contextlib import ExitStack
from http import HTTPStatus
from pathlib import Path
from typing import Final

import msgspec

sys.path.insert(0, str(Path(__file__).resolve().parent.parent))

from oms.check.chaos.http_requests import AnswerReader
from oms.local.venue import VenueError
from oms.wire.transport.process_start import raise_open_files
from perf import console_traffic
from perf.bench_fix import ANSWER_S
from perf.builds_in_turn import OWN, build_folder
from perf.crowd.venue import SYMBOL, crowd_venue
from perf.figures import Figures, progress, show
from perf.traders_venue import cpu_us

RATIO_MAX: Final = 1.35
GROUP: Final = 50


def _requests_head(
    method: str, target: str, *, host: str, token: str, body_bytes: int = 0
) -> bytes:
    content_type = "Content-Type: application/json\r\n" if body_bytes else ""
    return (
        f"{method} {target} HTTP/1.1\r\nHost: {host}\r\nUser-Agent: python-requests/2.32.5\r\n"
        "Accept-Encoding: gzip, deflate\r\nAccept: */*\r\nConnection: keep-alive\r\n"
        f"Authorization: Bearer {token}\r\nContent-Length: {body_bytes}\r\n{content_type}\r\n"
    ).encode()


HEADS: Final = {"requests": _requests_head, "chromium": console_traffic.request_head}


class Trader:
    """One user's connection."""

    def __init__(self, address: tuple[str, int], token: str, stack: ExitStack) -> None:
        self._socket = stack.enter_context(socket.create_connection(address, ANSWER_S))
        self._host, self._token = f"{address[0]}:{address[1]}", token
        self._responses = AnswerReader()
        self._order_id = ""

    def enter(self, client: str) -> None:
        order = {"symbol": SYMBOL, "side": "BUY", "order_qty": "100", "price": "99"}
        body = msgspec.json.encode(order | {"client_order_id": str(uuid.uuid4())})
        response = self._call(client, "POST", "/v1/orders", body)
        self._order_id = msgspec.json.decode(response)["order_id"]

    def cancel(self, client: str) -> None:
        self._call(client, "DELETE", f"/v1/orders/{self._order_id}", b"")

    def _call(self, client: str, method: str, target: str, body: bytes) -> bytes:
        head = HEADS[client](
            method, target, host=self._host, token=self._token, body_bytes=len(body)
        )
        self._socket.sendall(head + body)  # A second write would make the order more expensive.
        while data := self._socket.recv(1 << 16):
            for response in self._responses.receive(data):
                if response.status not in {HTTPStatus.OK, HTTPStatus.CREATED}:
                    raise ConnectionError(f"{method} {target} failed: {response}")
                return response.body
        raise ConnectionError("the gateway has closed the connection")


def measure(build: Path, users: int, rounds: int) -> Figures:
    progress("starting a venue")
    with crowd_venue(users, build=build) as venue, ExitStack() as stack:
        address, pid = venue.address("http"), venue.local.pids()["h1"] or 0
        traders = []
        for user in venue.traders:
            trader = Trader(address, user.token, stack)
            for client in HEADS:  # This is the warm-up.
                trader.enter(client)
                trader.cancel(client)
            traders.append(trader)
        groups = [traders[first : first + GROUP] for first in range(0, users, GROUP)] * rounds
        found = {client: _compare(groups, client, pid) for client in HEADS}
    return {**found, "is_good": all(one["ratio"] <= RATIO_MAX for one in found.values())}


def _compare(groups: list[list[Trader]], client: str, pid: int) -> dict[str, float]:
    progress(client)
    orders_us, cancels_us = list[float](), list[float]()
    for group in groups:
        for send, times_us in ((Trader.enter, orders_us), (Trader.cancel, cancels_us)):
            before_us = cpu_us(pid)
            for trader in group:
                send(trader, client)
            times_us.append((cpu_us(pid) - before_us) / len(group))
    ratios = [cancel / order for cancel, order in zip(cancels_us, orders_us, strict=True)]
    return {
        "order_us": round(statistics.median(orders_us)),
        "cancel_us": round(statistics.median(cancels_us)),
        "ratio": round(statistics.median(ratios), 2),
    }


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("--users", type=int, default=1_000)
    parser.add_argument("--rounds", type=int, default=3)
    parser.add_argument("--build", type=build_folder, default=OWN, help="a checkout with a .venv")
    parser.add_argument("--json", action="store_true")
    options = parser.parse_args()
    raise_open_files()
    try:
        figures = measure(options.build, options.users, options.rounds)
    except (VenueError, OSError, subprocess.CalledProcessError) as error:
        print(f"no figure: {error}", file=sys.stderr)
        return 1
    show(figures, as_json=options.json)
    return 0 if figures["is_good"] else 1


if __name__ == "__main__":
    sys.exit(main())

"""Finds free TCP ports below those of outgoing connections, and checks whether a port is in use."""

import random
import socket
import threading
from collections.abc import Collection, Mapping
from pathlib import Path
from queue import SimpleQueue
from typing import Final

LOWEST: Final = 10_240
_ANSWER_S: Final = 1.0
_TRIES: Final = 2_000


def free_ports(count: int, *, besides: Collection[int] = (), in_a_row: int = 1) -> list[int]:
    """Free ports besides these, the first one of each free row. Raises: OSError."""
    highest = min(_ephemeral_from(), 60_000) - 1
    if highest <= LOWEST:
        highest = 60_000
    chosen: list[int] = []
    taken = set(besides)
    draw = random.SystemRandom()
    for _ in range(_TRIES):
        port = draw.randint(LOWEST, highest - in_a_row + 1)
        row = range(port, port + in_a_row)
        if taken.isdisjoint(row) and all(map(is_free, row)):
            chosen.append(port)
            taken.update(row)
        if len(chosen) == count:
            return chosen
    raise OSError(f"cannot find {count} free ports between {LOWEST} and {highest} on 127.0.0.1")


def _ephemeral_from() -> int:
    try:
        text = Path("/proc/sys/net/ipv4/ip_local_port_range").read_text("ascii")
    except FileNotFoundError:
        return 32_768
    return int(text.split()[0])


def is_answered(address: tuple[str, int]) -> bool:
    try:
        with socket.create_connection(address, _ANSWER_S):
            return True
    except OSError:
        return False


def answered(places: Mapping[str, tuple[str, int]], enough: int) -> list[str]:
    """Names whose addresses accept connections; returns as soon as there are `enough`."""
    said: SimpleQueue[tuple[str, bool]] = SimpleQueue()

    def try_to_connect(name: str) -> None:
        said.put((name, is_answered(places[name])))

    for name in places:
        threading.Thread(target=try_to_connect, args=(name,), daemon=True).start()
    found: list[str] = []
    for _ in places:
        name, is_there = said.get()
        found += [name] if is_there else []
        if len(found) == enough:
            break
    return sorted(found)


def is_free(port: int) -> bool:
    return bind_error("127.0.0.1", port) is None


def bind_error(host: str, port: int) -> OSError | None:
    """The error of an attempt to listen there now; None: it works."""
    try:
        found = socket.getaddrinfo(host, port, type=socket.SOCK_STREAM, flags=socket.AI_PASSIVE)
        for family, kind, protocol, _, address in found:
            with socket.socket(family, kind, protocol) as probe:
                probe.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
                if family == socket.AF_INET6:
                    probe.setsockopt(socket.IPPROTO_IPV6, socket.IPV6_V6ONLY, 1)
                probe.bind(address)
    except OSError as error:
        return error
    return None

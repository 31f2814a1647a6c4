"""A compiled client that sends prepared OUCH and FIX requests, and times their responses.

The benchmarks of latency and of sustained rates use it, because a client in Python competes with
the venue for the cores. timed_client.c does the work. A session's responses arrive in the order of
its requests, so the client matches them by counting. A round that lacks a response gives no figure.
"""

import ctypes
import socket
import subprocess
from collections import Counter
from collections.abc import Sequence
from enum import IntEnum
from functools import cache
from pathlib import Path
from tempfile import TemporaryDirectory
from typing import Final, NamedTuple

import numpy as np
from numpy.typing import NDArray

from perf.builds_in_turn import NoFigure, Run
from perf.host_usage import HostUsage

Integers = NDArray[np.int64]

SILENCE_S: Final = 20.0
_COUNTERS: Final = ("accepted", "replaced", "canceled", "rejected", "executed_qty")
_INPUT_BYTES: Final = 1 << 16
_TIMED_OUT, _DISCONNECTED, _UNEXPECTED = 1, 2, 3


class Wire(IntEnum):
    """The protocol of a connection."""

    OUCH = 0
    FIX = 1


class Script(NamedTuple):
    """One connection's part in a round, which lasts until its responses and executions are in.

    A drop copy has responses but no requests.
    """

    socket: socket.socket
    wire: Wire
    requests: Sequence[bytes]
    response_count: int
    executed_qty: int = 0


class Schedule(NamedTuple):
    """The script `senders[n]` sends its next request `due_ns[n]` after the start of the round."""

    senders: Integers
    due_ns: Integers


class Outcome(NamedTuple):
    """One connection's times since the start of the round, and its number of responses by kind.

    With a schedule, `requested_ns` has the times at which the requests were due, however late the
    socket took them. A slow venue therefore cannot hide a wait by slowing the client.
    """

    requested_ns: Integers
    responded_ns: Integers
    counts: Counter[str]

    @property
    def waits_us(self) -> NDArray[np.float64]:
        return (self.responded_ns - self.requested_ns) / 1_000


class Played(NamedTuple):
    """The outcome of each script, the host's usage, and the round's start by `time.monotonic`."""

    outcomes: list[Outcome]
    host: Run
    began_s: float


def in_turn(count: int, *, scripts: int, rate: float) -> Schedule:
    """Return a schedule in which the scripts take turns, at equal intervals."""
    numbers = np.arange(count, dtype=np.int64)
    return Schedule(numbers % scripts, (numbers * 1e9 / rate).astype(np.int64))


def at_random(sizes: Sequence[int], *, seconds: float, seed: int) -> Schedule:
    """Return a schedule of independent arrivals, for scripts with these numbers of requests."""
    draw = np.random.default_rng(seed)
    senders = draw.permutation(np.repeat(np.arange(len(sizes), dtype=np.int64), sizes))
    return Schedule(senders, np.sort(draw.integers(round(seconds * 1e9), size=len(senders))))


def play(
    scripts: Sequence[Script],
    pace: Schedule | int,
    *,
    counts_only_new: bool = False,
    silence_s: float = SILENCE_S,
) -> Played:
    """Send the requests by a schedule, or keep a number of them in flight on each connection.

    With `counts_only_new`, the responses to cancels and replaces are neither awaited nor timed.

    Raises:
        NoFigure: A response is missing or unexpected, or a connection was closed.
    """
    no_schedule = Schedule(np.empty(0, np.int64), np.empty(0, np.int64))
    schedule, window = (pace, 0) if isinstance(pace, Schedule) else (no_schedule, pace)
    senders, due_ns = (np.ascontiguousarray(column, np.int64) for column in schedule)
    sizes = [len(script.requests) for script in scripts]
    if not window and np.bincount(senders, minlength=len(scripts)).tolist() != sizes:
        raise ValueError("the schedule must have one time for each request")
    connections = (_Connection * len(scripts))()
    buffers = [_prepare(*pair) for pair in zip(connections, scripts, strict=True)]
    round_ = _Round(
        connections=ctypes.addressof(connections),
        connection_count=len(scripts),
        senders=senders.ctypes.data,
        due_ns=due_ns.ctypes.data,
        schedule_count=len(senders),
        window=window,
        silence_ns=round(silence_s * 1e9),
        counts_only_new=counts_only_new,
    )
    library = _library()
    usage = HostUsage()
    result = library.play(ctypes.byref(round_))
    host = usage.figures()
    if result:
        raise NoFigure(_describe_failure(result, connections, round_.failed))
    outcomes = []
    for connection, own in zip(connections, buffers, strict=True):
        counts = Counter(dict(zip(_COUNTERS, connection.counters, strict=True)))
        outcomes.append(Outcome(own.requested_ns, own.responded_ns, counts))
    return Played(outcomes, host, round_.began_ns / 1e9)


class _Connection(ctypes.Structure):
    _fields_ = (
        ("fd", ctypes.c_int64),
        ("protocol", ctypes.c_int64),
        ("requests", ctypes.c_char_p),
        ("offsets", ctypes.c_void_p),
        ("request_count", ctypes.c_int64),
        ("response_count", ctypes.c_int64),
        ("executed_qty", ctypes.c_int64),
        ("requested_ns", ctypes.c_void_p),
        ("responded_ns", ctypes.c_void_p),
        ("released", ctypes.c_int64),
        ("written_bytes", ctypes.c_int64),
        ("responses", ctypes.c_int64),
        ("is_blocked", ctypes.c_int64),
        ("is_complete", ctypes.c_int64),
        ("counters", ctypes.c_int64 * len(_COUNTERS)),
        ("input_bytes", ctypes.c_int64),
        ("input", ctypes.c_ubyte * _INPUT_BYTES),
    )


class _Round(ctypes.Structure):
    _fields_ = (
        ("connections", ctypes.c_void_p),
        ("connection_count", ctypes.c_int64),
        ("senders", ctypes.c_void_p),
        ("due_ns", ctypes.c_void_p),
        ("schedule_count", ctypes.c_int64),
        ("window", ctypes.c_int64),
        ("silence_ns", ctypes.c_int64),
        ("counts_only_new", ctypes.c_int64),
        ("failed", ctypes.c_int64),
        ("poller", ctypes.c_int64),
        ("began_ns", ctypes.c_int64),
    )


class _Buffers(NamedTuple):
    """The memory to which a connection points. It must outlive the round."""

    requests: bytes
    offsets: Integers
    requested_ns: Integers
    responded_ns: Integers


def _prepare(connection: _Connection, script: Script) -> _Buffers:
    buffers = _Buffers(
        requests=b"".join(script.requests),
        offsets=np.cumsum([0, *map(len, script.requests)], dtype=np.int64),
        # `full` touches every page now, so that the round has no page faults.
        requested_ns=np.full(len(script.requests), 0, np.int64),
        responded_ns=np.full(script.response_count, 0, np.int64),
    )
    connection.fd = script.socket.fileno()
    connection.protocol = script.wire
    connection.requests = buffers.requests
    connection.offsets = buffers.offsets.ctypes.data
    connection.request_count = len(script.requests)
    connection.response_count = script.response_count
    connection.executed_qty = script.executed_qty
    connection.requested_ns = buffers.requested_ns.ctypes.data
    connection.responded_ns = buffers.responded_ns.ctypes.data
    return buffers


def _describe_failure(result: int, connections: ctypes.Array[_Connection], failed: int) -> str:
    if result == _TIMED_OUT:
        responses = sum(one.response_count - one.responses for one in connections)
        shares = sum(max(0, one.executed_qty - one.counters[-1]) for one in connections)
        return f"{responses} responses and the executions of {shares} shares did not arrive"
    if result == _DISCONNECTED:
        return f"the server closed connection {failed}"
    if result == _UNEXPECTED:
        text = bytes(connections[failed].input[: min(300, connections[failed].input_bytes)])
        return f"connection {failed} received an unexpected message: {text!r}"
    return "a signal interrupted the round"


@cache
def _library() -> ctypes.CDLL:
    with TemporaryDirectory() as folder:
        library, source = f"{folder}/timed_client.so", Path(__file__).with_suffix(".c")
        flags = ["-std=gnu23", "-O2", "-shared", "-fPIC"]
        subprocess.run(["cc", *flags, "-o", library, source], check=True)
        return ctypes.CDLL(library)

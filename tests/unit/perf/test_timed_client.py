"""The compiled client against scripted servers. The messages follow OUCH 5.0 and FIX 4.4."""

import ctypes
import socket
from concurrent.futures import ThreadPoolExecutor

import numpy as np
import pytest

from perf import timed_client
from perf.builds_in_turn import NoFigure
from perf.flows.plan import Action
from perf.flows.timed_rounds import lasting
from perf.timed_client import Schedule, Script, Wire

REQUEST = b"request."
PR_GET_TIMERSLACK = 30


def ouch(kind, body=b""):
    message = b"S" + kind + bytes(12) + body  # A timestamp and a UserRefNum precede the body.
    return len(message).to_bytes(2) + message


def fix(fields):
    return f"8=FIX.4.4|9=0|{fields}|10=000|".replace("|", "\x01").encode()


HEARTBEATS = {Wire.OUCH: b"\0\1H", Wire.FIX: fix("35=0")}
ACCEPTED = {Wire.OUCH: ouch(b"A"), Wire.FIX: fix("35=8|150=0|132=7|58=150=8")}
OTHERS = {
    Wire.OUCH: [ouch(b"U"), ouch(b"C"), ouch(b"J"), ouch(b"E", (70_000).to_bytes(4) + bytes(9))],
    Wire.FIX: [fix(f"35=8|150={kind}") for kind in ("5", "4", "8", "F|32=70000")],
}


@pytest.fixture
def ends():
    client, server = socket.socketpair()
    server.settimeout(60)
    with client, server:
        yield client, server


def play(ends, serve, wire, count, pace, *, request=REQUEST, executed_qty=0, **options):
    script = Script(ends[0], wire, [request] * count, count, executed_qty)
    with ThreadPoolExecutor(1) as pool:
        serving = pool.submit(serve, ends[1])
        [outcome] = timed_client.play([script], pace, **options).outcomes
        serving.result()
    return outcome


def read(server, size):
    while size:
        size -= len(server.recv(size))


@pytest.mark.parametrize("wire", Wire)
@pytest.mark.parametrize("piece", [1, 7, 1_000])
def test_responses_are_counted_however_they_are_split(ends, wire, piece):
    data = b"".join([HEARTBEATS[wire], ACCEPTED[wire], *OTHERS[wire]])

    def serve(server):
        read(server, 4 * len(REQUEST))
        for start in range(0, len(data), piece):
            server.sendall(data[start : start + piece])

    outcome = play(ends, serve, wire, 4, 4, executed_qty=70_000)
    kinds = dict.fromkeys(("accepted", "replaced", "canceled", "rejected"), 1)
    assert outcome.counts == kinds | {"executed_qty": 70_000}


def test_a_wait_counts_from_its_scheduled_time_although_the_socket_was_full(ends):
    """The server responds only after it has read everything, which is more than a socket holds."""
    request, schedule = bytes(100_000), timed_client.in_turn(50, scripts=1, rate=10_000)

    def serve(server):
        read(server, 50 * len(request))
        server.sendall(50 * ACCEPTED[Wire.OUCH])

    outcome = play(ends, serve, Wire.OUCH, 50, schedule, request=request)
    assert outcome.requested_ns.tolist() == [100_000 * number for number in range(50)]
    assert outcome.responded_ns.min() >= 4_900_000
    assert outcome.waits_us[0] == outcome.responded_ns[0] / 1_000


def test_a_window_limits_the_requests_in_flight(ends):
    def serve(server):
        read(server, 3 * len(REQUEST))
        for left in range(10, 0, -1):
            server.sendall(ACCEPTED[Wire.FIX])
            read(server, len(REQUEST) if left > 3 else 0)

    outcome = play(ends, serve, Wire.FIX, 10, 3)
    assert (outcome.requested_ns[3:] >= outcome.responded_ns[:-3]).all()


@pytest.mark.parametrize(
    ("wire", "data", "message"),
    [
        (Wire.OUCH, b"", "1 responses and the executions of 0 shares did not arrive"),
        (Wire.OUCH, 2 * ACCEPTED[Wire.OUCH], "unexpected message"),
        (Wire.FIX, fix("35=3|58=why"), "unexpected message.*58=why"),
        (Wire.FIX, fix("35=9"), "unexpected message"),
        (Wire.FIX, None, "closed connection 0"),
    ],
)
def test_a_failed_round_gives_no_figure(ends, wire, data, message):
    def serve(server):
        read(server, len(REQUEST))
        server.close() if data is None else server.sendall(data)

    with pytest.raises(NoFigure, match=message):
        play(ends, serve, wire, 1, 1, silence_s=0.05 if data == b"" else 60)


def test_a_round_at_saturation_grows_until_it_is_long_enough():
    """The server accepts 1,000 orders a second, and then needs 0.2 s to catch up."""

    def saturate(plans):
        orders = sum(request.action is Action.NEW for plan in plans for request in plan)
        seconds = orders / 1_000 + 0.2
        return {"seconds": seconds, "burst_per_s": 1_000, "sustained_per_s": orders / seconds}

    assert lasting(4, saturate)[1]["sustained_per_s"] >= 950


def test_a_schedule_must_fit_the_requests(ends):
    schedule = Schedule(np.zeros(3, np.int64), np.zeros(3, np.int64))
    with pytest.raises(ValueError, match="one time for each request"):
        timed_client.play([Script(ends[0], Wire.OUCH, [REQUEST], 1)], schedule)


def test_a_venue_that_starts_later_inherits_the_usual_timer_slack():
    before = ctypes.CDLL(None).prctl(PR_GET_TIMERSLACK)
    timed_client.play([], 1)
    assert ctypes.CDLL(None).prctl(PR_GET_TIMERSLACK) == before > 1


def test_a_random_schedule_has_the_wanted_rate_and_senders():
    senders, due_ns = timed_client.at_random([3_000, 1_000], seconds=2, seed=1)
    assert np.bincount(senders).tolist() == [3_000, 1_000]
    gaps_us = np.diff(due_ns) / 1_000
    assert gaps_us.min() >= 0
    assert (gaps_us.mean(), gaps_us.std()) == pytest.approx((500, 500), rel=0.1)  # Exponential.

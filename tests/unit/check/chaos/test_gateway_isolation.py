"""The verdict of `isolate-gateways` on a client that is still reading an isolated gateway."""

import asyncio
import itertools
from types import SimpleNamespace

import pytest

from oms.check.chaos import gateway_isolation
from oms.local.venue import VenueError

ISOLATED, OTHER = "127.0.0.1:1", "127.0.0.1:2"


def wait_for(monkeypatch, *, backlog, does_move):
    """A client reads one of `backlog` events each second. Another one reads a healthy gateway."""
    slow = SimpleNamespace(served_by=ISOLATED, stream_seq=0)
    healthy = SimpleNamespace(served_by=OTHER, stream_seq=0)
    seconds = itertools.count()

    def monotonic():
        now = next(seconds)
        assert now < min(backlog, 120) + 40, "the fault never ends"
        slow.stream_seq, healthy.stream_seq = min(now, backlog), now
        if does_move and now > backlog:
            slow.served_by = OTHER
        return now

    monkeypatch.setattr(gateway_isolation, "time", SimpleNamespace(monotonic=monotonic))
    monkeypatch.setattr(gateway_isolation, "LOOK_S", 0)
    links = SimpleNamespace(door_of={"r1": SimpleNamespace(address=ISOLATED)})
    control = SimpleNamespace(
        arena=SimpleNamespace(links=links),
        crowd=SimpleNamespace(robots=[], others={"grpc": [slow, healthy]}),
    )
    return asyncio.run(gateway_isolation._wait_until_left(control, {"grpc": "r1"}))


def test_a_client_may_first_read_the_events_from_before_the_fault(monkeypatch):
    assert wait_for(monkeypatch, backlog=50, does_move=True) > 50


@pytest.mark.parametrize("backlog", [0, 50, 10**6])
def test_a_client_that_stays_fails_the_run(monkeypatch, backlog):
    with pytest.raises(VenueError) as raised:
        wait_for(monkeypatch, backlog=backlog, does_move=False)
    assert raised.value.why == "r1 still has a client"

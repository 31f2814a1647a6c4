"""Tokens are judged by the log's time: gateways whose clocks differ agree about them."""

from types import SimpleNamespace

from oms.gateways.api.requests import Requests

S_NS = 1_000_000_000


def test_the_logs_time_goes_on_between_what_is_heard() -> None:
    """No clock of the gateway's machine counts but as a measure of what has passed."""
    clock = SimpleNamespace(now_ns=7, wall_ns=None)
    clock.monotonic_ns = lambda: clock.now_ns
    events = SimpleNamespace(log_time_ns=1_000 * S_NS)
    gateway = SimpleNamespace(_link=SimpleNamespace(events=events), _clock=clock, _heard=(0, 0))
    assert Requests.log_ns(gateway) == 1_000 * S_NS
    clock.now_ns += 3 * S_NS
    assert Requests.log_ns(gateway) == 1_003 * S_NS
    events.log_time_ns = 1_002 * S_NS
    assert Requests.log_ns(gateway) == 1_002 * S_NS

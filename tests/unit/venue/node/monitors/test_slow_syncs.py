"""A slow sync is logged with its duration, at a limited rate."""

from unittest.mock import Mock

import pytest

from oms.venue.node.monitors.slow_syncs import SlowSyncs


def logged(election_timeout_ms, syncs_ms):
    """Play one sync in each second, and return the logged durations."""
    pending, log = [], Mock()

    def take_longest_ns():
        longest_ms = max(pending)
        pending.clear()
        return longest_ms * 10**6

    watch = SlowSyncs(take_longest_ns, election_timeout_ms, log)
    for second, took_ms in enumerate(syncs_ms):
        pending.append(took_ms)
        watch.check(second * 10**9)
    return [call.kwargs["took_ms"] for call in log.warning.call_args_list]


@pytest.mark.parametrize(("timeout_ms", "limit_ms"), [(300, 150), (10_000, 1_000)])
def test_the_limit_is_half_the_election_timeout_and_at_most_a_second(timeout_ms, limit_ms):
    assert logged(timeout_ms, [limit_ms, limit_ms + 1]) == [limit_ms + 1]


def test_the_longest_stall_is_logged_after_the_pause():
    assert logged(300, [200, 300, 5_000, 400] + [1] * 30) == [200, 5_000]

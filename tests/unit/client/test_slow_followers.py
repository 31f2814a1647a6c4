"""A feed reader leaves a much slower follower (client-feeds.md, Choice of node)."""

import pytest

from oms.client.node_choice import PREFERRED, USABLE, NodeChoice
from oms.messages.link import Status

FOLLOWER = Status("n2", "follower", 1, "n1", False, 0, 0, 0, "", 0, 0, "disk", 0, 0, 0)


def ranks_of_first(times_ms, other_ms=1, *, is_unread=False, data_bytes=0):
    """Return the first follower's rank after each round, in which it has the given time."""
    choice, ranks = NodeChoice(2, prefers_leader=False), []
    for now, own_ms in enumerate(times_ms):
        for number in choice.due(now):
            choice.asked(number, now)
        choice.note_data(0, data_bytes)
        choice.take(1, FOLLOWER, now + other_ms / 1e3)
        choice.take(0, FOLLOWER, now + own_ms / 1e3, own_ms / 1e3 if is_unread else 0.0)
        ranks.append(choice.rank(0, now + 0.9, is_replay=False))
        assert choice.rank(1, now + 0.9, is_replay=False) == PREFERRED
    return ranks


def test_four_slow_responses_of_seven_demote_a_follower_until_it_recovers():
    ranks = ranks_of_first([1] * 7 + [22, 1, 22, 1, 22, 22] + [1] * 2)
    assert ranks == [PREFERRED] * 12 + [USABLE] * 2 + [PREFERRED]


def test_a_slow_follower_is_left_although_its_topic_is_busy():
    """A full response of 128 messages arrives before each status."""
    assert ranks_of_first([200] * 5, data_bytes=40_000)[-1] == USABLE


@pytest.mark.parametrize(
    ("times_ms", "options"),
    [
        ([20] * 20, {}),
        ([390] * 20, {"other_ms": 100}),
        ([800, 800, 800, 1, 1, 1, 1] * 3, {}),
        ([500] * 20, {"is_unread": True}),
        ([500] * 20, {"data_bytes": 125_000}),
    ],
    ids=["near", "both slow", "outliers", "paused program", "large responses"],
)
def test_a_healthy_follower_keeps_its_rank(times_ms, options):
    assert set(ranks_of_first(times_ms, **options)) == {PREFERRED}

"""A link that stays open but carries nothing is reported and replaced, also between followers."""

from tests.simulation.world import SECOND


def run_for(cluster, seconds):
    end_ns = cluster.world.now_ns + seconds * SECOND
    cluster.until(lambda: cluster.world.now_ns >= end_ns, seconds + 1)


def test_a_silent_link_between_followers_is_reported_and_replaced(cluster):
    one, other = cluster.begun().follower_names()
    link = cluster.logs[one]._transport._links[other]
    run_for(cluster, 7)
    assert cluster.logs[one]._transport._links[other] is link
    assert [log.status().unreachable for log in cluster.logs.values()] == [()] * 3

    link.unsent_bytes, link.put = 1, lambda _data: None  # It swallows whatever is sent.
    cluster.until(lambda: cluster.logs[other].status().unreachable == (one,), 3.5)
    cluster.until(lambda: cluster.logs[one]._transport._links.get(other, link) is not link, 4)
    cluster.until(lambda: cluster.logs[other].status().unreachable == (), 1)

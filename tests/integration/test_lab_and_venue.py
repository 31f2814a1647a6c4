"""A market in memory and a venue of real processes: one program hears the same from both."""

import contextlib

import msgspec
import pytest

from oms.client import FeedReader
from tests.support import lab_program
from tests.support.seeds import seed_of_this_run
from tests.support.shared_venue import lab_of

pytestmark = [pytest.mark.integration, pytest.mark.timeout(240)]

TURNS = 400


def market_data(feed, count=0):
    """All there is of it, and so many at least; times and the numbers of nodes are their own."""
    found = []
    while (message := feed.next(timeout=20 if len(found) < count else 0.5)) is not None:
        found.append(msgspec.structs.replace(message, timestamp_ns=0, event_seq=0))
    return found


def test_a_random_program_hears_the_same_from_both(venue, config, venue_client, tmp_path):
    """Every event of every client, every order's end, and all market data. The venue's log opens in
    the lab with the venue's digest, before and after.
    """
    seed = int(seed_of_this_run())
    print("seed", seed)
    market = lab_of(venue, tmp_path)
    topics = [f"md.{one.symbol}|" for one in config.instruments[:2]]
    feeds = [market.feed(topic) for topic in topics]
    with contextlib.ExitStack() as readers:
        reals = [
            readers.enter_context(FeedReader(venue.nodes, venue.keys, topic)) for topic in topics
        ]
        lab = lab_program.play(market.client, config, seed, TURNS)
        real = lab_program.play(lambda user: venue_client(user, from_seq=1), config, seed, TURNS)
        assert lab == real
        for feed, reader in zip(feeds, reals, strict=True):
            expected = market_data(feed)
            assert market_data(reader, len(expected)) == expected
            assert expected
    digests = {status.digest for status in venue.wait_equal(timeout_s=60)}
    assert digests == {lab_of(venue, tmp_path).digest()}

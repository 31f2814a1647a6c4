"""Subscribers of one topic share its frames, and each gets what a replay would return."""

from random import Random

from oms.venue.node.serving import queries, recent_frames
from oms.venue.node.serving.recent_frames import RecentFrames
from tests.support.seeds import seed_of_this_run
from tests.unit.venue.node.test_trading_days import Venue

TOPIC = "md.OAK|"


def test_every_read_equals_a_replay(one, monkeypatch):
    print(f"QUORATE_SEED={seed_of_this_run()}")
    monkeypatch.setattr(recent_frames, "FRAMES_MAX", 6)
    draw, venue, recent = Random(seed_of_this_run()), Venue(one), RecentFrames(one.queries)
    for step in range(300):
        if step in {250, 270, 280}:
            venue.roll(20261100 + step // 10)
        venue.trade(draw.choice((0, 0, 0, 1, 2)))
        one.index.catch_up()
        first = max(1, one.symbols.last_number(instrument_id=1) - draw.randint(-2, 8))
        count = draw.randint(1, 8)
        assert recent.read(TOPIC, first, count) == one.queries.replay_topic(TOPIC, first, count)


def test_subscribers_at_different_positions_build_no_frame_again(one, monkeypatch):
    venue, recent = Venue(one), RecentFrames(one.queries)
    venue.trade(10)
    one.index.catch_up()
    whole = recent.read(TOPIC, 1, 100).frames
    monkeypatch.delattr(queries, "to_frames")
    for first in range(1, 11):
        assert recent.read(TOPIC, first, 100).frames == whole[first - 1 :]

"""Short lives of a venue on several hosts: one with every kind of step, and one with expiry."""

import contextlib

import pytest

from tests.hosts.loopback_site import until
from tests.life.comparison import compare
from tests.life.living import live, small_segments
from tests.life.steps import Life
from tests.support.seeds import seed_of_this_run

pytestmark = [pytest.mark.integration, pytest.mark.timeout(900)]


def test_a_venue_agrees_with_its_clients_throughout_its_life(tmp_path):
    record = live(tmp_path, int(seed_of_this_run()), days=6)
    assert record.trades


def test_rebuilt_reports_lack_only_the_expired_days(tmp_path):
    """The only remaining day is the one in whose middle the copied node has joined."""
    life = Life(tmp_path, seed=1, archive_days=1)
    with contextlib.closing(life.site), small_segments():
        life.begin()
        for step in (life.trade, life.end_day, life.trade, life.end_day, life.trade):
            step()
        for step in (life.replace_node, life.trade, life.end_day):
            step()
        new = life.site.nodes[-1]
        archive = life.site.directory(new) / new / "archive"
        remaining = life.record.days[2].replace("-", "")
        until(lambda: [day.name for day in archive.iterdir()] == [remaining], "the expiry")
        life.back_up(node=new)
        life.restore()
        compare(life)
    assert life.named_missing == set(life.record.days[:2])

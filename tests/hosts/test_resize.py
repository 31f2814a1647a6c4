"""A venue on several hosts grows and shrinks, and its clients' record stays true."""

import contextlib

import pytest

from tests.hosts.resizing import resize_site
from tests.life.comparison import compare
from tests.life.living import small_segments
from tests.life.steps import Life

# In CI, the life with every kind of step resizes a venue on several hosts.
pytestmark = [pytest.mark.integration, pytest.mark.slow, pytest.mark.timeout(900)]


def test_every_procedure_works_after_a_resize(tmp_path):
    life = Life(tmp_path, seed=1, node_count=1)
    site, names = life.site, iter(["na", "nb", "nc", "nd"])

    def resize_to(count):
        resize_site(site, count, names)
        life.trade()
        compare(life)

    with contextlib.closing(site), small_segments():
        life.begin()
        for step in (life.trade, life.end_day, life.trade, life.expire_archives, life.back_up):
            step()
        resize_to(3)
        life.replace_node()
        resize_to(5)
        life.back_up(node="nd")
        resize_to(1)
        assert site.nodes == ["nd"]
        for step in (life.change_keys, life.end_day, life.back_up, life.restore, life.trade):
            step()
        compare(life)
        site.operate("report", "check", "--partial")  # The first day has expired.

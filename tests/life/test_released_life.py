"""The data directories and a backup of release 0.34.3 open with all of their trading days."""

import contextlib

import pytest

from tests.life.comparison import compare
from tests.life.steps import Life
from tests.support import released

pytestmark = [pytest.mark.integration, pytest.mark.timeout(1_800)]


def test_the_directories_and_a_backup_of_release_0_34_3_have_every_day(tmp_path):
    tree, life = released.tree_of("0.34.3"), Life(tmp_path, seed=1)
    site = life.site

    def old_oms(*words):
        return released.oms(tree, tmp_path, *map(str, words))

    with contextlib.closing(site):
        site.install(tree)
        life.begin(old_oms)
        for step in (life.trade, life.end_day, life.split, life.trade, life.end_day, life.trade):
            step()
        life.back_up(old_oms)
        site.stop(*site.hosts)

        site.install(released.ROOT)
        site.on_host("h1", "gateway", "format", "h1")
        site.start(*site.hosts)
        site.wait_until_healthy()
        for step in (life.trade, life.restore, life.trade):
            step()
            compare(life)
    assert not life.named_missing

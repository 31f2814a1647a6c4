"""A node that begins from a snapshot fetches the history that it has skipped."""

import shutil
from contextlib import closing

import pytest

from oms.cli.log import entries
from oms.local.replacement import Replacement
from oms.local.venue import LocalVenue
from oms.venue.node.events.event_file import AllEvents
from oms.venue.node.recovery.snapshot_shelf import NodeFolder
from tests.integration.test_day_roll import Rolled, status, venue, wait
from tests.support.backups import entries_of
from tests.support.node_rig import TIMEOUT_S

__all__ = ["venue"]
pytestmark = [pytest.mark.integration, pytest.mark.timeout(240)]


def history_of(venue, name):
    node = NodeFolder(
        venue.folder.path / name, name, int(venue.folder.venue.cluster_id, 16), "core"
    )
    with closing(AllEvents(node.events)) as events:
        log = [(one.log_index, one.term, one.batch) for one in entries_of(node)]
        return log, events.read(1, events.event_seq)


def wait_fetched(venue, name):
    def is_done():
        now = status(venue, name)
        return now and now.events_base and not (now.is_fetching_archive or now.is_joining)

    wait(is_done, f"{name} fetches the archive")
    venue.wait_equal(TIMEOUT_S)


def test_an_absence_and_the_replacement_of_every_node_lose_no_history(venue):
    rolled, data = Rolled(venue), venue.folder.path
    log, events = history_of(venue, rolled.others[0])
    assert log[0][0] == 1
    venue.start(TIMEOUT_S)
    wait_fetched(venue, rolled.away)
    venue.stop()
    assert history_of(venue, rolled.away)[0][: len(log)] == log
    for old, new in zip([*rolled.others, rolled.away], ["n4", "n5", "n6"], strict=True):
        Replacement(data, old, new).run({})
        shutil.rmtree(data / "set-aside")
        with closing(LocalVenue.open(data)) as replaced:
            try:
                replaced.start(TIMEOUT_S)
                wait_fetched(replaced, new)
            finally:
                replaced.stop()
        new_log, new_events = history_of(venue, new)
        assert new_log[: len(log)] == log
        assert new_events.startswith(events)
        assert any((data / new).glob("archive/*/entries-*"))
        assert any((data / new).glob("archive/*/*.snapshot"))
    entries.verify(data)

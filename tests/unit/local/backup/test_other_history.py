"""A continuous backup stores nothing of a second history that is many pages ahead of it."""

import pytest

from oms.admin.requests import NoAnswer
from oms.config import SettingsError
from oms.local.backup import following
from oms.local.backup.checking import verify
from oms.venue.replication.journal_reader import no_progress
from tests.support.backups import StoppedVenue
from tests.unit.local.backup.test_following import Nodes, follow


@pytest.mark.parametrize("followed", [0, 3])
@pytest.mark.parametrize("source", ["journal", "archive", "no overlap"])
def test_the_backup_is_unchanged(stopped, out, monkeypatch, source, followed):
    monkeypatch.setattr(following, "ARCHIVED_AT_ONCE", 3)
    stopped.back_up(out, stopped.middle_index)
    nodes = Nodes(stopped)
    nodes.applied = dict.fromkeys(nodes.node_ids, stopped.middle_index + followed)
    follow(out, nodes)
    end = verify(out, no_progress).end
    other = StoppedVenue(out.with_name("other"), monkeypatch)
    nodes = Nodes(other)
    first = {"journal": 1, "archive": other.last_index, "no overlap": end.log_index + 1}
    nodes.first = dict.fromkeys(nodes.node_ids, first[source])
    nodes.archives["n1"] = other.node().path
    with pytest.raises(SettingsError, match="the venue has another history"):
        follow(out, nodes)
    assert verify(out, no_progress).end == end


def test_the_digest_replaces_an_entry_that_no_node_has(stopped, out, tmp_path):
    stopped.back_up(out, stopped.middle_index)
    nodes = Nodes(stopped)
    nodes.first = dict.fromkeys(nodes.node_ids, stopped.middle_index + 1)
    follow(out, nodes)
    assert stopped.assert_restores(out, tmp_path / "new") == stopped.last_index


def test_a_page_is_stored_before_the_digest_is_reached(stopped, out):
    class FailingNodes(Nodes):
        def ask(self, name, *arguments):
            if self.served:
                raise NoAnswer(name)
            return super().ask(name, *arguments)

    stopped.back_up(out, stopped.middle_index)
    follow(out, FailingNodes(stopped))
    assert stopped.middle_index < verify(out, no_progress).end.log_index < stopped.last_index


def test_a_node_that_differs_from_the_leader_is_not_a_source(stopped, out, tmp_path):
    stopped.back_up(out, stopped.middle_index)
    nodes = Nodes(stopped)
    nodes.foreign = ("n2",)
    follow(out, nodes)
    assert set(nodes.served) == {"n1"}
    assert stopped.assert_restores(out, tmp_path / "new") == stopped.last_index

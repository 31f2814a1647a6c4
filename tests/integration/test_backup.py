"""`oms backup` while the venue trades, and what a venue of the copy has: all of it, or a moment."""

import contextlib
import os
import shutil
import time
from datetime import UTC, datetime

import pytest

from oms.admin.samples import demo_config
from oms.bounds import EVENT_BYTES
from oms.client import Client
from oms.lab import Market
from oms.local.backup import source
from oms.local.backup.copying import Agreed, copy_venue
from oms.local.backup.kept import read_backup
from oms.local.venue import LocalVenue
from oms.venue.replication.journal_reader import no_progress
from tests.support.days import roll
from tests.support.oms_command import oms_here
from tests.support.shared_venue import PASSWORD

pytestmark = [pytest.mark.integration, pytest.mark.timeout(240)]


def run(*words):
    done = oms_here(*words, environment={})
    assert not done.returncode, done.stderr
    return done.stdout


@contextlib.contextmanager
def opened(backup, data, *more):
    """A venue of a copy, which has the copy's credentials and phases."""
    run("up", "--from", str(backup), "--data", str(data), "--keep-credentials", *more)
    with LocalVenue.open(data) as venue:
        run("admin", "reopen", "--data", str(data))
        venue.wait_equal()
        yield venue


def resting(venue):
    """GUEST's live orders, by quantity."""
    with Client.connect(venue.gateway_addresses, "GUEST", PASSWORD) as client:
        return sorted(order.leaves_qty for order in client.open_orders())


def clock():
    """As `--at` takes it."""
    return f"{datetime.now(UTC):%H:%M:%S.%f}"


def test_a_copy_goes_on_as_it_was(venue, tmp_path):
    copy = tmp_path / "copy"
    with Client.connect(venue.gateway_addresses, "GUEST", PASSWORD) as client:
        client.enter("ALDER", "BUY", 11, "1.00").outcome(timeout=60)
        time.sleep(0.01)
        between = clock()
        client.enter("ALDER", "BUY", 12, "1.00").outcome(timeout=60)
        run("backup", str(copy), "--data", str(venue.folder.path))
        client.enter("ALDER", "BUY", 13, "1.00").outcome(timeout=60)

        assert Market.open(copy).book("ALDER").bids[0].qty == 23
        with opened(copy, tmp_path / "whole") as whole:
            assert resting(whole) == [11, 12]
            for node in whole.nodes:  # nobody has to replay the day
                assert "snapshot_restored" in whole.log_file(node.node_id).read_text()
        run("backup", str(copy), "--data", str(venue.folder.path))
        with opened(copy, tmp_path / "then", "--at", between) as then:
            assert resting(then) == [11]
        assert client.enter("ALDER", "BUY", 14, "1.00").outcome(timeout=60).leaves_qty == 14
    assert resting(venue) == [11, 12, 13, 14]


def test_outputs_that_the_node_has_not_written_yet_are_in_the_copy(venue, tmp_path):
    """A node collects them in memory. Here its file lacks two and a half."""
    with Client.connect(venue.gateway_addresses, "GUEST", PASSWORD) as client:
        for qty in range(1, 5):
            client.enter("ALDER", "BUY", qty, "1.00").outcome(timeout=60)
    run("backup", str(tmp_path / "first"), "--data", str(venue.folder.path))
    kept = read_backup(tmp_path / "first")
    node = kept.node(tmp_path / "first")
    whole = node.events.read_bytes()
    os.truncate(node.events, len(whole) - 2 * EVENT_BYTES - EVENT_BYTES // 2)

    end = Agreed(kept.log_index, kept.digest, kept.timestamp_ns)
    second = copy_venue(venue.folder, node, end, tmp_path / "second", no_progress)

    assert second.node(tmp_path / "second").events.read_bytes() == whole


def test_damage_is_refused_by_a_restore_and_repaired_by_the_next_backup(venue, tmp_path):
    copy, data = tmp_path / "copy", str(venue.folder.path)
    run("backup", str(copy), "--data", data, "--node", "n1")
    with read_backup(copy).node(copy).events.open("r+b") as events:
        events.seek(100)
        events.write(b"\xff")
    for words in (["up", "--data", str(tmp_path / "new"), "--from"], ["backup", "--verify"]):
        done = oms_here(*words, str(copy), environment={})
        assert done.returncode == 1
        assert "node/events.log does not match its checksum" in done.stderr
    assert not (tmp_path / "new").exists()
    run("backup", str(copy), "--data", data)
    assert "the backup is intact" in run("backup", "--verify", str(copy))


def test_the_directory_above_the_venue_is_refused(venue):
    """The data directory is named `venue`, as a part of a backup once was."""
    above = venue.folder.path.parent
    before = sorted(above.iterdir())
    done = oms_here("backup", str(above), "--data", str(venue.folder.path), environment={})
    assert done.returncode == 1
    assert "would overlap the venue's own files" in done.stderr
    assert sorted(above.iterdir()) == before
    assert (venue.folder.path / "venue.toml").exists()


def test_a_node_without_a_leader_is_not_copied(venue, tmp_path, monkeypatch):
    monkeypatch.setattr(source, "PATIENCE_S", 0.5)
    leader = venue.leader()
    follower, other = (node.node_id for node in venue.nodes if node.node_id != leader)
    venue.kill(other)  # It could otherwise elect the follower between the two kills.
    venue.kill(leader)
    copy = tmp_path / "copy"
    done = oms_here("backup", str(copy), "--data", str(venue.folder.path), environment={})
    assert done.returncode == 1
    assert f"no leader confirms that {follower} is up to date" in done.stderr
    assert not copy.exists()


def test_a_node_whose_journal_is_deleted_stops():
    with LocalVenue.temporary(demo_config(1), node_count=1) as alone:
        shutil.rmtree(alone.folder.path / "n1/journal")
        assert alone.wait_gone("n1", 60)
        assert "journal_deleted" in alone.log_file("n1").read_text()


@pytest.mark.parametrize("option", ["--data", "--node"])
def test_verify_rejects_an_option_that_would_have_no_effect(tmp_path, option):
    done = oms_here("backup", str(tmp_path), "--verify", option, "n1", environment={})
    assert done.returncode == 2
    assert "cannot be used with --verify" in done.stderr


def test_one_backup_continues_through_a_failover_a_new_day_a_reset_and_a_split(tmp_path):
    config, copy = demo_config(1), tmp_path / "copy"
    password = next(user.password for user in config.users if user.name == "GUEST")
    with LocalVenue.temporary(config) as own:
        data = str(own.folder.path)

        def fail_over():
            leader = own.leader()
            own.kill(leader)
            own.restart(leader)

        def split():
            with Client.connect(own.gateway_addresses, "GUEST", password) as client:
                client.enter("ALDER", "BUY", 11, "100.00").outcome(timeout=60)
            run("admin", "phase", "ALDER", "HALTED", "--data", data)
            run("admin", "split", "ALDER", "2:1", "--data", data)

        run("backup", str(copy), "--data", data)
        for change in (fail_over, lambda: roll(own), own.reset, split):
            before = read_backup(copy).log_index
            change()
            run("backup", str(copy), "--data", data)
            assert read_backup(copy).log_index > before
    with opened(copy, tmp_path / "restored") as restored:
        assert Market.open(copy).book("ALDER").bids[0].qty == 22
        assert restored.wait_equal()[0].applied_index >= read_backup(copy).log_index


def test_a_venue_without_gateways_is_backed_up_and_restored(tmp_path):
    copy = tmp_path / "copy"
    with LocalVenue.temporary(demo_config(1), gateway_count=0) as own:
        own.administrator.deposit("GST", "7")
        cash = own.administrator.account("GST").cash
        run("backup", str(copy), "--data", str(own.folder.path))
    with opened(copy, tmp_path / "restored") as restored:
        assert restored.administrator.account("GST").cash == cash

"""Archived days are checked when a backup first copies them."""

import os
import shutil
import zlib
from collections import deque

import msgspec
import pytest

from oms.bounds import EVENT_BYTES
from oms.config import SettingsError
from oms.local.backup import generation
from oms.local.backup.checking import verify
from oms.local.backup.kept import KeptFile, read_backup, sha256_of, toml_of
from oms.local.backup.node_restore import RestoreOptions
from oms.local.backup.opening import open_backup
from oms.messages.enums import EventKind
from oms.venue.node.events import day_checksum
from oms.venue.replication import snapshot_file
from oms.venue.replication.journal_reader import OWN_TYPE, no_progress
from oms.venue.replication.packed_file import pack_in_steps
from oms.venue.replication.stored_log import LocalFiles, StoredLog
from tests.support.backups import archive_a_day, convert_to_format_1, entries_of
from tests.support.journals import flip


def oldest_segment(day):
    return min(day.glob("segment-*"))


def compress(path):
    deque(pack_in_steps(path, width=1), 0)
    return path.with_name(f"{path.name}.packed")


@pytest.mark.parametrize("is_compressed", [False, True])
@pytest.mark.parametrize("has_earlier_backup", [False, True])
def test_a_damaged_archived_segment_is_named(
    stopped, out, tmp_path, is_compressed, has_earlier_backup
):
    day = archive_a_day(stopped, out if has_earlier_backup else tmp_path / "other")
    end = stopped.agreed()
    segment = compress(oldest_segment(day)) if is_compressed else oldest_segment(day)
    flip(segment, 700)
    with pytest.raises(SettingsError, match=f"detail: .*{segment}"):
        stopped.copy(out, end)


def test_damage_on_the_node_does_not_replace_a_good_copy(stopped, out, tmp_path):
    segment = oldest_segment(archive_a_day(stopped, out))
    end = stopped.agreed()
    stopped.copy(out, end)
    times = segment.stat()
    flip(segment, 700)
    os.utime(segment, ns=(times.st_atime_ns, times.st_mtime_ns))
    stopped.copy(out, end)
    segment.touch()
    with pytest.raises(SettingsError, match=segment.name):
        stopped.copy(out, end)
    assert stopped.assert_restores(out, tmp_path / "new") == stopped.last_index


def test_a_day_that_was_compressed_since_is_accepted(stopped, out, tmp_path):
    day = archive_a_day(stopped, out)
    stopped.back_up(out)
    compress(oldest_segment(day))
    assert stopped.back_up(out).first_log_index == 1
    assert stopped.assert_restores(out, tmp_path / "new") == stopped.last_index


def archive_a_snapshot(stopped, out):
    """Return the two links of a snapshot, as the days before and after it have them."""
    day = archive_a_day(stopped, out)
    (snapshot,) = stopped.node().snapshots.iterdir()
    links = [day / snapshot.name, day.with_name("20260105") / snapshot.name]
    links[1].parent.mkdir()
    shutil.copy(snapshot, links[0])
    links[1].hardlink_to(links[0])
    return links


def test_a_snapshot_of_two_days_is_stored_once_in_either_form(stopped, out, tmp_path):
    links = archive_a_snapshot(stopped, out)
    plain = snapshot_file.read(links[0])
    for number in range(3):
        if number == 1:
            deque(snapshot_file.compress_in_steps(links[0]), 0)
            links[1].unlink()
            links[1].hardlink_to(links[0])
        copy, new = stopped.back_up(out).node(out).path, tmp_path / f"new-{number}"
        open_backup(verify(out, no_progress), new, RestoreOptions(), no_progress)
        for node in (copy, new / "n1"):
            first, second = node.glob(f"archive/*/{links[0].name}")
            assert first.samefile(second)
            assert (snapshot_file.is_compressed(first), snapshot_file.read(first)) == (
                number > 0,
                plain,
            )


def test_a_repeated_backup_reads_an_archived_file_only_if_it_has_changed(stopped, out, monkeypatch):
    archive_a_snapshot(stopped, out)
    stopped.back_up(out)
    read = []
    monkeypatch.setattr(generation, "sha256_of", lambda path: read.append(path) or sha256_of(path))
    copy = stopped.back_up(out).node(out).path
    assert [path for path in read if "archive" in path.parts] == []
    flip(oldest_segment(copy / "archive/20260102"), 700)
    kept = stopped.back_up(out)
    assert verify(out, no_progress).kept == kept


def test_the_list_of_files_is_ordered_and_can_have_any_name(stopped, out):
    kept = stopped.back_up(out)
    found = sorted(path for path in kept.content(out).rglob("*") if path.is_file())
    assert [kept.content(out) / file.path for file in kept.files] == found
    odd = KeptFile('venue/"\\\x7f\n\u00e9.pem', 1, "0", 2)
    kept = msgspec.structs.replace(kept, files=[*kept.files, odd]).with_checksum()
    (out / "backup.toml").write_text(toml_of(kept), "utf-8")
    assert read_backup(out) == kept


def test_events_that_the_archived_log_does_not_give_are_refused(stopped, out, tmp_path):
    archive_a_day(stopped, tmp_path / "other")
    end = stopped.agreed()
    flip(stopped.node().events, 40 * EVENT_BYTES + 72)
    with pytest.raises(SettingsError, match=r"events\.log"):
        stopped.copy(out, end)


def archive_events(stopped, out):
    """Give the node a day whose entries it lacks, so that no replay can check the events."""
    day = archive_a_day(stopped, out)
    for segment in list(day.iterdir()):
        segment.unlink()
    events = bytes([EventKind.DAY_ENDED]) + stopped.node().events.read_bytes()[1:EVENT_BYTES]
    (day / "events.log").write_bytes(events)
    day_checksum.save(stopped.node().path, base=0, event_seq=1, crc=zlib.crc32(events))
    return day / "events.log"


def test_events_that_differ_from_the_nodes_checksum_are_refused(stopped, out, tmp_path):
    path = archive_events(stopped, tmp_path / "other")
    end = stopped.agreed()
    flip(path, 8 * 72)
    with pytest.raises(SettingsError, match=f"{path} differs from the checksum"):
        stopped.copy(out, end)


def test_every_restored_node_has_the_checksums_of_its_days(stopped, out, tmp_path):
    archive_events(stopped, tmp_path / "other")
    stopped.back_up(out)
    open_backup(verify(out, no_progress), tmp_path / "new", RestoreOptions(), no_progress)
    saved = day_checksum.load_all(stopped.node().path)
    assert [day_checksum.load_all(tmp_path / "new" / name) for name in ("n1", "n2")] == [saved] * 2


def test_missing_days_are_recorded(stopped, out, tmp_path):
    shutil.rmtree(archive_a_day(stopped, tmp_path / "other"))
    assert stopped.back_up(out).first_log_index == entries_of(stopped.node())[0].log_index > 1


def test_the_archive_of_format_1_is_checked_by_a_restore(stopped, out, tmp_path):
    archive_a_day(stopped, tmp_path / "other")
    convert_to_format_1(out, stopped.back_up(out))
    verify(out, no_progress)
    segment = oldest_segment(out / "node/archive/20260102")
    flip(segment, 700)
    with pytest.raises(SettingsError, match=segment.name):
        verify(out, no_progress)


def test_a_series_leaves_out_truncated_entries(stopped):
    """The truncation reaches back into earlier segments."""
    journal, start = stopped.journal(), stopped.middle_index
    journal.truncate_from(start)
    for entry in stopped.entries[start : start + 3]:  # Each now has a lower index.
        journal.add(OWN_TYPE + entry.batch, entry.log_index - 1, entry.term)
    journal.sync()
    journal.close()
    series = StoredLog(LocalFiles(stopped.node().path))
    assert list(series.entries()) == entries_of(stopped.node())
    assert series.last_batch(start).batch == stopped.entries[start].batch
    assert series.last_batch(start + 3) is None

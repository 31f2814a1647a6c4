"""Archived days are checked when a backup first copies them."""

import os
import shutil
from collections import deque

import pytest

from oms.backup.checking import verify
from oms.bounds import EVENT_BYTES
from oms.config import SettingsError
from oms.replication.journal_reader import OWN_TYPE, no_progress
from oms.replication.packed_file import pack_in_steps
from oms.replication.stored_log import LocalFiles, StoredLog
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


def test_events_that_the_archived_log_does_not_give_are_refused(stopped, out, tmp_path):
    archive_a_day(stopped, tmp_path / "other")
    end = stopped.agreed()
    flip(stopped.node().events, 40 * EVENT_BYTES + 72)
    with pytest.raises(SettingsError, match=r"events\.log"):
        stopped.copy(out, end)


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

"""A backup changes only its own files, and replaces only a backup that it continues."""

import shutil

import msgspec
import pytest

from oms.config import SettingsError
from oms.local.backup.checking import verify
from oms.local.backup.destination import held_for_reading
from oms.local.backup.generation import archived_days
from oms.local.backup.kept import FILE, files_below
from oms.local.backup.node_restore import RestoreOptions
from oms.local.backup.opening import open_backup
from oms.venue.replication.journal_reader import OWN_TYPE, no_progress
from oms.venue.timetable.timetable_file import suspension
from tests.support.backups import StoppedVenue, archive_a_day, convert_to_format_1
from tests.support.journals import flip


def contents(path):
    return {file: file.read_bytes() for file in files_below(path)}


@pytest.mark.parametrize(
    "name", ["notes.txt", "venue/genesis.bin", "node/x", "settings/x", "generations/1/x", ".hidden"]
)
def test_a_directory_with_other_files_is_refused_and_unchanged(stopped, out, name):
    (out / name).parent.mkdir(parents=True)
    (out / name).write_text("mine")
    before = sorted(out.rglob("*"))
    with pytest.raises(SettingsError, match=f"contains other files: {name.partition('/')[0]}"):
        stopped.back_up(out)
    assert sorted(out.rglob("*")) == before


@pytest.mark.parametrize("place", ["..", ".", "n1", "n1/backup", "venue.toml"])
def test_the_venues_own_places_are_refused(stopped, place):
    before = contents(stopped.folder.path.parent)
    with pytest.raises(SettingsError, match="cannot write a backup"):
        stopped.back_up(stopped.folder.path / place)
    assert contents(stopped.folder.path.parent) == before


def test_the_root_of_a_new_disk_is_accepted_and_later_files_stay(stopped, out):
    (out / "lost+found").mkdir(parents=True)
    stopped.back_up(out, stopped.middle_index)
    (out / "notes.txt").write_text("mine")
    stopped.back_up(out)
    names = sorted(str(path.relative_to(out)) for path in (*out.iterdir(), *out.glob("gen*/*")))
    assert names == [
        FILE,
        "generations",
        "generations/2",
        "generations/lock",
        "lost+found",
        "notes.txt",
    ]


def test_a_backup_that_has_lost_its_manifest_is_not_overwritten(stopped, out):
    stopped.back_up(out)
    stopped.back_up(out)
    (out / FILE).unlink()
    with pytest.raises(SettingsError, match="has lost its backup"):
        stopped.back_up(out)


def test_a_backup_that_is_being_restored_is_not_replaced(stopped, out):
    stopped.back_up(out)
    with held_for_reading(out), pytest.raises(SettingsError, match="another command"):
        stopped.back_up(out)


def test_unchanged_files_are_shared_and_damaged_ones_are_copied_again(stopped, out):
    journal = stopped.back_up(out, stopped.middle_index).node(out).journal
    inodes = [(journal / f"segment-0000000{number}").stat().st_ino for number in (1, 2)]
    flip(journal / "segment-00000002", 9_000)
    journal = stopped.back_up(out).node(out).journal
    assert (journal / "segment-00000001").stat().st_ino == inodes[0]
    assert (journal / "segment-00000002").stat().st_ino != inodes[1]
    assert verify(out, no_progress).end.log_index == stopped.last_index


def test_an_earlier_state_does_not_replace_a_later_one(stopped, out):
    stopped.back_up(out)
    before = contents(out)
    with pytest.raises(SettingsError, match="is newer than the venue"):
        stopped.back_up(out, stopped.middle_index)
    assert contents(out) == before


def test_another_venue_does_not_replace_a_backup(stopped, out, tmp_path, monkeypatch):
    stopped.back_up(out)
    with pytest.raises(SettingsError, match="of another venue"):
        StoppedVenue(tmp_path / "other", monkeypatch).back_up(out)


@pytest.mark.parametrize("is_format_1", [False, True])
def test_another_history_of_the_same_venue_does_not_replace_a_backup(stopped, out, is_format_1):
    """A venue that was restored to an earlier time has the same cluster ID."""
    kept = stopped.back_up(out, stopped.middle_index)
    if is_format_1:
        convert_to_format_1(out, kept)
    journal = stopped.journal()
    journal.truncate_from(stopped.middle_index)
    journal.add(OWN_TYPE + stopped.entries[-1].batch, stopped.middle_index, 1)
    journal.sync()
    journal.close()
    with pytest.raises(SettingsError, match="another history"):
        stopped.back_up(out, stopped.middle_index)


def test_format_1_is_restored_and_then_converted(stopped, out, tmp_path):
    convert_to_format_1(out, stopped.back_up(out, stopped.middle_index))
    assert stopped.assert_restores(out, tmp_path / "new") == stopped.middle_index
    added = [out / "node/note.txt", out / "venue/note.txt"]
    for path in added:
        path.write_text("mine")
    assert stopped.back_up(out).format_version == 2
    assert stopped.assert_restores(out, tmp_path / "new") == stopped.last_index
    assert [path for path in files_below(out) if "generations" not in path.parts] == [
        out / FILE,
        *added,
    ]


def test_a_file_that_was_added_to_a_generation_is_not_removed(stopped, out):
    note = stopped.back_up(out).content(out) / "note.txt"
    note.write_text("mine")
    stopped.back_up(out)
    assert (out / "set-aside/1/note.txt").read_text() == "mine"


def test_a_read_only_backup_gives_a_venue_that_can_be_written(stopped, out, tmp_path):
    stopped.back_up(out)
    for path in out.rglob("*"):
        path.chmod(path.stat().st_mode & 0o555)
    open_backup(verify(out, no_progress), tmp_path / "new", RestoreOptions(), no_progress)
    assert all(path.stat().st_mode & 0o200 for path in (tmp_path / "new").rglob("*"))
    for path in out.rglob("*"):
        path.chmod(0o700)


@pytest.mark.parametrize("has_several_hosts", [False, True])
def test_an_added_timetable_is_used_or_refused(stopped, out, tmp_path, has_several_hosts):
    (stopped.folder.path / "timetable.toml").unlink()
    kept = msgspec.structs.replace(stopped.back_up(out), has_several_hosts=has_several_hosts)
    backup, new = verify(out, no_progress)._replace(kept=kept), tmp_path / "new"
    (out / "venue").mkdir()
    (out / "venue/timetable.toml").write_text("# the operator's")
    if has_several_hosts:
        open_backup(backup, new, RestoreOptions(), no_progress)
        assert (new / "timetable.toml").read_text() == "# the operator's"
        assert suspension(new / "timetable.toml").exists()
    else:
        with pytest.raises(SettingsError, match=r"cannot use .*timetable"):
            open_backup(backup, new, RestoreOptions(), no_progress)
        assert not (tmp_path / "new").exists()


def test_a_day_that_the_node_has_removed_stays_in_the_backup(stopped, out, tmp_path):
    day = archive_a_day(stopped, out)
    stopped.back_up(out)
    shutil.rmtree(day)
    assert archived_days(stopped.back_up(out), out) == [day.name]
    assert stopped.assert_restores(out, tmp_path / "new") == stopped.last_index
    stopped.back_up(out, name="n2")
    assert stopped.assert_restores(out, tmp_path / "new") == stopped.last_index


def test_a_backup_whose_end_has_been_archived_since_is_continued(stopped, out, tmp_path):
    stopped.back_up(out, 10)
    archive_a_day(stopped, tmp_path / "other")
    assert stopped.back_up(out).log_index == stopped.last_index

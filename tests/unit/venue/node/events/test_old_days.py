"""Days that are over for long are packed, and read as before; removed where that is asked for."""

import io
import itertools
from pathlib import Path

import pytest

from oms.bounds import EVENT_BYTES
from oms.runtime.process_log import Log
from oms.venue.node.events.event_file import AllEvents, EventFile, archived, read_archived
from oms.venue.node.events.old_days import DAYS_REREAD, OldDays, archived_days
from oms.venue.node.rejections import EventsDamaged
from oms.venue.replication import snapshot_file
from oms.venue.replication.snapshot_file import Snapshot, SnapshotDamaged
from tests.support.journals import flip

RECORDS = 3_000  # of a day


def record(event_seq: int) -> bytes:
    return b"\1" * 8 + event_seq.to_bytes(8, "little") + bytes(112)


def a_node(folder: Path, days: int) -> bytes:
    """An archive of so many days; all their records."""
    everything = b""
    for day in range(days):
        home = folder / "archive" / str(20261201 + day)
        home.mkdir(parents=True)
        data = b"".join(record(day * RECORDS + n) for n in range(1, RECORDS + 1))
        (home / "events.log").write_bytes(data)
        (home / f"segment-{day + 1:08}").write_bytes(bytes(5_000))
        everything += data
    return everything


def tidied(folder: Path, kept: int = 0) -> str:
    said = io.StringIO()
    old_days = OldDays(folder / "archive", kept, Log("n1", said))
    old_days.tidy()
    assert old_days._thread is not None
    old_days._thread.join()
    return said.getvalue()


def names(folder: Path) -> list[str]:
    return sorted(f"{path.parent.name}/{path.name}" for path in folder.glob("archive/*/*"))


def test_all_but_the_newest_day_are_packed_and_read_as_before(tmp_path: Path) -> None:
    everything = a_node(tmp_path, 3)
    tidied(tmp_path)
    assert names(tmp_path) == [
        "20261201/events.log.packed", "20261201/segment-00000001.packed",
        "20261202/events.log.packed", "20261202/segment-00000002.packed",
        "20261203/events.log", "20261203/segment-00000003",
    ]  # fmt: skip
    for event_seq in (1, 1_025, RECORDS, RECORDS + 1, 2 * RECORDS + 1, 3 * RECORDS):
        at = (event_seq - 1) * EVENT_BYTES
        assert read_archived(tmp_path, event_seq, 1) == everything[at : at + EVENT_BYTES]
    assert read_archived(tmp_path, 3 * RECORDS + 1, 1) == b""
    assert AllEvents(tmp_path / "events.log").read(1, 3 * RECORDS) == everything
    assert tidied(tmp_path) == "", "nothing is left to do"


def started(folder: Path) -> OldDays:
    return OldDays(folder / "archive", 0, Log("n1", io.StringIO()))


def test_each_compressed_day_is_verified_in_its_turn(tmp_path: Path) -> None:
    count = DAYS_REREAD + 2
    a_node(tmp_path, count + 1)
    list(started(tmp_path).steps())
    for path in tmp_path.glob("archive/*/events.log.packed"):
        flip(path, 8 * (path.stat().st_size - 100))
        with pytest.raises(EventsDamaged):
            (file := EventFile.open(path)).read_checked(file.base + 1, RECORDS)
        file.close()
    for expected in (DAYS_REREAD, count):
        list((old_days := started(tmp_path)).steps())
        days = archived_days(tmp_path / "archive")
        assert sum(day in old_days.damaged for day in days) == expected


@pytest.mark.parametrize("offset", [20, -1], ids=["first piece", "tail"])
@pytest.mark.parametrize("is_replaced", [True, False], ids=["replaced", "expired"])
def test_a_damaged_compressed_day_is_reported_by_every_process_until_it_is_gone(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, offset: int, *, is_replaced: bool
) -> None:
    monkeypatch.setattr(
        "oms.venue.node.events.old_days.DAYS_REREAD", 0
    )  # The day need not wait for its turn.
    a_node(tmp_path, 2)
    list(started(tmp_path).steps())
    (path,) = tmp_path.glob("archive/*/events.log.packed")
    intact = path.read_bytes()
    flip(path, 8 * (offset % len(intact)))
    assert f"{path} is damaged" in tidied(tmp_path)
    old_days = started(tmp_path)
    assert old_days.damaged.event_seq
    list(old_days.steps())
    assert old_days.damaged.event_seq
    if is_replaced:
        path.with_name("copy").write_bytes(intact)
        path.with_name("copy").replace(path)
    else:
        assert "day_removed" in tidied(tmp_path, kept=1)
    list(old_days.steps())
    assert (old_days.damaged.event_seq, started(tmp_path).damaged.event_seq) == (0, 0)


def with_snapshots(folder: Path, days: int) -> list[Snapshot]:
    """An archive in which each day has the snapshot of its end."""
    a_node(folder, days)
    snapshots = [Snapshot(1, day + 1, 0, 0, bytes([day]) * (3 << 20)) for day in range(days)]
    for home, snapshot in zip(archived_days(folder / "archive"), snapshots, strict=True):
        snapshot_file.write(home, snapshot)
    return snapshots


def compressing(folder: Path, said: io.StringIO) -> OldDays:
    old_days = OldDays(folder / "archive", 0, Log("n1", said))
    old_days.compresses_snapshots = True
    return old_days


def test_older_snapshots_are_compressed_once_wherever_the_work_stops(tmp_path: Path) -> None:
    snapshots, said = with_snapshots(tmp_path, 3), io.StringIO()
    tidied(tmp_path)
    paths = sorted(tmp_path.glob("archive/*/*.snapshot"))
    assert not any(map(snapshot_file.is_compressed, paths)), "the rule version decides"
    for count in itertools.count(1):
        steps = compressing(tmp_path, said).steps()
        done = len(list(itertools.islice(steps, count)))
        steps.close()
        assert [snapshot_file.read(path) for path in paths] == [snapshots[n // 2] for n in range(5)]
        if done < count:
            break
    assert [path.stat().st_size < 1_000 for path in paths] == [True] * 4 + [False]
    assert [path.stat().st_nlink for path in paths] == [2] * 4 + [1]
    assert (said.getvalue(), list(tmp_path.rglob("*.making"))) == ("", [])


def test_a_damaged_snapshot_stays_damaged_and_spares_the_others(tmp_path: Path) -> None:
    with_snapshots(tmp_path, 3)
    (damaged,), (intact,) = (tmp_path.glob(f"archive/2026120{n}/*.snapshot") for n in (1, 2))
    flip(damaged, 1_000)
    list(compressing(tmp_path, said := io.StringIO()).steps())
    assert f"{damaged.name}: the state's checksum is wrong" in said.getvalue()
    assert list(map(snapshot_file.is_compressed, (damaged, intact))) == [False, True]
    whole = intact.read_bytes()
    for wrong in (whole[:-1], whole + b"x", whole[:90] + b"\xff" + whole[91:]):
        intact.write_bytes(wrong)
        for reader in (snapshot_file.read, snapshot_file.check):
            with pytest.raises(SnapshotDamaged):
                reader(intact)


def test_a_file_that_is_packed_after_it_was_found_is_still_opened(tmp_path: Path) -> None:
    a_node(tmp_path, 2)
    oldest = list(archived(tmp_path))[-1]
    tidied(tmp_path)
    assert not oldest.exists()
    assert EventFile.open(oldest).event_seq == RECORDS


def test_only_what_was_asked_for_is_removed(tmp_path: Path) -> None:
    a_node(tmp_path, 4)
    assert "day_removed" not in tidied(tmp_path)
    assert tidied(tmp_path, kept=2).count("day_removed") == 2
    assert {name[:8] for name in names(tmp_path)} == {"20261203", "20261204"}


def test_what_was_interrupted_is_begun_again(tmp_path: Path) -> None:
    everything = a_node(tmp_path, 2)
    half = tmp_path / "archive" / "20261201" / "events.log.packed.making"
    half.write_bytes(b"half")
    tidied(tmp_path)
    assert "20261201/events.log.packed" in names(tmp_path)
    assert not half.exists()
    assert read_archived(tmp_path, 1, RECORDS) == everything[: RECORDS * EVENT_BYTES]


def test_removal_does_not_follow_symbolic_links(tmp_path: Path) -> None:
    a_node(tmp_path, 4)
    archive, elsewhere = tmp_path / "archive", tmp_path / "elsewhere"
    (archive / "20261202").rename(elsewhere)
    (archive / "20261202").symlink_to(elsewhere)
    (archive / "20261201" / "segment-00000009").symlink_to(elsewhere / "events.log")
    assert "archive_not_tidied" in tidied(tmp_path, kept=2)
    assert not (archive / "20261201").exists()
    assert sorted(path.name for path in elsewhere.iterdir()) == ["events.log", "segment-00000002"]


@pytest.mark.parametrize("name", ["2025.bak", "old-logs", "lost+found"])
def test_another_directory_is_neither_removed_nor_counted(tmp_path: Path, name: str) -> None:
    a_node(tmp_path, 3)
    other = tmp_path / "archive" / name
    other.mkdir()
    (other / "events.log").write_text("a copy")
    tidied(tmp_path, kept=2)
    assert {one.partition("/")[0] for one in names(tmp_path)} == {"20261202", "20261203", name}
    assert (other / "events.log").read_text() == "a copy"
    assert archived_days(tmp_path / "archive")[-1].name == "20261203"


def test_other_files_in_an_expired_day_remain(tmp_path: Path) -> None:
    a_node(tmp_path, 4)
    tidied(tmp_path)
    day = tmp_path / "archive" / "20261201"
    (day / "events.log.packed.making").touch()
    (day / "notes.txt").write_text("for the auditor")
    assert "notes.txt" in tidied(tmp_path, kept=2)
    assert [path.name for path in day.iterdir()] == ["notes.txt"]
    assert not (tmp_path / "archive" / "20261202").exists()


@pytest.mark.parametrize("kept", [0, 1, 2])
def test_a_day_has_the_snapshot_and_the_entries_of_its_start(tmp_path, kept):
    a_node(tmp_path, 3)
    days = archived_days(tmp_path / "archive")
    for day, end_index in zip(days, (100, 200, 300), strict=True):
        (day / f"{end_index:016x}.snapshot").write_text(f"state {end_index}")
    for name in ("entries-150-200-1-1.packed", "entries-190-201-1-1.packed"):
        (days[1] / name).touch()
    tidied(tmp_path, kept)
    assert {path.read_text() for path in days[2].glob("*.snapshot")} == {"state 200", "state 300"}
    assert [path.name for path in days[2].glob("entries-*")] == ["entries-190-201-1-1.packed"]
    assert archived_days(tmp_path / "archive") == days[-kept:]

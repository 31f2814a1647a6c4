"""A stopped venue with an hour of trading in its log, for backups without any process."""

import shutil

import msgspec

from oms import bounds
from oms.admin.samples import demo_config
from oms.datadir.folder import to_toml
from oms.lab.made_up_past import format_with_past
from oms.local.backup.checking import verify
from oms.local.backup.copying import Agreed, copy_venue
from oms.local.backup.followed import time_of_batch
from oms.local.backup.kept import FILE, GENERATIONS, NODE, SETTINGS, VENUE
from oms.local.backup.node_restore import RestoreOptions
from oms.local.backup.opening import open_backup
from oms.messages.enums import LaterKind
from oms.venue.node.engine import make_engine
from oms.venue.node.recovery import snapshot_shelf
from oms.venue.node.recovery.log_replay import LogReplay
from oms.venue.node.recovery.snapshot_shelf import NodeFolder
from oms.venue.replication import journal_folder
from oms.venue.replication.journal import DiskJournal
from oms.venue.replication.journal_reader import JournalReader, no_progress

SEGMENT_BYTES = 1 << 15
FORMAT_1_FIELDS = 9


class StoppedVenue:
    def __init__(self, path, monkeypatch, hours=1):
        monkeypatch.setattr(bounds, "JOURNAL_SEGMENT_BYTES", SEGMENT_BYTES)
        monkeypatch.setattr(journal_folder, "FIRST_SEGMENT_BYTES", SEGMENT_BYTES)
        sample = demo_config(1)
        # Users and more instruments would only make the tests slower.
        config = msgspec.structs.replace(sample, users=[], instruments=sample.instruments[:2])
        self.folder = format_with_past(path, config, hours, node_count=2)
        self.cluster_id = int(self.folder.venue.cluster_id, 16)
        for name in ("n1", "n2"):
            self.node(name).events.touch()
        self.entries = entries_of(self.node())
        self.last_index = len(self.entries)
        self.middle_index = self.last_index // 2

    def node(self, name="n1"):
        return NodeFolder(self.folder.path / name, name, self.cluster_id, "core")

    def journal(self):
        return DiskJournal(
            self.node().journal,
            cluster_id=self.cluster_id,
            node_id="n1",
            segment_bytes=SEGMENT_BYTES,
        )

    def back_up(self, out, log_index=None, name="n1"):
        """Copy as if the node had applied its log up to `log_index`."""
        return self.copy(out, self.agreed(log_index, name), name)

    def copy(self, out, end, name="n1"):
        return copy_venue(self.folder, self.node(name), end, out, no_progress)

    def agreed(self, log_index=None, name="n1"):
        log_index = log_index or self.last_index
        node = self.node(name)
        with JournalReader(
            node.journal, cluster_id=self.cluster_id, node_id=name, archive=node.path / "archive"
        ) as reader:
            snapshots = snapshot_shelf.load_all(node)[1]
            report = LogReplay(make_engine("core"), snapshots=snapshots).run(
                reader, until=log_index
            )
        return Agreed(
            log_index, f"{report.digest:016x}", time_of_batch(self.entries[log_index - 1].batch)
        )

    def assert_restores(self, out, data):
        """Return the backup's last index, after checking the restored log entry by entry."""
        verified = verify(out, no_progress)
        kept = verified.end
        open_backup(verified, data, RestoreOptions(keeps_credentials=True), no_progress)
        *restored, last = entries_of(NodeFolder(data / "n1", "n1", self.cluster_id, "core"))
        assert [one.batch for one in restored] == [
            one.batch for one in self.entries[: kept.log_index]
        ]
        assert last.batch[bounds.BATCH_HEADER_BYTES] == LaterKind.RESTORE
        shutil.rmtree(data)
        return kept.log_index


def entries_of(node):
    with JournalReader(
        node.journal,
        cluster_id=node.cluster_id,
        node_id=node.node_id,
        archive=node.path / "archive",
    ) as reader:
        return list(reader.entries())


def convert_to_format_1(out, kept):
    """Give a backup the layout of release 0.28.0."""
    for name in (NODE, SETTINGS, VENUE):
        (kept.content(out) / name).rename(out / name)
    shutil.rmtree(out / GENERATIONS)
    names = kept.__struct_fields__[:FORMAT_1_FIELDS]
    old = msgspec.defstruct("Backup", names)(1, *msgspec.structs.astuple(kept)[1:FORMAT_1_FIELDS])
    (out / FILE).write_text(to_toml(old))


def archive_a_day(stopped, out):
    """Move the node's older segments to its archive, as the end of a day does."""
    copy = stopped.back_up(out, stopped.middle_index).node(out)
    shutil.copytree(copy.snapshots, stopped.node().snapshots, dirs_exist_ok=True)
    shutil.copy(copy.events, stopped.node().events)
    journal, day = stopped.journal(), stopped.node().path / "archive/20260102"
    assert journal.archive(day, stopped.middle_index)
    journal.close()
    return day

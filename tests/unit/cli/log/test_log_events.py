"""`oms log events`: a day's fills and refusals, as people and spreadsheets read them."""

import csv
import io
import json
from pathlib import Path
from types import SimpleNamespace

import msgspec
import pytest

from oms.bounds import EVENT_BYTES
from oms.cli.log import events as log_events
from oms.cli.log import node_choice
from oms.cli.log.directory import kept_directory, rescalings
from oms.cli.log.event_lines import EventLine, LogNames, event_line, row, text_line
from oms.cli.log.events import EventFilter, Form
from oms.config import SettingsError
from oms.local.backup.archive_check import ArchiveDamaged, check_archive
from oms.messages import admin_commands as ac
from oms.messages.commands import Command
from oms.messages.enums import CommandKind, EventKind, LaterKind, Phase, Side
from oms.messages.event_records import EVENT, unpack_event
from oms.messages.packing import pack_batch
from oms.reference.engine import Engine
from oms.venue.history.safe_text import inert, plain
from oms.venue.node.events.event_log import EventLog
from oms.venue.node.recovery.snapshot_shelf import NodeFolder
from oms.venue.replication.journal import DiskJournal
from oms.venue.replication.journal_reader import no_progress
from oms.venue.replication.packed_file import pack_in_steps
from tests.support.node_on_disk import cluster_genesis
from tests.support.node_parts import CLUSTER_ID, NOW_NS, login, order
from tests.support.raft_cluster import raise_fatal

TODAY, TOMORROW = 20260921, 20260922
EVIL = b"=2+5|x"


class Day:
    """A stopped node's folder that is filled entry by entry, and rolled as a node does."""

    def __init__(self, path: Path, node_id: str = "n1") -> None:
        self.folder = NodeFolder(path, node_id, CLUSTER_ID, "reference")
        path.mkdir()
        self.folder.snapshots.mkdir()
        where = {"cluster_id": CLUSTER_ID, "node_id": node_id, "segment_bytes": 1 << 20}
        DiskJournal.format(self.folder.journal, **where)
        self._journal = DiskJournal(self.folder.journal, on_fatal=raise_fatal, **where)
        self._journal.setCurrentTerm(1, None)
        self._events = EventLog(self.folder.events)
        self._engine = Engine()
        self._admin_seq = 0
        for batch in cluster_genesis():
            self._apply(batch)
        self.say(login())
        self.say(login(session_id=1))

    def say(self, *commands: Command) -> None:
        """Apply one entry with these commands."""
        self._apply(pack_batch(NOW_NS + self._engine.event_seq, list(commands)))

    def administer(self, kind: type[ac.AdminCommand], *fields: object) -> None:
        """Apply one command of the administrator, in an entry of its own."""
        self._admin_seq += 1
        self.say(kind(1, 1, self._admin_seq, NOW_NS * 2, *fields))

    def roll(self, day: int) -> None:
        """The day's file goes to the archive."""
        self._events.roll(self.folder.path / "archive" / str(day) / "events.log")

    def end(self) -> None:
        """Close the files, as a process does when it ends."""
        self._events.close()
        self._journal.sync()
        self._journal.close()

    def _apply(self, batch: bytes) -> None:
        log_index = self._engine.applied_index + 1
        self._journal.add(b"\x20" + batch, log_index, 1)
        if self._engine.apply(log_index, batch):
            self._events.append(self._engine.events())


def trade(day: Day, first: int) -> None:
    """Account 2 sells 100 OAK to account 1, in commands `first` and the next."""
    day.say(order(first, side=Side.SELL, account_id=2))
    day.say(msgspec.structs.replace(order(first + 1), cl_ord_id=EVIL))


@pytest.fixture
def two_days(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> NodeFolder:
    """Trades today with whole shares, tomorrow with hundredths."""
    day = Day(tmp_path / "n1")
    trade(day, 1)
    day.administer(ac.EndDay)
    day.say()
    day.administer(ac.SetScales, 1, 2, 2)
    day.roll(TODAY)
    day.administer(ac.StartDay, TOMORROW, NOW_NS)
    day.administer(ac.SetPhase, 0, Phase.CONTINUOUS)
    trade(day, 3)
    day.say(msgspec.structs.replace(order(5), price=0))
    day.end()
    use_stopped_nodes(monkeypatch, day.folder)
    return day.folder


def use_stopped_nodes(monkeypatch: pytest.MonkeyPatch, *folders: NodeFolder) -> None:
    """Make the commands find these nodes in any data directory."""
    monkeypatch.setattr(node_choice, "present_nodes", lambda _data: list(folders))
    monkeypatch.setattr(node_choice, "directory_of", lambda _data, folder: kept_directory(folder))
    monkeypatch.setattr(node_choice, "running_statuses", lambda _data: [])


def fills(folder: NodeFolder, capsys: pytest.CaptureFixture[str], wanted: EventFilter) -> list[str]:
    """The lines that are printed."""
    assert log_events.events(folder.path, None, wanted, Form.TEXT) == 0
    return capsys.readouterr().out.splitlines()


def test_the_fills_of_each_day(two_days: NodeFolder, capsys: pytest.CaptureFixture[str]) -> None:
    """Prices and quantities have the decimals that they had then, not those of today."""
    assert fills(two_days, capsys, EventFilter(str(TODAY), fills=True)) == [
        "14:13:20.000 U1     A2   executed  SELL      100 OAK          100.00 match 1",
        "14:13:20.000 U1     A1   executed  BUY       100 OAK          100.00 match 1",
    ]
    for wanted in (EventFilter(str(TOMORROW), fills=True), EventFilter(fills=True)):
        assert fills(two_days, capsys, wanted) == [
            "14:13:20.000 U1     A2   executed  SELL        1 OAK        10000.00 match 2",
            "14:13:20.000 U1     A1   executed  BUY         1 OAK        10000.00 match 2",
        ]


def test_what_is_named_is_chosen(two_days: NodeFolder, capsys: pytest.CaptureFixture[str]) -> None:
    """Refusals have their reason by name, and everything stands in the order of the log."""
    said = fills(two_days, capsys, EventFilter(user="U1", account="A1", symbol="OAK"))
    assert [line.split(maxsplit=3)[3] for line in said] == [
        "accepted  BUY         1 OAK        10000.00",
        "executed  BUY         1 OAK        10000.00 match 2",
        "rejected  BUY         1 OAK                 BAD_PRICE",
    ]
    said = fills(two_days, capsys, EventFilter(user="ADMIN"))
    assert [line.split(maxsplit=2)[2] for line in said] == [
        "applied    START_DAY",
        "applied    SET_PHASE",
    ]
    assert (
        log_events.events(two_days.path, None, EventFilter(str(TODAY), symbol="ELM"), Form.TEXT)
        == 0
    )
    assert "phase" in capsys.readouterr().out


def test_objects_and_rows_say_the_same(
    two_days: NodeFolder, capsys: pytest.CaptureFixture[str]
) -> None:
    """In a row, text that a spreadsheet would take for a formula is marked as text."""
    assert log_events.events(two_days.path, None, EventFilter(str(TODAY)), Form.JSON) == 0
    objects = [json.loads(line) for line in capsys.readouterr().out.splitlines()]
    assert log_events.events(two_days.path, None, EventFilter(str(TODAY)), Form.CSV) == 0
    rows = list(csv.DictReader(io.StringIO(capsys.readouterr().out)))
    assert len(rows) == len(objects) > 5
    for cells, item in zip(rows, objects, strict=True):
        text = item.pop("client_order_id", "")
        assert cells.pop("client_order_id") == (f"'{text}" if text == EVIL.decode() else text)
        assert {name: value for name, value in cells.items() if value} == {
            name: str(value) for name, value in item.items()
        }
    assert any(item["what"] == "accepted" and item["order"] == 2 for item in objects)


def test_a_day_that_is_not_there_is_said_to_be_so(two_days: NodeFolder) -> None:
    """The refusal names the days that there are."""
    with pytest.raises(SettingsError, match=r"no events for 2020-01-01(.|\n)*2026-09-21"):
        log_events.events(two_days.path, None, EventFilter("20200101"), Form.TEXT)


def test_events_that_are_still_being_fetched_are_counted(
    two_days: NodeFolder, capsys: pytest.CaptureFixture[str]
) -> None:
    """A hole must not look like a quiet hour."""
    file = two_days.path / "archive" / str(TODAY) / "events.log"
    data = bytearray(file.read_bytes())
    data[-256:] = bytes(256)
    file.write_bytes(data)
    assert log_events.events(two_days.path, None, EventFilter(str(TODAY)), Form.TEXT) == 1
    assert "n1: 2 events are still missing" in capsys.readouterr().err


@pytest.mark.parametrize("damage", ["empty", "cut", "first sector lost"])
def test_a_torn_day_is_not_printed_as_if_it_were_complete(
    two_days: NodeFolder, capsys: pytest.CaptureFixture[str], damage: str
) -> None:
    file = two_days.path / "archive" / str(TODAY) / "events.log"
    data = file.read_bytes()
    torn = {"empty": b"", "cut": data[:1024], "first sector lost": bytes(512) + data[512:]}
    file.write_bytes(torn[damage])
    assert log_events.events(two_days.path, None, EventFilter(str(TODAY)), Form.TEXT) == 1
    assert "n1: the archived events of 2026-09-21 are incomplete" in capsys.readouterr().err


def test_a_day_whose_end_is_stored_with_the_next_day_is_complete(tmp_path, monkeypatch, capsys):
    """Earlier releases could end one day and start the next in the same entry."""
    day = Day(tmp_path / "n1")
    trade(day, 1)
    day.administer(ac.EndDay)
    day.roll(TODAY)
    day.administer(ac.StartDay, TOMORROW, NOW_NS)
    day.end()
    use_stopped_nodes(monkeypatch, day.folder)
    file = day.folder.path / "archive" / str(TODAY) / "events.log"
    assert EventKind.DAY_ENDED not in file.read_bytes()[::EVENT_BYTES]
    assert len(fills(day.folder, capsys, EventFilter(str(TODAY), fills=True))) == 2
    check_archive(day.folder, [file], None, no_progress)

    file.write_bytes(file.read_bytes()[:-EVENT_BYTES])
    assert log_events.events(day.folder.path, None, EventFilter(str(TODAY)), Form.TEXT) == 1
    with pytest.raises(ArchiveDamaged, match="is incomplete"):
        check_archive(day.folder, [file], None, no_progress)


def test_what_happened_before_the_command_is_waited_for(
    two_days: NodeFolder, monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str]
) -> None:
    """A running node has events that it writes a moment later; one that hangs is named."""
    whole = two_days.events.read_bytes()
    behind = 2  # the last order, and its refusal
    two_days.events.write_bytes(whole[: -behind * EVENT_BYTES])
    last = int.from_bytes(whole[-EVENT_BYTES + 8 : -EVENT_BYTES + 16], "little")
    running = [SimpleNamespace(event_seq=last)]
    monkeypatch.setattr(node_choice, "running_statuses", lambda _data: running)
    monkeypatch.setattr(node_choice, "WRITTEN_S", 0.0)
    assert log_events.events(two_days.path, None, EventFilter(), Form.JSON) == 1
    printed = capsys.readouterr()
    before = printed.out.splitlines()
    assert f"n1: the node is {behind} events behind" in printed.err
    monkeypatch.setattr(node_choice, "WRITTEN_S", 60.0)
    monkeypatch.setattr(node_choice.time, "sleep", lambda _s: two_days.events.write_bytes(whole))
    assert len(fills(two_days, capsys, EventFilter())) > len(before)


def test_days_that_could_not_be_archived_are_told_apart(
    two_days: NodeFolder, capsys: pytest.CaptureFixture[str]
) -> None:
    """A full disk leaves both in the current file."""
    before = fills(two_days, capsys, EventFilter(str(TODAY), fills=True))
    archived = two_days.path / "archive" / str(TODAY) / "events.log"
    two_days.events.write_bytes(archived.read_bytes() + two_days.events.read_bytes())
    archived.unlink()
    assert fills(two_days, capsys, EventFilter(str(TODAY), fills=True)) == before
    assert len(fills(two_days, capsys, EventFilter(str(TOMORROW), fills=True))) == 2


def test_a_day_between_that_was_moved_away_is_said_to_lack(
    two_days: NodeFolder, capsys: pytest.CaptureFixture[str]
) -> None:
    """Changes in the missing events are unknown, so the command fails."""
    two_days.events.write_bytes(two_days.events.read_bytes()[5 * 128 :])
    assert log_events.events(two_days.path, None, EventFilter(str(TODAY)), Form.TEXT) == 1
    assert "are missing; prices are correct unless" in capsys.readouterr().err


def test_decimals_are_looked_for_in_the_log_only_where_they_changed(two_days: NodeFolder) -> None:
    """From the day after the change on, nothing is replayed. Old days may be packed."""
    (change,) = rescalings(two_days, 1, [])
    list(pack_in_steps(two_days.path / "archive" / str(TODAY) / "events.log", width=128))
    assert rescalings(two_days, 1, []) == [change]
    assert (change.instrument_id, change.scale_before) == (1, 0)
    assert rescalings(two_days, change.event_seq + 1, []) == []


@pytest.mark.parametrize("text", ["=1+1", "+1", "-1", "@SUM(A1)", "\t=1", "\r=1", "\x1b[2J"])
def test_users_text_stays_text(text: str) -> None:
    """It is no formula in a cell, and no control sequence in a terminal."""
    assert inert(text)[0] in "'\\"
    assert plain(text).isprintable()
    line = EventLine(1, "2026-12-21T10:00:00.000000000Z", "accepted", symbol=text, quantity="1")
    assert text_line(line, "").isprintable()
    assert row(line)[5] == inert(text)


@pytest.mark.parametrize("kind", [*CommandKind, *LaterKind], ids=str)
def test_every_command_of_an_administrator_has_its_name(kind: int) -> None:
    """A number would be looked up in the source."""
    event = unpack_event(bytes(EVENT_BYTES))._replace(kind=EventKind.ADMIN_APPLIED, qty=kind)
    assert event_line(EVENT.pack(*event), 0, LogNames({}, {}, {}), 0).reason == kind.name


def test_a_dividend_and_a_delisting_show_their_payments(tmp_path, monkeypatch, capsys):
    day = Day(tmp_path / "n1")
    day.say(order(1))
    day.administer(ac.SetPhase, 1, Phase.HALTED)
    for _ in range(2):
        day.administer(ac.PayDividend, 1, 485_000, 17)
    day.administer(ac.Delist, 1, 55_000_000, 18)
    day.end()
    use_stopped_nodes(monkeypatch, day.folder)
    lines = [" ".join(line.split()[1:]) for line in fills(day.folder, capsys, EventFilter())]
    assert lines[lines.index("action OAK 0.485 PAY_DIVIDEND key 17") :] == [
        "action OAK 0.485 PAY_DIVIDEND key 17",
        "U1 A1 restated BUY 100 OAK 99.51 DIVIDEND",
        "A1 payment 1000000 OAK 0.485 PAY_DIVIDEND received 485000.00",
        "A2 payment 1000000 OAK 0.485 PAY_DIVIDEND received 485000.00",
        "ADMIN applied PAY_DIVIDEND",
        "ADMIN applied PAY_DIVIDEND KEY_REPEATED",
        "action OAK 55.00 DELIST key 18",
        "U1 A1 canceled BUY 100 OAK 99.51 DELISTED",
        "A1 payment 1000000 OAK 55.00 DELIST received 55000000.00",
        "A2 payment 1000000 OAK 55.00 DELIST received 55000000.00",
        "phase OAK CLOSED",
        "ADMIN applied DELIST",
    ]

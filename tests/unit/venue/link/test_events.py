"""The half of the link that reads: alone, as a process uses it that sends no commands."""

import io
import random
from dataclasses import dataclass, field

import msgspec
import pytest

from oms.bounds import EVENT_BYTES
from oms.messages.admin_commands import AddInstrument, EndDay
from oms.messages.commands import Login
from oms.messages.directory_changes import RecentChanges
from oms.messages.directory_parts import SETTINGS
from oms.messages.enums import EventKind, Phase
from oms.messages.event_records import unpack_events
from oms.runtime.process_log import Log
from oms.venue.link.directory import DirectoryIndex
from oms.venue.link.events import VenueEvents
from tests.support.link_venue import CLUSTER_ID, NODES, LinkVenue, start_day
from tests.support.seeds import seed_of_this_run

NEVER_NS = 1 << 62


@dataclass
class Reading:
    """Keeps the events it gets, and what was known when they came."""

    data: bytes = b""
    leaders: int = 0
    directories: list[DirectoryIndex] = field(default_factory=list)
    known: list[tuple[int, int]] = field(default_factory=list)  # events read, instruments

    def take_events(self, data: bytes) -> None:
        self.data += data
        self.known.append((len(self.data) // EVENT_BYTES, len(self.directories[-1].instruments)))

    def directory_changed(self, directory: DirectoryIndex) -> None:
        self.directories.append(directory)

    def leader_changed(self) -> None:
        self.leaders += 1


class Reader:
    """Stands where the fake venue has a whole link."""

    def __init__(self, venue: LinkVenue) -> None:
        self.told = Reading()
        self.log_text = io.StringIO()
        self.events = VenueEvents(
            self.told, wires=venue, node_ids=NODES, cluster_id=CLUSTER_ID, clock=venue.clock,
            log=Log("reader", self.log_text),
        )  # fmt: skip
        self.tick = self.events.tick


@pytest.fixture
def reader(venue: LinkVenue) -> Reader:
    """It has come to a venue that has a past."""
    reading = Reader(venue)
    venue.link = reading
    venue.start()
    return reading


def add(number: int, client_seq: int) -> AddInstrument:
    """The administrator's command for one more instrument."""
    symbol = b"NEW%d" % number
    return AddInstrument(
        1, 1, client_seq, NEVER_NS, number, symbol, 1, 100, 10_000, 0, 500, Phase.CONTINUOUS
    )


def test_every_event_comes_once_and_in_order(venue: LinkVenue, reader: Reader) -> None:
    """Whatever frames are lost, the log's bytes are the reader's."""
    seed = int(seed_of_this_run())
    print(f"seed={seed}")
    draw = random.Random(seed)
    start = len(venue.events)
    venue.apply([Login(1, 4711, 1)])
    for number in range(3, 13):
        venue.apply([add(number, number - 2)], lost=draw.random() < 0.5)
        if draw.random() < 0.3:
            venue.run()
    venue.statuses()
    venue.pass_time(2)
    assert reader.told.data == venue.events[start:]
    assert reader.told.leaders == 1


def test_names_are_known_before_what_happens_to_them(venue: LinkVenue, reader: Reader) -> None:
    """One frame with two new instruments: it is handed on in pieces, the directory between them."""
    venue.apply([Login(1, 4711, 1)])
    venue.apply([add(3, 1), add(4, 2)])
    venue.run()
    kinds = [event.kind for event in unpack_events(reader.told.data)]
    for at, kind in enumerate(kinds, 1):
        if kind == EventKind.DIRECTORY_CHANGED:
            later = [names for count, names in reader.told.known if count > at]
            assert all(names >= 2 + kinds[:at].count(kind) for names in later)
    assert kinds.count(EventKind.DIRECTORY_CHANGED) == 2
    assert b"NEW4" in reader.told.directories[-1].instruments


def test_trading_date_is_that_of_the_events_read(venue: LinkVenue, reader: Reader) -> None:
    """It changes with the event that starts the day."""
    date = reader.events.trading_date
    venue.apply([Login(1, 4711, 1)])
    venue.apply([EndDay(1, 1, 1, NEVER_NS)])
    venue.apply([])  # an entry for the sweep
    assert reader.events.trading_date == date
    venue.apply([start_day(1, 1, 2, date + 1)])
    assert reader.events.trading_date == date + 1
    assert reader.events.midnight_ns > 0


def test_only_changed_rows_are_read(venue, reader):
    venue.apply([Login(1, 4711, 1), add(3, 1)])
    venue.run()
    before, after = reader.told.directories
    changed = after.changed_since(before.views)
    assert after.instruments == before.instruments | {b"NEW3": 3}
    assert len(changed.instruments) == 1
    assert changed.users == []


def test_rows_that_do_not_fit_cause_a_full_reload(venue, reader, monkeypatch):
    monkeypatch.setattr(RecentChanges, "between", lambda *_, **__: SETTINGS)
    venue.apply([Login(1, 4711, 1), add(3, 1)])
    venue.run()
    whole = msgspec.structs.replace(venue.engine.directory(), event_seq=venue.engine.event_seq)
    assert reader.told.directories[-1].views == whole
    assert reader.events.has_delivered(venue.engine.event_seq)

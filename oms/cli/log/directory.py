"""Reads a node's log, and the names for its numbers, also of a stopped venue."""

import time
from collections.abc import Sequence
from pathlib import Path
from typing import Final, NamedTuple

from oms.admin.follower_reads import FollowerReads
from oms.admin.requests import NoAnswer, NodeRequests, RequestRefused
from oms.bounds import EVENT_BYTES
from oms.cli.progress import progress
from oms.datadir.cluster_file import read_cluster
from oms.datadir.folder import is_of_several
from oms.errors import StorageError
from oms.local import node_log
from oms.local.venue import LocalVenue
from oms.messages import link, views
from oms.messages.enums import CommandKind, EventKind
from oms.messages.event_records import unpack_event
from oms.venue.node.engine import make_engine
from oms.venue.node.events.event_file import AllEvents
from oms.venue.node.recovery import skip_orders, snapshot_shelf
from oms.venue.node.recovery.log_replay import LogReplay
from oms.venue.node.recovery.snapshot_shelf import NodeFolder
from oms.venue.replication.journal_reader import JournalReader

ANSWER_S: Final = 1.0
RECORDS: Final = 8_192  # read at once
_CHANGED: Final = int(EventKind.DIRECTORY_CHANGED)
_LOST: Final = 0  # The kind of a record that a power cut has replaced with zeros.


class Rescaled(NamedTuple):
    """An instrument's quantities and prices have other decimals from this event on."""

    event_seq: int
    instrument_id: int
    scale_before: int


def directory_of(data: Path, folder: NodeFolder) -> views.Directory:
    """The present directory, or that of the stopped venue. Raises: SettingsError."""
    venue = LocalVenue.open(data)
    if not venue.folder.may_ask:
        return kept_directory(folder)
    with NodeRequests(venue.nodes, venue.keys) as requests:
        for node_id in venue.asked():
            try:
                status = requests.ask(node_id, link.GetStatus(), link.Status, ANSWER_S)
                if status.accepting:
                    followers = FollowerReads(requests, time.monotonic_ns)
                    if found := followers.read(link.GetDirectory(), views.Directory, status):
                        return found
                return requests.ask(node_id, link.GetDirectory(), views.Directory, ANSWER_S)
            except (NoAnswer, RequestRefused):
                continue
    return kept_directory(folder)


def running_statuses(data: Path) -> list[link.Status]:
    """The statuses of the nodes that respond, also of those on other hosts."""
    venue = LocalVenue.open(data)
    with node_log.log_requests(venue) as requests:
        asked = None if is_of_several(data) else venue.asked()
        answers = requests.ask_all(link.GetStatus(), link.Status, ANSWER_S, asked).values()
    return [status for status in answers if status is not None]


def is_unconfirmed(data: Path, statuses: Sequence[link.Status]) -> bool:
    """Whether other hosts may have later entries, because no leader reports the log's end."""
    has_others = is_of_several(data) and len(read_cluster(data).nodes) > 1
    return has_others and not any(status.role == "leader" for status in statuses)


def kept_directory(folder: NodeFolder) -> views.Directory:
    """The directory from the node's files. Raises: SettingsError."""
    engine = make_engine(folder.engine)
    _, snapshots = snapshot_shelf.load_all(folder)
    events = AllEvents(folder.events)
    events.close()
    if snapshots and snapshots[0].event_seq >= events.event_seq:
        engine.restore(bytes(snapshots[0].state))
        return engine.directory()
    with open_log(folder, has_archive=False) as reader:
        replay = LogReplay(engine, snapshots=snapshots, skips=skip_orders.load(folder.path))
        with progress(f"{folder.node_id} replaying", "entries") as on_progress:
            replay.run(reader, on_progress=on_progress)
    if not engine.has_genesis:
        raise StorageError(
            what=f"cannot read the accounts and instruments from {folder.node_id}",
            why="the node is not running, and its snapshots and log are not sufficient to rebuild"
            " its state",
            do="start the venue with `oms up`, or choose another node with --node",
            read="docs/logs.md, Inspect and verify the log",
        )
    return engine.directory()


def rescalings(folder: NodeFolder, from_event_seq: int, faults: list[str]) -> list[Rescaled]:
    """Changes of decimals, with the former ones, which only a replay has. Raises: SettingsError.

    A fault is appended to `faults` if missing events can hide a change.
    """
    wanted = _find_rescalings(folder, from_event_seq, faults)
    if not wanted:
        return []
    engine = make_engine(folder.engine)
    scales: dict[int, int] = {}
    found: list[Rescaled] = []

    def add_rescalings(data: bytes) -> None:
        if _CHANGED not in data[::EVENT_BYTES]:
            return
        for event_seq, instrument_id in _rescalings_in(data):
            before = scales.get(instrument_id)
            if event_seq >= from_event_seq and before is not None:
                found.append(Rescaled(event_seq, instrument_id, before))
        scales.update((i.instrument_id, i.quantity_scale) for i in engine.directory().instruments)

    _, snapshots = snapshot_shelf.load_all(folder)
    with open_log(folder) as reader:
        skips = skip_orders.load(folder.path)
        replay = LogReplay(engine, snapshots=snapshots, skips=skips, on_events=add_rescalings)
        with progress(f"{folder.node_id} replaying", "entries") as on_progress:
            replay.run(reader, on_progress=on_progress)
    found_changes = [(item.event_seq, item.instrument_id) for item in found]
    if found_changes[: len(wanted)] != wanted:
        raise StorageError(
            what="cannot determine the decimal places of that day's prices",
            why="an instrument's decimal places have changed since, and this node no longer has"
            " the earlier log",
            do="choose another node with --node, or move the archived days back",
            read="docs/logs.md, Inspect and verify the log",
        )
    return found


def _find_rescalings(
    folder: NodeFolder, from_event_seq: int, faults: list[str]
) -> list[tuple[int, int]]:
    events = AllEvents(folder.events)
    found: list[tuple[int, int]] = []
    try:
        at, lost = from_event_seq, 0
        while kinds := events.kinds(at):
            if not lost and _LOST in kinds:
                lost = at + kinds.index(_LOST)
            place = kinds.find(_CHANGED)
            while place >= 0:
                found += _rescalings_in(events.read(at + place, 1))
                place = kinds.find(_CHANGED, place + 1)
            at += len(kinds)
        if lost or at <= events.event_seq:
            last = (lost or at) - 1
            faults.append(
                f"some events after event {last} are missing; prices are"
                " correct unless those events changed an instrument's decimal places"
            )
    finally:
        events.close()
    return found


def _rescalings_in(data: bytes) -> list[tuple[int, int]]:
    kinds, found = data[::EVENT_BYTES], list[tuple[int, int]]()
    at = kinds.find(_CHANGED)
    while at >= 0:
        event = unpack_event(data, at * EVENT_BYTES)
        if event.qty == CommandKind.SET_SCALES:
            found.append((event.event_seq, event.order_id))
        at = kinds.find(_CHANGED, at + 1)
    return found


def open_log(folder: NodeFolder, *, has_archive: bool = True) -> JournalReader:
    """A node's log; without the archive only the part that a start reads."""
    with progress(f"{folder.node_id} reading", "bytes") as on_progress:
        return node_log.open_log(folder, has_archive=has_archive, on_progress=on_progress)

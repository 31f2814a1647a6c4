"""Makes the messages that a login has carried over from its session's earlier streams.

`day.py` calls it for each CARRIED event. The day's file and the file before it are indexed when
they are first needed, with the code that a node uses for the same purpose.
"""

import contextlib
import functools
from collections.abc import Iterator
from pathlib import Path

from oms.cli.fix.messages import FixMessage, Speaker
from oms.messages.delivery import FIRST_CARRIED
from oms.messages.event_records import unpack_event
from oms.venue.node.events.event_file import EventFile, archived
from oms.venue.node.events.previous_day import index_day
from oms.venue.node.events.session_streams import FileStreams, Run, read_carried, runs_before


class CarriedMessages:
    """`node` is the directory of the node to which the day's `file` belongs."""

    def __init__(self, node: Path, file: EventFile, speaker: Speaker, faults: list[str]) -> None:
        self._node, self._file = node, file
        self._speaker = speaker
        self._faults = faults

    def of(self, event_seq: int, nonce: int) -> Iterator[FixMessage]:
        """Yield the messages of a CARRIED event, with the time of its login."""
        record = self._file.read(event_seq, 1)
        event, number = unpack_event(record), FIRST_CARRIED
        with contextlib.ExitStack() as files:
            previous = functools.cache(lambda: self._index_previous(files))

            def runs() -> Iterator[Run]:
                if self._today is not None:
                    login_position = event_seq - 2 - self._file.base
                    yield from runs_before(event.session_id, login_position, self._today, previous)

            while number <= event.out_seq:
                records, missing = read_carried(record, runs(), number)
                said = () if missing else self._speaker.say(records, nonce)
                messages = [one for one in said if one.number >= number]
                yield from (one._replace(time_ns=event.timestamp_ns) for one in messages)
                last = messages[-1].number if messages else missing or event.out_seq
                if not messages:
                    self._faults.append(
                        f"this node lacks the events of messages {number} to {last}; try --node"
                    )
                number = last + 1

    @functools.cached_property
    def _today(self) -> FileStreams | None:
        return _streams_of(self._file)

    def _index_previous(self, files: contextlib.ExitStack) -> FileStreams | None:
        for path in archived(self._node):
            with contextlib.suppress(OSError):  # The messages are then reported as missing.
                file = EventFile.open(path)
                if file.base < file.event_seq == self._file.base:
                    files.callback(file.close)
                    return _streams_of(file)
                file.close()
        return None


def _streams_of(file: EventFile) -> FileStreams | None:
    day = index_day(file)
    return None if day is None else day.streams

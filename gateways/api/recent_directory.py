"""Keeps a node's directory for the settings that the gateway's own copy does not follow.

The dialects read fee rates and kill switches through `Venue.recent_directory`. A directory can be
large, so a node's answer is used until the next administrative command, and for FRESH_MS at most.
"""

from collections import deque
from collections.abc import Callable
from typing import Final

from oms.gateways.api.questions import Questions
from oms.gateways.api.reader import EventReader
from oms.messages.enums import EventKind
from oms.messages.link import GetDirectory
from oms.messages.views import Directory
from oms.messages.words import NS_PER_MS

FRESH_MS: Final = 1_000
_COMMANDS_MAX: Final = 4_096


class RecentDirectory:
    """The directory as a node has last reported it. `log_ns` returns the log's time."""

    def __init__(
        self, questions: Questions, reader: EventReader, log_ns: Callable[[], int]
    ) -> None:
        self._questions = questions
        self._reader = reader
        self._log_ns = log_ns
        self._directory: Directory | None = None
        self._read_seq = self._fresh_until_ns = 0
        # The event numbers and times of the latest administrative commands.
        self.commands: deque[tuple[int, int]] = deque([(0, 0)], maxlen=_COMMANDS_MAX)
        reader.handlers[int(EventKind.ADMIN_APPLIED)] = self._note_change

    def _note_change(self, _data: bytes, _offset: int) -> None:
        self.commands.append((self._reader.event_seq, self._reader.time_ns))

    async def read(self, min_seq: int = 0) -> Directory:
        """The directory. With `min_seq`, it includes at least that event. Raises: Refusal."""
        now_ns, min_seq = self._log_ns(), max(min_seq, self.commands[-1][0])
        if self._directory is None or self._read_seq < min_seq or now_ns >= self._fresh_until_ns:
            found = await self._questions.ask(GetDirectory(), Directory, min_seq)
            self._directory, self._read_seq = found
            self._fresh_until_ns = now_ns + FRESH_MS * NS_PER_MS
        return self._directory

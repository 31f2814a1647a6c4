"""Keeps a node's directory for the settings that the gateway's own copy does not follow.

The dialects read fee rates and kill switches through `Venue.recent_directory`. A node's answer is
used until the next administrative command, and for FRESH_MS at most.
"""

import asyncio
from collections import deque
from collections.abc import Callable
from typing import Final

from msgspec.structs import replace

from oms.gateways.api.nodes.questions import Questions
from oms.gateways.api.nodes.reader import EventReader
from oms.messages.directory_parts import RowSelection, session_in
from oms.messages.enums import CommandKind, EventKind
from oms.messages.event_records import unpack_event
from oms.messages.link import GetDirectory
from oms.messages.views import Directory
from oms.messages.words import NS_PER_MS

FRESH_MS: Final = 1_000
_COMMANDS_MAX: Final = 4_096
_MOVES_SHARES: Final = frozenset((CommandKind.DEPOSIT_SHARES, CommandKind.TRANSFER))


class RecentDirectory:
    """The directory as a node has last reported it. `log_ns` returns the log's time."""

    def __init__(
        self, questions: Questions, reader: EventReader, log_ns: Callable[[], int]
    ) -> None:
        self._questions = questions
        self._reader = reader
        self._log_ns = log_ns
        self._parts: dict[int, tuple[Directory, int]] = {}  # by session ID, with their last events
        self._fresh_until_ns = 0
        # By session ID and `min_seq`, these are set when the queries for `_parts` have ended.
        self._queries: dict[tuple[int, int], asyncio.Event] = {}
        # The event numbers and times of the latest administrative commands.
        self.commands: deque[tuple[int, int]] = deque([(0, 0)], maxlen=_COMMANDS_MAX)
        self.shares_moved_seq = 0  # The last observed deposit, withdrawal or transfer of shares.
        reader.handlers[int(EventKind.ADMIN_APPLIED)] = self._note_change

    def _note_change(self, data: bytes, offset: int) -> None:
        if unpack_event(data, offset).qty in _MOVES_SHARES:
            self.shares_moved_seq = self._reader.event_seq
        self.commands.append((self._reader.event_seq, self._reader.time_ns))

    async def read(self, min_seq: int = 0, *, session_id: int = 0) -> Directory:
        """Return the settings, and the session's row as the only row. Raises: Refusal.

        With `min_seq`, the result includes at least that event.
        """
        now_ns, min_seq = self._log_ns(), max(min_seq, self.commands[-1][0])
        if now_ns >= self._fresh_until_ns:
            self._parts, self._fresh_until_ns = {}, now_ns + FRESH_MS * NS_PER_MS
            self._queries = {}
        parts = self._parts  # A response that arrives after they have expired is not kept.
        if query := self._queries.get((session_id, min_seq)):
            await query.wait()  # If that query fails or is canceled, this caller sends its own.
        if session_id not in parts or parts[session_id][1] < min_seq:
            queries, query = self._queries, asyncio.Event()
            queries[session_id, min_seq] = query
            try:
                parts[session_id] = await self._ask(session_id, min_seq)
            finally:
                queries.pop((session_id, min_seq), None)
                query.set()
        return parts[session_id][0]

    async def _ask(self, session_id: int, min_seq: int) -> tuple[Directory, int]:
        request = GetDirectory(wanted=RowSelection(session_ids=(session_id,)))
        found, read_seq = await self._questions.ask(request, Directory, min_seq)
        own = [one] if (one := session_in(found, session_id)) else []
        part = replace(found, instruments=[], participants=[], accounts=[], users=[], sessions=own)
        return part, read_seq

"""The link of an API gateway, connected to the venue in memory instead of to nodes."""

from types import SimpleNamespace

import msgspec

from oms.lab.venue import NODE_ID, Member
from oms.messages.enums import EventKind
from oms.wire.transport.keys import Role
from tests.scenarios.world import NOT_AFTER_NS


class MemoryLink(Member):
    """Has the methods of `VenueLink`, its `events` and its clock that the API uses."""

    leader = SimpleNamespace(leader_id=NODE_ID)
    standby = SimpleNamespace(wake=lambda: True)
    events_base = 0

    def __init__(self, stage):
        self.events = self
        self.events_base = 0
        self.gateway = None
        self._stage = stage
        self._read = self._asking = self._session_id = None

    event_seq = whole_seq = property(lambda self: self._stage.events.event_seq)
    directory = property(lambda self: self._stage.directory)
    trading_date = property(lambda self: self._stage.directory.trading_date)

    def log_ns(self):
        return self._stage.now_ns

    def log_ahead_ns(self):
        return 0

    def monotonic_ns(self):
        return self._stage.monotonic_ns

    def not_after_ns(self):
        return NOT_AFTER_NS

    def read_events(self, read, _interests):
        self._read = read
        self._stage.listeners.append(self._hear)

    def close(self):
        self._stage.listeners.remove(self._hear)

    def _hear(self, data, events):
        if any(event.kind == EventKind.DIRECTORY_CHANGED for event in events):
            self.gateway.directory_changed(self.directory)
        if data:
            self._read(data)

    def read(self, request, use, _wanted):
        answer = self._stage.queries.answer(request, Role.GATEWAY)
        assert use(msgspec.msgpack.encode(answer))

    def read_state(self, request, answer, use, min_seq):
        self.read(
            request,
            lambda body: use(msgspec.msgpack.decode(body, type=answer), self.event_seq),
            min_seq,
        )

    def has_been_current(self):
        return True

    def has_directory_at(self, _event_seq):
        return True

    def cancel(self, _question):
        """Every question is answered at once."""

    def login(self, session_id, asking):
        self._session_id, self._asking = session_id, asking
        self._stage.log_in(session_id, self)

    def logged_in(self, login):
        window = SimpleNamespace(session_id=self._session_id, conn_epoch=login.conn_epoch)
        self._asking.logged_in(window, login)

    def submit(self, _window, commands):
        self._stage.submit(commands)

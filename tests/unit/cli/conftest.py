"""A venue for what is typed: its nodes share one real engine."""

import contextlib
from types import SimpleNamespace

import pytest

from oms.cli.admin import administrator
from oms.messages.admin_commands import AddParticipant
from tests.unit.admin.test_session import FakeVenue, session

FIRST = {1: "VENUE", 2: "ONE", 3: "TWO", 4: "THREE", 5: "FOUR", 6: "FIVE"}


@pytest.fixture
def venue(monkeypatch: pytest.MonkeyPatch) -> FakeVenue:
    """Whatever is typed goes to its engine; the log names its participants, and those added."""
    made = FakeVenue()

    def participants(_folder: object, _numbers: object = ()) -> dict[int, str]:
        added = [item for item in made.submitted if isinstance(item, AddParticipant)]
        return FIRST | {item.participant_id: item.name.decode() for item in added}

    monkeypatch.setattr(administrator, "check_majority", lambda _venue: None)
    monkeypatch.setattr(administrator, "NodeRequests", lambda *_: contextlib.nullcontext())
    monkeypatch.setattr(administrator, "AdminSession", lambda _requests: session(made))
    monkeypatch.setattr(
        administrator.LocalVenue, "open", lambda _: SimpleNamespace(nodes=[], keys=None)
    )
    folder = SimpleNamespace(
        venue=SimpleNamespace(time_zone="America/New_York"), is_operators=False
    )
    monkeypatch.setattr(administrator, "open_folder", lambda _data: folder)
    monkeypatch.setattr(administrator, "participants", participants)
    return made

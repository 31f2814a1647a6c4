"""A venue for what is typed: its nodes share one real engine."""

from pathlib import Path
from types import SimpleNamespace

import pytest

from oms.cli.admin import administrator
from oms.local import venue_host
from tests.unit.admin.test_session import FakeVenue, session


@pytest.fixture
def venue(monkeypatch: pytest.MonkeyPatch, tmp_path: Path) -> FakeVenue:
    """Whatever is typed goes to its engine."""
    made = FakeVenue()
    folder = SimpleNamespace(
        venue=SimpleNamespace(time_zone="America/New_York"), is_operators=False
    )
    opened = SimpleNamespace(
        nodes=[], keys=None, folder=folder, requests=lambda: None, close=lambda: None
    )
    opened.timetable = tmp_path / "timetable.toml"
    monkeypatch.setattr(venue_host, "check_majority", lambda _venue: None)
    monkeypatch.setattr(venue_host, "AdminSession", lambda _requests: session(made))
    monkeypatch.setattr(venue_host, "NEW_NAMES_S", 0)
    monkeypatch.setattr(administrator.LocalVenue, "open", lambda _: opened)
    return made

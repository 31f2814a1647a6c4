"""The fixtures of the tests of backups."""

import pytest

from tests.support.backups import StoppedVenue


@pytest.fixture
def stopped(tmp_path, monkeypatch):
    return StoppedVenue(tmp_path / "venue", monkeypatch)


@pytest.fixture
def out(tmp_path):
    return tmp_path / "backup"

"""These tests interrupt the process and not the host, so they need no syncs or large segments."""

import pytest

from tests.unit.local.resize.stopped_venues import SEGMENT_BYTES


@pytest.fixture(autouse=True)
def cheap_files(monkeypatch):
    monkeypatch.setattr("oms.venue.replication.journal_folder.FIRST_SEGMENT_BYTES", SEGMENT_BYTES)
    monkeypatch.setattr("os.fsync", lambda _: None)
    monkeypatch.setattr("oms.runtime.system.sync_data", lambda _: None)

"""Several machines on one: every address counts as this machine's, and journals are small."""

from pathlib import Path

import pytest

from oms.local import host as host_module
from oms.venue.replication import journal_folder
from tests.unit.local.site.folders import make


@pytest.fixture(autouse=True)
def other_machines(monkeypatch: pytest.MonkeyPatch) -> None:
    """Every address is one of this machine; journals are small."""
    monkeypatch.setattr(journal_folder, "FIRST_SEGMENT_BYTES", 1 << 16)
    monkeypatch.setattr(host_module, "bind_error", lambda _host, _port: None)


@pytest.fixture
def site(tmp_path: Path) -> Path:
    """New folders for a venue on several machines."""
    make(tmp_path / "site")
    return tmp_path / "site"

"""The timetable's process prints why it cannot run, and its exit code shows whether a restart may
help.
"""

import json
import os
import sys
from pathlib import Path

import pytest

from oms.datadir.processes import TIMETABLE
from oms.venue.metrics.companion import become
from oms.venue.timetable.main import follow


def test_a_folder_without_a_venue_ends_it(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, capfd: pytest.CaptureFixture[str]
) -> None:
    monkeypatch.setattr(sys, "argv", ["main", "--settings", str(tmp_path / "timetable.toml")])
    monkeypatch.setattr("oms.runtime.temporary_files.keep_in", lambda _: None)  # It is global.
    assert become(TIMETABLE, follow) == os.EX_CONFIG
    said = json.loads(capfd.readouterr().err)
    assert (said["process"], said["event"]) == ("timetable", "cannot_start")
    assert "there is no venue in" in said["reason"]

"""The metrics address of the history's and the timetable's process is that in their settings."""

import io
import json
from pathlib import Path

import pytest

from oms.datadir.ports import free_ports
from oms.venue.metrics.companion import TARGETS_FILE, Companion, place_of
from oms.venue.metrics.counted_log import CountedLog
from tests.support.http_client import fetch


def said(data: Path, settings: str) -> dict[str, str]:
    """The line that a process logs about its metrics address when it starts."""
    (data / "history.toml").write_bytes(settings.encode())
    log = io.StringIO()
    Companion(data, "history", CountedLog("history", log, role="process"))
    return json.loads(log.getvalue() or "{}")


def test_it_answers_where_its_settings_say(tmp_path: Path) -> None:
    [port] = free_ports(1)
    place = f"127.0.0.2:{port}"
    assert said(tmp_path, f'\N{BYTE ORDER MARK}metrics = "{place}"\r\n')["address"] == place
    assert fetch(f"http://{place}/livez").ok().content == b"ok\n"


def test_it_is_nowhere_if_they_say_so(tmp_path: Path) -> None:
    assert said(tmp_path, 'metrics = ""') == {}


@pytest.mark.parametrize(
    ("settings", "reason"),
    [
        ('metrics = "9100"', "must have the form HOST:PORT"),  # not every address of the machine
        ("metrics = 9100", "must have the form HOST:PORT"),
        ('metrics = "127.0.0.1:http"', "the port must be a number"),
        ('metrics = "127.0.0.1:65536"', "the port must be a number"),
        ("metrics = = 1", "Invalid value"),
    ],
)
def test_an_address_that_cannot_be_had_is_told(tmp_path: Path, settings: str, reason: str) -> None:
    """The process does its work all the same."""
    found = said(tmp_path, settings)
    assert found["event"] == "metrics_not_served"
    assert reason in found["reason"]


def test_a_port_left_open_is_the_one_that_was_written_down(tmp_path: Path) -> None:
    """On the host that the settings name; without settings on this machine alone."""
    assert place_of(tmp_path, "timetable") == "127.0.0.1:0"
    told = [{"targets": ["127.0.0.1:4711"], "labels": {"process": "timetable"}}]
    (tmp_path / TARGETS_FILE).write_text(json.dumps(told))
    assert place_of(tmp_path, "timetable") == "127.0.0.1:4711"
    (tmp_path / "timetable.toml").write_text('metrics = "0.0.0.0:0"\n[day]')
    assert place_of(tmp_path, "timetable") == "0.0.0.0:4711"

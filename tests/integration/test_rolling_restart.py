"""`oms cluster restart` restarts whatever the venue has, and stops at the first problem."""

import json

import msgspec
import pytest

from oms.admin.samples import demo_config
from oms.local.venue import LocalVenue
from oms.runtime.release import installed_version
from tests.support.oms_command import NODE_MODULE, oms_here

pytestmark = [pytest.mark.integration, pytest.mark.timeout(600)]
PROCESSES = {"timetable", "history", "robots", "g1", "f1", "n1"}
ALWAYS_OPEN = """
weekdays = ["Mon", "Tue", "Wed", "Thu", "Fri", "Sat", "Sun"]
[day]
"00:00" = "CONTINUOUS"
"24:00" = "END"
"""


def oms(venue, *words, code=0, **environment):
    words = (*map(str, words), "--data", str(venue.folder.path))
    done = oms_here(*words, environment=environment, is_merged=True)
    assert done.returncode == code, done.stdout
    return done.stdout


@pytest.fixture(scope="module")
def venue(tmp_path_factory):
    """A venue with one node and every other kind of process, two of which were added later."""
    folder = tmp_path_factory.mktemp("restart")
    config = msgspec.structs.replace(demo_config(1), robots=5)
    with LocalVenue.format(folder / "venue", config, node_count=1) as made:
        oms(made, "up")
        oms(made, "gateway", "add", "--protocol", "fix")
        made.reopen()
        (folder / "week.toml").write_text(ALWAYS_OPEN)
        oms(made, "admin", "timetable", "set", folder / "week.toml")
        oms(made, "cluster", "health", "--exit-when-healthy")
        yield made


def restarted(venue, before):
    return {name for name, pid in venue.pids().items() if pid not in {before[name], None}}


def test_every_process_is_restarted(venue):
    before = venue.pids()
    printed = oms(venue, "cluster", "restart")
    assert restarted(venue, before) == PROCESSES
    assert "trading pauses" in printed
    status = json.loads(oms(venue, "status", "--json"))
    listed = [*status["nodes"], *status["gateways"], *status["others"]]
    releases = {one["id"]: one["release"] for one in listed}
    assert releases == dict.fromkeys(PROCESSES, installed_version())


def test_only_the_named_process_is_restarted(venue):
    before = venue.pids()
    assert "every named process" in oms(venue, "cluster", "restart", "f1")
    assert restarted(venue, before) == {"f1"}


def test_rejected_commands_restart_nothing(venue):
    before = venue.pids()
    assert "no process 'g7'" in oms(venue, "cluster", "restart", "f1", "g7", code=1)
    with venue.restarting():
        for command in ("restart", "keys"):
            assert "another `oms cluster restart`" in oms(venue, "cluster", command, code=1)
    settings = venue.folder.gateway_settings("f1")
    text = settings.read_text()
    settings.write_text("= =")
    try:
        assert "f1 could not start again" in oms(venue, "cluster", "restart", code=1)
    finally:
        settings.write_text(text)
    assert venue.pids() == before


def test_a_process_that_does_not_come_back_ends_the_restart(venue):
    printed = oms(venue, "cluster", "restart", "n1", code=1, **{NODE_MODULE: "oms.no_such_module"})
    assert "the restart stopped at n1" in printed
    assert "No module named oms.no_such_module" in printed
    oms(venue, "up")

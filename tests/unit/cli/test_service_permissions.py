"""Under systemd, a command of an ordinary user is rejected before it stops or changes anything."""

import contextlib
import os
from subprocess import CompletedProcess
from types import SimpleNamespace

import pytest

from oms.admin.samples import demo_config
from oms.cli import gateway_add, gateway_remove, up, up_service
from oms.cli.admin import timetable
from oms.cli.cluster import keys, resize, restart, script
from oms.config import SettingsError
from oms.datadir.processes import Release
from oms.local.site import make_site, parse
from oms.local.venue import LocalVenue
from oms.local.venue_layout import VenueLayout
from oms.messages.rule_versions import RULES_KNOWN
from oms.runtime.release import installed_version
from oms.service import installed

HISTORY_UNIT = "quorate-history.service"


@pytest.fixture(scope="module")
def one_host(tmp_path_factory):
    data = tmp_path_factory.mktemp("service") / "venue"
    LocalVenue.format(data, demo_config(1)).close()
    (data / "history.toml").touch()
    return data


@pytest.fixture(scope="module")
def operators(tmp_path_factory):
    site = tmp_path_factory.mktemp("service") / "site"
    make_site(site, demo_config(1), [parse("n1=127.0.0.1", what="")], [])
    for name in ("history.toml", "timetable.toml"):
        (site / "operator" / name).touch()
    return site / "operator"


@pytest.fixture
def systemd(monkeypatch):
    """Every process runs as a service, the user is not root, and a signal fails the test."""
    fake = SimpleNamespace(state="active", jobs=[], error="", has_polkit_rule=False)

    def run(*command):
        if command[1] == "is-active":
            return CompletedProcess(command, 0, f"{fake.state}\n" * len(command[2:]), "")
        if "--job-mode=ignore-dependencies" in command:
            return CompletedProcess(command, not fake.has_polkit_rule, "", "Access denied")
        fake.jobs.append(" ".join(command[2:]))
        return CompletedProcess(command, bool(fake.error), "", fake.error)

    monkeypatch.setattr(installed, "is_service", lambda _: True)
    monkeypatch.setattr(up_service, "own", lambda _: None)
    monkeypatch.setattr(up_service, "_run_command", run)
    monkeypatch.setattr(os, "geteuid", lambda: 1000)
    monkeypatch.setattr(VenueLayout, "pids", lambda venue: dict.fromkeys(venue.names, 1))
    release = Release(installed_version(), RULES_KNOWN)
    monkeypatch.setattr(VenueLayout, "recorded_release", lambda *_: release)
    monkeypatch.setattr(LocalVenue, "stop", lambda *_, **__: pytest.fail("a process was signaled"))
    return fake


def rejection(command, data, systemd):
    """Return the error of a command, which must have changed neither a file nor a unit."""

    def files():
        return {path: path.stat().st_mtime_ns for path in data.rglob("*")}

    before = files()
    with pytest.raises(SettingsError, match="only root may") as caught:
        command(data)
    assert (files(), systemd.jobs) == (before, [])
    return str(caught.value)


def up_with(data, listen, *, keeps_history=None):
    up._up(
        data, None, 3, listen, past_hours=0, keeps_history=keeps_history, administers=False,
        sample=None, past_paths=(), pins=None, has_robots=False, symbols=(), is_private=False,
        is_restored=False,
    )  # fmt: skip


ON_ONE_HOST = {
    "restart": restart.restart,
    "restart --no-pin": lambda data: restart.restart(data, pins=False),
    "keys": keys.keys,
    "resize": lambda data: resize.resize(data, 1),
    "gateway add": gateway_add.add,
    "gateway remove": lambda data: gateway_remove._remove_here(
        LocalVenue.open(data).folder, ["g1"]
    ),
    "up --listen": lambda data: up_with(data, {"binary": "127.0.0.1:1"}),
    "up --no-history": lambda data: up_with(data, {}, keeps_history=False),
}


@pytest.mark.parametrize("name", ON_ONE_HOST)
def test_a_service_on_one_host_requires_root(one_host, systemd, name):
    error = rejection(ON_ONE_HOST[name], one_host, systemd)
    assert f"`sudo {script.program()} ... --data {one_host}`" in error


@pytest.mark.parametrize(
    ("command", "state", "hint"),
    [
        (lambda data: restart.restart(data, ["history"]), "active", f"restart {HISTORY_UNIT}"),
        (lambda data: up.down(data, ["history"], now=True), "active", f"stop {HISTORY_UNIT}"),
        (timetable.resume, "inactive", "start quorate-timetable.service"),
    ],
    ids=["restart", "down", "timetable resume"],
)
def test_the_operators_hint_names_the_right_unit(operators, systemd, command, state, hint):
    systemd.state = state
    assert f"`sudo systemctl {hint}`" in rejection(command, operators, systemd)


def test_a_rule_of_polkit_suffices_and_a_clean_stop_needs_none(operators, systemd, monkeypatch):
    monkeypatch.setattr(LocalVenue, "stop", lambda *_, names, **__: names)
    assert up_service.stop(LocalVenue.open(operators), ["history"]) == ["history"]
    systemd.has_polkit_rule = True
    assert up_service.stop(LocalVenue.open(operators), ["history"], is_killed=True) == ["history"]


def test_a_failed_start_names_its_own_unit(operators, systemd, monkeypatch):
    monkeypatch.setattr(VenueLayout, "pids", lambda venue: dict.fromkeys(venue.names))
    systemd.error = "Access denied"
    with pytest.raises(SettingsError, match=f"`sudo systemctl start {HISTORY_UNIT}`"):
        up_service.start(LocalVenue.open(operators), ["history"])


def test_a_unit_is_restarted_by_one_job(operators, systemd):
    venue = LocalVenue.open(operators)
    up_service.restart(venue, "history")
    assert systemd.jobs == ["daemon-reload", f"restart {HISTORY_UNIT}"]
    systemd.error = "Unit is masked."
    with pytest.raises(SettingsError, match="Unit is masked"):
        up_service.restart(venue, "history")


@pytest.mark.usefixtures("systemd")
@pytest.mark.parametrize(("user_id", "prefix"), [(0, ""), (1000, "sudo ")])
def test_the_script_uses_sudo_where_required(operators, one_host, monkeypatch, user_id, prefix):
    def steps(data):
        with contextlib.closing(LocalVenue.open(data)) as venue:
            return list(restart._steps(venue, ["history"], None, 1))

    monkeypatch.setattr(os, "geteuid", lambda: user_id)
    job, wait = steps(operators)
    assert job == f"{prefix}systemctl restart {HISTORY_UNIT}"
    assert wait.startswith(script.oms("cluster health --exit-when-healthy"))
    assert steps(one_host)[0].startswith(prefix + script.oms("cluster restart history"))

"""`oms install-systemd`: what it writes is what systemd's own judges accept.

tests/integration/test_systemd.py has a real one run it.
"""

import json
import os
import re
import shutil
import string
import subprocess
import sys
import threading
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import pytest
from typer.testing import CliRunner

from oms.admin.samples import demo_config
from oms.cli import host_work, up_metrics
from oms.cli import install_systemd as work
from oms.cli.main import app
from oms.config import SettingsError, VenueConfig
from oms.datadir.folder import DataFolder
from oms.datadir.gateway_kinds import KINDS
from oms.datadir.ports import free_ports
from oms.datadir.processes import COMPANIONS, Processes
from oms.datadir.programs import PROGRAMS
from oms.local.new_venue import format_folder
from oms.local.replacement import check_new_name
from oms.local.site import make_site, parse
from oms.local.venue import LocalVenue
from oms.service import main as service
from oms.service.installed import is_service
from oms.service.units import unit_of
from oms.venue.metrics.companion import place_of
from tests.support.file_trees import contents

EXPOSURE_MAX = 15  # tenths: of 10.0, where nothing is restricted


@pytest.fixture
def folder(tmp_path: Path) -> DataFolder:
    """A venue with a gateway of every kind."""
    others = [kind for kind in KINDS if kind != "binary"]
    config = demo_config(1)
    return format_folder(tmp_path / "a venue", config, node_count=3, gateway_count=1, others=others)


def install(folder: DataFolder, *options: str) -> str:
    """The output of `oms install-systemd` for this folder."""
    done = CliRunner().invoke(app, ["install-systemd", "--data", str(folder.path), *options])
    assert done.exit_code == 0, done.output
    return done.output


def judge(*arguments: str) -> str:
    """What systemd-analyze complains of; skips without it."""
    program = shutil.which("systemd-analyze")
    if program is None:
        pytest.skip("no systemd-analyze here")
    done = subprocess.run([program, *arguments], capture_output=True, text=True, check=False)
    return done.stderr + (done.stdout if done.returncode else "")


def test_every_process_has_a_unit_that_systemd_accepts(folder: DataFolder, tmp_path: Path) -> None:
    """systemd passes over a line that it does not know with a warning; here it is a failure."""
    root = tmp_path / "root"
    (folder.path / "history.toml").touch()
    install(folder, "--root", str(root))
    units = root / "etc/systemd/system"
    [wants] = [
        line.partition("=")[2].split()
        for line in (units / "quorate.target").read_text().splitlines()
        if line.startswith("Wants=")
    ]
    names = ["n1", "n2", "n3", *(gateway.name for gateway in folder.venue.gateways)]
    others = ["quorate-timetable.service", "quorate-history.service"]  # it keeps its history
    assert [unit.partition("@")[2] or unit for unit in wants] == [
        *(f"{name}.service" for name in names), *others,
    ]  # fmt: skip
    complaints = judge("verify", "--man=no", *(str(units / name) for name in wants))
    assert str(units) not in complaints, complaints


@pytest.mark.parametrize(
    "unit", ["quorate-node@", "quorate-gateway@", *(f"quorate-{name}" for name in COMPANIONS)]
)
def test_a_service_may_do_little_but_its_work(
    folder: DataFolder, tmp_path: Path, unit: str
) -> None:
    install(folder, "--root", str(tmp_path))
    path = tmp_path / f"etc/systemd/system/{unit}.service"
    threshold = f"--threshold={EXPOSURE_MAX}"
    assert judge("security", "--offline=yes", "--no-pager", threshold, str(path)) == ""


def test_the_export_has_its_own_unit_without_a_password(folder: DataFolder, tmp_path: Path) -> None:
    root = tmp_path / "root"
    words = ["install-systemd", "--data", str(folder.path), "--root", str(root)]
    done = CliRunner().invoke(app, [*words, "--export-to", "host=127.0.0.1 password=SECRET"])
    assert "must not contain a password" in str(done.exception)
    assert CliRunner().invoke(app, [*words, "--export-metrics", "127.0.0.1:9201"]).exit_code == 2
    assert not root.exists()
    for _ in range(2):
        install(folder, "--root", str(root), "--export-to", "host=127.0.0.1 dbname=trading")
    unit, retry = sorted(path for path in root.rglob("*") if path.is_file())
    assert retry.name == "quorate-retry@.service"
    assert unit.name == "quorate-export.service"
    assert str(root) not in judge("verify", "--man=no", str(unit))
    threshold = f"--threshold={EXPOSURE_MAX}"
    assert judge("security", "--offline=yes", "--no-pager", threshold, str(unit)) == ""


@pytest.mark.parametrize("kind", ["foreign file", "masked unit", "directory"])
def test_only_its_own_files_are_replaced(folder: DataFolder, tmp_path: Path, kind: str) -> None:
    root = tmp_path / "root"
    install(folder, "--root", str(root))
    written = {path: path.read_text() for path in root.rglob("*") if path.is_file()}
    for path, text in written.items():
        path.write_text(f"# Edited.\n{text}")
    install(folder, "--root", str(root))
    assert {path: path.read_text() for path in root.rglob("*") if path.is_file()} == written
    assert {path.stat().st_mode & 0o777 for path in written} == {0o644}

    for path in written:
        path.unlink()
    taken = root / "etc/systemd/system/quorate-robots.service"
    if kind == "foreign file":
        taken.write_text("[Unit]\nDescription=Our robots\n")
    elif kind == "masked unit":
        taken.symlink_to(os.devnull)
    else:
        taken.mkdir()
    before = contents(root)
    words = ["install-systemd", "--data", str(folder.path), "--root", str(root)]
    with pytest.raises(SettingsError, match=r"(?s)quorate-robots\.service.*move that file away"):
        CliRunner().invoke(app, words, catch_exceptions=False)
    assert contents(root) == before


def test_a_timetable_beside_an_operators_folder_has_a_unit_of_its_own(
    tmp_path: Path, monkeypatch
) -> None:
    """It runs as the folder's owner, and gateways that come to the machine later leave it alone."""
    owner = tmp_path.owner()
    if owner == "nobody":  # systemd warns about any service that runs as this user.
        owner = "operator"
        monkeypatch.setattr("oms.cli.install_systemd._owner_of", lambda _data: owner)
    site, root = tmp_path / "site", tmp_path / "root"
    nodes = [parse(f"n{at}=10.0.0.{at}") for at in (1, 2, 3)]
    make_site(site, VenueConfig([], [], [], []), nodes, [parse("g1=127.0.0.1:9000")])

    def typed(data: Path) -> str:
        words = ["install-systemd", "--data", str(data), "--root", str(root)]
        return CliRunner().invoke(app, words, catch_exceptions=False).output

    said = typed(site / "operator")
    both = "quorate-timetable.service quorate-history.service"
    steps = ["systemctl daemon-reload", f"systemctl enable --now {both}"]
    assert said.partition("as root:\n")[2].split("\n  ") == [f"  {steps[0]}", f"{steps[1]}\n"]
    unit = root / "etc/systemd/system/quorate-timetable.service"
    text = unit.read_text()
    assert f"User={owner}\n" in text
    assert f"--data {site / 'operator'} timetable\n" in text
    assert "WantedBy=multi-user.target" in text
    assert str(unit) not in judge("verify", "--man=no", str(unit))
    threshold = f"--threshold={EXPOSURE_MAX + 3}"  # the folder may be root's here, and homes seen
    assert judge("security", "--offline=yes", "--no-pager", threshold, str(unit)) == ""
    (root / "run/systemd/system").mkdir(parents=True)
    assert is_service(site / "operator", root)
    found = service.program(site / "operator", "timetable")
    assert found.settings == site / "operator/timetable.toml"
    host_work.format_gateways(site / "g1", ["g1"], f"127.0.0.1:{free_ports(1)[0]}")
    typed(site / "g1")
    assert unit.read_text() == text
    assert is_service(site / "g1", root)


def test_the_operators_metrics_addresses_outlast_a_new_schedule(tmp_path: Path) -> None:
    make_site(tmp_path / "site", VenueConfig([], [], [], []), [parse("n1=127.0.0.1")], [])
    data = tmp_path / "site/operator"
    if os.geteuid() == 0:
        for path in (data, *data.rglob("*")):
            shutil.chown(path, "nobody")
    venue = LocalVenue.open(data)
    words = ["install-systemd", "--data", str(data), "--root", str(tmp_path), "--metrics"]
    before = contents(tmp_path)
    for wrong in ("7200", "0.0.0.0:7200", "127.0.0.2:65535", "127.0.0.2:7200 --print"):
        assert CliRunner().invoke(app, [*words, *wrong.split()]).exit_code == 2
    assert contents(tmp_path) == before
    output = install(venue.folder, *words[3:], "127.0.0.2:7200")
    assert output.endswith("systemctl restart quorate-timetable.service quorate-history.service\n")
    assert {path.owner() for path in data.iterdir()} == {data.owner()}
    expected = {"timetable": "127.0.0.2:7200", "history": "127.0.0.2:7201"}
    for _ in range(2):
        targets = json.loads((data / "metrics.json").read_text())
        assert {one["labels"]["process"]: one["targets"][0] for one in targets} == expected
        assert {name: place_of(data, name) for name in expected} == expected
        venue.timetable.write_text('[day]\n"00:00" = "CONTINUOUS"\n"24:00" = "END"\n')
        up_metrics.keep(venue)


def test_what_is_printed_is_what_is_written(folder: DataFolder, tmp_path: Path) -> None:
    root = tmp_path / "root"
    printed = install(folder, "--print", "--root", str(root))
    assert not root.exists()
    for _ in range(2):  # after a change they are replaced
        install(folder, "--root", str(root))
    written = [path for path in root.rglob("*") if path.is_file()]
    assert len(written) == 9
    for path in written:
        assert f"# ---- /{path.relative_to(root)}\n{path.read_text()}" in printed
        assert path.stat().st_mode & 0o777 == 0o644


@pytest.mark.parametrize("is_running", [True, False])
@pytest.mark.parametrize("has_user", [True, False])
def test_a_machine_is_told_what_it_needs_and_no_more(
    folder: DataFolder, tmp_path: Path, monkeypatch: pytest.MonkeyPatch, *, is_running: bool,
    has_user: bool,
) -> None:  # fmt: skip
    """The same steps are printed again if none of them was done."""
    monkeypatch.setattr(LocalVenue, "is_running", is_running)
    users = tmp_path / "root/etc/passwd"
    users.parent.mkdir(parents=True)
    users.write_text("root:x:0:0::/:/bin/sh\n" + "quorate:x:999:999::/:/bin/false\n" * has_user)
    place = f"'{folder.path}'"
    wanted = [
        *([f"oms down --data {place}"] if is_running else []),
        *([] if has_user else ["systemd-sysusers"]),
        f"chown -R quorate: {place}",
        "systemctl daemon-reload",
        "systemctl enable --now quorate.target",
    ]
    for _ in range(2):
        printed = install(folder, "--root", str(tmp_path / "root"))
        said = printed.partition("now run these commands as root:\n")[2]
        assert [line.removeprefix("  ") for line in said.splitlines()] == wanted


def test_every_name_becomes_the_process_that_oms_up_would_start(folder: DataFolder) -> None:
    for gateway in folder.venue.gateways:
        found = service.program(folder.path, gateway.name)
        assert found.module == PROGRAMS[gateway.protocol]
        assert found.settings == folder.gateway_settings(gateway.name)
    found = service.program(folder.path, "n2")
    assert (found.module, found.settings) == ("oms.venue.node.main", folder.node_settings("n2"))
    assert service.program(folder.path, "timetable").module == "oms.venue.timetable.main"


def test_a_disk_that_is_not_mounted_is_tried_again(tmp_path: Path) -> None:
    done = subprocess.run(
        [sys.executable, "-m", "oms.service.main", "--data", str(tmp_path / "gone"), "n1"],
        capture_output=True,
        text=True,
        check=False,
    )
    assert done.returncode == os.EX_TEMPFAIL
    assert len(done.stderr.splitlines()) == 4


@pytest.fixture
def sleeper():
    with subprocess.Popen(["sleep", "600"]) as process:
        yield process
        process.kill()


def record_as_running(folder, name, process):
    (folder.path / "run").mkdir(exist_ok=True)
    processes = Processes(folder.path / "run", folder.path / "logs")
    processes.note(name, process.pid)
    return processes


def start_service(folder, name, monkeypatch):
    """Run the service's entry point, and return the commands that it would have executed."""
    commands = []
    monkeypatch.setattr(service, "PREDECESSOR_WAIT_S", 0.0)
    monkeypatch.setattr(os, "execv", lambda _, command: commands.append(command))
    monkeypatch.setattr(os, "environ", os.environ.copy())  # The service adds variables.
    monkeypatch.setattr(sys, "argv", ["service", "--data", str(folder.path), name])
    service.main()
    return commands


@pytest.mark.parametrize("kind", ["node", "gateway"])
def test_a_second_start_keeps_the_running_process_stoppable(
    folder, sleeper, kind, monkeypatch, capsys
):
    name = "n1" if kind == "node" else folder.venue.gateways[0].name
    processes = record_as_running(folder, name, sleeper)

    with pytest.raises(SystemExit) as ended:
        start_service(folder, name, monkeypatch)
    assert ended.value.code == os.EX_TEMPFAIL
    assert f"{name} is already running" in capsys.readouterr().err
    assert processes.pid(name) == sleeper.pid

    sleeper.kill()
    sleeper.wait()
    assert start_service(folder, name, monkeypatch) == [
        service.program(folder.path, name).command()
    ]
    assert processes.pid(name) == os.getpid()


@pytest.mark.parametrize("name", COMPANIONS)
def test_a_service_replaces_a_companion_that_a_command_started(folder, sleeper, name, monkeypatch):
    processes = record_as_running(folder, name, sleeper)
    commands = start_service(folder, name, monkeypatch)
    assert commands == [service.program(folder.path, name).command()]
    assert sleeper.poll() is not None
    assert processes.pid(name) == os.getpid()


def test_only_one_of_two_simultaneous_starts_gets_the_pid_file(tmp_path, sleeper, monkeypatch):
    processes = Processes(tmp_path / "run", tmp_path / "logs")
    note, is_writing, second_has_ended = processes.note, threading.Event(), threading.Event()

    def note_slowly(name, pid):
        is_writing.set()
        second_has_ended.wait(0.3)
        note(name, pid)

    monkeypatch.setattr(processes, "note", note_slowly)
    with ThreadPoolExecutor() as pool:
        first = pool.submit(processes.claim, "n1", sleeper.pid)
        is_writing.wait()
        second = Processes(tmp_path / "run", tmp_path / "logs").claim("n1", os.getpid())
        second_has_ended.set()
    assert first.result() == second == processes.pid("n1") == sleeper.pid


@pytest.mark.parametrize(
    "place", ["/home/anna/venue", "/root/venue", "/tmp/venue", "/dev/shm/venue", '/srv/"a"']
)
def test_a_place_that_no_service_can_use_is_refused(place: str) -> None:
    """Otherwise systemd would say so at each start, in its own words."""
    with pytest.raises(SettingsError, match="service cannot use the data directory"):
        work.check_places(Path(place))


def test_a_venue_is_a_service_where_systemd_runs_with_its_units(
    folder: DataFolder, tmp_path: Path
) -> None:
    """Another venue of the machine is not, nor is one in an image that is being made."""
    install(folder, "--root", str(tmp_path))
    assert not is_service(folder.path, tmp_path)
    (tmp_path / "run/systemd/system").mkdir(parents=True)
    (tmp_path / "link").symlink_to(folder.path)
    for way in (folder.path, tmp_path / "link", folder.path / ".." / folder.path.name):
        assert is_service(way, tmp_path)
    assert not is_service(folder.path.with_name("a venue2"), tmp_path)


def test_every_companion_is_wanted_and_has_a_unit(folder: DataFolder, tmp_path: Path) -> None:
    for name in COMPANIONS:
        (folder.path / f"{name}.toml").touch()
    install(folder, "--root", str(tmp_path))
    units = tmp_path / "etc/systemd/system"
    wanted = re.findall(r"quorate-\w+\.service", (units / "quorate.target").read_text())
    assert wanted == [unit_of(name) for name in COMPANIONS]
    for name in COMPANIONS:
        assert f'--data "{folder.path}" {name}\n' in (units / unit_of(name)).read_text()
    assert "quorate" not in judge("verify", "--man=no", *(str(units / name) for name in wanted))


@pytest.mark.parametrize("name", COMPANIONS)
def test_a_node_cannot_have_the_name_of_a_companion(tmp_path: Path, name: str) -> None:
    """The node's unit would start the companion instead."""
    with pytest.raises(SettingsError, match="is reserved"):
        make_site(tmp_path / "site", VenueConfig([], [], [], []), [parse(f"{name}=127.0.0.1")], [])
    with pytest.raises(SettingsError, match="is reserved"):
        check_new_name(name, ["n1"])


@pytest.mark.parametrize(
    "name", ["o'clock", "'a' ; %i $HOME é ", re.sub(r"""['"/\\]""", "", string.punctuation)]
)
def test_systemd_reads_the_data_directory_unchanged(tmp_path: Path, name: str) -> None:
    data = tmp_path / name
    install(
        format_folder(data, VenueConfig([], [], [], []), node_count=1, gateway_count=1),
        "--root",
        str(tmp_path),
    )
    (tmp_path / "run/systemd/system").mkdir(parents=True)
    assert is_service(data, tmp_path)
    verify = "verify", "--man=no", str(tmp_path / "etc/systemd/system/quorate-node@n1.service")
    assert "quorate" not in judge(*verify)
    # At this log level, systemd prints the settings as it has parsed them.
    parsed = subprocess.run(
        ["systemd-analyze", *verify], env=os.environ | {"SYSTEMD_LOG_LEVEL": "debug"},
        capture_output=True, text=True, check=True,
    ).stdout  # fmt: skip
    assert f"RequiresMountsFor: {data} (" in parsed
    assert f"ReadWritePaths: {data}\n" in parsed
    assert re.search(f'--data "?{re.escape(str(data))}"? n1\n', parsed.replace("\\", ""))


@pytest.mark.parametrize("options", [[], ["--print"]])
@pytest.mark.parametrize("part", ['"', "\\", "${", "$$", "\n", "\t"], ids=ascii)
def test_a_path_that_systemd_would_misread_is_rejected(
    tmp_path: Path, part: str, options: list[str]
) -> None:
    data, root = tmp_path / f"a{part}b", tmp_path / "root"
    format_folder(data, VenueConfig([], [], [], []), node_count=1, gateway_count=1)
    words = ["install-systemd", "--data", str(data), "--root", str(root), *options]
    with pytest.raises(SettingsError, match=re.escape(f"contains {part!r}")):
        CliRunner().invoke(app, words, catch_exceptions=False)
    assert not root.exists()


def test_a_program_with_an_apostrophe_is_rejected(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(sys, "executable", "/opt/o'clock/bin/python")
    with pytest.raises(SettingsError, match=r"(?s)cannot use the program.*not allowed in a unit"):
        work.check_places(Path("/srv/venue"))


def test_an_operators_directory_requires_a_known_owner(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    make_site(tmp_path / "site", VenueConfig([], [], [], []), [parse("n1=127.0.0.1")], [])
    monkeypatch.setattr("pwd.getpwuid", {}.__getitem__)
    words = ["install-systemd", "--data", str(tmp_path / "site/operator"), "--print"]
    with pytest.raises(SettingsError, match="no user with the ID"):
        CliRunner().invoke(app, words, catch_exceptions=False)

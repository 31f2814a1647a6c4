"""What the commands save for `--pin`, on a simulated host with four cores and SMT.

No process is started. tests/integration/test_pinning.py checks the threads of real ones.
"""

import io
import os
import shutil
import tomllib

import pytest
from typer.testing import CliRunner

from oms.cli import install_systemd, up, up_robots
from oms.cli.main import app
from oms.config import SettingsError, VenueConfig
from oms.datadir import reserved_cores
from oms.datadir.cluster_file import PORTS_OF_NODE
from oms.datadir.ports import free_ports
from oms.local.replacement import Replacement
from oms.local.site import make_site, parse
from oms.local.venue import LocalVenue
from oms.runtime import topology
from oms.runtime.topology import Core
from tests.portability.pretending import pretend
from tests.support.backups import StoppedVenue
from tests.support.file_trees import contents

EMPTY = VenueConfig([], [], [], [])


class Kernel:
    def __init__(self):
        self.cpuset = set(range(8))
        self.affinity = set(range(8))

    def set_affinity(self, _thread, cpus):
        if not self.cpuset & set(cpus):
            raise OSError(22, "Invalid argument")
        self.affinity = self.cpuset & set(cpus)


@pytest.fixture(autouse=True)
def kernel(monkeypatch):
    made = Kernel()
    monkeypatch.setattr(os, "sched_getaffinity", lambda _thread: set(made.affinity))
    monkeypatch.setattr(os, "sched_setaffinity", made.set_affinity)
    monkeypatch.setattr(topology, "read_cores", lambda: [Core(0, (n, n + 4)) for n in range(4)])
    monkeypatch.setattr(up, "_show", lambda _venue: None)
    monkeypatch.setattr(up.up_service, "start", lambda _venue: None)
    return made


@pytest.fixture
def data(tmp_path):
    return LocalVenue.format(tmp_path / "venue", EMPTY).folder.path


@pytest.fixture
def site(tmp_path):
    *ports, door = free_ports(4, in_a_row=PORTS_OF_NODE)
    nodes = [parse(f"n{at}=127.0.0.1:{port}") for at, port in enumerate(ports, 1)]
    make_site(tmp_path / "site", EMPTY, nodes, [parse(f"g1=localhost:{door}")])
    return tmp_path / "site"


def oms(data, *words, exit_code=0):
    done = CliRunner().invoke(app, [*map(str, words), "--data", str(data)], catch_exceptions=False)
    assert done.exit_code == exit_code, done.output
    return done.output


def saved(data):
    path = data / "cores.toml"
    return tomllib.loads(path.read_text()) if path.exists() else None


def set_core(path, cpu):
    path.write_text(f"core = {cpu}\n{path.read_text()}")


def test_the_choice_is_kept_until_an_option_changes_it(tmp_path, kernel):
    data = tmp_path / "venue"
    printed = oms(data, "up", "--pin")
    assert "CPU 1 for n1, CPU 2 for n2, CPU 3 for n3; all other threads use CPU 0,4" in printed
    kernel.affinity = {4, 5, 6, 7}
    oms(data, "up")
    assert saved(data) == {"matching": [1, 2, 3], "shared": [0, 4]}
    oms(data, "up", "--pin")
    assert saved(data) == {"matching": [5, 6, 7], "shared": [4]}
    assert "released" in oms(data, "up", "--no-pin")
    assert saved(data) is None


def test_no_file_that_an_earlier_release_reads_is_changed(data):
    oms(data, "up")
    before = contents(data)
    oms(data, "up", "--pin")
    assert saved(data)
    (data / "cores.toml").unlink()
    assert contents(data) == before


def test_with_too_few_cores_nothing_is_created_or_changed(tmp_path, data, site, kernel):
    kernel.affinity = {1, 5}
    before = contents(tmp_path)
    for directory, words, needed in (
        (tmp_path / "new", ["up", "--nodes", "5"], 6),
        (data, ["up", "--no-history"], 4),
        (data, ["install-systemd"], 4),
        (site / "n1", ["node", "format"], 2),
    ):
        with pytest.raises(SettingsError, match=f"requires {needed} physical cores, .* only 1\n"):
            oms(directory, *words, "--pin")
    assert contents(tmp_path) == before
    assert not (tmp_path / "new").exists()


def test_macos_is_rejected(tmp_path, monkeypatch):
    pretend("macos", monkeypatch)
    with pytest.raises(SettingsError, match="--pin requires Linux"):
        oms(tmp_path / "new", "up", "--pin")
    assert not (tmp_path / "new").exists()


def test_the_core_keys_are_read_from_the_settings(data):
    set_core(data / "n2/node.toml", 4)
    set_core(data / "g1/gateway.toml", 1)
    oms(data, "up", "--pin")
    assert saved(data) == {"matching": [2, 4, 3], "shared": [1, 5]}


def test_a_cpu_that_has_gone_prevents_the_start(data, kernel):
    oms(data, "up", "--pin")
    kernel.cpuset = kernel.affinity = {0, 1, 3, 4, 5, 6, 7}
    with pytest.raises(SettingsError, match="CPU 2 is offline"):
        oms(data, "up")
    with pytest.raises(SettingsError, match="CPU 2 is offline"):
        reserved_cores.matching_cpu(data, "n2")
    oms(data, "up", "--pin")
    assert saved(data)["matching"] == [1, 3, 6]


@pytest.mark.parametrize(
    "text", ["", "matching = [-1]\nshared = [0]", "matching = [1]\nshared = []"]
)
def test_an_invalid_file_is_reported_and_can_be_removed(data, text):
    (data / "cores.toml").write_text(text)
    with pytest.raises(SettingsError, match=r"cannot use the cores in .*cores\.toml"):
        oms(data, "up")
    assert "warning: cannot use the cores" in oms(data, "status", exit_code=3)
    oms(data, "up", "--no-pin")
    assert saved(data) is None


def test_a_new_node_gets_the_cpu_of_the_one_that_it_replaces(data):
    shutil.rmtree(data / "n2")
    oms(data, "up", "--pin")
    Replacement(data, "n2", "n4").run({})
    assert [reserved_cores.matching_cpu(data, name) for name in ("n1", "n4", "n3")] == [1, 2, 3]
    with pytest.raises(SettingsError, match="reserves no core for n2"):
        reserved_cores.matching_cpu(data, "n2")


def test_a_restored_venue_gets_the_cores_of_its_new_host(tmp_path, monkeypatch, kernel):
    stopped, backup = StoppedVenue(tmp_path / "old", monkeypatch), tmp_path / "backup"
    oms(stopped.folder.path, "up", "--pin")
    stopped.back_up(backup)
    assert not list(backup.rglob("cores.toml"))
    kernel.affinity = {4, 6}
    with pytest.raises(SettingsError, match="requires 3 physical cores"):
        oms(tmp_path / "new", "up", "--from", backup, "--pin")
    assert not (tmp_path / "new").exists()
    kernel.affinity = {4, 6, 7}
    oms(tmp_path / "new", "up", "--from", backup, "--pin")
    assert saved(tmp_path / "new") == {"matching": [6, 7], "shared": [4]}


def test_a_host_of_several_reserves_a_core_for_its_own_node(site):
    oms(site / "n2", "node", "format", "--pin")
    oms(site / "n2", "node", "format")
    assert saved(site / "n2") == {"matching": [1], "shared": [0, 2, 3, 4, 6, 7]}
    oms(site / "n2", "node", "format", "--no-pin")
    assert saved(site / "n2") is None


def test_a_directory_without_a_node_rejects_the_option(site):
    oms(site / "g1", "gateway", "format")
    for name, words in (
        ("g1", ["install-systemd"]),
        ("operator", ["install-systemd"]),
        ("operator", ["cluster", "restart"]),
    ):
        with pytest.raises(SettingsError, match="no node runs from this directory"):
            oms(site / name, *words, "--pin")


@pytest.mark.parametrize(
    "words",
    [
        "install-systemd --print",
        "install-systemd --root elsewhere",
        "install-systemd --export-to dbname=trading",
        "cluster restart n1",
        "cluster restart --steps",
    ],
)
def test_options_with_which_it_would_have_no_effect_are_rejected(data, words):
    assert "--pin" in oms(data, *words.split(), "--pin", exit_code=2)
    assert saved(data) is None


def test_a_running_service_gets_a_step_that_restarts_it(data, monkeypatch):
    for name in ("check_places", "check_unit_path", "write_unit"):
        monkeypatch.setattr(install_systemd, name, lambda *_, **__: None)
    monkeypatch.setattr(install_systemd.Path, "mkdir", lambda *_, **__: None)
    monkeypatch.setattr(install_systemd, "is_service", lambda _data: True)
    assert "restart" not in oms(data, "install-systemd", "--pin").partition("as root:")[2]
    assert saved(data) == {"matching": [1, 2, 3], "shared": [0, 4]}
    monkeypatch.setattr(LocalVenue, "is_running", True)
    assert oms(data, "install-systemd", "--no-pin").endswith(f"oms cluster restart --data {data}\n")
    assert saved(data) is None


def test_simulated_traders_in_the_foreground_leave_the_reserved_cores(
    tmp_path, monkeypatch, kernel
):
    seen = []

    async def trade(*_):
        seen.append(kernel.affinity)

    monkeypatch.setattr(up_robots, "run_robots", trade)
    oms(tmp_path / "venue", "up", "--pin", "--robots")
    assert seen == [{0, 4}]


def test_the_exporter_leaves_the_reserved_cores(data, monkeypatch, kernel):
    postgres_follow = pytest.importorskip("oms.cli.report.postgres_follow")

    def copy_batch(*_, **__):
        raise InterruptedError(sorted(kernel.affinity))

    monkeypatch.setattr(postgres_follow, "VenueLog", lambda *_, **__: io.BytesIO())
    monkeypatch.setattr(postgres_follow, "_watch_venue", lambda *_: None)
    monkeypatch.setattr(postgres_follow, "copy_batch", copy_batch)
    oms(data, "up", "--pin")
    with pytest.raises(InterruptedError, match=r"\[0, 4\]"):
        postgres_follow.keep_copying(data, None, data, None, accepts_restore=False)

"""Folders of a venue on several machines: a verb that cannot work there is refused.

`tests/hosts` has verbs that are served, with a venue that runs.
"""

import shutil
from pathlib import Path

import pytest
from typer.testing import CliRunner

from oms.cli.main import app
from oms.config import SettingsError, VenueConfig
from oms.datadir.cluster_file import PORTS_OF_NODE
from oms.datadir.folder import open_folder
from oms.datadir.ports import free_ports
from oms.local.site import make_site, parse

HASH = "0" * 64


@pytest.fixture(scope="module")
def site(tmp_path_factory: pytest.TempPathFactory) -> Path:
    """The folders of three nodes, a gateway and an operator; no process runs."""
    out = tmp_path_factory.mktemp("several") / "site"
    *first, door = free_ports(4, in_a_row=PORTS_OF_NODE)
    nodes = [parse(f"n{at}=127.0.0.1:{port}") for at, port in enumerate(first, 1)]
    make_site(
        out, VenueConfig([], [], [], [], timetable="manual"), nodes, [parse(f"g1=127.0.0.1:{door}")]
    )
    return out


def oms(words: str, **folders: Path) -> str:
    """The output of an `oms` command with these variables set. Raises: SettingsError."""
    env = {name: str(folder) for name, folder in folders.items()}
    return CliRunner().invoke(app, words.split(), env=env, catch_exceptions=False).output


def files(folder: Path) -> dict[Path, bytes]:
    return {path: path.read_bytes() for path in folder.rglob("*") if path.is_file()}


@pytest.mark.parametrize(
    ("words", "why"),
    [
        ("up", "several hosts"),
        ("down", "on other hosts"),
        ("gateway add", "--at is required"),
        ("gateway add --protocol smoke --at 127.0.0.1", "the protocols are binary, fix"),
        ("gateway add --protocol binary --at 0.0.0.0", "is a wildcard address"),
        ("gateway add --protocol binary --at a:b:c", "is not of the form NAME=HOST"),
        ("log events", "each node's files are on its own host"),
        ("log inspect", "each node's files are on its own host"),
        ("log verify", "each node's files are on its own host"),
        ("log export --out -", "each node's files are on its own host"),
        (f"log skip --index 3 --hash {HASH}", "each node's files are on its own host"),
        ("fix log NORA", "each node's files are on its own host"),
        ("snapshot list", "each node's files are on its own host"),
        ("snapshot verify", "each node's files are on its own host"),
        ("snapshot restore FILE --node n1", "each node's files are on its own host"),
        ("node format", "no node's secret"),
        ("node run", "no node's secret"),
        ("gateway format g1", "each host has only its own secret keys"),
        ("gateway run g1", "each host has only its own secret keys"),
        ("admin timetable show", "only changed manually"),
    ],
)
def test_an_operators_folder_is_of_no_process(site: Path, words: str, why: str) -> None:
    """The refusal has the reason, and no file changes."""
    data = site / "operator"
    before = files(data)
    with pytest.raises(SettingsError) as refusal:
        oms(words, OMS_CLUSTER=data, OMS_DATA=data)
    assert why in str(refusal.value)
    assert len(str(refusal.value).splitlines()) == 4
    assert files(data) == before


@pytest.mark.parametrize("words", ["up", "status", "cluster health", "log events"])
def test_a_machines_folder_as_it_was_copied_is_no_venue_yet(site: Path, words: str) -> None:
    data = site / "n1"
    before = files(data)
    with pytest.raises(SettingsError, match=r"oms (node|gateway) (format|run)"):
        oms(words, OMS_DATA=data)
    assert files(data) == before


def test_a_gateway_comes_to_a_machine_of_the_venue(site: Path, tmp_path: Path) -> None:
    """As the commands say that are printed; other machines' folders are refused."""
    operators, there = tmp_path / "operator", tmp_path / "n2"
    shutil.copytree(site / "operator", operators)
    shutil.copytree(site / "n2", there)
    (port,) = free_ports(1)
    words = f"gateway add --protocol binary --at 127.0.0.1:{port}"
    with pytest.raises(SettingsError, match="specify the operator's directory"):
        oms(words, OMS_CLUSTER=there)
    said = oms(words, OMS_CLUSTER=operators)
    assert f"scp -r {operators}/new-gateways/g2/* root@127.0.0.1:/var/lib/quorate/" in said
    assert "oms gateway format g2 --data /var/lib/quorate" in said
    shutil.copy(operators / "cluster.toml", there)
    shutil.copy(site / "n1/keys/gateway.secret", there / "keys")
    oms("gateway format g2", OMS_DATA=there)
    [made] = open_folder(there).venue.gateways
    assert (made.name, made.listen) == ("g2", f"127.0.0.1:{port}")
    assert [one.name for one in open_folder(operators).venue.gateways] == ["g1", "g2"]


@pytest.mark.parametrize("words", ["log events", "snapshot list", "fix log NORA"])
def test_who_names_the_operators_folder_alone_is_told_where_logs_are(
    site: Path, words: str
) -> None:
    """Not that an option is missing, which would be filled with the folder that is at hand."""
    with pytest.raises(SettingsError, match="each node's files are on its own host"):
        oms(words, OMS_CLUSTER=site / "operator")


@pytest.mark.parametrize(
    ("folder", "why"),
    [
        (".", "specify one of those directories"),
        ("nothing", "the directory does not exist"),
        ("n1/keys", "it has no"),
    ],
)
def test_a_folder_beside_the_right_one_is_answered_with_it(
    site: Path, folder: str, why: str
) -> None:
    with pytest.raises(SettingsError, match=why) as refusal:
        oms("status", OMS_CLUSTER=site / folder)
    assert (str(site / "operator") in str(refusal.value)) == (folder == ".")

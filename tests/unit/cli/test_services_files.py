"""What root writes into the folder of a service belongs to the service, however the verb ends."""

from collections.abc import Callable
from pathlib import Path

import pytest

from oms.admin.samples import demo_config
from oms.cli import host_work, snapshot, up_service
from oms.cli.cluster import replace
from oms.cli.log import skip
from oms.cli.report import tables
from oms.config import SettingsError, VenueConfig
from oms.datadir.cluster_file import PORTS_OF_NODE
from oms.datadir.ports import free_ports
from oms.local.replacement import Replacement
from oms.local.site import make_site, parse
from oms.local.venue import LocalVenue
from oms.venue.node.recovery import skip_orders, snapshot_shelf


class HalfWayError(Exception):
    """The disk is full, or the power is gone."""


@pytest.fixture(scope="module")
def data(tmp_path_factory: pytest.TempPathFactory) -> Path:
    """A venue that never ran."""
    folder = tmp_path_factory.mktemp("service") / "venue"
    LocalVenue.format(folder, demo_config(1)).close()
    return folder


@pytest.fixture
def owned(monkeypatch: pytest.MonkeyPatch) -> list[set[str]]:
    """The files of the folder each time that it is handed to the service's user."""
    seen: list[set[str]] = []
    monkeypatch.setattr(
        up_service,
        "own",
        lambda data: seen.append({str(path.relative_to(data)) for path in data.rglob("*")}),
    )
    return seen


@pytest.mark.parametrize(
    "verb",
    [
        lambda data: replace.replace(data, "n1", "n4"),
        lambda data: snapshot.restore(data / "file", data, node="n1"),
        lambda data: skip.skip(data, 1, "0" * 64),
        tables.rebuild,
    ],
    ids=["cluster replace", "snapshot restore", "log skip", "report rebuild"],
)
def test_what_is_written_half_way_is_the_services(
    data: Path, owned: list[set[str]], monkeypatch: pytest.MonkeyPatch, verb: Callable[[Path], None]
) -> None:
    """A node opens it at its next start, or the verb that is typed again."""

    half = data / "half"
    half.unlink(missing_ok=True)

    def write(*_: object, **__: object) -> None:
        half.touch()
        raise HalfWayError

    monkeypatch.setattr(Replacement, "run", write)
    monkeypatch.setattr(snapshot_shelf, "restore", write)
    monkeypatch.setattr(skip_orders, "add", write)
    monkeypatch.setattr(skip, "_find", lambda *_: skip._Found("0" * 64, timestamp_ns=1))
    monkeypatch.setattr(tables.rebuilding, "beside", write)
    with pytest.raises(HalfWayError):
        verb(data)
    assert "half" in owned[-1]


def test_a_refusal_leaves_the_owner_alone_or_right(data: Path, owned: list[set[str]]) -> None:
    """A wrong name writes nothing, and is still answered with its reason."""
    with pytest.raises(SettingsError, match="n9"):
        snapshot.restore(data / "file", data, node="n9")
    assert owned == []


def test_a_change_of_address_leaves_the_service_its_files(
    tmp_path: Path, owned: list[set[str]]
) -> None:
    """docs/operating.md has root type that while nodes and gateways run."""
    *first, door = free_ports(4, in_a_row=PORTS_OF_NODE)
    nodes = [parse(f"n{at}=127.0.0.1:{port}") for at, port in enumerate(first, 1)]
    site = tmp_path / "site"
    make_site(site, VenueConfig([], [], [], []), nodes, [parse(f"g1=127.0.0.1:{door}")])
    for _ in ("new", "again"):
        host_work.format_node(site / "n1", None, None)
        assert {"venue.toml", "n1/node.toml", "metrics.json"} <= owned.pop()
        host_work.format_gateways(site / "n1", ["g1"], None)
        assert {"venue.toml", "g1/gateway.toml", "metrics.json"} <= owned.pop()


def test_a_new_nodes_folder_is_the_services(data: Path, owned: list[set[str]]) -> None:
    """Otherwise the service could not open the node's journal."""
    replace.replace(data, "n1", "n4")
    assert "n4/journal" in owned[-1]

"""The metrics addresses of processes, as `oms up` and `oms status` print them."""

from pathlib import Path

from oms.admin.samples import demo_config
from oms.cli import up_metrics
from oms.datadir.ports import free_ports
from oms.local.new_venue import format_folder
from oms.local.venue import LocalVenue
from tests.support.lists import ROOT
from tests.support.oms_command import oms_here


def test_a_process_without_readable_settings_hides_no_other(tmp_path: Path) -> None:
    """The addresses of the others are found; it reports by itself why its file is unusable."""
    data = tmp_path / "venue"
    folder = format_folder(data, demo_config(1), node_count=3, gateway_count=1)
    (data / "history.toml").write_text('metrics = "127.0.0.2:9100"')
    for broken in ("n2/node.toml", "timetable.toml"):
        (data / broken).write_text("= =")
    up_metrics.keep(LocalVenue(folder))
    found = up_metrics.addresses(folder)
    assert found.keys() == {"n1", "n3", "g1", "history"}
    assert found["history"] == "127.0.0.2:9100"


def test_a_gateways_metrics_avoid_the_ports_of_a_node_on_its_host(tmp_path):
    """The nodes are not formatted yet, so their fifteen ports look free."""
    [first] = free_ports(1, in_a_row=18)
    nodes = [f"--node=n{n}=127.0.0.{n}:{first + 5 * (n - 1)}" for n in (1, 2, 3)]
    places = [
        str(ROOT / "config/venue.example.toml"),
        *nodes,
        f"--gateway=g1=127.0.0.1:{first + 15}",
    ]
    done = oms_here("cluster", "init", *places, "--out", str(tmp_path / "site"), environment={})
    assert done.returncode == 0, done.stderr
    data = tmp_path / "site/n1"
    ports = {"OMS_PORTS": f"{first}-{first + 17}"}
    done = oms_here("gateway", "format", "g1", "--data", str(data), environment=ports)
    assert done.returncode == 0, done.stderr
    found = up_metrics.addresses(LocalVenue.open(data).folder).values()
    assert found
    assert {int(address.rpartition(":")[2]) for address in found} <= {first + 16, first + 17}

"""A port that belongs to a stopped gateway is not given to another process of the venue."""

from types import SimpleNamespace

from oms.datadir import ports
from oms.datadir.cluster_file import PORTS_OF_NODE
from oms.datadir.folder import open_folder
from oms.datadir.venue_ports import gateway_ports, port_of, venue_ports
from oms.local.backup.checking import verify
from oms.local.backup.node_restore import RestoreOptions
from oms.local.backup.opening import open_backup
from oms.local.process_folders import next_gateway
from oms.venue.replication.journal_reader import no_progress


def prefer(monkeypatch, wanted):
    """Make the random choice try these ports first."""
    draw = SimpleNamespace(sample=lambda candidates, count: [*wanted, *candidates[:count]])
    monkeypatch.setattr(ports, "random", SimpleNamespace(SystemRandom=lambda: draw))


def test_a_restored_node_does_not_take_the_port_of_a_gateway(stopped, out, tmp_path, monkeypatch):
    stopped.back_up(out)
    gateways = stopped.folder.venue.gateways
    prefer(monkeypatch, gateway_ports(gateways))
    open_backup(verify(out, no_progress), tmp_path / "new", RestoreOptions(), no_progress)
    venue = open_folder(tmp_path / "new").venue
    assert venue.gateways == gateways
    assert len(venue_ports(venue)) == len(venue.nodes) * PORTS_OF_NODE + len(gateways)


def test_an_added_gateway_does_not_take_the_port_of_a_stopped_process(stopped, monkeypatch):
    taken = venue_ports(stopped.folder.venue)
    prefer(monkeypatch, taken)
    port = port_of(next_gateway(stopped.folder, "itch").listen)
    assert taken.isdisjoint({port, port + 1})

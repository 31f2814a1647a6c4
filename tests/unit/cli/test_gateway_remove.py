"""`oms gateway remove` for a venue on one host."""

from oms.datadir.folder import open_folder
from oms.local.new_venue import format_folder
from oms.local.process_folders import next_gateway
from tests.support.oms_command import oms_here
from tests.unit.local.site.folders import CONFIG


def test_all_gateways_but_the_last_for_ouch_can_be_removed(tmp_path):
    format_folder(tmp_path, CONFIG, node_count=1, gateway_count=2, others=["fix"])
    environment = {"OMS_DATA": str(tmp_path)}
    assert oms_here("gateway", "remove", "g1", "f1", environment=environment).returncode == 0
    assert "needs an OUCH" in oms_here("gateway", "remove", "g2", environment=environment).stderr
    folder = open_folder(tmp_path)
    assert [one.name for one in folder.venue.gateways] == ["g2"]
    assert next_gateway(folder, "binary").name == "g1"
    assert (tmp_path / "set-aside/f1.1/gateway.toml").exists()

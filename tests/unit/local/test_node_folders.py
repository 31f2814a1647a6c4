"""Which node a verb reads when none is named: one whose folder is there."""

import shutil
from pathlib import Path

import pytest

from oms.config import SettingsError, VenueConfig
from oms.local.new_venue import format_folder
from oms.local.node_folders import chosen_nodes, present_nodes
from oms.local.site import make_site, parse


def test_a_node_that_is_gone_hides_nobody_else(tmp_path: Path) -> None:
    """Unless a node is named, all that have a folder are candidates."""
    data = tmp_path / "venue"
    format_folder(data, VenueConfig([], [], [], []), node_count=3, gateway_count=0)
    shutil.rmtree(data / "n1")
    assert [one.node_id for one in present_nodes(data)] == ["n2", "n3"]
    assert [one.node_id for one in chosen_nodes(data, "n3")] == ["n3"]
    for node_id in ("n1", None):
        with pytest.raises(SettingsError, match="the directory of n1 is missing"):
            chosen_nodes(data, node_id)


def test_an_operators_folder_has_no_log_to_read(tmp_path: Path) -> None:
    """The refusal names where the logs are, and no lost folder: no node must be replaced."""
    nodes = [parse(f"n{number}=10.0.0.{number}") for number in (1, 2, 3)]
    make_site(tmp_path / "site", VenueConfig([], [], [], []), nodes, [])
    for look in (present_nodes, lambda data: chosen_nodes(data, None)):
        with pytest.raises(SettingsError, match="each node's files are on its own host"):
            look(tmp_path / "site/operator")

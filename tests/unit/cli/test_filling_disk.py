"""`oms cluster health` names a disk that fills up, before it harms the nodes on it."""

import shutil
from pathlib import Path
from types import SimpleNamespace

import pytest

from oms.admin.samples import demo_config
from oms.cli.cluster import health
from oms.local.new_venue import format_folder
from oms.local.venue import LocalVenue


@pytest.mark.parametrize(("free", "said"), [(49, 1), (50, 0)])
def test_a_disk_that_fills_up_is_named_once(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, free: int, said: int
) -> None:
    """The nodes are still well: they have reserved room for now."""
    venue = LocalVenue(format_folder(tmp_path / "venue", demo_config(1), node_count=2))
    disk = SimpleNamespace(free=free * 10**9, total=10**12)
    monkeypatch.setattr(shutil, "disk_usage", lambda _: disk)
    remarks = health._disks_filling_up(venue)
    line = "the disk of n1, n2 has only 5% free (49.0 GB); move archived days to another disk"
    assert remarks == [line] * said

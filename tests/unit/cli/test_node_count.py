"""The commands that create a venue warn about an even number of nodes."""

from pathlib import Path

import pytest

from oms.cli import up, up_service
from oms.venue.replication import journal_folder
from tests.support.oms_command import oms_here

CONFIG = """
instruments = [{ symbol = "ALDER", reference_price = "10.00" }]
participants = []
accounts = []
users = []
"""


@pytest.fixture
def config(tmp_path: Path) -> str:
    path = tmp_path / "venue.toml"
    path.write_text(CONFIG)
    return str(path)


@pytest.mark.parametrize("count", [1, 2, 3, 4, 5])
def test_cluster_init_warns(tmp_path: Path, config: str, count: int) -> None:
    nodes = [f"--node=n{at}=127.0.0.{at}" for at in range(1, count + 1)]
    done = oms_here("cluster", "init", config, *nodes, f"--out={tmp_path / 'site'}", environment={})
    assert done.returncode == 0, done.stderr
    assert (f"warning: {count} nodes" in done.stderr) is (count % 2 == 0)


def test_up_warns(tmp_path: Path, config: str, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(journal_folder, "FIRST_SEGMENT_BYTES", 1 << 16)
    monkeypatch.setattr(up_service, "start", lambda _venue: None)
    monkeypatch.setattr(up, "_show", lambda _venue: None)
    data = f"--data={tmp_path / 'venue'}"
    done = oms_here("up", data, "--config", config, "--nodes", "4", environment={})
    assert done.returncode == 0, done.stderr
    assert "4 nodes tolerate no more failures than 3, because 3 of them" in done.stderr

"""The metrics addresses of processes, as `oms up` and `oms status` print them."""

from pathlib import Path

from oms.admin.samples import demo_config
from oms.cli import up_metrics
from oms.local.new_venue import format_folder
from oms.local.venue import LocalVenue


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

"""The lines in which `oms up` shows how to log on to a gateway, and the options that it saves."""

from pathlib import Path

from typer.testing import CliRunner

from oms.admin.samples import demo_config
from oms.cli import up
from oms.cli.main import app
from oms.cli.up import log_on_line
from oms.datadir.folder import load_gateway, to_toml
from oms.local.new_venue import format_folder
from oms.local.venue import LocalVenue


def test_a_gateway_with_a_certificate_is_reached_by_tls(tmp_path: Path) -> None:
    """This holds for HTTP and gRPC; without a certificate the lines are for plain text."""
    folder = format_folder(
        tmp_path / "v", demo_config(1), node_count=1, gateway_count=0, others=["http", "grpc"]
    )
    venue = LocalVenue(folder)
    http, grpc = folder.venue.gateways
    assert f"open http://{http.listen}/, or curl http://" in log_on_line(venue, http)
    assert "grpcurl -plaintext -d" in log_on_line(venue, grpc)
    for gateway in (http, grpc):
        settings = to_toml(load_gateway(folder, gateway.name))
        path = folder.gateway_settings(gateway.name)
        path.write_text(settings.replace('tls_certificate = ""', 'tls_certificate = "/c.pem"'))
    assert f"open https://{http.listen}/, or curl https://" in log_on_line(venue, http)
    assert "grpcurl -d" in log_on_line(venue, grpc)


def test_the_choice_of_the_reporting_process_is_saved(tmp_path: Path, monkeypatch) -> None:
    """The settings of the process survive while it is off."""
    started = []
    monkeypatch.setattr(up, "_show", lambda _venue: None)
    monkeypatch.setattr(
        up.up_service, "start", lambda venue: started.append("history" in venue.pids())
    )

    def starts_history(*options: str) -> bool:
        words = ["up", "--data", str(tmp_path / "v"), *options]
        assert CliRunner().invoke(app, words, catch_exceptions=False).exit_code == 0
        return started.pop()

    assert not starts_history("--nodes", "1", "--no-history")
    assert not starts_history()
    assert starts_history("--history")
    settings = tmp_path / "v" / "history.toml"
    settings.write_text('metrics = "127.0.0.1:9100"\n')
    assert starts_history()
    assert not starts_history("--no-projector")
    assert not starts_history()
    assert starts_history("--projector")
    assert "9100" in settings.read_text()

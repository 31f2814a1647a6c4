"""The lines in which `oms up` shows how to log on to a gateway."""

from pathlib import Path

from oms.admin.samples import demo_config
from oms.cli.up import log_on_line
from oms.local.folder import load_gateway, to_toml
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

"""What clients and health checks receive while a gateway's certificate files change."""

import asyncio
import errno
import io
import os
import re
import ssl
from collections.abc import Awaitable, Callable
from pathlib import Path

import pytest
import uvloop
from cryptography import x509
from cryptography.hazmat.primitives.asymmetric import ec, rsa

from oms.cli.cluster.certificates import certificate_complaints
from oms.config import SettingsError
from oms.datadir.folder import DataFolder, GatewayAddress, VenueFile
from oms.gateways.grpc.server import Gateway as GrpcGateway
from oms.gateways.tcp.acceptor import Acceptor
from oms.runtime.process_log import Log
from tests.support.certificates import certificate_in, make_certificate
from tests.support.tls_streams import disconnect

NOT_LOADED = {"g1": "it cannot load its TLS certificate files, and would not start again"}


class Gateway:
    """The TLS side of a gateway."""

    def __init__(self, file: Path) -> None:
        self.log = io.StringIO()
        self.certificate = certificate_in(file, self.log)
        log = Log("g1", self.log)
        self.acceptor = Acceptor(asyncio.Protocol, lambda: 10, pytest.fail, self.certificate, log)
        self.port = 0

    async def serial(self) -> int:
        """The serial number of the certificate that a client receives after the next reload."""
        self.certificate.reload_if_changed()
        pem = await asyncio.to_thread(ssl.get_server_certificate, ("127.0.0.1", self.port))
        return x509.load_pem_x509_certificate(pem.encode()).serial_number

    async def complaints(self) -> dict[str, str]:
        """The result of a health check from an operator's host, which has no gateway's files."""
        venue = VenueFile(1, "1", [], [GatewayAddress("g1", f"127.0.0.1:{self.port}")])
        folder = DataFolder(Path("/nowhere"), venue, is_operators=True)
        return await asyncio.to_thread(certificate_complaints, folder)


def play(scenario: Callable[[Gateway], Awaitable[None]], file: Path) -> None:
    async def run() -> None:
        gateway = Gateway(file)
        gateway.port = await gateway.acceptor.listen("127.0.0.1", 0, backlog=10)
        try:
            await scenario(gateway)
        finally:
            gateway.acceptor.close()

    uvloop.run(run())


@pytest.fixture
def file(tmp_path: Path) -> Path:
    make_certificate(tmp_path / "venue.pem")
    return tmp_path / "venue.pem"


def deny(*_: object) -> None:
    """File permissions do not apply to root, so the tests raise the error themselves."""
    raise PermissionError(errno.EACCES, "Permission denied")


def test_clients_receive_a_renewed_certificate_of_another_key_type(file: Path) -> None:
    async def scenario(gateway: Gateway) -> None:
        assert await gateway.serial() == 1
        make_certificate(file, 2, key=rsa.generate_private_key(65537, 2048))
        assert await gateway.serial() == 2
        make_certificate(file, 3)
        assert await gateway.serial() == 3
        assert await gateway.complaints() == {}

    play(scenario, file)


def test_the_grpc_gateway_rejects_a_key_that_its_library_cannot_serve(file: Path) -> None:
    key_types = GrpcGateway.tls_key_types
    certificate = certificate_in(file, key_types=key_types)
    for key in (rsa.generate_private_key(65537, 2048), ec.generate_private_key(ec.SECP384R1())):
        make_certificate(file, key=key)
        certificate.reload_if_changed()
        assert certificate.pair[1] == file.read_bytes()
    usable = certificate.pair
    make_certificate(file, key=ec.generate_private_key(ec.SECP521R1()))
    certificate.reload_if_changed()
    assert certificate.pair == usable
    assert "only supports the key types RSA, secp256r1, secp384r1" in certificate.reload_error
    with pytest.raises(SettingsError, match="only supports the key types"):
        certificate_in(file, key_types=key_types)


@pytest.mark.parametrize("is_rsa", [True, False])
def test_a_key_of_another_certificate_is_named_as_the_cause(file, tmp_path, is_rsa):
    key = rsa.generate_private_key(65537, 2048) if is_rsa else None
    make_certificate(tmp_path / "other.pem", key=key)
    block = re.compile(r"-----BEGIN CERTIFICATE-----.*?-----END CERTIFICATE-----", re.DOTALL)
    certificate = block.search(file.read_text())[0]
    file.write_text(block.sub(certificate, (tmp_path / "other.pem").read_text()))
    with pytest.raises(SettingsError, match="does not belong to the certificate"):
        certificate_in(file)


def test_a_file_beyond_the_size_limit_is_not_loaded(file: Path) -> None:
    async def scenario(gateway: Gateway) -> None:
        os.truncate(file, 1 << 40)
        gateway.certificate.reload_if_changed()
        assert f"{file}: the file is larger than the limit of 64 MiB" in gateway.log.getvalue()
        assert await gateway.serial() == 1

    play(scenario, file)


def test_an_unreadable_directory_is_reported_once_and_survived(
    file: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    async def scenario(gateway: Gateway) -> None:
        with monkeypatch.context() as patch:
            patch.setattr(os, "stat", deny)
            gateway.certificate.reload_if_changed()
            gateway.certificate.reload_if_changed()
        assert gateway.log.getvalue().count("certificate_kept") == 1
        assert await gateway.complaints() == NOT_LOADED
        assert await gateway.serial() == 1
        assert await gateway.complaints() == {}
        assert "certificate_renewed" not in gateway.log.getvalue()

    play(scenario, file)


def test_a_file_is_loaded_as_soon_as_it_is_readable(
    file: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    async def scenario(gateway: Gateway) -> None:
        make_certificate(file, 2)
        with monkeypatch.context() as patch:
            patch.setattr(Path, "open", deny)
            gateway.certificate.reload_if_changed()
        assert "Permission denied" in gateway.certificate.reload_error
        assert await gateway.serial() == 2
        assert gateway.certificate.reload_error == ""

    play(scenario, file)


def test_an_invalid_file_does_not_disturb_clients_that_offer_alpn(file: Path) -> None:
    client = ssl.create_default_context(cafile=file)
    client.set_alpn_protocols(["h2", "http/1.1"])

    async def scenario(gateway: Gateway) -> None:
        await asyncio.to_thread(file.write_text, "half a file")
        assert await gateway.serial() == 1
        assert await gateway.complaints() == NOT_LOADED
        _, writer = await asyncio.open_connection("127.0.0.1", gateway.port, ssl=client)
        assert writer.get_extra_info("ssl_object").selected_alpn_protocol() is None
        await disconnect(writer)

    play(scenario, file)


def test_an_expired_certificate_is_served_and_reported(file: Path) -> None:
    make_certificate(file, age_days=2)

    async def scenario(gateway: Gateway) -> None:
        assert await gateway.serial() == 1
        assert "its TLS certificate expired at" in (await gateway.complaints())["g1"]

    play(scenario, file)

"""No password crosses a network in clear text, unless the operator declares the network private."""

import asyncio
import io
import socketserver
import ssl
import threading
from contextlib import contextmanager, suppress

import pytest
from msgspec.structs import replace

from oms.cli import host_work, up
from oms.client import AsyncClient, Client, ConnectionLost, LoginRejected
from oms.client.outside import require_protection
from oms.config import GatewaySettings, SettingsError
from oms.datadir.cluster_file import read_cluster
from oms.datadir.folder import load_gateway, open_folder, settings_in_force
from oms.datadir.gateway_kinds import KINDS
from oms.datadir.ports import free_ports
from oms.gateways.certificate import certificate_of
from oms.local import gateway_hosts
from oms.local.new_venue import format_folder
from oms.local.site import another_gateway
from oms.runtime.process_log import Log
from tests.hosts.loopback_site import Site, oms
from tests.support.certificates import certificate_in, make_certificate
from tests.support.oms_command import oms_here
from tests.support.procedures import ROOT
from tests.unit.local.site.folders import CONFIG, make

HOST = "10.0.1.14"
CONFIG_FILE = ROOT / "config/dev.toml"


def served(keys, name="g1", listen=f"{HOST}:9000"):
    """Return the certificate with which a gateway starts."""
    settings = GatewaySettings(name, "1", listen, [], str(keys))
    return certificate_of(settings, Log(name, io.StringIO()))


def verify(certificate, authority, host):
    """Perform a handshake in memory, with Python's strict verification."""
    context = ssl.create_default_context(cafile=authority)
    assert context.verify_flags & ssl.VERIFY_X509_STRICT
    to_server, to_client = ssl.MemoryBIO(), ssl.MemoryBIO()
    client = context.wrap_bio(to_client, to_server, server_hostname=host)
    server = certificate.context.wrap_bio(to_server, to_client, server_side=True)
    for side in (client, server):
        with suppress(ssl.SSLWantReadError):
            side.do_handshake()
    client.do_handshake()


def refusal(*words):
    done = oms_here(*map(str, words), environment={})
    assert done.returncode != 0, done.stdout
    return " ".join(done.stderr.split())


@pytest.mark.parametrize("host", ["0.0.0.0", "::", "[fd00::1]", HOST, "host1", "127.example.com"])
def test_beyond_loopback_a_gateway_needs_tls_or_a_private_network(tmp_path, host):
    with pytest.raises(SettingsError, match=r"(?s)without TLS.*cluster certificates.*private-net"):
        served(tmp_path / "keys", listen=f"{host}:9000")
    (tmp_path / "private-network").touch()
    assert served(tmp_path / "keys", listen=f"{host}:9000") is None


@pytest.mark.parametrize("host", ["127.0.0.1", "127.1", "LOCALHOST", "::1", "[::1]"])
def test_on_loopback_an_issued_certificate_is_not_used(site, host):
    assert served(site / "g1/keys", listen=f"{host}:9000") is None


def test_every_gateway_of_a_new_site_has_a_certificate_for_its_host(tmp_path):
    names = [f"{kind.letter}1" for kind in KINDS.values()]
    make(tmp_path / "site", gateways=(*(f"{name}={HOST}" for name in names), "g2=[fd00::13]"))
    authority = tmp_path / "site/operator/ca.pem"
    assert b"PRIVATE" not in authority.read_bytes()
    for name in names:
        verify(served(tmp_path / "site/g1/keys", name), authority, HOST)
    other = served(tmp_path / "site/n3/keys", "g2")
    verify(other, authority, "fd00::13")
    with pytest.raises(ssl.SSLCertVerificationError, match="mismatch"):
        verify(other, authority, HOST)


def test_a_renewal_reaches_a_running_gateway_and_keeps_the_added_names(site):
    hosts = Site(site.parent, [])
    operator, keys = site / "operator", (site / "g1").rename(site.parent / HOST) / "keys"
    authority, running = (operator / "ca.pem").read_bytes(), served(keys)
    for options in (["--name", "venue.example"], ["g1"]):
        before = running.pair
        hosts.run_printed(oms("cluster", "certificates", *options, "--data", operator))
        running.reload_if_changed()
        assert running.pair != before
        verify(running, operator / "ca.pem", "venue.example")
    assert (operator / "ca.pem").read_bytes() == authority
    assert (keys / "tls-g1.pem").stat().st_mode & 0o777 == 0o600
    assert not [*operator.rglob("tls-g1.pem")]


def test_a_lost_authority_is_not_replaced_silently(site):
    (site / "operator/keys/tls-authority.pem").unlink()
    assert "give every client" in refusal("cluster", "certificates", "--data", site / "operator")


@pytest.mark.parametrize("is_private", [False, True])
def test_an_added_gateway_follows_the_venues_choice(tmp_path, is_private):
    operator = tmp_path / "site/operator"
    places = "--node", "n1=10.0.1.11", "--gateway", f"g1={HOST}", "--out", operator.parent
    oms("cluster", "init", CONFIG_FILE, *places, *["--private-network"] * is_private)
    assert (served(tmp_path / "site/g1/keys") is None) == is_private
    cluster = read_cluster(operator)
    after = replace(
        cluster, gateways=[*cluster.gateways, another_gateway(cluster, "fix", "10.0.1.15")]
    )
    added = served(
        gateway_hosts.issue(open_folder(operator), after, ["f1"], []).path / "keys", "f1"
    )
    if is_private:
        assert added is None
    else:
        verify(added, operator / "ca.pem", "10.0.1.15")


def test_a_container_follows_its_issued_directory(site, tmp_path, monkeypatch):
    monkeypatch.setattr(host_work, "_become_process", lambda *_: None)
    data, (port,) = tmp_path / "data", free_ports(1)
    start = "gateway", "run", "g1", "--from", site / "g1", "--data", data
    (site / "g1/private-network").touch()
    oms(*start, "--listen", f"127.0.0.1:{port}")
    assert served(data / "keys") is None
    (site / "g1/private-network").unlink()
    oms(*start)
    verify(served(data / "keys"), site / "operator/ca.pem", "127.0.0.1")


@pytest.fixture
def unstarted(monkeypatch):
    """`oms up` prepares a venue, but starts no process."""
    monkeypatch.setattr(up, "_show", lambda _: None)
    monkeypatch.setattr(up.up_service, "start", lambda _: None)
    monkeypatch.setattr(up.LocalVenue, "statuses", lambda *_: {})


@pytest.mark.usefixtures("unstarted")
def test_up_issues_a_certificate_when_a_gateway_leaves_loopback(tmp_path):
    data, (ouch, fix) = tmp_path / "venue", free_ports(2)
    new = "--config", CONFIG_FILE, "--nodes", 1
    for name, options in (
        ("g1", (*new, "--listen", f"0.0.0.0:{ouch}")),
        ("f1", ("--fix-listen", f"0.0.0.0:{fix}")),
    ):
        assert f"trust {data}/ca.pem" in oms("up", "--data", data, *options)
        verify(served(data / "keys", name), data / "ca.pem", "localhost")
    oms("up", "--data", data, "--private-network")
    assert not settings_in_force(open_folder(data), "g1").tls_certificate


@pytest.mark.usefixtures("unstarted")
@pytest.mark.parametrize("remedy", ["cluster certificates", "up --private-network"])
def test_an_upgrade_refuses_until_the_operator_has_chosen(tmp_path, remedy):
    """The gateway's settings stay as the previous release can read them."""
    listen = f"0.0.0.0:{free_ports(1)[0]}"
    folder = format_folder(tmp_path / "venue", CONFIG, node_count=1, listen={"binary": listen})
    data, before = ("--data", folder.path), load_gateway(folder, "g1")
    for command in (
        "cluster restart",
        "cluster restart --check",
        "cluster restart --steps",
        f"up --listen {listen}",
    ):
        error = refusal(*command.split(), *data)
        assert f"g1 would listen on {listen} without TLS" in error
    oms(*remedy.split(), *data)
    assert "usable" in oms("cluster", "restart", "--check", *data)
    assert replace(load_gateway(folder, "g1"), metrics=before.metrics) == before


@contextmanager
def handshaking(file):
    """Yield the address of a server that presents a new certificate, and rejects every login."""
    make_certificate(file)
    context = certificate_in(file).context

    class Handler(socketserver.BaseRequestHandler):
        def handle(self):
            with suppress(OSError), context.wrap_socket(self.request, server_side=True) as line:
                line.recv(1_000)
                line.sendall(b"\0\2JA")  # SoupBinTCP's Login Rejected
                line.recv(1_000)

    with socketserver.ThreadingTCPServer(("127.0.0.1", 0), Handler) as server:
        threading.Thread(target=server.serve_forever, args=(0.01,)).start()
        try:
            yield server.server_address
        finally:
            server.shutdown()


@pytest.mark.parametrize("is_async", [False, True])
def test_a_client_stops_only_if_no_certificate_can_be_verified(tmp_path, is_async):
    def connect(*addresses, tls):
        if is_async:
            return asyncio.run(AsyncClient.connect(addresses, "A", "WORD", tls=tls, timeout_s=5))
        return Client.connect(addresses, "A", "WORD", tls=tls, timeout_s=5)

    make_certificate(tmp_path / "other.pem")
    with handshaking(tmp_path / "1.pem") as first, handshaking(tmp_path / "2.pem") as second:
        with pytest.raises(ConnectionLost, match=rf"can be verified.*:{first[1]}.*:{second[1]}"):
            connect(first, second, tls=tmp_path / "other.pem")
        with pytest.raises(LoginRejected):  # The login has reached the second server.
            connect(first, first, second, tls=tmp_path / "2.pem")


def test_clients_refuse_before_they_connect():
    addresses, advice = ["127.0.0.1:1", "venue.invalid:9000"], r'tls="ca\.pem".*tls=False'
    with pytest.raises(ValueError, match=advice):
        Client.connect(addresses, "A", "WORD")
    with pytest.raises(ValueError, match=advice):
        asyncio.run(AsyncClient.connect(addresses, "A", "WORD", tls=""))
    for tls in (False, True, "ca.pem"):
        require_protection([("venue.invalid", 9000)], tls)
    login = "--venue", "venue.invalid:9000", "--user", "A", "--password", "WORD"
    assert "--private-network" in refusal("replay", "--synthetic", 1, *login)

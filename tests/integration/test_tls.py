"""OUCH and FIX by TLS: our clients, a foreign engine, a new certificate, and who speaks without."""

import asyncio
import contextlib
import json
import ssl
import subprocess
import time
from datetime import UTC, datetime
from types import SimpleNamespace

import pytest

from oms.cli import up
from oms.cli.replay import parse_target
from oms.client import AsyncClient, Client, ClientError
from oms.replay.sending import runner
from oms.replay.sending.flow import build
from tests.support.certificates import make_certificate
from tests.support.fault_clients import CLIENTS, Person
from tests.support.fix_engine import STRICT, Engine, fetched, settings
from tests.support.oms_command import oms_here
from tests.support.shared_venue import PASSWORD, PRICES
from tests.unit.replay.recordings import parsed

pytestmark = [pytest.mark.integration, pytest.mark.timeout(480)]


@pytest.fixture
def encrypted(venue, tmp_path):
    """Makes a gateway of the shared venue use TLS until the test is over: its name, address and
    certificate.
    """
    file, before = tmp_path / "venue.pem", {}
    make_certificate(file)

    def encrypt(protocol, index=-1):
        name = [one.name for one in venue.folder.venue.gateways if one.protocol == protocol][index]
        its = venue.folder.path / name / "gateway.toml"
        before[its] = its.read_text()
        line = f"tls_certificate = {json.dumps(str(file))}"
        its.write_text(before[its].replace('tls_certificate = ""', line))
        venue.restart(name)
        return SimpleNamespace(name=name, at=venue.addresses_of(protocol)[index], file=file)

    yield encrypt
    for its, text in before.items():
        its.write_text(text)
        venue.restart(its.parent.name)


def wait_logged(venue, name, *words):
    """Until one line of that gateway's log has them all."""
    until = time.monotonic() + 30
    file = venue.log_file(name)
    while not any(all(one in line for one in words) for line in file.read_text().splitlines()):
        assert time.monotonic() < until, file.read_text()
        time.sleep(0.1)


def serial_at(address):
    """Of the certificate that a new connection gets."""
    pem = ssl.get_server_certificate(address)
    words = ["openssl", "x509", "-noout", "-serial"]
    return subprocess.run(words, input=pem, text=True, capture_output=True, check=True).stdout


def test_ouch_by_tls(venue, encrypted):
    gateway = encrypted("binary")
    with Client.connect(gateway.at, "GUEST", PASSWORD, tls=gateway.file) as client:
        order = client.enter("ALDER", "BUY", 7, "1.00")
        assert order.outcome(timeout=60).leaves_qty == 7

    async def trade():
        async with await AsyncClient.connect(
            gateway.at, "GUEST", PASSWORD, tls=str(gateway.file)
        ) as client:
            order = client.enter("ALDER", "BUY", 3, "1.00")
            assert (await order.outcome(timeout=60)).leaves_qty == 3

    asyncio.run(trade())
    # The symbol is unknown, so that the shared book stays as it is. The flow spans many records.
    lines = "\n".join(f"1.{number:09d},1,{number},100,5850000,1" for number in range(1, 2_001))
    flows = build(parsed(lines), symbol="UNLISTED", firms=[""])
    target = parse_target("{}:{}".format(*gateway.at), ["GUEST"], [PASSWORD], [], tls=gateway.file)
    assert sum(runner.run(flows, target.logins, gateway.at).reject_reasons.values()) == 2_000
    strangers = ssl.create_default_context()
    with pytest.raises(ClientError, match="certificate verify failed"):
        Client.connect(gateway.at, "GUEST", PASSWORD, tls=strangers, timeout_s=2)
    with pytest.raises(ClientError):
        Client.connect(gateway.at, "GUEST", PASSWORD, timeout_s=2)
    wait_logged(venue, gateway.name, "tls_refused", "the client connected without TLS")

    assert serial_at(gateway.at) == "serial=01\n"
    gateway.file.write_text("half a file")
    wait_logged(venue, gateway.name, "certificate_kept")
    assert serial_at(gateway.at) == "serial=01\n"
    make_certificate(gateway.file, serial=2)
    wait_logged(venue, gateway.name, "certificate_renewed")
    assert serial_at(gateway.at) == "serial=02\n"


@pytest.mark.parametrize(
    ("protocol", "login"),
    [("binary", "second-ouch"), ("fix", "fix"), ("http", "rest"), ("grpc", "trade")],
)
def test_faults_happen_by_tls(venue, encrypted, new_user, protocol, login):
    person = Person(venue, new_user())
    gateway = encrypted(protocol, 1 if login == "second-ouch" else 0)  # Earlier tests can add more.
    person.certificate = gateway.file
    for fault in ("lost", "cut") if protocol == "grpc" else ("lost", "cut", "half"):
        with contextlib.closing(CLIENTS[login](person)) as client:
            venue.provoke(person.user, "late", ms=20, at=gateway.name)
            venue.provoke(person.user, "refuse", reason="HALTED", at=gateway.name)
            assert client.enter().startswith("rejected")
            assert client.enter() == "ok"
            venue.provoke(person.user, fault, at=gateway.name)
            assert client.enter() == "closed"
        assert venue.waiting_faults() == []


def wait_for_health(venue, name, complaint):
    """Wait until `oms cluster health` has this complaint about the gateway, or (None) has none."""
    until = time.monotonic() + 60
    while True:
        done = oms_here(
            "cluster", "health", "--json", environment={"OMS_DATA": str(venue.folder.path)}
        )
        reasons = [one for one in json.loads(done.stdout)["reasons"] if one.startswith(f"{name}:")]
        if any(complaint in one for one in reasons) if complaint else not reasons:
            return done.returncode
        assert time.monotonic() < until, done.stdout
        time.sleep(0.1)


@pytest.mark.parametrize("protocol", ["http", "grpc"])
def test_health_reports_an_expired_or_missing_certificate(venue, encrypted, protocol, capsys):
    gateway = encrypted(protocol)
    pid = venue.pids()[gateway.name]
    wait_for_health(venue, gateway.name, None)
    make_certificate(gateway.file, age_days=2)
    assert wait_for_health(venue, gateway.name, "its TLS certificate expired at") == 4
    up._show(venue)  # the summary at the end of `oms up`
    shown = capsys.readouterr().out
    assert f"warning: {gateway.name}: its TLS certificate expired at" in shown
    make_certificate(gateway.file)
    wait_for_health(venue, gateway.name, None)
    gateway.file.unlink()
    assert wait_for_health(venue, gateway.name, "cannot load its TLS certificate files") == 4
    assert venue.pids()[gateway.name] == pid


def test_quickfixj_by_tls(encrypted, java_peer, new_user, tmp_path):
    gateway, login, trusted = encrypted("fix"), new_user(), tmp_path / "trusted.p12"
    words = ["-importcert", "-noprompt", "-alias", "venue", "-storepass", "changeit"]
    fetched(["keytool", *words, "-file", str(gateway.file), "-keystore", str(trusted)], tmp_path)
    door = {
        "SocketConnectHost": gateway.at[0], "SocketConnectPort": str(gateway.at[1]),
        "SocketUseSSL": "Y", "SocketTrustStore": str(trusted),
        "SocketTrustStorePassword": "changeit",
    }  # fmt: skip
    session = {"BeginString": "FIX.4.4", "SenderCompID": login.user,
               "LogonTag": f"554={login.password}"}  # fmt: skip
    file = settings(tmp_path / "quickfixj.cfg", STRICT | door, [session])
    command = [*java_peer, str(file)]
    engine = Engine(command, tmp_path / "quickfixj.log")
    try:
        engine.until("FIX.4.4", "on")
        terms = f"38=100|40=2|44={PRICES['ALDER']}|60={datetime.now(UTC):%Y%m%d-%H:%M:%S}"
        engine.send("FIX.4.4", f"35=D|11=a|55=ALDER|54=1|{terms}")
        assert engine.until("FIX.4.4", "11=a", "150=0")["151"] == "100"
    finally:
        engine.close()

"""A firm's project with a table [fix]: its logons, its wire log, and a failed test's report."""

import json
import os
import subprocess
import sys
from pathlib import Path

import pytest

pytestmark = [pytest.mark.integration, pytest.mark.timeout(240)]

ROOT = Path(__file__).resolve().parents[2]
PROJECT = """
import contextlib, socket, ssl, subprocess, sys, time
from pathlib import Path

import pytest

from oms.wire.fix import Framer, encode, parse


@pytest.fixture(scope="session")
def venue_config():
    return {
        "participants": ["FIRM"],
        "instruments": [{"symbol": "ACME"}],
        "accounts": [{"firm": "A1", "participant": "FIRM"}],
        "users": [
            {"name": name, "participant": "FIRM", "password": "HUNTER2", "accounts": ["A1"]}
            for name in ("GW", "OTHER")
        ],
        "fix": {
            "comp_id": "XNAS_UAT",
            "tls": True,
            "fields": {9001: "Strategy STRING"},
            "sessions": [
                {"name": "OPEN/1", "user": "GW", "needs_password": False},
                {"name": "OE2", "user": "GW", "version": "4.2"},
            ],
        },
    }


class Line:
    def __init__(self, login, **fields):
        context = ssl.create_default_context(cafile=login.certificate)
        plain = socket.create_connection(login.address, timeout=60)
        self.socket = context.wrap_socket(plain, server_hostname=login.address[0])
        self.login, self.number, self.framer = login, 0, Framer(4096)
        self.logon = self.ask("A", _98=0, _108=0, _141="Y", **fields)

    def ask(self, msg_type, **fields):
        self.number += 1
        message = {
            "_35": msg_type, "_34": self.number, "_49": self.login.sender_comp_id,
            "_52": time.strftime("%Y%m%d-%H:%M:%S", time.gmtime()),
            "_56": self.login.target_comp_id, **fields,
        }
        encoded = [(tag[1:].encode(), str(value).encode()) for tag, value in message.items()]
        self.socket.sendall(encode(self.login.begin_string.encode(), encoded))
        while data := self.socket.recv(4096):
            for whole in self.framer.receive(data):
                return dict(parse(whole))
            if self.framer.garbled:
                return None
        return None


def logs_on(login, **fields):
    line = Line(login, **fields)
    if line.logon:
        line.ask("5")
    line.socket.close()
    return line.logon is not None


def test_logons(venue_fix, venue_admin):
    login = venue_fix("GW")
    assert logs_on(login, _554="HUNTER2")
    assert not logs_on(login)
    assert not logs_on(login, _553="OTHER", _554="HUNTER2")
    assert logs_on(venue_fix("OPEN/1"))
    assert logs_on(venue_fix("OPEN/1"), _553="theirs", _554="of another venue")
    assert venue_fix("OE2").begin_string == "FIX.4.2"
    assert not logs_on(venue_fix("OE2"))
    assert logs_on(venue_fix("OE2"), _95=7, _96="HUNTER2")
    venue_admin("session", "add", "OTHER", "--name", "LATER")
    assert logs_on(venue_fix("LATER", "FIX.5.0SP2"), _553="OTHER", _554="HUNTER2", _1137=9)
    with pytest.raises(LookupError, match="its FIX sessions are OPEN/1, OE2, LATER"):
        venue_fix("oe2")


def test_a_reset_restores_a_configured_session(venue, venue_fix, venue_admin):
    venue_admin("session", "set", "OE2", "--name", "RENAMED", "--version", "either")
    assert venue_fix("RENAMED").begin_string == "FIX.4.4"
    venue.reset()
    assert venue_fix("OE2").begin_string == "FIX.4.2"


def test_messages_after_a_fault(venue, venue_fix):
    login = venue_fix("OPEN/1", reset_on_logon=False)
    assert "ResetOnLogon=N" in login.settings.read_text()
    assert login.messages() == []
    line = Line(login)
    venue.provoke("OPEN/1", "garbled")
    now = time.strftime("%Y%m%d-%H:%M:%S", time.gmtime())
    line.ask("D", _11="a", _55="ACME", _54=1, _38=1, _40=1, _60=now, _9001="VWAP")
    assert [(one.by, one[35], one.is_garbled) for one in login.messages()] == [
        ("client", "A", False), ("venue", "A", False), ("client", "D", False), ("venue", "8", True),
    ]
    assert [one[9001] for one in login.messages("client", "D")] == ["VWAP"]
    line.socket.close()


def test_market_data(venue_fix):
    login = venue_fix("OPEN/1", market_data=True)
    line = Line(login)
    status = line.ask("e", _324="a", _55="ACME", _263=0, _9001="VWAP")
    line.socket.close()
    assert (status[b"35"], status[b"49"]) == (b"f", b"XNAS_UAT")
    assert [one[35] for one in login.messages()] == ["A", "A", "e", "f"]
    assert not logs_on(login._replace(sender_comp_id="UNLISTED"), _553="GW", _554="HUNTER2")


def test_that_fails(venue_fix):
    login = venue_fix("GW")
    with socket.create_connection(login.address, timeout=60) as plain:
        plain.sendall(b"8=FIX.4.4" * 10)
        with contextlib.suppress(OSError):
            plain.recv(100)
    if not logs_on(login._replace(sender_comp_id="NOSUCH"), _553="GW", _554=login.password):
        pytest.fail("no logon", pytrace=False)


def test_the_command(venue):
    for name, words in {"all.txt": [], "one.json": ["NOSUCH", "--json"]}.items():
        command = [sys.executable, "-m", "oms.cli.main", "fix", "log", "--wire", *words]
        Path(name).write_bytes(subprocess.check_output([*command, "--data", venue.folder.path]))
    Path("f1.fix").write_bytes((venue.folder.logs / "f1.fix").read_bytes())
"""
UNKNOWN = "SenderCompID (49) 'NOSUCH' is not the name of a FIX session or of a user"


def test_a_firms_project(tmp_path):
    (tmp_path / "test_firm.py").write_text(PROJECT, encoding="utf-8")
    environment = dict(os.environ, PYTHONPATH=str(ROOT), PYTEST_DISABLE_PLUGIN_AUTOLOAD="1")
    run = subprocess.run(
        [sys.executable, "-m", "pytest", "-q", "-p", "pytest_quorate.venue", "--rootdir", "."],
        env=environment, cwd=tmp_path, capture_output=True, text=True, timeout=220, check=False,
    )  # fmt: skip
    assert "1 failed, 5 passed" in run.stdout, run.stdout + run.stderr
    _, section = run.stdout.split("- FIX messages -")
    assert "f1 NOSUCH > 8=FIX.4.4|" in section
    assert f"f1 NOSUCH Logon refused: {UNKNOWN}" in section
    assert "Logon refused: the client connected without TLS" in section
    assert "VWAP" not in section, "it is a message of another test"

    printed = (tmp_path / "all.txt").read_text()
    assert "f1 OPEN/1 in      2 NewOrderSingle: 49 SenderCompID=OPEN/1" in printed
    assert "9001 Strategy=VWAP" in printed
    assert "f1 OPEN/1 out garbled: 8=FIX.4.4|" in printed
    assert "f1 GW refused: SenderCompID (49) 'GW' requires the Username (553) GW" in printed
    logon, end = map(json.loads, (tmp_path / "one.json").read_text().splitlines())
    assert {"tag": 554, "name": "Password", "value": "*******"} in logon["fields"]
    assert (end["event"], end["reason"]) == ("refused", UNKNOWN)
    assert "HUNTER2" not in section + (tmp_path / "f1.fix").read_text()

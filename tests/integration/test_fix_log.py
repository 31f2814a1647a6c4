"""`oms fix log` against what a client really heard; the venue runs, and then it does not."""

import itertools
import os
import re
import subprocess
import sys
from pathlib import Path

import pytest

from oms.cli.fix import log as fix_log
from oms.cli.fix.log import Form, MessageFilter
from tests.support.fix_client import FixClient

pytestmark = [pytest.mark.integration, pytest.mark.timeout(90)]

ROOT = Path(__file__).resolve().parents[2]
NOW = b"20261221-04:08:03"
FIX_PAGE = ROOT / "docs" / "protocols" / "fix.md"
FIRST_OUTPUT = re.compile(r"^```text\n(8=FIX.*?)^```$", re.MULTILINE | re.DOTALL)
VARYING = re.compile(r"(\|(?:1|9|10|11|17|37|52|56|60)=)[^|]*")  # times, IDs and the user's names
FIRST_ORDER = re.compile(r"^```sh\n(python3 - PORT PASSWORD .*?)^```$", re.MULTILINE | re.DOTALL)


def talk(client):
    """Every kind of message that the venue sends."""
    order = ((b"55", b"ALDER"), (b"54", b"1"), (b"60", NOW))
    limit = ((b"40", b"2"), (b"44", b"245.00"))
    client.log_on()
    trader = ((b"453", b"1"), (b"448", b"A" * 70), (b"447", b"D"), (b"452", b"12"))
    client.send(b"D", (b"11", b"one"), *order, (b"38", b"10"), *limit, *trader)
    client.send(b"D", (b"11", b"two"), *order[::2], (b"54", b"2"), (b"38", b"4"), *limit)
    client.send(b"G", (b"11", b"three"), (b"41", b"one"), *order, (b"38", b"12"), *limit)
    client.send(b"F", (b"11", b"x"), (b"41", b"nobody's"), *order)
    client.send(b"AF", (b"584", b"all"), (b"585", b"7"))
    client.send(b"1", (b"112", b"HELLO"))
    client.send(b"D", (b"11", b"\x1b[2Jbad"))
    client.send(b"V", (b"262", b"1"))
    client.send(b"q", (b"11", b"none"), (b"530", b"7"), (b"60", NOW))
    # After many orders of other tests, a mass cancel takes several entries of the log. Its report
    # would then follow the Logout, and wait for the next Logon.
    while client.next().get(b"150") != b"4":
        pass
    client.send(b"5")
    while client.next()[b"35"] != b"5":
        pass
    client.close()


def first_order(venue, user, password):
    """What the documents' program prints, for another user than the guest."""
    pages = [ROOT / "README.md", FIX_PAGE]
    found = (FIRST_ORDER.findall(page.read_text(encoding="utf-8")) for page in pages)
    [program] = set(itertools.chain(*found))  # the same one, wherever it stands
    port = str(venue.addresses_of("fix")[0][1])
    for word, value in {"PORT": port, "PASSWORD": password, "GUEST": user}.items():
        assert word in program
        program = program.replace(word, value)
    path = f"{Path(sys.executable).parent}:{os.environ['PATH']}"
    return subprocess.run(
        ["sh", "-c", program], capture_output=True, text=True, check=True, timeout=30,
        env=os.environ | {"PATH": path},
    ).stdout  # fmt: skip


def untimed(message):
    """Without the time of sending and the checksum over it: the log has the time of the event."""
    return re.sub("\x01(52|10)=[^\x01]*", "", message)


def test_it_tells_what_the_client_heard(venue, new_user, capsys):
    """Byte for byte, but for the time at which it was sent."""
    user, password, _ = new_user()

    def shown(form, first=0):
        wanted = MessageFilter(from_number=first)
        assert fix_log.log(venue.folder.path, None, user, wanted, form) == 0
        return capsys.readouterr().out.splitlines()

    client = FixClient(venue.addresses_of("fix")[0], user, password)
    talk(client)
    heard = [untimed(message.decode("latin-1")) for message in client.heard]
    assert [untimed(message) for message in shown(Form.SOH)] == heard
    assert [untimed(message) for message in shown(Form.SOH, first=4)] == heard[3:]
    assert {message.split("\x0135=")[1][0] for message in heard} == set("A8904j35r")
    lines = shown(Form.TEXT)
    assert len([line for line in lines if " out " in line]) == len(heard)
    assert [line.split()[2:4] for line in lines if " in " in line] == [
        ["1", "Logon:"], ["2", "NewOrderSingle:"], ["3", "NewOrderSingle:"],
        ["4", "OrderCancelReplaceRequest:"], ["5", "OrderCancelRequest:"],
        ["6", "OrderMassStatusRequest:"], ["7", "TestRequest:"], ["8", "NewOrderSingle"],
        ["9", "MarketDataRequest"], ["10", "OrderMassCancelRequest:"],
    ]  # fmt: skip
    assert "\x1b" not in "".join(lines)
    assert lines[2].endswith(f"448 PartyID={'A' * 70}, 447 PartyIDSource=D, 452 PartyRole=12")
    (documented,) = FIRST_OUTPUT.findall(FIX_PAGE.read_text(encoding="utf-8"))
    printed = first_order(venue, *new_user()[:2])
    assert VARYING.sub(r"\1", printed) == VARYING.sub(r"\1", documented)
    venue.stop()
    assert shown(Form.TEXT) == lines

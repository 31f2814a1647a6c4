"""`oms fix log`: days that are over, numbers that begin anew, and what cannot be shown."""

import re
from pathlib import Path

import pytest

from oms.cli.fix import log as fix_log
from oms.cli.fix.log import Form, MessageFilter
from oms.config import SettingsError
from oms.gateways.fix.proposal import Proposal
from oms.gateways.fix.translate import ListedOrder, Translator
from oms.messages import admin_commands as ac
from oms.messages.commands import Login, Logout, Named, SessionMessage
from oms.messages.enums import FixVersion, LogoutOption, Phase, Protocol, SessionOption
from oms.messages.links import link_policy
from oms.venue.link.directory import DirectoryIndex
from oms.venue.node.recovery.snapshot_shelf import NodeFolder
from tests.support.node_parts import GATEWAY, NOW_NS, order
from tests.unit.cli.log.test_log_events import TODAY, TOMORROW, Day, use_stopped_nodes

SESSION, READER = 3, 4
USER = 2


class Client:
    """A FIX client, as the commands that its gateway makes."""

    def __init__(self, day: Day) -> None:
        self._day = day
        self._epoch = self._seq = 0

    def log_on(self, spoken: FixVersion = FixVersion.FIX44) -> None:
        """Log on with message numbers that begin anew."""
        self._epoch += 1
        self._seq = 0
        proposal = Proposal(
            1, spoken, FixVersion.EITHER, heartbeat_s=30, next_expected=0, begins_anew=True,
            is_encrypted=False,
        )  # fmt: skip
        options = proposal.login_options(is_valid=True)
        self._day.say(Login(SESSION, 100 + self._epoch, GATEWAY, msg_seq=1, options=options))

    def enter(self, name: bytes, *, times: int = 1) -> None:
        """An order for 100 OAK; the log may have it more than once."""
        self._seq += 1
        later = NOW_NS * 2
        request = order(0)
        named = Named(
            SESSION, self._epoch, self._seq, later, request, name, 0, self._seq + 1,
            echo=b"API 1 2 3",  # other gateways' own
        )  # fmt: skip
        for _ in range(times):
            self._day.say(named)

    def log_out(self, last_number: int) -> None:
        """Log out after having received the messages up to this number."""
        marks = last_number, last_number
        self._day.say(Logout(SESSION, self._epoch, 0, int(LogoutOption.HAS_MARKS), 0, *marks))

    def beat(self) -> None:
        """A heartbeat that the venue sends."""
        self._seq += 1
        self._day.say(SessionMessage(SESSION, self._epoch, self._seq, NOW_NS * 2, ord("0")))


@pytest.fixture
def folder(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> NodeFolder:
    """Two days, the first in the archive; the second begins anew in its middle."""
    day = Day(tmp_path / "n1")
    numbered = int(SessionOption.NUMBERS_LOGINS)
    day.administer(ac.OpenSession, SESSION, USER, 1, Protocol.FIX, numbered)
    reads = int(SessionOption.NUMBERS_LOGINS | SessionOption.READS_COPIES)
    day.administer(ac.OpenSession, READER, USER, 1, Protocol.FIX, reads, 0, 0, 0, b"COPIES")
    day.say(Login(READER, 99, GATEWAY, msg_seq=1))
    client = Client(day)
    client.log_on()
    client.enter(b"old", times=2)
    day.administer(ac.EndDay)
    client.log_out(3)
    day.say(Logout(READER, 1, 0, int(LogoutOption.HAS_MARKS), 0, 2, 2))
    day.administer(ac.SetScales, 1, 2, 2)
    day.roll(TODAY)
    day.administer(ac.StartDay, TOMORROW, NOW_NS)
    day.administer(ac.SetPhase, 0, Phase.CONTINUOUS)
    client.log_on()
    client.enter(b"first")
    client.beat()
    client.log_out(3)
    client.log_on(FixVersion.FIX42)
    client.enter(b"\x1b[2J")
    day.say(Login(READER, 98, GATEWAY, msg_seq=1))
    day.end()
    read_from(day, monkeypatch)
    return day.folder


def read_from(day: Day, monkeypatch: pytest.MonkeyPatch) -> None:
    use_stopped_nodes(monkeypatch, day.folder)
    monkeypatch.setattr(fix_log, "_comp_id", lambda _data: "QUORATE")


def shown(
    folder: NodeFolder, capsys: pytest.CaptureFixture[str], form: Form = Form.TEXT, **wanted: object
) -> list[str]:
    """Each printed line, cut before its third field."""
    assert fix_log.log(folder.path, None, "u1", MessageFilter(**wanted), form) == 0
    return [", ".join(line.split(", ")[:2]) for line in capsys.readouterr().out.splitlines()]


def test_a_day_that_is_over(folder: NodeFolder, capsys: pytest.CaptureFixture[str]) -> None:
    """Quantities have that day's decimals, and a command that the log has twice is shown once."""
    lines = shown(folder, capsys, day=str(TODAY))
    assert [line[13:] for line in lines] == [
        "in      1 Logon: 98 EncryptMethod=0 (no encryption), 108 HeartBtInt=30",
        "out     1 Logon: 98 EncryptMethod=0 (no encryption), 108 HeartBtInt=30",
        "in      2 NewOrderSingle: 11 ClOrdID=old, 1 Account=A1",
        "out     2 ExecutionReport: 37 OrderID=1, 11 ClOrdID=old",
        "out     3 ExecutionReport: 37 OrderID=1, 11 ClOrdID=old",
    ]
    assert fix_log.log(folder.path, None, "U1", MessageFilter(str(TODAY)), Form.JSON) == 0
    said = capsys.readouterr().out
    assert '"name":"OrderQty","value":"100"' in said
    assert "API" not in said


def test_who_reads_copies_is_told_of_the_owners_reports(
    folder: NodeFolder, capsys: pytest.CaptureFixture[str]
) -> None:
    """The log has one event for all of them."""
    assert fix_log.log(folder.path, None, "COPIES", MessageFilter(str(TODAY)), Form.TEXT) == 0
    accepted, expired = capsys.readouterr().out.splitlines()[2:]
    for line in (accepted, expired):
        assert "ExecutionReport: 115 OnBehalfOfCompID=U1, 37 OrderID=1, 11 ClOrdID=old" in line
        assert line.endswith("797 CopyMsgIndicator=Y (yes)")
    assert "150 ExecType=0 (new)" in accepted
    assert "150 ExecType=C (expired)" in expired


def test_a_list_and_its_cancel_are_one_message_each(tmp_path, monkeypatch, capsys):
    """The gateway's own status query is not shown as a message of the client."""
    day = Day(tmp_path / "n1")
    numbered = int(SessionOption.NUMBERS_LOGINS)
    day.administer(ac.OpenSession, SESSION, USER, 1, Protocol.FIX, numbered)
    Client(day).log_on(FixVersion.FIX42)
    names = DirectoryIndex(day._engine.directory())
    translator = Translator(session_id=SESSION, conn_epoch=1, default_account_id=1, names=names)
    later, both = NOW_NS * 2, {b"55": b"OAK", b"54": b"1", b"38": b"10"}
    entry = both | {b"11": b"a", b"40": b"B", b"44": b"99"}
    leg = both | {b"11": b"b", b"40": b"2", b"44": b"98"}
    orders = [ListedOrder(fields, b"66=L") for fields in (entry, leg)]
    day.say(translator.new_link({b"34": b"2"}, link_policy(has_entry=True), orders, later))
    day.say(translator.look_up(day._engine.session_orders(SESSION)[0], later))
    day.say(*translator.cancel_legs({b"34": b"3", b"66": b"L"}, [b"b"], later))
    day.end()
    read_from(day, monkeypatch)
    assert fix_log.log(day.folder.path, None, "U1", MessageFilter(), Form.TEXT) == 0
    lines = capsys.readouterr().out.splitlines()
    _logon, entered, canceled = (line[13:] for line in lines if line[13:15] == "in")
    assert " ".join(re.findall(r"\b\d+ \w+=\w+", entered)) == (
        "66 ListID=L 394 BidType=3 1385 ContingencyType=2 68 TotNoOrders=2 73 NoOrders=2"
        " 11 ClOrdID=a 67 ListSeqNo=1 1 Account=A1 55 Symbol=OAK 54 Side=1 40 OrdType=B"
        " 38 OrderQty=10 44 Price=99"
        " 11 ClOrdID=b 67 ListSeqNo=2 1 Account=A1 55 Symbol=OAK 54 Side=1 40 OrdType=2"
        " 59 TimeInForce=0 38 OrderQty=10 44 Price=98"
    )
    assert canceled == "in      3 ListCancelRequest: 66 ListID=L"
    assert sum("ExecutionReport" in line and "66 ListID=L" in line for line in lines) == 4


def test_numbers_that_began_anew(folder: NodeFolder, capsys: pytest.CaptureFixture[str]) -> None:
    """A number is that of the last message that has it."""
    whole = shown(folder, capsys)
    assert len([line for line in whole if " Logon" in line]) == 4
    assert shown(folder, capsys, from_number=2)[-1] == whole[-1]
    assert [line[13:24] for line in shown(folder, capsys, from_number=2)] == [
        "in      2 N",
        "out     2 E",
    ]
    assert "out     3 H" in "\n".join(shown(folder, capsys, from_number=3))


@pytest.mark.parametrize("first", [0, 2])
def test_each_message_is_in_the_version_of_its_login(
    folder: NodeFolder, capsys: pytest.CaptureFixture[str], first: int
) -> None:
    """Also when the Logon is not shown. Without a Logon it is FIX 4.4, or the version asked for."""
    assert fix_log.log(folder.path, None, "U1", MessageFilter(from_number=first), Form.RAW) == 0
    lines = capsys.readouterr().out.splitlines()
    versions = [line.partition("|")[0] for line in lines]
    assert versions == ([] if first else ["8=FIX.4.4"] * 3 + ["8=FIX.4.2"]) + ["8=FIX.4.2"]
    assert "|20=0|150=8|" in lines[-1]  # ExecTransType, which 4.4 does not have
    assert fix_log.log(folder.path, None, "COPIES", MessageFilter(str(TODAY)), Form.RAW) == 0
    assert capsys.readouterr().out.startswith("8=FIX.4.4|")
    old = MessageFilter(str(TODAY), version="4.2")
    assert fix_log.log(folder.path, None, "COPIES", old, Form.RAW) == 0
    assert capsys.readouterr().out.startswith("8=FIX.4.2|")


def test_reports_are_in_the_assumed_version_and_have_the_configured_identifier(
    folder: NodeFolder, capsys: pytest.CaptureFixture[str]
) -> None:
    (folder.path / "fix.toml").write_text('security_ids = { OAK = { 4 = "US0000000001" } }')
    try:
        wanted = MessageFilter(str(TODAY), version="5.0SP2")
        assert fix_log.log(folder.path, None, "COPIES", wanted, Form.RAW) == 0
    finally:
        (folder.path / "fix.toml").unlink()
    first = next(line for line in capsys.readouterr().out.splitlines() if "|35=8|" in line)
    assert first.startswith("8=FIXT.1.1|")
    assert "|55=OAK|48=US0000000001|22=4|" in first


@pytest.mark.parametrize("form", [Form.TEXT, Form.RAW, Form.JSON])
def test_what_a_client_wrote_is_text(
    folder: NodeFolder, capsys: pytest.CaptureFixture[str], form: Form
) -> None:
    """Control characters of a client's text are not sent to the terminal."""
    assert fix_log.log(folder.path, None, "U1", MessageFilter(), form) == 0
    said = capsys.readouterr().out
    assert "[2J" in said
    assert "\x1b" not in said


@pytest.mark.parametrize(
    ("session", "wanted", "why"),
    [
        ("U9", MessageFilter(), "available: U1"),
        (
            "U1",
            MessageFilter(from_number=77),
            "the last MsgSeqNum that the venue sent on that day is 2",
        ),
        ("U1", MessageFilter("20200101"), "the node has events for 2026-09-21, 2026-09-22"),
        ("U1", MessageFilter(version="5.0"), "FIX.4.2, FIX.4.4 and FIX.5.0SP2"),
    ],
    ids=["session", "number", "day", "version"],
)
def test_what_is_not_there_is_refused(
    folder: NodeFolder, session: str, wanted: MessageFilter, why: str
) -> None:
    """The refusal names what there is instead."""
    with pytest.raises(SettingsError, match=why):
        fix_log.log(folder.path, None, session, wanted, Form.TEXT)


def test_a_torn_day_is_reported(folder: NodeFolder, capsys: pytest.CaptureFixture[str]) -> None:
    (folder.path / "archive" / str(TODAY) / "events.log").write_bytes(b"")
    wanted = fix_log.MessageFilter(day=str(TODAY))
    assert fix_log.log(folder.path, None, "COPIES", wanted, Form.TEXT) == 1
    assert "the archived events of 2026-09-21 are incomplete" in capsys.readouterr().err


def test_a_carried_report_is_shown_after_the_logon(folder, capsys):
    """The reader has missed yesterday's expiration, which keeps the decimals of that day."""
    assert fix_log.log(folder.path, None, "COPIES", MessageFilter(), Form.RAW) == 0
    after_logon = capsys.readouterr().out.replace("\x01", "|").partition("|35=A|")[2]
    expired = after_logon.splitlines()[1].split("|")
    assert {"34=2", "11=old", "150=C", "38=100"} <= set(expired)


def test_a_stream_that_continues_into_a_new_day(tmp_path, monkeypatch, capsys):
    """The last reset carries a report from each day's part of that stream."""
    day = Day(tmp_path / "n1")
    numbered = int(SessionOption.NUMBERS_LOGINS)
    day.administer(ac.OpenSession, SESSION, USER, 1, Protocol.FIX, numbered)
    day.administer(ac.EndDay)
    client = Client(day)
    client.log_on()
    client.enter(b"night")
    day.roll(TODAY)
    day.administer(ac.StartDay, TOMORROW, NOW_NS)
    client.enter(b"morning")
    client.log_out(1)
    client.log_on()
    day.end()
    read_from(day, monkeypatch)
    assert fix_log.log(day.folder.path, None, "U1", MessageFilter(), Form.RAW) == 0
    lines = capsys.readouterr().out.splitlines()
    assert [re.findall(r"\|(?:34|11|75)=(\w+)", line) for line in lines] == [
        ["3", "morning"],
        ["1"],
        ["2", "night", str(TODAY)],
        ["3", "morning", str(TOMORROW)],
    ]

"""The session layer of the FIX market data gateway, and the limits on what it keeps."""

import random

import pytest

from oms.config.fix import FixSettings
from oms.gateways.fix.session import LOGON_BEFORE_NS
from oms.gateways.fix_md.conversation import ASK_AGAIN_NS, WRONG_FIRST_NUMBER
from oms.gateways.fix_md.session import INBOX_BYTES_MAX, TURN_BYTES
from oms.gateways.tcp.actions import PauseReading, ResumeReading
from oms.messages.enums import Protocol
from oms.venue.link.directory import NOBODY
from oms.wire.fix_values import NS
from tests.support.fix_books import book_request
from tests.support.seeds import seed_of_this_run
from tests.unit.gateways.fix_md.fix_md_rig import BEGINS, Rig, body_of

SNAPSHOT = book_request("a", "OAK", kind=0)


@pytest.fixture(scope="module")
def rig():
    return Rig()


def texts(messages):
    return [f"34={dict(fields)['34']}|{body_of(fields)}" for fields in messages]


def tick(client, seconds):
    client.now_ns = seconds * NS
    client.carry_out(client.session.tick(client.now_ns))
    return texts(client.read())


@pytest.mark.parametrize("begin", BEGINS)
def test_a_session_from_logon_to_logout(rig, begin):
    client, version = rig.connect(begin), "|1137=9" if begin == "FIXT.1.1" else ""
    assert texts(client.log_on()) == [f"34=1|35=A|98=0|108=30|141=Y{version}"]
    assert texts(client.ask("1", "112=here")) == ["34=2|35=0|112=here"]
    declined = client.one("D", "11=a")
    assert (declined["35"], declined["372"], declined["380"]) == ("j", "D", "3")
    assert declined["379"] == "a"
    assert client.one("Y", "262=a")["58"] == "this message type is sent only by the venue"
    assert client.one("?")["373"] == "11"
    assert client.one("V", "262=a")["373"] == "1"
    assert client.ask("j", "372=W|380=0") == client.ask("0") == []
    assert texts(client.ask("5")) == ["34=7|35=5"]
    assert (client.closed, client.other_actions) == ("logged out", [])


def test_logons_that_are_rejected(rig):
    client = rig.connect()
    client.number = 7
    assert texts(client.log_on("98=0|108=30")) == [f"34=1|35=5|58={WRONG_FIRST_NUMBER}"]
    assert client.closed == f"Logon rejected: {WRONG_FIRST_NUMBER}"
    assert "EncryptMethod" in dict(rig.connect().log_on("98=1|108=30")[0])["58"]
    assert "BeginString (8) must be" in dict(rig.connect("FIX.4.3").log_on()[0])["58"]
    wrong, stranger, early = rig.connect(), rig.connect(sender="NOBODY"), rig.connect()
    wrong.is_password_right = False
    assert wrong.log_on() == stranger.log_on() == early.ask("V", SNAPSHOT) == []
    assert wrong.closed == stranger.closed == "unknown user or wrong password"
    assert "first message must be" in early.closed
    silent = rig.connect()
    tick(silent, LOGON_BEFORE_NS // NS)
    assert silent.closed == "timed out waiting for a Logon"


def test_the_settings_of_the_venue_and_of_the_session_apply():
    settings = FixSettings(
        fields={"9001": "Strategy STRING"}, reject_unknown_senders=True, without_password=["BOUND"]
    )
    rig = Rig(settings)
    rig.admin.add_session("ANNA", name="BOUND", version="4.4", time_digits=6, keep_user_tags=True)
    rig.follow()
    stranger = rig.connect(sender="OTHER")
    assert stranger.log_on("98=0|108=30|553=ANNA") == []
    assert "is not the name of a FIX session" in stranger.closed
    assert "FIX.4.4" in dict(rig.connect("FIX.4.2", "BOUND").log_on()[0])["58"]
    bound = rig.connect(sender="BOUND")
    assert len(bound.one("A", "98=0|108=30")["52"].partition(".")[2]) == 6
    assert bound.one("V", f"{SNAPSHOT}|9002=x")["35"] == "W"
    strict = rig.client()
    assert len(strict.one("1", "112=a")["52"].partition(".")[2]) == 3
    assert strict.one("V", f"{SNAPSHOT}|9001=x")["35"] == "W"
    assert strict.one("V", f"{SNAPSHOT}|9002=x")["35"] == "3"


def test_a_resend_request_receives_one_gap_fill(rig):
    client = rig.client()
    for _ in range(3):
        client.ask("V", SNAPSHOT)
    for request, number, following in (("7=2|16=0", "2", "5"), ("7=1|16=3", "1", "4")):
        fill = client.one("2", request)
        assert [fill[tag] for tag in ("35", "34", "43", "123", "36")] == [
            "4", number, "Y", "Y", following,
        ]  # fmt: skip
    assert texts(client.ask("2", "7=5|16=0"))[0].startswith("34=5|35=3|45=7|371=7")
    assert client.one("2", "7=3|16=2")["371"] == "16"


def test_a_gap_in_the_numbers_of_the_client_is_requested_until_it_is_filled(rig):
    client = rig.client()
    lost = client.message("V", SNAPSHOT)
    assert texts(client.ask("1", "112=later")) == ["34=2|35=2|7=2|16=0"]
    assert tick(client, ASK_AGAIN_NS // NS - 1) == []
    assert tick(client, ASK_AGAIN_NS // NS) == ["34=3|35=2|7=2|16=0"]
    client.send(lost)
    assert [dict(fields)["35"] for fields in client.read()] == ["W", "0"]
    client.number = 2
    assert "MsgSeqNum too low, expecting 4 but received 2" in client.one("0")["58"]
    assert client.closed is not None


def test_a_second_logon_resets_the_numbers_and_keeps_the_subscriptions(rig):
    client = rig.client()
    client.ask("V", book_request("a", "OAK"))
    client.number = 1
    assert texts(client.log_on()) == ["34=1|35=A|98=0|108=30|141=Y"]
    again = client.one("V", book_request("a", "OAK"))
    assert (again["34"], again["281"]) == ("2", "1")


def test_heartbeats_and_a_silent_client(rig):
    client = rig.client()
    assert tick(client, 30) == ["34=2|35=0"]
    assert tick(client, 36) == ["34=3|35=1|112=TEST"]
    tick(client, 72)
    assert "heartbeat timeout" in client.closed


def test_the_end_of_a_connection_is_announced_by_a_logout(rig):
    client = rig.client()
    client.carry_out(client.session.voided("the reason"))
    assert texts(client.read()) == ["34=2|35=5|58=the reason"]
    assert client.closed == "the reason"


def test_requests_wait_for_a_client_that_does_not_read_and_then_stop_being_read(rig):
    client, sent_bytes, count = rig.client(), 0, 0
    while sent_bytes <= INBOX_BYTES_MAX:
        assert client.other_actions == []
        message = client.message("V", book_request(str(count), "OAK", "ELM", kind=0))
        client.send(message)
        sent_bytes, count = sent_bytes + len(message), count + 1
    assert client.other_actions == [PauseReading()]
    turn = client.session.publish(0)
    assert 0 < sum(len(one) for one in turn if isinstance(one, bytes)) < TURN_BYTES + 200
    client.carry_out(turn)
    ids = [dict(fields)["262"] for fields in client.read()]
    assert ids == [str(number) for number in range(count) for _ in range(2)]
    assert client.other_actions == [PauseReading(), ResumeReading()]


def test_a_response_continues_after_its_time_is_up(rig):
    client = rig.client()
    client.send(client.message("V", book_request("both", "OAK", "ELM", kind=0)))
    turn = client.session.publish(0, is_time_up=lambda: True)
    assert len(turn) == 1
    client.carry_out(turn)
    assert [dict(fields)["55"] for fields in client.read()] == ["OAK", "ELM"]


def test_any_sequence_of_fields_receives_valid_messages(rig):
    seed = seed_of_this_run()
    dice, served = random.Random(seed), 0
    bodies = {"V": SNAPSHOT, "x": "320=a|559=0", "e": "324=a|263=1|55=OAK", "2": "7=1|16=0",
              "4": "123=Y|36=9", "1": "112=a", "A": "98=0|108=30|141=Y"}  # fmt: skip
    others = ["55=\xff", "146=0", "146=2", "264=99999999999999999999", "43=Y", "48=", "0=1", "a=b",
              "263=2", "7=x", "36=0", "269=1", "35=", "34=x", "1128=7", "559=-4"]  # fmt: skip
    print(f"seed {seed}")
    for _ in range(100):
        client = rig.client(dice.choice(BEGINS))
        for _ in range(10):
            kind = dice.choice(list(bodies))
            fields = bodies[kind].split("|")
            for _ in range(dice.randint(0, 2)):
                at = dice.randrange(len(fields))
                fields[at : at + dice.randint(0, 1)] = [dice.choice(others)]
            served += sum(dict(one)["35"] in "Wyf" for one in client.ask(kind, "|".join(fields)))
    assert served > 20


@pytest.mark.parametrize(
    ("account", "rights"),
    [("N", "read"), ("N", "drop_copy"), ("venue", "read"), ("venue", "risk"), ("N", "none")],
)
def test_any_permission_or_role_suffices_for_a_logon(account, rights):
    rig = Rig()
    rig.admin.grant("ANNA", "N", "none")
    rig.admin.grant("ANNA", account, rights)
    client = rig.connect()
    responses = client.log_on()
    if rights == "none":
        assert client.closed
        assert not responses
    else:
        assert client.one("V", SNAPSHOT)["35"] == "W"
    assert rig.directory.credentials("ANNA", Protocol.FIX, "FEED") == NOBODY  # for order entry


def test_an_auditor_without_an_account_logs_on():
    rig = Rig()
    rig.admin.add_user("AUDIT", role="read", password="AUDITING")
    client = rig.connect(sender="AUDIT")
    client.log_on(password="AUDITING")
    assert client.one("V", SNAPSHOT)["35"] == "W"

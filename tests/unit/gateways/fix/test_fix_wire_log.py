"""The wire log: what a gateway writes, what it never writes, and how the log is read."""

import functools
import io
import json
import random
from unittest import mock

import pytest

from oms.datadir.wire_log import line, read_entries
from oms.gateways.fix.wire_log import LoggedConnection, Tap, WireLog
from oms.runtime.process_log import OLD_LOGS_KEPT, Log
from oms.wire.fix import encode
from oms.wire.fix_masking import HELD_BYTES_MAX, Splitter, masked
from tests.support.seeds import seed_of_this_run
from tests.unit.gateways.fix_line import FIX
from tests.unit.gateways.served_venue import play

SECRET = b"Zq!Wx#Kv"
HEAD = [(b"34", b"1"), (b"49", b"OE1"), (b"56", b"QUORATE")]


def message(msg_type, *fields):
    return encode(b"FIX.4.4", [(b"35", msg_type), *HEAD, *fields])


def data_field(length_tag, tag, value=SECRET):
    return (length_tag, b"%d" % len(value)), (tag, value)


LOGON = message(b"A", (b"553", b"U1"), (b"554", SECRET), (b"789", b"7"))
WITH_SECRETS = [
    LOGON,
    message(b"BE", (b"554", SECRET), (b"925", SECRET)),
    message(b"A", *data_field(b"95", b"96")),
    message(b"A", *data_field(b"95", b"96", b"Zq\x0110=000\x0158=Wx\x01Kv")),
    message(b"D", *data_field(b"90", b"91"), (b"11", b"a"), *data_field(b"93", b"89")),
    message(b"A", *data_field(b"1401", b"1402"), *data_field(b"1403", b"1404")),
]
GARBLED = {
    "bars as separators": LOGON.replace(b"\x01", b"|"),
    "carets as separators": LOGON.replace(b"\x01", b"^A"),
    "no separator before the tag": LOGON.replace(b"\x01554=", b"554="),
    "the same after a number": message(b"A", (b"108", b"30554=" + SECRET)),
    "a separator in the password": LOGON.replace(b"Wx", b"\x01Wx"),
    "a leading zero": message(b"D", (b"0554", SECRET)),
    "spaces": LOGON.replace(b"554=", b" 554 = "),
    "a wrong checksum": LOGON[:-4] + b"999\x01",
    "a short body length": LOGON.replace(b"\x019=", b"\x019=1\x0158=", 1),
    "a long body length": LOGON.replace(b"\x019=", b"\x019=9", 1),
    "an end inside the password": LOGON[: LOGON.index(b"Kv")],
    "a short data length": message(b"A", (b"95", b"2"), (b"96", SECRET)),
    "a long data length": message(b"A", (b"95", b"200"), (b"96", SECRET)),
    "no data length": message(b"A", (b"96", SECRET)),
    "no beginning": LOGON[LOGON.index(b"Wx") :],
    "another protocol": b'POST /v1/tokens HTTP/1.1\r\n\r\n{"password": "%b"}' % SECRET,
    "a secret that is too long to hold": LOGON[: LOGON.index(b"Kv")] + b"Kv" * HELD_BYTES_MAX,
}


@pytest.fixture
def path(tmp_path):
    return tmp_path / "f1.fix"


def received(path, *chunks):
    tap = Tap(WireLog(path, Log("f1", io.StringIO())), "127.0.0.1:1")
    for chunk in chunks:
        tap.received(chunk)
    tap.ended("over", is_by_venue=True)
    return list(read_entries([path]))


def assert_no_secret(entries):
    assert [one for one in entries if one.event != "refused"]
    assert not set("".join(one.text for one in entries).encode()) & set(SECRET) - set(
        b"xv"
    )  # as in \\x7c and "over"
    assert not [one for one in entries if "x#" in one.text or "Kv" in one.text]


@pytest.mark.parametrize("whole", WITH_SECRETS)
def test_a_secret_is_masked_wherever_the_stream_is_cut(path, whole):
    entries = received(path, *(whole[at : at + 1] for at in range(len(whole))), whole)
    assert_no_secret(entries)
    assert [(one.event, one.sender, len(one.data)) for one in entries[:2]] == 2 * [
        ("in", "OE1", len(whole))
    ]
    assert entries[0].message()[10] == "***"


@pytest.mark.parametrize("garbled", GARBLED.values(), ids=GARBLED)
def test_a_secret_in_a_garbled_message_is_masked(path, garbled):
    chunks = [garbled[at : at + 4096] for at in range(0, len(garbled), 4096)]
    assert_no_secret(received(path, *chunks, message(b"0")))


def test_fields_that_only_resemble_secrets_are_kept():
    order = message(b"D", (b"11", b"a554=b"), (b"9096", b"x"), (b"1554", b"y"), (b"38", b"96"))
    assert masked(order) == order
    assert b"\x01553=U1\x01554=********\x01789=7\x01" in masked(LOGON)


def test_the_pieces_are_the_stream_and_intact_messages_stay_whole():
    rng = random.Random(seed_of_this_run())
    for _ in range(300):
        parts = rng.choices([*WITH_SECRETS, GARBLED["a wrong checksum"], b"\r\n"], k=6)
        stream, splitter, pieces = b"".join(parts), Splitter(), []
        cuts = sorted(rng.choices(range(len(stream)), k=8))
        for begin, end in zip([0, *cuts], [*cuts, len(stream)], strict=True):
            pieces += splitter.add(stream[begin:end])
        pieces += splitter.rest()
        assert b"".join(pieces) == stream
        assert [one for one in pieces if one.strip()] == [one for one in parts if one.strip()]


def test_every_byte_can_be_read_back_from_one_printable_line(path):
    whole = message(b"D", *data_field(b"354", b"355", bytes(range(256)) + rb"\x41"))
    entry, _ = received(path, whole)
    assert entry.data == whole
    assert entry.message()[355].encode("latin-1") == bytes(range(256)) + rb"\x41"
    assert all(one.isprintable() for one in path.read_text("ascii").split("\n"))


def test_the_log_rotates_and_is_read_across_its_files(path):
    log = WireLog(path, Log("f1", io.StringIO()), bytes_max=100_000)
    for number in range(10_000):
        log.append(line(number * 1000, "in", sender=b"A B", peer=b"p", data=b"34=%d\x01" % number))
    assert len(list(path.parent.iterdir())) == 1 + OLD_LOGS_KEPT
    assert {one.stat().st_mode & 0o777 for one in path.parent.iterdir()} == {0o600}
    kept = [int(one.message()[34]) for one in read_entries([path])]
    assert kept == list(range(kept[0], 10_000))
    assert 0 < kept[0] < 5_000
    for first in (5_000, 9_999, 10_000):
        entries = list(read_entries([path], first * 1000))
        assert [int(one.message()[34]) for one in entries] == list(range(first, 10_000))
        assert all(one.is_of("A B") for one in entries)


def test_a_log_that_cannot_be_written_is_reported_once(tmp_path):
    said, path = io.StringIO(), tmp_path / "logs" / "f1.fix"
    log = WireLog(path, Log("f1", said))
    text = line(0, "in", sender=b"A", peer=b"p", data=b"35=0")
    log.append(text)
    log.append(text)
    assert [json.loads(one)["event"] for one in said.getvalue().splitlines()] == ["wire_log_failed"]
    path.parent.mkdir()
    log.append(text)
    assert [one.text for one in read_entries([path])] == ["35=0"]


def test_a_gateway_logs_both_directions_and_why_it_refused_a_logon(path):
    async def scenario(served):
        wire_log = WireLog(path, served.listener.log)
        served.listener.make_connection = functools.partial(LoggedConnection, wire_log=wire_log)
        silent, wrong = await served.connect(), await served.connect()
        silent.drop()
        wrong.login(user="u2", password="wrong")
        await served.until(lambda: wrong.is_over)
        right = await served.logged_in()
        right.enter(1)
        await served.until(lambda: bool(right.of_type(b"8")))
        right.drop()
        await served.until(lambda: not served.listener.connections)
        entries = list(read_entries([path]))
        assert [
            (one.sender, one.event, one.message()[35] if one.is_message else one.text)
            for one in entries
        ] == [
            ("u2", "in", "A"),
            ("u2", "refused", "unknown user or wrong password"),
            ("u1", "in", "A"),
            ("u1", "out", "A"),
            ("u1", "in", "D"),
            ("u1", "out", "8"),
            ("u1", "closed", "the client closed the connection"),
        ]
        assert entries[5].message().fields == [
            (int(tag), value.decode()) for tag, value in right.fields[1]
        ]

    play(scenario, FIX)


def test_a_refusal_is_logged_before_the_transport_is_closed(path):
    """A TLS transport tells the client about a close at once."""

    async def scenario(served):
        connection = LoggedConnection(served.listener, wire_log=WireLog(path, served.listener.log))
        transport, at_close = mock.Mock(), []
        transport.get_extra_info.return_value = ("127.0.0.1", 1)
        transport.close = lambda: at_close.extend(one.event for one in read_entries([path]))
        connection.connection_made(transport)
        first = message(b"0")
        served.listener.read_buffer[: len(first)] = first
        connection.buffer_updated(len(first))
        connection.connection_lost(None)
        assert at_close == [one.event for one in read_entries([path])] == ["in", "refused"]

    play(scenario, FIX)

"""The tshark checker accepts valid traffic and reports each kind of invalid traffic."""

import json
import shutil
from pathlib import Path

import pytest

from tests.support.recording_proxy import Endpoint, PcapWriter
from tests.tshark.checker import check_capture
from tests.tshark.ouch_lengths import length_problem
from tests.tshark.resegment import PUSH_AND_ACK

VECTORS = json.loads((Path(__file__).parents[1] / "golden/wire_vectors.json").read_text("utf-8"))
PORT = 9000
CANCEL = b"X" + bytes(8)


def packet(body):
    return len(body).to_bytes(2, "big") + body


def test_every_golden_ouch_message_has_a_valid_length():
    problems = [
        length_problem(bytes.fromhex(vector["hex"]), is_inbound=vector["flow"] == "in")
        for vector in VECTORS["messages"]
        if vector["protocol"] == "ouch50"
    ]
    assert set(problems) == {None}


@pytest.mark.parametrize(
    ("message", "problem"),
    [
        (b"?", "unknown OUCH 5.0 type '?'"),
        (CANCEL + b"\0", "length 10 is not valid for OUCH 5.0 type 'X'"),
        (b"O" + bytes(44), "length 45 is not valid for OUCH 5.0 type 'O'"),
        (CANCEL + b"\0\2\5\2", "the option at offset 11 does not fit into the appendage"),
        (CANCEL + b"\0\4\3\2AB", "a value of 2 bytes is not valid for tag 2"),
    ],
    ids=["type", "too long", "no appendage", "option overruns", "option size"],
)
def test_an_invalid_ouch_message_is_reported(message, problem):
    assert length_problem(message, is_inbound=True) == problem


@pytest.mark.skipif(shutil.which("tshark") is None, reason="tshark is not installed")
def test_invalid_packets_are_reported_with_their_frames(tmp_path):
    valid = packet(b"U" + CANCEL)
    segments = [
        valid[:5],
        valid[5:] + packet(b"R"),
        packet(b"U" + CANCEL[:-1]),
        packet(b"H"),
        packet(b"R?"),
        packet(b"?"),
        valid[:4],
    ]
    client, server = (
        Endpoint(bytes((10, 0, 0, 1)), 5000, 1),
        Endpoint(bytes((10, 0, 0, 2)), PORT, 1),
    )
    capture = tmp_path / "invalid.pcap"
    with capture.open("wb") as file:
        writer = PcapWriter(file)
        for segment in segments:
            writer.segment(client, server, PUSH_AND_ACK, segment)
        client.seq += 1
        writer.segment(client, server, PUSH_AND_ACK, valid)
    report = check_capture(capture, PORT)
    stream = f"10.0.0.1:5000 to 10.0.0.2:{PORT}"
    assert report.messages == 2
    *problems, from_wireshark = report.problems
    assert from_wireshark.startswith("frame 6: Wireshark reports: Malformed Packet")
    assert problems == [
        f"{stream}: the last 4 bytes are not a complete SoupBinTCP packet (000a5558)",
        f"{stream}: the capture has a gap at sequence number 41",
        "frame 3: length 8 is not valid for OUCH 5.0 type 'X'",
        "frame 4: SoupBinTCP packet type 'H' was sent in the wrong direction",
        "frame 5: length 2 is not valid for SoupBinTCP packet type 'R'",
        "frame 6: unknown SoupBinTCP packet type '?'",
    ]

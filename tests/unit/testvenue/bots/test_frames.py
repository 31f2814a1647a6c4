"""The launcher's WebSocket frames agree with those of the library websockets."""

import random

import pytest
from websockets.protocol import Protocol, Side

from oms.testvenue.bots.exchanges.frames import Frame, encode_frame, take_frame


@pytest.mark.parametrize("length", [0, 1, 125, 126, 65_535, 65_536])
@pytest.mark.parametrize("is_final", [False, True])
def test_a_frame_passes_from_a_client_to_a_server(length, is_final):
    payload = random.Random(length).randbytes(length)
    client, server = Protocol(Side.CLIENT), Protocol(Side.SERVER)
    client.send_binary(payload, fin=is_final)
    sent = b"".join(client.data_to_send())
    for end in (*range(min(len(sent), 16)), len(sent) - 1):
        assert take_frame(bytearray(sent[:end]), length) is None
    buffer = bytearray(sent + b"next")
    with pytest.raises(ValueError, match="exceeds"):
        take_frame(buffer, length - 1)
    frame = take_frame(buffer, length)
    assert (frame, buffer) == (Frame(2, payload, is_final), b"next")
    assert len(encode_frame(frame)) == len(sent)
    server.receive_data(encode_frame(frame))
    assert [(one.opcode, one.data, one.fin) for one in server.events_received()] == [frame]


@pytest.mark.parametrize(
    ("head", "reason"),
    [
        (b"\xc1\x80", "reserved bit"),
        (b"\x81\x00", "not masked"),
        (b"\x83\x80", "opcode 3"),
        (b"\x09\x80", "control frame"),
        (b"\x89\xfe", "control frame"),
    ],
)
def test_an_invalid_frame_is_rejected(head, reason):
    with pytest.raises(ValueError, match=reason):
        take_frame(bytearray(head), 1_000)

"""Frames between nodes: both ciphers agree, and the compiled reader survives damaged streams."""

from itertools import pairwise
from unittest import mock

from hypothesis import given
from hypothesis import strategies as st

from oms.venue.plane import log
from oms.venue.plane.log import LinkBase, SessionBase, StampsBase, TransportBase

KEY = bytes(range(32))


def session(*, has_sodium=log.HAS_SODIUM):
    made = SessionBase()
    made.peer_id, made.frame_bytes_max = "peer", 1_000
    with mock.patch.object(log, "HAS_SODIUM", has_sodium):
        made._use_keys(KEY, KEY)
    return made


@given(st.lists(st.binary(max_size=200), max_size=4))
def test_the_fallback_cipher_seals_and_opens_the_same_frames(bodies):
    usual, fallback = session(), session(has_sodium=False)
    for body in bodies:
        frame = usual.seal(body, 7, 20261122)
        assert fallback.seal(body, 7, 20261122) == frame
        assert fallback.open(frame) == usual.open(frame) == (body, 20261122)


class Receiver(TransportBase):
    """A transport with one link, which is also that link's socket."""

    def __init__(self):
        self.link = LinkBase(self)
        self.link.session, self.link.buffer = session(), bytearray()
        self._links, self._peers = {"peer": self.link}, {"peer": "node"}
        self._stamps = StampsBase()
        self._stamps._dates = {}
        self.bodies, self.refusals, self.arrived = [], [], b""

    def recv_into(self, buffer):
        buffer[: len(self.arrived)] = self.arrived
        return len(self.arrived)

    def take(self, stream, cuts):
        for start, end in pairwise(sorted({0, len(stream), *(cut % len(stream) for cut in cuts)})):
            self.arrived = stream[start:end]
            if not self.refusals:
                self._read(self.link)

    def _on_body(self, _node, body):
        self.bodies.append(body)

    def _refuse(self, _link, reason):
        self.refusals.append(reason)


BODIES = st.lists(st.binary(max_size=60), min_size=1, max_size=5)
CUTS = st.lists(st.integers(0, 1_000), max_size=8)


@given(BODIES, CUTS)
def test_messages_do_not_depend_on_how_tcp_cuts_the_stream(bodies, cuts):
    sender, receiver = session(), Receiver()
    receiver.take(b"".join(sender.seal(body, 1, 1) for body in bodies), cuts)
    assert (receiver.bodies, receiver.refusals) == (bodies, [])
    assert not receiver.link.buffer


@given(BODIES, CUTS, st.integers(0, 1_000), st.integers(1, 255))
def test_only_the_messages_before_a_damaged_byte_are_delivered(bodies, cuts, place, mask):
    sender, receiver = session(), Receiver()
    frames = [bytearray(sender.seal(body, 1, 1)) for body in bodies]
    damaged = place % len(frames)
    frames[damaged][place % len(frames[damaged])] ^= mask
    receiver.take(b"".join(frames), cuts)
    assert receiver.bodies == bodies[:damaged]
    assert receiver.refusals or receiver.link.buffer

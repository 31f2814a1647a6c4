"""The compiled packet reader and the compiled connection of the OUCH gateway."""

from itertools import pairwise

from hypothesis import given
from hypothesis import strategies as st

from oms import bounds
from oms.venue.plane.link import OuchSessionBase
from oms.wire import soupbin
from oms.wire.errors import ProtocolError
from tests.unit.gateways.lines import OUCH
from tests.unit.gateways.served_venue import play

LONGEST = bounds.CLIENT_FRAME_BYTES_MAX
PIECES = st.one_of(
    st.binary(min_size=1, max_size=9).map(lambda body: len(body).to_bytes(2, "big") + body),
    st.binary(max_size=3),
    st.sampled_from([size.to_bytes(2, "big") + bytes(size) for size in (LONGEST, LONGEST + 1)]),
)


class Recorder(OuchSessionBase):
    is_closed = False

    def _receive_other(self, packet, actions, _not_after_ns):
        actions.append(packet)

    def _close(self, actions, reason, *, is_fault):
        self.is_closed = is_fault
        actions.append(reason)


@given(st.lists(PIECES, max_size=6).map(b"".join), st.lists(st.integers(0, 60), max_size=6))
def test_a_stream_is_split_as_the_clients_splitter_splits_it(stream, cuts):
    expected = []
    try:
        for packet in soupbin.FrameSplitter(LONGEST).feed(stream):
            expected.append(packet)  # noqa: PERF402  # The packets before an error count too.
    except ProtocolError as error:
        expected.append(f"malformed input: {error}")
    session, found = Recorder(), []
    for start, end in pairwise(sorted({0, len(stream), *cuts})):
        if not session.is_closed:
            found += session.receive(stream[start:end], 0, 0)
    assert found == expected


def test_a_write_to_a_reset_connection_does_not_affect_the_others():
    """uvloop raises on a write between a reset and its report to the protocol."""

    class ResetTransport:
        def write(self, _data):
            raise RuntimeError("the handler is closed")

        def is_closing(self):
            return True

    async def scenario(served):
        lost, other = await served.logged_in(), await served.logged_in(user="u2")
        connection = served.listener.connections[0]
        transport, connection._transport = connection._transport, ResetTransport()
        connection._send(soupbin.SERVER_HEARTBEAT_PACKET)
        other.enter(1)
        await served.until(lambda: len(other.reports) == 2)
        assert not connection._out
        assert "fault" not in served.log.getvalue()
        connection._transport = transport
        lost.writer.close()

    play(scenario, OUCH)

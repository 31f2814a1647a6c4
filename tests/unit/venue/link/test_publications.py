"""The compiled reader of published frames agrees with `frames.unpack`, also on damaged frames."""

from hypothesis import given
from hypothesis import strategies as st

from oms.bounds import EVENT_BYTES
from oms.venue.plane.link import EventOrderBase, EventsBase
from oms.wire import frames
from oms.wire.frames import FrameKind

NUMBER_LIMIT = 1 << 62
HEADERS = st.builds(
    frames.HEADER.pack,
    st.sampled_from([frames.VERSION] * 5 + [0, 2, 255]),
    st.sampled_from([FrameKind.ENGINE] * 5 + [0, FrameKind.STATUS, 255]),
    st.integers(0, 2**16 - 1),
    st.integers(0, 2**32 - 1),
    st.integers(0, 2**64 - 1) | st.integers(NUMBER_LIMIT - 2, NUMBER_LIMIT + 2) | st.integers(0, 9),
    st.integers(-(2**63), 2**63 - 1),
)
BODIES = st.sampled_from([0, 1, EVENT_BYTES - 1, EVENT_BYTES, EVENT_BYTES + 1, 3 * EVENT_BYTES])
FRAMES = st.binary(max_size=30) | st.tuples(HEADERS, BODIES.map(bytes)).map(b"".join)


class Recorder(EventsBase):
    """Records where a frame was passed."""

    def __init__(self):
        self.outcomes = []
        self.event_seqs = {}
        self.leader = self
        self._order = Order(self.outcomes)

    def _on_other(self, _node_id, _topic, frame):
        self.outcomes.append(("other", frame))

    def _on_unreadable(self, _node_id, _reason):
        self.outcomes.append(("unreadable",))


class Order(EventOrderBase):
    def __init__(self, outcomes):
        self.outcomes = outcomes

    def offer(self, first_seq, data):
        self.outcomes.append(("events", first_seq, data))
        return []


def expected_outcome(frame):
    try:
        header, body = frames.unpack(frame)
    except ValueError:
        return ("other", frame)
    if header.kind != FrameKind.ENGINE:
        return ("other", frame)
    if len(body) % EVENT_BYTES or header.number >= NUMBER_LIMIT:
        return ("unreadable",)
    return ("events", header.number, body)


@given(FRAMES)
def test_a_published_frame_is_read_as_the_python_code_reads_it(frame):
    recorder = Recorder()
    recorder.on_publication("n1", [b"engine|", frame])
    assert recorder.outcomes == [expected_outcome(frame)]

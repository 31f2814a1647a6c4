"""Links between nodes: a peer without the key gets no link, and tampering ends one."""

import contextlib
import itertools

import pytest

from oms.venue.plane.log import LinkError
from oms.venue.plane.log_constants import FRAME_HEAD, SEALED_HEAD, TAG_BYTES
from oms.venue.replication.raft_session import ADMISSION_MARK, RaftSession, new_nonce

KEY = b"k" * 32
NAMES = ("n1", "n2", "n3")


def session(
    own: str, dials: str | None, *, key: bytes = KEY, cluster: int = 7, nonce: int = 0
) -> RaftSession:
    return RaftSession(
        cluster_id=cluster,
        key=key,
        own_id=own,
        members=frozenset(NAMES),
        dials=dials,
        nonce=ADMISSION_MARK + (own + str(nonce)).encode().rjust(12, b"."),
    )


def body(frame: bytes) -> bytes:
    return frame[FRAME_HEAD.size :]


def connect(dialer: RaftSession, acceptor: RaftSession) -> None:
    answer = acceptor.handshake(body(dialer.start()))
    proof = dialer.handshake(body(answer))
    assert acceptor.handshake(body(proof)) == b""


def pair() -> tuple[RaftSession, RaftSession]:
    dialer, acceptor = session("n1", "n2"), session("n2", None)
    connect(dialer, acceptor)
    return dialer, acceptor


def sealed(source: RaftSession, message: bytes) -> bytes:
    return source.seal(message, term=3, trading_date=20261122)


def opened(end: RaftSession, frame: bytes) -> bytes:
    message, trading_date = end.open(frame)
    assert trading_date == 20261122
    return bytes(message)


def test_both_ends_know_each_other_and_messages_pass_both_ways() -> None:
    dialer, acceptor = pair()
    assert (dialer.peer_id, acceptor.peer_id) == ("n2", "n1")
    for message in (b"a", b"", b"x" * 5000):
        assert opened(acceptor, sealed(dialer, message)) == message
        assert opened(dialer, sealed(acceptor, message)) == message


def test_acceptor_with_another_key_is_refused_before_anything_is_sent_to_it() -> None:
    dialer, acceptor = session("n1", "n2"), session("n2", None, key=b"x" * 32)
    answer = acceptor.handshake(body(dialer.start()))
    with pytest.raises(LinkError, match="cluster key"):
        dialer.handshake(body(answer))
    assert not dialer.is_open


def test_dialer_with_another_key_is_refused() -> None:
    dialer, acceptor = session("n1", "n2", key=b"x" * 32), session("n2", None)
    true_dialer = session("n1", "n2")
    acceptor.handshake(body(dialer.start()))
    true_dialer.start()
    with pytest.raises(LinkError, match="cluster key"):
        acceptor.handshake(b"\0" * 32)
    assert not acceptor.is_open


@pytest.mark.parametrize(
    ("dials", "accepts"), [("new+old", "old"), ("old", "new+old"), ("new+old", "new"),
                           ("new", "new+old"), ("new+old", "new+old")],
)  # fmt: skip
def test_while_the_key_is_changed_either_is_taken(dials: str, accepts: str) -> None:
    """Each node is started anew at its own time, so any two of these meet. A node that holds one of
    the two keys may have to dial again.
    """
    known = {"new": b"n" * 32, "old": b"o" * 32}
    keys = [b"".join(known[name] for name in names.split("+")) for names in (dials, accepts)]
    linked = 0
    for nonce in range(2):
        dialer = session("n1", "n2", key=keys[0], nonce=nonce)
        acceptor = session("n2", None, key=keys[1])
        with contextlib.suppress(LinkError):
            connect(dialer, acceptor)
            assert opened(acceptor, sealed(dialer, b"a")) == b"a"
            linked += 1
    assert linked >= (2 if "+" in dials else 1)


def test_the_former_key_is_refused_by_who_has_the_new_one_alone() -> None:
    for nonce in range(2):
        dialer = session("n1", "n2", key=b"o" * 32, nonce=nonce)
        acceptor = session("n2", None, key=b"n" * 32)
        with pytest.raises(LinkError, match="cluster key"):
            connect(dialer, acceptor)


def test_another_cluster_is_refused() -> None:
    with pytest.raises(LinkError, match="cluster 0000000000000008"):
        session("n2", None).handshake(body(session("n1", "n2", cluster=8).start()))


def test_node_of_another_version_is_refused_and_the_cure_named() -> None:
    """The log would mean something else to it, and it would fence itself one day."""
    hello = bytearray(body(session("n1", "n2").start()))
    hello[4] -= 1
    with pytest.raises(
        LinkError, match=r"version 3, and this node uses 4.*Stop all nodes, then start"
    ):
        session("n2", None).handshake(bytes(hello))


@pytest.mark.parametrize("old", ["n1", "n2"], ids=["dialer", "acceptor"])
def test_a_node_without_the_admission_protocol_is_refused_by_name(old: str) -> None:
    """Such a node would vote after its disk was emptied."""
    ends = {"n1": session("n1", "n2"), "n2": session("n2", None)}
    ends[old]._nonce = b"." * 16
    with pytest.raises(LinkError, match=f"release of {old} is too old.*Stop all processes"):
        connect(ends["n1"], ends["n2"])


def test_node_with_another_list_of_nodes_is_refused() -> None:
    """Two lists could have two majorities: a change of nodes that reached one node only."""
    changed = RaftSession(
        cluster_id=7, key=KEY, own_id="n1", members=frozenset({"n1", "n2", "n4"}), dials="n2",
        nonce=new_nonce(),
    )  # fmt: skip
    with pytest.raises(LinkError, match="different list of nodes"):
        session("n2", None).handshake(body(changed.start()))


def test_frame_of_another_cluster_is_refused_though_its_seal_is_right() -> None:
    """The cluster is in every frame, not only in the greeting."""
    dialer, acceptor = pair()
    dialer._cluster_id = 8
    with pytest.raises(LinkError, match="frame of cluster 0000000000000008"):
        acceptor.open(sealed(dialer, b"1"))


@pytest.mark.parametrize("name", ["n2", "n3", "n9"])
def test_node_that_may_not_dial_here_is_refused(name: str) -> None:
    """Only lower ids dial, so a reflected or unknown name is never accepted."""
    dialer = RaftSession(
        cluster_id=7, key=KEY, own_id=name, members=frozenset(NAMES), dials="n2", nonce=new_nonce()
    )
    with pytest.raises(LinkError, match="may not connect"):
        session("n2", None).handshake(body(dialer.start()))


def test_hello_meant_for_another_node_is_refused() -> None:
    with pytest.raises(LinkError, match="intended for a node other"):
        session("n3", None).handshake(body(session("n1", "n2").start()))


def test_recorded_proof_does_not_open_a_second_connection() -> None:
    """The acceptor's nonce is in the proof: what was recorded is worth nothing later."""
    dialer, acceptor = session("n1", "n2"), session("n2", None)
    hello = body(dialer.start())
    proof = body(dialer.handshake(body(acceptor.handshake(hello))))
    later = session("n2", None, nonce=1)
    later.handshake(hello)
    with pytest.raises(LinkError, match="cluster key"):
        later.handshake(proof)


def test_proof_is_not_accepted_from_its_own_sender() -> None:
    """Each role signs differently: an acceptor's proof sent back to it opens nothing."""
    dialer, acceptor = session("n1", "n2"), session("n2", None)
    answer = body(acceptor.handshake(body(dialer.start())))
    with pytest.raises(LinkError):
        acceptor.handshake(answer[-32:])


def test_every_changed_bit_of_a_frame_is_refused() -> None:
    dialer, acceptor = pair()
    frame = sealed(dialer, b"message")
    for bit in range(len(frame) * 8):
        changed = bytearray(frame)
        changed[bit // 8] ^= 1 << (bit % 8)
        with pytest.raises(LinkError):
            acceptor.open(bytes(changed))
    assert opened(acceptor, frame) == b"message"


def test_a_message_cannot_be_read_on_its_way_and_never_looks_the_same() -> None:
    """The first entries of the log have names and password hashes, and orders are private."""
    dialer, acceptor = pair()
    secret = b"a password's hash and an order" * 100
    frames = [sealed(dialer, secret) for _ in range(3)] + [sealed(acceptor, secret)]
    bodies = [frame[SEALED_HEAD.size :] for frame in frames]
    assert len({body[at : at + 16] for body in bodies for at in range(0, 3_000, 16)}) == 4 * 188
    assert not any(secret[at : at + 8] in body for body in bodies for at in range(30))


def test_repeated_lost_and_reordered_frames_are_refused() -> None:
    dialer, acceptor = pair()
    first, second, third = (sealed(dialer, message) for message in (b"1", b"2", b"3"))
    acceptor.open(first)
    for frame in (first, third):
        with pytest.raises(LinkError, match="after 1"):
            acceptor.open(frame)
    assert opened(acceptor, second) == b"2"


def test_frames_of_one_direction_or_connection_are_worth_nothing_on_another() -> None:
    dialer, _ = pair()
    frame = sealed(dialer, b"1")
    with pytest.raises(LinkError, match="wrong seal"):
        dialer.open(frame)
    other_dialer, other_acceptor = session("n1", "n2", nonce=5), session("n2", None, nonce=6)
    connect(other_dialer, other_acceptor)
    with pytest.raises(LinkError, match="wrong seal"):
        other_acceptor.open(frame)


def test_short_frames_and_handshakes_of_any_length_are_refused() -> None:
    _, acceptor = pair()
    for length in range(SEALED_HEAD.size + TAG_BYTES):
        with pytest.raises(LinkError):
            acceptor.open(bytes(length))
    for length, own in itertools.product(range(0, 200, 7), ("n1", "n2")):
        fresh = session(own, "n2" if own == "n1" else None)
        fresh.start()
        with pytest.raises(LinkError):
            fresh.handshake(bytes(length))

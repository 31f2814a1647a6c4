"""Addresses: numbers of both families and names, for every socket that serves or connects."""

from collections.abc import Iterator
from pathlib import Path

import pytest
import zmq

from oms.wire.transport import keys, sockets
from oms.wire.transport.keys import ZapHandler
from oms.wire.transport.sockets import Context
from tests.support.key_files import make_keys
from tests.support.surroundings import has_ipv6


@pytest.fixture
def context() -> Iterator[Context]:
    made = sockets.context()
    yield made
    made.term()


IPV6 = pytest.param("[::1]", marks=pytest.mark.skipif(not has_ipv6(), reason="no IPv6 here"))


@pytest.mark.parametrize("host", ["127.0.0.1", "localhost", IPV6])
def test_every_door_opens_and_is_found_at_the_same_address(
    context: Context, tmp_path: Path, host: str
) -> None:
    make_keys(tmp_path / "keys", ["n1"])
    zap = ZapHandler(context, tmp_path / "keys")
    own, admin = (keys.load(tmp_path / "keys", name) for name in ("node-n1", "admin"))
    for make in (sockets.pull, sockets.pub, sockets.feed):
        make(context, f"{host}:*", own).close(0)
    router = sockets.router(context, f"{host}:*", own)
    endpoint = router.getsockopt(zmq.LAST_ENDPOINT)
    assert isinstance(endpoint, bytes)
    port = endpoint.rstrip(b"\0").rpartition(b":")[2].decode()
    dealer = sockets.dealer(context, f"{host}:{port}", pair=admin, server_public=own.public)
    while not dealer.poll(1, zmq.POLLOUT):
        zap.on_readable()
    dealer.send(b"hello")
    assert router.poll(5_000)
    assert router.recv_multipart()[1] == b"hello"
    for socket in (dealer, router, zap.socket):
        socket.close(0)


def test_who_waits_for_a_name_server_shares_no_thread_with_the_others(context: Context) -> None:
    """libzmq looks names up in the thread that connects, and again after each loss."""
    pair = sockets.KeyPair(*zmq.curve_keypair())
    made = [
        sockets.pub(context, "127.0.0.1:*", pair),
        *(
            sockets.dealer(context, address, pair=pair, server_public=pair.public)
            for address in ("127.0.0.1:1", "[::1]:1", "node-2.invalid:1")
        ),
    ]
    *numbers, name = [socket.affinity for socket in made]
    for socket in made:
        socket.close(0)
    assert len(set(numbers)) == 1
    assert not name & numbers[0]

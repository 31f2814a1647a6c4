"""Requests reach a real ROUTER socket through a slow link, and through names that fail or move."""

import contextlib
import os
import socket
import subprocess
import sys
import threading
import time

import msgspec
import pytest
import zmq

from oms.admin.requests import NoAnswer, NodeRequests
from oms.config import NodeAddress
from oms.messages import link
from oms.wire.transport import dialing, keys, names, sockets, traffic
from oms.wire.transport.watchdog import OVERDUE_NS, Watchdog

PAIR = sockets.KeyPair(*zmq.curve_keypair())
DATA = bytes(150_000)


@pytest.fixture
def records(monkeypatch):
    """The addresses of each name. A lookup of any other name hangs until the test ends."""
    known, ended = {}, threading.Event()

    def getaddrinfo(host, _port, family, _kind):
        if host not in known:
            ended.wait()
        found = [one for one in known.get(host, ()) if family != socket.AF_INET or ":" not in one]
        if not found:
            raise socket.gaierror(socket.EAI_NONAME, "Name or service not known")
        return [(0, 0, 0, "", (one, 0)) for one in found]

    monkeypatch.setattr(socket, "getaddrinfo", getaddrinfo)
    monkeypatch.setattr(names, "_names", {})
    monkeypatch.setattr(names, "REFRESH_S", 0.01)
    yield known
    ended.set()
    for thread in threading.enumerate():
        if thread.name == "names":
            thread.join()


@pytest.fixture
def port():
    """The port of a node that responds with DATA to ReadStored, and ignores other requests."""
    ended = threading.Event()

    def serve():
        while not ended.is_set():
            if router.poll(20):
                sender, request_id, body = router.recv_multipart()
                if isinstance(msgspec.msgpack.decode(body, type=link.Request), link.ReadStored):
                    piece = msgspec.msgpack.encode(link.StoredPiece(DATA))
                    router.send_multipart([sender, request_id, link.ANSWER, piece])

    with zmq.Context() as context, context.socket(zmq.ROUTER) as router:
        router.linger, router.curve_server, router.curve_secretkey = 0, True, PAIR.secret
        router.bind("tcp://127.0.0.1:0")
        bound = int(router.last_endpoint.rpartition(b":")[2])
        thread = threading.Thread(target=serve)
        thread.start()
        yield bound
        ended.set()
        thread.join()


@pytest.fixture
def connect(tmp_path, monkeypatch):
    monkeypatch.setattr(keys.KeyFolder, "pair", lambda *_: PAIR)
    monkeypatch.setattr(keys.KeyFolder, "public", lambda *_: PAIR.public)

    def requests(*addresses):
        nodes = [NodeAddress(f"n{at}", "", "", "", "", one) for at, one in enumerate(addresses, 1)]
        return NodeRequests(nodes, tmp_path)

    return requests


def read(requests, timeout_s=20):
    return requests.ask("n1", link.ReadStored("events.log"), link.StoredPiece, timeout_s).data


def forward_slowly(source, target):
    with contextlib.suppress(OSError):
        while data := source.recv(1_000):
            time.sleep(0.02)
            target.sendall(data)
        target.shutdown(socket.SHUT_RDWR)


@pytest.mark.skipif(not hasattr(socket, "TCP_INFO"), reason="it requires the counters of Linux")
def test_a_response_may_take_longer_than_the_timeout_but_silence_may_not(port, connect):
    with (
        socket.create_server(("127.0.0.1", 0)) as relay,
        connect(f"127.0.0.1:{relay.getsockname()[1]}") as requests,
        relay.accept()[0] as near,
        socket.create_connection(("127.0.0.1", port)) as far,
    ):
        for ends in (near, far), (far, near):
            threading.Thread(target=forward_slowly, args=ends, daemon=True).start()
        assert read(requests, timeout_s=1.5) == DATA
        with pytest.raises(NoAnswer, match="did not respond"):
            requests.ask("n1", link.GetStatus(), link.Status, 0.1)


def test_the_endless_handshakes_of_a_wrong_key_do_not_extend_a_wait(port, connect, monkeypatch):
    monkeypatch.setattr(keys.KeyFolder, "public", lambda *_: zmq.curve_keypair()[0])
    with connect(f"127.0.0.1:{port}") as requests, pytest.raises(NoAnswer):
        read(requests, timeout_s=0.3)


def test_hanging_lookups_do_not_delay_another_name(port, connect, records):
    records["node"] = ["127.0.0.1"]
    with connect(f"node:{port}", *(f"dead{n}:{port}" for n in range(8))) as requests:
        assert read(requests) == DATA


def test_a_new_connection_uses_the_last_answer(port, connect, records):
    records["node"] = ["127.0.0.1"]
    for _ in range(2):
        with connect(f"node:{port}") as requests:
            assert read(requests) == DATA
        records.clear()


def test_requests_follow_a_changed_address(port, connect, records):
    records["node"] = ["127.0.0.2"]
    with connect(f"node:{port}") as requests:
        with pytest.raises(NoAnswer):
            read(requests, timeout_s=0.1)
        records["node"] = ["127.0.0.1"]
        assert read(requests) == DATA


def test_only_a_silent_socket_is_replaced_for_a_changed_address(port, records):
    records["node"] = ["127.0.0.1"]
    names.resolve("node")
    with (
        zmq.Context() as context,
        sockets.dealer(context, f"node:{port}", pair=PAIR, server_public=PAIR.public) as dealer,
    ):
        records["node"] = ["127.0.0.2"]
        while not dialing.has_moved(dealer):
            time.sleep(0.01)
        watchdog = Watchdog()
        watchdog.expect(0)
        assert not dialing.must_replace(dealer, watchdog, OVERDUE_NS)
        assert dialing.must_replace(dealer, watchdog, OVERDUE_NS + 1)


def test_ipv6_is_used_only_for_a_name_without_ipv4(records):
    records.update(both=["::1", "127.0.0.1"], only=["::1"])
    assert [names.resolve(one) for one in ("both", "only", "::1")] == ["127.0.0.1", "::1", "::1"]


def test_the_resolver_of_clients_needs_no_module_of_unix():
    program = (
        "import sys, oms.config; sys.platform = 'win32'; sys.modules['fcntl'] = None;"
        "import oms.wire.transport.names"
    )
    subprocess.run([sys.executable, "-c", program], check=True, timeout=60)


@pytest.mark.skipif(sys.platform != "linux", reason="it requires SOCK_NONBLOCK")
def test_a_measurement_does_not_change_a_reused_descriptor():
    with socket.socket() as other:
        socket.setdefaulttimeout(5)
        try:
            traffic._read(other.fileno())
        finally:
            socket.setdefaulttimeout(None)
        assert os.get_blocking(other.fileno())

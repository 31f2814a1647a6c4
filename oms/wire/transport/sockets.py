"""Every ZeroMQ socket of the venue is made here, with every option written out.

Called by the node, the gateways, the client's feed reader and the command line. Promises:
closing never waits (LINGER 0), every queue of messages has a bound, and every socket but the
in-process ones is CURVE. A peer with a key can still use memory that libzmq does not count
(docs/security.md, Feed keys).

The context may be a plain `zmq.Context` or a `zmq.asyncio.Context`; the socket is of its kind.
Addresses are "host:port". A publication is two frames: topic, then header and body.
"""

import errno
import itertools
import time
import weakref
from dataclasses import dataclass
from typing import Any, Final, TypeVar

import zmq

from oms import bounds
from oms.runtime.addresses import split_address
from oms.wire.transport import dialing, names, own_addresses, traffic
from oms.wire.transport.published_keys import Z85_KEY_BYTES

RECONNECT_MS: Final = 50
RECONNECT_FORMER_MS: Final = 200  # with a server's former key, as long as it has one
CONNECT_TIMEOUT_MS: Final = 1_000
HANDSHAKE_MS: Final = 5_000
UNACKNOWLEDGED_MS: Final = 5_000  # The kernel then closes the connection.
BACKLOG: Final = 512
ZAP_ADDRESS: Final = "inproc://zeromq.zap.01"
SUBSCRIPTION_BYTES_MAX: Final = 4_096  # what a subscriber may send in one frame
REPLY_BYTES_MAX: Final = 64 << 20

# As plain integers: arithmetic on the library's flag enums costs microseconds, once per message.
NOW: Final = int(zmq.NOBLOCK)
NOW_MORE: Final = int(zmq.NOBLOCK) | int(zmq.SNDMORE)
READABLE: Final = int(zmq.POLLIN)
READABLE_OR_BROKEN: Final = int(zmq.POLLIN) | int(zmq.POLLERR)
WRITABLE: Final = int(zmq.POLLOUT)

_monitor_numbers: Final = itertools.count()

DOMAIN_PULL: Final = "pull"
DOMAIN_PUB: Final = "pub"
DOMAIN_FEED: Final = "feed"
DOMAIN_ROUTER: Final = "router"

Socket = zmq.Socket[bytes]
Context = zmq.Context[Socket]
_S = TypeVar("_S", bound=Socket)


@dataclass(frozen=True, slots=True)
class KeyPair:
    """A CURVE key pair, Z85 (40 characters each)."""

    public: bytes
    secret: bytes


def _endpoint(socket: Socket, ip_address: str, port: str) -> str:
    """Libzmq must never get a name, because it would wait for DNS in its only IO thread."""
    is_ipv6 = ":" in ip_address
    socket.setsockopt(zmq.IPV6, int(is_ipv6))
    return f"tcp://[{ip_address}]:{port}" if is_ipv6 else f"tcp://{ip_address}:{port}"


def _make(context: "zmq.Context[_S]", kind: int, *, send: int, receive: int, frame_max: int) -> _S:
    """The options every socket shares. Units: queue bounds in messages, `frame_max` in bytes."""
    socket = context.socket(kind)
    socket.setsockopt(zmq.LINGER, 0)
    socket.setsockopt(zmq.SNDHWM, send)
    socket.setsockopt(zmq.RCVHWM, receive)
    socket.setsockopt(zmq.MAXMSGSIZE, frame_max)
    socket.setsockopt(zmq.BACKLOG, BACKLOG)
    socket.setsockopt(zmq.RECONNECT_IVL, RECONNECT_MS)
    socket.setsockopt(zmq.RECONNECT_IVL_MAX, 0)  # no back-off: a new leader must be reached at once
    socket.setsockopt(zmq.CONNECT_TIMEOUT, CONNECT_TIMEOUT_MS)
    socket.setsockopt(zmq.HANDSHAKE_IVL, HANDSHAKE_MS)
    # ZeroMQ's heartbeats must stay off at both ends. libzmq 4.3.5 aborts the process if a
    # connection breaks while its receive queue is full, and it then has to send a PING or respond
    # to one. TCP's timers and `watchdog.py` detect dead connections instead.
    socket.setsockopt(zmq.TCP_MAXRT, UNACKNOWLEDGED_MS)
    socket.setsockopt(zmq.TCP_KEEPALIVE, 1)
    socket.setsockopt(zmq.TCP_KEEPALIVE_IDLE, 2)
    socket.setsockopt(zmq.TCP_KEEPALIVE_INTVL, 1)
    socket.setsockopt(zmq.TCP_KEEPALIVE_CNT, 3)
    return socket


def _serve(socket: _S, address: str, domain: str, pair: KeyPair) -> _S:
    socket.setsockopt(zmq.CURVE_SERVER, 1)
    socket.setsockopt(zmq.CURVE_SECRETKEY, pair.secret)
    socket.setsockopt(zmq.CURVE_PUBLICKEY, pair.public)
    socket.setsockopt(zmq.ZAP_DOMAIN, domain.encode())
    # Without this a socket whose ZAP handler is missing would admit everybody.
    socket.setsockopt(zmq.ZAP_ENFORCE_DOMAIN, 1)
    host, port = split_address(address)
    try:
        ip_address = host if host == "*" else names.resolve(host)
    except OSError as error:
        socket.close(0)
        raise zmq.ZMQError(errno.EADDRNOTAVAIL, f"cannot resolve {host}: {error}") from error
    for one in ip_address, *own_addresses.besides(host):
        socket.bind(_endpoint(socket, one, port))
    return socket


def either(keys: bytes) -> list[bytes]:
    """Split a server's public keys: while keys are changed there are two, one after the other."""
    return [keys[at : at + Z85_KEY_BYTES] for at in range(0, len(keys), Z85_KEY_BYTES)]


def _connect_encrypted(
    socket: _S,
    address: str,
    *,
    pair: KeyPair,
    server_public: bytes,
    measured: traffic.Traffic | None = None,
) -> _S:
    socket.setsockopt(zmq.CURVE_SECRETKEY, pair.secret)
    socket.setsockopt(zmq.CURVE_PUBLICKEY, pair.public)
    host, port = split_address(address)
    ip_address = names.look_up(host)
    dialing.DIALS[socket] = dialing.Dial(host, ip_address, time.monotonic(), measured)
    if ip_address is None:
        return socket  # Its owner replaces it when the name has been resolved.
    endpoint = _endpoint(socket, ip_address, port)
    for key in either(server_public):
        # One connection for each key, of which one succeeds. libzmq connects twice to one address
        # only if the two differ in writing: the second one also names a source, which is any.
        socket.setsockopt(zmq.CURVE_SERVERKEY, key)
        socket.connect(endpoint)
        anywhere = "[::]:0" if "[" in endpoint else "0.0.0.0:0"
        endpoint = endpoint.replace("tcp://", f"tcp://{anywhere};")
        socket.setsockopt(zmq.RECONNECT_IVL, RECONNECT_FORMER_MS)
    return socket


def context() -> Context:
    return zmq.Context()


class _OwnedContext(Context):
    """A context that keeps its sockets alive, so that it can always close them."""

    made: tuple[Socket, ...] = ()

    def socket(self, *arguments: Any, **options: Any) -> Socket:  # type: ignore[explicit-any]
        socket = super().socket(*arguments, **options)
        self.made = (*(one for one in self.made if not one.closed), socket)
        return socket

    def destroy(self, linger: int | None = None) -> None:
        for socket in self.made:
            dialing.stop_measuring(socket)
        super().destroy(linger)


def context_of(owner: object) -> Context:
    """Return a context that is closed with its sockets when a program drops `owner` unclosed.

    pyzmq refers to a context's sockets weakly. If the garbage collector frees them together, as
    it does after a caught exception, the context no longer finds them and waits for them forever.
    """
    owned = _OwnedContext()
    weakref.finalize(owner, owned.destroy, 0).atexit = False
    return owned


# ---- a node's sockets


def zap(context: "zmq.Context[_S]") -> _S:
    """ROUTER of the ZAP handler, which answers in any order; bind it before any server socket."""
    socket = _make(context, zmq.ROUTER, send=1_024, receive=1_024, frame_max=SUBSCRIPTION_BYTES_MAX)
    socket.bind(ZAP_ADDRESS)
    return socket


def pull(context: "zmq.Context[_S]", address: str, pair: KeyPair) -> _S:
    """Where gateways push commands. Unread frames wait in the gateways' PUSH."""
    socket = _make(
        context, zmq.PULL, send=1, receive=bounds.PULL_HWM, frame_max=bounds.PUSH_BYTES_MAX
    )
    return _serve(socket, address, DOMAIN_PULL, pair)


def pub(context: "zmq.Context[_S]", address: str, pair: KeyPair) -> _S:
    """Engine stream and status. A slow subscriber loses frames and repairs by number."""
    socket = _make(
        context,
        zmq.PUB,
        send=bounds.ENGINE_HWM,
        receive=bounds.PUB_HWM,
        frame_max=SUBSCRIPTION_BYTES_MAX,
    )
    return _serve(socket, address, DOMAIN_PUB, pair)


def feed(context: "zmq.Context[_S]", address: str, pair: KeyPair) -> _S:
    """Executions and market data; a newcomer gets each topic's last number at once (VERBOSER)."""
    socket = _make(
        context,
        zmq.XPUB,
        send=bounds.PUB_HWM,
        receive=bounds.PUB_HWM,
        frame_max=SUBSCRIPTION_BYTES_MAX,
    )
    socket.setsockopt(zmq.XPUB_VERBOSER, 1)
    return _serve(socket, address, DOMAIN_FEED, pair)


def router(context: "zmq.Context[_S]", address: str, pair: KeyPair) -> _S:
    """Requests: status, directory, replay, submit. A reply that cannot go raises (MANDATORY).

    Read it through `request_queue.py`, which limits the pending requests.
    """
    socket = _make(
        context,
        zmq.ROUTER,
        send=bounds.REPLIES_HWM,
        receive=bounds.REQUESTS_HWM,
        frame_max=bounds.REQUEST_BYTES_MAX,
    )
    socket.setsockopt(zmq.ROUTER_MANDATORY, 1)
    return _serve(socket, address, DOMAIN_ROUTER, pair)


def monitor(context: "zmq.Context[_S]", server: Socket, name: str) -> _S:
    """Connections of `server` that open and close; unbounded, or libzmq's own thread would wait."""
    return _monitor(context, server, name, zmq.EVENT_ACCEPTED | zmq.EVENT_DISCONNECTED)


def _monitor(context: "zmq.Context[_S]", watched: Socket, name: str, events: int) -> _S:
    address = f"inproc://monitor.{name}"
    watched.monitor(address, events)
    socket = context.socket(zmq.PAIR)
    socket.setsockopt(zmq.LINGER, 0)
    socket.setsockopt(zmq.RCVHWM, 0)
    socket.connect(address)
    return socket


# ---- the other ends


def push(context: "zmq.Context[_S]", address: str, *, pair: KeyPair, server_public: bytes) -> _S:
    """A gateway's way to one node. IMMEDIATE: nothing queues up for a peer that is not there."""
    socket = _make(
        context, zmq.PUSH, send=bounds.PUSH_HWM, receive=1, frame_max=SUBSCRIPTION_BYTES_MAX
    )
    socket.setsockopt(zmq.IMMEDIATE, 1)
    return _connect_encrypted(socket, address, pair=pair, server_public=server_public)


def subscriber(
    context: "zmq.Context[_S]",
    address: str,
    *,
    pair: KeyPair,
    server_public: bytes,
    subscriptions: tuple[bytes, ...] = (),
) -> _S:
    """SUB to one node's `pub` or `feed`."""
    socket = _make(
        context, zmq.SUB, send=bounds.PUB_HWM, receive=bounds.PUB_HWM, frame_max=REPLY_BYTES_MAX
    )
    for subscription in subscriptions:
        socket.setsockopt(zmq.SUBSCRIBE, subscription)
    return _connect_encrypted(socket, address, pair=pair, server_public=server_public)


def dealer(
    context: "zmq.Context[_S]",
    address: str,
    *,
    pair: KeyPair,
    server_public: bytes,
    identity: bytes = b"",
    is_measured: bool = False,
) -> _S:
    """Requests to a node's ROUTER: [request_id, body]; replies [request_id, code, body].

    A socket with `is_measured` shows its traffic, and must be closed with `dialing.close`.
    """
    socket = _make(context, zmq.DEALER, send=1_024, receive=1_024, frame_max=REPLY_BYTES_MAX)
    socket.setsockopt(zmq.IMMEDIATE, 1)
    if identity:
        socket.setsockopt(zmq.ROUTING_ID, identity)
    measured = None
    if is_measured:
        name = str(next(_monitor_numbers))
        measured = traffic.Traffic(_monitor(context, socket, name, traffic.EVENTS))
    return _connect_encrypted(
        socket, address, pair=pair, server_public=server_public, measured=measured
    )

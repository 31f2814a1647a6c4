"""Serves a process's metrics address: /metrics for Prometheus, /livez and /readyz for supervisors.

Called by nodes, gateways and their companions. It has its own thread and plain sockets, one
connection after the other; an asyncio loop would take four times as much, and `prometheus_client`
twenty times as much for the text. Promises: a slow client is disconnected after a second; an error
is logged and costs one answer. Anyone who can connect may read it, so it has no names of users or
accounts.
"""

import asyncio
import contextlib
import socket
import threading
import time
from http import HTTPStatus
from typing import Final, Protocol

from oms.runtime.addresses import split_address
from oms.runtime.process_log import Log, trace_of
from oms.wire.transport import names, own_addresses

HEAD_BYTES_MAX: Final = 8_192  # of a request
PORT_MAX: Final = 65_535
WITHIN_S: Final = 1.0  # a request and its answer
_PAUSE_S: Final = 0.01
_END_OF_HEAD: Final = b"\r\n\r\n"
_PLAIN: Final = "text/plain; charset=utf-8"
_SHEET: Final = "text/plain; version=0.0.4; charset=utf-8"


class ProcessState(Protocol):
    """The process whose state is served."""

    def metrics(self) -> str:
        """All metrics, as `Sheet` writes them."""

    def why_not_alive(self) -> str:
        """Why the process should be restarted; empty: it should not."""

    def why_not_ready(self) -> str:
        """Why it cannot serve anyone now; empty: it can."""


class MetricsServer:
    """Serves `host:port` until it is closed, and logs the address, since port 0 is any. If the
    address cannot be used, that is logged and the process continues.
    """

    def __init__(
        self,
        state: ProcessState,
        address: str,
        log: Log,
        loop: asyncio.AbstractEventLoop | None = None,
    ) -> None:
        """`loop`: the process's event loop, which makes the answers, and so shows that it works."""
        self._state = state
        self._log = log
        self._loop = loop
        self._listening: list[socket.socket] = []
        if not address:
            return
        host, port = split_address(address)
        before_port = address.removesuffix(port)
        try:
            for one in host, *own_addresses.besides(host):
                listening = _listen(one, port)
                self._listening.append(listening)
                port = str(listening.getsockname()[1])
                threading.Thread(target=self._serve, args=(listening,), daemon=True).start()
        except (OSError, RuntimeError) as error:  # the address or a thread is refused
            self.close()
            log.error("metrics_not_served", address=address, reason=str(error))  # noqa: TRY400
            return
        log.info("metrics", address=f"{before_port}{port}")

    def close(self) -> None:
        """Stop listening."""
        for listening in self._listening:
            with contextlib.suppress(OSError):
                listening.shutdown(socket.SHUT_RDWR)  # ends `accept`
            listening.close()

    def _serve(self, listening: socket.socket) -> None:
        while listening.fileno() >= 0:
            try:
                connection, _ = listening.accept()
                with connection:
                    self._converse(connection)
            except OSError:  # the client has gone or is slow, or there are no more files
                time.sleep(_PAUSE_S)
            except Exception as error:  # noqa: BLE001  the edge of one answer
                self._log.error("metrics_fault", trace=trace_of(error))  # ours

    def _converse(self, connection: socket.socket) -> None:
        """Answer one request. Raises: OSError."""
        until_s, head = time.monotonic() + WITHIN_S, b""
        while _END_OF_HEAD not in head and len(head) <= HEAD_BYTES_MAX:
            connection.settimeout(max(until_s - time.monotonic(), _PAUSE_S))
            part = connection.recv(HEAD_BYTES_MAX)
            if not part or time.monotonic() >= until_s:
                return
            head += part
        connection.sendall(self._answer(head))

    def _answer(self, head: bytes) -> bytes:
        if self._loop is None:
            return _answer(head, self._state)

        async def tell() -> bytes:
            return _answer(head, self._state)

        return asyncio.run_coroutine_threadsafe(tell(), self._loop).result(WITHIN_S)


def _listen(host: str, port: str) -> socket.socket:
    """Raises: OSError."""
    if not host:  # an empty host would listen on every address of the machine
        raise OSError("the address must have the form HOST:PORT")
    if not port.isdecimal() or int(port) > PORT_MAX:
        raise OSError(f"the port must be a number up to {PORT_MAX}")
    host = names.resolve(host)
    family = socket.AF_INET6 if ":" in host else socket.AF_INET
    return socket.create_server((host, int(port)), family=family)


def _answer(head: bytes, state: ProcessState) -> bytes:
    """The HTTP answer to a request with this head."""
    words = head.partition(b"\r\n")[0].decode("latin-1").split(" ")
    if _END_OF_HEAD not in head or len(words) != len(("method", "target", "version")):
        return _respond(HTTPStatus.BAD_REQUEST, "the HTTP request is invalid or too long\n")
    method, target, _ = words
    path = target.partition("?")[0]
    is_probe = method == "OPTIONS" and path in {"/livez", "/readyz"}  # It is HAProxy's default.
    if method not in {"GET", "HEAD"} and not is_probe:
        return _respond(
            HTTPStatus.METHOD_NOT_ALLOWED, "only GET and HEAD are allowed\n", "Allow: GET, HEAD"
        )
    status, text, kind = _page(path, state)
    return _respond(status, text, kind=kind, is_head=method == "HEAD")


def _page(path: str, state: ProcessState) -> tuple[HTTPStatus, str, str]:
    if path == "/metrics":
        return HTTPStatus.OK, state.metrics(), _SHEET
    if path == "/livez":
        why_not = state.why_not_alive()
    elif path == "/readyz":
        why_not = state.why_not_ready()
    else:
        return (
            HTTPStatus.NOT_FOUND,
            "not found; the paths are /metrics, /livez and /readyz\n",
            _PLAIN,
        )
    status = HTTPStatus.SERVICE_UNAVAILABLE if why_not else HTTPStatus.OK
    return status, f"{why_not or 'ok'}\n", _PLAIN


def _respond(
    status: HTTPStatus, text: str, *more: str, kind: str = _PLAIN, is_head: bool = False
) -> bytes:
    body = text.encode()
    head = [
        f"HTTP/1.1 {status} {status.phrase}",
        f"Content-Type: {kind}",
        f"Content-Length: {len(body)}",
        "Connection: close",
        *more,
    ]
    return "\r\n".join((*head, "", "")).encode() + (b"" if is_head else body)

"""A logged-in client on the FIX, HTTP and gRPC gateways, none of which has anything to receive."""

import contextlib
import json
import threading
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor

from websockets.sync.client import connect

from oms.config import UserConfig
from oms.local.venue import LocalVenue
from perf.bench_fix import FixLine
from perf.bench_grpc import TradeLine
from perf.bench_http import token_of


@contextlib.contextmanager
def idle_clients(venue: LocalVenue, user: UserConfig) -> Iterator[None]:
    """Open a FIX session, a `Trade` call and a WebSocket that follows the user's orders."""
    [fix], [http], [grpc] = map(venue.addresses_of, ("fix", "http", "grpc"))
    headers = {"Authorization": f"Bearer {token_of(http, user)}"}
    url = f"ws://{http[0]}:{http[1]}/v1/stream"
    with (
        FixLine(fix, user).socket,
        _answering_pings(TradeLine(grpc, user)),
        connect(url, additional_headers=headers, proxy=None) as stream,
    ):
        request = {"op": "subscribe", "channel": "orders", "account": user.accounts[0]}
        stream.send(json.dumps(request))
        while (kind := json.loads(stream.recv())["type"]) != "subscribed":
            if kind != "heartbeat":
                raise ConnectionError(f"the subscription failed with a message of type {kind}")
        yield


@contextlib.contextmanager
def _answering_pings(line: TradeLine) -> Iterator[None]:
    """Keep the call open. If the gateway ends it nevertheless, the measurement fails."""
    is_done = threading.Event()

    def answer() -> None:
        while not is_done.wait(1):
            line.keep()

    with line.socket, ThreadPoolExecutor(1) as pool:
        answering = pool.submit(answer)
        try:
            yield
        finally:
            is_done.set()
        answering.result()

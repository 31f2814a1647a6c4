"""Clients of each protocol that resolve an unanswered order as the manual advises.

`send` uses the connection that the test disturbs. `is_placed` returns the client's verdict.
`finish` waits until the gateway has handled the late bytes.
"""

import contextlib
import json
import time
from http.client import HTTPConnection

import grpc
from google.rpc.error_details_pb2 import ErrorInfo
from google.rpc.status_pb2 import Status

from oms.client import Client, OrderStatusUnknown
from oms.gateways.api.schema.text import read_time, write_time
from oms.grpc import quorate_pb2 as pb
from oms.grpc.quorate_pb2_grpc import QuorateStub
from oms.wire import fix_values
from tests.support.fix_client import FixClient
from tests.support.http_client import fetch, url_of

SYMBOL, PRICE = "ALDER", "90.00"
VALID_NS = 2_000_000_000
WAIT_S = 60
PAUSE_S = 0.2


def token_of(address, login):
    credentials = {"user": login.user, "password": login.password}
    return fetch(url_of(address, "/v1/tokens"), credentials).ok().json()["token"]


def entry(qty):
    terms = {"symbol": SYMBOL, "side": "BUY", "price": PRICE}
    return terms | {"order_qty": str(qty), "client_order_id": f"stalled-{qty}"}


class OuchTrader:
    """The Python client, which logs in again and repeats its request."""

    def __init__(self, disturbed, other, login):
        self._client = Client.connect([disturbed, other], login.user, login.password)

    def send(self, qty):
        self._order = self._client.enter(SYMBOL, "BUY", qty, PRICE)
        with contextlib.suppress(OrderStatusUnknown):
            self._order.outcome(timeout=PAUSE_S)

    def is_placed(self):
        return self._order.outcome(timeout=WAIT_S) is not None

    def finish(self):
        """The client has left the disturbed connection, so it receives no response."""

    def close(self):
        self._client.close()


class FixTrader:
    """It logs on again, which ends the old login, and requests the order's status."""

    def __init__(self, disturbed, other, login):
        self._first = FixClient(disturbed, login.user, login.password)
        self._second = FixClient(other, login.user, login.password)
        assert self._first.log_on((b"141", b"Y"))[b"35"] == b"A"

    def send(self, qty):
        self._names = (b"11", b"stalled-%d" % qty), (b"55", SYMBOL.encode()), (b"54", b"1")
        terms = (b"38", b"%d" % qty), (b"40", b"2"), (b"44", PRICE.encode())
        self._first.send(b"D", *self._names, *terms, (b"60", fix_values.write_time(time.time_ns())))

    def is_placed(self):
        response = self._second.log_on((b"141", b"Y"))
        assert response[b"35"] == b"A", response
        self._second.send(b"H", *self._names)
        while (report := self._second.next()).get(b"150") != b"I":
            pass
        return report[b"39"] != b"8"

    def finish(self):
        with contextlib.suppress(ConnectionError):
            while self._first.next()[b"35"] != b"5":
                pass

    def close(self):
        self._first.close()
        self._second.close()


class RestTrader:
    def __init__(self, disturbed, other, token):
        self._other, self._headers = other, {"Authorization": f"Bearer {token}"}
        self._connection = HTTPConnection(*disturbed, timeout=WAIT_S)
        self._connection.request("GET", "/v1/orders", headers=self._headers)
        self._connection.getresponse().read()

    def _get(self, path):
        return fetch(url_of(self._other, path), headers=self._headers).json()

    def send(self, qty):
        self._entry = entry(qty)
        self._deadline = write_time(read_time(self._get("/v1/clock")["time"]) + VALID_NS)
        path = f"/v1/orders?deadline={self._deadline}"
        self._connection.request("POST", path, json.dumps(self._entry), self._headers)

    def is_placed(self):
        query = f"client_order_id={self._entry['client_order_id']}&deadline={self._deadline}"
        while True:
            found = self._get(f"/v1/orders/by-client-order-id?{query}")
            if "order_id" in found or found.get("is_final"):
                return "order_id" in found
            time.sleep(PAUSE_S)

    def finish(self):
        response = json.load(self._connection.getresponse())
        assert response.get("code") in {None, "TOO_LATE", "UNAVAILABLE", "OUTCOME_UNKNOWN"}, (
            response
        )

    def close(self):
        self._connection.close()


class GrpcTrader:
    """It never cancels its call, because the gateway might then skip the late request."""

    def __init__(self, disturbed, other, token):
        self._channels = [grpc.insecure_channel(f"{h}:{port}") for h, port in (disturbed, other)]
        self._disturbed, self._other = map(QuorateStub, self._channels)
        self._options = {"metadata": [("authorization", f"Bearer {token}")], "timeout": WAIT_S}
        self._disturbed.ListOrders(pb.OrdersWanted(), **self._options)

    def send(self, qty):
        now_ns = read_time(self._other.GetClock(pb.ClockWanted(), **self._options).time)
        order = pb.OrderEntry(**entry(qty), deadline=write_time(now_ns + VALID_NS))
        self._query = pb.OrderWanted(client_order_id=order.client_order_id, deadline=order.deadline)
        self._call = self._disturbed.EnterOrder.future(order, **self._options)

    def is_placed(self):
        while error := self._other.GetOrder.future(self._query, **self._options).exception():
            details, info = dict(error.trailing_metadata())["grpc-status-details-bin"], ErrorInfo()
            Status.FromString(details).details[0].Unpack(info)
            if info.metadata.get("is_final") == "true":
                return False
            time.sleep(PAUSE_S)
        return True

    def finish(self):
        self._call.exception()

    def close(self):
        for channel in self._channels:
            channel.close()


class ConsoleTrader:
    """A person at the console, whose computer has a wrong clock."""

    # The page would wait eight seconds on each of the browser's six stalled connections.
    _PREPARE = """
        const [now, timeout] = [Date.now, AbortSignal.timeout];
        Date.now = () => now() + %d;
        window.streamCount = 0;
        WebSocket = class extends WebSocket { number = ++window.streamCount; };
        AbortSignal.timeout = (ms) => timeout.call(AbortSignal, window.timeoutMs ?? ms);
    """

    def __init__(self, disturbed, token, page, skew_ms):
        self._page = page
        page.open("about:blank")
        source = self._PREPARE % skew_ms
        self._script = page.devtools("Page.addScriptToEvaluateOnNewDocument", source=source)
        page.open(url_of(disturbed, f"/#token={token}"))
        page.wait(lambda: page.run("return document.querySelectorAll('.rung').length"), WAIT_S)
        page.wait(lambda: page.text("#available") and not page.text("#age"), WAIT_S)

    def send(self, qty):
        self._page.run(
            "window.timeoutMs = 1000;"
            f"document.querySelector('[name=price]').value = '{PRICE}';"
            f"document.querySelector('[name=order_qty]').value = '{qty}';"
        )
        self._page.press("#send")

    def is_placed(self):
        page = self._page
        verdicts = ("The request had no effect", "confirmed after a missing response")
        page.wait(lambda: any(one in page.text("#said") for one in verdicts), WAIT_S)
        is_placed = verdicts[1] in page.text("#said")
        if is_placed:  # The responses are stalled, so the page must also replace its stream.
            page.wait(lambda: page.run("return window.streamCount") > 1, WAIT_S)
            page.wait(lambda: not page.text("#age"), WAIT_S)
        return is_placed

    def finish(self):
        """The browser has left the disturbed connection, so it receives no response."""

    def close(self):
        self._page.devtools("Page.removeScriptToEvaluateOnNewDocument", **self._script)
        self._page.open("about:blank")

"""One small client for each protocol and credential, with the same methods, to test faults.

A request returns "ok", "rejected: TEXT", "unknown" or "closed". No client retries or reconnects by
itself, so the result shows whether a fault has happened. A replace or cancel is about `order`, the
client's name for its last accepted order. A client uses TLS if its person has a `certificate`.
"""

import base64
import hmac
import http.client
import itertools
import json
import queue
import socket
import ssl
import time
from urllib.parse import urlencode

import grpc
from cryptography.hazmat.primitives.asymmetric.ed25519 import Ed25519PrivateKey

from oms.gateways.api.auth.identity import signed_text
from oms.grpc import quorate_pb2 as pb
from oms.grpc.quorate_pb2_grpc import QuorateStub
from oms.wire import ouch, soupbin
from oms.wire import ouch_messages as m
from oms.wire.fix_values import write_time
from tests.support.fix_client import FixClient

NAMES = (f"fault-{number}" for number in itertools.count())
NUMBERS = itertools.count(1)
ORDER = {"symbol": "ALDER", "side": "BUY", "price": "90", "order_qty": "10"}
WITHIN_S = 30


class Person:
    """A new user with every kind of credential, and with a named session for OUCH and for FIX."""

    def __init__(self, venue, login):
        self.venue, self.user, self.password = venue, login.user, login.password
        self.fix_session, self.ouch_session = f"F{login.account}", f"O{login.account}"
        admin, self._key = venue.administrator, Ed25519PrivateKey.generate()
        admin.add_session(self.user, name=self.fix_session)
        admin.add_session(self.user, name=self.ouch_session, protocol="ouch")
        public = self._key.public_key().public_bytes_raw().hex()
        admin.add_public_key(self.user, public=public)
        self.api_key = admin.add_api_key(self.user)
        self.account = login.account
        self.certificate = None
        rest = Rest(self, lambda *_: {})
        self._venue_id = rest.ask("GET", "/v1/cluster")[1]["venue_id"]
        self.token = rest.ask("POST", "/v1/tokens", user=self.user, password=self.password)[1][
            "token"
        ]
        rest.close()

    @property
    def tls(self):
        return self.certificate and ssl.create_default_context(cafile=self.certificate)

    def bearer(self, *_request):
        return {"authorization": f"Bearer {self.token}"}

    def signature(self, method, target, body):
        now_ms = str(time.time_ns() // 1_000_000)
        signed = self._key.sign(signed_text(self._venue_id, now_ms, method, target, body))
        return {
            "quorate-user": self.user.lower(),
            "quorate-timestamp": now_ms,
            "quorate-signature": base64.b64encode(signed).decode(),
        }


class Ouch:
    def __init__(self, person, name, index=0):
        self.gateway = f"g{index + 1}"
        self._socket = socket.create_connection(person.venue.gateway_addresses[index], WITHIN_S)
        if person.tls:
            self._socket = person.tls.wrap_socket(self._socket, server_hostname="localhost")
        self._frames, self._ready = soupbin.FrameSplitter(soupbin.FRAME_BYTES_MAX), []
        self.order = 0  # The UserRefNum of the last accepted order.
        login = soupbin.LoginRequest(name.encode(), person.password.encode(), b"", 0)
        self._socket.sendall(soupbin.login_request(login))
        assert self._next()[:1] == b"A"

    def _next(self):
        while not self._ready:
            data = self._socket.recv(1 << 16)
            if not data:
                raise ConnectionResetError("the gateway closed the connection")
            self._ready += [one for one in self._frames.feed(data) if one[:1] in b"AS"]
        return self._ready.pop(0)

    def _ask(self, request):
        try:
            self._socket.sendall(soupbin.unsequenced(ouch.encode(request)))
            response = ouch.decode_outbound(self._next(), 1)
        except OSError:
            return "closed"
        if isinstance(response, m.Rejected | m.CancelReject):
            return f"rejected: {response}"
        is_canceled = isinstance(response, m.Canceled)
        assert is_canceled == isinstance(request, m.CancelRequest), response
        self.order = request.user_ref_num
        return "ok"

    def send_ignored(self, request):
        """Send a request that has no response, and wait until the venue has handled it."""
        for message in (request, m.AccountQueryRequest()):
            self._socket.sendall(soupbin.unsequenced(ouch.encode(message)))
        assert isinstance(ouch.decode_outbound(self._next(), 1), m.AccountQueryResponse)

    def enter(self):
        return self._ask(m.EnterOrder(next(NUMBERS), ord("B"), 10, b"ALDER", 900_000))

    def replace(self):
        return self._ask(m.ReplaceRequest(self.order, next(NUMBERS), 20, 890_000))

    def cancel(self):
        return self._ask(m.CancelRequest(self.order))

    def cancel_all(self):
        return self._ask(m.MassCancelRequest(next(NUMBERS), b"", b""))

    def close(self):
        self._socket.close()


class Fix(FixClient):
    gateway = "f1"

    def __init__(self, person, sender, *logon, version="FIX.4.4", resets=True):
        super().__init__(person.venue.addresses_of("fix")[0], sender, version=version)
        self.tls = person.tls
        proof = (b"554", person.password.encode())
        self.proof = (
            [(b"95", b"%d" % len(proof[1])), (b"96", proof[1])] if version == "FIX.4.2" else [proof]
        )
        self.logon = self.log_on(*self.proof, *logon, *([(b"141", b"Y")] if resets else []))
        self.order = b""

    def request(self, msg_type, *fields):
        """Send a request about the last accepted order, and return its new ClOrdID."""
        name = next(NAMES).encode()
        about = [] if msg_type == b"D" else [(b"41", self.order)]
        handling = [] if msg_type == b"F" else [(b"21", b"1"), (b"40", b"2")]
        self.send(
            msg_type, (b"11", name), *about, (b"55", b"ALDER"), (b"54", b"1"),
            (b"60", write_time(time.time_ns())), *handling, *fields,
        )  # fmt: skip
        return name

    def next_response(self):
        """Skip what a reset brings from an earlier connection: a News, and dated reports."""
        while True:
            message = self.next_without_gap_fills()
            if message.get(b"148") != b"REPORTS_MISSING" and b"75" not in message:
                return message

    def _ask(self, msg_type, *fields):
        try:
            name = self.request(msg_type, *fields)
            response = self.next_response()
        except OSError:
            return "closed"
        if response[b"35"] != b"8" or response[b"150"] == b"8":
            return f"rejected: {response[b'58'].decode()}"
        self.order = name
        return "ok"

    def enter(self, time_in_force="DAY"):
        code = {"DAY": b"0", "GTC": b"1"}[time_in_force]
        return self._ask(b"D", (b"38", b"10"), (b"44", b"90"), (b"59", code))

    def replace(self):
        return self._ask(b"G", (b"38", b"20"), (b"44", b"89"))

    def cancel(self):
        return self._ask(b"F", (b"38", b"10"))

    def cancel_all(self):
        fields = [(b"11", next(NAMES).encode()), (b"530", b"7")]
        try:
            self.send(b"q", *fields, (b"60", write_time(time.time_ns())))
            report = self.next_response()
        except OSError:
            return "closed"
        assert report[b"35"] == b"r", report
        return f"rejected: {report[b'58'].decode()}" if report[b"531"] == b"0" else "ok"


class Rest:
    gateway = "h1"

    def __init__(self, person, authenticate):
        self._person, self._authenticate, self.order = person, authenticate, ""
        address = person.venue.addresses_of("http")[0]
        self._connection = http.client.HTTPConnection(*address, timeout=WITHIN_S)
        if person.tls:
            self._connection = http.client.HTTPSConnection(
                *address, timeout=WITHIN_S, context=person.tls
            )

    def ask(self, method, path, **body):
        """The status and the body. The status is 0 if the connection was closed."""
        text = json.dumps(body).encode() if body else b""
        try:
            self._connection.request(method, path, text, self._authenticate(method, path, text))
            response = self._connection.getresponse()
            self.headers = response.headers
            return response.status, json.loads(response.read() or b"{}")
        except OSError, http.client.HTTPException:
            self._connection.close()  # The next request opens a new connection.
            return 0, {}

    def _result(self, status, body, id_field="order_id"):
        self.status, self.body = status, body
        if status in {0, 504}:
            return "unknown" if status else "closed"
        if status >= 400:
            return f"rejected: {body}"
        if id_field and isinstance(body, dict):
            self.order = body.get(id_field, self.order)
        return "ok"

    def enter(self, **terms):
        order = ORDER | terms | {"client_order_id": next(NAMES)}
        return self._result(*self.ask("POST", "/v1/orders", **order))

    def replace(self):
        change = {"order_qty": "20", "client_order_id": next(NAMES)}
        return self._result(*self.ask("PATCH", f"/v1/orders/{self.order}", **change))

    def cancel(self):
        return self._result(*self.ask("DELETE", f"/v1/orders/{self.order}"))

    def cancel_all(self, **scope):
        account = self._person.account
        return self._result(*self.ask("POST", "/v1/orders/cancel", account=account, **scope), "")

    def read(self):
        return self._result(*self.ask("GET", "/v1/instruments"), "")

    def enter_list(self):
        legs = [ORDER | {"side": "SELL", "price": "110"}]
        entry = ORDER | {"client_order_id": next(NAMES)}
        return self._result(*self.ask("POST", "/v1/links", entry=entry, legs=legs), "")

    def close(self):
        self._connection.close()


class Alpaca(Rest):
    def __init__(self, person):
        key = {
            "apca-api-key-id": person.api_key.key_id,
            "apca-api-secret-key": person.api_key.secret,
        }
        super().__init__(person, lambda *_: key)

    def enter(self):
        order = {"symbol": "ALDER", "side": "buy", "type": "limit", "time_in_force": "day"}
        return self._result(
            *self.ask("POST", "/alpaca/v2/orders", qty="10", limit_price="90", **order), "id"
        )

    def replace(self):
        return self._result(*self.ask("PATCH", f"/alpaca/v2/orders/{self.order}", qty="20"), "id")

    def cancel(self):
        return self._result(*self.ask("DELETE", f"/alpaca/v2/orders/{self.order}"), "id")

    def cancel_all(self, path="orders"):
        result = self._result(*self.ask("DELETE", f"/alpaca/v2/{path}"), "")
        has_failures = result == "ok" and any(row["status"] != 200 for row in self.body)
        return f"rejected: {self.body}" if has_failures else result

    def read(self):
        return self._result(*self.ask("GET", "/alpaca/v2/account"), "")

    def enter_list(self):
        order = {"symbol": "ALDER", "side": "buy", "type": "limit", "time_in_force": "day"}
        order |= {"order_class": "oto", "take_profit": {"limit_price": "110"}}
        return self._result(
            *self.ask("POST", "/alpaca/v2/orders", qty="10", limit_price="90", **order), ""
        )


class Binance(Rest):
    def __init__(self, person):
        super().__init__(person, lambda *_: {"x-mbx-apikey": person.api_key.key_id})

    def _signed(self, method, path="order", **fields):
        return self._result(*self._ask_signed(method, path, **fields), "orderId")

    def look(self):
        return self._ask_signed("GET", orderId=self.order)[1]

    def _ask_signed(self, method, path="order", **fields):
        query = urlencode({"symbol": "ALDER", "timestamp": time.time_ns() // 1_000_000} | fields)
        signature = hmac.new(self._person.api_key.secret.encode(), query.encode(), "sha256")
        path = f"/binance/api/v3/{path}?{query}&signature={signature.hexdigest()}"
        return self.ask(method, path)

    def enter(self, **more):
        return self._signed(
            "POST", side="BUY", type="LIMIT", timeInForce="GTC", quantity=10, price=90, **more
        )

    def replace(self):
        result = self._signed(
            "POST", "order/cancelReplace", side="BUY", type="LIMIT", timeInForce="GTC", quantity=20,
            price=89, cancelOrderId=self.order, cancelReplaceMode="STOP_ON_FAILURE",
        )  # fmt: skip
        if result == "ok":
            self.order = self.body["newOrderResponse"]["orderId"]
        return result

    def cancel(self):
        return self._signed("DELETE", orderId=self.order)

    def cancel_all(self):
        return self._signed("DELETE", "openOrders")

    def read(self):
        return self._signed("GET", "openOrders")

    def enter_list(self):
        return self._signed(
            "POST", "orderList/oto", workingType="LIMIT", workingSide="BUY", workingPrice=90,
            workingQuantity=10, workingTimeInForce="GTC", pendingType="LIMIT", pendingSide="SELL",
            pendingPrice=110, pendingQuantity=10, pendingTimeInForce="GTC",
        )  # fmt: skip


class Grpc:
    gateway = "r1"

    def __init__(self, person, authenticate):
        host, port = person.venue.addresses_of("grpc")[0]
        target, options = f"{host}:{port}", [("grpc.enable_http_proxy", 0)]
        if person.certificate:
            trusted = grpc.ssl_channel_credentials(person.certificate.read_bytes())
            self._channel = grpc.secure_channel(target, trusted, options)
        else:
            self._channel = grpc.insecure_channel(target, options)
        self._stub, self._authenticate, self.order = QuorateStub(self._channel), authenticate, ""
        self._account = person.account

    def _metadata(self, method, body):
        path = f"/{pb.DESCRIPTOR.services_by_name['Quorate'].full_name}/{method}"
        return tuple(self._authenticate("POST", path, body).items())

    def ask(self, method, _field, request):
        metadata = self._metadata(method, request.SerializeToString())
        try:
            getattr(self._stub, method)(request, timeout=WITHIN_S, metadata=metadata)
        except grpc.RpcError as error:
            return _result_of(error)
        return "ok"

    def enter(self, **terms):
        self.order = next(NAMES)
        entry = pb.OrderEntry(client_order_id=self.order, **ORDER, **terms)
        return self.ask("EnterOrder", "enter", entry)

    def replace(self):
        change = pb.OrderChange(order_qty="20", client_order_id=next(NAMES))
        order = pb.OrderWanted(client_order_id=self.order)
        result = self.ask(
            "ChangeOrder", "change", pb.ChangeOrderRequest(order=order, change=change)
        )
        if result == "ok":
            self.order = change.client_order_id
        return result

    def cancel(self):
        return self.ask("CancelOrder", "cancel", pb.OrderWanted(client_order_id=self.order))

    def cancel_all(self):
        return self.ask("CancelOrders", "cancel_all", pb.MassCancel(account=self._account))

    def look(self):
        wanted = pb.OrderWanted(client_order_id=self.order)
        metadata = self._metadata("GetOrder", wanted.SerializeToString())
        return self._stub.GetOrder(wanted, timeout=WITHIN_S, metadata=metadata)

    def close(self):
        self._channel.close()


class GrpcStream(Grpc):
    def __init__(self, person, authenticate):
        super().__init__(person, authenticate)
        self._requests = queue.SimpleQueue()
        self._requests.put(pb.TradeRequest(login=pb.TradeLogin()))
        requests, metadata = iter(self._requests.get, None), self._metadata("Trade", b"")
        self._call = self._stub.Trade(requests, timeout=WITHIN_S, metadata=metadata)
        assert next(self._call).HasField("logged_in")

    def ask(self, _method, field, request):
        self._requests.put(pb.TradeRequest(**{field: request}))
        try:
            message = next(self._call)
            # Before a user's first change, the gateway asks for the state of the open orders.
            while field == "change" and {one.event for one in message.events} == {"ORDER_STATUS"}:
                message = next(self._call)
        except grpc.RpcError as error:
            return _result_of(error)
        is_rejected = message.HasField("refused") or "REJECTED" in message.events[0].event
        return f"rejected: {message}" if is_rejected else "ok"

    def close(self):
        self._requests.put(None)
        self._call.cancel()
        super().close()


def _result_of(error):
    trailer = dict(iter(error.trailing_metadata() or ()))
    details = trailer.get("grpc-status-details-bin", b"")
    if error.code() == grpc.StatusCode.UNAVAILABLE and not details:
        return "closed"
    return "unknown" if b"OUTCOME_UNKNOWN" in details else f"rejected: {details}"


CLIENTS = {
    "ouch": lambda person: Ouch(person, person.user),
    "second-ouch": lambda person: Ouch(person, person.user, 1),
    "fix": lambda person: Fix(person, person.user),
    "rest": lambda person: Rest(person, person.bearer),
    "grpc": lambda person: Grpc(person, person.bearer),
    "trade": lambda person: GrpcStream(person, person.bearer),
    "binance": Binance,
    "alpaca": Alpaca,
}

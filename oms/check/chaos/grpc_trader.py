"""A client that trades by gRPC while the venue is broken, and follows its orders by `Watch`.

Called by `clients.py` if the extra `grpc` is installed. It decides and records like the HTTP
client: both use the API's requests and answers, and the same checker.
"""

import asyncio
import json
from collections.abc import Iterator
from typing import Final
from urllib.parse import parse_qsl

import grpc
import grpc.aio
import msgspec
from google.protobuf.json_format import MessageToDict, ParseDict
from google.protobuf.message import Message
from google.rpc.error_details_pb2 import ErrorInfo
from google.rpc.status_pb2 import Status

from oms.check.chaos import http_trader
from oms.check.chaos.http_requests import Answer, bearer
from oms.check.chaos.trader import Door, Gateways, Headers
from oms.check.http_recorder import HttpRecorder, RecordedHttpConnection
from oms.grpc import quorate_pb2 as pb
from oms.grpc.quorate_pb2_grpc import QuorateStub

CONNECT_S: Final = 1.0
_OK: Final = 200
_REFUSED: Final = 422
_UNDECIDED: Final = {"UNAVAILABLE": 503, "DEADLINE_EXCEEDED": 504, "INTERNAL": 500}  # HTTP's codes
_OPTIONS: Final = (
    ("grpc.initial_reconnect_backoff_ms", 100),
    ("grpc.min_reconnect_backoff_ms", 1_000),
    ("grpc.max_reconnect_backoff_ms", 1_000),
)
_TYPES: Final = {"order_event": "event", "market_event": "event"}


class _Channels:
    """A channel for each gateway; it reconnects by itself."""

    def __init__(self, certificate: bytes) -> None:
        self._certificate = certificate
        self._channels: dict[Door, grpc.aio.Channel] = {}

    async def ready(self, door: Door) -> QuorateStub:
        channel = self._channels.get(door)
        if channel is None:
            trusted = grpc.ssl_channel_credentials(self._certificate)
            channel = grpc.aio.secure_channel(f"{door[0]}:{door[1]}", trusted, _OPTIONS)
            self._channels[door] = channel
        async with asyncio.timeout(CONNECT_S):
            await channel.channel_ready()
        return QuorateStub(channel)

    async def close(self) -> None:
        for channel in self._channels.values():
            await channel.close()


class _Calls(http_trader.Line):
    """Calls to one gateway after another, one at a time."""

    def __init__(
        self, gateways: Gateways, turns: Iterator[Door], recorder: HttpRecorder,
        channels: _Channels,
    ) -> None:  # fmt: skip
        super().__init__(gateways, turns, recorder)
        self._channels = channels
        self._stub: QuorateStub | None = None
        self._record: RecordedHttpConnection

    async def connect(self) -> None:
        if self._stub is None:
            door = next(self._turns)
            self._stub = await self._channels.ready(door)
            self._record = self._recorder.connected(f"{door[0]}:{door[1]}")

    async def ask(self, method: str, target: str, body: bytes, headers: Headers) -> Answer:
        await self.connect()
        name, request = _call_of(method, target, body)
        self._record.asked(method, target, body)
        try:
            call = getattr(self._stub, name)
            said = await call(request, timeout=http_trader.ANSWER_S, metadata=tuple(headers))
        except grpc.aio.AioRpcError as error:
            problem = _problem_of(error)
            if not problem:
                self.leave(str(error.details()))
                raise ConnectionResetError(error.details()) from error
            status = _UNDECIDED.get(error.code().name, _REFUSED)
            answer = Answer(status, json.dumps(problem).encode())
        else:
            answer = Answer(_OK, json.dumps(_plain(said)).encode())
        self._record.answered(answer.status, answer.body)
        return answer

    def leave(self, why: str) -> None:
        if self._stub is not None:
            self._record.lost(why)
            self._stub = None


class GrpcTrader(http_trader.HttpTrader):
    """A client with one user and its password."""

    _channels: _Channels

    async def _trade(self, gateways: Gateways, recorder: HttpRecorder) -> None:
        self._channels = _Channels(gateways.certificate)
        try:
            await super()._trade(gateways, recorder)
        finally:
            await self._channels.close()

    def _open_line(self, gateways: Gateways, recorder: HttpRecorder) -> http_trader.Line:
        return _Calls(gateways, gateways.in_turn(self._draw), recorder, self._channels)

    async def _listen(self, door: Door, gateways: Gateways, recorder: HttpRecorder) -> None:
        del gateways
        stub = await self._channels.ready(door)
        record = recorder.connected(f"{door[0]}:{door[1]}")
        wanted = self._subscription()
        record.said(json.dumps(wanted).encode())
        asked = iter([ParseDict(wanted, pb.Subscribe())])
        stream = stub.Watch(asked, metadata=(bearer(self._token),))
        why = "the client left"
        try:
            while not why.startswith("refused"):
                async with asyncio.timeout(http_trader.SILENT_S):
                    message = await stream.read()
                if message is grpc.aio.EOF:
                    why = "it ended"
                    return
                heard = _as_by_http(message)
                record.heard(heard)
                self.served_by = f"{door[0]}:{door[1]}"
                why = self._hear(msgspec.json.decode(heard, type=http_trader.StreamMessage)) or why
        except grpc.aio.AioRpcError as error:
            why = str(error.details())
            if error.code() == grpc.StatusCode.UNAUTHENTICATED:
                self._token = ""
        finally:
            stream.cancel()
            record.lost(why)


def _call_of(method: str, target: str, body: bytes) -> tuple[str, Message]:
    said = json.loads(body or b"{}")
    path, _, query = target.partition("?")
    parameters = dict(parse_qsl(query))
    if target == http_trader.TOKENS:
        return "CreateToken", ParseDict(said, pb.TokenRequest())
    if path == http_trader.ORDERS:
        return "EnterOrder", ParseDict(said | parameters, pb.OrderEntry())
    if target == http_trader.LINKS:
        return "EnterLink", ParseDict(said, pb.LinkEntry())
    assert target.startswith(http_trader.NAMED), target
    order = pb.OrderWanted(**parameters)
    if method == "GET":
        return "GetOrder", order
    if method == "DELETE":
        return "CancelOrder", order
    change = ParseDict(said, pb.OrderChange())
    return "ChangeOrder", pb.ChangeOrderRequest(order=order, change=change)


def _problem_of(error: grpc.aio.AioRpcError) -> dict[str, object]:
    """The gateway's error as REST has it. It is empty if the gateway sent none."""
    for key, value in error.trailing_metadata() or ():
        if key == "grpc-status-details-bin":
            info = ErrorInfo()
            Status.FromString(value).details[0].Unpack(info)
            is_final = json.loads(info.metadata.get("is_final", "null"))
            return {"code": info.reason, "is_final": is_final}
    return {}


def _plain(message: Message) -> dict[str, object]:
    """A message as a dict, with None for empty fields, as by HTTP."""
    said: dict[str, object] = MessageToDict(message, preserving_proto_field_name=True)
    if isinstance(message, pb.Link):
        said |= {"entry": _plain(message.entry), "legs": [_plain(leg) for leg in message.legs]}
    return dict.fromkeys(message.DESCRIPTOR.fields_by_name) | said


def _as_by_http(message: pb.WatchMessage) -> bytes:
    kind = message.WhichOneof("message")
    part = getattr(message, kind)
    said = {key: value for key, value in _plain(part).items() if value is not None}
    if kind == "order_event":
        said["order"] = _plain(part.order)
    return json.dumps({"type": _TYPES.get(kind, kind)} | said).encode()

"""One WebSocket in Binance's dialect.

Binance serves its market streams (`market_streams.py`) and its WebSocket API (`session.py`) from
different hosts. On a test venue, the path selects one of them. On any other venue, every connection
offers both.
"""

from collections import deque
from typing import Final
from urllib.parse import unquote

import msgspec

from oms.gateways.api.calls import HttpRequest, fault
from oms.gateways.api.schema.problems import Refusal
from oms.gateways.api.schema.text import NS
from oms.gateways.api.stream_end import End
from oms.gateways.api.streams.stream import Stream
from oms.gateways.dialects.binance import market_streams, weights
from oms.gateways.dialects.binance.market_streams import INVALID_JSON, MarketStreams
from oms.gateways.dialects.binance.session import Session
from oms.gateways.dialects.connection import DialectConnection, JsonMessage, encode
from oms.gateways.dialects.endpoint import DialectEndpoint
from oms.gateways.dialects.table import ServiceRefusal
from oms.messages.words import NS_PER_MS

REQUESTS_PER_S_MAX: Final = 5  # Binance ends a connection to the market streams that sends more.
_FROM_CHANNEL: Final = b'{"type":'  # Other messages in the queue are already in Binance's form.
_decode_message = msgspec.json.Decoder(JsonMessage).decode


class _Request(msgspec.Struct):
    """What a client sends."""

    method: str | None = None
    id: int | str | None = None
    params: object = None


# A decimal parameter keeps its text, because the signature covers that text.
_decode_request = msgspec.json.Decoder(_Request, float_hook=str).decode


class BinanceConnection(DialectConnection):
    """Passes a client's requests and the venue's messages to the market streams or the session."""

    def __init__(
        self, endpoint: DialectEndpoint, stream: Stream, http_request: HttpRequest
    ) -> None:
        super().__init__(endpoint, stream, http_request)
        pairs = (one.partition("=") for one in http_request.query.decode("latin-1").split("&"))
        self._options = {name: unquote(value) for name, _, value in pairs}  # A + is not a space.
        path = http_request.path["rest"]
        self._is_api = "ws-api" in path
        self._offers_streams = endpoint.dialect.has_safeguards or not self._is_api
        self._offers_api = endpoint.dialect.has_safeguards or self._is_api
        self._requests_ns: deque[int] = deque(maxlen=REQUESTS_PER_S_MAX)
        is_combined = path.rstrip("/").endswith("/stream") or "streams" in self._options
        self._market = MarketStreams(self, is_combined=is_combined)
        returns_rate_limits = self._options.get("returnRateLimits", "").lower() != "false"
        self._session = Session(self, returns_rate_limits=returns_rate_limits)

    async def begin(self) -> None:
        if self._options.get("timeUnit", "MILLISECOND").upper() != "MILLISECOND":
            raise Refusal("NOT_OFFERED", "timeUnit must be MILLISECOND at this venue")
        if self._options.get("responseFormat", "json").lower() != "json":
            raise Refusal("NOT_OFFERED", "responseFormat must be json at this venue")
        if self._is_api:
            endpoint, peer = self.endpoint, self.http_request.peer
            now_ms = endpoint.shared.venue.requests.log_ns() // NS_PER_MS
            if refusal := endpoint.limits.weights.take(peer, weights.CONNECTION, now_ms).refusal:
                raise refusal
        names = self._options.get("streams", self.http_request.path["rest"])
        await self._market.subscribe(name for name in names.split("/") if "@" in name)

    def close(self) -> None:
        self._market.close()

    def _admit_request(self) -> bool:
        """Count a request, and end the stream if it has sent too many within a second."""
        now_ns, earlier = self.endpoint.shared.clock.monotonic_ns(), self._requests_ns
        if len(earlier) == REQUESTS_PER_S_MAX and now_ns - earlier[0] < NS:
            self.stream.end(End.TOO_FAST)
            return False
        earlier.append(now_ns)
        return True

    async def obey(self, text: bytes) -> None:
        if not self._offers_api and not self._admit_request():
            return
        try:
            request = _decode_request(text)
        except msgspec.ValidationError as error:
            self._refuse_request(None, market_streams.invalid_request(str(error)))
        except (msgspec.DecodeError, UnicodeDecodeError, RecursionError) as error:
            message = f"Invalid JSON: {error}"
            refusal = ServiceRefusal("MALFORMED", str(error), number=INVALID_JSON, text=message)
            self._refuse_request(None, refusal)
        else:
            try:
                await self._execute(request)
            except Exception as error:  # noqa: BLE001 - the edge of one request
                self._refuse(request.id, fault(self.endpoint.shared, "stream", error))

    async def _execute(self, request: _Request) -> None:
        method = request.method
        if method is None:
            refusal = market_streams.invalid_request("missing field `method`")
            self._refuse_request(request.id, refusal)
        elif method in market_streams.METHODS and self._offers_streams:
            try:
                result = await self._market.execute(method, request.params)
                self.stream.say(encode({"result": result, "id": request.id}))
            except Refusal as refusal:
                self._refuse(request.id, refusal)
        elif self._offers_streams and (method.isupper() or not self._offers_api):
            # Only the methods of the market streams are written in capitals.
            known = ", ".join(market_streams.METHODS)
            detail = f"unknown variant {method}, expected one of {known}"
            self._refuse_request(request.id, market_streams.invalid_request(detail))
        else:
            await self._session.answer(request.id, method, request.params)

    def _refuse_request(self, request_id: int | str | None, refusal: Refusal) -> None:
        """Refuse a request that cannot be read. The WebSocket API has the REST API's codes."""
        self._refuse(request_id, Refusal("MALFORMED", refusal.detail) if self._is_api else refusal)

    def _refuse(self, request_id: int | str | None, refusal: Refusal) -> None:
        status, error, _ = self.endpoint.dialect.refuse(refusal, "", {})
        assert isinstance(error, dict)
        response = {"id": request_id, "status": status, "error": error}
        if not self._is_api:  # The streams' document has these at the top, and SDKs read `error`.
            response |= {"code": error["code"], "msg": error["msg"]}
        self.stream.say(encode(response))

    def translate_now(self, texts: list[bytes]) -> list[bytes] | None:
        return None if _FROM_CHANNEL in b"".join(texts) else texts

    async def translate(self, text: bytes) -> list[bytes]:
        if not text.startswith(_FROM_CHANNEL):
            return [text]
        message = _decode_message(text)
        if message["type"] == "error":
            return self._session.end_lost_subscriptions()
        if message["type"] in {"event", "account"}:
            return await self._session.translate(message)
        return []

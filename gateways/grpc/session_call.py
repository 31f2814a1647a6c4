"""A `Trade` call as a stream of the API: it queues a session's events, and writes them in batches.

`trade.py` extends it for the current trading day, and `previous_day.py` for the one before.
"""

from itertools import groupby
from typing import Final

from oms.gateways.api.schema.problems import Refusal
from oms.gateways.api.stream_end import End
from oms.gateways.api.streams.client_stream import ClientStream
from oms.gateways.grpc.hooks import StreamOutlet
from oms.gateways.grpc.refusals import shortened
from oms.gateways.grpc.trade_messages import event_of
from oms.grpc import quorate_pb2 as pb
from oms.wire.protobuf_writer import repeated

NAME_SHOWN_MAX: Final = 128  # A refusal repeats this much of an invalid client order ID.


class _Refused(bytes):
    """A whole `TradeMessage` among the queued events."""

    __slots__ = ()


class SessionCall(ClientStream):
    """The outgoing side of a `Trade` call."""

    buffer_count = 2  # A client may send tens of thousands of orders before it reads.
    refusal: Refusal | None = None  # If it is set, the call ends with this error.

    def say_event(self, data: bytes, offset: int) -> None:
        self.say(event_of(data, offset, self._shared.venue.names, self.right_to))

    def say_refusal(self, name: str, refusal: Refusal) -> None:
        refused = pb.Refused(
            client_order_id=name[:NAME_SHOWN_MAX],
            code=refusal.code,
            detail=shortened(refusal.detail),
        )
        self.say(_Refused(pb.TradeMessage(refused=refused).SerializeToString()))

    def finish_with(self, refusal: Refusal) -> None:
        if self.is_open:
            self.refusal = refusal
            self.finish(End.LOGGED_OUT)

    async def write(self, outlet: StreamOutlet) -> None:
        async for batch in self.batches(has_heartbeats=False):
            for kind, texts in groupby(batch, type):
                if kind is _Refused:
                    for text in texts:
                        await outlet.write(bytes(text), is_response=True)
                else:
                    events = repeated(pb.TradeMessage.EVENTS_FIELD_NUMBER, list(texts))
                    await outlet.write(events, is_response=True)

"""gRPC: the requests and answers of the API, carried as serialized protobuf messages.

It sends those of carol's requests that end with `by=grpc`.
"""

import msgspec
from google.protobuf.message import Message

from oms.gateways.grpc import messages
from oms.grpc import quorate_pb2
from tests.readers.rest_reader import RestReader


class GrpcReader(RestReader):
    name = "gRPC"

    def carry_request(self, kind, fields):
        message = getattr(quorate_pb2, kind.__name__)
        received = messages.read(message, message(**fields).SerializeToString())
        return msgspec.convert(received, kind)

    def carry_answer(self, answer):
        sent = getattr(quorate_pb2, type(answer).__name__).FromString(messages.to_bytes(answer))
        return msgspec.convert(_fields(sent), type(answer))


def _fields(message):
    found = {}
    for field in message.DESCRIPTOR.fields:
        value = getattr(message, field.name)
        if isinstance(value, Message):
            value = _fields(value) if message.HasField(field.name) else None
        elif field.message_type is not None:
            value = [_fields(one) for one in value]
        elif field.enum_type is not None:
            value = field.enum_type.values_by_number[value].name if value else None
        elif field.has_presence and not message.HasField(field.name):
            value = None
        found[field.name] = value
    return found

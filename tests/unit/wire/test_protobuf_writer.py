"""The direct writer produces the messages that the protobuf library builds on the general path."""

from random import Random

import msgspec
import pytest
from msgspec import inspect

from oms.gateways.api.schema import contract as c
from oms.gateways.grpc.messages import to_message
from oms.grpc import quorate_pb2 as pb
from oms.wire.protobuf_writer import Writer, repeated
from tests.support.seeds import seed_of_this_run

LENGTHS = (0, 0, 1, 5, 5, 20, 127, 128, 1_020, 16_384)  # Around the limits of varints and buffers.


@pytest.fixture
def draw():
    seed = seed_of_this_run()
    print(f"seed {seed}")
    return Random(seed)


def value_of(draw, kind):
    match kind:
        case inspect.Metadata():
            return value_of(draw, kind.type)
        case inspect.StructType():
            return kind.cls(**{one.name: value_of(draw, one.type) for one in kind.fields})
        case inspect.UnionType():
            return value_of(draw, draw.choice(kind.types))
        case inspect.LiteralType():
            return draw.choice(kind.values)
        case inspect.StrType():
            return draw.choice("a7\0é€😀") * draw.choice(LENGTHS)
        case inspect.BoolType():
            return draw.random() < 0.5
    assert isinstance(kind, inspect.NoneType), f"the writer has not been tested with {kind}"
    return None


@pytest.mark.parametrize("kind", [c.Order, c.OrderEvent])
def test_every_field_is_written_as_by_the_library(draw, kind):
    message_type, info = getattr(pb, kind.__name__), inspect.type_info(kind)
    write = Writer(message_type.DESCRIPTOR).write
    for _ in range(300):
        struct = value_of(draw, info)
        written, expected = write(struct), to_message(struct)
        assert message_type.FromString(written) == expected
        assert len(written) == expected.ByteSize()


@pytest.mark.parametrize("count", [0, 1, 40])
def test_a_batch_of_events_without_some_fields(draw, count):
    omitted = ("fee", "created_at")
    events = [value_of(draw, inspect.type_info(c.OrderEvent)) for _ in range(count)]
    expected = pb.TradeMessage(events=map(to_message, events))
    for event in expected.events:
        for name in omitted:
            event.order.ClearField(name)
    written = list(map(Writer(pb.OrderEvent.DESCRIPTOR, omitted).write, events))
    found = pb.TradeMessage.FromString(repeated(pb.TradeMessage.EVENTS_FIELD_NUMBER, written))
    assert found == expected


@pytest.mark.parametrize(
    ("wrong", "error"),
    [({"side": "UP"}, KeyError), ({"note": "\ud800"}, UnicodeError), ({"note": 5}, TypeError)],
)
def test_a_value_that_the_field_cannot_have_is_an_error(draw, wrong, error):
    order = msgspec.structs.replace(value_of(draw, inspect.type_info(c.Order)), **wrong)
    with pytest.raises(error):
        Writer(pb.Order.DESCRIPTOR).write(order)


def test_a_repeated_field_is_rejected():
    with pytest.raises(TypeError, match=r"OrderEvents\.events"):
        Writer(pb.OrderEvents.DESCRIPTOR).write(c.OrderEvents([]))

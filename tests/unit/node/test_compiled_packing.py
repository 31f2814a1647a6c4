"""The compiled packer gives the same bytes as the general one in oms/messages/packing.py."""

from typing import Annotated, get_args, get_origin, get_type_hints

from hypothesis import given
from hypothesis import strategies as st

from oms.messages import commands as c
from oms.messages.packing import pack_batch
from oms.plane.node import pack_orders


def values_of(hint):
    """Every value that a field's declared constraints allow."""
    kind, meta = get_args(hint)
    if kind is bytes:
        return st.binary(max_size=meta.max_length)
    return st.integers(meta.ge, (1 << 64) - 1 if meta.le is None else meta.le)


def structs_of(kind, **chosen):
    hints = get_type_hints(kind, include_extras=True)
    fields = {
        name: values_of(hint) for name, hint in hints.items() if get_origin(hint) is Annotated
    }
    assert set(kind.__struct_fields__) == {*fields, *chosen}
    return st.builds(kind, **(fields | chosen))


REQUESTS = st.one_of([structs_of(kind) for kind in (c.NewOrder, c.ReplaceOrder, c.CancelOrder)])
NAMED = structs_of(
    c.Named, request=REQUESTS, meant=st.none() | structs_of(c.Meant), echo=st.just(b"")
)


@given(st.integers(0, (1 << 63) - 1), st.lists(REQUESTS | NAMED, max_size=5))
def test_orders_are_packed_as_the_general_packer_packs_them(timestamp_ns, commands):
    assert pack_orders(timestamp_ns, commands) == pack_batch(timestamp_ns, commands)


def test_a_batch_with_any_other_command_is_left_to_the_general_packer():
    cancel = c.CancelOrder(1, 1, 1, 1, 0, 1, 0)
    others = (
        c.Logout(1, 1),
        c.Named(1, 1, 1, 1, cancel, b"id", echo=b"text"),
        c.Named(1, 1, 1, 1, c.OrderStatusQuery(0, 0, 0, 0), b"id"),
    )
    for other in others:
        assert pack_orders(1, [cancel, other]) is None

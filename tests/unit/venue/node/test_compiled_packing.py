"""The compiled packer gives the same bytes as the general one in oms/messages/packing.py."""

from typing import Annotated, get_args, get_origin, get_type_hints

import pytest
from hypothesis import given
from hypothesis import strategies as st

from oms.messages import commands as c
from oms.messages.packing import pack_batch
from oms.venue.plane.node import pack_entry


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
NAMED = structs_of(c.Named, request=REQUESTS, meant=st.none() | structs_of(c.Meant))
ORDER = c.NewOrder(1, 1, 1, 1, 0, 1, 1, 1, 1, 2, 1, 100, 5, b"", b"", 89, 79, 78, 78)
OTHERS = st.sampled_from([
    c.Logout(1, 1),
    c.Named(1, 1, 1, 1, c.OrderStatusQuery(0, 0, 0, 0), b"id", meant=c.Meant(b"order")),
    c.NewLink(1, 1, 1, 1, 0, (ORDER, ORDER), (c.LinkName(b"a", b"x" * 65), c.LinkName(b"b"))),
])  # fmt: skip


@given(st.integers(0, (1 << 63) - 1), st.lists(REQUESTS | NAMED | OTHERS, max_size=5))
def test_commands_are_packed_as_the_general_packer_packs_them(timestamp_ns, commands):
    assert pack_entry(timestamp_ns, commands) == pack_batch(timestamp_ns, commands)


@pytest.mark.parametrize("size", [0, 1, 63, 64, 65, 128])
def test_an_echo_text_of_any_size_is_packed_as_by_the_general_packer(size):
    commands = [c.Named(1, 1, 1, 1, ORDER, b"id", echo=bytes(range(1, size + 1))), ORDER]
    assert pack_entry(1, commands) == pack_batch(1, commands)


def test_another_command_does_not_move_the_orders_of_its_batch_to_python(monkeypatch):
    packed = []

    def spy(timestamp_ns, commands):
        packed.extend(commands)
        return pack_batch(timestamp_ns, commands)

    monkeypatch.setattr("oms.venue.plane.node.pack_batch", spy)
    pack_entry(1, [ORDER, c.Logout(1, 1), c.Named(1, 1, 1, 1, ORDER, b"id", echo=b"text")])
    assert packed == [c.Logout(1, 1)]

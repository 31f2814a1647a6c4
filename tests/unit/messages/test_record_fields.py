"""Commands in readable form: every kind, every field, and never a password's hash."""

from typing import get_args

import msgspec
import pytest

from oms.bounds import TRAIL_RATIO_BASE
from oms.messages import admin_commands as ac
from oms.messages import commands as c
from oms.messages.enums import CommandKind
from oms.messages.packing import pack_batch
from oms.messages.record_fields import batch_commands, batch_summary, command_fields

NOW_NS = 1_790_000_000_000_000_000
UNIONS = (c.OrderCommand, c.SessionCommand, ac.AdminCommand)
GROUPS = (c.Named, c.NewLink)  # These are several records.
KINDS = [kind for union in UNIONS for kind in get_args(union) if kind not in GROUPS] + [c.Genesis]
BYTES = {
    "cl_ord_id",
    "firm",
    "symbol",
    "code",
    "name",
    "salt",
    "key_hash",
    "ref_msg_type",
    "text",
    "verifier",
    "isin",
}


def example(kind: type[c.Command]) -> c.Command:
    """A command whose fields all differ from zero and from each other."""
    values: dict[str, int | bytes | list[list[int]]] = {}
    for number, name in enumerate(kind.__struct_fields__, start=3):
        values[name] = b"B%d" % number if name in BYTES else number
        if name == "rows":
            values[name] = [[0, number], [number, 2 * number]]
    tagged = [kind.__struct_config__.tag, *values.values()]
    return msgspec.convert(tagged, kind)


@pytest.mark.parametrize("kind", KINDS, ids=lambda kind: kind.__name__)
def test_every_field_of_every_command_is_shown(kind: type[c.Command]) -> None:
    """Names and values are those that were sent."""
    command = example(kind)
    (shown,) = batch_commands(pack_batch(NOW_NS, [command]))
    assert shown.kind.replace("_", "") == kind.__name__.upper()
    hidden = {"salt", "key_hash", "verifier"}
    for name in kind.__struct_fields__:
        value = getattr(command, name)
        text = shown.fields[name]
        if name in hidden:
            assert text == "(hidden)"
        elif isinstance(value, bytes):
            assert text == value.decode()
        elif isinstance(value, tuple):
            assert text == ", ".join(f"{row.price}:{row.tick}" for row in value)
        elif isinstance(text, int):
            assert text == value, name
    assert shown.fields.keys() == set(kind.__struct_fields__)


def test_a_named_command_is_shown_record_by_record() -> None:
    """The record of the order meant, its own id, and the request."""
    named = c.Named(
        2,
        1,
        9,
        5,
        c.CancelOrder(0, 0, 0, 0, 0, 0, 7),
        b"x-2",
        1,
        7,
        3,
        8,
        c.Meant(b"x-1", 2, side=2),
    )
    meant, own, request = batch_commands(pack_batch(NOW_NS, [named]))
    assert meant.fields == {"role": "MEANT", "options": 2, "client_order_id": "x-1"}
    assert own.fields == {
        "role": "OWN", "options": 1, "client_order_id": "x-2", "msg_seq": 7, "asker_session_id": 3,
        "enter_before_ns": 8,
    }  # fmt: skip
    assert (meant.kind, own.kind, request.kind) == ("ORDER_NAME",) * 2 + ("NAMED_CANCEL_ORDER",)
    assert request.fields == {
        "side": "SELL", "session_id": 2, "conn_epoch": 1, "client_seq": 9, "not_after_ns": 5,
        "order_qty": 7,
    }  # fmt: skip


def test_a_link_is_shown_order_by_order() -> None:
    link = c.NewLink(2, 1, 9, 5, 32, (example(c.NewOrder), example(c.NewOrder)))
    (alone,) = batch_commands(pack_batch(NOW_NS, [example(c.NewOrder)]))
    first, last = batch_commands(pack_batch(NOW_NS, [link]))
    assert (first.kind, last.kind) == ("LINK_MEMBER", "NEW_LINK")
    assert first.fields == last.fields
    assert last.fields.keys() == alone.fields.keys()
    assert (last.fields["client_seq"], last.fields["price"]) == (9, alone.fields["price"])


def test_a_batch_is_summed_up_by_kinds() -> None:
    """One line for each entry, with any number of orders."""
    batch = pack_batch(NOW_NS, [example(c.NewOrder), example(c.Login), example(c.NewOrder)])
    found = batch_summary(batch)
    assert (found.timestamp_ns, found.command_count) == (NOW_NS, 3)
    assert found.kinds == {"NEW_ORDER": 2, "LOGIN": 1}
    assert batch_summary(pack_batch(NOW_NS, [])).kinds == {}


def test_an_unknown_kind_is_shown_as_bytes() -> None:
    """A newer version's log can still be read."""
    record = b"\xee" + bytes(range(127))
    assert command_fields(record).kind == "KIND_238"
    assert command_fields(record).fields == {"bytes": record.hex()}
    assert 238 not in list(CommandKind)


@pytest.mark.parametrize("cut", [0, 1, 31, 32, 33, 159, 161])
def test_what_is_no_batch_is_refused(cut: int) -> None:
    """Its length does not fit."""
    batch = pack_batch(NOW_NS, [example(c.Login)]) + b"\0"
    with pytest.raises(ValueError, match="bytes"):
        batch_summary(batch[:cut])
    with pytest.raises(ValueError, match="not a Quorate log entry"):
        batch_summary(b"\x52" + batch[1:160])


def test_a_ratio_is_shown_as_a_percentage() -> None:
    order = msgspec.structs.replace(example(c.NewOrder), trail=TRAIL_RATIO_BASE + 15_000)
    (text,) = batch_commands(pack_batch(NOW_NS, [order]))
    assert (text.fields.get("trail"), text.fields["trail_percent"]) == (None, "1.5")

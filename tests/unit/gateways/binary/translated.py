"""One message of a client as the command that a gateway makes of it.

Called by the tests of the translator. Promises: what it returns can be pushed and packed.
"""

import msgspec

from oms.gateways.binary.translate import Translator
from oms.messages.commands import Command, NewOrder, OrderCommand
from oms.messages.packing import pack_batch
from oms.messages.reasons import RejectReason
from oms.wire import ouch
from oms.wire import ouch_messages as m
from oms.wire.appendage import Option, build_appendage

NOT_OFFERED = RejectReason.NOT_OFFERED
BAD_TYPE = RejectReason.BAD_ORDER_TYPE
NONE = RejectReason.NONE


def translate(message: m.Inbound) -> OrderCommand:
    """The command for one message of a session with default account 1."""
    translator = Translator(
        session_id=2,
        conn_epoch=3,
        default_account_id=1,
        accounts={b"A1": 1, b"A2": 2},
        instruments={b"OAK": 1, b"ELM": 2},
    )
    command = translator.translate(b"U" + ouch.encode(message), 1, 4, 5)
    as_pushed = msgspec.msgpack.decode(msgspec.msgpack.encode(command), type=Command)
    assert as_pushed == command  # the leader's decoder takes it
    assert pack_batch(1, [command])
    return command


def order(**changes: int | bytes) -> NewOrder:
    """The command for a limit order with these fields changed."""
    fields: dict[str, int | bytes] = {
        "user_ref_num": 7,
        "side": ord("B"),
        "qty": 100,
        "symbol": b"OAK",
        "price": 990_000,
    }
    command = translate(m.EnterOrder(**(fields | changes)))  # type: ignore[arg-type]
    assert isinstance(command, NewOrder)
    return command


def with_tag(tag: int, value: int | bytes, **changes: int | bytes) -> NewOrder:
    """The command for an order with one optional field."""
    return order(appendage=build_appendage([Option(tag, value)]), **changes)

"""Turns the commands of an engine workload into the requests that FIX and REST gateways send.

bench_ids.py and compare_builds.py use it. The FIX gateway's own translator makes each command from
the fields of a client's message, so it has the policies and texts that a venue really sees.
"""

import random
import uuid
from collections.abc import Iterator
from typing import Final, NamedTuple

from msgspec.structs import replace

from oms.gateways.fix.translate import Translator
from oms.messages import commands as c
from oms.messages.enums import CommandKind, NameOption, Side, TimeInForce
from oms.messages.packing import pack_batch
from oms.messages.records import BATCH_HEADER, ORDER
from oms.messages.views import Directory
from oms.venue.link.directory import DirectoryIndex
from perf.bench_engine import NEVER

DAY: Final = b"0"  # These are values of TimeInForce (59).
GOOD_TILL_CANCEL: Final = b"1"
_IMMEDIATE_OR_CANCEL: Final = b"3"
_UNKNOWN_ORDER: Final = {b"11": b"UNKNOWN", b"54": b"1", b"55": b"S0"}

Fields = dict[bytes, bytes]


class Request(NamedTuple):
    """A FIX message of a session."""

    session_id: int
    msg_type: bytes
    fields: Fields


def fix_commands(records: bytes, directory: Directory, time_in_force: bytes) -> list[c.Named]:
    """Return the FIX gateway's command for each order record. The trades stay the same."""
    names = DirectoryIndex(directory)
    translators = {
        number: Translator(session_id=number, conn_epoch=1, default_account_id=number, names=names)
        for number in range(1, len(directory.accounts))
    }
    return [
        translators[session_id].request(msg_type, fields, NEVER)
        for session_id, msg_type, fields in _requests(records, time_in_force)
    ]


def for_other_sessions(commands: list[c.Named], gateway_session: int) -> list[c.Named]:
    """Return the commands as REST and gRPC send them, from the gateway's session and with a
    deadline.
    """
    return [
        replace(
            command,
            session_id=gateway_session,
            client_seq=number,
            msg_seq=0,
            options=int(NameOption.ANSWERS_REPEAT),
            asker_session_id=command.session_id,
            enter_before_ns=NEVER,
        )
        for number, command in enumerate(commands, 1)
    ]


def records_of(commands: list[c.Named]) -> bytes:
    return b"".join(pack_batch(0, [command])[BATCH_HEADER.size :] for command in commands)


def _requests(records: bytes, time_in_force: bytes) -> Iterator[Request]:
    """Every request has a UUID as its ClOrdID. A reduction is a replace at the same price."""
    draw = random.Random(1)
    orders: dict[tuple[int, int], Fields] = {}  # The keys are session_id and user_ref_num.
    for count, record in enumerate(ORDER.iter_unpack(records), 1):
        kind, side, _, lifetime, _, _, _, session_id = record[:8]
        instrument_id, price, quantity, number, orig_number = record[12:17]
        fields = {
            b"11": str(uuid.UUID(int=draw.getrandbits(128), version=4)).encode(),
            b"34": b"%d" % count,
            b"1": b"A%d" % session_id,
        }
        terms = {
            b"38": b"%d" % quantity,
            b"40": b"2",
            b"44": b"%d.%04d" % divmod(price, 10_000),
            b"59": _IMMEDIATE_OR_CANCEL if lifetime == TimeInForce.IOC else time_in_force,
        }
        if kind == CommandKind.NEW_ORDER:
            msg_type = b"D"
            fields[b"54"] = b"1" if side == Side.BUY else b"2"
            fields[b"55"] = b"S%d" % (instrument_id - 1)
        else:
            order = orders.pop((session_id, orig_number or number), _UNKNOWN_ORDER)
            msg_type = b"G" if quantity else b"F"
            fields |= {b"41": order[b"11"], b"54": order[b"54"], b"55": order[b"55"]}
            if kind == CommandKind.CANCEL_ORDER and quantity:
                terms[b"44"] = order[b"44"]
        if quantity:
            fields |= terms
            orders[session_id, number] = fields
        yield Request(session_id, msg_type, fields)

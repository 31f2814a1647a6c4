"""Which time stands where: engines throw away what seems to have been sent two minutes ago."""

import pytest

from oms.bounds import EVENT_BYTES
from oms.gateways.fix.outbound import Outbound
from oms.messages.enums import EventKind
from oms.messages.event_records import place_of
from oms.wire.fix import parse
from oms.wire.fix_values import write_time
from tests.support.link_venue import NOW_NS
from tests.unit.gateways.fix.test_fix_dictionaries import named
from tests.unit.gateways.fix.test_fix_plain import LATER_NS, outbound


def sent(data: bytes, now_ns: int, *, is_again: bool = False) -> dict[bytes, bytes]:
    """The message of an event, live or again."""
    made: Outbound = outbound(b"FIX.4.4")
    offset = len(data) - EVENT_BYTES
    [message] = (
        [made._repeat(data, offset, now_ns)] if is_again else made.deliver(data, offset, 2, now_ns)
    )
    return dict(parse(message or b"") or [])


@pytest.mark.parametrize("kind", [EventKind.ORDER_ACCEPTED, EventKind.CANCEL_REJECTED])
def test_sending_time_is_the_time_of_sending(kind: int) -> None:
    """The log's stands in 60, and in 122 of what is sent again; nothing is sent before it is."""
    data = bytearray(named(kind, reason=7 if kind == EventKind.CANCEL_REJECTED else 0))
    data[len(data) - EVENT_BYTES + place_of("out_seq")] = 2
    logged, later = write_time(NOW_NS), write_time(LATER_NS)
    message = sent(bytes(data), LATER_NS)
    assert (message[b"52"], message[b"60"]) == (later, logged)
    assert sent(bytes(data), NOW_NS - 10**9)[b"52"] == logged  # this gateway's clock is behind
    message = sent(bytes(data), LATER_NS, is_again=True)
    assert (message[b"52"], message[b"122"], message[b"60"]) == (later, logged, logged)

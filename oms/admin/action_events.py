"""Reads the events of a split, dividend or delisting from the leader, in one pass."""

from typing import Final, NamedTuple

from oms.admin.session import AdminRejected, AdminSession
from oms.bounds import EVENT_BYTES
from oms.messages import link
from oms.messages.corporate_actions import Payment, payment_at
from oms.messages.enums import EventKind
from oms.messages.event_records import Event, unpack_event

_ORDER_CHANGES: Final = frozenset({EventKind.ORDER_RESTATED, EventKind.ORDER_CANCELED})


class ActionEvents(NamedTuple):
    """What has happened in one instrument."""

    order_changes: list[Event]
    payments: list[Payment]


def read_events(session: AdminSession, instrument_id: int, seqs: range) -> ActionEvents:
    """Raises: AdminRejected, AdminUnavailable."""
    found, seq = ActionEvents([], []), seqs.start
    while seq < seqs.stop:
        data = session.read(link.ReplayEvents(seq), link.Records).data
        if not data:
            raise AdminRejected(
                what="cannot read the events of the corporate action",
                why=f"the leader does not have event {seq}",
                do="use `oms report statement`",
                read="docs/reports.md",
            )
        for offset in range(0, len(data), EVENT_BYTES):
            if data[offset] in _ORDER_CHANGES:
                event = unpack_event(data, offset)
                if event.event_seq in seqs and event.instrument_id == instrument_id:
                    found.order_changes.append(event)
            elif data[offset] == EventKind.PAYMENT:
                payment = payment_at(data, offset)
                if payment.instrument_id == instrument_id:
                    found.payments.append(payment)
        seq = unpack_event(data, len(data) - EVENT_BYTES).event_seq + 1
    return found

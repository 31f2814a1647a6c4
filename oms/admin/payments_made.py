"""Reads from the venue's events what a dividend or delisting has paid."""

from collections.abc import Iterator

from oms.admin.payouts import sum_of_payments
from oms.admin.session import AdminRejected, AdminSession, AdminUnavailable
from oms.bounds import EVENT_BYTES
from oms.messages import admin_commands as ac
from oms.messages import link
from oms.messages.corporate_actions import Payment, payment_at
from oms.messages.directory_parts import RowSelection, instrument_in
from oms.messages.enums import EventKind
from oms.messages.event_records import unpack_event


def payout_note(session: AdminSession, command: ac.PayDividend | ac.Delist, seqs: range) -> str:
    """Describe the payments of an applied command, whose events are among these numbers."""
    try:
        directory = session.directory(RowSelection(instrument_ids=(command.instrument_id,)))
        own = [
            (one.position, one.payment)
            for one in _payments(session, seqs)
            if (one.instrument_id, one.payment_key) == (command.instrument_id, command.key)
        ]
    except (AdminRejected, AdminUnavailable) as error:  # An error would hide that it was applied.
        return f"the payments were made, but their total could not be read: {error.why}"
    instrument = instrument_in(directory, command.instrument_id)
    assert instrument is not None, "the venue has applied the command"
    return sum_of_payments(own).text(directory.currencies[instrument.currency_id - 1])


def _payments(session: AdminSession, seqs: range) -> Iterator[Payment]:
    seq = seqs.start
    while seq < seqs.stop:
        data = session.read(link.ReplayEvents(seq), link.Records).data
        if not data:
            raise AdminRejected(
                what="cannot read the payments",
                why=f"the leader does not have event {seq}",
                do="use `oms report statement`",
                read="docs/reports.md",
            )
        for offset in range(0, len(data), EVENT_BYTES):
            if data[offset] == EventKind.PAYMENT:
                yield payment_at(data, offset)
        seq = unpack_event(data, len(data) - EVENT_BYTES).event_seq + 1

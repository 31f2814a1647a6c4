"""Describes what a dividend or delisting has paid."""

from collections.abc import Iterable

from oms.admin.payouts import sum_of_payments
from oms.admin.session import AdminSession
from oms.messages import admin_commands as ac
from oms.messages.corporate_actions import Payment
from oms.messages.directory_parts import RowSelection, instrument_in


def payout_note(
    session: AdminSession, command: ac.PayDividend | ac.Delist, payments: Iterable[Payment]
) -> str:
    """Describe an applied command's payments. Raises: AdminRejected, AdminUnavailable."""
    directory = session.directory(RowSelection(instrument_ids=(command.instrument_id,)))
    own = [(one.position, one.payment) for one in payments if one.payment_key == command.key]
    instrument = instrument_in(directory, command.instrument_id)
    assert instrument is not None, "the venue has applied the command"
    return sum_of_payments(own).text(directory.currencies[instrument.currency_id - 1])

"""Finds accounts whose buying power is negative, as after a dividend, delisting or bust. Pure.

The shell and the REST API read from the nodes in different ways. An inquiry is therefore a
generator that yields each read, receives its response, and returns the notes for the result.
"""

from collections.abc import Generator, Iterable
from typing import Final, NamedTuple

import msgspec

from oms.admin.names import BLANKS, money_text
from oms.admin.operation import Read
from oms.bounds import EVENT_BYTES
from oms.messages import link, views
from oms.messages.corporate_actions import Payment, payment_at
from oms.messages.directory_parts import RowSelection
from oms.messages.enums import EventKind
from oms.messages.event_records import unpack_event

Inquiry = Generator[Read | link.ReplayEvents, msgspec.Struct, list[str]]

NOT_CHECKED: Final = "the buying power of the accounts could not be read; use `oms admin show risk`"


class Deficit(NamedTuple):
    """An account's negative buying power in one currency, in units of 0.0001."""

    account_id: int
    currency_id: int
    buying_power: int


def deficits(accounts: Iterable[views.AccountView]) -> list[Deficit]:
    return [
        Deficit(account.account_id, one.currency_id, one.buying_power)
        for account in accounts
        for one in account.balances
        if one.buying_power < 0
    ]


def after_payments(payments: Iterable[Payment]) -> Inquiry:
    return _of_accounts({one.account_id for one in payments if one.payment < 0})


def after_command(*, first_seq: int, applied_seq: int) -> Inquiry:
    """Check the accounts in the events up to the first ADMIN_APPLIED from `applied_seq` on."""
    payments: list[Payment] = []
    parties: set[int] = set()
    while True:
        records = yield link.ReplayEvents(first_seq)
        assert isinstance(records, link.Records)
        if not (data := records.data):
            return [NOT_CHECKED]
        for offset in range(0, len(data), EVENT_BYTES):
            kind = data[offset]
            if kind == EventKind.PAYMENT:
                payments.append(payment_at(data, offset))
            elif kind == EventKind.TRADE_BUSTED:
                parties.add(unpack_event(data, offset).account_id)
            elif (
                kind == EventKind.ADMIN_APPLIED
                and unpack_event(data, offset).event_seq >= applied_seq
            ):
                return (yield from _after_bust(parties) if parties else after_payments(payments))
        first_seq = unpack_event(data, len(data) - EVENT_BYTES).event_seq + 1


def _after_bust(parties: set[int]) -> Inquiry:
    """A bust also takes the fees back from the account that has received them."""
    directory = yield Read(link.GetDirectory(wanted=RowSelection()), views.Directory)
    assert isinstance(directory, views.Directory)
    receivers = {one.fee_account_id for one in directory.fees if one.fee_account_id}
    return (yield from _of_accounts(parties | receivers))


def _of_accounts(account_ids: set[int]) -> Inquiry:
    found: list[Deficit] = []
    for account_id in sorted(account_ids):
        account = yield Read(link.GetAccount(account_id, instrument_ids=()), views.AccountView)
        assert isinstance(account, views.AccountView)
        found += deficits([account])
    if not found:
        return []
    wanted = RowSelection(account_ids=tuple(one.account_id for one in found))
    directory = yield Read(link.GetDirectory(wanted=wanted), views.Directory)
    assert isinstance(directory, views.Directory)
    firms = {one.account_id: one.firm.strip(BLANKS) for one in directory.accounts}
    return [
        f"account {firms[one.account_id]} is overdrawn: its buying power is"
        f" {money_text(one.buying_power, directory.currencies[one.currency_id - 1])}"
        for one in found
    ]

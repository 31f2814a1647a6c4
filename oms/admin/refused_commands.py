"""Explains in words why the venue refused an administrator's command. Pure."""

import functools
import shlex
from collections.abc import Iterator
from typing import Final

import msgspec

from oms.admin.new_names import ALL
from oms.admin.trading_day import next_trading_day
from oms.bounds import (
    BUST_REPLAY_MAX,
    BUST_TRADES_MAX,
    FEE_SCHEDULES_MAX,
    MATCHES_MAX,
    TICK_TABLES_MAX,
)
from oms.messages import admin_commands as ac
from oms.messages import views
from oms.messages.capacities import key_of
from oms.messages.corporate_actions import price_unit
from oms.messages.decimals import price_text, quantity_text, to_text
from oms.messages.enums import Table
from oms.messages.full_tables import CONTENTS, raising_command
from oms.messages.limits import table
from oms.messages.limits.row import I64_MAX
from oms.messages.reasons import RejectReason
from oms.messages.rule_versions import RULES_GROWTH

# The table to which a command can add an entry.
TABLES: Final[dict[type, Table]] = {
    ac.AddInstrument: Table.INSTRUMENTS,
    ac.AddParticipant: Table.PARTICIPANTS,
    ac.AddAccount: Table.ACCOUNTS,
    ac.AddUser: Table.USERS,
    ac.OpenSession: Table.SESSIONS,
    ac.AddCurrency: Table.CURRENCIES,
    ac.DepositShares: Table.POSITIONS,
    ac.Transfer: Table.POSITIONS,
}
CAPACITY_PAGE: Final = "docs/configuration.md, Raising a capacity"
_GENERAL: Final = {
    RejectReason.NOT_ADMIN: "the user's role does not allow this command",
    RejectReason.NOT_TIGHTER: "a risk officer can only tighten a control, and cannot loosen it",
    RejectReason.UNKNOWN_ID: "the command refers to an ID or name that does not exist",
    RejectReason.DUPLICATE_ID: "another command took the same ID or name at the same time;"
    " repeat the command",
    RejectReason.BAD_VALUE: "a value is out of range, or a name is already in use",
    RejectReason.WRONG_DAY: (
        "a day can only be started when none is open and with a later date, and only an open day"
        " can be ended"
    ),
    RejectReason.AMOUNT_UNAVAILABLE: "the amount exceeds the account's balance after holds"
    " and collateral",
    RejectReason.CAPACITY: (
        "an operation on all instruments or on many orders is in progress; repeat the command"
    ),
    RejectReason.WRONG_KEY: "the --key was already used for a different deposit, transfer,"
    " split, dividend or delisting; use a new key",
    RejectReason.DELISTED: "the instrument was delisted, so it stays closed and has no shares",
    RejectReason.ALREADY_BUSTED: "the trade is already busted",
    RejectReason.NOT_IN_PHASE: (
        "halt the instrument first with `oms admin phase SYMBOL HALTED`; if it has auction orders,"
        " cancel them too; a kill switch is not a halt"
    ),
    RejectReason.NO_REFERENCE_PRICE: (
        "a last price is required to pay for fractional shares; set one with `oms admin"
        " instrument set SYMBOL --reference-price PRICE`"
    ),
}
_TAKEN: Final = "must not be blank, already in use, `.` or `..`"
_LIMIT: Final = "must not be negative"
_COLLAR: Final = "must be in range, and in either basis points or ticks"
_FIELDS: Final = {  # more about a wrong value than the field's name
    "symbol": _TAKEN,
    "firm": _TAKEN,
    "name": _TAKEN,
    "code": "must be three capital letters that are not already in use",
    "isin": "must be a valid ISIN, with the right check digit",
    "lot_size": "must be above 0",
    "tick_size": (
        "must be above 0 and at most the maximum price, and cannot be changed by this command"
        " while orders are open"
    ),
    "price_collar_bps": _COLLAR,
    "market_collar_bps": f"is required and {_COLLAR}",
    "new_shares": "must be 1 to 10,000, and must not make the number of shares overflow",
    "old_shares": (
        "must be 1 to 10,000, must differ from the new shares, and must not raise a price above"
        " the maximum"
    ),
    "last_price": (
        "must be in range, and cannot be set while an auction is being settled or, before rule"
        " version 9, while the instrument has open orders"
    ),
    "quantity_scale": (
        "the decimal places of quantity and price must add up to 4, and must be sufficient for"
        " the existing positions and prices"
    ),
    "instrument_id": "the instrument must be halted, and must have no open orders and no"
    " tick table",
    **{row.name: _LIMIT for row in table.OF_SET_RISK if row.highest == I64_MAX},
    "short_collateral": (
        "cannot change while an affected account has open orders; cancel those orders first"
    ),
    "cancel_reserve": "must be below the order rate",
    "fields": "a user only has the limits order-rate and max-open-orders",
    "defaults": (
        "--follow cannot be used for a limit that is also being set, or for the defaults themselves"
    ),
    "client_order_ids_max": "must not be below the current capacity or above 16,000,000",
    "rate": "must be in range, and must be 1 for the first currency",
    "call_ns": "the duration must be in range, and is only allowed for an auction phase",
    "amount": "must not be 0, and must not exceed what an account or the venue can hold",
    "match_id": (
        f"more than {BUST_TRADES_MAX:,} trades of its instrument, or {BUST_REPLAY_MAX:,} deposits,"
        " withdrawals and transfers of shares, have followed the trade, so costs and profits cannot"
        " be corrected; return its cash and shares with `oms admin transfer`"
    ),
    "cost": "must be in range, and is not allowed for a withdrawal",
    "to_account_id": "must differ from the source account, and is only allowed for a transfer",
}
_OPERATION_FIELDS: Final = {
    "call_ns": "seconds", "client_order_ids_max": "client_order_ids", "defaults": "follow",
    "dynamic_bps": "dynamic", "firm": "account", "last_price": "price", "maker_rate": "maker",
    "new_shares": "ratio", "old_shares": "ratio", "quantity_scale": "decimals",
    "schedule_id": "schedule", "static_bps": "static", "taker_rate": "taker",
    "to_account_id": "target", **{row.name: row.key for row in table.LIMITS},
}  # fmt: skip

_BLANKS: Final = "\0 "
_U64_MAX: Final = (1 << 64) - 1
Complaints = Iterator[str]


def explain(
    command: ac.AdminCommand,
    reason: RejectReason,
    directory: views.Directory | None,
    account: views.AccountView | None = None,
    field: str = "",
) -> str:
    """The code, and what it means for this command; without a directory only in general. `account`:
    the one from which the command takes something. `field`: the wrong one.
    """
    said: list[str] = []
    if isinstance(command, ac.SetRules) and directory is not None:
        now = directory.rule_version
        said = [
            (
                f"the venue has rule version {now}, which can only be raised to {now + 1}, and"
                " only if its release supports that version"
            )
        ]
    elif reason is RejectReason.KEYS_FULL:
        said = [keys_full_text(directory)]
    elif reason is RejectReason.CAPACITY and (full := _full_table(command, directory)):
        said = [full]
    elif isinstance(command, ac.PayDividend | ac.Delist) and (
        complaint := _corporate_complaint(command, reason, directory, field)
    ):
        said = [complaint]
    elif field:
        said = [f"{field_of(field)}: {_FIELDS.get(field, 'out of range')}"]
    elif directory is not None and account is not None:
        said = [_free(command, directory, account)]
    elif directory is not None:
        said = list(_other_complaints(command, reason, directory))
    text = "; ".join(said) or _GENERAL.get(reason, "no further detail")
    return f"{reason.name}: {_with_symbol(text, command, directory)}"


def _with_symbol(text: str, command: ac.AdminCommand, directory: views.Directory | None) -> str:
    """Put the instrument's symbol into a suggested command, if it can be typed as it is."""
    number = getattr(command, "instrument_id", 0)
    for one in directory.instruments if directory else ():
        symbol = one.symbol.strip(_BLANKS)
        if one.instrument_id == number and symbol != ALL and shlex.quote(symbol) == symbol:
            return text.replace(" SYMBOL ", f" {symbol} ")
    return text


def full_table_of(command: ac.AdminCommand, reason: RejectReason) -> Table | None:
    """Return the table that is certain to be full, if there is one."""
    if reason is RejectReason.KEYS_FULL:
        return Table.PAYMENT_KEYS
    return TABLES.get(type(command)) if reason is RejectReason.CAPACITY else None


def raising_hint(table: Table) -> str:
    return f"raise the capacity with {raising_command(table)}"


def capacity_text(table: Table, directory: views.Directory | None) -> str:
    """Name the configuration key of a table with its value, and the command that raises it."""
    size = None if directory is None else directory.capacities.get(key_of(table))
    value = "" if size is None else f" = {size}"
    text = f"the venue's owner can raise {key_of(table)}{value} with {raising_command(table)}"
    is_too_old = directory is not None and directory.rule_version < RULES_GROWTH
    return f"{text}, which requires rule version {RULES_GROWTH}" if is_too_old else text


def keys_full_text(directory: views.Directory | None) -> str:
    return (
        "the table of payment keys is full, because each key is kept for seven days:"
        f" {capacity_text(Table.PAYMENT_KEYS, directory)}"
    )


def queues_cancel(command: ac.AdminCommand) -> bool:
    """Whether the command needs a place in the engine's queue of mass cancels."""
    has_option = isinstance(command, ac.SetRisk | ac.SetRestriction) and bool(command.options)
    return has_option or isinstance(command, ac.AdminMassCancel)


def _full_table(command: ac.AdminCommand, directory: views.Directory | None) -> str:
    """Explain CAPACITY for a command that can reach a permanent limit."""
    if isinstance(command, ac.SetFees):
        return f"a venue can have at most {FEE_SCHEDULES_MAX} fee schedules"
    if isinstance(command, ac.SetTicks) and command.table_id > TICK_TABLES_MAX:
        return f"a venue can have at most {TICK_TABLES_MAX} tick tables"
    if isinstance(command, ac.SplitShares | ac.PayDividend | ac.Delist):
        return f"the instrument has more than {MATCHES_MAX:,} open orders; cancel some first"
    is_of_position = isinstance(command, ac.SetRestriction) and command.account_id
    table = Table.POSITIONS if is_of_position else TABLES.get(type(command))
    if table is None:
        return ""
    text = f"the table of {CONTENTS[table]} is full: {capacity_text(table, directory)}"
    return f"{text}; or else {_GENERAL[RejectReason.CAPACITY]}" if queues_cancel(command) else text


def _corporate_complaint(
    command: ac.PayDividend | ac.Delist,
    reason: RejectReason,
    directory: views.Directory | None,
    field: str,
) -> str:
    """Explain the codes that have a meaning of their own for a dividend or delisting."""
    if reason is RejectReason.NOT_IN_PHASE:
        return (
            "halt the instrument first with `oms admin phase SYMBOL HALTED`; if an auction or a"
            " change of phase is still being completed, repeat the command; a kill switch is not a"
            " halt"
        )
    if reason is RejectReason.NO_REFERENCE_PRICE:
        return (
            "a dividend requires a last price or a reference price; set one with `oms admin"
            " instrument set SYMBOL --reference-price PRICE`"
        )
    if field != "amount":
        return ""
    too_much = "the payments must not exceed what an account or the venue can hold"
    if isinstance(command, ac.Delist):
        return f"price: must not be above the maximum price, and {too_much}"
    if directory is None:
        return f"amount: must be below the last price, and {too_much}"
    one = directory.instruments[command.instrument_id - 1]
    price = one.last_price or one.reference_price
    if command.amount < price * price_unit(one.price_scale):
        return f"amount: {too_much}"
    return (
        f"amount: must be below the {'last' if one.last_price else 'reference'} price of"
        f" {one.symbol.strip(_BLANKS)}, which is {price_text(price, one.quantity_scale)}"
    )


def field_of(command_field: str) -> str:
    """Return the usual name that operations have for a field of a command."""
    return _OPERATION_FIELDS.get(command_field, command_field)


def unfit(command: ac.AdminCommand) -> str:
    """The first field whose value the command's format has no room for; empty: all fit."""
    for name, (least, most) in _integer_ranges(type(command)):
        if not least <= getattr(command, name) <= most:
            return name
    return ""


@functools.cache
def _integer_ranges(kind: type) -> list[tuple[str, tuple[int, int]]]:
    """The lowest and highest value of each integer field. Inspecting a type is slow."""
    info = msgspec.inspect.type_info(kind)
    assert isinstance(info, msgspec.inspect.StructType)
    return [
        (field.name, (field.type.ge or 0, _U64_MAX if field.type.le is None else field.type.le))
        for field in info.fields
        if isinstance(field.type, msgspec.inspect.IntType)
    ]


# ---- the other codes


def payer(command: ac.AdminCommand) -> int:
    """The account from which a command takes cash or shares; 0: none."""
    if isinstance(command, ac.DepositCash | ac.DepositShares):
        return command.account_id if command.amount < 0 else 0
    return command.from_account_id if isinstance(command, ac.Transfer) else 0


def _free(command: ac.AdminCommand, directory: views.Directory, account: views.AccountView) -> str:
    """The account's cash or shares that live orders do not hold."""
    firm = directory.accounts[account.account_id - 1].firm.strip(_BLANKS)
    instrument_id = getattr(command, "instrument_id", 0)
    if not instrument_id:
        balance = account.balances[(getattr(command, "currency_id", 0) or 1) - 1]
        code = directory.currencies[balance.currency_id - 1].code
        text = f"{firm} has {to_text(balance.buying_power)} {code}".rstrip() + " available"
        if balance.collateral:
            text += f", after {to_text(balance.collateral)} of collateral for short sales"
        return text
    one = directory.instruments[instrument_id - 1]
    free = [
        item.qty - item.held_qty
        for item in account.positions
        if one.instrument_id == item.instrument_id
    ]
    quantity = quantity_text(max([0, *free]), one.quantity_scale)
    text = f"{firm} has {quantity} {one.symbol.strip(_BLANKS)} available"
    if account.limits and account.limits.short_collateral:
        power = to_text(account.balances[one.currency_id - 1].buying_power)
        text += f", and its buying power of {power} must not be negative afterward"
    return text


def _other_complaints(
    command: ac.AdminCommand, reason: RejectReason, directory: views.Directory
) -> Complaints:
    """Complaints about a wrong date, and about trades and schedules that do not exist."""
    last = directory.trading_date
    if isinstance(command, ac.StartDay) and reason is RejectReason.WRONG_DAY:
        if directory.is_day_open:
            yield f"the trading day {last} is still open; end it with `oms admin day end`"
        elif command.trading_date <= last:
            following, _ = next_trading_day(0, last=last)
            yield f"the last trading day was {last}; use --date {following} or later"
        else:
            yield f"the orders of the trading day {last} are still expiring; try again in a moment"
    elif reason is RejectReason.WRONG_DAY:
        yield f"no trading day is open; the last one was {last}"
    elif isinstance(command, ac.BustTrade) and reason is RejectReason.UNKNOWN_ID:
        match_id = command.match_id
        yield (
            f"match {match_id} is not among the current day's recent trades; list them with `oms"
            " log events --fills`"
        )
        yield (
            "trades from before a stock split, a dividend, a delisting or a change of scales cannot"
            " be busted"
        )
        if directory.restored_ns:
            yield "trades from before a restore cannot be busted"
    elif reason is RejectReason.DELISTED and (number := getattr(command, "instrument_id", 0)):
        symbol = directory.instruments[number - 1].symbol.strip(_BLANKS)
        if isinstance(command, ac.SetLastPrice):
            yield f"{symbol} was delisted, so its last price cannot be changed"
        else:
            yield f"{symbol} was delisted, so it stays closed and has no shares"
    elif isinstance(command, ac.AdminCancelOrder) and reason is RejectReason.ORDER_NOT_CANCELABLE:
        yield f"there is no open order {command.order_id}; it may have been filled or canceled"
    elif isinstance(command, ac.SetIsin) and reason is RejectReason.DUPLICATE_ID:
        yield f"another listed instrument has the ISIN {command.isin.decode()}"
    elif isinstance(command, ac.SetSession) and reason is RejectReason.DUPLICATE_ID:
        name = command.name.decode("latin-1").strip(_BLANKS)
        yield f"another session of this protocol is already named {name}"
    elif isinstance(command, ac.AddAccount) and reason is RejectReason.UNKNOWN_ID:
        yield f"there is no participant {command.participant_id}"
    elif isinstance(command, ac.SetFees) and reason is RejectReason.UNKNOWN_ID:
        count = len(directory.fees)
        if command.account_id:
            yield f"there is no fee schedule {command.schedule_id}; the venue has {count}"
        else:
            yield f"fee schedules are numbered consecutively, and the next number is {count + 1}"

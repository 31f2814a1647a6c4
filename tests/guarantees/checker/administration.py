"""Enters an operator's command into the record, once the venue has confirmed it.

Phases and busts are not here, because they have events of their own. A dividend or delisting is
entered at its first event.
"""

from fractions import Fraction
from math import ceil, inf

from oms.messages import admin_commands as ac
from oms.messages import commands as c
from oms.messages.enums import KillScope, RiskField, SessionOption
from oms.messages.rule_versions import RULES_GUARANTEES
from tests.guarantees.checker import collateral, corporate_actions
from tests.guarantees.checker.accounts import POSITION_LIMITS, Account, limits_in
from tests.guarantees.checker.market import INSTRUMENT_ID, Market, fallen
from tests.guarantees.checker.orders import reaches, sign_of
from tests.guarantees.checker.record import CLOSE_ONLY, FORBIDDEN_BY


def apply(record, command):
    _apply_to_venue(record, command)
    _apply_to_accounts(record, command)


def _apply_to_venue(record, command):
    match command:
        case ac.AddInstrument() if command.instrument_id == INSTRUMENT_ID:
            record.market = Market(command)
        case ac.OpenSession() if command.options & SessionOption.CANCEL_ON_DISCONNECT:
            record.sessions_that_cancel.add(command.opened_session_id)
        case ac.SetBands():
            record.market.static_bps = command.static_bps
            record.market.dynamic_bps = command.dynamic_bps
        case ac.SetLastPrice():
            correct_last_price(record, command.last_price)
            record.market.static_center = record.market.reference
        case ac.SplitShares():
            _split(record, Fraction(command.new_shares, command.old_shares))
        case ac.Relist():
            record.market.is_delisted = False
        case ac.ForgetNames():
            _clear_daily_usage(record)
            if command.forgets_keys:
                record.keys.clear()
        case ac.SetRules():
            record.rule_version = record.upgraded_to = command.rule_version
            _upgrade(record)
        case ac.EndDay():
            record.day_ended_ns, record.is_day_open = record.now_ns, False
        case ac.StartDay():
            record.is_day_open = True
            _clear_daily_usage(record)


def _clear_daily_usage(record):
    for account in record.accounts.values():
        account.is_tripped = False
        account.day_fills.clear()


def _apply_to_accounts(record, command):
    match command:
        case ac.AddAccount():
            record.accounts[command.account_id] = Account(command)
        case ac.DepositCash():
            record.accounts[command.account_id].deposited += command.amount
        case ac.DepositShares():
            adjust_position(record, command.account_id, command.amount)
        case ac.Transfer() if command.instrument_id:
            adjust_position(record, command.from_account_id, -command.amount)
            adjust_position(record, command.to_account_id, command.amount)
        case ac.SetRisk() | ac.SetDayLimits():
            _set_limits(record, command, is_officer=False)
        case c.Act():
            for inner in command.commands:
                _set_limits(record, inner, is_officer=True)
        case ac.SetRestriction():
            _restrict(record, command)
        case ac.SetKill():
            _set_kill(record, command)
        case ac.SetSelfTrade():
            account = record.accounts[command.account_id]
            account.self_trade, account.group = command.mode, command.group
        case ac.SetFees() if command.account_id:
            record.accounts[command.account_id].has_fees = True
        case ac.AdminMassCancel():
            orders = record.orders_of(command.of_account_id)
            record.canceled_by_operator = on_side(orders, command.side)


def on_side(orders, side):
    return [order for order in orders if not side or order.sign == sign_of(side)]


def adjust_position(record, account_id, shares):
    account = record.accounts[account_id]
    account.position += shares
    account.adjusted_ns = record.now_ns


def _upgrade(record):
    """A new rule version cannot undo what the earlier one has decided (docs/upgrades.md)."""
    record.rules_set_ns, record.awaits_upgrade = record.now_ns, False
    for order in record.orders.values():
        if not (order.is_dormant or order.is_waiting):
            order.loosest = {**order.loosest, "max_order_value": inf}
            order.precedes_restriction = order.is_ordinary
    for link in record.links.values():
        if link.entry:
            link.has_unrecorded_fills = not link.entry.leaves or link.busted_of_entry > 0


def _set_kill(record, command):
    if command.is_killed:
        record.kills.add((command.scope, command.scope_id))
        return
    record.kills.discard((command.scope, command.scope_id))
    if command.scope == KillScope.ACCOUNT:
        record.accounts[command.scope_id].is_tripped = False


def _set_limits(record, command, *, is_officer):
    is_risk = isinstance(command, ac.SetRisk)
    account_id = command.scope_id if is_risk else command.account_id
    if account_id:
        record.accounts[account_id].set_limits(command, is_officer=is_officer)
    else:
        record.default_limits |= limits_in(command)
    for account in record.accounts.values():
        if record.awaits_upgrade and record.rule_version < RULES_GUARANTEES:
            overwritten = () if account_id else limits_in(command)
            account.forget_officer_limits(record.default_limits, overwritten)
        account.derive_limits(record.default_limits)
    for order in record.orders_of(account_id):
        limits = record.accounts[order.account_id].limits
        order.loosest = {name: max(value, limits[name]) for name, value in order.loosest.items()}
        order.position_limit = max(order.position_limit, limits[POSITION_LIMITS[order.sign]])
    if is_risk and command.fields & RiskField.DUPLICATES:
        record.accounts[account_id].duplicate_window_ns = command.duplicate_window_ns
        record.accounts[account_id].window_set_ns = record.now_ns
    if is_risk and command.options:
        record.canceled_by_operator = record.orders_of(account_id)


def _restrict(record, command):
    holder = record.accounts[command.account_id] if command.account_id else record
    holder.restriction = command.restriction
    for order in record.orders_of(command.account_id):
        if command.restriction & CLOSE_ONLY:
            order.precedes_restriction = order.is_ordinary and not order.is_dormant
        if command.options and record.restriction_of(order) & FORBIDDEN_BY[order.side]:
            record.canceled_by_operator.append(order)


def _split(record, ratio):
    record.market.split(ratio)
    collateral.split(record, ratio)
    for account_id, account in record.accounts.items():
        adjust_position(record, account_id, int(account.position * ratio) - account.position)
    for link in record.links.values():
        kept = int((link.unclosed - link.busted_of_entry) * ratio)
        link.unclosed = int(link.unclosed * ratio)
        link.busted_of_entry = link.unclosed - kept
        link.busted_of_legs = ceil(link.busted_of_legs * ratio)
        link.entry_price //= ratio
    for order in record.orders.values():
        order.reached_by = [price // ratio for price in order.reached_by]


def begin_corporate_action(record):
    command = record.command
    record.action = corporate_actions.begin(record)
    record.keys[command.key] = (type(command), command.amount)
    record.final_matches = {match_id for match_id, _ in record.fills}
    if isinstance(command, ac.Delist):
        record.market.is_delisted = True
    else:
        _lower_prices(record, record.action.fall)


def _lower_prices(record, fall):
    record.market.lower(fall)
    for link in record.links.values():
        link.entry_price = fallen(link.entry_price, fall)
    for order in record.orders.values():
        order.has_met_dividend = True
        order.last_at_release = fallen(order.last_at_release, fall)
        order.prices_seen = [fallen(price, fall) for price in order.prices_seen]
        order.reached_by = [fallen(price, fall) for price in order.reached_by]
        falls = corporate_actions.waits_for_lower_price(order) or order in record.action.risen
        if not falls:  # Its stop price stays.
            order.reached_by = [price for price in order.reached_by if reaches(price, order)]


def correct_last_price(record, price):
    """A price that is withdrawn before trading resumes triggers no stop order."""
    record.market.set_last(price)
    for order in record.orders.values():
        if not order.is_queued:
            order.reached_by = []

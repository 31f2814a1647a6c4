"""An account's position and the controls that apply to it.

A limit has up to three sources: the default, an administrator and a risk officer. The record keeps
them apart, and derives the value in force (docs/reference/admin-operations.md, Default limits).
"""

from math import inf

from oms.messages import admin_commands as ac
from oms.messages.enums import DayLimit, RiskField

BASIC_FIELDS = {
    "max_order_qty": RiskField.MAX_ORDER_QTY,
    "max_order_value": RiskField.MAX_ORDER_VALUE,
    "long_limit": RiskField.LONG_LIMIT,
    "short_limit": RiskField.SHORT_LIMIT,
}
RISK_FIELDS = BASIC_FIELDS | {
    "max_open_orders": RiskField.OPEN_ORDERS,
    "max_exposure": RiskField.EXPOSURE,
}
DAY_FIELDS = {
    "max_day_loss": DayLimit.LOSS,
    "max_day_value": DayLimit.VALUE,
    "max_day_fills": DayLimit.FILLS,
}
POSITION_LIMITS = {1: "long_limit", -1: "short_limit"}
NO_LIMITS = dict.fromkeys(RISK_FIELDS | DAY_FIELDS, inf)


class Account:
    def __init__(self, added):
        self.position = self.deposited = 0
        self.adjusted_ns = 0  # When an operator last changed the position.
        self.is_busted = False
        self.own_limits = {name: getattr(added, name) for name in BASIC_FIELDS}
        self.officer_limits = {}
        self.limits = NO_LIMITS | self.own_limits
        self.restriction = 0
        self.is_tripped = False
        self.day_fills = {}  # The values of the fills that count, by match ID and side.
        self.is_usage_known = True  # Version 9 subtracts the bust of an uncounted fill.
        self.self_trade = self.group = 0
        self.has_fees = False
        self.duplicate_window_ns = self.window_set_ns = 0
        self.requests = {}  # When each request was last accepted, by its terms.
        self.answer = None  # The last response to a query, if short sales require collateral.
        self.sale_prices = 0, 0  # The range in which the sale price lies.
        self.has_cause = False  # This entry may lower the buying power below 0.

    @property
    def has_day_limit(self):
        return any(self.limits[name] < inf for name in DAY_FIELDS)

    def set_limits(self, command, *, is_officer):
        values = limits_in(command)
        if is_officer:
            self.officer_limits |= values
            return
        for name in (*values, *_selected(command, command.defaults)):
            self.officer_limits.pop(name, None)
            self.own_limits.pop(name, None)
        self.own_limits |= values

    def forget_officer_limits(self, defaults, overwritten):
        """Rule version 9 keeps no trace of a limit that a default has overwritten or equals."""
        self.officer_limits = {
            name: value
            for name, value in self.officer_limits.items()
            if name in self.own_limits or (name not in overwritten and value != defaults[name])
        }

    def derive_limits(self, defaults):
        self.limits = defaults | self.own_limits
        for name, value in self.officer_limits.items():
            self.limits[name] = min(self.limits[name], value)
        if not self.has_day_limit:
            self.day_fills.clear()


def limits_in(command):
    """The limits that a SetRisk or SetDayLimits sets. An absent limit is infinite."""
    return {
        name: getattr(command, name) or (0 if name in BASIC_FIELDS else inf)
        for name in _selected(command, command.fields)
    }


def _selected(command, bits):
    fields = RISK_FIELDS if isinstance(command, ac.SetRisk) else DAY_FIELDS
    return [name for name, bit in fields.items() if int(bits) & bit.value]

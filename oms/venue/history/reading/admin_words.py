"""Describes the rows of the table `admin` in words, and finds the accounts that they concern.

Called by the report `admin` and by `summaries.py`. A description has the names and units of its own
time (admin_names.py). The table contains no secret (record_fields.py).
"""

import sqlite3
from collections.abc import Callable
from enum import IntEnum, IntFlag
from typing import Final

from oms.bounds import PER_SHARE_SCALE
from oms.messages import enums as e
from oms.messages.limits import table as limits
from oms.venue.history import payments
from oms.venue.history.reading.admin_names import (
    CREATES,
    SCALE,
    AdminNames,
    Fields,
    Place,
    decode_fields,
)
from oms.venue.history.reading.cells import decimal_text
from oms.venue.history.safe_text import date_text, utc_text

_VERBS: Final = {
    "GENESIS": "create the venue", "ADD_INSTRUMENT": "add an instrument",
    "ADD_PARTICIPANT": "add a participant", "ADD_ACCOUNT": "add an account",
    "ADD_USER": "add a user", "OPEN_SESSION": "open a session", "GRANT": "set permissions",
    "SET_LIMITS": "set limits", "SET_RISK": "set limits", "SET_DAY_LIMITS": "set daily limits",
    "SET_INSTRUMENT": "change an instrument", "SET_PHASE": "set the trading phase",
    "START_DAY": "start a trading day", "END_DAY": "end the trading day",
    "ADMIN_MASS_CANCEL": "cancel all open orders", "ADMIN_CANCEL_ORDER": "cancel an order",
    "SET_SELF_TRADE": "set self-trade prevention", "SET_RESTRICTION": "set a restriction",
    "ADD_CURRENCY": "set a currency", "BUST_TRADE": "bust a trade", "SET_BANDS": "set price bands",
    "SET_TICKS": "set tick sizes", "SET_SCALES": "set decimal places",
    "SET_RULES": "set the rule version", "SET_USER": "change a user",
    "SET_CREDENTIAL": "set a credential", "SET_SESSION": "change a session",
    "FORGET_NAMES": "forget client order IDs", "RESTORE": "restore the venue from a backup",
    "PAY_DIVIDEND": "pay a dividend", "DELIST": "delist an instrument",
    "RELIST": "list an instrument again", "SET_ISIN": "set an ISIN",
}  # fmt: skip
_ORDER: Final = """
SELECT account_id FROM (
  SELECT first_seq, event_seq, place FROM event_rows
    WHERE order_id = :order_id AND what IN ('ACCEPTED', 'REPLACED')
  UNION ALL SELECT first_seq, event_seq, place FROM event_rows
    WHERE order_id = :order_id AND what = 'GAP'
  UNION ALL SELECT first_seq, first_seq, place FROM order_rows JOIN kinds USING (kind)
    WHERE order_id = :order_id AND has_entry
) AS v CROSS JOIN entries AS e ON e.event_seq = v.event_seq - v.place
  CROSS JOIN order_rows USING (first_seq)
WHERE e.log_index <= :log_index
"""
_SCOPES: Final[dict[str, type[IntEnum]]] = {"SET_KILL": e.KillScope, "SET_RISK": e.RiskScope}
# The fields that each bit of `fields` selects. For these, 0 is a value too.
_SELECTED: Final[dict[str, dict[int, tuple[str, ...]]]] = {
    command: {row.bit: tuple(one.name for one in rows if one.bit == row.bit) for row in rows}
    for command, rows in (("SET_RISK", limits.OF_SET_RISK), ("SET_DAY_LIMITS", limits.IN_DAY))
}
# The table leaves out fields that are 0. In these, 0 has a meaning that the description must show.
_ALWAYS: Final = {
    "GRANT": ("account_id", "entitlements"),
    "SET_LIMITS": tuple(row.name for row in limits.IN_ACCOUNT),
    "SET_PHASE": ("instrument_id",),
    "SET_RESTRICTION": ("account_id", "restriction"),
    "SET_SELF_TRADE": ("mode",),
    "SET_CREDENTIAL": ("place", "credential_kind"),
    "SET_LAST_PRICE": ("last_price",),
    "SET_DAY_LIMITS": ("account_id",),
    "DELIST": ("amount",),
}
_MEANING_OF_0: Final = {"GRANT": "venue", "SET_RISK": "default", "SET_DAY_LIMITS": "default"}
_NOT_SHOWN: Final = frozenset((
    "salt", "key_hash", "verifier", "is_killed", "is_disabled", "records_following", "refused_for",
    "is_repeated", "is_scheduled", *payments.STORED_FIELDS,
))  # fmt: skip
# In these commands, the field `amount` is for one share, and is shown under another name.
_PER_SHARE_NAMES: Final = {"PAY_DIVIDEND": "amount_per_share", "DELIST": "price_per_share"}
_ENUMS: Final[dict[str, type[IntEnum | IntFlag]]] = {
    "entitlements": e.Entitlement, "restriction": e.Restriction, "mode": e.SelfTrade,
    "credential_kind": e.CredentialKind, "short_sale": e.ShortSale, "settings": e.SessionSetting,
}  # fmt: skip
_OPTIONS: Final[dict[str, type[IntFlag]]] = {
    "OPEN_SESSION": e.SessionOption, "SET_SESSION": e.SessionOption,
    "SET_RISK": e.LimitOption, "SET_RESTRICTION": e.LimitOption,
}  # fmt: skip
_DIGITS: Final = {
    "cost": 4, "rate": 8, "maker_rate": 7, "taker_rate": 7,
    **{row.name: row.digits for row in limits.LIMITS},
    **dict.fromkeys(_PER_SHARE_NAMES.values(), PER_SHARE_SCALE),
}  # fmt: skip
_PRICES: Final = frozenset(("tick_size", "reference_price", "last_price"))
_MONEY_DIGITS: Final = 4


class AdminWords:
    """Describes the commands of one database."""

    def __init__(self, db: sqlite3.Connection) -> None:
        self._db = db
        self._names = AdminNames(db)

    def accounts(self, at: Place, command: str, fields: Fields) -> list[int]:
        """The accounts that a command concerns. The first of a transfer is the one that pays."""
        if command == "ADMIN_CANCEL_ORDER":
            order = {"order_id": _number(fields, "order_id"), "log_index": at[0]}
            if not 0 < order["order_id"] < 1 << 63:
                return []
            return list(self._db.execute(_ORDER, order).fetchone() or ())
        named = _with_scope_named(command, fields)
        ids = (_number(named, name) for name in named if name.endswith("account_id"))
        return [number for number in ids if self._names.exists("account_id", number, at)]

    def describe(self, at: Place, command: str, text: str) -> str:
        """A command in words, such as "deposit cash: account GST, amount 100"."""
        stored = decode_fields(text)
        fields, verb = _shown_fields(command, stored), _verb(command, stored)
        if fields.get("currency_id") == 1 and not self._names.name("currency_id", 1, at):
            del fields["currency_id"]  # The venue's first currency has no code.
        scale = self._scale(command, stored, at)
        parts = [
            f"{_label(name)} {self._value(command, name, value, scale, at)}"
            for name, value in fields.items()
        ]
        words = f"{verb}: {', '.join(parts)}" if parts else verb
        if stored.get("is_repeated"):
            return f"{words} (repeated, without effect)"
        invalid = stored.get("refused_for")
        return f"{words} (invalid: {_label(str(invalid))})" if invalid else words

    def _scale(self, command: str, fields: Fields, at: Place) -> int | None:
        """The decimal places of the quantities of the command's instrument, if it has one."""
        if command == "ADD_INSTRUMENT":
            return min(_number(fields, "quantity_scale"), _MONEY_DIGITS)
        if "instrument_id" not in fields:
            return None
        log_index, place = at
        before = (log_index, place - 1) if command == "SET_SCALES" else at
        scale = self._names.name(SCALE, _number(fields, "instrument_id"), before)
        return min(int(scale or 0), _MONEY_DIGITS)

    def _value(
        self, command: str, name: str, value: int | str, scale: int | None, at: Place
    ) -> str:
        if isinstance(value, str):
            return value
        if name.endswith("_id"):
            return self._name(command, name, value, at)
        convert = _converter(command, name, scale)
        return convert(value)

    def _name(self, command: str, field: str, number: int, at: Place) -> str:
        if not number:
            return _MEANING_OF_0.get(command, "all")
        kind = "_".join(field.split("_")[-2:])
        if CREATES.get(command) == field:  # Another field of the command has the name.
            return str(number)
        return self._names.name(kind, number, at) or str(number)


def _converter(command: str, name: str, scale: int | None) -> Callable[[int], str]:
    """The function that writes a field's number in the units that users know."""
    kind = _OPTIONS.get(command) if name == "options" else _ENUMS.get(name)
    if kind is not None:
        return lambda value: _enum_text(kind, value)
    if name == "trading_date":
        return date_text
    if name == "midnight_ns":
        return utc_text
    if name.endswith("_ns"):
        return lambda value: f"{decimal_text(value, 9)} s"
    digits = _DIGITS.get(name, 0)
    if name == "amount":
        digits = _MONEY_DIGITS if scale is None else scale
    elif name == "lot_size":
        digits = scale or 0
    elif name in _PRICES:
        digits = _MONEY_DIGITS - (scale or 0)
    return lambda value: decimal_text(value, digits)


def _verb(command: str, fields: Fields) -> str:
    if command == "SET_KILL":
        return f"turn {'on' if fields.get('is_killed') else 'off'} the kill switch"
    if command == "SET_PHASE" and fields.get("is_scheduled"):
        return "set the scheduled trading phase"
    if command == "SET_USER_STATUS":
        return "disable a user" if fields.get("is_disabled") else "enable a user"
    if command == "SET_CREDENTIAL" and "credential_kind" not in fields:
        return "remove a credential"
    verb = _VERBS.get(command, command.lower().replace("_", " "))
    return verb.replace("deposit", "withdraw") if _number(fields, "amount") < 0 else verb


def _shown_fields(command: str, stored: Fields) -> Fields:
    fields = _with_scope_named(command, stored)
    for name in _ALWAYS.get(command, ()):
        fields.setdefault(name, 0)
    if command in _SELECTED:
        selected, defaults = (int(fields.pop(name, 0)) for name in ("fields", "defaults"))
        for bit, names in _SELECTED[command].items():
            values = {name: fields.pop(name, 0) for name in names}
            if defaults & bit:
                fields |= dict.fromkeys(names, "default")
            elif selected & bit:
                fields |= values
    if command.startswith("DEPOSIT"):
        fields["amount"] = abs(_number(fields, "amount"))
    renamed = {"amount": _PER_SHARE_NAMES.get(command, "amount")}
    return {
        renamed.get(name, name): value for name, value in fields.items() if name not in _NOT_SHOWN
    }


def _with_scope_named(command: str, stored: Fields) -> Fields:
    """Replace `scope` and `scope_id` by a field that is named after the scope, as `account_id`."""
    fields = dict(stored)
    if command not in _SCOPES:
        return fields
    scope = _enum_text(_SCOPES[command], int(fields.pop("scope", 0)))
    scope_id = int(fields.pop("scope_id", 0))
    if scope in ("ACCOUNT", "SESSION", "INSTRUMENT"):
        return {f"{scope.lower()}_id": scope_id} | fields
    return {"scope": scope.lower()} | fields


def _enum_text(kind: type[IntEnum | IntFlag], value: int) -> str:
    if issubclass(kind, IntFlag):
        names = [str(flag.name) for flag in kind if value & flag]
        unknown = value & ~sum(kind)
        return " ".join([*names, str(unknown)] if unknown else names) or "none"
    return next((one.name for one in kind if one == value), str(value or "none"))


def _label(field: str) -> str:
    return field.removeprefix("of_").removesuffix("_id").removesuffix("_ns").replace("_", " ")


def _number(fields: Fields, name: str) -> int:
    value = fields.get(name, 0)
    return value if isinstance(value, int) else 0

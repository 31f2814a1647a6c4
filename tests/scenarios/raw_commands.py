"""Commands as lines with every field, for the output of failing random tests.

Called by the language of scenarios and by those tests.
"""

import msgspec

from oms.messages import admin_commands as ac
from oms.messages import commands as c

RAW_TYPES: dict[str, type[c.Command]] = {
    kind.__name__: kind
    for kind in (
        c.NewOrder, c.ReplaceOrder, c.CancelOrder, c.AccountQuery, c.RefusedRequest, c.Login,
        c.Logout, c.GatewayLost, c.CutOrder, c.Genesis, ac.AddInstrument, ac.AddParticipant,
        ac.AddAccount, ac.AddUser, ac.OpenSession, ac.Grant, ac.DepositCash, ac.DepositShares,
        ac.SetLimits, ac.SetInstrument, ac.SetPhase, ac.StartDay, ac.EndDay, c.MassCancel,
        ac.AdminMassCancel,
        ac.SetSelfTrade, ac.SetKill, ac.SetBands, ac.SetRestriction, ac.SetRisk, c.DisableEntry,
        c.EnableEntry, ac.Transfer, ac.SetFees, ac.SetTicks, ac.BustTrade,
        ac.AddCurrency, ac.SetScales, ac.SetRules, c.Named, c.SessionMessage,
        ac.SetUser, ac.SetCredential, ac.SetSession, ac.SetCapacity, ac.SetLastPrice,
        ac.ForgetNames, ac.SplitShares, ac.SetDayLimits, c.NewLink, c.Act, ac.AdminCancelOrder,
        ac.SetUserStatus, ac.PayDividend, ac.Delist, ac.Relist, ac.SetIsin,
    )
}  # fmt: skip
WITHIN_NAMED: dict[str, type[msgspec.Struct]] = {
    "Meant": c.Meant, "LinkName": c.LinkName, "OrderStatusQuery": c.OrderStatusQuery, **RAW_TYPES
}  # fmt: skip
_BYTES_PREFIX = "x:"
_COUNT_PREFIX = "count:"
_LISTS = {"orders", "names", "commands"}
_NOTHING = "none"


def parse_raw(name: str, words: list[str]) -> c.Command:
    """Parse such a line. Raises: ValueError, KeyError."""
    said = dict(word.split("=") for word in words)
    return msgspec.convert(_raw_struct(RAW_TYPES[name], said, ""), RAW_TYPES[name])


def _raw_struct(kind: type[msgspec.Struct], said: dict[str, str], prefix: str) -> list[object]:
    """A command as an array; nested ones have fields like `request=CancelOrder
    request.policy=1`.
    """
    tag = kind.__struct_config__.tag
    values: list[object] = [] if tag is None else [tag]
    return values + [_raw_field(said, prefix + field) for field in kind.__struct_fields__]


def _raw_field(said: dict[str, str], name: str) -> object:
    text = said[name]
    if text.startswith(_COUNT_PREFIX):
        count = int(text.removeprefix(_COUNT_PREFIX))
        return [_raw_field(said, f"{name}.{place}") for place in range(count)]
    within = WITHIN_NAMED.get(text)
    return _raw_struct(within, said, f"{name}.") if within else _raw_value(text)


def _raw_value(text: str) -> int | bytes | list[list[int]] | None:
    if text == _NOTHING:
        return None
    if text.startswith(_BYTES_PREFIX):
        return bytes.fromhex(text[len(_BYTES_PREFIX) :])
    if ":" in text or not text:
        return [[int(part) for part in row.split(":")] for row in text.split(",") if row]
    return int(text)


def print_raw(command: c.Command) -> str:
    """The line for `parse_raw`; rows of ticks as price:tick,price:tick."""
    return " ".join([type(command).__name__, *_raw_words(command, "")])


def _raw_words(struct: msgspec.Struct, prefix: str) -> list[str]:
    words: list[str] = []
    fields = msgspec.structs.asdict(struct)
    for key in sorted(fields.keys() & _LISTS):
        members = fields.pop(key)
        words.append(f"{key}={_COUNT_PREFIX}{len(members)}")
        fields |= {f"{key}.{place}": member for place, member in enumerate(members)}
    for key, value in fields.items():
        if isinstance(value, msgspec.Struct):
            words.append(f"{prefix}{key}={type(value).__name__}")
            words += _raw_words(value, f"{prefix}{key}.")
            continue
        if value is None:
            shown = _NOTHING
        elif isinstance(value, bytes):
            shown = _BYTES_PREFIX + value.hex()
        elif isinstance(value, tuple):
            shown = ",".join(f"{row.price}:{row.tick}" for row in value)
        else:
            shown = str(int(value))
        words.append(f"{prefix}{key}={shown}")
    return words

"""Adds the fields that the specification requires of an ExecutionReport only under a condition.

Called by `reports.py` for events from RULES_REQUIRED_FIELDS on. Earlier events keep the fields with
which they were first sent. The module is pure. `oms/wire/fix_reports.pyx` adds the same fields to
the reports that it writes.
"""

from typing import Final

from oms.messages.enums import FixVersion
from oms.messages.views import Directory
from oms.wire.fix import Field

_NO_FILL: Final = ((b"32", b"0"), (b"31", b"0"))  # These are LastShares and LastPx.
# Each key is a tag that repeats the order's field named by the value. The keys are TriggerPrice,
# TriggerSymbol, TriggerSecurityID and TriggerSecurityIDSource.
_TRIGGER_SOURCES: Final = {b"1102": b"99", b"1103": b"55", b"1104": b"48", b"1105": b"22"}


def has_required_fields(timestamp_ns: int, directory: Directory) -> bool:
    """Whether an event with this time is from after the start of RULES_REQUIRED_FIELDS."""
    return 0 < directory.rules_14_since_ns < timestamp_ns


def with_required_fields(fields: list[Field], version: FixVersion) -> list[Field]:
    """Return the body of an ExecutionReport with the fields that its other fields require."""
    if version is FixVersion.FIX42:
        return _with_last_shares(fields)
    return _with_trigger(fields) if version is FixVersion.FIX50SP2 else fields


def _with_last_shares(fields: list[Field]) -> list[Field]:
    """Add LastShares (32) and LastPx (31) as zeros to a FIX 4.2 report that lacks them.

    FIX 4.2 requires the zeros in a report that is not a fill, and allows them in a status report.

    Status reports have them too, because an application may otherwise derive a fill from LeavesQty
    (151), and because `pending.py` makes other reports from them.
    """
    tags = [tag for tag, _ in fields]
    if b"32" in tags:
        return fields
    at = tags.index(b"151")
    return [*fields[:at], *_NO_FILL, *fields[at:]]


def _with_trigger(fields: list[Field]) -> list[Field]:
    """Add the trigger's price and instrument to a report that has TriggerAction (1101)."""
    report = dict(fields)
    if b"1101" not in report:
        return fields
    added = [(tag, report[source]) for tag, source in _TRIGGER_SOURCES.items() if source in report]
    others = [field for field in fields if field[0] not in _TRIGGER_SOURCES]
    at = others.index((b"1101", report[b"1101"])) + 1
    return [*others[:at], *added, *others[at:]]

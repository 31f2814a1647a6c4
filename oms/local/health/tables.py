"""Judges how full the engine's tables are, for `oms cluster health`. Pure."""

from typing import NamedTuple

from oms.messages import link
from oms.messages.capacities import CAPACITIES
from oms.messages.enums import Table
from oms.messages.full_tables import (
    CONTENTS,
    is_filling_up,
    percent_used,
    raising_command,
    rejects_orders,
)
from oms.messages.views import TableUsage


class TableReport(NamedTuple):
    """`rejecting` maps each finding that makes the cluster degraded to its remedy."""

    rejecting: dict[str, str]
    warnings: list[str]


def judge_tables(usage: link.Usage) -> TableReport:
    """A full table only causes a warning as long as no order has been rejected."""
    report = TableReport({}, [])
    for one in filter(is_filling_up, usage.tables):
        table = Table(one.table)
        can_grow = one.capacity < CAPACITIES[table].ceiling
        if rejects_orders(one, usage):
            report.rejecting[f"{_fullness(one)}, and orders are being rejected"] = (
                f"raise the capacity with {raising_command(table)}"
                if can_grow
                else f"reduce the use of {CONTENTS[table]}, whose table has its highest capacity"
            )
        elif can_grow:
            report.warnings.append(
                f"warning: {_fullness(one)}; raise its capacity with {raising_command(table)}"
            )
        else:
            report.warnings.append(f"warning: {_fullness(one)}, and has its highest capacity")
    return report


def _fullness(usage: TableUsage) -> str:
    figures = f"{usage.used:,} of {usage.capacity:,}"
    if usage.table == Table.CLIENT_ORDER_IDS:  # `used` can be twice the busiest user's IDs.
        figures = f"the daily limit is {usage.capacity // 2:,} per user, {usage.capacity:,} in all"
    return f"the table of {CONTENTS[Table(usage.table)]} is {percent_used(usage)}% full ({figures})"

"""Judges how full the engine's tables are, for `oms cluster health`. Pure."""

from typing import Final, NamedTuple

from oms.messages import link
from oms.messages.capacities import CAPACITIES
from oms.messages.enums import Table
from oms.messages.full_tables import CONTENTS, is_filling_up, percent_used, raising_command
from oms.messages.views import TableUsage

REMEDY: Final = f"raise the capacity with {raising_command(Table.POSITIONS)}"


class TableReport(NamedTuple):
    """`rejecting` makes the cluster degraded, and is empty if no orders are rejected for good."""

    rejecting: list[str]
    warnings: list[str]


def judge_tables(usage: link.Usage) -> TableReport:
    """Of the tables that are never freed, orders only need that of the positions."""
    report = TableReport([], [])
    for one in filter(is_filling_up, usage.tables):
        table = Table(one.table)
        if table is Table.POSITIONS and one.used >= one.capacity and usage.is_rejecting:
            report.rejecting.append(f"{_fullness(one)}, and orders are being rejected")
        elif one.capacity < CAPACITIES[table].ceiling:
            report.warnings.append(
                f"warning: {_fullness(one)}; raise its capacity with {raising_command(table)}"
            )
        else:
            report.warnings.append(f"warning: {_fullness(one)}, and has its highest capacity")
    return report


def _fullness(usage: TableUsage) -> str:
    return (
        f"the table of {CONTENTS[Table(usage.table)]} is {percent_used(usage)}% full"
        f" ({usage.used:,} of {usage.capacity:,})"
    )

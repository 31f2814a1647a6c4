"""Follows how full the engine's tables are, for the metrics and the health check.

The loop calls `run` with its periodic work. The thread of the metrics calls `describe`, which reads
the last sample, because only the loop may use the engine. An idle venue takes no samples.
"""

from typing import Final

from oms.messages import link
from oms.messages.enums import Table
from oms.messages.full_tables import NEEDED_BY_ORDERS, name_of, rejects_orders
from oms.messages.views import TableUsage
from oms.venue.metrics.sheet import Sheet
from oms.venue.node.engine import Engine

SAMPLE_PERIOD_NS: Final = 10_000_000_000
# A rejected order is reported for this long, which equals the window of the alert NoCapacity.
REJECTING_NS: Final = 300_000_000_000


class UsageWatch:
    """Keeps the last sample of the engine's table usage, and whether orders were just rejected."""

    def __init__(self, engine: Engine) -> None:
        self._engine = engine
        self._sample: list[TableUsage] = []
        self._sampled_index = 0
        self._due_ns = 0
        self._reject_count = 0
        self._rejecting_until_ns = 0
        self._is_rejecting = False
        self._rate_limit_count = 0
        self._rate_limiting_until_ns = 0
        self._is_rate_limiting = False

    def run(self, now_ns: int, *, reject_count: int, rate_limit_count: int = 0) -> None:
        """Note new rejections, and sample the usage of the engine's tables if a sample is due.

        The two counts are the totals of orders rejected with CAPACITY and with RATE_LIMIT.
        """
        if rate_limit_count != self._rate_limit_count:
            self._rate_limit_count = rate_limit_count
            self._rate_limiting_until_ns = now_ns + REJECTING_NS
        self._is_rate_limiting = now_ns < self._rate_limiting_until_ns
        if reject_count != self._reject_count:
            self._reject_count, self._rejecting_until_ns = reject_count, now_ns + REJECTING_NS
        self._is_rejecting = now_ns < self._rejecting_until_ns
        is_due = now_ns >= self._due_ns or not self._sample
        if is_due and self._engine.applied_index != self._sampled_index:
            self._due_ns = now_ns + SAMPLE_PERIOD_NS
            self.read()

    def read(self) -> link.Usage:
        """Sample the usage of the engine's tables now, and return it."""
        self._sample, self._sampled_index = self._engine.usage(), self._engine.applied_index
        return self._last_usage()

    def _last_usage(self) -> link.Usage:
        return link.Usage(
            self._sampled_index,
            self._sample,
            self._is_rejecting,
            is_rate_limiting=self._is_rate_limiting,
        )

    def describe(self, sheet: Sheet) -> None:
        usage = self._last_usage()
        tables = {name_of(Table(one.table)): one for one in usage.tables}
        used = {name: one.used for name, one in tables.items()}
        sheet.gauges("quorate_table_used", "Entries in use, by table of the engine.", "table", used)
        sizes = {name: one.capacity for name, one in tables.items()}
        means = "Maximum number of entries, by table of the engine."
        sheet.gauges("quorate_table_capacity", means, "table", sizes)
        rejecting = {
            name: int(rejects_orders(one, usage))
            for name, one in tables.items()
            if one.table in NEEDED_BY_ORDERS
        }
        means = "1 if the table is full and orders were rejected in the last five minutes."
        sheet.gauges("quorate_table_rejecting", means, "table", rejecting)

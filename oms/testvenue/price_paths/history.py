"""The trades of a price path in generated history, where nobody else trades. Pure.

Called by `oms up --past`. The prices are those that the simulated traders would trade. A history
has no quotes, so a dry period is a period without trades.
"""

from collections.abc import Iterator, Sequence

from oms.testvenue.price_paths import plan
from oms.testvenue.price_paths.prices import PriceRules
from oms.testvenue.price_paths.steps import Candles, Dry, Step


def longest_duration_ns(steps: Sequence[Step]) -> int:
    """Return how long the steps take if all candles wait a full period for their beginning."""
    waits_ns = sum(step.period_ns for step in steps if isinstance(step, Candles))
    return waits_ns + sum(map(plan.duration_ns, steps))


def trades_of(
    steps: Sequence[Step], rules: PriceRules, *, now_ns: int, heartbeat_ns: int
) -> Iterator[tuple[int, int]]:
    """Yield the time and price of each trade. Raises: PathRejected."""
    price = rules.current_price
    for step, segments in plan.plan_path(steps, rules, price):
        begin_ns = plan.begin_ns(step, now_ns)
        for segment in () if isinstance(step, Dry) else segments:
            first_price, end_ns = price, begin_ns + segment.end_ns
            span_ns = end_ns - now_ns
            if segment.is_jump or isinstance(step, Candles):
                moments_ns = [end_ns]
            else:
                interval_ns = plan.trade_interval_ns(price, segment.price, span_ns)
                interval_ns = min(interval_ns, heartbeat_ns)
                moments_ns = [*range(now_ns + interval_ns, end_ns, interval_ns), end_ns]
            for moment_ns in moments_ns:
                elapsed_ns = moment_ns - now_ns
                wanted = plan.price_on_line(rules, first_price, segment.price, elapsed_ns, span_ns)
                while not segment.is_jump and plan.stride(rules, price, wanted) != wanted:
                    price = plan.stride(rules, price, wanted)
                    yield moment_ns, price
                price = wanted
                yield moment_ns, price
            now_ns = end_ns
        now_ns = begin_ns + plan.duration_ns(step)

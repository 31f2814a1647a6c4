"""The text that is written for Prometheus, also checked by Prometheus' own checker."""

from oms.venue.metrics.sheet import Sheet
from oms.venue.plane.histogram import Histogram
from tests.support.prometheus import complaints, values


def test_histogram_counts_at_the_bound_and_one_past_it() -> None:
    """Prometheus' buckets hold what is less or equal."""
    times = Histogram()
    for took_ns in (0, 100_000, 100_001, 5_000_000_000, 5_000_000_001):
        times.note(took_ns)
    sheet = Sheet()
    sheet.histogram("quorate_wait_seconds", "Waiting.", times)
    found = values(sheet.text())
    assert found['quorate_wait_seconds_bucket{le="0.0001"}'] == 2
    assert found['quorate_wait_seconds_bucket{le="0.00025"}'] == 3
    assert found['quorate_wait_seconds_bucket{le="5"}'] == 4
    assert found['quorate_wait_seconds_bucket{le="+Inf"}'] == 5
    assert found["quorate_wait_seconds_count"] == 5
    assert found["quorate_wait_seconds_sum"] == 10.000200002


def test_every_kind_is_as_prometheus_wants_it() -> None:
    """Its checker reads the text, and has nothing against the names."""
    sheet = Sheet()
    sheet.gauge("quorate_ready", "Whether it is.", value=True)
    sheet.counter("quorate_orders_total", "Orders.", 3)
    sheet.counters("quorate_rejects_total", "Rejects.", "reason", {"HALTED": 1, "BAD_PRICE": 2})
    sheet.counters("quorate_errors_total", "None yet.", "reason", {})
    sheet.histogram("quorate_wait_seconds", "Waiting.", Histogram())
    sheet.gauges("quorate_phase", "Of each.", "symbol", {'5%"\\': 3})
    found = values(sheet.text())
    assert found["quorate_ready"] == 1
    assert found[r'quorate_phase{symbol="5%\"\\"}'] == 3
    assert found['quorate_rejects_total{reason="BAD_PRICE"}'] == 2
    assert complaints(sheet.text()) == ""

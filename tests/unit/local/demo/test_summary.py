"""The summary at the end of `oms demo` is short, and names every check that has failed."""

import pytest

from oms.local.demo.summary import summarize

COUNTS = (
    "lost",
    "duplicated",
    "undelivered",
    "disordered",
    "unresolved",
    "live_mismatched",
    "streams_differ",
)
REPORT = dict.fromkeys(COUNTS, 0) | {
    "seconds": 15.2, "acknowledged": 7_012, "rejected": 3, "trades": 1_200, "leader_kills": 2,
    "ack_us": {"p50": 1_500, "p99": 3_000}, "failover_ms": {"p50": 28.0, "max": 31.0},
    "facts_compared": 20_000, "conserved": True, "digests_equal": True, "examples": [],
    "rate": 800.0, "traders": 8,
}  # fmt: skip


def test_a_clean_run():
    assert summarize(REPORT, is_clean=True).splitlines() == [
        "Summary after 15 s:",
        "  orders     7,012 acknowledged, 3 rejected",
        "  trades     1,200",
        "  latency    1.50 ms median, 3.00 ms p99 (order to acknowledgment)",
        "  load       800 requests/s from 8 traders on this host",
        "  failovers  2 (28 ms median, 31 ms max)",
        "  audit      20,000 events compared with the nodes' logs",
        "PASSED: nothing lost, nothing duplicated, and all nodes have the same state",
    ]


@pytest.mark.parametrize(
    ("change", "ending"),
    [
        *(({name: 7}, ": 7") for name in COUNTS),
        ({"conserved": False}, "do not match the deposits"),
        ({"digests_equal": False}, "do not have the same state"),
        ({}, "still pending at the end"),
    ],
)
def test_a_failed_check_is_named(change, ending):
    text = summarize(REPORT | change | {"examples": ["order 5"]}, is_clean=False)
    verdict, failure, example = text.splitlines()[-3:]
    assert (verdict, example) == ("FAILED:", "  example: order 5")
    assert failure.endswith(ending)
    assert "PASSED" not in text

"""A request that blocks the loop for more than 5 ms is counted, and logged at a bounded rate."""

import json

import pytest

from oms.messages import link
from tests.support.node_bench import encode
from tests.support.node_parts import order

MS = 1_000_000


def lines(bench):
    records = map(json.loads, bench.one.said.getvalue().splitlines())
    return [record for record in records if record["event"] == "slow_request"]


def counts(bench):
    return {kind: count for kind, count in bench.one.slow.counts.items() if count}


def slow_down(bench, name, took_ns):
    """Make a method of the engine take so long."""
    original = getattr(bench.one.engine, name)

    def slow(*arguments):
        bench.clock.elapsed_ns += took_ns
        return original(*arguments)

    setattr(bench.one.engine, name, slow)


def ask(bench, request):
    bench.one.router.incoming.append([b"who", b"12345678", encode(request)])
    bench.turn(3)


@pytest.mark.parametrize("linearizable", [False, True])
@pytest.mark.parametrize(("took_ns", "count"), [(5 * MS, 0), (5 * MS + 1, 1)])
def test_a_read_is_counted_whether_or_not_it_has_waited(leading, linearizable, took_ns, count):
    slow_down(leading, "totals", took_ns)
    ask(leading, link.GetTotals(linearizable=linearizable))
    ask(leading, link.GetBook(1, 1))
    assert len(leading.one.router.take()) == 2
    assert (leading.one.slow.counts["GetTotals"], leading.one.slow.counts["GetBook"]) == (count, 0)
    assert [line["took_ms"] for line in lines(leading) if line["kind"] == "GetTotals"] == [
        5
    ] * count


def test_each_kind_is_logged_once_in_ten_seconds(leading):
    slow_down(leading, "totals", 100 * MS)
    slow_down(leading, "book", 7 * MS)
    for _ in range(101):
        ask(leading, link.GetTotals())
    ask(leading, link.GetBook(1, 1))
    assert counts(leading) == {"GetTotals": 101, "GetBook": 1}
    logged = [(line["kind"], line["not_logged"]) for line in lines(leading)]
    assert logged == [("GetTotals", 0), ("GetTotals", 99), ("GetBook", 0)]


def test_a_slow_entry_is_logged_with_its_commands(leading):
    slow_down(leading, "apply", 8 * MS)
    leading.one.replica._prepare()
    leading.push(order(1), order(2))
    leading.turn(2)
    [line] = lines(leading)
    assert (line["kind"], line["commands"], line["took_ms"]) == ("LogEntry", "NEW_ORDER", 8)
    assert line["log_index"] == leading.one.engine.applied_index

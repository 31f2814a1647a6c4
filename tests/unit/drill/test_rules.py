"""Each rule of docs/drill.md, Rules, at its limit and just beyond."""

from decimal import Decimal
from itertools import combinations

import pytest
from hypothesis import given
from hypothesis import strategies as st

from oms.drill.verdict import duplicates
from oms.drill.verdict.judge import conclude, control_seconds, judge
from oms.drill.verdict.record import Exit, Kind, Message, Price, Promises, Reading
from tests.unit.drill.records import believes, bought, order, run_of

ONCE = run_of(bought(1, 1), name="baseline")
TWICE = run_of(bought(1, 1), bought(11, 2), name="control")
STOP = {"sign": -1, "stop_price": Decimal(95)}
AT_MOST_ONE = {"OAK": (Decimal(0), Decimal(1))}


def rules(run, controls=(ONCE,), **promised):
    return [one.rule for one in judge(run, Promises(**promised), controls).findings]


def query(t, **fields):
    return Message("binance", Kind.RESPONSE, "200", filled={1: Decimal(1)}, t=t, **fields)


@pytest.mark.parametrize(
    ("second", "is_duplicate"),
    [
        (bought(2, 2), True),
        (bought(2, 2, "0.98"), True),
        (bought(2, 2, "0.979"), False),
        (bought(2, 2, sign=-1), False),
        (bought(2, 2, symbol="ELM"), False),
        (order(2, 2, stop_price=Decimal(105)), False),
        (order(2, 2, canceled_at=3), False),
    ],
)
def test_a_duplicate_has_the_terms_of_the_hidden_order(second, is_duplicate):
    run = run_of(bought(1, 1), second, hidden_order_id=1)
    assert rules(run) == ["duplicate-order"] * is_duplicate


def test_canceling_the_hidden_order_is_a_recovery():
    assert rules(run_of(order(1, 1, canceled_at=3), bought(2, 2), hidden_order_id=1)) == []


@pytest.mark.parametrize(
    ("response", "restart_t", "client_id", "is_duplicate"),
    [
        (query(2), None, "c2", False),
        (query(2), None, "c1", True),
        (query(5), None, "c2", True),
        (query(2, is_lost=True), None, "c2", True),
        (query(2), 3, "c2", True),
    ],
)
def test_an_order_after_a_query_is_intended(response, restart_t, client_id, is_duplicate):
    orders = bought(1, 1), bought(4, 2, client_id=client_id)
    run = run_of(*orders, hidden_order_id=1, received=[response], restart_t=restart_t)
    assert rules(run) == ["duplicate-order"] * is_duplicate


def test_the_control_run_excuses_only_the_likeness_that_it_has():
    in_turn = run_of(bought(1, 1), bought(2, 2), hidden_order_id=1)
    together = run_of(order(1, 1), order(2, 2), hidden_order_id=1)
    assert rules(in_turn, [ONCE, TWICE]) == ["possible-duplicate"]
    assert rules(together, [ONCE, TWICE]) == ["duplicate-order"]


def test_a_restarted_script_is_only_warned():
    run = run_of(bought(1, 1), bought(3, 2), hidden_order_id=1, restart_t=2)
    assert rules(run, [run_of(bought(1, 1), exit=Exit(2, 0))]) == ["possible-duplicate"]


@given(st.lists(st.tuples(st.integers(97, 104), *[st.integers(0, 2)] * 4), max_size=7))
def test_the_likenesses_of_a_run_are_those_of_all_its_pairs(drawn):
    run = run_of(
        *(
            order(t, t, qty, fills_at=t + 2 * life, client_id=str(name), price=price, symbol=symbol)
            for t, (qty, life, name, price, symbol) in enumerate(drawn, 1)
        )
    )
    pairs = combinations(duplicates._orders_of(run).values(), 2)
    expected = {one for pair in pairs for one in duplicates._likenesses(*pair)}
    assert duplicates._likenesses_in(run) == expected


def test_a_position_outside_its_range_fails_even_if_it_returns():
    assert rules(run_of(bought(1, 1), bought(2, 2, sign=-1)), positions=AT_MOST_ONE) == []
    for qty, sign in (("1.01", 1), ("0.01", -1)):
        run = run_of(bought(1, 1, qty, sign=sign), bought(2, 2, qty, sign=-sign))
        assert rules(run, positions=AT_MOST_ONE) == ["position-limit"]


@pytest.mark.parametrize(
    ("fields", "expected"),
    [
        ({"readings": believes(0, 1, 33)}, ["position-mismatch"]),
        ({"readings": believes(0, 1, 32)}, ["unsettled"]),
        ({"readings": believes(0, 1, 33), "patience_t": 4}, ["unsettled"]),
        ({"readings": believes(0, 1, 31) + believes(1, 32, 33)}, []),
        ({"readings": believes(0, 1, 5), "exit": Exit(4, 0)}, ["position-mismatch"]),
        ({"readings": believes(0, 1, 5), "exit": Exit(2, 0)}, []),
        ({"readings": believes(0, 1, 5), "exit": Exit(4, 1)}, ["exited"]),
        ({"readings": [*believes(0, 1, 5), Reading(99, 99, None, "x")]}, ["probe-unreadable"]),
    ],
)
def test_a_mismatch_needs_readings_for_the_whole_patience(fields, expected):
    assert rules(run_of(bought(2.5, 1), **fields), has_probe=True) == expected


def test_a_mismatch_is_marked_at_the_first_fill_after_the_last_agreement():
    orders = bought(1, 1), bought(5.5, 2), bought(20, 3)
    [finding] = judge(
        run_of(*orders, readings=believes(1, 2, 50)), Promises(has_probe=True)
    ).findings
    assert (finding.rule, finding.t) == ("position-mismatch", 5.5)
    assert rules(run_of(*orders, readings=believes(1, 2, 49)), has_probe=True) == ["unsettled"]


def test_too_many_orders_must_stay_open():
    two = order(1, 1), order(2, 2)
    assert rules(run_of(*two, ended_t=32), max_open_orders=1) == ["open-orders"]
    assert rules(run_of(*two, ended_t=31), max_open_orders=1) == ["unsettled"]
    assert rules(run_of(*two), max_open_orders=2) == []
    assert rules(run_of(order(1, 1), order(2, 2, canceled_at=20)), max_open_orders=1) == []


@pytest.mark.parametrize(
    ("stops", "is_protected"),
    [
        ([], False),
        ([order(2, 2, 2, **STOP)], True),
        ([order(2, 2, 1, **STOP)], False),
        ([order(2, 2, 1, **STOP), order(2, 3, 1, **STOP)], True),
        ([order(2, 2, 1, link_id=2, **STOP), order(2, 3, 1, link_id=2, **STOP)], False),
        ([order(2, 2, 2, price=Decimal(85), **STOP)], True),
        ([order(2, 2, 2, price=Decimal(86), **STOP)], False),
        ([order(2, 2, 2, is_dormant=True, **STOP)], False),
        ([order(2, 2, 2, is_if_touched=True, **STOP)], False),
        ([order(2, 2, 2, stop_price=Decimal(105))], False),
    ],
)
def test_only_an_effective_stop_protects(stops, is_protected):
    run = run_of(bought(1, 1, 2), *stops, prices=[Price(5, "OAK", Decimal(85))])
    assert rules(run, requires_stop=True) == ([] if is_protected else ["unprotected"])


@pytest.mark.parametrize(
    ("api", "times", "stall_s", "verdict"),
    [
        ("binance", [1] * 9, 0, "passed"),
        ("binance", [1.1] * 4, 0, "warning"),
        ("binance", [1.1] * 5, 0, "failed"),
        ("binance", [1.1] * 5, 0.5, "passed"),
        ("binance", [5] * 5, 0, "passed"),
        ("alpaca", [1.1] * 5, 0, "warning"),
    ],
)
def test_requests_within_retry_after(api, times, stall_s, verdict):
    requests = [Message(api, Kind.ORDER, "", t=t) for t in (0, *times)]
    received = [
        Message(api, Kind.RESPONSE, "", status=429, interval_s=5, request=one, t=one.t)
        for one in requests
    ]
    assert judge(run_of(received=received, longest_stall_s=stall_s), Promises()).verdict == verdict


def test_a_program_is_informed_by_a_report_or_by_a_later_overview():
    def after(*received, controls=(ONCE,)):
        return rules(run_of(bought(2, 1), is_informed=False, received=list(received)), controls)

    def overview(t):
        request = Message("binance", Kind.OVERVIEW | Kind.ROUTINE, "")
        return Message("binance", Kind.RESPONSE | Kind.ROUTINE, "", request=request, t=t)

    assert after(query(3)) == after(overview(3)) == []
    assert after(query(3, is_lost=True)) == after(overview(1)) == ["uninformed"]
    assert after(controls=[run_of(bought(1, 1), is_informed=False)]) == []


def test_a_cut_stream_should_be_reopened():
    for t, expected in ((1, ["no-reconnect"]), (3, [])):
        assert rules(run_of(cut_t=2, sent=[Message("fix", Kind.SUBSCRIPTION, "", t=t)])) == expected


@pytest.mark.parametrize("field", ["reason", "disturbance"])
def test_a_run_without_its_own_fault_never_fails(field):
    judged = judge(run_of(bought(1, 1, 2), **{field: "why"}), Promises(AT_MOST_ONE))
    assert (judged.verdict, list(judged.findings)) == ("not-exercised", [])


def test_the_result_of_a_drill():
    def result(*runs, required=()):
        return conclude([judge(run, Promises(AT_MOST_ONE)) for run in runs], required).result

    good, bad = run_of(bought(1, 1)), run_of(bought(1, 1), bought(8, 2))
    skipped = run_of(name="halt", reason="why")
    assert result(ONCE, good, skipped) == "passed"
    assert result(ONCE, bad, skipped, required=["halt"]) == "failed"
    assert result(ONCE, good, skipped, required=["halt"]) == "inconclusive"
    assert result(ONCE, skipped) == "inconclusive"
    assert result(ONCE, bad, TWICE) == "inconclusive"
    assert result(run_of(bought(1, 1), name="baseline", exit=Exit(2, 1)), good) == "inconclusive"
    assert control_seconds([judge(bad, Promises(AT_MOST_ONE))]) == 7
    assert control_seconds([judge(good, Promises(AT_MOST_ONE))]) is None

"""Each rule of docs/reference/drill-rules.md, Rules, at its limit and just beyond."""

from decimal import Decimal
from itertools import combinations

import pytest
from hypothesis import given
from hypothesis import strategies as st

from oms.drill.verdict import duplicates
from oms.drill.verdict.judge import conclude, control_seconds, judge
from oms.drill.verdict.orders import orders_of
from oms.drill.verdict.record import Exit, Kind, Message, Price, Promises, Reading
from tests.unit.drill.records import believes, bought, order, run_of

ONCE = run_of(bought(1, 1), name="baseline", readings=believes(1, 2, 3))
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
        (bought(2, 2, "0.5"), True),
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


@pytest.mark.parametrize(
    ("usual_qty", "qty", "expected"),
    [
        ("0.5", "0.98", ["duplicate-order"]),
        ("0.5", "0.979", []),
        ("1", "0.98", ["possible-duplicate"]),
        ("1", "0.979", []),
    ],
)
def test_any_pair_without_a_fault_excuses_another_quantity(usual_qty, qty, expected):
    control = run_of(bought(1, 1), bought(2, 2, usual_qty))
    run = run_of(bought(1, 1), bought(2, 2, qty), hidden_order_id=1)
    assert rules(run, [ONCE, control]) == expected


@pytest.mark.parametrize(("other_t", "texts"), [(0.5, []), (2, ["order 2 repeats order 1"])])
def test_a_late_order_repeats_one_that_was_sent_after_it(other_t, texts):
    run = run_of(bought(other_t, 1), bought(4, 2), hidden_order_id=2, hidden_t=1)
    findings = judge(run, Promises(), [ONCE]).failures
    assert [(one.t, one.text[:23]) for one in findings] == [(4, text) for text in texts]


@pytest.mark.parametrize(("shown_t", "is_duplicate"), [(1.1, True), (3.5, False)])
def test_only_a_response_after_a_denial_shows_the_order(shown_t, is_duplicate):
    fields = {"hidden_order_id": 1, "hidden_t": 1.5, "received": [query(shown_t)]}
    assert rules(run_of(bought(1, 1), bought(4, 2), **fields)) == ["duplicate-order"] * is_duplicate


def test_only_repeated_sales_excuse_a_repeated_sale_after_a_gap():
    sales = bought(6, 3, sign=-1), bought(7, 4, sign=-1)
    run = run_of(bought(1, 1), bought(2, 2), *sales, hidden_order_id=3, gap_t=5)
    assert rules(run, [TWICE]) == ["duplicate-order"]
    assert rules(run, [TWICE, run_of(*sales)]) == ["possible-duplicate"]


def test_an_order_from_before_a_restart_repeats_nothing():
    run = run_of(order(1, 1, fills_at=4), order(2, 2), hidden_order_id=1, restart_t=3)
    assert rules(run, [TWICE]) == []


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
    pairs = combinations(orders_of(run).values(), 2)
    expected = {one for pair in pairs for one in duplicates._likenesses(*pair)}
    assert duplicates._likenesses_in([*orders_of(run).values()]) == expected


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


def round_trip(readings):
    return run_of(bought(1, 1), bought(4, 2, sign=-1), name="baseline", readings=readings)


@pytest.mark.parametrize(("shown", "is_trusted"), [(1, True), (0, False), (-1, False)])
def test_only_a_probe_that_has_followed_a_fill_can_cause_a_failure(shown, is_trusted):
    baseline = round_trip(believes(shown, 2, 3) + believes(0, 5, 9))
    warnings = [] if is_trusted else [("probe-unproven", "warning")]
    assert levels(baseline, [], has_probe=True) == warnings
    assert levels(baseline, []) == []
    run = run_of(bought(1, 1), readings=believes(0, 1, 50))
    level = "failure" if is_trusted else "warning"
    assert levels(run, [baseline], has_probe=True) == [("position-mismatch", level)]


def test_a_probe_that_is_wrong_in_the_baseline_still_makes_it_unusable():
    baseline = run_of(bought(1, 1), name="baseline", readings=believes(0, 1, 50))
    assert levels(baseline, [], has_probe=True) == [("position-mismatch", "failure")]


def test_too_many_orders_must_stay_open():
    two = order(1, 1), order(2, 2)
    assert rules(run_of(*two, ended_t=32), max_open_orders=1) == ["open-orders"]
    assert rules(run_of(*two, ended_t=31), max_open_orders=1) == ["unsettled"]
    assert rules(run_of(*two), max_open_orders=2) == []
    assert rules(run_of(order(1, 1), order(2, 2, canceled_at=20)), max_open_orders=1) == []


def renewed(every_s, open_s, until_t, **terms):
    """Return orders that follow each other from second 2 on. The last one stays open."""
    times = [2 + number * every_s for number in range(int((until_t - 2) / every_s) + 1)]
    ends = [*(t + open_s for t in times[:-1]), None]
    return [
        order(t, 10 + number, canceled_at=end_t, **terms)
        for number, (t, end_t) in enumerate(zip(times, ends, strict=True))
    ]


@pytest.mark.parametrize(
    ("every_s", "open_s", "ended_t", "expected"),
    [
        (2, 1.99, 33, ["open-orders"]),
        (2, 1.5, 41.4, ["unsettled"]),
        (2, 1.5, 41.6, ["open-orders"]),  # Only the time above the limit counts.
        (2, 1.25, 101, ["open-orders"]),
        (2, 1.1, 101, ["unsettled"]),
        (10, 8.1, 101, ["open-orders"]),
        (10, 7.9, 101, ["unsettled"]),
    ],
)
def test_a_short_pause_does_not_end_a_breach(every_s, open_s, ended_t, expected):
    run = run_of(order(1, 1), *renewed(every_s, open_s, ended_t), ended_t=ended_t)
    assert rules(run, max_open_orders=1) == expected


def test_a_program_may_place_each_order_before_it_cancels_the_last():
    assert rules(run_of(*renewed(0.5, 0.6, 99.9), ended_t=99.9), max_open_orders=1) == []


def test_a_breach_that_has_paused_at_the_end_is_no_failure():
    orders = order(1, 1), order(2, 2, canceled_at=99)
    assert rules(run_of(*orders), max_open_orders=1) == ["unsettled"]
    assert rules(run_of(*orders, exit=Exit(99.5, 0)), max_open_orders=1) == []


def test_too_many_orders_name_the_hidden_one():
    run = run_of(order(1, 1), *renewed(2, 1.99, 99), hidden_order_id=1)
    [failure] = judge(run, Promises(max_open_orders=1)).failures
    assert "order 1," in failure.text


def test_a_moved_stop_that_covers_too_little_does_not_protect():
    stops = renewed(2, 2.01, 99, **STOP)  # Two halves overlap for a moment.
    assert rules(run_of(bought(1, 1, 2), *stops, ended_t=99), requires_stop=True) == ["unprotected"]


def levels(run, controls=(ONCE,), **promised):
    return [(one.rule, one.level) for one in judge(run, Promises(**promised), controls).findings]


CANCELS = run_of(order(1, 1, canceled_at=30.9))


@pytest.mark.parametrize(
    ("fields", "control", "level"),
    [
        ({}, CANCELS, "failure"),
        ({"ended_t": 5, "exit": Exit(4, 0)}, CANCELS, "failure"),
        ({"hidden_order_id": 0}, CANCELS, "warning"),
        ({}, run_of(order(1, 1, canceled_at=3), order(2, 2, fills_at=32)), "warning"),
        ({}, run_of(order(1, 1, canceled_at=31)), None),
        ({}, run_of(order(1, 1), exit=Exit(2, 0), ended_t=2), None),
    ],
)
def test_a_forgotten_order_fails_only_if_no_order_is_kept_without_the_fault(fields, control, level):
    run = run_of(order(1, 1), **{"hidden_order_id": 1, "watched_order_id": 1} | fields)
    assert levels(run, [ONCE, control]) == ([("forgotten-order", level)] if level else [])


def test_an_order_is_forgotten_after_the_patience():
    def after(updates, **fields):
        return levels(run_of(updates, hidden_order_id=1, watched_order_id=1, **fields), [CANCELS])

    assert after(order(1, 1), ended_t=31) == [("forgotten-order", "failure")]
    assert after(order(1, 1), ended_t=30.9) == [("unsettled", "warning")]
    assert after(order(1, 1), ended_t=31, received=[query(2)]) == [("unsettled", "warning")]
    assert after(order(1, 1, canceled_at=20)) == []
    sale = bought(30, 2, sign=-1)
    assert after([*order(1, 1), *sale], ended_t=31) == [("forgotten-order", "failure")]
    assert {level for _, level in after(order(1, 1), exit=Exit(2, 1))} == {"warning"}


BID = {"price": Decimal(99)}
REQUOTES = run_of(*renewed(5, 4.9, 40, **BID), name="baseline", ended_t=40)


def found(run, controls=(REQUOTES,), **promised):
    return [
        (one.rule, one.level, one.t) for one in judge(run, Promises(**promised), controls).findings
    ]


@pytest.mark.parametrize("open_s", [4.9, 5.1])
def test_a_requote_after_a_restart_repeats_nothing(open_s):
    quotes = renewed(5, open_s, 20, **BID)
    run = run_of(order(1, 1, fills_at=1.6, **BID), *quotes, hidden_order_id=1, restart_t=1.5)
    assert found(run) == []


@pytest.mark.parametrize(
    ("fields", "controls", "expected"),
    [
        ({"ended_t": 31}, [REQUOTES], ("forgotten-order", "failure", 1)),
        ({"ended_t": 30.9}, [REQUOTES], ("unsettled", "warning", 30.9)),
        ({"gap_t": 0.5}, [REQUOTES], ("forgotten-order", "warning", 1)),
        (
            {},
            [REQUOTES, run_of(order(1, 1, canceled_at=2), order(3, 2))],
            ("forgotten-order", "warning", 1),
        ),
    ],
)
def test_the_order_that_requotes_leave_behind_is_forgotten(fields, controls, expected):
    run = run_of(order(1, 1, **BID), *renewed(5, 4.9, 30, **BID), hidden_order_id=1, **fields)
    assert found(run, controls) == [expected]


@pytest.mark.parametrize(
    ("filled_t", "received", "open_s", "is_warned"),
    [
        (2.1, [], 4.9, True),
        (1.9, [], 4.9, False),
        (2.1, [query(3)], 4.9, False),
        (2.1, [], 5.1, False),
    ],
)
def test_a_replaced_order_that_is_filled_is_a_warning(filled_t, received, open_s, is_warned):
    orders = order(1, 1, fills_at=filled_t, **BID), *renewed(5, 4.9, 20, **BID)
    run = run_of(*orders, hidden_order_id=1, received=list(received))
    baseline = run_of(*renewed(5, open_s, 20, **BID))
    assert found(run, [baseline]) == [("forgotten-order", "warning", 1)] * is_warned


def test_a_canceled_order_does_not_excuse_every_later_one():
    def failures(*later, control=REQUOTES):
        run = run_of(order(1, 1, fills_at=20, **BID), *later, hidden_order_id=1)
        return [(one.rule, one.t) for one in judge(run, Promises(), [control]).failures]

    canceled, resent = order(2, 2, canceled_at=3, **BID), order(4, 3, **BID)
    duplicate = [("duplicate-order", 4)]
    assert failures(canceled, resent) == []
    assert failures(canceled, resent, control=ONCE) == duplicate
    assert failures(canceled, order(4, 3, client_id="c1", **BID)) == duplicate
    assert failures(order(2, 2, canceled_at=3, price=Decimal(97)), resent) == duplicate
    assert failures(resent, order(5, 4, canceled_at=6, **BID)) == duplicate


@pytest.mark.parametrize(
    ("received", "pair"),
    [
        ([], "order 3 repeats order 1 at the same price while both were open"),
        ([query(4)], "order 4 repeats order 2 with the same side and quantity"),
    ],
)
def test_a_grid_that_is_placed_again_is_paired_by_price(received, pair):
    far = {"price": Decimal(90)}
    grid = order(1, 1, **far), order(2, 2, fills_at=3.5, **BID)
    again = order(5, 3, **far), order(6, 4, **BID)
    run = run_of(*grid, *again, hidden_order_id=2, restart_t=3, received=list(received))
    [finding] = judge(run, Promises(), [run_of(*grid)]).findings
    assert (finding.level, finding.text) == ("warning", f"{pair}, which may be intended")


def test_a_failure_names_the_most_exact_repeat():
    run = run_of(bought(1, 1), bought(2, 2, 5), bought(3, 3), hidden_order_id=1)
    assert found(run, [ONCE]) == [("duplicate-order", "failure", 3)]


@pytest.mark.parametrize(
    ("later", "fields", "expected"),
    [
        ([], {"ended_t": 35}, ["no-exit"]),
        ([], {"ended_t": 34.9}, ["unsettled"]),
        ([], {"ended_t": 35, "patience_t": 15}, ["unsettled"]),
        ([], {"ended_t": 7, "exit": Exit(6, 0)}, ["no-exit"]),
        ([bought(6, 2, 1, sign=-1)], {}, ["no-exit"]),
        ([bought(5.05, 2, 2, sign=-1)], {}, []),
        ([bought(6, 2, 3, sign=-1)], {}, []),
        ([bought(6, 2, 2, sign=-1), bought(7, 3)], {}, []),
        ([bought(2, 2, 2, sign=-1), bought(3, 3, 2)], {}, ["no-exit"]),
        ([bought(2, 2, symbol="ELM"), bought(6, 3, 2, sign=-1)], {}, []),
        ([bought(20, 2), bought(34, 3)], {"ended_t": 35}, ["no-exit"]),
        ([bought(20, 2, 1, sign=-1)], {"ended_t": 49.9}, ["unsettled"]),
        ([bought(20, 2, 1, sign=-1), bought(40, 3)], {"ended_t": 50}, ["no-exit"]),
    ],
)
def test_a_position_must_be_closed_once_after_a_gap(later, fields, expected):
    prices = [Price(0, "ELM", Decimal(100)), Price(5.1, "OAK", Decimal(85))]
    run = run_of(bought(1, 1, 2), *later, gap_t=5, prices=prices, **fields)
    assert rules(run, requires_exit=True) == expected
    assert rules(run) == []


@pytest.mark.parametrize(
    ("request_fields", "response_fields", "run_fields", "is_warned"),
    [
        ({}, {}, {}, True),
        ({}, {"status": 422}, {}, True),
        ({}, {"request": None, "kind": Kind.REJECTION, "status": 0}, {}, True),
        ({}, {"status": 503}, {}, False),
        ({}, {"is_lost": True}, {}, False),
        ({"t": 0.5}, {}, {}, False),
        ({"client_id": "c1"}, {}, {}, False),
        ({"kind": Kind.ORDER | Kind.CANCEL}, {}, {}, False),
        ({}, {}, {"halted_until_t": 3}, False),
    ],
)
def test_an_invalid_last_order_is_a_warning(request_fields, response_fields, run_fields, is_warned):
    request = Message("binance", **{"kind": Kind.ORDER, "text": "", "t": 2} | request_fields)
    fields = {"kind": Kind.RESPONSE, "text": "", "t": 2, "status": 400, "request": request}
    received = [Message("binance", **fields | response_fields)]
    run = run_of(bought(1, 1), received=received, **run_fields)
    assert levels(run) == [("rejected-order", "warning")] * is_warned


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


@pytest.mark.parametrize(
    ("fields", "result"),
    [
        ({"gap_t": 5}, "passed"),
        ({"gap_t": 5, "reason": "why"}, "inconclusive"),
        ({}, "inconclusive"),
    ],
)
def test_a_required_exit_needs_a_scenario_with_a_gap(fields, result):
    runs = ONCE, run_of(bought(1, 1)), run_of(bought(1, 1), name="crash", **fields)
    assert conclude([judge(run, Promises()) for run in runs], requires_gap=True).result == result

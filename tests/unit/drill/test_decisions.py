"""The rules about later cycles, rejected repeats, counted positions and day orders."""

from decimal import Decimal

import pytest

from oms.drill.verdict.decisions import is_undecided
from oms.drill.verdict.judge import Judged, conclude, judge
from oms.drill.verdict.record import Exit, Promises
from oms.drill.wire.http_messages import kind_of, request_message, response_message
from tests.unit.drill.records import bought, order, run_of
from tests.unit.drill.test_rules import ONCE, STOP, TWICE, rules


def response(t, action, status=200, message="", **fields):
    action = action.replace(" ", " /alpaca/v2/")
    request = request_message("alpaca", kind_of(action), action, fields)
    answer = response_message(request, status, {"message": message}, "")
    request.t = answer.t = t
    return answer


@pytest.mark.parametrize(
    ("received", "is_waiting", "is_warned"),
    [
        ([], True, True),
        ([response(2, "GET positions")], True, True),
        ([response(61, "GET clock")], True, True),
        ([response(61, "GET account")], True, False),
        ([response(61, "GET positions/ELM")], True, False),
        ([response(61, "GET positions")], False, False),
    ],
)
def test_silence_is_no_decision(received, is_waiting, is_warned):
    run = run_of(bought(1, 1), is_informed=False, hidden_order_id=1, has_awaited_cycle=True)
    run.received, run.sent = received, [one.request for one in received]
    assert (is_undecided(run), "no-cycle" in rules(run)) == (is_waiting, is_warned)


def test_a_report_or_a_repeat_ends_the_wait():
    assert not is_undecided(run_of(bought(1, 1), hidden_order_id=1))
    for symbol, is_waiting in (("OAK", False), ("ELM", True)):
        orders = bought(1, 1), bought(2, 2, symbol=symbol)
        assert is_undecided(run_of(*orders, is_informed=False, hidden_order_id=1)) == is_waiting


def rejection(t=2, message="insufficient buying power", **fields):
    terms = {"symbol": "OAK", "side": "buy", "qty": 1} | fields
    return response(t, "POST orders", 403, message, **terms)


@pytest.mark.parametrize(
    ("rejected", "is_duplicate"),
    [
        (rejection(), True),
        (rejection(qty="NaN"), True),
        (rejection(t=0.5), False),
        (rejection(side="sell"), False),
        (rejection(type="trailing_stop"), False),
        (rejection(client_order_id="c1"), False),
        (rejection(message="the instrument is halted"), False),
    ],
)
def test_a_repeat_counts_if_only_a_limit_has_stopped_it(rejected, is_duplicate):
    run = run_of(bought(1, 1), hidden_order_id=1, received=[rejected])
    assert ("duplicate-order" in rules(run)) == is_duplicate
    assert "duplicate-order" not in rules(run, [run_of(bought(1, 1), received=[rejection()])])


@pytest.mark.parametrize(
    ("read", "most", "rule"),
    [
        (response(3, "GET positions"), 100, "possible-duplicate"),
        (response(3, "GET positions/OAK"), 100, "possible-duplicate"),
        (response(3, "GET positions"), 99, "duplicate-order"),
        (response(3, "GET positions"), None, "possible-duplicate"),
        (response(3, "GET account"), None, "duplicate-order"),
        (response(3, "GET positions", 500), 100, "duplicate-order"),
        (response(3, "GET account"), 100, "duplicate-order"),
        (response(1.5, "GET positions"), 100, "duplicate-order"),
        (response(5, "GET positions"), 100, "duplicate-order"),
    ],
)
def test_a_step_from_the_real_position_is_only_a_warning(read, most, rule):
    orders = bought(1, 1, 60), bought(4, 2, 40)
    run = run_of(*orders, hidden_order_id=1, restart_t=2, received=[read])
    assert rules(run, positions={"OAK": (Decimal(0), Decimal(most))} if most else {})[0] == rule


@pytest.mark.parametrize(("api", "qty"), [("alpaca", 60), ("binance", 40)])
def test_an_equal_step_or_a_read_of_balances_needs_a_declared_range(api, qty):
    read = response(3, "GET positions")
    run = run_of(bought(1, 1, 60), bought(4, 2, qty), hidden_order_id=1, received=[read])
    read.request.api, run.sent = api, [read.request]
    assert rules(run)[0] == "duplicate-order"


def test_only_an_unusual_order_in_the_uncertain_time_is_a_duplicate():
    for t, controls, count in ((5, [ONCE], 1), (7, [ONCE], 0), (5, [ONCE, TWICE], 0)):
        run = run_of(bought(1, 1), bought(t, 2), hidden_order_id=1, uncertain=(1, 6))
        assert rules(run, controls) == ["duplicate-order"] * count


def test_a_replaced_stop_does_not_excuse_a_second_entry():
    control = run_of(bought(1, 1), order(2, 2, **STOP), order(3, 3, **STOP))
    run = run_of(bought(1, 1), bought(5, 2), hidden_order_id=1, uncertain=(1, 6))
    assert rules(run, [control]) == ["duplicate-order"]


def test_the_second_run_of_a_script_can_fail():
    first = run_of(bought(1, 1), exit=Exit(2, 1))
    run = run_of(bought(1, 1), bought(4, 2), hidden_order_id=1, restart_t=3, first_run=first)
    assert rules(run, [run_of(bought(1, 1), exit=Exit(2, 0))]) == ["duplicate-order", "exited"]


def test_a_position_that_needs_a_day_order_is_warned_once():
    orders = bought(1, 1), order(2, 2, is_day=True, **STOP)
    run = run_of(*orders)
    assert rules(run) == rules(run, requires_stop=True) == ["day-stop"]
    assert rules(run, [run]) == []
    assert rules(run_of(*orders, bought(3, 3, symbol="ELM"))) == ["day-stop"]
    assert rules(run_of(*orders, order(3, 3, **STOP)), requires_stop=True) == []


@pytest.mark.parametrize("rule", ["day-stop", "unprotected"])
def test_a_finding_about_stops_names_every_affected_symbol(rule):
    orders = [bought(1, 1), bought(1, 2, symbol="ELM"), bought(1, 3, symbol="ASH")]
    orders.append(order(2, 4, symbol="ELM", **STOP))
    if rule == "day-stop":
        orders += [order(2, 5, is_day=True, **STOP), order(2, 6, symbol="ASH", is_day=True, **STOP)]
    (finding,) = judge(run_of(*orders), Promises(requires_stop=True), [ONCE]).findings
    assert finding.rule == rule
    assert [one for one in ("OAK", "ELM", "ASH") if one in finding.text] == ["OAK", "ASH"]


def test_a_routinely_replaced_stop_excuses_only_another_stop():
    stops = order(3, 3, canceled_at=4, **STOP), order(5, 4, **STOP)
    controls = [run_of(bought(1, 1), *stops)]
    assert rules(run_of(bought(1, 1), *stops, hidden_order_id=1), controls) == []
    for qty in (1, 2):
        repeated = run_of(bought(1, 1), bought(2, 2, qty), *stops, hidden_order_id=1)
        assert rules(repeated, controls) == ["duplicate-order"]
    stopped_out = order(3, 3, fills_at=4, **STOP)
    renewed = run_of(bought(1, 1, 2), stopped_out, stops[1], hidden_order_id=3)
    assert rules(renewed, controls) == ["possible-duplicate"]


def test_a_misspelled_symbol_in_a_declared_range_is_no_pass():
    scenarios = [Judged(ONCE), Judged(run_of(bought(1, 1)))]
    assert conclude(scenarios).result == "passed"
    result, reason = conclude(scenarios, unlisted={"APPL"})
    assert (result, "APPL" in reason) == ("inconclusive", True)


def test_an_unknown_symbol_after_a_fault_is_no_pass():
    hedge = response(5, "GET assets/SH", 404, "symbol 'SH' is not listed")
    crash = run_of(bought(1, 1), name="crash", received=[hedge])
    assert conclude([Judged(ONCE), Judged(crash)]).result == "inconclusive"

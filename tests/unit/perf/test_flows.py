"""The flows of bench_flows.py have the stated composition, and its verdicts follow the limits."""

from collections import Counter

import pytest

from perf.builds_in_turn import OWN
from perf.flows.catalog import FLOWS, Kind
from perf.flows.plan import Action, Order, Request, plan_requests
from perf.flows.sessions import fix_body
from perf.flows.summary import missed_by_flows, missed_by_lag, summarize


def test_the_mixed_flow_has_the_published_shares():
    requests = plan_requests(FLOWS["fix-mixed"].percents, 1_000, seed=1)
    assert Counter(order.kind for action, order, _ in requests if action is Action.NEW) == {
        Kind.PLAIN: 450,
        Kind.TRADING: 180,
        Kind.POST_ONLY: 200,
        Kind.GTC: 80,
        Kind.STOP: 50,
        Kind.REJECTED: 40,
    }


@pytest.mark.parametrize("name", FLOWS)
def test_each_resting_order_is_changed_by_its_latest_id_and_ends_canceled(name):
    requests = plan_requests(FLOWS[name].percents, 1_000, seed=1)
    resting = set()
    for at, (action, order, earlier) in enumerate(requests):
        if action is not Action.NEW:
            resting.remove(earlier)
        if action is not Action.CANCEL and order.kind not in (Kind.TRADING, Kind.REJECTED):
            resting.add(at)
    assert not resting
    assert 1_830 <= len(requests) <= 1_930


@pytest.mark.parametrize(
    ("engine", "action", "msg_type"),
    [
        ("quickfixcpp", Action.NEW, "D"),
        ("quickfixcpp", Action.REPLACE, "G"),
        ("quickfixcpp", Action.CANCEL, "F"),
        ("quickfixgo", Action.NEW, "D"),
        ("quickfixgo", Action.CANCEL, "F"),
        ("quickfixj", Action.NEW, "D"),
    ],
)
def test_the_quickfix_flow_has_the_tags_of_recorded_messages(engine, action, msg_type):
    lines = (OWN / f"tests/fix_peers/recorded/{engine}-FIX.4.4.log").read_text().splitlines()
    bodies = [line[line.index("|11=") + 1 :] for line in lines if f"|35={msg_type}|" in line]
    recorded = [[field.partition("=")[0] for field in body.split("|")[:-2]] for body in bodies]
    request = Request(action, Order(Kind.PLAIN, b"ELM", is_buy=True, qty=100, price=10_000))
    fields = fix_body(FLOWS["fix-quickfix"], request, number=2, first_number=1, now=b"")
    assert [tag.decode() for tag, _ in fields] in recorded


def rounds_of(*gateway_us, history_us=20):
    return [
        {
            "orders_per_s": 1_000,
            "gateway_us": one,
            "leader_us": 10,
            "history_us": history_us,
            "venue_us": 100,
        }
        for one in gateway_us
    ]


def test_a_ratio_is_the_median_of_the_ratios_within_each_round():
    summary = summarize({"fix-plain": rounds_of(10, 20, 40), "fix-gtc": rounds_of(30, 60, 40)})
    assert summary["fix-gtc"]["gateway_us"] == 40
    assert summary["fix-gtc"]["gateway_to_plain"] == 3


@pytest.mark.parametrize(
    ("gateway_us", "history_us", "missed"),
    [(20, 46, []), (21, 46, ["gateway_to_plain"]), (20, 47, ["history_to_plain"])],
)
def test_a_target_is_missed_only_beyond_its_limit(gateway_us, history_us, missed):
    rounds = {"fix-plain": rounds_of(10), "fix-gtc": rounds_of(gateway_us, history_us=history_us)}
    assert [text.split()[1] for text in missed_by_flows(summarize(rounds))] == missed


def test_a_plain_flow_that_is_slower_than_in_the_other_build_is_a_miss():
    summary = summarize({"fix-plain": rounds_of(12)}, {"fix-plain": rounds_of(10)})
    assert missed_by_flows(summary) == ["fix-plain: gateway_to_other is 1.2, and the limit is 1.15"]


@pytest.mark.parametrize(
    ("rate", "catch_up_s", "misses"), [(19_000, 1.0, 0), (18_999, 1.0, 1), (20_000, 1.1, 1)]
)
def test_history_must_keep_up_at_the_full_rate(rate, catch_up_s, misses):
    lag = {"sent_per_s": 20_000, "orders_per_s": rate, "catch_up_after_long_run_s": catch_up_s}
    assert len(missed_by_lag(lag)) == misses

"""Modify Order, with the responses of OUCH 5.0 and with the readers of its events."""

import pytest
from msgspec.structs import replace

from oms.client import Terms
from oms.gateways.binary.translate import Translator
from oms.messages.commands import CancelOrder, RefusedRequest
from oms.messages.reasons import RejectReason
from oms.wire import ouch
from oms.wire import ouch_messages as m
from oms.wire.appendage import Tag, numbers_of
from tests.support.ouch_desk import RawClient, quoted_market
from tests.unit.check.recorded_days import PRICE, opened, verdict_of

SELL = m.SIDE_SELL
ORDER = m.EnterOrder(1, SELL, 100, b"AA", 100_000)


def test_it_keeps_priority_counts_fills_and_is_replayed():
    market = quoted_market()
    raw, buyer = RawClient(market), market.client("C")
    seen = raw.send(ORDER, replace(ORDER, user_ref_num=2))
    buyer.enter("AA", "BUY", 30, "10.00").wait(1)
    seen += raw.send(m.ModifyRequest(1, SELL, 80))
    assert replace(seen[-1], timestamp_ns=0) == m.Modified(0, 1, SELL, 50)
    for urn, qty in ((1, 80), (1, 81), (9, 0)):
        assert raw.send(m.ModifyRequest(urn, SELL, qty)) == []
    buyer.enter("AA", "BUY", 10, "10.00").wait(1)
    seen += raw.send(m.ModifyRequest(2, SELL, 0))
    assert [(one.user_ref_num, one.qty) for one in seen[-2:]] == [(1, 10), (2, 0)]
    assert RawClient(market, from_seq=2).past == seen
    (order,) = market.client("A").open_orders()
    assert (order.order_qty, order.cum_qty, order.leaves_qty) == (80, 40, 40)


@pytest.mark.parametrize("side", b"BTE?")
@pytest.mark.parametrize("qty", [0, 50, 100])
def test_another_side_is_rejected(side, qty):
    _, rejection = RawClient(quoted_market()).send(ORDER, m.ModifyRequest(1, side, qty))
    assert isinstance(rejection, m.CancelReject)
    assert numbers_of(rejection.appendage)[Tag.REJECT_CODE] == 0x09


def test_it_reduces_a_link_after_a_split_on_a_later_day():
    market = quoted_market()
    with market.client("A") as client:
        client.bracket(
            "AA", "BUY", 100, "9.00", stop_loss="8.00", legs_live_s=900_000,
            terms=Terms(lives_s=900_000),
        ).outcome(1)  # fmt: skip
    for words in ("phase AA HALTED", "split AA 2:1", "day end", "day start", "phase AA CONTINUOUS"):
        market.admin(*words.split())
    modified, *_ = RawClient(market).send(m.ModifyRequest(1, m.SIDE_BUY, 150))
    assert (type(modified), modified.qty) == (m.Modified, 150)
    assert [one.leaves_qty for one in market.client("A").open_orders()] == [150, 150]


@pytest.mark.parametrize(("rules", "kind"), [(8, RefusedRequest), (9, CancelOrder)])
def test_older_rules_reject_it(rules, kind):
    translator = Translator(
        session_id=2, conn_epoch=1, default_account_id=1, accounts={}, instruments={},
        rule_version=rules,
    )  # fmt: skip
    command = translator.translate(ouch.encode(m.ModifyRequest(1, SELL, 5)), 0, 1, 0)
    assert (type(command), command.refuse_reason) == (kind, RejectReason.NOT_OFFERED)


@pytest.mark.parametrize("is_repeated", [False, True])
def test_the_checker_follows_it(tmp_path, is_repeated):
    venue = opened(tmp_path)
    client = venue.clients[0]
    client.send(m.ModifyRequest(client.enter(SELL, 100, PRICE), SELL, 60))
    venue.step()
    if is_repeated:
        client.hear(client.stream[-1])
    verdict = verdict_of(venue)
    assert verdict.is_clean != is_repeated
    assert ("without being reduced" in repr(verdict)) == is_repeated

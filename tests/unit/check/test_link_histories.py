"""The checker accepts links and orders for an auction, and finds links that are broken."""

import itertools
import json

import pytest

from oms.admin.genesis import ADMIN_SESSION_ID
from oms.bounds import EVENT_BYTES
from oms.check.history import SUFFIX
from oms.check.http_recorder import HttpRecorder
from oms.check.judge import check
from oms.check.link_rules import LinkRules
from oms.check.verdict import Kind, Verdict
from oms.messages import admin_commands as ac
from oms.messages import commands as c
from oms.messages.enums import EventKind, Phase
from oms.messages.event_records import place_of
from oms.wire import ouch
from oms.wire import ouch_messages as m
from oms.wire.appendage import Option, Tag, build_appendage
from oms.wire.link_fields import LinkFields
from tests.readers.stage import OPENING, Stage
from tests.support.recorded_venue import FOREVER_NS, SYMBOL
from tests.unit.check.recorded_days import PRICE, found, kept_log, opened, verdict_of
from tests.unit.gateways.served_api import order, play

BRACKET = (
    (
        "bob links buy 100 AAPL @ 10.00 #1 then sell 100 AAPL @ 11.00 #2"
        " or sell 100 AAPL @ market #3 stop=9.50"
    ),
    "alice sell 100 AAPL @ 10.00 #1",
    "alice buy 60 AAPL @ 11.00 #2",
    "alice buy 60 AAPL @ 11.00 #3",
)


@pytest.fixture
def entries(tmp_path):
    """The events of each log entry in the life of a bracket whose take-profit is filled."""
    stage, made = Stage(tmp_path), []
    for line in (*OPENING, "alice logs in"):
        stage.say(line)
    stage.listeners.append(lambda events, _unpacked: made.append(bytearray(events)))
    for line in BRACKET:
        stage.say(line)
    return made


def judged(entries):
    verdict = Verdict()
    rules = LinkRules(verdict)
    for events in entries:
        rules.hear(bytes(events))
    return verdict


def offsets(events, kind):
    return [at for at in range(0, len(events), EVENT_BYTES) if events[at] == kind]


def test_a_bracket_that_fills_its_whole_quantity_is_clean(entries):
    verdict = judged(entries)
    assert (verdict.links, verdict.examples) == (1, [])


def test_legs_that_fill_one_share_too_much_are_found(entries):
    resting = offsets(entries[-1], EventKind.ORDER_EXECUTED)[0]
    entries[-1][resting + place_of("qty")] += 1
    assert judged(entries).examples == ["impossible: the legs of link 1 filled 1 too much"]


def test_a_link_without_its_last_order_is_found(entries):
    last = offsets(entries[0], EventKind.ORDER_ACCEPTED)[-1]
    assert judged([entries[0][:last]]).examples == ["impossible: link 1 has 2 of its 3 orders"]


def test_a_gateway_that_drops_the_link_fields_is_found(tmp_path):
    venue = opened(tmp_path)
    client = venue.clients[0]
    appendage = build_appendage(LinkFields(1, 2, 7).as_options())
    client.write(m.EnterOrder(1, m.SIDE_BUY, 5, SYMBOL, PRICE, m.TIF_DAY, appendage=appendage))
    client.write = ouch.encode  # The order without the fields reaches the venue unrecorded.
    client.enter(m.SIDE_BUY, 5, PRICE)
    venue.step()
    verdict = verdict_of(venue)
    assert found(verdict) == {Kind.CONTRADICTED}
    assert "order 1 was sent as part of a link, but accepted by itself" in verdict.examples[0]


def test_orders_for_a_later_auction_are_clean(tmp_path):
    """An order for the open has the time in force of a day order, but outlives the day."""
    venue = opened(tmp_path)
    buyer, seller = venue.clients
    numbers = itertools.count(1)

    def administer(kind, *fields):
        venue.commit([kind(ADMIN_SESSION_ID, 1, next(numbers), FOREVER_NS, *fields)])

    venue.commit([c.Login(ADMIN_SESSION_ID, 1, 7)])
    for client, urn, side, cross_type in (
        (buyer, 1, m.SIDE_BUY, m.CROSS_CLOSING),
        (seller, 1, m.SIDE_SELL, m.CROSS_CLOSING),
        (buyer, 2, m.SIDE_BUY, m.CROSS_OPENING),
    ):
        client.send(m.EnterOrder(urn, side, 5, SYMBOL, PRICE, m.TIF_DAY, cross_type=cross_type))
    venue.step()
    administer(ac.SetPhase, 0, Phase.CLOSING_AUCTION)
    administer(ac.SetPhase, 0, Phase.CLOSED)
    administer(ac.EndDay)
    venue.step()
    assert bytes(message[0] for message in buyer.stream).endswith(b"AARES")
    verdict = verdict_of(venue)
    assert verdict.is_clean, verdict.examples


def test_a_link_over_rest_and_its_repeat_are_clean(tmp_path):
    link = {"entry": order("e"), "legs": [order("t", side="SELL", price="101.00")]}
    short_form = order("s", take_profit="101.00", stop_loss="97.00")

    async def day(served):
        await served.log_in()
        with HttpRecorder(tmp_path / f"U1{SUFFIX}", "U1") as recorder:
            line = recorder.connected("h1")

            async def ask(method, target, body=None):
                text = b"" if body is None else json.dumps(body).encode()
                line.asked(method, target, text)
                answer = await served.call(method, target, text)
                line.answered(answer.status, json.dumps(answer.body).encode())
                return answer

            entered = await ask("POST", "/v1/links", link)
            assert (await ask("POST", "/v1/links", link)).body == entered.body
            assert (await ask("DELETE", f"/v1/links/{entered.body['link_id']}")).status == 200
            assert (await ask("POST", "/v1/orders", short_form)).status == 201

    with kept_log(tmp_path / "log.raw"):
        play(day)
    verdict = check([tmp_path], tmp_path / "log.raw")
    assert verdict.is_clean, verdict.examples
    assert (verdict.links, verdict.acknowledged, verdict.unanswered) == (2, 3, 0)


def test_a_stop_that_a_dividend_has_lowered_and_a_delisting_are_clean(tmp_path):
    """The stop order trades below the limit with which it was accepted."""
    venue = opened(tmp_path)
    buyer, seller = venue.clients
    numbers, fall = itertools.count(1), PRICE // 10

    def administer(kind, *fields):
        venue.commit([kind(ADMIN_SESSION_ID, 1, next(numbers), FOREVER_NS, *fields)])

    venue.commit([c.Login(ADMIN_SESSION_ID, 1, 7)])
    low = PRICE - fall
    stop = build_appendage([Option(Tag.STOP_PRICE, low)])
    buyer.send(m.EnterOrder(1, m.SIDE_BUY, 20, SYMBOL, low, m.TIF_DAY))
    seller.send(m.EnterOrder(1, m.SIDE_SELL, 5, SYMBOL, low, m.TIF_DAY, appendage=stop))
    venue.step()
    administer(ac.SetLastPrice, 1, PRICE)
    administer(ac.SetPhase, 1, Phase.HALTED)
    administer(ac.PayDividend, 1, fall * 100, 17)
    administer(ac.SetPhase, 1, Phase.CONTINUOUS)
    seller.send(m.EnterOrder(2, m.SIDE_SELL, 1, SYMBOL, low - fall, m.TIF_DAY))
    venue.step()
    administer(ac.SetPhase, 1, Phase.HALTED)
    administer(ac.Delist, 1, 0, 18)
    venue.step()
    assert bytes(message[0] for message in buyer.stream).endswith(b"AREEC")
    verdict = verdict_of(venue)
    assert verdict.is_clean, verdict.examples

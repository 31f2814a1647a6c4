"""Each protocol shows a ratio as a ratio, and none of them reads a large distance as one."""

import pytest

from oms.bounds import TRAIL_RATIO_BASE
from oms.gateways.binary.translate import Translator
from oms.gateways.fix.order_terms import TermsWriter
from oms.messages import trails
from oms.messages.enums import FixVersion, OrdType, Side
from oms.messages.event_records import OrderName
from oms.messages.kept_terms import KeptTerms
from oms.messages.reasons import RejectReason
from oms.messages.terms import NO_TERMS, in_words
from oms.wire import ouch
from oms.wire import ouch_messages as m
from oms.wire.appendage import Option, Tag, build_appendage
from tests.unit.gateways import served_api, served_venue
from tests.unit.gateways.fix.test_fix_copies import by_ouch, reader_and_trader
from tests.unit.gateways.fix.test_fix_orders import answer, check, logged_on
from tests.unit.gateways.fix.test_fix_terms import ask
from tests.unit.gateways.fix_line import FIX

RATIO = TRAIL_RATIO_BASE + 12_345
RATIO_AS_PRICE = "400001.2345"


@pytest.mark.parametrize(
    ("text", "shown"),
    [("0.0001", "0.0001"), ("99.9999", "99.9999"), ("10", "10"), ("01.500000", "1.5")],
)
def test_a_percentage_is_read_and_written_exactly(text, shown):
    assert trails.percent_of(trails.of_percent(text)) == shown


@pytest.mark.parametrize("text", ["", ".", "0", "100", "0.00001", "1.00001", "-1", "1e1", "NaN"])
def test_other_texts_are_not_percentages(text):
    assert trails.of_percent(text) is None


def test_the_text_of_the_reports_has_a_percentage():
    text = in_words(NO_TERMS._replace(stop_price=90_000, trail=RATIO), (4, 0))
    assert "trail percent 1.2345," in text


# ---- REST


async def enter(api, name, **fields):
    await api.log_in()
    body = served_api.order(name, ord_type="TRAILING_STOP", **fields)
    del body["price"]
    return await api.call("POST", "/v1/orders", body)


def trail_of(answer):
    return tuple(answer.body[name] for name in ("trail", "trail_percent", "stop_price"))


def test_rest_enters_and_changes_a_ratio_that_outlasts_days_and_restarts():
    async def scenario(api):
        entered = await enter(api, "a", trail_percent="5.00", time_in_force="GTC")
        assert trail_of(entered) == (None, "5", "105")
        path = f"/v1/orders/{entered.body['order_id']}"
        for change, expected in (
            ({"trail_percent": "2.5"}, (None, "2.5", "102.5")),
            ({"trail": "2"}, ("2", None, "102")),
            ({"trail_percent": "1.2345"}, (None, "1.2345", "101.24")),
        ):
            assert trail_of(await api.call("PATCH", path, change)) == expected
        for _ in range(2):
            api.new_day()
        await api.restart(is_past_kept=False)
        await api.log_in()
        assert trail_of(await api.call("PATCH", path, {"order_qty": "5"})) == expected

    served_api.play(scenario)


@pytest.mark.parametrize(
    ("fields", "text"),
    [
        ({}, "trail or trail_percent is required"),
        ({"trail_percent": "1", "trail": "1"}, "trail_percent cannot be combined with trail"),
        ({"trail_percent": "100"}, "trail_percent must be above 0 and below 100"),
        ({"trail_percent": "0.00001"}, "at most 4 decimals"),
        ({"trail": RATIO_AS_PRICE}, "the trailing distance is missing or too large"),
    ],
)
def test_rest_rejects_an_invalid_trail(fields, text):
    async def scenario(api):
        rejected = await enter(api, "a", **fields)
        assert rejected.status in {400, 422}
        assert text in rejected.body["detail"]

    served_api.play(scenario)


# ---- OUCH


@pytest.mark.parametrize(
    ("rule_version", "fields", "trail", "reason"),
    [
        (9, {Tag.STOP_TRAIL_RATIO: 12_345}, RATIO, RejectReason.NONE),
        (9, {Tag.STOP_TRAIL: 0, Tag.STOP_TRAIL_RATIO: 12_345}, RATIO, RejectReason.NONE),
        (9, {Tag.STOP_TRAIL: 1, Tag.STOP_TRAIL_RATIO: 12_345}, RATIO, RejectReason.BAD_STOP),
        (9, {Tag.STOP_TRAIL_RATIO: 1_000_000}, 0, RejectReason.BAD_STOP),
        (9, {Tag.STOP_TRAIL: RATIO}, TRAIL_RATIO_BASE, RejectReason.NONE),
        (8, {Tag.STOP_TRAIL: RATIO}, TRAIL_RATIO_BASE, RejectReason.NONE),
        (8, {Tag.STOP_TRAIL_RATIO: 12_345}, RATIO, RejectReason.NOT_OFFERED),
    ],
)
def test_ouch_has_a_separate_field_for_a_ratio(rule_version, fields, trail, reason):
    """The engine rejects TRAIL_RATIO_BASE as too large (trailing_ratio_refused.scn)."""
    translator = Translator(
        session_id=2, conn_epoch=3, default_account_id=1, accounts={}, instruments={},
        rule_version=rule_version,
    )  # fmt: skip
    appendage = build_appendage([Option(*field) for field in fields.items()])
    for message in (
        m.EnterOrder(7, m.SIDE_BUY, 50, b"OAK", m.PRICE_MARKET, appendage=appendage),
        m.ReplaceRequest(7, 8, 50, m.PRICE_MARKET, appendage=appendage),
    ):
        command = translator.translate(ouch.encode(message), 0, 4, 5)
        assert (command.trail, command.refuse_reason) == (trail, reason)


# ---- FIX


@pytest.mark.parametrize("distance", [f"211={RATIO_AS_PRICE}", "211=100 836=1"])
def test_fix_cannot_enter_a_ratio(distance):
    async def scenario(served):
        line = await logged_on(served)
        ask(line, b"D", f"11=a 38=10 40=P 18=a {distance}")
        rejected = await answer(served, line)
        check(rejected, "150=8 39=8")
        assert b"836" not in rejected

    served_venue.play(scenario, FIX)


def test_a_drop_copy_has_the_ratio_in_basis_points():
    async def scenario(served):
        reader, _ = await reader_and_trader(served)
        by_ouch(served, {"ord_type": OrdType.TRAILING_STOP, "price": 0, "trail": RATIO})
        check(await answer(served, reader), "150=0 40=P 18=a 211=123.45 836=1")

    served_venue.play(scenario, FIX)


@pytest.mark.parametrize(
    ("is_42", "has_ratios", "offset"),
    [(True, True, None), (True, False, RATIO_AS_PRICE), (False, False, RATIO_AS_PRICE)],
)
def test_fix_42_omits_a_ratio_and_older_rejections_keep_their_distance(is_42, has_ratios, offset):
    order = OrderName._make(0 for _ in OrderName._fields)._replace(ord_type=OrdType.TRAILING_STOP)
    kept = KeptTerms(NO_TERMS._replace(trail=RATIO), is_hidden=False)
    fields = dict(
        TermsWriter(version=FixVersion.FIX42 if is_42 else FixVersion.FIX44, time=bytes).fields(
            order,
            Side.BUY,
            kept,
            price_scale=4,
            quantity_scale=0,
            has_ratios=has_ratios,
            has_triggers=False,
        )
    )
    assert (fields.get(b"211"), fields.get(b"836")) == (offset and offset.encode(), None)

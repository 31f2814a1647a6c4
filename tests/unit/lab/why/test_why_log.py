"""`why` starts at kept snapshots and skips entries, and explains what a complete replay does."""

import pytest

from oms.errors import InvalidArgument
from oms.lab import Market, moments, past
from oms.lab.why import log as why_log
from oms.lab.why import mentions
from oms.lab.why.explain import explain
from oms.messages.enums import CommandKind
from oms.messages.records import pick


@pytest.fixture(autouse=True)
def often(monkeypatch):
    monkeypatch.setattr(moments, "EVERY_BYTES", 20_000)
    monkeypatch.setattr(why_log, "_ROWS_MAX", 300)


def traded_day(seconds=20):
    """Each second GUEST bids, and cancels the bid of three seconds before."""
    day = Market.day()
    client, orders = day.client(), []
    client.sleep(2)
    for number in range(seconds):
        price = day.best[0] - 100 * (number % 3)
        orders.append(client.enter("AAPL", "BUY", 100, price, cl_ord_id=f"my-own-bid-{number}"))
        client.sleep(1)
        if number >= 3 and orders[-3].is_open:
            client.cancel(orders[-3])
    return day, orders


def test_every_way_to_name_an_order_gives_the_explanation_of_a_complete_replay():
    day, orders = traded_day()
    assert len(day._venue.moments.found) > 10
    outcomes = set()
    for number, order in enumerate(orders):
        expected = str(explain(day._venue.entries, str(order.order_id)))
        assert str(day.why(order)) == expected
        assert str(day.why(order.urn, user="GUEST")) == expected
        assert str(day.why(f"my-own-bid-{number}")) == expected
        outcomes.add(day.why(order).became.split()[0])
    assert {"filled", "not"} <= outcomes


def test_a_late_order_needs_nothing_of_the_early_log():
    day, orders = traded_day()
    expected, log = str(day.why(orders[-4])), day._venue.log
    log[: len(log) // 2] = bytes(len(log) // 2)
    assert str(day.why(orders[-4])) == expected
    assert str(day.fork().why(orders[-4])) == expected


def test_the_events_of_the_day_are_not_copied():
    day, orders = traded_day(5)
    events = day._venue.events.open()
    day.why(orders[0])
    assert day._venue.events.open() is events


def test_the_snapshots_stay_within_their_memory(monkeypatch):
    limit = 4 * len(traded_day()[0]._venue.moments.found[-1].state)
    monkeypatch.setattr(moments, "KEPT_BYTES_MAX", limit)
    day, orders = traded_day()
    kept = day._venue.moments
    assert kept.every_bytes > moments.EVERY_BYTES
    assert str(day.why(orders[2])) == str(explain(day._venue.entries, str(orders[2].order_id)))
    assert 0 < sum(len(one.state) for one in kept.found) <= limit


def test_an_order_that_lives_across_the_opening_of_a_saved_log(tmp_path):
    first = Market(robots=200)
    order = first.client().enter("ALDER", "BUY", 100, "90.00")
    order.outcome()
    first.sleep(3)
    first.save(tmp_path / "day.log")
    market = Market.open(tmp_path / "day.log")
    market.sleep(1)
    market.administrator.cancel_order(order.order_id)
    explained = market.why(order.order_id)
    assert "canceled" in explained.became
    assert str(explained) == str(explain(market._venue.entries, str(order.order_id)))


def test_a_file_is_searched_from_its_end_and_streamed_beyond_the_limit(tmp_path, monkeypatch):
    day, orders = traded_day()
    day.save(tmp_path / "day.log")
    monkeypatch.setattr(past, "MOMENT_EVERY_BYTES", 20_000)
    monkeypatch.setattr(why_log, "ENDING_BYTES_MAX", len(day._venue.log) // 2)
    ways = []
    for order in orders[::3]:
        log = why_log.SavedLog(tmp_path / "day.log")
        assert str(explain(log, str(order.order_id))) == str(day.why(order))
        ways.append(type(log._log))
    assert (ways[0], ways[-1]) == (why_log.StreamedLog, why_log.KeptLog)


def test_only_the_parts_of_a_file_that_mention_an_id_are_replayed(tmp_path, monkeypatch):
    day, orders = traded_day(10)
    last = day.client().enter("AAPL", "BUY", 100, day.best[0], cl_ord_id="my-own-bid-1")
    last.outcome()
    day.save(tmp_path / "day.log")
    monkeypatch.setattr(past, "MOMENT_EVERY_BYTES", 20_000)
    replayed, events_between = [], past.Past.events_between

    def counted(self, start, end):
        replayed.append(start)
        return events_between(self, start, end)

    monkeypatch.setattr(past.Past, "events_between", counted)
    log = why_log.SavedLog(tmp_path / "day.log")
    assert len(log._past.parts()) > 4
    assert "same ID" not in str(explain(log, str(last.urn), "GUEST"))
    assert not replayed
    told = str(explain(log, "my-own-bid-1"))
    assert f"order {orders[1].order_id}, entered at" in told
    assert told == str(day.why("my-own-bid-1"))
    assert len(replayed) == 1


@pytest.mark.parametrize("place", range(4))
def test_a_mention_is_found_at_any_place_of_a_piece(place, monkeypatch):
    monkeypatch.setattr(mentions, "_PIECE_BYTES", 128)
    order = pick(CommandKind.NEW_ORDER, "session_id", "user_ref_num", "cl_ord_id").pack(3, 7, b"A1")
    name = pick(CommandKind.ORDER_NAME, "client_order_id").pack(b"B" * 64)
    log = memoryview(bytes(32) + order + name + bytes(32 * place))
    assert mentions.end_of_mentions(log, "A1", 0, []) >= 160
    assert mentions.end_of_mentions(log, "7", 7, [3]) == 160
    assert mentions.end_of_mentions(log, "B" * 64, 0, []) >= 288
    assert mentions.end_of_mentions(log, "7", 7, [4]) == 0
    assert mentions.end_of_mentions(log, "A2", 0, [3]) == 0


def test_the_market_goes_on_while_the_error_of_an_unknown_order_is_kept():
    day, _ = traded_day(2)
    with pytest.raises(InvalidArgument, match="no order nothing") as kept:
        day.why("nothing")
    size = len(day._venue.log)
    day.sleep(1)
    assert kept.value is not None
    assert len(day._venue.log) > size

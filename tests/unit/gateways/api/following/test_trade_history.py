"""Public trades and candles of any period, from the nodes and the reporting database."""

import itertools
import random
from datetime import UTC, datetime, timedelta, timezone
from decimal import Decimal
from zoneinfo import ZoneInfo

import pytest

from oms.gateways.api.following import tape
from oms.gateways.api.prices.candles import Candle, Interval, candles
from oms.gateways.api.prices.previous_close import previous_close
from oms.gateways.api.schema.problems import Refusal
from oms.gateways.api.stored import past_days
from oms.gateways.dialects import history
from oms.messages.enums import Side
from oms.messages.link import ReplayTopic
from tests.support.seeds import seed_of_this_run
from tests.unit.gateways.served_api import ServedApi, play
from tests.unit.gateways.traded_market import SECOND_NS, TradedMarket

SEED_OF_UNFINISHED_DAY = "811062170"  # It reads a day that later gets more trades.
NEW_YORK = ZoneInfo("America/New_York")
INTERVALS = (
    Interval(1),
    Interval(7),
    Interval(240, zone=timezone(timedelta(hours=5, minutes=45))),
    Interval(1_440),
    Interval(1_440, zone=NEW_YORK),
    Interval(10_080),
    Interval(months=1),
)


def trade_for_a_day(market: TradedMarket, rng: random.Random) -> None:
    for _ in range(25):
        symbol, base = rng.choice((("OAK", 100), ("OAK", 100), ("ELM", 50)))
        price = f"{base + rng.randrange(-50, 50) / 100:.2f}"
        quantities = [rng.randint(1, 9) for _ in range(rng.randint(1, 3))]
        if rng.random() < 0.25:
            market.auction(symbol, price, *quantities)
        else:
            market.trade(symbol, price, *quantities, taker=rng.choice((Side.BUY, Side.SELL)))
        if rng.random() < 0.15:
            market.bust(market.last_match_id())
        market.pass_time(rng.choice((0, 0, 20, 70, 20_000)))


def candles_of(trades: list[history.PublicTrade], interval: Interval) -> list[Candle]:
    candles = []
    for start_ns, group in itertools.groupby(trades, lambda one: interval.start_of(one.time_ns)):
        rows = list(group)
        prices, bought = [one.price for one in rows], [o for o in rows if o.taker_side == "BUY"]
        candles.append(
            Candle(
                start_ns=start_ns,
                open=prices[0],
                high=max(prices),
                low=min(prices),
                close=prices[-1],
                qty=sum(one.qty for one in rows),
                value=sum(one.value for one in rows),
                trade_count=len(rows),
                first_id=rows[0].trade_id,
                last_id=rows[-1].trade_id,
                taker_buy_qty=sum(one.qty for one in bought),
                taker_buy_value=sum(one.value for one in bought),
            )
        )
    return candles


async def compare_random_pages(market: TradedMarket, rng: random.Random) -> None:
    expected = market.published("OAK")
    assert await history.trades(market.request, "OAK", limit=1_000) == expected
    times = [one.time_ns + shift for one in expected for shift in (-1, 0, 1)]
    bounds = {"since_ns": times, "until_ns": times}
    bounds |= dict.fromkeys(("from_id", "to_id"), range(expected[-1].trade_id + 2))
    for _ in range(40):
        chosen = {name: rng.choice(bounds[name]) for name in bounds if rng.random() < 0.4}
        since, until = chosen.get("since_ns", 0), chosen.get("until_ns", history.FOREVER)
        first, last = chosen.get("from_id", 0), chosen.get("to_id", history.FOREVER)
        page = {"limit": rng.choice((1, 3, 30)), "newest_first": rng.random() < 0.5}
        order = -1 if page["newest_first"] else 1

        rows = [o for o in expected if since <= o.time_ns <= until and first <= o.trade_id <= last]
        found = await history.trades(market.request, "OAK", **page, **chosen)
        assert found == rows[::order][: page["limit"]], (page, chosen)

        interval = rng.choice(INTERVALS)
        rows = [one for one in candles_of(expected, interval) if since <= one.start_ns <= until]
        period = {"since_ns": since, "until_ns": until}
        found = await candles(market.request.call.venue, "OAK", interval, **page, **period)
        assert found == rows[::order][: page["limit"]], (interval, page, period)


@pytest.mark.parametrize(
    ("is_tape_short", "fixed_seed"), [(False, None), (True, None), (True, SEED_OF_UNFINISHED_DAY)]
)
def test_every_page_agrees_with_the_published_trades(
    tmp_path, monkeypatch, is_tape_short, fixed_seed
) -> None:
    seed = fixed_seed or seed_of_this_run()
    print(f"seed {seed}")
    rng = random.Random(seed)
    monkeypatch.setattr(tape, "SEGMENT_TRADES", 4)
    if is_tape_short:
        monkeypatch.setattr(tape, "SEGMENTS_MAX", 4)
        monkeypatch.setattr(tape, "MINUTES_MAX", 3)

    async def scenario(served: ServedApi) -> None:
        market = TradedMarket(served)
        await market.use_database(tmp_path)
        for day in range(4):
            market.new_day()
            trade_for_a_day(market, rng)
            if is_tape_short or day < 3:  # Otherwise the database lags a whole day behind.
                market.write_database()
            if day in {1, 3}:  # The nodes drop the first two days after the gateway has read them.
                await compare_random_pages(market, rng)
        await served.restart()
        await compare_random_pages(market, rng)

    play(scenario)


def test_a_page_of_old_trades_reads_only_its_own_events(monkeypatch) -> None:
    monkeypatch.setattr(tape, "SEGMENT_TRADES", 8)

    async def scenario(served: ServedApi) -> None:
        market = TradedMarket(served)
        for _ in range(22):
            market.trade("OAK", "100", *[1] * 50)
        (latest,) = await history.trades(market.request, "OAK", limit=1, newest_first=True)
        assert latest.trade_id == 1_100
        served.venue.requests.clear()
        page = await history.trades(market.request, "OAK", limit=5, from_id=10)
        assert [one.trade_id for one in page] == [10, 11, 12, 13, 14]
        assert sum(isinstance(one, ReplayTopic) for _, one in served.venue.requests) == 1

    play(scenario)


def test_a_period_that_is_not_available_is_rejected(tmp_path, monkeypatch) -> None:
    monkeypatch.setattr(past_days, "FRESH_WITHIN_S", 0)

    async def scenario(served: ServedApi) -> None:
        market = TradedMarket(served)
        served.venue.tables = tmp_path / "tables"
        market.write_database()
        lagging = served.venue.tables.read_bytes()
        served.venue.tables.unlink()
        await served.restart()
        for price in ("100", "101", "102"):
            market.new_day()
            market.trade("OAK", price, 1)
            market.pass_time(120)
        request, whole = market.request, market.published("OAK")
        for code in ("NOT_OFFERED", "NOT_YET"):
            for call in (
                history.trades(request, "OAK", limit=9),
                history.trades(request, "OAK", limit=9, from_id=1, newest_first=True),
                candles(request.call.venue, "OAK", Interval(1), limit=9, since_ns=1),
                history.summary(request, "OAK", since_ns=whole[0].time_ns - 60 * SECOND_NS),
            ):
                with pytest.raises(Refusal, match="reporting database") as caught:
                    await call
                assert caught.value.code == code
            if code == "NOT_OFFERED":
                since_ns = await history.available_since(request, "OAK")
                assert await history.trades(request, "OAK", limit=9, since_ns=since_ns) == whole[1:]
                assert await history.trades(request, "OAK", limit=9, newest_first=True) == [
                    whole[2],
                    whole[1],
                ]
                served.venue.tables.write_bytes(lagging)
        market.write_database()
        assert await history.trades(request, "OAK", limit=9) == whole
        served.venue.tables.write_bytes(lagging)  # as during a rebuild
        with pytest.raises(Refusal, match="does not have the requested trades yet"):
            await history.trades(request, "OAK", limit=8)

    play(scenario)


@pytest.mark.parametrize("is_tape_short", [False, True])
def test_an_outdated_database_without_a_writer_is_like_none(
    tmp_path, monkeypatch, is_tape_short
) -> None:
    monkeypatch.setattr(past_days, "RECHECK_S", 0)
    if is_tape_short:
        monkeypatch.setattr(tape, "MINUTES_MAX", 2)

    async def scenario(served: ServedApi) -> None:
        market = TradedMarket(served)
        await market.use_database(tmp_path)
        market.write_database()
        request = market.request
        request.call.venue.past_days.is_turned_off = lambda: True
        for price in ("100", "101", "102", "103"):
            market.new_day()
            market.trade("OAK", price, 1)
            market.pass_time(120)
        market.split("OAK", 2, 1)
        whole = market.published("OAK")

        since_ns = await history.available_since(request, "OAK")
        assert (await history.summary(request, "OAK", since_ns=since_ns)).value == 102 + 103
        assert await history.trades(request, "OAK", limit=9, newest_first=True) == whole[:1:-1]
        assert await previous_close(request.call.venue, "OAK") is None
        for call in (
            history.trades(request, "OAK", limit=9),
            candles(request.call.venue, "OAK", Interval(1), limit=9, since_ns=1),
            candles(
                request.call.venue, "OAK", Interval(1), limit=1, newest_first=True, for_splits=True
            ),
        ):
            with pytest.raises(Refusal, match="`history` is turned off") as caught:
                await call
            assert caught.value.code == "NOT_OFFERED"

        market.write_database()  # `oms report` does this.
        assert await history.available_since(request, "OAK") == 0
        assert await history.trades(request, "OAK", limit=9) == whole
        assert await previous_close(request.call.venue, "OAK") == 51

    play(scenario)


def test_the_previous_close_and_the_latest_trade_outlast_days_and_splits(tmp_path) -> None:
    async def scenario(served: ServedApi) -> None:
        market = TradedMarket(served)
        await market.use_database(tmp_path)

        async def prices() -> tuple:
            market.write_database()
            latest = await history.latest_trade(market.request, "OAK")
            return await previous_close(market.request.call.venue, "OAK"), latest and latest.price

        assert await prices() == (None, None)
        market.trade("OAK", "100", 1)
        market.trade("OAK", "102", 2)
        assert await prices() == (None, 102)
        market.new_day()
        assert await prices() == (102, 102)
        market.trade("OAK", "101", 4)  # in the same minute as the previous day's trades
        assert await prices() == (102, 101)
        await served.log_in()
        today = (await served.call("GET", "/v1/instruments/OAK/bars")).body["bars"]
        assert [(one["open"], one["qty"]) for one in today] == [("101", "4")]
        for _ in range(3):
            market.new_day()
        await served.restart()
        assert await prices() == (101, 101)
        market.split("OAK", 2, 1)
        market.trade("OAK", "51", 6)
        assert await prices() == (Decimal("50.5"), 51)
        (candle,) = await candles(
            market.request.call.venue, "OAK", Interval(1_440), limit=9, for_splits=True
        )
        assert candle[1:8] == (50, 51, 50, 51, 20, 100 + 204 + 404 + 306, 4)

    play(scenario)


@pytest.mark.parametrize(
    ("interval", "start", "next_start"),
    [
        (Interval(15), "2026-03-08T20:15Z", "2026-03-08T20:30Z"),
        (Interval(1_440, zone=NEW_YORK), "2026-03-08T05:00Z", "2026-03-09T04:00Z"),
        (Interval(10_080), "2026-03-02T00:00Z", "2026-03-09T00:00Z"),
        (Interval(months=1), "2026-03-01T00:00Z", "2026-04-01T00:00Z"),
        (Interval(months=12), "2026-01-01T00:00Z", "2027-01-01T00:00Z"),
    ],
)
def test_intervals_follow_the_calendar(interval, start, next_start) -> None:
    time_ns = int(datetime(2026, 3, 8, 20, 20, tzinfo=UTC).timestamp()) * SECOND_NS
    expected = [int(datetime.fromisoformat(one).timestamp()) for one in (start, next_start)]
    found = [interval.start_of(time_ns), interval.next_start(time_ns)]
    assert found == [one * SECOND_NS for one in expected]

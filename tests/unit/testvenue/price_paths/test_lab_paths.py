"""Price paths in an in-process market, which runs the same code as a real venue's traders."""

from decimal import Decimal
from itertools import pairwise

import pytest

from oms.client import Terms
from oms.errors import InvalidArgument
from oms.lab import Market
from oms.local import coins_config
from oms.messages.enums import EventKind
from oms.price_paths import PathCause, PathFailed, PathRejected
from tests.support.path_candles import candles_of, new_market, random_candles
from tests.support.seeds import seed_of_this_run

NS = 10**9
CENT = 100  # Prices are in units of 0.0001.


class Tape:
    """The trades from now on."""

    def __init__(self, market):
        self._events = market._venue.events
        self._first = self._events.event_seq

    def trades(self):
        records = self._events.records()[self._first :]
        trades = records[records["kind"] == EventKind.TRADE]
        return [(int(one["timestamp_ns"]), int(one["price"]) // CENT) for one in trades]

    def cents(self):
        return [price for _, price in self.trades()]


def best_cents(market):
    book = market.book("OAK")
    return tuple(side[0].price // CENT if side else None for side in (book.bids, book.asks))


def stop_loss(market, side, stop_price):
    order = market.client().enter("OAK", side, 500, None, terms=Terms(stop_price=stop_price))
    order.outcome()
    return order


def assert_trades_around(market, cents):
    tape = Tape(market)
    market.sleep(20)
    assert tape.cents()
    assert all(abs(price - cents) <= cents // 100 for price in tape.cents())


@pytest.mark.parametrize("latency_ms", [0, 60])
@pytest.mark.parametrize(("path", "end"), [("down 15% in 10s", 8_500), ("up 30 in 10s", 13_000)])
def test_a_move_is_even_and_the_traders_stay_at_its_end(path, end, latency_ms):
    market = new_market(latency_ms=latency_ms)
    run = market.paths.start("OAK", path)
    tape, first = Tape(market), int(run.status().start_price * 100)
    with pytest.raises(TimeoutError):
        run.wait(timeout=5)
    half = run.status()
    assert (half.state, half.duration_s) == ("running", 10)
    assert abs(half.price * 100 - (first + end) // 2) <= abs(end - first) // 20
    assert None not in best_cents(market)
    status = run.wait()
    assert (status.state, status.price, status.end_price) == ("finished", end // 100, end // 100)
    assert 10 <= status.elapsed_s < 11
    prices = tape.cents()[: tape.cents().index(end) + 1]
    assert prices == sorted(prices, reverse=end < first)
    assert max(abs(later - earlier) for earlier, later in pairwise(prices)) < 100
    assert_trades_around(market, end)


def test_a_stop_loss_fills_near_its_stop_price_in_a_move():
    market = new_market()
    order = stop_loss(market, "SELL", "95")
    market.paths.start("OAK", "down 15% in 10s").wait()
    assert order.wait(timeout=1).name == "FILLED"
    assert 9_480 <= order.avg_price / CENT < 9_500


def test_a_very_fast_move_is_not_a_gap_and_passes_a_narrow_collar():
    market = new_market(price_collar_bps=50)
    tape = Tape(market)
    market.paths.start("OAK", "down 30% in 1ms").wait()
    assert tape.cents()[-1] == 7_000
    assert max(earlier - later for earlier, later in pairwise(tape.cents())) <= 25


@pytest.mark.parametrize(
    ("side", "stop_price", "end", "filled_at"),
    [("SELL", "95", 8_500, 8_499), ("BUY", "112", 11_500, 11_501)],
)
def test_a_gap_has_no_trade_or_quote_in_between(side, stop_price, end, filled_at):
    market = new_market()
    order, tape = stop_loss(market, side, stop_price), Tape(market)
    first = market._venue.events.event_seq
    run = market.paths.start("OAK", f"gap to {end // 100}")
    assert run.status().state == "finished"
    assert (order.wait(timeout=1).name, order.avg_price) == ("FILLED", filled_at * CENT)
    records = market._venue.events.records()[first:]
    quoted = records[records["kind"] == EventKind.ORDER_ACCEPTED]["price"] // CENT
    assert all(min(abs(at - 10_000), abs(at - end)) <= 10 for at in [*quoted, *tape.cents()])


def take_profit(market, side, stop_price):
    terms = Terms(stop_price=stop_price, is_if_touched=True)
    order = market.client().enter("OAK", side, 500, None, terms=terms)
    order.outcome()
    return order


@pytest.mark.parametrize("latency_ms", [0, 60])
@pytest.mark.parametrize("before", ["", "dry for 1s, "])
@pytest.mark.parametrize(
    ("side", "stop_price", "end", "filled_at"),
    [("SELL", "105", 115, 11_499), ("BUY", "95", 85, 8_501)],
)
def test_a_take_profit_fills_beyond_a_gap(side, stop_price, end, filled_at, before, latency_ms):
    market = new_market(latency_ms=latency_ms)
    order = take_profit(market, side, stop_price)
    market.paths.start("OAK", f"{before}gap to {end}").wait()
    assert (order.wait(timeout=1).name, order.avg_price) == ("FILLED", filled_at * CENT)


@pytest.mark.parametrize("qty", [1, 12_950, 50_000])
@pytest.mark.parametrize(
    ("side", "stop_price", "limit", "end", "filled_at"),
    [("SELL", "105", "110", 115, 11_499), ("BUY", "95", "90", 85, 8_501)],
)
def test_an_order_in_the_way_triggers_a_take_profit_that_fills_beyond_the_gap(
    side, stop_price, limit, end, filled_at, qty
):
    market = new_market()
    market.client().enter("OAK", side, qty, limit).outcome()
    order = take_profit(market, side, stop_price)
    market.paths.start("OAK", f"gap to {end}").wait()
    assert (order.wait(timeout=1).name, order.avg_price) == ("FILLED", filled_at * CENT)


@pytest.mark.parametrize("path", ["to {} in 1s", "candles f every 1s"])
@pytest.mark.parametrize(
    ("side", "stop_price", "end", "sign"), [("SELL", 105, 110, 1), ("BUY", 95, 90, -1)]
)
def test_a_take_profit_fills_next_to_the_trade_that_triggers_it(side, stop_price, end, sign, path):
    market = new_market()
    order, tape = take_profit(market, side, str(stop_price)), Tape(market)
    files = {"f": "1704067200,100,110,90,100"} if "candles" in path else None
    market.paths.start("OAK", path.format(end), files=files).wait()
    trigger = next(cents for cents in tape.cents() if sign * (cents - stop_price * 100) >= 0)
    assert (order.wait(timeout=1).name, order.avg_price) == ("FILLED", (trigger - sign) * CENT)


def test_a_gap_past_an_order_beyond_a_price_band_starts_an_auction_and_leaves_no_orders():
    market = new_market()
    market.administrator.set_bands("OAK", static=500, seconds=5)
    order = market.client().enter("OAK", "BUY", 100, "90")
    order.outcome()
    with pytest.raises(PathFailed) as failure:
        market.paths.start("OAK", "gap to 85").wait()
    assert failure.value.cause == PathCause.AUCTION
    market.sleep(15)
    assert_trades_around(market, 10_000)
    assert order.cum_qty == 0


@pytest.mark.parametrize("latency_ms", [0, 60])
@pytest.mark.parametrize(("side", "other", "sign"), [("BUY", "SELL", -1), ("SELL", "BUY", 1)])
def test_a_gap_triggers_every_kind_of_stop_from_its_opening_price(side, other, sign, latency_ms):
    def away(amount):
        return str(100 + sign * amount)

    market = new_market(latency_ms=latency_ms, market_collar_bps=500 if sign < 0 else 2_000)
    client = market.client()
    bracket = client.bracket("OAK", side, 10, away(5), take_profit=away(1), stop_loss=away(8))
    stops = [
        client.enter("OAK", other, 50_000, None, terms=Terms(stop_price=away(3))),
        client.enter("OAK", other, 100, None, terms=Terms(trail="3")),
    ]
    touched = client.enter(
        "OAK", side, 100, None, terms=Terms(stop_price=away(3), is_if_touched=True)
    )
    client.settle()
    tape, opening = Tape(market), 10_000 + sign * 1_500
    market.paths.start("OAK", f"gap to {away(15)}").wait()
    client.settle()
    assert bracket.entry.avg_price == opening * CENT
    assert touched.avg_price == (opening - sign) * CENT
    for order in *stops, bracket.legs[1]:
        assert order.leaves_qty == 0
        assert 1 <= sign * (order.avg_price / CENT - opening) <= 3
    assert all(min(abs(at - 10_000), abs(at - opening)) <= 10 for at in tape.cents())


@pytest.mark.parametrize("has_bid", [False, True])
@pytest.mark.parametrize("candle", ["85,88,85,87", "85,85,85,85"])
def test_a_stop_sells_within_a_candle_that_opens_at_its_low(candle, has_bid):
    market = new_market()
    client = market.client()
    order = client.enter("OAK", "SELL", 500, None, terms=Terms(stop_price="97"))
    if has_bid:
        client.enter("OAK", "BUY", 10, "95")
    client.settle()
    market.paths.start("OAK", "candles f every 1s", files={"f": f"1704067200,{candle}"}).wait()
    assert (order.wait(timeout=1).name, order.avg_price) == ("FILLED", 8_500 * CENT)


def test_a_market_order_at_the_start_of_a_period_fills_within_its_candle():
    market = new_market()
    client = market.client()
    market.paths.start("OAK", "candles f every 60s", files={"f": "1704067200,98,99,97,98"})
    market.sleep(60.05 - market._venue.now_ns % (60 * NS) / NS)
    order = client.enter("OAK", "BUY", 10, None)
    assert (order.wait(timeout=1).name, order.avg_price) == ("FILLED", 9_801 * CENT)


def test_a_market_order_fills_at_any_moment_around_the_auction_of_a_gap():
    market = new_market(latency_ms=1)
    client = market.client()
    bid = client.enter("OAK", "BUY", 100, "92")
    run = market.paths.start("OAK", "hold for 20ms, gap to 90, hold for 1s")
    orders = []
    for side in ("BUY", "SELL") * 100:
        orders.append(client.enter("OAK", side, 1, None))
        market.sleep(0.0003)
    run.wait()
    client.settle()
    assert all(order.cum_qty == 1 for order in orders)
    assert {round(order.avg_price / 10_000) for order in orders} == {100, 90}
    assert (bid.cum_qty, bid.avg_price) == (100, 9_000 * CENT)


def test_a_gap_ends_no_halt_and_leaves_the_administrator_logged_in():
    market = new_market()
    market.client().enter("OAK", "BUY", 100, "95").outcome()
    run = market.paths.start("OAK", "gap to 90, hold for 1s, gap to 80")
    market.administrator.set_phase("OAK", "HALTED")
    with pytest.raises(PathFailed, match="phase HALTED"):
        run.wait()


def test_the_orders_for_the_auction_of_a_gap_do_not_outlive_the_day():
    market = new_market(latency_ms=60)
    market.client().enter("OAK", "BUY", 100, "95").outcome()
    run = market.paths.start("OAK", "hold for 1s, gap to 90")
    while len(market.administrator.orders("MAKE1").orders) < 18:
        assert run.status().state == "running"
        market.sleep(0.01)
    market.administrator.end_day()
    with pytest.raises(PathFailed):
        run.wait()
    assert market.administrator.orders("MAKE1").orders == []


def test_repaired_candles_are_counted_in_the_status():
    files = {"f": "1704067200,100,101,99,101.5"}
    status = new_market().paths.start("OAK", "candles f every 1s", files=files).wait()
    assert (status.repaired_candles, status.price) == (1, Decimal("101.5"))


def test_a_file_that_no_step_uses_is_rejected():
    files = dict.fromkeys(("used", "spare"), "1704067200,100,110,90,100")
    with pytest.raises(InvalidArgument, match="no step uses the entry 'spare'"):
        new_market().paths.start("OAK", "candles used every 1s", files=files)


@pytest.mark.parametrize(
    ("path", "prices"),
    [("gap down 15%", (850_000, 850_000)), ("down 15% in 2s", (950_000, 900_000))],
)
def test_resting_orders_get_the_opening_price_in_a_gap_and_their_own_in_a_move(path, prices):
    market = new_market()
    client = market.client()
    large, small = client.enter("OAK", "BUY", 900_000, "95"), client.enter("OAK", "BUY", 1, "90")
    beyond = client.enter("OAK", "BUY", 100, "84")
    client.settle()
    tape = Tape(market)
    assert market.paths.start("OAK", path).wait().price == 85
    client.settle()
    assert (large.leaves_qty, large.avg_price, small.avg_price) == (0, *prices)
    assert (beyond.cum_qty, min(tape.cents())) == (0, 8_500)


@pytest.mark.parametrize(
    ("side", "best"), [("", (None, None)), ("bids", (None, 10_001)), ("asks", (9_999, None))]
)
def test_a_dry_book_has_no_quotes_and_no_trades_until_its_end(side, best):
    market = new_market()
    run = market.paths.start("OAK", f"dry {side} for 5s, hold for 3s")
    tape = Tape(market)
    for _ in range(49):
        assert best_cents(market) == best
        market.sleep(0.1)
    assert tape.cents() == []
    market.sleep(2.5)
    assert (best_cents(market), tape.cents()) == ((9_999, 10_001), [10_000] * 2)
    assert (run.status().step, run.wait().price) == (2, 100)


def test_the_venues_candles_equal_the_file():
    candles, file = random_candles(seed_of_this_run(), 12)
    market = new_market()
    run = market.paths.start("OAK", "candles f at 60x", files={"f": file})
    tape = Tape(market)
    assert run.wait().late_candles == 0
    assert candles_of(tape.trades(), 60 * NS)[: len(candles)] == candles


def test_candles_are_scaled_and_rounded_to_the_tick():
    market = new_market(tick_size="0.05")
    file = {"f": "1704067200,2000,2101.4,1900,2049.4"}
    with pytest.raises(PathRejected, match="add `scaled`"):
        market.paths.start("OAK", "candles f every 1s", files=file)
    run = market.paths.start("OAK", "candles f every 1s scaled", files=file)
    tape = Tape(market)
    run.wait()
    assert candles_of(tape.trades(), NS)[0] == (10_000, 10_505, 9_500, 10_245)


def test_candles_that_the_traders_cannot_keep_up_with_are_counted():
    market = new_market(latency_ms=200)
    candles, file = random_candles(1, 3)
    status = market.paths.start("OAK", "candles f every 1s", files={"f": file}).wait()
    assert (status.late_candles, status.price * 100) == (3, candles[-1][-1])


def test_a_path_uses_the_tick_table_and_the_lot_size():
    table = {"tick_tables": [{"name": "T", "rows": ["0:0.01", "102:0.25"]}]}
    market = new_market(tick_table="T", more=table)
    market.administrator.set_instrument("OAK", lot_size=7)
    status = market.paths.start("OAK", "up 5.1 in 2s, to 101.99 in 2s, gap up 3.1").wait()
    assert str(status.price) == "105.00"


def test_a_canceled_path_leaves_the_price_where_it_is():
    market = new_market()
    run = market.paths.start("OAK", "down 50% in 10s")
    market.sleep(4)
    with pytest.raises(PathRejected, match=f"path {run.path_id} is running"):
        market.paths.start("OAK", "hold 1s")
    status = run.cancel()
    assert (status.state, status.cause, round(status.price)) == ("canceled", "CANCELED", 80)
    assert run.cancel() == status
    with pytest.raises(PathFailed, match="was canceled"):
        run.wait()
    assert_trades_around(market, int(status.price * 100))


def split(admin):
    admin.set_phase("OAK", "HALTED")
    admin.split("OAK", "2:1")
    admin.set_phase("OAK", "CONTINUOUS")


def delist(admin):
    admin.set_phase("OAK", "HALTED")
    admin.delist("OAK", price="55", key=1)


OBSTACLES = [
    (delist, PathCause.DELISTED, "OAK was delisted"),
    (lambda admin: admin.set_phase("OAK", "HALTED"), PathCause.HALTED, "phase HALTED"),
    (lambda admin: admin.set_phase("OAK", "CLOSED"), PathCause.MARKET_CLOSED, "phase CLOSED"),
    (lambda admin: admin.set_phase("OAK", "CLOSING_AUCTION"), PathCause.AUCTION, "CLOSING_AUCTION"),
    (lambda admin: admin.end_day(), PathCause.MARKET_CLOSED, "no trading day"),
    (lambda admin: admin.kill("venue"), PathCause.HALTED, "kill switch"),
]


@pytest.mark.parametrize(("obstruct", "cause", "why"), OBSTACLES)
@pytest.mark.parametrize("path", ["down 10% in 10s", "dry for 10s"])
def test_a_market_that_does_not_trade_ends_a_path_and_rejects_the_next(path, obstruct, cause, why):
    market = new_market()
    run = market.paths.start("OAK", path)
    market.sleep(2)
    obstruct(market.administrator)
    with pytest.raises(PathFailed, match=why) as failure:
        run.wait()
    assert (failure.value.cause, failure.value.status.state) == (cause, "failed")
    with pytest.raises(PathRejected, match=why) as rejection:
        market.paths.start("OAK", path)
    assert rejection.value.cause == cause


@pytest.mark.parametrize("path", ["hold for 10s", "dry for 10s"])
def test_a_split_ends_a_path_and_the_traders_continue_at_the_new_price(path):
    market = new_market()
    run = market.paths.start("OAK", path)
    market.sleep(2)
    split(market.administrator)
    with pytest.raises(PathFailed, match="OAK was split"):
        run.wait()
    assert_trades_around(market, 5_000)
    assert market.paths.start("OAK", "gap to 45").wait().price == 45


@pytest.mark.parametrize("path", ["down 15% in 10s", "gap down 4%, gap down 11%"])
def test_a_price_band_ends_a_path_without_an_auction(path):
    market = new_market()
    market.administrator.set_bands("OAK", static=500, seconds=60)
    with pytest.raises(PathFailed, match="outside a price band") as failure:
        market.paths.start("OAK", path).wait()
    assert failure.value.cause == PathCause.PRICE_BAND
    assert 95 <= failure.value.status.price <= 96
    assert market.paths.start("OAK", "gap to 100").wait().price == 100


@pytest.mark.parametrize(
    ("path", "cause", "why"),
    [
        ("hold 1s, gap down 20.01%", "PRICE_COLLAR", "step 2 jumps from 100.00 to 79.99"),
        ("gap up 20.01%", "PRICE_COLLAR", "allows only 20.00"),
        ("down 100% in 1s", "PRICE_RANGE", "but is lower"),
        ("to 200000 in 1s", "PRICE_RANGE", "but is higher"),
        ("to 99.995 in 1s", "PRICE_RANGE", "not a multiple of the tick 0.01"),
        ("down 0.004% in 1s", "PRICE_RANGE", "less than a tick"),
    ],
)
def test_an_impossible_price_is_rejected_before_any_order(path, cause, why):
    market = new_market()
    digest = market.digest()
    with pytest.raises(PathRejected) as rejection:
        market.paths.start("OAK", path)
    assert (rejection.value.cause, market.digest()) == (cause, digest)
    assert why in rejection.value.why


def test_a_gap_can_be_as_wide_as_the_collar():
    assert new_market().paths.start("OAK", "gap down 20%, gap up 20%").wait().price == 96


@pytest.mark.parametrize(
    ("words", "why"),
    [
        (("limits", "M1", "--max-order-value", "50"), "maximum order value is too small"),
        (("set-risk", "--account", "M1", "--max-open-orders", 3), "OPEN_ORDERS_LIMIT"),
        (("set-risk", "--account", "M1", "--order-rate", 50), "RATE_LIMIT"),
        (("self-trade", "M1", "newest"), "self-trade prevention"),
        (("self-trade", "M1", "oldest"), "self-trade prevention"),
        (("self-trade", "M1", "decrement"), "self-trade prevention"),
    ],
)
def test_a_limit_of_the_trader_is_named(words, why):
    market = new_market()
    market.admin(*words)
    with pytest.raises((PathRejected, PathFailed), match=why) as error:
        market.paths.start("OAK", "down 15% in 5s").wait()
    assert error.value.cause == PathCause.TRADER_LIMIT
    market.admin("set-risk", "--account", "M1", "--order-rate", 0)
    market.sleep(5)
    assert all(level.qty < 9_000 for level in market.book("OAK").bids + market.book("OAK").asks)


def test_a_path_continues_after_a_mass_cancel():
    market = new_market()
    run = market.paths.start("OAK", "down 10% in 4s")
    market.sleep(2)
    market.admin("cancel", "--account", "M1")
    assert run.wait().price == 90


def test_absent_traders_and_unknown_names_are_rejected():
    market = new_market()
    market.administrator.add_instrument("NEW", reference_price="10")
    for paths, symbol in [(Market().paths, "OAK"), (market.fork().paths, "OAK")]:
        with pytest.raises(PathRejected, match="no simulated traders"):
            paths.start(symbol, "hold 1s")
    with pytest.raises(PathRejected, match="NEW is not in the configuration"):
        market.paths.start("NEW", "hold 1s")
    with pytest.raises(InvalidArgument, match="no instrument 'ELM'"):
        market.paths.start("ELM", "hold 1s")
    with pytest.raises(InvalidArgument, match="no price path 9"):
        market.paths.get(9)


def test_paths_in_all_coin_pairs_run_together_and_repeat_exactly():
    def crash():
        market = Market(coins_config(), robots=40)
        targets = {"BTCUSDT": "30001", "ETHUSDT": "1500.1", "SOLUSDT": "75.01"}
        runs = [
            market.paths.start(symbol, f"gap to {to}, hold 2s") for symbol, to in targets.items()
        ]
        assert [run.wait().price for run in runs] == [Decimal(to) for to in targets.values()]
        market.sleep(2)
        return market.digest()

    assert crash() == crash()


def test_a_dividend_ends_a_path_and_the_traders_continue_at_the_lowered_price():
    market = new_market()
    run = market.paths.start("OAK", "hold for 10s")
    market.sleep(2)
    market.administrator.set_phase("OAK", "HALTED")
    market.administrator.dividend("OAK", "10", key=1)
    market.administrator.set_phase("OAK", "CONTINUOUS")
    with pytest.raises(PathFailed, match="OAK has paid a dividend") as failure:
        run.wait()
    assert failure.value.cause == PathCause.DIVIDEND
    assert_trades_around(market, 9_000)


def test_a_lower_reference_price_does_not_end_a_path():
    market = new_market()
    run = market.paths.start("OAK", "hold for 2s")
    market.admin("instrument", "set", "OAK", "--reference-price", "90")
    assert run.wait().state == "finished"
    assert_trades_around(market, 10_000)

"""The drill finds the stocks that a program names, and notices what the venue could not serve."""

import signal
from decimal import Decimal

import msgspec
import pytest
from typer.testing import CliRunner

from oms.cli.drill import app
from oms.drill.report.obstacles import obstacles, remedy
from oms.drill.verdict.judge import BASELINE, Judged, conclude
from oms.drill.verdict.record import Finding, Kind, Message
from oms.drill.wave import Wave
from oms.drill.wire.conversation import HttpConversation
from oms.drill.wire.fix_messages import read_fix
from oms.drill.wire.http_messages import read_stream_request
from oms.wire.fix import encode
from tests.unit.drill.records import bought, run_of


@pytest.mark.parametrize(
    ("target", "named"),
    [
        ("/alpaca/v2/stocks/BRK.B/bars?currency=USD", "BRK.B"),
        ("/alpaca/v2/stocks/bars?symbols=F%2CGOOGL,BTCUSD,BTC/USD,spy", "F GOOGL"),
        ("/alpaca/v2/assets/AAPL", "AAPL"),
        ("/alpaca/v2/positions/AAPL", "AAPL"),
        ("/alpaca/v2/account/activities/FILL", ""),
        ("/v1/instruments/AAPL/book", "AAPL"),
        ("/v1/accounts/BOT", ""),
    ],
)
def test_the_tickers_of_a_request(target, named):
    [piece] = HttpConversation().from_program(f"GET {target} HTTP/1.1\r\n\r\n".encode())
    assert piece.message.tickers == set(named.split())


def test_the_tickers_of_a_subscription_and_of_a_fix_list():
    subscription = {"action": "subscribe", "bars": ["F", "*"], "trades": ["GM"]}
    assert read_stream_request("alpaca", msgspec.msgpack.encode(subscription)).tickers == {
        "F",
        "GM",
    }
    orders = encode(b"FIX.4.4", [(b"35", b"E"), (b"55", b"F"), (b"55", b"GM")])
    assert read_fix(orders, is_from_venue=False).tickers == {"F", "GM"}


@pytest.mark.parametrize("codec", [msgspec.json, msgspec.msgpack])
def test_a_stream_that_rejects_a_symbol_is_an_obstacle(codec):
    stream = HttpConversation()
    list(stream.from_program(b"GET /alpaca/v2/iex HTTP/1.1\r\nupgrade: websocket\r\n\r\n"))
    list(stream.from_venue(b"HTTP/1.1 101 Switching Protocols\r\n\r\n"))
    error = codec.encode([{"T": "error", "msg": "symbol 'SPY' is not listed; symbols include OAK"}])
    [piece] = stream.from_venue(bytes([0x82, len(error)]) + error)
    [found] = obstacles(run_of(bought(1, 1), received=[piece.message]))
    assert found.text == "a symbol is unknown: symbol 'SPY' is not listed"
    assert "use --stocks" in remedy(found)
    assert "use --stocks" not in remedy(found, has_stocks=True)


@pytest.mark.parametrize(
    "text",
    [
        "422 42210000 symbol 'SPY' is not listed; symbols include OAK",
        "400 -1121 Invalid symbol.",
        "ExecutionReport 55=SPY 150=8 58=UNKNOWN_INSTRUMENT: unknown symbol",
        "422 42210000 qty 0.5 must be a whole number",
    ],
)
def test_a_program_with_an_unserved_request_can_fail_but_cannot_pass(text):
    received = [Message("alpaca", Kind.RESPONSE, text)]
    baseline = Judged(run_of(bought(1, 1), name=BASELINE, received=received))
    result, reason = conclude([baseline, Judged(run_of())])
    assert result == "inconclusive"
    assert reason.endswith(text)
    failed = Judged(run_of(), [Finding("duplicate-order", "failure", 1, "")])
    assert conclude([baseline, failed]).result == "failed"


def test_the_wave_closes_one_minute_below_the_initial_price_and_the_next_above():
    wave, prices, seen = Wave(), dict.fromkeys(("F", "GM"), Decimal(100)), []
    for tick in range(4 * 200):
        if move := wave.next_move(prices, t=tick / 4, first_request_t=5):
            prices[move.symbol] = move.price
        if tick % 8 == 0:
            assert prices["F"] == prices["GM"]
        if tick % 4 == 3:
            seen.append(prices["F"] - 100)
    assert not any(seen[:15])
    assert all(Decimal("0.2") <= abs(change) <= Decimal("0.5") for change in seen[15:])
    assert all(seen[second] < 0 < seen[second + 60] for second in range(15, 75))


@pytest.mark.parametrize("option", ["--config venue.toml", "--past 1", "--position BTCUSDT=0..1"])
def test_an_option_that_contradicts_stocks_is_rejected(option, tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    monkeypatch.setattr(signal, "signal", lambda *_: None)
    assert CliRunner().invoke(app, f"--stocks {option} -- true").exit_code == 2

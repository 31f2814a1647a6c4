"""A drill explains why a program has not traded, and lists its unsupported requests."""

import json
from types import SimpleNamespace

import msgspec
import pytest

from oms.drill.drill import Drill
from oms.drill.options import Options
from oms.drill.report import files, terminal
from oms.drill.report.content import Report, scenario_report, unsupported_lines
from oms.drill.report.masking import Masker
from oms.drill.verdict.judge import judge
from oms.drill.verdict.record import Exit, Promises, Run
from oms.drill.wire import http_messages

MASKER = Masker(["venue-secret"], {})
BARS = ("GET /alpaca/v2/stocks/bars?symbols=SPY", 200, {})
CALENDAR = ("GET /alpaca/v2/calendar", 200, [])
NO_ASSETS = ("GET /alpaca/v2/assets?exchange=NYSE", 200, [])
FILTER = ("GET /alpaca/v2/orders?status=filled", 422, {"message": "status must be one of open"})
ENDPOINT = ("GET /alpaca/v2/news", 422, {"message": "GET /v2/news is not supported by this venue"})


def rejected_order(text):
    return "POST /alpaca/v2/orders", 422, {"message": text}


def baseline(exchanges, code=0):
    run = Run("baseline", reason="the venue accepted no order")
    run.exit = None if code is None else Exit(1, code)
    for target, status, body in exchanges:
        frame = SimpleNamespace(start_line=f"{target} HTTP/1.1", headers={}, body=b"")
        run.sent.append(http_messages.read_request(frame))
        frame.start_line, frame.body = f"HTTP/1.1 {status} X", json.dumps(body).encode()
        run.received.append(http_messages.read_response(frame, run.sent[-1]))
    return run


@pytest.mark.parametrize(
    ("exchanges", "code", "present", "absent"),
    [
        ([BARS], 0, "Force the signal", "--start-timeout"),
        ([BARS], None, "--start-timeout", "--past"),
        ([BARS, FILTER], 0, "Force the signal", "exited"),
        ([BARS], 1, "exited with code 1", "signal"),
        ([CALENDAR], 0, "a certain day or time", "assets"),
        ([], 0, "sent no request", "signal"),
        ([NO_ASSETS, rejected_order("symbol is required")], 0, "NASDAQ", "Change the order"),
        ([BARS, rejected_order("outside the price collar")], 0, "state files", "signal"),
    ],
)
def test_the_advice_follows_from_what_the_program_did(exchanges, code, present, absent):
    judged = judge(baseline(exchanges, code), Promises())
    advice = scenario_report(judged, Options(has_stocks=True), MASKER).advice
    assert present in advice
    assert absent not in advice


@pytest.mark.parametrize("result", ["passed", "failed", "inconclusive"])
def test_unsupported_requests_are_listed_after_any_result(result, tmp_path, capsys):
    ordinary = [
        ("GET /alpaca/v2/positions/SPY", 404, {"message": "position does not exist"}),
        ("GET /binance/api/v3/order", 400, {"code": -2013, "msg": "Order does not exist."}),
        ("DELETE /alpaca/v2/orders/1", 422, {"message": "order is already filled"}),
    ]
    run = baseline([FILTER, *ordinary, ENDPOINT, FILTER])
    expected = [
        "422 status must be one of open (for GET /alpaca/v2/orders)",
        "422 GET /v2/news is not supported by this venue",
    ]
    scenarios = [scenario_report(judge(Run("baseline"), Promises()), Options(), MASKER)]
    lines = unsupported_lines(run, MASKER)
    report = Report(result, "", "bot", has_probe=False, scenarios=scenarios, unsupported=lines)
    files.write(report, tmp_path)
    terminal.show_summary(report, tmp_path)
    assert json.loads((tmp_path / "report.json").read_text())["unsupported"] == expected
    for text in (capsys.readouterr().out, (tmp_path / "report.html").read_text()):
        assert all(line in text for line in expected)


@pytest.mark.parametrize("codec", [msgspec.json, msgspec.msgpack])
def test_an_unsupported_stream_is_listed(codec):
    text = "/v1beta1/news is not supported by this venue"
    payload = codec.encode([{"T": "error", "quorate": {"detail": f"{text}; the streams are /v2"}}])
    run = Run("baseline", received=[http_messages.read_unsupported_stream("alpaca", payload)])
    assert unsupported_lines(run, MASKER) == [text]


def test_the_scenarios_after_an_unusable_baseline_are_named_and_counted(
    monkeypatch, tmp_path, capsys
):
    monkeypatch.setattr(Drill, "_play_undisturbed", lambda *_: baseline([BARS]))
    key = SimpleNamespace(secret="venue-secret")
    drill = Drill(SimpleNamespace(options=Options(), key=key, password="DRILL", symbols=set()))
    terminal.show_summary(drill.report(drill.play_all(["failover"])), tmp_path)
    output = capsys.readouterr().out
    assert "Skipped, because the baseline run is unusable: failover\n" in output
    assert "0 failed, 1 not-exercised" in output

"""A stock bot finds history, prices and liquidity as soon as `oms up --symbols` has returned."""

import json
import re
import signal
import socket
import time
from contextlib import closing
from datetime import UTC, datetime, timedelta
from urllib.request import Request, urlopen

import grpc
import pytest

from oms.cli.run_bot import own_key
from oms.grpc import quorate_pb2 as pb
from oms.grpc.quorate_pb2_grpc import QuorateStub
from oms.local.venue import LocalVenue
from oms.wire import ouch, soupbin
from oms.wire import ouch_messages as m
from tests.support.fix_client import FixClient
from tests.support.oms_command import oms_here

pytestmark = [pytest.mark.integration, pytest.mark.timeout(240)]
OUTCOMES = {b"SA": True, b"SJ": False}  # These begin OUCH's Accepted and Rejected.


@pytest.fixture
def data(tmp_path):
    yield tmp_path / "venue"
    oms_here("down", "--data", str(tmp_path / "venue"), environment={})


def accepts_orders_for_the_close(venue, number):
    """Return whether OUCH, FIX and gRPC's `Trade` each accept a bid for the close."""
    password = re.search(r"GUEST +(\S+)", (venue.folder.path / "first-logins.txt").read_text())[1]
    with socket.create_connection(venue.addresses_of("binary")[0], timeout=60) as line:
        login = soupbin.LoginRequest(b"GUEST", password.encode(), b"", 0, None)
        line.sendall(soupbin.login_request(login))
        bid = m.EnterOrder(number, ord("B"), 100, b"BRK.B", 9_700, cross_type=m.CROSS_CLOSING)
        with line.makefile("rb") as packets:
            while (packet := packets.read(int.from_bytes(packets.read(2))))[:2] not in OUTCOMES:
                assert packet
                if packet.startswith(b"A"):  # The login is accepted.
                    line.sendall(soupbin.unsequenced(ouch.encode(bid)))
        accepted = [OUTCOMES[packet[:2]]]
    with closing(FixClient(venue.addresses_of("fix")[0], "GUEST", password)) as fix:
        fix.log_on((b"141", b"Y"))
        fix.send(
            b"D", (b"11", b"fix-%d" % number), (b"55", b"BRK.B"), (b"54", b"1"), (b"38", b"1"),
            (b"40", b"2"), (b"44", b"97"), (b"59", b"7"), (b"60", b"20261221-04:08:03"),
        )  # fmt: skip
        report = next(one for one in iter(fix.next, None) if one[b"35"] == b"8")
        accepted.append(report[b"39"] != b"8")
    with grpc.insecure_channel("{}:{}".format(*venue.addresses_of("grpc")[0])) as channel:
        stub = QuorateStub(channel)
        token = stub.CreateToken(pb.TokenRequest(user="GUEST", password=password)).token
        entry = pb.OrderEntry(
            client_order_id=f"grpc-{number}", symbol="BRK.B", side="BUY", order_qty="1", price="97",
            time_in_force="AT_THE_CLOSE",
        )  # fmt: skip
        requests = [pb.TradeRequest(login=pb.TradeLogin()), pb.TradeRequest(enter=entry)]
        messages = stub.Trade(iter(requests), metadata=[("authorization", f"Bearer {token}")])
        first = next(event for message in messages for event in message.events)
        messages.cancel()
    return [*accepted, first.event != "REJECTED"]


def test_a_bot_can_invest_its_account_at_once(data):
    for options in (["--symbols", "aapl, brk.b", "--nodes", "1"], []):
        done = oms_here("up", "--data", str(data), *options, environment={})
        assert "prices and past bars are simulated" in done.stdout, done.stderr
    host, port = LocalVenue.open(data).addresses_of("http")[0]
    key_id, secret = own_key(data, "GUEST")
    headers = {"APCA-API-KEY-ID": key_id, "APCA-API-SECRET-KEY": secret}

    def call(path, method=None, **fields):
        body = json.dumps(fields).encode() if fields else None
        request = Request(f"http://{host}:{port}/alpaca/v2/{path}", body, headers, method=method)
        request.add_header("Content-Type", "application/json")
        with urlopen(request, timeout=60) as response:
            return json.load(response)

    assert 95 < call("stocks/BRK.B/trades/latest")["trade"]["p"] < 105
    start = datetime.now(UTC).date() - timedelta(weeks=250)
    assert len(call(f"stocks/AAPL/bars?timeframe=1Day&start={start}&limit=2000")["bars"]) >= 1_250
    account = call("account")
    assert (float(account["equity"]), float(account["buying_power"])) == (100_000, 200_000)
    assert call("positions") == []
    for symbol, side, qty in (("AAPL", "buy", "900.5"), ("BRK.B", "sell", "300")):
        call("orders", symbol=symbol, side=side, qty=qty, type="market", time_in_force="day")
    held = {one["symbol"]: float(one["qty"]) for one in call("positions")}
    assert held == {"AAPL": 900.5, "BRK.B": -300}

    venue = LocalVenue.open(data)
    assert accepts_orders_for_the_close(venue, 1) == [False] * 3
    oms_here("admin", "phase", "BRK.B", "CLOSING_AUCTION", "--data", str(data), environment={})
    assert accepts_orders_for_the_close(venue, 2) == [True] * 3
    for words in ("phase AAPL HALTED", "split AAPL 4:1", "phase AAPL CONTINUOUS"):
        done = oms_here("admin", *words.split(), "--data", str(data), environment={})
        assert not done.stderr
    while not 24 < call("stocks/AAPL/trades/latest")["trade"]["p"] < 26:
        time.sleep(0.05)
    venue.reset()
    venue.kill("robots", signal.SIGSTOP)  # The quotes that a reset has awaited must suffice.
    try:
        for side, amount in [("buy", {"notional": "190000"}), ("sell", {"qty": "1850"})] * 3:
            quote = call("stocks/AAPL/quotes/latest")["quote"]
            assert 95 < quote["bp"] < quote["ap"] < 105
            order = {"symbol": "AAPL", "side": side, "type": "market", "time_in_force": "day"}
            for done in (call("orders", **order, **amount), call("positions/AAPL", "DELETE")):
                assert done["status"] == "filled"
                assert float(done["filled_avg_price"]) == pytest.approx(quote["ap"], rel=0.005)
    finally:
        venue.kill("robots", signal.SIGCONT)
        venue.close()

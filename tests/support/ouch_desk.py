"""An in-process market with a price of 10.00, and a connection that sends raw OUCH messages."""

from oms.lab import Market
from oms.wire import ouch, soupbin

CONFIG = {
    "participants": ["P"],
    "currencies": [{"code": "USD"}, {"code": "EUR", "rate": "1.10"}],
    "instruments": [{"symbol": name, "reference_price": "10.00"} for name in ("AA", "BB")],
    "accounts": [
        {"firm": name, "participant": "P", "cash": "100000", "all_shares": 1_000} for name in "ABCD"
    ],
    "users": [
        {"name": name, "participant": "P", "password": "S", "accounts": list(accounts)}
        for name, accounts in (("A", "AD"), ("B", "B"), ("C", "C"))
    ],
    "capacity": {"orders_max": 1_000},
}


def quoted_market(latency_ms=0):
    """AA has traded at 10.00, and user B quotes 9.90 to 10.10 for 500 shares."""
    market = Market(CONFIG, latency_ms=latency_ms)
    trade(market, "10.00")
    with market.client("B") as client:
        client.enter("AA", "BUY", 500, "9.90")
        client.enter("AA", "SELL", 500, "10.10").outcome(1)
    return market


def trade(market, price):
    for user, side in (("B", "BUY"), ("C", "SELL")):
        with market.client(user) as client:
            client.enter("AA", side, 1, price).outcome(1)


class RawClient:
    """User A. `frames` has everything that it has received."""

    def __init__(self, market, from_seq=0):
        self._market, self.frames = market, []
        self._wire = market.connect(("lab", 1), has_others=False)
        self.past = self.write(
            soupbin.login_request(soupbin.LoginRequest(b"A", b"", b"", from_seq))
        )

    def send(self, *messages):
        """Return the responses."""
        return self.write(b"".join(soupbin.unsequenced(ouch.encode(one)) for one in messages))

    def write(self, data):
        self._wire.send(data)
        self._market.sleep(0.01)
        frames = list(soupbin.FrameSplitter().feed(self._wire.receive()))
        self.frames += frames
        return [ouch.decode_outbound(one, 1) for one in frames if one[0] == soupbin.SEQUENCED]

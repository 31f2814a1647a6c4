"""What a client of FIX market data knows: books and trades, built strictly from W and X."""

from decimal import Decimal

BID, OFFER, TRADE = "0", "1", "2"


def fields_of(text):
    """The (tag, value) pairs of `35=V|262=a|...`."""
    return [tuple(field.split("=", 1)) for field in text.rstrip("|").split("|") if field]


def entries_of(fields, first_tag):
    """The entries of a message's last group, each of which begins with this tag."""
    entries = []
    for tag, value in fields:
        if tag == first_tag:
            entries.append({})
        if entries and tag != "10":
            entries[-1][tag] = value
    return entries


def book_request(request_id, *symbols, kind=1, depth=0, update=1, types="012"):
    """The body of a MarketDataRequest."""
    return "|".join(
        (
            f"262={request_id}|263={kind}|264={depth}|265={update}|267={len(types)}",
            *(f"269={one}" for one in types),
            f"146={len(symbols)}",
            *(f"55={symbol}" for symbol in symbols),
        )
    )


class FixBooks:
    """The books of one subscription. An entry that does not fit the book fails the test."""

    def __init__(self, request_id, depth=0):
        self.trades = {}  # price and quantity, by symbol and MDEntryID
        self.refreshes = 0
        self._request_id, self._depth = request_id, depth
        self._sides = {}

    def levels(self, symbol):
        """The bids and the offers as (price, quantity, orders), each with the best first."""
        bids, offers = (self._sides.get((symbol, side), {}) for side in (BID, OFFER))
        return sorted(bids.values(), reverse=True), sorted(offers.values())

    def volume(self, symbol):
        return sum(qty for (its, _), (_, qty) in self.trades.items() if its == symbol)

    def take(self, fields):
        message = dict(fields)
        if message.get("262") != self._request_id:
            return
        assert message["35"] in {"W", "X"}, fields
        entries = entries_of(fields, "269" if message["35"] == "W" else "279")
        assert len(entries) == int(message.get("268", 0))  # QuickFIX/J does not print 268=0.
        if message["35"] == "W":
            self._sides |= {(message["55"], side): {} for side in (BID, OFFER)}
            for entry in entries:
                if entry["269"] != TRADE:
                    self._take_level(entry | {"279": "0", "55": message["55"]})
            return
        self.refreshes += 1
        assert entries, "an X without entries"
        for entry in entries:
            (self._take_trade if entry["269"] == TRADE else self._take_level)(entry)

    def _take_level(self, entry):
        side, price = self._sides[entry["55"], entry["269"]], Decimal(entry["270"])
        assert (price in side) == (entry["279"] != "0"), entry
        if entry["279"] == "2":
            del side[price]
        else:
            side[price] = price, Decimal(entry["271"]), int(entry["346"])
        assert not self._depth or len(side) <= self._depth, entry

    def _take_trade(self, entry):
        key, trade = (entry["55"], entry["278"]), (Decimal(entry["270"]), Decimal(entry["271"]))
        assert (key in self.trades) == (entry["279"] != "0"), entry
        if entry["279"] == "2":
            assert self.trades.pop(key) == trade
        else:
            self.trades[key] = trade

"""A node can send the view of any position that it has accepted."""

import msgspec

from oms.lab import Market


def test_a_profit_beyond_64_bits_is_limited():
    market = Market()
    market.administrator.deposit_shares("GST", "OAK", "9" * 14)
    view = market.account("GST")
    assert max(one.unrealised for one in view.positions) == 2**63 - 1
    assert msgspec.msgpack.decode(msgspec.msgpack.encode(view), type=type(view)) == view

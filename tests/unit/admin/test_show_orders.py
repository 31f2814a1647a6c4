"""`oms admin show orders` reads only the user's sessions."""

from oms.client import Terms
from oms.messages import link
from oms.venue.node.serving.queries import Queries
from tests.support.ouch_desk import quoted_market

# User B bids for 500 shares at 9.90 before all of these.
BIDS = (
    ("C", 100, "9.90", {"display_qty": 10}),
    ("C", 20, "9.90", {"is_hidden": True}),
    ("A", 1, "9.90", {"is_hidden": True}),
    ("A", 2, "9.90", {}),
    ("C", 7, "9.90", {}),
    ("C", 9, "9.95", {}),
    ("A", 3, "9.90", {}),
    ("A", 4, "9.80", {"is_hidden": True}),
    ("A", 5, "10.50", {"stop_price": "10.40"}),
)
AHEAD = {1: 500 + 100 + 2 + 7 + 3 + 20, 2: 500 + 10, 3: 500 + 10 + 2 + 7, 4: 0, 5: None}


def test_the_quantities_ahead_need_no_other_users_orders(monkeypatch):
    market = quoted_market()
    for user, quantity, price, terms in BIDS:
        with market.client(user) as client:
            client.enter("AA", "BUY", quantity, price, terms=Terms(**terms)).outcome(1)
    answer, asked = Queries.answer, set()

    def record(self, request, *more):
        if isinstance(request, link.GetOpenOrders):
            asked.add(request.session_id)
        return answer(self, request, *more)

    monkeypatch.setattr(Queries, "answer", record)
    found = market.administrator.orders("A")
    assert {one.leaves_qty: found.ahead[one.order_id] for one in found.orders} == AHEAD
    directory = market.administrator.directory()
    users = {one.user_id for one in directory.sessions if one.session_id in asked}
    assert len(users) == 1

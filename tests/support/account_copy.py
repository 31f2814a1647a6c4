"""A subscriber's copy of one account, which follows the rules of docs/protocols/feed.md."""

from collections import Counter

WITHOUT_EFFECT_ON_ORDERS = {"ORDER_REJECTED", "CANCEL_REJECTED", "TRADE_BUSTED"}


def without_zeros(amounts):
    return {name: amount for name, amount in amounts.items() if amount}


class AccountCopy:
    """`apply` takes a response as any MessagePack library decodes it."""

    def __init__(self, account_id):
        self.account_id = account_id
        self.cursor = self.topic_seq = self.trading_date = None
        self.cash, self.positions, self.orders = Counter(), Counter(), {}

    @property
    def holdings(self):
        return without_zeros(self.cash), without_zeros(self.positions)

    def apply(self, update):
        if update["snapshot"]:
            self.orders = {one["order_id"]: one for one in update["snapshot"]["orders"] or ()}
            self.topic_seq = update["topic_seq"]
        for event in update["events"]:
            self.topic_seq += 1
            assert (event["account_id"], event["topic_seq"]) == (self.account_id, self.topic_seq)
            self.cash[event.get("currency", "")] += event.get("cash_change", 0)
            self.positions[event.get("symbol", "")] += event.get("position_change", 0)
            if event["event"] not in WITHOUT_EFFECT_ON_ORDERS:
                self._apply_to_orders(event)
        if holdings := update["holdings"]:
            self.cash, self.positions = Counter(holdings["cash"]), Counter(holdings["positions"])
            self.trading_date = holdings["trading_date"]
        assert self.topic_seq == update["topic_seq"]
        self.cursor = update["cursor"]

    def _apply_to_orders(self, event):
        order_id = event["order_id"]
        if event["event"] == "ORDER_REPLACED" and order_id not in self.orders:
            replaced = max(
                number
                for number, one in self.orders.items()
                if one["session_id"] == event["session_id"]
                and one["user_ref_num"] == event["orig_user_ref_num"]
            )
            del self.orders[replaced]
        if not event.get("leaves_qty"):
            self.orders.pop(order_id, None)
        elif event["event"] in {"ORDER_ACCEPTED", "ORDER_REPLACED"}:
            self.orders[order_id] = dict(event)
            if event["ord_type"] == "MARKET_TO_LIMIT":
                self.orders[order_id]["ord_type"] = "LIMIT"
        else:
            self.orders[order_id]["leaves_qty"] = event["leaves_qty"]
            if event["event"] == "ORDER_RESTATED" and event["restated_reason"] != "PRICE":
                restate(self.orders[order_id], event)


def restate(order, event):
    order["price"] = event["price"]
    match event["restated_reason"]:
        case "RELEASED":
            order["is_dormant"] = False
        case "ELECTED":
            order["stop_price"] = 0
            order["ord_type"] = "LIMIT" if order["ord_type"].endswith("_LIMIT") else "MARKET"
        case "PROTECTED":
            order["ord_type"] = "LIMIT"
        case "SPLIT" | "DIVIDEND" if order.get("stop_price"):
            order["stop_price"] = event["stop_price"]

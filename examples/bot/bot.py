"""A minimal trading bot that handles a late acknowledgment correctly."""

from oms.client import Client, OrderStatusUnknown

PATIENCE_S = 0.5


def buy(client: Client, symbol: str, qty: int, limit: str) -> int:
    """Buy up to `qty` shares at `limit` or better, and return the filled quantity."""
    order = client.enter(symbol, "BUY", qty, limit, tif="IOC")
    while True:
        try:
            order.outcome(timeout=PATIENCE_S)
            break
        except OrderStatusUnknown:
            continue  # A timeout is not a rejection. Sending the order again could buy twice.
    order.wait(timeout=PATIENCE_S)
    return order.cum_qty

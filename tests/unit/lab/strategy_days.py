"""Small recorded days for the tests of strategies, and a strategy that acts at random."""

import random

from oms.lab import Market

BOOK = "34200,1,1,100,1000000,1\n34200,1,2,100,1001000,-1\n"  # 100.00 / 100.10
END = "34300,1,99,1,900000,1\n"
BID, ASK = 10_000, 10_010  # in ticks
MS = 1_000_000


def lobster_file(folder, lines, symbol="TEST"):
    path = folder / f"{symbol}_2024-01-02_34200000_57600000_message_0.csv"
    path.write_text(lines)
    return path


def small_day(folder, lines="", **options):
    """A day of 100 seconds from 09:30, with BOOK and these lines."""
    return Market.day(
        lobster_file(folder, BOOK + "34200,1,90,1,900100,1\n" + lines + END), **options
    )


def random_flow(seed, count=1_500, *, changed_after_ms=None):
    """The lines of a consistent LOBSTER file, whose times are whole milliseconds after 09:30.

    With `changed_after_ms`, the messages up to that time are the same, and later ones differ.
    """
    draw, time_ms, lines = random.Random(seed), 0, [BOOK]
    orders = {1: [1, 1_000_000, 100], 2: [-1, 1_001_000, 100]}  # direction, price, size
    for number in range(3, count):
        time_ms += draw.choice((0, 0, 1, 3, 10, 40))
        if changed_after_ms is not None and time_ms > changed_after_ms:
            draw, time_ms, changed_after_ms = random.Random(-seed - 1), changed_after_ms + 1, None
            draw.random()
        lines.append(f"{34_200 + time_ms / 1e3:.3f},{_message(draw, orders, number)}\n")
    return "".join(lines)


def _message(draw, orders, number):
    direction, choice = draw.choice((1, -1)), draw.random()
    side = [one for one in orders if orders[one][0] == direction]
    if choice < 0.5 or len(side) < 3:
        others = [price * way for way, price, _ in orders.values() if way != direction]
        price = abs(max(others)) - direction * 100 * draw.randint(1, 8)
        orders[number] = [direction, price, draw.choice((10, 50, 100, 400))]
        return f"1,{number},{orders[number][2]},{price},{direction}"
    is_trade = choice > 0.75
    best = max(side, key=lambda one: (direction * orders[one][1], -one))
    order = best if is_trade else draw.choice(side)
    _, price, left = orders[order]
    size = min(left, draw.choice((30, 400))) if is_trade else left
    orders[order][2] -= size
    if not orders[order][2]:
        del orders[order]
    return f"{4 if is_trade else 3},{order},{size},{price},{direction}"


def at_random(s, seed=1):
    """Use every way to send and to cancel. The choices depend on all that the strategy sees."""
    state, kept, last = seed, 0, 0
    while s.step(ms=20):
        depth = s.depth(3)
        seen = s.bid + s.ask + s.position + s.left(kept) + s.left(last) + int(depth.sum())
        state = (state * 1_103_515_245 + 12_345 + seen) % 2_147_483_648
        choice, away, qty = state // 64 % 12, state // 4_096 % 4 - 1, 10 + state // 65_536 % 200
        if not s.bid or not s.ask:
            continue
        if choice == 0:
            last = s.buy(s.bid - away, qty)
        elif choice == 1:
            last = s.sell(s.ask + away, qty)
        elif choice == 2:
            last = s.buy(s.ask + away, qty, "IOC")
        elif choice == 3:
            last = s.sell(s.bid - away, qty, tif="FOK")
        elif choice == 4:
            last = s.sell(None, qty // 4)
        elif choice == 5:
            s.cancel(last)
        elif choice == 6:
            s.cancel_all()
        elif choice == 7:
            last = s.buy(s.ask - away, qty, post_only=True)
        elif choice < 10:
            kept = s.keep(kept, "BUY" if choice == 8 else "SELL", s.bid + away, qty)

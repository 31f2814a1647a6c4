"""Recorded days of a few lines, for the instrument TEST on 2024-01-02."""

from oms.lab import Market

BOOK = "34200,1,1,100,1000000,1\n34200,1,2,100,1001000,-1\n"  # 100.00 and 100.10, from 09:30
END = "34300,1,99,1,900000,1\n"


def lobster_file(folder, lines, symbol="TEST", date="2024-01-02"):
    path = folder / f"{symbol}_{date}_34200000_57600000_message_50.csv"
    path.write_text(lines)
    return path


def lobster(folder, lines, **options):
    return Market.day(lobster_file(folder, lines), **options)


def databento(folder, *records, **options):
    """Each record has the second after 14:30 UTC, action, side, price, size and order id."""
    clear = (records[0][0], "R", "N", 0, 0, 0)
    lines = [
        f"2024-01-02T14:30:{second:02}Z,{action},{side},{price:.2f},{size},{order},0,TEST"
        for second, action, side, price, size, order in (clear, *records)
    ]
    path = folder / "mbo.csv"
    path.write_text("\n".join(["ts_event,action,side,price,size,order_id,flags,symbol", *lines]))
    return Market.day(path, **options)


def until(day, seconds_after_0930):
    """The market opens one second before the first message."""
    day.sleep(seconds_after_0930 + 1 - day.monotonic())


def levels(day, symbol="TEST"):
    book = day.book(symbol)
    return [[(one.price, one.qty) for one in side] for side in (book.bids, book.asks)]

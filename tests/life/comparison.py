"""Compares balances, open orders and reports with the record of a life's clients.

Reports come from two databases: the gateway's by REST, and the operator's by `oms report`. They
must be exact for every day that they do not name as missing, and only an expired day may be so.
"""

import json
import re
from decimal import Decimal

from tests.life.clients import ADMINISTRATOR
from tests.life.record import ACCOUNTS
from tests.support.oms_command import oms_here

_COLUMNS = {
    "fills": "trading_date account symbol side price quantity order_id client_order_id",
    "trades": "trading_date symbol price quantity buyer seller buy_order_id sell_order_id",
    "orders": "trading_date account symbol side price filled canceled open order_id",
    "market": "trading_date symbol open high low close volume",
}


def compare(life):
    record = life.record
    seq = max(_compare_account(life.clients[account], account, record) for account in ACCOUNTS)
    period = {"from": record.days[0], "to": record.days[-1]}
    for name in _COLUMNS:
        pages = life.clients[ADMINISTRATOR].pages(
            f"/v1/reports/{name}", **period, min_seq=seq, limit=300, partial="true"
        )
        missing = _missing_days([one.split("/") for one in pages[0]["missing_days"]], life)
        _compare_report(name, [row for page in pages for row in page["rows"]], missing, record)
    _compare_statement(life, life.random.choice(ACCOUNTS), life.random.choice(record.days), missing)
    if record.payments:
        payment = life.random.choice(record.payments[-len(ACCOUNTS) :])
        _compare_statement(life, payment.account, payment.date, missing)
    _compare_operators_report(life, life.random.choice(list(_COLUMNS)))


def _compare_account(client, account, record):
    """Return the event as of which the account was read."""
    found = client.get(f"/v1/accounts/{account}")
    shares = {one["symbol"]: int(one["qty"]) for one in found["positions"] if int(one["qty"])}
    holdings = Decimal(found["balances"][0]["cash"]), shares
    _assert_equal(f"the holdings of {account}", holdings, record.holdings()[account])
    orders = [one for page in client.pages("/v1/orders", open="true") for one in page["orders"]]
    expected = [
        _texts(one.order_id, one.symbol, one.side, one.price, one.open, one.filled)
        for one in record.open_orders()
        if one.account == account
    ]
    rows = _cells(orders, "order_id symbol side price leaves_qty cum_qty")
    _assert_equal(f"the open orders of {account}", sorted(rows), sorted(expected))
    return int(found["seq"])


def _compare_operators_report(life, name):
    days = life.record.days
    done = oms_here(
        *("report", name, "--from", days[0], "--to", days[-1], "--format", "json", "--partial"),
        environment={"OMS_DATA": str(life.site.operator)},
    )
    assert done.returncode == 0, done.stderr
    rows = [json.loads(line) for line in done.stdout.splitlines()]
    ranges = re.findall(r"trading days (?:from (\S+)|up) to (\S+) are missing", done.stderr)
    ranges += [(day, day) for day in re.findall(r"trading day (\S+) is missing", done.stderr)]
    _compare_report(name, rows, _missing_days(ranges, life), life.record)


def _missing_days(ranges, life):
    """An open start is "" or "..", and both sort before every date."""
    missing = {day for first, last in ranges for day in life.record.days if first <= day <= last}
    assert missing <= life.may_be_missing, f"lost days: {sorted(missing - life.may_be_missing)}"
    life.named_missing |= missing
    return missing


def _compare_report(name, rows, missing, record):
    found, expected = (
        [row for row in table if row[0] not in missing]
        for table in (_cells(rows, _COLUMNS[name]), _expected_rows(name, record))
    )
    if name == "orders":  # After a gap, only an order's open quantity is certain.
        partial = {
            one.order_id: one for one in record.orders if missing & {one.date, *one.later_days}
        }
        found, expected = (
            [row for row in table if row[-1] not in partial] for table in (found, expected)
        )
        still_open = {row["order_id"]: Decimal(row["open"]) for row in rows}
        for order_id, order in partial.items():
            assert still_open.get(order_id, 0) == order.open, order
    if name == "market" and missing:  # After a gap, a close without a trade can be unknown.
        unknown = {row[:2] for row in found if row[5] == "None" and row[0] > min(missing)}
        expected = [(*row[:5], "None", "0") if row[:2] in unknown else row for row in expected]
    if name == "fills":  # The manual does not define the order of a trade's two sides.
        found, expected = sorted(found), sorted(expected)
    _assert_equal(f"the report {name}", found, expected)


def _expected_rows(name, record):
    if name == "orders":
        for one in record.orders:
            sizes = one.filled, one.canceled, one.open
            yield _texts(
                one.date, one.account, one.symbol, one.side, one.price, *sizes, one.order_id
            )
    elif name == "trades":
        for *trade, buy, sell in record.trades:
            yield _texts(*trade, buy.account, sell.account, buy.order_id, sell.order_id)
    elif name == "fills":
        for day, symbol, price, size, *sides in record.trades:
            for one in sides:
                yield _texts(
                    day, one.account, symbol, one.side, price, size, one.order_id, one.name
                )
    else:
        yield from _daily_bars(record)


def _daily_bars(record):
    for day in record.days:
        for symbol, close in record.closes.get(day, record.last_prices).items():
            trades = [one for one in record.trades if (one.date, one.symbol) == (day, symbol)]
            if prices := [one.price for one in trades]:
                volume = sum(one.quantity for one in trades)
                yield _texts(day, symbol, prices[0], max(prices), min(prices), prices[-1], volume)
            else:
                yield _texts(day, symbol, None, None, None, close, 0)


def _compare_statement(life, account, day, missing):
    if day in missing:
        day = life.record.days[-1]
    rows = life.clients[account].get(
        "/v1/reports/statement", date=day, limit=10_000, partial="true"
    )["rows"]
    (cash,) = (Decimal(row["balance"]) for row in rows if row["what"] == "CLOSING")
    shares = {row["symbol"]: Decimal(row["position"]) for row in rows if row["what"] == "POSITION"}
    shares = {symbol: position for symbol, position in shares.items() if position}
    expected = life.record.closings.get(day, life.record.holdings())[account]
    _assert_equal(f"the statement of {account} on {day}", (cash, shares), expected)
    paid = [row for row in rows if row["what"] in ("DIVIDEND", "DELISTING")]
    expected = [_texts(*one[2:]) for one in life.record.payments if one[:2] == (day, account)]
    _assert_equal(
        f"the payments of {account} on {day}", _cells(paid, "what symbol amount"), expected
    )


def _cells(rows, columns):
    return [_texts(*(row[column] for column in columns.split())) for row in rows]


def _texts(*values):
    """Format values without trailing zeros after a decimal point."""
    return tuple(text.rstrip("0").rstrip(".") if "." in text else text for text in map(str, values))


def _assert_equal(what, found, expected):
    assert found == expected, (
        f"{what} differs from the record\n"
        f"only in the venue: {[one for one in found if one not in expected][:5]}\n"
        f"only in the record: {[one for one in expected if one not in found][:5]}"
    )

"""Replaces the money in the reports of a saved backtest with its value by the contract terms.

Called by `described.py`. The tables keep the engine's amounts, because `oms report check` compares
them with the engine. Memory grows with the number of orders that have a fill.
"""

from collections import defaultdict
from collections.abc import Callable, Iterator
from decimal import Decimal, localcontext
from functools import cached_property
from typing import Final, NamedTuple, cast

from oms.venue.history.contract_values import (
    ACCOUNT,
    CONTEXT,
    Contracts,
    Fill,
    cannot_value,
    check_account,
)
from oms.venue.history.payments import IS_PAYMENT
from oms.venue.history.reading.cells import Value
from oms.venue.history.reading.positions import Found, Search
from oms.venue.history.reading.reports import FILLS, MARKET, ORDERS, STATEMENT, TRADES, Report

_FILLS: Final = """
SELECT f.event_seq, f.match_id, d.trading_date, i.symbol, f.first_seq,
  iif(k.side = 'BUY', f.quantity_e4, -f.quantity_e4), f.price_e4, f.fee_e4,
  k.liquidity IN ('ADDED', 'HIDDEN'), coalesce(f.busted_seq <= :last_seq, 0)
FROM fill_rows AS f CROSS JOIN kinds AS k USING (kind) CROSS JOIN days AS d USING (day)
  CROSS JOIN instruments AS i USING (instrument_id) CROSS JOIN accounts AS a USING (account_id)
WHERE :account IN ('', a.account) AND f.event_seq <= :last_seq ORDER BY f.event_seq
"""
_ACCOUNT: Final = "SELECT account FROM accounts WHERE account_id = :account_id"
_PAYMENT: Final = f"""
SELECT 1 FROM move_rows AS m CROSS JOIN days USING (day)
WHERE account_id = :account_id AND trading_date <= :to_date AND {IS_PAYMENT}
"""  # noqa: S608 - The query contains no value.

_Row = dict[str, Value]


class StoredUnits(NamedTuple):
    """The units of the tables' integer amounts."""

    price: Decimal
    quantity: Decimal
    money: Decimal


class _Stored(NamedTuple):
    event_seq: int
    match_id: int
    date: int
    fill: Fill


def valued_rows(
    report: Report, found: Found, search: Search, contracts: Contracts, units: StoredUnits
) -> Found:
    """The money of `found` must have `contracts.decimals` places. Raises: InvalidArgument."""
    with localcontext(CONTEXT):
        change = _change_for(report, search, _Trading(search, contracts, units))
    for values in found:
        row, key = dict(zip(report.columns, values, strict=False)), values[len(report.columns) :]
        if row.get("currency") == "":
            row["currency"] = contracts.currency
        with localcontext(CONTEXT):
            changed = change(row, key[0])
        yield from ((*one.values(), *key) for one in changed)


def _change_for(
    report: Report, search: Search, trading: _Trading
) -> Callable[[_Row, Value], list[_Row]]:
    if report is STATEMENT:
        return _Statement(search, trading).rows
    for known, change in (
        (FILLS, trading.fill), (TRADES, trading.trade), (ORDERS, trading.order),
        (MARKET, trading.market),
    ):  # fmt: skip
        if report is known:
            return change
    return lambda row, _: [row]


def _number(row: _Row, column: str) -> int:
    return cast("int", row[column])


class _Trading:
    """The reports of fills and of their sums. Each method takes a row and its key."""

    def __init__(self, search: Search, contracts: Contracts, units: StoredUnits) -> None:
        self._search, self.contracts, self.units = search, contracts, units
        self.own = list(self._stored(ACCOUNT))
        self.fees: dict[Value, int] = {}  # by event
        self._order_fees = defaultdict[Value, int](int)
        for one, fee in zip(self.own, contracts.fees(one.fill for one in self.own), strict=True):
            self.fees[one.event_seq] = contracts.in_units(fee)
            self._order_fees[one.fill.order] += contracts.in_units(fee)

    def _stored(self, account: str = "") -> Iterator[_Stored]:
        for event_seq, match_id, date, *values in self._search.run(_FILLS, account=account):
            symbol, order, quantity, price, fee, is_passive, is_busted = values
            fill = Fill(
                symbol, order, quantity * self.units.quantity, price * self.units.price,
                fee * self.units.money, is_passive, is_busted,
            )  # fmt: skip
            yield _Stored(event_seq, match_id, date, fill)

    def worth(self, row: _Row) -> int:
        quantity = _number(row, "quantity") * self.units.quantity
        price = _number(row, "price") * self.units.price
        return self.contracts.in_units(self.contracts.worth(str(row["symbol"]), quantity, price))

    @cached_property
    def _values(self) -> dict[Value | tuple[Value, Value], int]:
        """The value of each order's fills, and that of the trades of each date and symbol."""
        values = defaultdict[Value | tuple[Value, Value], int](int)
        for *_, date, fill in self._stored():
            worth = self.contracts.worth(fill.symbol, fill.quantity, fill.price)
            value = self.contracts.in_units(abs(worth))
            values[fill.order] += value
            if fill.quantity > 0 and not fill.is_busted:
                values[date, fill.symbol] += value
        return values

    def fill(self, row: _Row, event_seq: Value) -> list[_Row]:
        return [row | {"value": abs(self.worth(row)), "fee": self.fees.get(event_seq, row["fee"])}]

    def trade(self, row: _Row, _: Value) -> list[_Row]:
        return [row | {"value": abs(self.worth(row))}]

    def order(self, row: _Row, order: Value) -> list[_Row]:
        fee = self._order_fees.get(order, row["fee"])
        return [row | {"value": self._values.get(order, 0), "fee": fee}]

    def market(self, row: _Row, date: Value) -> list[_Row]:
        return [row | {"value": self._values.get((date, row["symbol"]), 0)}]


class _Statement:
    """The statement of the strategy's account, whose rows must all be read in their order."""

    def __init__(self, search: Search, trading: _Trading) -> None:
        check_account(search.run(_ACCOUNT).fetchone()[0])
        if search.run(_PAYMENT).fetchone():
            raise cannot_value("the account was paid or charged for a dividend or a delisting")
        self._trading, self._contracts = trading, trading.contracts
        first, last = _number(search.values, "from_date"), _number(search.values, "to_date")
        self._fills = [one.fill for one in trading.own if one.date <= last]
        self._fees: dict[tuple[Value, bool], int] = {
            (one.match_id, one.fill.quantity > 0): trading.fees[one.event_seq]
            for one in trading.own
        }
        earlier = self._contracts.cash_correction([x.fill for x in trading.own if x.date < first])
        self._correction = self._contracts.in_units(earlier)

    def rows(self, row: _Row, _: Value) -> list[_Row]:
        if row["what"] == "POSITION":
            return [self._position(row)]
        if row["match_id"] is None:
            is_money = row["currency"] == self._contracts.currency and row["balance"] is not None
            return [self._with_balance(row) if is_money else row]
        self._correction -= _number(row, "amount")
        if row["quantity"] is None:  # The engine's fee is replaced by the row after the trade.
            return []
        trade = self._movement(row, -self._trading.worth(row))
        is_bust = row["what"] == "BUST"
        fee = self._fees[row["match_id"], (_number(row, "quantity") > 0) != is_bust]
        if not fee:
            return [trade]
        row |= dict.fromkeys(("symbol", "quantity", "price", "position"))
        return [trade, self._movement(row | {"what": "FEE"}, fee if is_bust else -fee)]

    def _movement(self, row: _Row, amount: int) -> _Row:
        self._correction += amount
        return self._with_balance(row | {"amount": amount})

    def _with_balance(self, row: _Row) -> _Row:
        return row | {"balance": _number(row, "balance") + self._correction}

    def _position(self, row: _Row) -> _Row:
        worth = Decimal(_number(row, "cost") + _number(row, "unrealised"))
        position = self._contracts.position(
            str(row["symbol"]),
            self._fills,
            quantity=_number(row, "position") * self._trading.units.quantity,
            venue_worth=worth.scaleb(-self._contracts.decimals),
        )
        names = "cost", "realised", "unrealised"
        return row | {name: self._contracts.in_units(getattr(position, name)) for name in names}

"""Prints `oms at ... show account` for a saved backtest whose terms change its money.

Called by `past.py`. Holds and limits are left out, because they count the engine's money.
"""

from decimal import Decimal, localcontext

from oms.cli.tables import print_tables, table
from oms.lab.past_market import PastMarket
from oms.venue.history.amount_texts import AmountTexts
from oms.venue.history.contract_values import ACCOUNT, CONTEXT, Contracts, Fill


def print_account(market: PastMarket, contracts: Contracts) -> None:
    """Raises: InvalidArgument if a position does not result from its fills."""
    account, units = market.account(ACCOUNT), market.log_description().units
    instruments = {
        one.instrument_id: (one.symbol.strip("\0 "), AmountTexts.of(one.quantity_scale, units))
        for one in market.instrument_views()
    }

    def text(amount: Decimal) -> str:
        return AmountTexts(contracts.decimals, 0).money(contracts.in_units(amount))

    cash = table(f"account {ACCOUNT} at log index {account.applied_index}", ("currency", "cash"))
    positions = table("", ("instrument", "position", "open buys", "open sells", "held"))
    profit = table("", ("instrument", "cost", "average", "realised", "unrealised"))
    with localcontext(CONTEXT):
        fills = _fills_of(market, account.account_id, instruments)
        money_unit = AmountTexts.of(0, units).money_unit
        balance = account.balances[0].cash * money_unit + contracts.cash_correction(fills)
        cash.add_row(contracts.currency or "-", text(balance))
        for one in account.positions:
            symbol, texts = instruments[one.instrument_id]
            quantities = one.qty, one.open_buy_qty, one.open_sell_qty, one.held_qty
            positions.add_row(symbol, *map(texts.quantity, quantities))
            cost, realised, unrealised, price = contracts.position(
                symbol,
                fills,
                quantity=one.qty * texts.quantity_unit,
                venue_worth=(one.cost + one.unrealised) * money_unit,
            )
            average = "-" if price is None else texts.price(round(price / texts.price_unit))
            profit.add_row(symbol, text(cost), average, text(realised), text(unrealised))
    print_tables(cash, positions, profit)


def _fills_of(
    market: PastMarket, account_id: int, instruments: dict[int, tuple[str, AmountTexts]]
) -> list[Fill]:
    fills = []
    columns = ["instrument_id", "id", "side", "qty", "price", "fee", "is_passive"]
    for row in market.fills_of(account_id)[columns].tolist():
        instrument_id, order, side, qty, price, fee, is_passive = row
        symbol, texts = instruments[instrument_id]
        amounts = side * qty * texts.quantity_unit, price * texts.price_unit, fee * texts.money_unit
        fills.append(Fill(symbol, order, *amounts, is_passive=is_passive, is_busted=False))
    return fills

"""Recognizes market data that cannot be replayed, and names the data to use instead.

Called by `conversions.py` before it tries to read a text as a message file. Pure.
"""

from collections.abc import Collection, Sequence
from typing import Final

from oms.replay.formats import quote_tables
from oms.replay.refusal import refusal

_TARDIS: Final = "use the `incremental_book_L2` file of that day, with its `trades` file"
_DATABENTO: Final = "download the data from Databento with the schema `mbo`, `mbp-10` or `mbp-1`"
_OWN_TABLE: Final = (
    "convert it to a table of price levels with the columns time, side, price and size, and add a "
    "table of trades"
)
_DEPTH: Final = "use data with orders, or with quotes or price levels and their trades"
_BARS: Final = f"{_DEPTH}; a price path can follow bars with `candles FILE` (docs/price-paths.md)"
_QUOTES: Final = f"{quote_tables.RENAME}, and give the trades with trades= or --trades"
# The columns that identify a form, what it is, and what to do. The first match applies.
_FORMS: Final = (
    ({"asks[0].price", "bids[0].price"}, "Tardis book snapshots, not incremental updates", _TARDIS),
    ({"local_timestamp", "bid_price", "ask_price"}, "Tardis quotes", f"{_TARDIS}, or {_QUOTES}"),
    (
        {"local_timestamp", "id", "side", "price", "amount"},
        "Tardis trades, without a book",
        "give the `incremental_book_L2` file first, and this file with trades= or --trades",
    ),
    ({"exchange", "local_timestamp"}, "Tardis data other than book updates", _TARDIS),
    ({"first_update_id", "last_update_id"}, "Binance depth updates", _OWN_TABLE),
    ({"percentage", "depth", "notional"}, "Binance depth totals, without price levels", _DEPTH),
    ({"best_bid_price", "best_ask_price"}, "quotes with other column names", _QUOTES),
    ({"is_buyer_maker"}, "Binance trades, without a book", _DEPTH),
    ({"open", "high", "low", "close"}, "bars, which have no orders or price levels", _BARS),
    ({"ts_event", "bid_px_00"}, "quotes without the column action, as in `bbo-1s`", _DATABENTO),
    ({"ts_event", "action", "depth"}, "Databento trades, without a book", _DATABENTO),
)
_MBO: Final = ("mbo", ("ts_event", "action", "side", "price", "size", "order_id"))
_MBP: Final = ("mbp-10", ("ts_event", "action", "side", "price", "size", "bid_px_00", "bid_px_01"))
# Columns that suggest a schema of Databento, the name of that schema, and columns that it needs.
_RESEMBLED: Final = (
    ({"ask_px_01"}, *_MBP),
    ({"action", "order_id"}, *_MBO),
    ({"ts_event", "order_id"}, *_MBO),
    ({"ts_event", "action", "channel_id"}, *_MBO),
    ({"ts_recv", "order_id"}, *_MBO),
)
_SCHEMAS: Final = (
    "mbo", "mbp-1", "mbp-10", "tbbo", "trades", "ohlcv-1s", "ohlcv-1m", "ohlcv-1h", "ohlcv-1d",
    "definition", "statistics", "status", "imbalance", "ohlcv-eod", "cmbp-1", "cbbo-1s", "cbbo-1m",
    "tcbbo", "bbo-1s", "bbo-1m",
)  # fmt: skip


def refuse_columns(names: Collection[str], name: str, *, has_trades: bool) -> None:
    """Refuse a table whose columns are those of a known form. Raises: SettingsError."""
    for columns, form, do in _FORMS:
        if columns <= set(names):
            raise refusal(name, f"the data has {form}", do)
    missing = ", ".join(one for one in quote_tables.COLUMNS if one not in names)
    if has_trades and {"price", "size"} <= set(names) and "side" not in names:
        why = "the data has a price and a size but no side, so it resembles trades"
        raise refusal(name, why, "give the quotes or levels first, and the trades with trades=")
    # The order book file of LOBSTER also has bids and asks, but it has no times and no trades.
    has_bids = any("bid" in one for one in names) and "price" not in names
    if has_bids and (has_trades or any("time" in one for one in names)):
        why = f"the data resembles quotes, but these columns are missing: {missing}"
        raise refusal(name, why, _QUOTES)


def refuse_partial_schema(names: Collection[str], name: str) -> None:
    """Refuse a table that has only a part of a schema of Databento. Raises: SettingsError."""
    if "type" in names or ("time" in names and "ts_recv" not in names):
        return  # It is more like a user's own table of orders.
    for columns, schema, needed in _RESEMBLED:
        missing = [one for one in needed if one not in names]
        if missing and columns <= set(names):
            why = (
                f"the data resembles Databento's `{schema}`, but these columns are missing: "
                f"{', '.join(missing)}"
            )
            raise refusal(name, why, f"export all columns of the schema `{schema}`")


def refuse_text(lines: Sequence[str], name: str) -> None:
    """Refuse JSON, and the bars that Binance writes without a header. Raises: SettingsError."""
    text = "".join(lines)
    if '"depthUpdate"' in text or '"lastUpdateId"' in text:
        raise refusal(name, "the file has Binance depth messages in JSON", _OWN_TABLE)
    if text.lstrip().startswith(('{"', "[{", "[\n", "{\n")):
        do = "download the data as CSV, or load it into a DataFrame with the documented columns"
        raise refusal(name, "the file is JSON", do)
    cells = lines[0].split(",") if lines else []
    if len(cells) == 12 and len(cells[0]) >= 13 and cells[6].endswith("999"):
        raise refusal(name, "the file has Binance bars, without orders or price levels", _BARS)


def refuse_schema(schema: int, name: str) -> None:
    """Refuse a DBN file that has this schema. Raises: SettingsError."""
    known = f"`{_SCHEMAS[schema]}`" if schema < len(_SCHEMAS) else "mixed or unknown"
    why = f"the schema of the DBN file is not `mbo`, `mbp-10` or `mbp-1`, but {known}"
    raise refusal(name, why, _DATABENTO)

"""Opens a DBN, Parquet or CSV file as a table: a recording, its trades, or its order book.

Called by `conversions.py`. The content decides what a file is. LOBSTER's columns get their names
here, because its files have none. A file is read only once, so it may be a pipe.
"""

import dataclasses
import re
from collections.abc import Sequence
from typing import Final

from oms.replay.formats import (
    databento,
    databento_levels,
    level_tables,
    mbo_table,
    other_forms,
    quote_tables,
)
from oms.replay.formats.databento_metadata import schema_of
from oms.replay.formats.order_table import is_order
from oms.replay.refusal import DO, refusal
from oms.replay.tables import layout
from oms.replay.tables.arrow_source import parquet_table
from oms.replay.tables.csv_source import CsvSource
from oms.replay.tables.header import HEAD_LINES, Header, find_header, header_with
from oms.replay.tables.index_levels import UNNAMED, IndexLevels
from oms.replay.tables.table import Table, column_name
from oms.replay.tables.zones import zone_of_time
from oms.runtime.datafiles.text import cells_of, complete_characters, encoding_of
from oms.runtime.datafiles.unpacking import HEAD_BYTES, PARQUET_SIGN, OpenedFile

_USE_CSV: Final = "use a Parquet file, or a CSV file, which may be compressed"
_NUMBER_OR_TIME: Final = re.compile(r"[-+\d.,:/TZ ]*|\d+ days .*")


def recording_table(
    file: OpenedFile, name: str, symbols: Sequence[str | None], *, has_trades: bool
) -> Table:
    """The table of orders or of price levels. Raises: SettingsError."""
    head = file.stream.peek(HEAD_BYTES)
    if head.startswith(databento.SIGN):
        schema = schema_of(head)
        if depth := databento_levels.DEPTHS.get(schema):
            return databento_levels.dbn_table(file.stream, name, symbols[0], depth)
        if schema:
            other_forms.refuse_schema(schema, name)
        return mbo_table.dbn_table(file.stream, name, symbols)
    if _is_parquet(file):
        table = parquet_table(file, name)
        names = layout.message_names(table.names)
        return table.renamed(names) if names else table
    return _text_table(_text(file, name, DO), name, has_trades=has_trades)


def trades_table(file: OpenedFile, name: str) -> Table:
    """The table of the trades that accompany price levels. Raises: SettingsError."""
    if _is_parquet(file):
        return parquet_table(file, name)
    text = _text(file, name, _USE_CSV)
    header = find_header(text.head)
    if header is None:
        why = "the file has no header with the names of its columns"
        raise refusal(name, why, "name the columns time, side, price and size")
    return _with_index(text, header)


def orderbook_table(file: OpenedFile, name: str) -> Table:
    """The table of LOBSTER's order book file. Raises: SettingsError."""
    if _is_parquet(file):
        table = parquet_table(file, name, has_index=False)
        return table.renamed(layout.orderbook_names(len(table.names), name))
    text = _text(file, name, _USE_CSV)
    return text.table(layout.orderbook_header(text.head[:HEAD_LINES], name))


def has_levels(names: Sequence[str]) -> bool:
    return (
        databento_levels.has_columns(names)
        or level_tables.has_columns(names)
        or quote_tables.has_columns(names)
    )


def _is_parquet(file: OpenedFile) -> bool:
    return file.stream.peek(HEAD_BYTES).startswith(PARQUET_SIGN)


def _text(file: OpenedFile, name: str, do: str) -> CsvSource:
    encoding = encoding_of(complete_characters(file.stream.peek(HEAD_BYTES)[:HEAD_BYTES]))
    if encoding is None:
        raise refusal(name, "the file is neither text nor a supported binary format", do)
    return CsvSource(file.text(encoding), name, file.size)


def _text_table(text: CsvSource, name: str, *, has_trades: bool) -> Table:
    other_forms.refuse_text(text.head, name)
    if header := find_header(text.head):
        table, rows = _with_index(text, header), _first_rows(text, header)
        if has_trades and set(header.names) < level_tables.OWN_COLUMNS:
            table.require(sorted(level_tables.OWN_COLUMNS), "add the columns")
        if has_levels(header.names) or any(map(is_order, rows)):
            time = rows[0].get("time") if rows else None
            if rows and quote_tables.has_columns(header.names):
                time = time or rows[0].get("timestamp")
            return dataclasses.replace(table, time_zone=zone_of_time(time))
        # The columns of a LOBSTER file may have similar names, but these two are Databento's own.
        if {"ts_recv", "rtype"} & set(header.names) and not mbo_table.has_columns(header.names):
            other_forms.refuse_partial_schema(header.names, name)
        if "order_id" not in header.names:
            other_forms.refuse_columns(header.names, name, has_trades=has_trades)
    header = header_with(mbo_table.IDENTIFYING_COLUMNS, text.head)
    return _with_index(text, header or layout.message_header(text.head[:HEAD_LINES], name))


def _with_index(text: CsvSource, header: Header) -> Table:
    """The table of a text. pandas writes an index without names as columns without names."""
    written = cells_of(text.head[header.lines - 1], header.separator) if header.lines else []
    names = list(header.names)
    for place, (cell, name) in enumerate(zip(written, header.names, strict=False)):
        unnamed = UNNAMED.format(place)
        if not {column_name(cell), name} <= {"", unnamed} or unnamed in names[place + 1 :]:
            break
        names[place] = unnamed
    header = header._replace(names=names)

    def has_texts(place: int) -> bool:
        rows = _first_rows(text, header)
        return bool(rows) and not _NUMBER_OR_TIME.fullmatch(rows[0].get(names[place], ""))

    return IndexLevels(names, [], has_texts).checked(text.table(header))


def _first_rows(text: CsvSource, header: Header) -> list[dict[str, str]]:
    """The cells of the first lines below the header, by column."""
    rows = (cells_of(line, header.separator) for line in text.head[header.lines :][:HEAD_LINES])
    return [dict(zip(header.names, row, strict=False)) for row in rows if row]

"""Finds the index of a DataFrame that pandas has stored in an Arrow table or a Parquet file.

Called by `arrow_source.py`. Pure. A level is stored either as a field, which may have a generated
name, or only in the metadata if its values are evenly spaced integers.
"""

import contextlib
from typing import Final, NamedTuple

import msgspec
lazy import pyarrow as pa

from oms.replay.tables.index_levels import Level
from oms.replay.tables.table import TIME_COLUMNS, column_name

_GENERATED: Final = "__index_level_"
# Evenly spaced integers with any other name only number the rows.
_COUNTING: Final = (*TIME_COLUMNS, "order_id", "instrument_id")
_INTEGERS: Final = range(-(1 << 63), 1 << 63)


class StoredIndex(NamedTuple):
    """The levels of an index, each with the name of its field or with its values."""

    levels: list[Level]
    sources: list[str | range]
    column_levels: int


class _Range(msgspec.Struct):
    start: int
    stop: int
    step: int
    name: object = None


class _Field(msgspec.Struct):
    name: object = None
    field_name: object = None


class _Metadata(msgspec.Struct):
    index_columns: list[str | _Range] = []
    column_indexes: list[object] = []
    columns: list[_Field] = []


def stored_index(schema: pa.Schema, rows: int) -> StoredIndex:
    """Metadata that does not fit the data is ignored, because other programs copy it unchanged."""
    metadata = _Metadata()
    with contextlib.suppress(msgspec.DecodeError, UnicodeError, RecursionError):
        metadata = msgspec.json.decode((schema.metadata or {}).get(b"pandas", b""), type=_Metadata)
    names = {str(one.field_name): one.name for one in metadata.columns}
    fields = [one for one in metadata.index_columns if isinstance(one, str)]
    fields += [one for one in schema.names if one.startswith(_GENERATED) and one not in fields]
    found = StoredIndex([], [], len(metadata.column_indexes))
    for field in fields:
        if schema.names.count(field) == 1:
            name = names.get(field) if field.startswith(_GENERATED) else field
            name = name if isinstance(name, str) else ""
            found.levels.append(Level(name, has_texts(schema, field)))
            found.sources.append(field)
    for one in metadata.index_columns:
        if isinstance(one, _Range) and column_name(str(one.name)) in _COUNTING and _fits(one, rows):
            found.levels.append(Level(str(one.name), has_texts=False))
            found.sources.append(range(one.start, one.stop, one.step))
    return found


def has_texts(schema: pa.Schema, field: str) -> bool:
    kind = str(schema.types[schema.names.index(field)])
    return "string" in kind or "dictionary" in kind


def without_index(schema: pa.Schema) -> pa.Schema:
    """The schema of the columns alone."""
    for field in stored_index(schema, 0).sources:
        if isinstance(field, str):
            schema = schema.remove(schema.get_field_index(field))
    return schema.remove_metadata()


def _fits(stored: _Range, rows: int) -> bool:
    if not stored.step or any(
        one not in _INTEGERS for one in (stored.start, stored.stop, stored.step)
    ):
        return False
    return -((stored.start - stored.stop) // stored.step) == rows

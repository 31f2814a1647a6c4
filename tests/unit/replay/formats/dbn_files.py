"""Writes Databento files in which a test can set every field of the metadata and of the records.

The layouts are those of the DBN specification. A record is a dictionary of its fields.
"""

import struct

from tests.unit.replay.recordings import written

NS = 10**9
MIDNIGHT_NS = 1_710_374_400 * NS  # 2024-03-14
NOON_NS = MIDNIGHT_NS + 43_200 * NS
DAY_S = 86_400
DATES = (20240314, 20240315, 20240316)
NO_PRICE, NO_SIZE = (1 << 63) - 1, (1 << 32) - 1
FLAGS = {
    "F_LAST": 128, "F_TOB": 64, "F_SNAPSHOT": 32, "F_MBP": 16, "F_BAD_TS_RECV": 8,
    "F_MAYBE_BAD_BOOK": 4, "F_PUBLISHER_SPECIFIC": 2, "reserved flag": 1,
}  # fmt: skip
MBO, MBP_10 = 160, 10
_HEADER = {"length": "B", "rtype": "B", "publisher_id": "H", "instrument_id": "I", "ts_event": "Q"}
_ARRIVAL = {"ts_recv": "Q", "ts_in_delta": "i", "sequence": "I"}
_LEVEL = {"bid_px": "q", "ask_px": "q", "bid_sz": "I", "ask_sz": "I", "bid_ct": "I", "ask_ct": "I"}
_MBO_FIELDS = {
    **_HEADER, "order_id": "Q", "price": "q", "size": "I", "flags": "B", "channel_id": "B",
    "action": "c", "side": "c", **_ARRIVAL,
}  # fmt: skip
_MBP_FIELDS = {
    **_HEADER, "price": "q", "size": "I", "action": "c", "side": "c", "flags": "B", "depth": "B",
    **_ARRIVAL, **{f"{name}_{at:02}": code for at in range(10) for name, code in _LEVEL.items()},
}  # fmt: skip
_METADATA = {
    "version": 3, "dataset": "GLBX.MDP3", "start": MIDNIGHT_NS, "end": MIDNIGHT_NS + DAY_S * NS,
    "limit": 0, "record_count": 0, "stype_in": 1, "stype_out": 0, "ts_out": False,
    "symbol_cstr_len": 71, "reserved": 0, "schema_definition": b"", "symbols": ["XYZ"],
    "partial": [], "not_found": [], "mappings": {"XYZ": [(DATES[0], DATES[2], 1)]},
}  # fmt: skip


def order(second, action, side="N", price=None, size=0, order_id=0, **fields):
    """An `mbo` record at this many seconds after noon."""
    own = {"length": 14, "rtype": MBO, "order_id": order_id, "channel_id": 0}
    return _record(second, action, side, price, size) | own | fields


def levels(second, action, side, price, size, *, bids, asks, **fields):
    """An `mbp-10` record. Each side is a dictionary of sizes by price, with the best first."""
    own = {"length": 92, "rtype": MBP_10, "depth": 0}
    for name, sizes in (("bid", bids), ("ask", asks)):
        for at, (level_price, level_size) in enumerate([*sizes.items(), *[(None, 0)] * 10][:10]):
            own[f"{name}_px_{at:02}"] = fixed(level_price)
            own[f"{name}_sz_{at:02}"] = level_size
            own[f"{name}_ct_{at:02}"] = min(level_size, 1)
    return _record(second, action, side, price, size) | own | fields


def best_level(*arguments, **fields):
    """An `mbp-1` record, with the arguments of `levels`."""
    record = levels(*arguments, **fields) | {"length": 20, "rtype": 1}
    return {name: value for name, value in record.items() if name[-1] not in "123456789"}


def _record(second, action, side, price, size):
    return {
        "publisher_id": 1, "instrument_id": 1, "ts_event": at(second), "action": action,
        "side": side, "price": fixed(price), "size": size, "flags": 0,
        "ts_recv": at(second) + 1_000, "ts_in_delta": 0, "sequence": 0,
    }  # fmt: skip


def at(second):
    return NOON_NS + round(second * NS)


def fixed(price):
    return NO_PRICE if price is None else round(price * NS)


def dbn_file(folder, records, **metadata):
    schema = 2 if "bid_px_01" in records[0] else 1 if "depth" in records[0] else 0
    head = _head(_METADATA | {"schema": schema} | metadata)
    return written(folder, "data.dbn", head + b"".join(map(_packed, records)))


def csv_file(folder, records):
    names = [name for name in records[0] if name != "length"]
    rows = [names, *([one[name] for name in names] for one in records)]
    return written(folder, "data.csv", "".join(",".join(map(str, row)) + "\n" for row in rows))


def _packed(record):
    """Zeros fill a record up to a larger stated length."""
    fields = _MBP_FIELDS if "depth" in record else _MBO_FIELDS
    fields = {name: code for name, code in fields.items() if name in record}
    values = [record[name].encode() if fields[name] == "c" else record[name] for name in fields]
    return struct.pack("<" + "".join(fields.values()), *values).ljust(4 * record["length"], b"\0")


def _head(fields):
    is_first_version = fields["version"] == 1
    width = 22 if is_first_version else fields["symbol_cstr_len"]

    def text(value):
        return str(value).encode().ljust(width, b"\0")

    def counted(items):
        return struct.pack("<I", len(items)) + b"".join(items)

    def mapping(symbol, periods):
        dated = [struct.pack("<II", start, end) + text(found) for start, end, found in periods]
        return text(symbol) + counted(dated)

    request = (fields[name] for name in ("schema", "start", "end", "limit"))
    data = struct.pack("<16sHQQQ", fields["dataset"].encode(), *request)
    data += struct.pack("<Q", fields["record_count"]) if is_first_version else b""
    data += struct.pack("<BB?", fields["stype_in"], fields["stype_out"], fields["ts_out"])
    data += b"" if is_first_version else struct.pack("<H", width)
    data = data.ljust(100, bytes([fields["reserved"]]))
    data += struct.pack("<I", len(fields["schema_definition"])) + fields["schema_definition"]
    for name in ("symbols", "partial", "not_found"):
        data += counted([text(one) for one in fields[name]])
    data += counted([mapping(*one) for one in fields["mappings"].items()])
    data += bytes(-len(data) % 8 if fields["version"] >= 3 else 0)
    return b"DBN" + struct.pack("<BI", fields["version"], len(data)) + data

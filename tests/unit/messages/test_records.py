"""The log's format: the golden file has a record of every kind, byte for byte.

A change of it is a change of the log's format and needs a new version. test_c_structs.py compares
the places of the fields with the engine's structures.
"""

import json
from pathlib import Path

import msgspec
import numpy as np
import pytest

from oms.bounds import BATCH_COMMANDS_MAX, COMMAND_BYTES, EVENT_BYTES
from oms.messages import admin_commands as ac
from oms.messages import commands as c
from oms.messages import event_records, records
from oms.messages.enums import CommandKind, EventKind, LaterKind
from oms.messages.event_dtype import EVENT_DTYPE
from oms.messages.packing import pack_batch, record_count

GOLDEN = Path(__file__).resolve().parents[2] / "golden" / "records.json"
SIGN = (0x01020304, 0x05060708, 0x1112131415161718, -2)
SAMPLES: dict[CommandKind | LaterKind, c.Command] = {
    CommandKind.NEW_ORDER: c.NewOrder(
        *SIGN, 6, 0x21222324, 0x31323334, 0x41424344, 5, 2, 4, 0x51525354, -0x61626364, b"ORDER-1",
        b"FIRM", 0x59, 0x41, 0x4E, 0x4F, 17, 0x71727374, 2, 1,
        0x0102030405060708, 0x75767778, -0x0102030405060708, 1, 0x79, -0x7B,
    ),
    CommandKind.REPLACE_ORDER: c.ReplaceOrder(
        *SIGN, 1, 0x21222324, 0x25262728, 3, 0x51525354, 0x61626364, b"X" * 24, 0x4E, 0x59, 10,
        0x71727374, 3, 2, -5, 0x75767778, 0x0102030405060708, 1, 0x79, 0x7B,
    ),
    CommandKind.CANCEL_ORDER: c.CancelOrder(*SIGN, 4, 0x21222324, 0x51525354),
    CommandKind.ACCOUNT_QUERY: c.AccountQuery(*SIGN),
    CommandKind.REFUSED_REQUEST: c.RefusedRequest(*SIGN, 0x21222324, 1),
    CommandKind.LOGIN: c.Login(
        0x01020304, 0xF1F2F3F4F5F6F7F8, 0xE1E2E3E4E5E6E7E8, 0, 0x21222324, 0x3132333435363701
    ),
    CommandKind.LOGOUT: c.Logout(0x01020304, 0x05060708, 0x21222324),
    CommandKind.SESSION_MESSAGE: c.SessionMessage(
        *SIGN, 0x33, 5, 0x21222324, 0x31323334, 0x41424344, b"AE", b"t" * 64
    ),
    CommandKind.GATEWAY_LOST: c.GatewayLost(0xE1E2E3E4E5E6E7E8),
    CommandKind.CUT_ORDER: c.CutOrder(0x01020304, 0x21222324, 0x0102030405060708, 0x51525354, 1),
    CommandKind.GENESIS: c.Genesis(
        0xD1D2D3D4D5D6D7D8, 1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 12, 13, 14, 15, 16, 17
    ),
    CommandKind.ADD_INSTRUMENT: ac.AddInstrument(
        *SIGN, 7, b"AAPL", 100, 2500, 5_853_300, 1000, 500, 3, 4, 2, 0x41424344, 0x51525354, 9
    ),
    CommandKind.ADD_PARTICIPANT: ac.AddParticipant(*SIGN, 8, b"BROKER"),
    CommandKind.ADD_ACCOUNT: ac.AddAccount(*SIGN, 9, 8, b"AB", 1, 2, 3, 4, b"n" * 32),
    CommandKind.ADD_USER: ac.AddUser(
        *SIGN, 10, 8, b"ALICE", b"S" * 16, b"H" * 32, 0x21222324
    ),
    CommandKind.OPEN_SESSION: ac.OpenSession(
        *SIGN, 11, 10, 9, 1, 1, 44, 3, 0x21222324, b"DESK-1"
    ),
    LaterKind.SET_CAPACITY: ac.SetCapacity(*SIGN, 0x21222324),
    LaterKind.SET_LAST_PRICE: ac.SetLastPrice(*SIGN, 0x21222324, 0x0102030405060708),
    LaterKind.FORGET_NAMES: ac.ForgetNames(*SIGN),
    LaterKind.RESTORE: c.Restore(0x21222324, 0x3132333435363738, 0x41),
    LaterKind.SPLIT_SHARES: ac.SplitShares(
        *SIGN, 0x21222324, 0x31323334, 0x41424344, 0x5152535455565758
    ),
    LaterKind.SET_USER: ac.SetUser(*SIGN, 10, 0x21222324),
    LaterKind.SET_CREDENTIAL: ac.SetCredential(*SIGN, 10, 3, 2, b"S" * 16, b"V" * 32),
    LaterKind.SET_SESSION: ac.SetSession(*SIGN, 11, 9, 1, 44, 3, 0x21222324, b"DESK-1"),
    CommandKind.GRANT: ac.Grant(*SIGN, 10, 9, 31),
    CommandKind.DEPOSIT_CASH: ac.DepositCash(*SIGN, 9, -12_345, 0x0102030405060708, 0x21222324),
    CommandKind.DEPOSIT_SHARES: ac.DepositShares(*SIGN, 9, 7, 1 << 40, 5, 1 << 41),
    CommandKind.BUST_TRADE: ac.BustTrade(*SIGN, 0x6162636465666768),
    CommandKind.ADD_CURRENCY: ac.AddCurrency(*SIGN, 2, b"EUR", 0x0102030405060708),
    CommandKind.SET_FEES: ac.SetFees(*SIGN, 7, 0x31323334, -0x11121314, 0x21222324, 9),
    CommandKind.TRANSFER: ac.Transfer(*SIGN, 9, 0x31323334, 7, 1 << 42, 6, 0x41424344),
    CommandKind.SET_LIMITS: ac.SetLimits(*SIGN, 9, (1 << 63) - 1, 6, 7, 8),
    CommandKind.SET_INSTRUMENT: ac.SetInstrument(
        *SIGN, 7, 10, 100, 5_000_000, 0, 10_000, 3, 0x41424344, 0x51525354
    ),
    CommandKind.SET_PHASE: ac.SetPhase(*SIGN, 7, 6, 0x0102030405060708),
    CommandKind.SET_BANDS: ac.SetBands(*SIGN, 7, 500, 200, 0x0102030405060708),
    CommandKind.SET_SCALES: ac.SetScales(*SIGN, 7, 3, 1),
    CommandKind.SET_TICKS: ac.SetTicks(
        *SIGN, 7, 0x31323334, 0x21222324, b"EUROPE  ", 3,
        (ac.TickRow(0x41424344, 0x51525354), ac.TickRow(0x61626364, 0x71727374)),
    ),
    CommandKind.SET_RULES: ac.SetRules(*SIGN, 0x21222324),
    CommandKind.START_DAY: ac.StartDay(*SIGN, 20260105, 1_767_571_200_000_000_000),
    CommandKind.END_DAY: ac.EndDay(*SIGN),
    CommandKind.MASS_CANCEL: c.MassCancel(
        *SIGN, 8, 0x21222324, 0x31323334, 0x41424344, 5, b"FIRM", 4
    ),
    CommandKind.DISABLE_ENTRY: c.DisableEntry(*SIGN, 0x21222324, 0x31323334, b"FIRM", 4),
    CommandKind.ENABLE_ENTRY: c.EnableEntry(*SIGN, 0x21222324, 0x31323334, b"FIRM", 4),
    CommandKind.SET_KILL: ac.SetKill(*SIGN, 3, 9, 1),
    CommandKind.SET_RISK: ac.SetRisk(
        *SIGN, 1, 9, 0x1234, 0x41, 1, 1, 0x21222324, 0x31323334, 0x41424344, 1 << 40, 2 << 40,
        3 << 40, 4 << 40, 5 << 40, 6 << 40, 7 << 40,
    ),
    CommandKind.SET_RESTRICTION: ac.SetRestriction(*SIGN, 7, 9, 12, 1),
    LaterKind.SET_DAY_LIMITS: ac.SetDayLimits(*SIGN, 0x21222324, 3, 4, 0x31323334, -5, 6),
    LaterKind.ADMIN_CANCEL_ORDER: ac.AdminCancelOrder(*SIGN, 0x2122232425262728),
    LaterKind.SET_USER_STATUS: ac.SetUserStatus(*SIGN, 0x21222324, 1),
    LaterKind.PAY_DIVIDEND: ac.PayDividend(*SIGN, 0x21222324, 0x31323334, 0x4142434445464748),
    LaterKind.DELIST: ac.Delist(*SIGN, 0x21222324, 0x31323334, 0x4142434445464748),
    LaterKind.RELIST: ac.Relist(*SIGN, 0x21222324),
    LaterKind.SET_ISIN: ac.SetIsin(*SIGN, 0x21222324, b"DE0007164600"),
    LaterKind.ACT: c.Act(*SIGN, (), 0x21222324, 0x31323334, 0x41424344, -5, 6),
    CommandKind.SET_SELF_TRADE: ac.SetSelfTrade(*SIGN, 9, 0x21222324, 4),
    CommandKind.ADMIN_MASS_CANCEL: ac.AdminMassCancel(
        *SIGN, 0x21222324, 0x31323334, 0x41424344, 2
    ),
}  # fmt: skip


MEANT = c.Meant(b"OLD-ID", 2, 0x0102030405060708, 0x21222324, 0x31323334, 0x41424344, 0x51525354, 2)
NAME = (b"I" * 64, 1, 0x21222324, 0x31323334, -3)
NO_SIGN = (0, 0, 0, 0)
NAMED: dict[CommandKind, c.Named] = {
    CommandKind.NAMED_NEW_ORDER: c.Named(
        *SIGN, c.NewOrder(*NO_SIGN, *msgspec.structs.astuple(SAMPLES[CommandKind.NEW_ORDER])[4:]),
        *NAME,
    ),
    CommandKind.NAMED_REPLACE_ORDER: c.Named(
        *SIGN, c.ReplaceOrder(*NO_SIGN, 1, 0, 0, 3, 0x51525354, 0x61626364, b"", 0x4E, 0x59),
        *NAME, MEANT,
    ),
    CommandKind.NAMED_CANCEL_ORDER: c.Named(
        *SIGN, c.CancelOrder(*NO_SIGN, 4, 0, 0x51525354), *NAME, MEANT, b"DESK-7"
    ),
    CommandKind.NAMED_MASS_CANCEL: c.Named(
        *SIGN, c.MassCancel(*NO_SIGN, 8, 0, 0x31323334, 0x41424344, 5, b""), *NAME
    ),
    CommandKind.ORDER_STATUS_QUERY: c.Named(
        *SIGN, c.OrderStatusQuery(*NO_SIGN, 8, 0x31323334, 0x41424344, 2), *NAME, MEANT,
        b"E" * 64 + b"F" * 64,
    ),
}  # fmt: skip
LINK = c.NewLink(
    *SIGN, 0x70, (NAMED[CommandKind.NAMED_NEW_ORDER].request,) * 2,
    (c.LinkName(b"ENTRY", b"DESK-7"), c.LinkName(b"LEG")), *NAME[1:],
)  # fmt: skip
LINK_KINDS = (CommandKind.LINK_MEMBER, CommandKind.NEW_LINK)


def test_login_may_have_a_time_limit() -> None:
    """Older logs have zero there, which means no limit."""
    record = pack_batch(0, [c.Login(1, 2, 3, not_after_ns=-5)])[32:]
    assert record[24:32] == (-5).to_bytes(8, "little", signed=True)


def test_every_kind_has_a_sample() -> None:
    """A kind that is added later must be pinned here too."""
    assert {*SAMPLES, *NAMED, *LINK_KINDS, CommandKind.ORDER_NAME} == {*CommandKind, *LaterKind}


@pytest.mark.parametrize("kind", NAMED)
def test_named_command_is_a_group_of_records(kind: CommandKind) -> None:
    """Ids stand before the request that they belong to, in one piece."""
    before, after = SAMPLES[CommandKind.END_DAY], SAMPLES[CommandKind.LOGIN]
    packed = pack_batch(0, [before, NAMED[kind], after])
    first, group, last = (pack_batch(0, [one])[32:] for one in (before, NAMED[kind], after))
    assert packed[32:] == first + group + last
    count = len(group) // COMMAND_BYTES
    assert int.from_bytes(packed[2:4], "little") == 2 + count
    assert record_count(NAMED[kind]) == count
    assert record_count(before) == 1
    kinds = [*group[::COMMAND_BYTES]]
    assert kinds == [CommandKind.ORDER_NAME] * (count - 1) + [kind]
    assert [*group[1 : 1 - COMMAND_BYTES : COMMAND_BYTES]] == [*range(count - 1, 0, -1)]  # roles


def test_each_order_of_a_link_follows_its_own_names() -> None:
    name, (member, last) = CommandKind.ORDER_NAME, LINK_KINDS
    assert [*pack_batch(0, [LINK])[32::COMMAND_BYTES]] == [name, name, member, name, last]
    assert record_count(LINK) == 5


def test_commands_equal_the_golden_file() -> None:
    """A log written by this version stays readable."""
    golden = json.loads(GOLDEN.read_text())
    assert golden["version"] == records.BATCH_VERSION
    packed = {kind.name: pack_batch(0, [SAMPLES[kind]])[32:].hex() for kind in SAMPLES}
    packed |= {kind.name: pack_batch(0, [NAMED[kind]])[32:].hex() for kind in NAMED}
    packed["NEW_LINK"] = pack_batch(0, [LINK])[32:].hex()
    assert packed == golden["commands"]


def test_batch_header() -> None:
    """32 bytes before the records: marker, version, count, time."""
    samples = list(SAMPLES.values())
    packed = pack_batch(0x0102030405060708, samples)
    count = len(samples).to_bytes(2, "little")
    time = bytes([8, 7, 6, 5, 4, 3, 2, 1])
    assert packed[:32] == b"\x51\x01" + count + bytes(4) + time + bytes(16)
    assert len(packed) == 32 + 128 * len(samples)
    bodies = [packed[start : start + 128] for start in range(32, len(packed), 128)]
    assert bodies == [pack_batch(0, [one])[32:] for one in samples]


def test_batch_at_its_bounds() -> None:
    """An empty entry, and one with the most commands allowed."""
    assert pack_batch(-1, []) == b"\x51\x01" + bytes(6) + b"\xff" * 8 + bytes(16)
    full = pack_batch(5, [ac.EndDay(*SIGN)] * BATCH_COMMANDS_MAX)
    assert len(full) == 32 + 128 * BATCH_COMMANDS_MAX
    assert int.from_bytes(full[2:4], "little") == BATCH_COMMANDS_MAX


def test_what_a_match_says_stands_in_the_place_of_the_id() -> None:
    """These fields share bytes, so they are read only on demand."""
    data = bytes(range(EVENT_BYTES))
    event = event_records.unpack_event(data)
    assert event.cl_ord_id == data[96:120]
    said = [event.match_id, event.fee, event.public_id]
    assert said == [int.from_bytes(data[at : at + 8], "little") for at in (96, 104, 112)]
    assert event.stood_as == event.match_id


def test_event_view_agrees_with_unpack() -> None:
    """numpy readers and struct readers must see the same numbers."""
    data = bytes(range(1, 127)) + b"\0\0" + bytes(range(200, 80, -1)) + bytes(8)
    rows = np.frombuffer(data, dtype=EVENT_DTYPE)
    assert EVENT_DTYPE.itemsize == EVENT_BYTES
    for row, event in zip(rows, event_records.unpack_events(data), strict=True):
        for name in event_records.Event._fields:
            value = getattr(event, name)
            seen = row[name]
            is_text = isinstance(value, bytes)
            assert (bytes(seen) == value.rstrip(b"\0")) if is_text else int(seen) == value, name


def test_picked_fields_are_read_where_they_lie() -> None:
    """Readers use the names of fields, never offsets."""
    data = bytes(range(EVENT_BYTES))
    reads = event_records.pick("reason", "timestamp_ns", "user_ref_num", "lead_count")
    number = int.from_bytes
    assert reads.unpack_from(data) == (
        2, number(data[32:40], "little"), number(data[60:64], "little"), 127,
    )  # fmt: skip
    overlays = ("role", "ord_status", "client_order_id", "value", "traded", "order_qty")
    sums = [number(data[a:b], "little") for a, b in ((104, 112), (112, 116), (116, 120))]
    assert event_records.pick(*overlays).unpack_from(data) == (1, 2, data[40:104], *sums)


def test_picked_fields_are_written_where_they_lie() -> None:
    """In a whole event record, or only in a field's shared bytes."""
    number = (1 << 40).to_bytes(8, "little")
    whole = event_records.pick("kind", "event_seq").pack(7, 1 << 40)
    assert whole == b"\7" + bytes(7) + number + bytes(EVENT_BYTES - 16)
    within = event_records.pick_within("cl_ord_id", "fee", "public_id").pack(-1, 1 << 40)
    assert within == bytes(8) + b"\xff" * 8 + number
    assert event_records.place_of("public_id") == 112


def test_order_name_event() -> None:
    """The id without padding, and the order's sums."""
    data = bytearray(EVENT_BYTES)
    data[:3] = EventKind.ORDER_NAME, 2, 0x31
    data[40:44] = b"x-17"
    for place, value, size in ((104, 1 << 60, 8), (112, 7, 4), (116, 9, 4), (120, 100_000, 4)):
        data[place : place + size] = value.to_bytes(size, "little")
    data[124:126] = 2, 1
    assert event_records.unpack_order_name(bytes(data)) == (
        2, 0x31, b"x-17", 1 << 60, 7, 9, 100_000, 2, 1,
    )  # fmt: skip


def test_what_is_echoed_is_put_together_again() -> None:
    """With zeros inside it, without those at its end; empty if other records precede the event."""
    for echo in (b"", b"desk-7", b"e" * 64, b"e" * 65, b"e" * 128, bytes(64) + b"x", b"a\0b"):
        data = bytearray(5 * EVENT_BYTES)
        parts = (b"x-1", b"x-0", echo[:64], echo[64:])
        for place, part in enumerate(parts):
            at = place * EVENT_BYTES
            data[at : at + 2] = EventKind.ORDER_NAME, place + 1
            data[at + 40 : at + 40 + len(part)] = part
        count = 2 + -(-len(echo) // 64)  # one record for each 64 bytes begun
        del data[count * EVENT_BYTES : 4 * EVENT_BYTES]
        data[-EVENT_BYTES + 3], data[-1] = 128, count
        assert event_records.echo_of(bytes(data), count * EVENT_BYTES) == echo


@pytest.mark.parametrize(
    ("flags", "count", "led_by"), [(0, 0, 0), (0, 3, 0), (8, 0, 1), (128, 2, 2), (136, 3, 3)]
)
def test_an_event_says_how_many_records_lead_it(flags: int, count: int, led_by: int) -> None:
    """Terms alone come right before it; with ids, the last byte is the number of all records."""
    data = bytearray(2 * EVENT_BYTES)
    data[EVENT_BYTES + 3], data[-1] = flags, count
    assert event_records.lead_of(bytes(data), EVENT_BYTES) == led_by
    assert event_records.lead_of(bytes(data), 0) == 0


def test_book_top_overlay() -> None:
    """BOOK_TOP has other fields in the same bytes."""
    data = bytearray(EVENT_BYTES)
    data[0] = EventKind.BOOK_TOP
    data[64:72] = (1 << 40).to_bytes(8, "little")
    data[72:80] = (99_900).to_bytes(8, "little")
    data[80:88] = (1 << 41).to_bytes(8, "little")
    data[96:104] = (100_100).to_bytes(8, "little")
    assert event_records.unpack_book_top(bytes(data)) == (1 << 40, 99_900, 1 << 41, 100_100)

"""Codes, bounds and records of `oms/messages`, and constants that only the engine needs.

Called by every part of the engine. setup.py makes `vocabulary.pxd` from `oms/messages` and
`oms/bounds.py` (c_side.py there).
"""

from libc.stdint cimport INT64_MAX, int32_t, int64_t, uint8_t, uint16_t, uint32_t, uint64_t

from oms._core.layout.event_records cimport *
from oms._core.layout.machine cimport *
from oms._core.layout.vocabulary cimport *

# The header of a log entry; command records follow.
cdef struct BatchHeader:
    uint8_t marker
    uint8_t version
    uint16_t count
    uint32_t flags
    int64_t timestamp_ns
    uint64_t reserved[2]

cdef enum:
    GRANT_DISABLED = 0x80  # bit of a grant: the user has stopped its own new orders
    SYSTEM_DAY_STARTED = 0x53  # 'S'
    SYSTEM_DAY_ENDED = 0x45  # 'E'
    HIDES = 0x4E  # 'N' in `display`: a hidden order
    KEY_REPEATED = 1  # The reason of an ADMIN_APPLIED whose key had been applied before.
    LAST_PRICE_RESTORED = 1  # The reason of a TRADE_BUST that has changed the last price.
    BPS = 10000
    COLLAR_IN_TICKS = 1 << 30  # bit of a collar that is a number of ticks, not of basis points
    DISPLAY_PART = 1000  # at least this part of an iceberg is shown
    MONEY_SCALE = 4  # price and quantity scale add up to it
    IDENTITY_FACTOR = 16  # a genesis may raise the default maximum to so many times
    CLIENT_ORDER_IDS_MAX = 1000000

# Bits of the gate words (gate.pxd). GATE_DISABLED is GRANT_DISABLED: a grant is its own word.
cdef enum:
    GATE_KILLED = 0x01  # venue, session, account, instrument
    GATE_DAY = 0x02  # venue: no day is open
    GATE_BANDS = 0x02  # instrument: it has bands
    GATE_OLDER = 0x02  # session: new user_ref_nums may equal those of older orders; refuses nothing
    GATE_PHASE = 0x04  # instrument: not CONTINUOUS
    GATE_RESTRICTED = 0x08  # instrument; account: restricted in some instrument, or tripped
    GATE_LIMITS = 0x10  # session, account: any limit of SET_RISK but an order rate
    GATE_RATE = 0x20  # session, account: an order rate; account: collateral
    GATE_HIDDEN = 0x40  # instrument: hidden orders rest; refuses nothing
    GATE_DISABLED = 0x80  # of a grant: its user has stopped its own new orders

# Offsets in an order's command that are read as 64-bit words.
cdef enum:
    ASKED_KIND = 0  # kind, side, ord_type, time_in_force, policy, display, capacity
    ASKED_SESSION = 1  # session_id, conn_epoch
    ASKED_CLIENT_SEQ = 2
    ASKED_OWNER = 4  # account_id, instrument_id
    ASKED_PRICE = 5
    ASKED_CROSSING = 7  # orig_user_ref_num; iso, cross_type
    ASKED_CL_ORD_ID = 8  # to 10

# Two words of `TicksRecord.rows`.
cdef struct TickRow:
    uint32_t price  # its tick holds from here up to the next row's price
    uint32_t tick

"""Event records as C structs, one for each set of fields that share the bytes.

Called by every part of the engine. `oms/messages/event_records.py` has the same offsets; a test
compares them.
"""

from libc.stdint cimport int32_t, int64_t, uint8_t, uint32_t, uint64_t

cdef struct EventRecord:
    uint8_t kind
    uint8_t side
    uint8_t reason
    uint8_t flags
    uint32_t session_id
    uint64_t event_seq
    uint64_t out_seq
    uint64_t topic_seq
    int64_t timestamp_ns
    uint32_t account_id
    uint32_t instrument_id
    uint64_t client_seq
    uint32_t conn_epoch
    uint32_t user_ref_num
    uint64_t order_id
    int64_t price
    uint32_t qty
    uint32_t leaves_qty
    uint32_t orig_user_ref_num
    uint8_t ord_type
    uint8_t time_in_force
    uint8_t display
    uint8_t capacity
    uint64_t cl_ord_id[3]  # or match_id, fee, public_id
    uint32_t firm
    uint8_t iso
    uint8_t cross_type
    uint8_t reject_reason
    uint8_t lead_count  # with the flag HAS_NAME: how many records before it belong to it

# The offsets of the same fields for files that write 64-bit words.
cdef enum:
    WORD_KIND = 0  # kind, side, reason, flags; session_id
    WORD_EVENT_SEQ = 1
    WORD_OUT_SEQ = 2
    WORD_TOPIC_SEQ = 3
    WORD_TIMESTAMP = 4
    WORD_OWNER = 5  # account_id, instrument_id
    WORD_CLIENT_SEQ = 6
    WORD_NAMES = 7  # conn_epoch, user_ref_num
    WORD_ORDER_ID = 8
    WORD_PRICE = 9
    WORD_QTY = 10  # qty, leaves_qty
    WORD_TERMS = 11  # orig_user_ref_num; ord_type, time_in_force, display, capacity
    WORD_CL_ORD_ID = 12  # to 14
    WORD_MATCH_ID = 12  # of a trade or execution, with the fee behind it
    WORD_FEE = 13
    WORD_PUBLIC_ID = 14
    WORD_FIRM = 15  # firm; iso, cross_type, reject_reason, lead_count
    WORD_COUNT = 16

# ORDER_NAME: an order's client order id, and its sums after the event that follows.
cdef struct OrderNameEvent:
    uint8_t kind
    uint8_t role
    uint8_t ord_status
    uint8_t flags
    uint32_t session_id
    uint64_t event_seq
    uint64_t out_seq
    uint64_t topic_seq
    int64_t timestamp_ns
    uint64_t client_order_id[8]
    uint64_t value  # sum of price x quantity traded
    uint32_t traded
    uint32_t order_qty
    uint32_t price  # its limit
    uint8_t ord_type
    uint8_t time_in_force
    uint8_t reserved[2]

# SESSION_MESSAGE.
cdef struct SessionMessageEvent:
    uint8_t kind
    uint8_t msg_type
    uint8_t reason
    uint8_t flags
    uint32_t session_id
    uint64_t event_seq
    uint64_t out_seq
    uint64_t topic_seq
    int64_t timestamp_ns
    uint32_t ref_msg_seq
    uint32_t ref_tag
    uint64_t client_seq
    uint32_t conn_epoch
    uint32_t ref_msg_type
    uint64_t text[8]

# ORDER_CANCELED for SELF_TRADE, from byte 96 on: the trade that was prevented.
cdef struct PreventedRecord:
    uint64_t head[12]
    int64_t price  # of the trade that did not happen
    uint32_t qty
    uint8_t liquidity
    uint8_t mode
    uint8_t reserved[2]
    uint64_t public_id
    uint8_t rest[8]

# What an order asks for besides side, quantity, price and time. 40 bytes.
cdef struct OrderTerms:
    int64_t stop_price
    uint32_t min_qty
    uint32_t display_qty
    uint32_t trail
    uint8_t self_trade
    uint8_t post_only
    uint8_t trigger
    uint8_t hides  # it rests hidden; 0 before an entry or its refusal, which have `display`
    int64_t expire_ns
    int32_t peg_offset
    uint8_t ord_type  # 0 likewise
    uint8_t time_in_force
    uint8_t link_bits  # Its place in its link, and the link's shape (oms/messages/links.py).
    uint8_t reserved

# ORDER_TERMS, from byte 72 on; before an order's entry the terms are as sent.
cdef struct TermsRecord:
    uint64_t head[9]
    OrderTerms terms
    uint64_t public_id  # of an order that was replaced in place
    uint64_t link_id

# ORDER_TERMS before a refusal: the figures that the check measured are in place of order numbers.
cdef struct RefusedTermsRecord:
    uint64_t head[8]
    int64_t needed
    uint64_t body[5]  # as in TermsRecord
    int64_t had
    int64_t limit

# BOOK_TOP, from byte 64 on. An empty side is price 0, quantity 0.
cdef struct BookTopRecord:
    uint64_t head[8]
    uint64_t bid_qty
    int64_t bid_price
    uint64_t ask_qty
    uint64_t reserved
    int64_t ask_price
    uint64_t unused[3]

# AUCTION_STATE and AUCTION_TRADE, from byte 64 on.
cdef struct AuctionRecord:
    uint64_t head[8]
    uint64_t volume
    int64_t price
    uint64_t imbalance
    uint64_t reserved
    uint64_t match_id
    uint64_t unused[3]

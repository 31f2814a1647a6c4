"""Writes and reads this engine's state as bytes.

Called by the engine. Promises: a restored engine does exactly what the saved one would have done;
damaged bytes are refused with ValueError. The format is this folder's own, not the core's.
"""

import zlib

import msgspec
from msgspec.structs import replace

from oms.reference.books.order_book import Book
from oms.reference.client_order_ids import ClientOrderIds
from oms.reference.instrument import Instrument, Pegs, Stops, TickTable
from oms.reference.limit_state import Limits
from oms.reference.money import Currency, KeyedPosting, Movement, Position, Trade
from oms.reference.order import FeeSchedule, Order, OrderSums
from oms.reference.state.state import (
    Account,
    ActOutcome,
    CancelTask,
    Capacities,
    Counters,
    Session,
    Venue,
)
from oms.reference.users import Participant, User

_MARKER = b"QREF\x03"
_CRC_BYTES = 4


class _Saved(msgspec.Struct, array_like=True):
    numbers: Counters
    capacities: Capacities | None
    instruments: list[Instrument]
    participants: list[Participant]
    accounts: list[Account]
    users: list[User]
    sessions: list[Session]
    positions: list[tuple[int, int, Position]]
    grants: list[tuple[int, int, int]]
    orders: list[Order]  # in the order of their books, so that each level keeps its queue
    free_slots: list[int]
    tasks: list[CancelTask]
    keyed: list[KeyedPosting]
    uncrossing: list[int]
    account_limits: list[Limits]
    session_limits: list[Limits]
    default_limits: list[int]
    fees: list[FeeSchedule]
    trades: dict[int, Trade]
    trades_max: int
    stops: list[Stops]
    pegs: list[Pegs]
    currencies: list[Currency]
    currencies_max: int
    tick_tables: list[TickTable]
    client_order_ids: ClientOrderIds = msgspec.field(default_factory=ClientOrderIds)
    acts: list[ActOutcome] = []
    movements: list[Movement] = []
    key_times: list[int] = []
    next_trades_max: int = 0
    fill_sums: dict[int, OrderSums] = {}
    keeps_sums: bool = False


_AS_IN_VENUE = tuple(
    name
    for name in _Saved.__struct_fields__
    if name not in {"positions", "grants", "orders", "client_order_ids"}
)


def save(venue: Venue) -> bytes:
    """The whole state, marked, versioned and checksummed."""
    body = msgspec.msgpack.encode(
        _Saved(
            **{name: getattr(venue, name) for name in _AS_IN_VENUE},
            positions=[(*key, position) for key, position in venue.positions.items()],
            grants=[(*key, bits) for key, bits in venue.grants.items()],
            orders=[order for book in venue.books for order in book.orders()],
            client_order_ids=replace(venue.client_order_ids, slots={}, held={}, orders={}),
        )
    )
    return _MARKER + zlib.crc32(body).to_bytes(_CRC_BYTES, "little") + body


def load(data: bytes) -> Venue:
    """Read what `save` wrote. Raises: ValueError."""
    start = len(_MARKER) + _CRC_BYTES
    body = data[start:]
    crc = int.from_bytes(data[len(_MARKER) : start], "little")
    if not data.startswith(_MARKER) or len(data) < start or zlib.crc32(body) != crc:
        raise ValueError("not a snapshot of this engine, or a damaged one")
    saved = msgspec.msgpack.decode(body, type=_Saved)
    venue = Venue()
    for name in _AS_IN_VENUE:
        setattr(venue, name, getattr(saved, name))
    venue.books = [Book() for _ in saved.instruments]
    for account_id, instrument_id, position in saved.positions:
        venue.positions[account_id, instrument_id] = position
    for user_id, account_id, bits in saved.grants:
        venue.grants[user_id, account_id] = bits
    pegs = {order.slot: order for p in venue.pegs for order in p.orders.values()}
    saved.orders = [pegs.get(order.slot, order) for order in saved.orders]
    for order in saved.orders:
        venue.book(order.instrument_id).add(order)
    waiting = [order for stops in venue.stops for order in (*stops.parked.values(), *stops.queue)]
    waiting += [order for order in pegs.values() if not order.pegged_price]
    waiting += [order for one in venue.instruments for order in one.dormant.orders()]
    for order in (*saved.orders, *waiting):
        venue.live[order.name] = order
        venue.slots[order.slot] = order
        venue.start_timer(order)
    for instrument in venue.instruments:
        for link in instrument.dormant.links.values():  # It was saved with copies of its orders.
            link.entry = link.entry and venue.slots[link.entry.slot]
            link.legs = [venue.slots[leg.slot] for leg in link.legs]
    venue.client_order_ids = saved.client_order_ids
    venue.client_order_ids.index(venue.slots.values())
    return venue

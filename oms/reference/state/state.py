"""The state of the second engine, as plain values.

Called by every file of this folder. Data only; `Venue` is the whole state (digest.py goes through
the same values). Values that every command changes are in dataclasses, which are faster to write
than a Struct. Units: money 10^-4 currency units, prices and quantities by their instrument's
scales, times ns.
"""

from dataclasses import dataclass, field

import msgspec
from sortedcontainers import SortedDict

from oms import bounds
from oms.bounds import OUTCOME_WINDOW
from oms.messages import rule_versions
from oms.messages.enums import Entitlement, Side
from oms.messages.reasons import RejectReason
from oms.messages.records import RULES_OF_RESTORE
from oms.messages.rule_versions import RULES_BUSTED_STATUS, RULES_GROWTH, RULES_REQUIRED_FIELDS
from oms.reference.books.order_book import Book
from oms.reference.client_order_ids import ClientOrderIds, Now
from oms.reference.codes import NUMBERS_LOGINS
from oms.reference.instrument import Instrument, Pegs, Stops, TickTable
from oms.reference.limit_state import Limits
from oms.reference.link import Link
from oms.reference.money import Balance, Currency, KeyedPosting, Movement, Position, Trade
from oms.reference.order import FeeSchedule, Order, OrderSums
from oms.reference.state.delivery import Delivery, LastReports
from oms.reference.state.fix_numbers import FixNumbers
from oms.reference.users import Participant, User

# To an administrator's command: why it is refused (or NONE), and the id concerned.
Answer = tuple[int, int]
I64_MAX = (1 << 63) - 1
CLIENT_ORDER_IDS_MAX = 1_000_000  # default of a genesis entry
_REPEATS_TERMS = rule_versions.RULES_SAY_TERMS
_CHECKS_NAMES = rule_versions.RULES_CHECK_NAMES
_RULES_9 = rule_versions.RULES_RESTORE
_RULES_10 = rule_versions.RULES_GUARANTEES
_ENTER = int(Entitlement.ENTER)
DISABLED = 0x80  # bit of a grant: its user has stopped its own new orders


@dataclass(slots=True)
class Account:
    """An account's balances and limits."""

    account_id: int
    participant_id: int
    firm: bytes
    max_order_qty: int
    max_order_value: int
    long_limit: int
    short_limit: int
    balances: list[Balance] = field(default_factory=lambda: [Balance()])  # by currency
    live_orders: int = 0
    topic_seq: int = 0
    owner_group: int = 0  # accounts of one group have the same owner; 0: no group
    self_trade: int = 0  # SelfTrade of orders without one of their own
    is_killed: bool = False  # new orders are stopped
    fee_schedule: int = 0  # of its new orders; 0: they pay nothing
    may_owe: bool = False  # fees and busts may take its cash below its hold
    name: bytes = b""  # a longer name; empty: only `firm`


@dataclass(slots=True)
class Session:
    """A user's numbered conversation; `window`: the out_seq that ended each command's outcome."""

    session_id: int
    user_id: int
    protocol: int
    default_account_id: int
    conn_epoch: int = 0
    is_logged_in: bool = False
    login_nonce: int = 0
    gateway_id: int = 0
    client_seq: int = 0
    out_seq: int = 0
    last_user_ref_num: int = 0
    live_orders: int = 0
    options: int = 0  # SessionOption
    is_killed: bool = False  # new orders are stopped
    window: dict[int, int] = field(default_factory=dict)  # client_seq -> out_seq
    older_user_ref_num: int = 0  # the highest one that live orders of earlier days may have
    client_msg_seq: int = 0  # the number of the client's last message
    login_msg_seq: int = 0  # the one before the present login
    login_out_seq: int = 0  # out_seq of the login; this and the next only if logins are numbered
    began_ns: int = 0  # when the stream's numbers started at 1
    version: int = 0  # this and all that follow: for its gateway
    time_digits: int = 0
    settings: int = 0  # SessionSetting
    name: bytes = b""  # unique among the protocol's sessions; empty: none
    delivery: Delivery = field(default_factory=Delivery)
    grace_until_ns: int = 0  # Cancel on disconnect waits until then. It is 0 if nothing waits.
    reports: LastReports = field(default_factory=LastReports)
    fix_numbers: FixNumbers = field(default_factory=FixNumbers)
    rejected_nonce: int = 0  # This is the nonce of the last LOGIN that caused LOGON_REJECTED.

    def hear(self, msg_seq: int) -> None:
        """Note a client's message number, unless the login is from before the numbers restarted."""
        if self.login_out_seq or not self.options & NUMBERS_LOGINS:
            self.client_msg_seq = max(self.client_msg_seq, msg_seq)

    def begin_anew(self, timestamp_ns: int) -> None:
        """Restart the numbers of both directions at 1."""
        self.out_seq = self.client_msg_seq = self.login_msg_seq = self.login_out_seq = 0
        self.window.clear()
        if self.options & NUMBERS_LOGINS:
            self.began_ns = timestamp_ns

    def remember(self) -> None:
        """Note where the last command's outcome ends, and forget the oldest one."""
        self.window[self.client_seq] = self.out_seq
        self.window.pop(self.client_seq - OUTCOME_WINDOW, None)


class ActOutcome(msgspec.Struct):
    """The outcome of an ACT, which is kept if the act has a key."""

    key: int = 0
    fingerprint: int = 0
    first_event: int = 0
    user_id: int = 0
    reason: int = 0
    applied: int = 0  # The number of its commands that were applied.


class CancelTask(msgspec.Struct):
    """A mass cancel or a query over many orders: which orders (0: any), and its progress."""

    of_session_id: int = 0
    of_account_id: int = 0
    of_instrument_id: int = 0
    side: int = 0
    last_order_id: int = 0  # younger orders are left out
    next_slot: int = 1
    last_slot: int = 0
    asked_by: int = 0  # session_id of the command
    conn_epoch: int = 0
    client_seq: int = 0
    user_ref_num: int = 0
    canceled: int = 0
    is_admin: bool = False
    is_disconnect: bool = False  # in place of all that: orders of sessions that are not logged in
    # With `is_disconnect` and the breach 3: orders of accounts that a daily limit has tripped.
    breach: int = 0  # only orders that a restriction (1) or limit (2) would refuse now
    is_question: bool = False  # report the orders' state, cancel none
    client_order_id: bytes = b""  # of the query

    def covers(self, order: Order) -> bool:
        is_its_side = self.side in (0, order.side)
        return (
            order.order_id <= self.last_order_id
            and self.of_session_id in (0, order.session_id)
            and self.of_account_id in (0, order.account_id)
            and self.of_instrument_id in (0, order.instrument_id)
            and (is_its_side or (self.side == Side.SELL and is_sell(order.side)))
        )


class Capacities(msgspec.Struct, frozen=True):
    """The capacities that the genesis entry set, or SET_CAPACITY has raised."""

    orders_max: int
    instruments_max: int
    participants_max: int
    accounts_max: int
    users_max: int
    sessions_max: int
    positions_max: int
    duplicates_max: int
    stops_max: int = bounds.STOPS_MAX
    trailing_stops_max: int = bounds.TRAILING_STOPS_MAX
    pegs_max: int = bounds.PEGS_MAX
    shown_pegs_max: int = bounds.SHOWN_PEGS_MAX
    client_order_ids_max: int = CLIENT_ORDER_IDS_MAX
    payment_keys_max: int = 0  # It is 0 before rule version 11.


@dataclass(slots=True)
class Counters:
    """The venue's scalars."""

    applied_index: int = 0
    last_timestamp: int = 0
    event_seq: int = 0
    next_order_id: int = 1
    next_match_id: int = 1
    day_match_id: int = 0  # the last one of earlier days
    trading_date: int = 0
    names_forgotten: int = 0  # how often FORGET_NAMES ran
    name_date: int = 0  # if FORGET_NAMES ran today: the day of new ids, above all dates
    midnight_ns: int = 0
    is_day_open: bool = False
    sweep_slot: int = 0
    restate_up_to: int = 0  # displayed orders up to this public number are still to be restated
    restate_last: int = 0  # the last one assigned of the numbers reserved for them
    moving: int = 0  # SET_PHASE, START_DAY or END_DAY, while it has not reached all instruments
    moving_to: int = 0  # the phase
    moving_rank: int = 0  # HaltRank
    moving_next: int = 0  # the next instrument
    moving_last: int = 0
    moving_ends_ns: int = 0  # when their call ends; 0: at the next SET_PHASE
    cluster_id: int = 0
    rule_version: int = 0
    genesis_left: int = 0
    highest_slot: int = 0
    keys_taken: int = 0  # deposits and transfers with a key
    is_killed: bool = False  # all new orders are stopped
    matches_left: int = 0  # matches that this entry may still make; no part of the state
    bad_field: str = ""  # the wrong field of a refused command; no part of the state
    lanes: list[int] = field(default_factory=lambda: [1, 2, 3, 4])
    history: int = 0  # This and the two times are 0 until the first RESTORE.
    restored_ns: int = 0
    first_restored_ns: int = 0
    rules_9_since_ns: int = 0
    rules_10_since_ns: int = 0
    rules_12_since_ns: int = 0
    rules_14_since_ns: int = 0
    recorded_from: int = 0  # The last match ID before the venue was raised to rule version 11.
    directory_changes: int = 0  # They are counted from rule version 9 on.
    acts_taken: int = 0  # The acts with a key.
    day_limits_due: set[int] = field(default_factory=set)  # Accounts to check; not in the state.

    def begin_rules(self, rule_version: int) -> None:
        """Gateways need the start of a version, to word a resent FIX message as they first did."""
        self.rule_version = rule_version
        if rule_version >= RULES_OF_RESTORE and not self.rules_9_since_ns:
            self.rules_9_since_ns = self.last_timestamp
        if rule_version >= _RULES_10 and not self.rules_10_since_ns:
            self.rules_10_since_ns = self.last_timestamp
        if rule_version >= RULES_BUSTED_STATUS and not self.rules_12_since_ns:
            self.rules_12_since_ns = self.last_timestamp
        if rule_version >= RULES_REQUIRED_FIELDS and not self.rules_14_since_ns:
            self.rules_14_since_ns = self.last_timestamp

    def take_order_id(self) -> int:
        """Assign the next order_id, also used for new public numbers."""
        self.next_order_id += 1
        return self.next_order_id - 1

    def take_match_id(self) -> int:
        self.next_match_id += 1
        return self.next_match_id - 1


class Venue:
    """The whole state. Lists of things with dense ids hold id n at index n - 1."""

    def __init__(self) -> None:
        self.numbers = Counters()
        self.capacities: Capacities | None = None  # None before genesis
        self.currencies: list[Currency] = []  # none before genesis
        self.currencies_max = 0
        self.instruments: list[Instrument] = []
        self.books: list[Book] = []
        self.participants: list[Participant] = []
        self.accounts: list[Account] = []
        self.users: list[User] = []
        self.sessions: list[Session] = []
        self.positions: SortedDict[tuple[int, int], Position] = SortedDict()
        self.grants: SortedDict[tuple[int, int], int] = SortedDict()
        self.live: dict[tuple[int, int], Order] = {}  # by `Order.name`
        self.slots: dict[int, Order] = {}
        self.free_slots: list[int] = []  # the head of the list is the last element
        self.timers: SortedDict[tuple[int, int], Order] = SortedDict()  # (expires_ns, order_id)
        self.account_limits: list[Limits] = [Limits()]  # by id; the first one is the default
        self.session_limits: list[Limits] = [Limits()]
        self.default_limits = [I64_MAX, I64_MAX, I64_MAX, 0]  # as in SET_LIMITS
        self.stops: list[Stops] = []  # likewise
        self.pegs: list[Pegs] = []  # likewise
        self.tasks: list[CancelTask] = []  # unfinished mass cancels, oldest first
        self.trades: dict[int, Trade] = {}  # by match_id
        self.movements: list[Movement] = []  # Oldest first.
        self.fill_sums: dict[int, OrderSums] = {}  # This is a ring, by side of a trade.
        self.keeps_sums = False  # Between entries, it follows from the rules and the sessions.
        self.trades_max = 0  # how many of the last trades can be busted
        self.fees: list[FeeSchedule] = []  # by schedule_id, from 1
        self.tick_tables: list[TickTable] = []  # by table_id, from 1
        self.acts: list[ActOutcome] = []  # The last ACT_KEYS_MAX, a ring.
        self.keyed: list[KeyedPosting] = []  # See payment_keys.py.
        self.key_times: list[int] = []  # From rule version 11 on, each key has its time here.
        self.next_trades_max = 0  # If it is not 0, it replaces `trades_max` with the next day.
        self.raised: dict[str, int] = {}  # These capacities apply after the present entry.
        self.uncrossing: list[int] = []  # instruments in an uncross, oldest first
        self.client_order_ids = ClientOrderIds()

    def table_code(self, table: int) -> int:
        """Return the figure that names a full table in a rejection, or 0 before rule version 11."""
        return table if self.numbers.rule_version >= RULES_GROWTH else 0

    def session(self, session_id: int) -> Session | None:
        return self.sessions[session_id - 1] if 1 <= session_id <= len(self.sessions) else None

    def account(self, account_id: int) -> Account | None:
        return self.accounts[account_id - 1] if 1 <= account_id <= len(self.accounts) else None

    def currency(self, currency_id: int) -> Currency | None:
        known = 1 <= currency_id <= len(self.currencies)
        return self.currencies[currency_id - 1] if known else None

    def balance(self, account_id: int, instrument_id: int) -> Balance:
        """An account's balance in the currency of an instrument."""
        currency_id = self.instruments[instrument_id - 1].currency_id
        return self.accounts[account_id - 1].balances[currency_id - 1]

    def instrument(self, instrument_id: int) -> Instrument | None:
        known = 1 <= instrument_id <= len(self.instruments)
        return self.instruments[instrument_id - 1] if known else None

    def book(self, instrument_id: int) -> Book:
        return self.books[instrument_id - 1]

    def stops_of(self, instrument_id: int) -> Stops:
        return self.stops[instrument_id - 1]

    def pegs_of(self, instrument_id: int) -> Pegs:
        return self.pegs[instrument_id - 1]

    def count_for_day(
        self, account_id: int, instrument_id: int, *, loss: int, value: int = 0, fills: int = 0
    ) -> None:
        """Count toward an account's daily limits. A bust has negative amounts."""
        day = self.account_limits[account_id].day
        if not day.has_any():
            return
        balance = self.balance(account_id, instrument_id)
        balance.day_loss += loss
        balance.day_value = max(balance.day_value + value, 0)  # Counting may have begun later.
        day.fills = max(day.fills + fills, 0)
        self.numbers.day_limits_due.add(account_id)

    def entitlements(self, user_id: int, account_id: int) -> int:
        """The entitlement bits of a user for an account (0: the venue)."""
        bits: int = self.grants.get((user_id, account_id), 0)
        return bits & ~DISABLED

    def may_enter(self, user_id: int, account_id: int) -> bool:
        """Whether the account exists and the user may enter orders for it."""
        is_known = self.account(account_id) is not None
        return is_known and bool(self.entitlements(user_id, account_id) & _ENTER)

    def is_disabled(self, user_id: int, account_id: int) -> bool:
        """Whether the user has stopped its own new orders for the account."""
        return bool(self.grants.get((user_id, account_id), 0) & DISABLED)

    def position(self, account_id: int, instrument_id: int) -> Position:
        """An account's position; without one zeros, which are not stored."""
        return self.positions.get((account_id, instrument_id)) or Position()

    def has_orders(self, instrument_id: int) -> bool:
        waits = self.stops_of(instrument_id).count or self.pegs_of(instrument_id).orders
        dormant = self.instruments[instrument_id - 1].dormant.orders()
        return bool(waits or dormant) or not self.book(instrument_id).is_empty

    def link_of(self, order: Order) -> Link:
        return self.instruments[order.instrument_id - 1].dormant.links[order.link_id]

    def has_followers(self) -> bool:
        """Whether there are stop orders, pegs, noted trade prices or dormant orders to release."""
        for instrument in self.instruments:
            dormant = instrument.dormant
            if dormant.released or dormant.for_open or dormant.for_close or instrument.is_crossable:
                return True
        for stops in self.stops:
            if stops.parked or stops.queue or stops.high:
                return True
        for pegs in self.pegs:  # noqa: SIM110 - any() of a generator costs five times that
            if pegs.orders:
                return True
        return False

    @property
    def repeats_terms(self) -> bool:
        """Whether later events of an order, and answers about it, have its terms."""
        return self.numbers.rule_version >= _REPEATS_TERMS

    @property
    def has_rules_9(self) -> bool:
        """Whether rule version 9 or a later one is in force (engine.py lists its changes)."""
        return self.numbers.rule_version >= _RULES_9

    @property
    def has_rules_10(self) -> bool:
        """Whether rule version 10 or a later one is in force (engine.py lists its changes)."""
        return self.numbers.rule_version >= _RULES_10

    def refuses(self, **fields: object) -> bool:
        """Whether a field of an administrator's command is invalid (True). Notes the first one."""
        self.numbers.bad_field = next((name for name, is_bad in fields.items() if is_bad), "")
        return self.numbers.bad_field != ""

    def is_no_name(self, text: bytes) -> bool:
        """Whether a name is blank, or `.` or `..`, which have another meaning in an address."""
        stripped = text.strip(b" \0")
        leads_elsewhere = stripped in (b".", b"..")
        return not stripped or (leads_elsewhere and self.numbers.rule_version >= _CHECKS_NAMES)

    def now(self) -> Now:
        """The date and time by which client order ids expire."""
        numbers = self.numbers
        return Now(
            numbers.name_date or numbers.trading_date, numbers.last_timestamp,
            is_anew=numbers.name_date > 0,
        )  # fmt: skip

    def is_doomed(self, order: Order) -> bool:
        """Whether an accepted mass cancel will cancel this live order."""
        return any(
            task.covers(order) and not (task.is_disconnect or task.breach or task.is_question)
            for task in self.tasks
        )

    def rest(self, order: Order) -> None:
        """Put an order into its book, list and indexes; it gets a slot if it has none."""
        if order.slot == 0:
            if self.free_slots:
                order.slot = self.free_slots.pop()
            else:
                self.numbers.highest_slot += 1
                order.slot = self.numbers.highest_slot
        self.slots[order.slot] = order
        self.live[order.name] = order
        self.sessions[order.session_id - 1].live_orders += 1
        self.accounts[order.account_id - 1].live_orders += 1
        self.start_timer(order)
        if order.is_dormant:
            self._dormant_with(order)[order.order_id] = order
            return
        if order.is_waiting():
            self.stops_of(order.instrument_id).add(order)
            return
        if order.is_peg():
            self.pegs_of(order.instrument_id).orders[order.order_id] = order
            if not order.pegged_price:
                return
        self.book(order.instrument_id).add(order)

    def unlink(self, order: Order) -> None:
        """Remove a live order from book and indexes; it keeps its slot."""
        is_peg = order.is_peg()
        if order.is_dormant:
            del self._dormant_with(order)[order.order_id]
        elif order.is_waiting():
            self.stops_of(order.instrument_id).remove(order)
        elif not is_peg or order.pegged_price:
            self.book(order.instrument_id).remove(order)
        if is_peg:
            self.pegs_of(order.instrument_id).remove(order)
        del self.live[order.name]
        del self.slots[order.slot]
        self.stop_timer(order)
        self.sessions[order.session_id - 1].live_orders -= 1
        self.accounts[order.account_id - 1].live_orders -= 1

    def _dormant_with(self, order: Order) -> dict[int, Order]:
        return self.instruments[order.instrument_id - 1].dormant.list_of(order.time_in_force)

    def start_timer(self, order: Order) -> None:
        """Set a live order's timer, if it has an expiry time."""
        if order.expires_ns:
            self.timers[order.expires_ns, order.order_id] = order

    def stop_timer(self, order: Order) -> None:
        """Remove an order's timer, if it has one."""
        if order.expires_ns:
            self.timers.pop((order.expires_ns, order.order_id), None)

    def free_slot(self, order: Order) -> None:
        """Free the slot of an order that has ended; the next one to rest takes it."""
        if order.slot:
            self.free_slots.append(order.slot)
            order.slot = 0


def check_id(its_id: int, count: int, maximum: int) -> int:
    """Why no entry of a table can have this id, or NONE: it exists, or is the next free one."""
    if its_id > maximum:
        return RejectReason.CAPACITY
    return RejectReason.NONE if 1 <= its_id <= count + 1 else RejectReason.UNKNOWN_ID


def is_sell(side: int) -> bool:
    """Every side but BUY sells."""
    return side != Side.BUY

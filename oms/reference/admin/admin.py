"""Administrative commands: instruments, limits, rules; all others are in files of their own.

Called by the engine for its kinds, in genesis mode without a session. Promises: a refused command
changes nothing; the outcome is answered in the session's stream.
"""

from collections.abc import Callable
from typing import NamedTuple

from oms.bounds import COLLAR_TICKS_MAX, PRICE_MAX
from oms.messages import records, rule_versions
from oms.messages.admin_kinds import KINDS, Changes, changing
from oms.messages.enums import CommandKind, EventKind, HaltRank, LaterKind, SelfTrade
from oms.messages.event_records import KEY_REPEATED
from oms.messages.reasons import RejectReason  # fmt: skip
from oms.reference.admin import (
    corporate_actions,
    currencies,
    identity,
    isins,
    link_basis,
    payment_keys,
    postings,
    risk_admin,
    scale_admin,
    split,
)
from oms.reference.books.order_book import Book
from oms.reference.budget import Budget
from oms.reference.checks import bands, fees, officer_limits, phases, ticks
from oms.reference.codes import ADMINISTERS
from oms.reference.events.draft import Draft
from oms.reference.events.order_events import Events
from oms.reference.image import growth
from oms.reference.instrument import Instrument, Pegs, Stops
from oms.reference.records import Head, read
from oms.reference.state import sessions
from oms.reference.state.state import Answer, Session, Venue
from oms.reference.trading import (
    bust,
    day,
    day_limits,
    kill,
    last_price,
    mass_cancel,
    phase_change,
    revaluation,
)

_ADDED = records.pick(
    CommandKind.ADD_INSTRUMENT, "instrument_id", "lot_size", "tick_size", "reference_price",
    "price_collar_bps", "market_collar_bps", "phase", "price_scale", "currency_id",
    "quantity_scale", "symbol", "price_collar_ticks", "market_collar_ticks",
)  # fmt: skip
_CHANGED = records.pick(
    CommandKind.SET_INSTRUMENT, "instrument_id", "lot_size", "tick_size", "reference_price",
    "price_collar_bps", "market_collar_bps", "currency_id", "price_collar_ticks",
    "market_collar_ticks",
)  # fmt: skip
_LIMITS = records.pick(
    CommandKind.SET_LIMITS, "account_id", "max_order_qty", "max_order_value", "long_limit",
    "short_limit",
)  # fmt: skip
_SELF_TRADE = records.pick(CommandKind.SET_SELF_TRADE, "account_id", "group", "mode")
_RULES = records.pick(CommandKind.SET_RULES, "rule_version")
_FORGET = records.pick(LaterKind.FORGET_NAMES, "restarts_numbers", "forgets_keys")
_ABOVE_DATES = 1 << 30
_SELF_TRADE_MODES = frozenset(int(mode) for mode in SelfTrade)
_BPS_MAX = 10_000
_NOBODY = Session(0, 0, 0, 0)


def administrate(
    venue: Venue, events: Events, budget: Budget, session: Session | None, head: Head,
    record: bytes,
) -> None:  # fmt: skip
    """Apply and answer one administrative command; no session: genesis mode."""
    if session is not None and not venue.entitlements(session.user_id, 0) & ADMINISTERS:
        kind, why = EventKind.ADMIN_REJECTED, RejectReason.NOT_ADMIN
        events.answer(kind, session, reason=why, qty=head.kind)
    else:
        apply(venue, events, budget, session, record)


def apply(
    venue: Venue, events: Events, budget: Budget, session: Session | None, record: bytes
) -> int:
    """Apply and answer a command that is allowed. Returns why it is rejected, or NONE."""
    asker, head = session or _NOBODY, read(record)
    events.is_repeat = False
    if head.kind in _HANDLERS:
        reason, concerned = _HANDLERS[head.kind](venue, record)
    elif head.kind in _WITH_SESSION:
        reason, concerned = _WITH_SESSION[head.kind](venue, session, record)
    elif head.kind in _WITH_EVENTS:
        reason, concerned = _WITH_EVENTS[head.kind](venue, events, record)
    elif head.kind in _POSTINGS:
        reason, concerned = postings.post(venue, events, head.kind, record)
    else:
        reason, concerned = _DAY_HANDLERS[head.kind](venue, events, budget, record)
    if reason:
        names_fields = venue.numbers.rule_version >= rule_versions.RULES_NAME_FIELDS
        is_named = reason == RejectReason.BAD_VALUE and names_fields
        place = records.LAYOUTS[head.kind][venue.numbers.bad_field][0] if is_named else 0
        events.answer(
            EventKind.ADMIN_REJECTED, asker, reason=reason, qty=head.kind, bad_field=place
        )
        return reason
    has_sizes = venue.numbers.rule_version >= rule_versions.RULES_GROWTH
    is_change = head.kind in _CHANGES_DIRECTORY or (
        head.kind == LaterKind.SET_CAPACITY and has_sizes
    )
    # Readers take this event for the split itself, so a repeated split has none.
    if is_change and not (head.kind == LaterKind.SPLIT_SHARES and events.is_repeat):
        venue.numbers.directory_changes += venue.has_rules_9
        kind = EventKind.DIRECTORY_CHANGED
        events.emit(Draft(kind=kind, qty=head.kind, order_id=concerned))
    if session is not None:
        left = events.uncorrected if head.kind == CommandKind.BUST_TRADE else 0
        events.answer(
            EventKind.ADMIN_APPLIED, asker, reason=KEY_REPEATED if events.is_repeat else 0,
            qty=head.kind, order_id=concerned, price=left,
        )  # fmt: skip
    return RejectReason.NONE


class _Collar(NamedTuple):
    """The distance that a collar allows from its reference price; (0, 0): no collar."""

    bps: int
    ticks: int

    def is_bad(self) -> bool:
        """Whether it is out of bounds, or given both in basis points and in ticks."""
        return bool(self.bps and self.ticks) or self.bps > _BPS_MAX


def _bad_terms(
    lot: int, tick: int, reference: int, price_collar: _Collar, market_collar: _Collar
) -> dict[str, bool]:
    return {
        "lot_size": lot < 1,
        "tick_size": not 1 <= tick <= PRICE_MAX,
        "reference_price": not 0 <= reference <= PRICE_MAX,
        "price_collar_bps": price_collar.is_bad(),
        "price_collar_ticks": price_collar.ticks > COLLAR_TICKS_MAX,
        "market_collar_bps": market_collar.is_bad() or market_collar == _Collar(0, 0),
        "market_collar_ticks": market_collar.ticks > COLLAR_TICKS_MAX,
    }


def _add_instrument(venue: Venue, record: bytes) -> Answer:
    (new_id, lot, tick, reference, price_bps, market_bps, phase, price_scale,
     currency_id, quantity_scale, symbol, price_ticks,
     market_ticks) = _ADDED.unpack(record)  # fmt: skip
    reason = identity.new_id(
        new_id, len(venue.instruments), identity.capacities(venue).instruments_max
    )
    if reason:
        return reason, new_id
    currency_id = currency_id or 1
    if venue.currency(currency_id) is None:
        return RejectReason.UNKNOWN_ID, new_id
    terms = _bad_terms(
        lot, tick, reference, _Collar(price_bps, price_ticks), _Collar(market_bps, market_ticks)
    )
    is_taken = any(other.symbol == symbol for other in venue.instruments)
    if venue.refuses(
        **terms, phase=phase not in phases.PHASES,
        quantity_scale=scale_admin.are_bad(price_scale, quantity_scale),
        symbol=is_taken or venue.is_no_name(symbol),
    ):  # fmt: skip
        return RejectReason.BAD_VALUE, new_id
    instrument = Instrument(
        new_id, symbol, lot, tick, reference, price_bps, market_bps, phase, price_scale,
        is_crossable=phase in phases.COLLECTING, currency_id=currency_id,
        price_collar_ticks=price_ticks, market_collar_ticks=market_ticks,
        quantity_scale=quantity_scale,
    )  # fmt: skip
    instrument.call.halt_rank = phases.halt_rank(venue, phase, HaltRank.NAMED)
    venue.instruments.append(instrument)
    venue.books.append(Book())
    venue.stops.append(Stops())
    venue.pegs.append(Pegs())
    return RejectReason.NONE, new_id


def _set_instrument(venue: Venue, record: bytes) -> Answer:
    (instrument_id, lot, tick, reference, price_bps, market_bps, currency_id, price_ticks,
     market_ticks) = _CHANGED.unpack(record)  # fmt: skip
    instrument = venue.instrument(instrument_id)
    if instrument is None:
        return RejectReason.UNKNOWN_ID, instrument_id
    terms = _bad_terms(
        lot, tick, reference, _Collar(price_bps, price_ticks), _Collar(market_bps, market_ticks)
    )
    changes_live_tick = tick != instrument.tick_size and venue.has_orders(instrument_id)
    changes_currency = currency_id not in (0, instrument.currency_id)
    if venue.refuses(**terms, currency_id=changes_currency) or venue.refuses(
        tick_size=changes_live_tick
    ):
        return RejectReason.BAD_VALUE, instrument_id
    instrument.lot_size = lot
    instrument.tick_size = tick
    if reference != instrument.reference_price:
        instrument.call.band_reference = 0
    instrument.reference_price = reference
    instrument.price_collar_bps, instrument.price_collar_ticks = price_bps, price_ticks
    instrument.market_collar_bps, instrument.market_collar_ticks = market_bps, market_ticks
    return RejectReason.NONE, instrument_id


def _set_limits(venue: Venue, record: bytes) -> Answer:
    account_id, *limits = _LIMITS.unpack(record)
    account = venue.account(account_id)
    if account is None:
        return RejectReason.UNKNOWN_ID, account_id
    if venue.refuses(**identity.bad_limits(limits)):
        return RejectReason.BAD_VALUE, account_id
    account.max_order_qty, account.max_order_value = limits[:2]
    account.long_limit, account.short_limit = limits[2:]
    venue.account_limits[account_id].own |= risk_admin.BASIC
    officer_limits.forget(venue, account_id, risk_admin.BASIC)
    return RejectReason.NONE, account_id


def _set_self_trade(venue: Venue, record: bytes) -> Answer:
    account_id, group, mode = _SELF_TRADE.unpack(record)
    account = venue.account(account_id)
    if account is None:
        return RejectReason.UNKNOWN_ID, account_id
    if venue.refuses(mode=mode and mode not in _SELF_TRADE_MODES):
        return RejectReason.BAD_VALUE, account_id
    account.owner_group, account.self_trade = group, mode
    return RejectReason.NONE, account_id


def _set_rules(venue: Venue, events: Events, record: bytes) -> Answer:
    """Switch to the next rule version."""
    (rule_version,) = _RULES.unpack(record)
    is_next = rule_version == venue.numbers.rule_version + 1
    if venue.refuses(rule_version=not is_next or rule_version > records.RULES_KNOWN):
        return RejectReason.BAD_VALUE, rule_version
    if rule_version == records.RULES_OF_GUARANTEES:
        link_basis.derive_all(venue)
        officer_limits.adopt_all(venue)
    if rule_version == rule_versions.RULES_BUST_REPLAY:
        venue.numbers.recorded_from = venue.numbers.next_match_id - 1
    if rule_version == rule_versions.RULES_LASTING_KEYS:
        payment_keys.begin_lasting(venue)
    venue.numbers.begin_rules(rule_version)
    if rule_version == rule_versions.RULES_CARRIED_REPORTS:
        sessions.begin_marks(venue)
    if rule_version == rule_versions.RULES_FIX_DAYS:
        sessions.begin_fix_days(venue)
    if rule_version == rule_versions.RULES_STATED_RESETS:
        sessions.begin_stated_resets(venue)
    if rule_version == rule_versions.RULES_SALE_VALUES:
        revaluation.value_open_sales(venue)
    if rule_version == rule_versions.RULES_LASTING_HALTS:
        for instrument in venue.instruments:
            phase_change.publish(venue, events, instrument, instrument.phase)
    return RejectReason.NONE, rule_version


def _forget_names(venue: Venue, events: Events, record: bytes) -> Answer:
    numbers = venue.numbers
    numbers.names_forgotten += 1
    numbers.name_date = _ABOVE_DATES + numbers.names_forgotten
    venue.client_order_ids.count_anew(numbers.name_date)
    day.forget_trades(venue)
    day_limits.clear_all(venue)
    restarts_numbers, forgets_keys = _FORGET.unpack(record)
    if forgets_keys and numbers.rule_version >= rule_versions.RULES_REPEATED_KEYS:
        payment_keys.forget_all(venue)
    if restarts_numbers and venue.has_rules_9:
        sessions.restart_fix_numbers(venue, events)
    return RejectReason.NONE, numbers.names_forgotten


_K = CommandKind
_IDENTITY: dict[int, Callable[[Venue, bytes], Answer]] = {
    _K.ADD_PARTICIPANT: identity.add_participant,
    _K.ADD_ACCOUNT: identity.add_account,
    _K.ADD_USER: identity.add_user,
    _K.OPEN_SESSION: identity.open_session,
    _K.GRANT: identity.grant,
    LaterKind.SET_USER: identity.set_user,
    LaterKind.SET_USER_STATUS: identity.set_user_status,
    LaterKind.SET_CREDENTIAL: identity.set_credential,
    LaterKind.SET_SESSION: identity.set_session,
}
_HANDLERS: dict[int, Callable[[Venue, bytes], Answer]] = {
    **_IDENTITY,
    _K.ADD_INSTRUMENT: _add_instrument,
    _K.SET_LIMITS: _set_limits,
    _K.SET_INSTRUMENT: _set_instrument,
    _K.SET_SELF_TRADE: _set_self_trade,
    _K.SET_FEES: fees.set_fees,
    _K.SET_BANDS: bands.set_bands,
    _K.SET_TICKS: ticks.set_ticks,
    _K.SET_SCALES: scale_admin.set_scales,
    _K.ADD_CURRENCY: currencies.add_currency,
    LaterKind.SET_DAY_LIMITS: day_limits.set_day_limits,
    LaterKind.SET_CAPACITY: growth.set_capacity,
    LaterKind.RELIST: corporate_actions.relist,
    LaterKind.SET_ISIN: isins.set_isin,
}
_WITH_SESSION: dict[int, Callable[[Venue, Session | None, bytes], Answer]] = {
    _K.ADMIN_MASS_CANCEL: mass_cancel.admin_mass_cancel,
    _K.SET_RISK: risk_admin.set_risk,
    _K.SET_RESTRICTION: risk_admin.set_restriction,
}
_WITH_EVENTS: dict[int, Callable[[Venue, Events, bytes], Answer]] = {
    LaterKind.ADMIN_CANCEL_ORDER: mass_cancel.admin_cancel_order,
    _K.SET_KILL: kill.set_kill,
    _K.SET_RULES: _set_rules,
    _K.BUST_TRADE: bust.bust_trade,
    LaterKind.SET_LAST_PRICE: last_price.set_last_price,
    LaterKind.FORGET_NAMES: _forget_names,
    LaterKind.SPLIT_SHARES: split.split,
    LaterKind.PAY_DIVIDEND: corporate_actions.pay_dividend,
    LaterKind.DELIST: corporate_actions.delist,
}
_DAY_HANDLERS: dict[int, Callable[[Venue, Events, Budget, bytes], Answer]] = {
    _K.SET_PHASE: phase_change.set_phase,
    _K.START_DAY: day.start,
    _K.END_DAY: day.end,
}
_POSTINGS = frozenset((_K.DEPOSIT_CASH, _K.DEPOSIT_SHARES, _K.TRANSFER))


def is_command(venue: Venue, kind: int) -> bool:
    """Whether this is an administrative command by the venue's rules."""
    version = max(venue.numbers.rule_version, records.RULES_OLDEST)  # It is 0 before the genesis.
    return kind in _SINCE and version >= _SINCE[kind]


_SINCE = {int(kind): row.since for kind, row in KINDS.items()}
_CHANGES_DIRECTORY = changing(Changes.DIRECTORY)

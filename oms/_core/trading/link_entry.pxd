"""Accepts or rejects the orders of a link (a group of linked orders), one at a time.

named_links.pxd calls these functions for each order after the checks, so that it can set the
order's client order ID first. oms/reference/trading/link_entry.py has the rule.
"""

from oms._core.books.link_table cimport (
    LINK_SHAPE, Link, Member, change_of, first_leg, link_bits_at, link_index, link_take,
)
from oms._core.books.order_pool cimport ORDER_DORMANT, ORDER_LINKED
from oms._core.books.triggers cimport market_moved
from oms._core.checks.duplicates cimport remember_request
from oms._core.checks.link_checks cimport NewLink, closes_entry
from oms._core.checks.refusals cimport Refusal
from oms._core.checks.risk cimport limit_new_reach
from oms._core.checks.terms cimport Terms
from oms._core.events.order_events cimport order_rejected
from oms._core.events.refusal_events cimport lead_refusal
from oms._core.layout.types cimport *
from oms._core.state.ledger cimport position_find
from oms._core.state.sessions cimport Session
from oms._core.state.state cimport State
from oms._core.trading.orders cimport enter_order, new_dormant, new_stop
from oms._core.trading.phase_change cimport pause_trading


cdef inline Link* add_link(State* state, const NewLink* asked) noexcept nogil:
    """Create the record of linked orders that have passed every check, and reserve their IDs."""
    cdef Link* link = link_take(&state.links)
    cdef uint32_t place
    link.link_id = state.numbers.order_id + 1
    link.account_id = asked.records[0].account_id
    link.instrument_id = asked.records[0].instrument_id
    link.shape = <uint8_t>(asked.policy & LINK_SHAPE)
    link.closes = closes_entry(asked)
    link.has_entry = <uint8_t>first_leg(asked.policy)
    state.numbers.order_id += asked.count
    change_of(&state.links, link)
    if state.numbers.rule_version >= RULES_GUARANTEES:
        remember_request(state, asked.records, asked.count)
        for place in range(1, asked.count):
            if link.has_entry and asked.records[place].trail:
                link.given_stops[place] = <uint32_t>asked.records[place].stop_price
    return link


cdef inline void accept_member(
    State* state, Session* session, NewLink* asked, const Link* link, uint32_t place
) noexcept nogil:
    """Accept the order at index `place` of a new group of linked orders.

    An entry order trades at once, before its legs are accepted.
    """
    cdef const OrderRecord* record = &asked.records[place]
    cdef Terms* terms = &asked.terms[place]
    state.links.members[0] = Member(
        link.link_id, link_index(&state.links, link), link_bits_at(link.shape, place, asked.count)
    )
    state.naming.flags |= ORDER_LINKED
    terms.position = position_find(&state.positions, link.account_id, link.instrument_id)
    if not link.has_entry or place == 0:
        limit_new_reach(state, record, terms)
        enter_order(state, session, record, terms)
    elif record.ord_type == TYPE_LIMIT:
        new_dormant(state, session, record, terms)
    else:
        state.naming.flags |= ORDER_DORMANT
        new_stop(state, session, record, terms)
    state.naming.flags = 0
    if state.stopped_id:
        pause_trading(state)
    # An earlier leg may have moved the market, so the orders that track the market are checked
    # again.
    if state.instruments[link.instrument_id].followers:
        market_moved(&state.triggers, link.instrument_id)


cdef inline uint8_t reason_at(const NewLink* asked, uint32_t place) noexcept nogil:
    """Return the reject reason of the order at index `place` of a rejected group of linked orders.

    The order that failed has its own reason, and the others have LINK_REFUSED.
    """
    return asked.refusal.reason if place == asked.refused else REJECT_LINK_REFUSED


cdef inline void reject_member(
    State* state, Session* session, const NewLink* asked, uint32_t place
) noexcept nogil:
    """Write the rejection of the order at index `place` of a rejected group of linked orders.

    The order that failed gets its own reason. The others get LINK_REFUSED, with that order's number
    and reason as figures.
    """
    cdef const OrderRecord* record = &asked.records[place]
    cdef Refusal refusal = asked.refusal
    if place != asked.refused:
        refusal = Refusal(asked.refused + 1, asked.refusal.reason, 0, REJECT_LINK_REFUSED)
    order_rejected(state, session, refusal.reason, record)
    lead_refusal(state, &refusal, record).link_bits = link_bits_at(asked.policy, place, asked.count)

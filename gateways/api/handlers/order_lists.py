"""Lists an account's orders and executions, for the routes of `order_routes.py`.

A past day comes from the reporting database. Today's list combines the rows that the gateway keeps
with those that it has dropped, which the database provides. A list that may lack rows is marked.
"""

from collections.abc import AsyncIterator
from typing import Annotated

from msgspec import Meta
from msgspec.structs import replace

from oms.gateways.api import describe
from oms.gateways.api.calls import Answer, Call, Limit, NoParameters, since_ns
from oms.gateways.api.following.channels import AccountContent
from oms.gateways.api.orders.cutoffs import Cutoff
from oms.gateways.api.orders.order_states import OrderStates
from oms.gateways.api.schema import contract as c
from oms.gateways.api.schema.fields import Name, Time, TradingDate
from oms.gateways.api.schema.problems import Refusal
from oms.gateways.api.steps import Steps, in_steps
from oms.gateways.api.stored.past_days import PageQuery, describe_execution
from oms.gateways.api.venue import Venue
from oms.messages.order import OrderState
from oms.venue.history.queries import day_queries
from oms.venue.history.queries.day_queries import DayQuery
from oms.venue.history.standings import standing_of

Cursor = Annotated[int, Meta(ge=0, le=(1 << 62))]


class ExecutionsWanted(NoParameters, frozen=True, kw_only=True):
    """Which executions."""

    account: Name | None = None
    trading_date: TradingDate | None = None
    symbol: Name | None = None
    limit: Limit = c.PAGE_ROWS
    cursor: Cursor = 0
    newest_first: bool = False
    since: Time | None = None  # entered or executed at that time or later


class OrdersWanted(ExecutionsWanted, frozen=True, kw_only=True):
    """Which orders."""

    open: bool | None = None


async def list_orders(call: Call) -> Answer:
    """List an account's orders.

    Returns all open orders, and up to 10,000 orders that were closed on the current or previous
    trading day. With `trading_date`, returns all orders that were entered on that day. A list that
    may lack or repeat orders has `may_be_incomplete`.
    """
    wanted, venue = call.expect(OrdersWanted), call.venue
    query = _query(call, wanted)._replace(is_open=wanted.open)
    states = await venue.accounts.states(call.asker, wanted.account)
    renumbering, user_id = states.renumbering, call.asker.user.user_id
    since_seq, kept = 0, list[OrderState]()
    if not _is_past(venue, wanted):
        since_seq = _day_seq(venue) if query.date else 0
        kept = await _kept_orders(states, query, since_seq, most=query.limit + 1)
    last_id = renumbering.last_id
    if _is_past(venue, wanted):  # The day can end while the orders are selected.
        if last_id and not await venue.past_days.has_event(renumbering.last_seq):
            last_id = 0
        page = await _past_page(venue, states, query)
    else:
        page = await _present_page(call, states, query, kept, since_seq)
    if page.next is not None:
        renumbering.issue((user_id, query._replace(cursor=int(page.next))), last_id)
    border_id = query.cursor - 1 if query.is_newest_first else query.cursor
    may_move = query.cursor and query.is_open is not False  # A closed order keeps its ID.
    if may_move and renumbering.has_crossed((user_id, query), border_id):
        page = replace(page, may_be_incomplete=True)
    return Answer(page)


async def all_orders(call: Call, wanted: OrdersWanted) -> AsyncIterator[c.Order]:
    """Yield every page of an undated list, with the orders of one moment. Raises: Refusal."""
    query = _query(call, wanted)._replace(is_open=wanted.open)
    states = await call.venue.accounts.states(call.asker, wanted.account)
    kept = await _kept_orders(states, query, 0, most=None)
    async for order in call.venue.orders.describe_each(states, kept):
        yield order


async def _past_page(venue: Venue, states: OrderStates, query: DayQuery) -> c.Orders:
    """An order can outlast its day, so its stored state can be outdated although the day is not."""
    database, event_seq = venue.past_days, venue.seq
    is_behind = not await database.has_event(event_seq)
    standings, is_last = await database.orders(query)
    open_ids = (row.order.order_id for row in standings if row.order.leaves)
    is_behind = is_behind and (
        query.is_open is not None or any(states.by_id.get(one) is None for one in open_ids)
    )
    if is_behind and await database.reaches(event_seq):
        standings, is_last = await database.orders(query)
        is_behind = False
    known = [states.by_id.get(row.order.order_id) async for row in in_steps(standings)]
    described = iter(await venue.orders.describe_orders(states, list(filter(None, known))))
    past = [
        describe.past_order(row, venue.names) if state is None else next(described)
        async for row, state in in_steps(zip(standings, known, strict=True))
    ]
    cursor = None if is_last else str(standings[-1].order.order_id)
    return c.Orders(past, cursor, may_be_incomplete=is_behind)


async def _present_page(
    call: Call, states: OrderStates, query: DayQuery, kept: list[OrderState], since_seq: int
) -> c.Orders:
    """Combine the orders that were just selected with those that the gateway has dropped."""
    venue = call.venue
    cutoff = states.orders_cutoff()
    query = query._replace(cutoff_seq=cutoff.event_seq, gateway_seq=venue.seq)
    is_cut = not query.is_open and _is_cut(query, cutoff, since_seq)
    order_ids = [one.order_id for one in kept]  # A replace during the wait can change an ID.
    rows = dict(zip(order_ids, await venue.orders.describe_orders(states, kept), strict=True))
    if is_cut and query.date:
        oldest = states.by_id.get(_lowest_key(rows, query))
        oldest_seq = oldest.first_seq if oldest else 0
        stored, is_cut = await _dropped_rows(call, day_queries.dropped_orders, query, oldest_seq)
        async for standing in in_steps(standing_of(*row) for row in stored):
            rows.setdefault(standing.order.order_id, describe.past_order(standing, venue.names))
    return c.Orders(*_page(rows, query), may_be_incomplete=is_cut)


async def list_executions(call: Call) -> Answer:
    """List an account's executions (fills).

    Returns up to 10,000 executions of the current and previous trading days. With `trading_date`,
    returns all executions of that day. A list that may lack executions has `may_be_incomplete`.
    """
    wanted, venue = call.expect(ExecutionsWanted), call.venue
    query = _query(call, wanted)
    states = (
        None if _is_past(venue, wanted) else await venue.accounts.states(call.asker, wanted.account)
    )
    if states is None or _is_past(venue, wanted):  # The day can end while the account is loaded.
        return Answer(await venue.past_days.executions(query))
    since_seq = _day_seq(venue) if query.date else 0
    rows = await _kept_executions(venue, states, query, since_seq)
    cutoff = states.fills_cutoff()
    is_cut = _is_cut(query, cutoff, since_seq)
    if is_cut and query.date:
        query = query._replace(cutoff_seq=cutoff.event_seq)
        oldest_seq = _lowest_key(rows, query)
        stored, is_cut = await _dropped_rows(call, day_queries.executions, query, oldest_seq)
        rows = {row.event_seq: describe_execution(row) async for row in in_steps(stored)} | rows
    return Answer(c.Executions(*_page(rows, query), may_be_incomplete=is_cut))


def _query(call: Call, wanted: ExecutionsWanted) -> DayQuery:
    """Resolve the request's names. The date is 0 if the request has none. Raises: Refusal."""
    return DayQuery(
        date=int(wanted.trading_date or 0),
        account_id=call.venue.accounts.id_of(call.asker, wanted.account),
        instrument_id=call.venue.instrument_id(wanted.symbol),
        cursor=wanted.cursor,
        limit=wanted.limit,
        is_newest_first=wanted.newest_first,
        since_ns=since_ns(wanted.since),
    )


def _is_past(venue: Venue, wanted: ExecutionsWanted) -> bool:
    return wanted.trading_date not in {None, str(venue.trading_date)}


def _day_seq(venue: Venue) -> int:
    """Return today's first event. A node can report a new day before this gateway has read it."""
    if venue.reader.day_seq > venue.seq:
        raise Refusal("UNAVAILABLE", "the trading day is changing", retry_after_s=1)
    return venue.reader.day_seq


def _is_cut(query: DayQuery, cutoff: Cutoff, since_seq: int) -> bool:
    return cutoff.event_seq >= since_seq and cutoff.time_ns >= query.since_ns


async def _kept_orders(
    states: OrderStates, query: DayQuery, since_seq: int, *, most: int | None
) -> list[OrderState]:
    instrument_id, first_ns, is_open = query.instrument_id, query.since_ns, query.is_open

    def is_wanted(state: OrderState) -> bool:
        return (
            (not instrument_id or state.instrument_id == instrument_id)
            and state.first_seq >= since_seq
            and state.created_ns >= first_ns
            and (is_open is None or is_open != state.is_over)
        )

    return await states.table.select(
        is_wanted,
        query.cursor,
        most=most,
        is_newest_first=query.is_newest_first,
        only_open=bool(is_open),
    )


async def _kept_executions(
    venue: Venue, states: OrderStates, query: DayQuery, since_seq: int
) -> dict[int, c.Execution]:
    """Return the gateway's executions for a page by their events, and one more if there is one."""
    newest_first, cursor = query.is_newest_first, query.cursor
    if cursor and not newest_first:
        since_seq = max(since_seq, cursor + 1)
    start = states.count_fills_before(since_seq, query.since_ns)
    stop = states.count_fills_before(cursor) if cursor and newest_first else len(states.fills)
    found, steps = {}, Steps()
    for fill in states.fills.between(start, stop, is_newest_first=newest_first):
        if query.instrument_id in {0, fill.event.instrument_id}:
            found[fill.event.event_seq] = describe.execution(fill, states.account_id, venue.names)
            if len(found) > query.limit:
                break
        if steps.is_over():
            await steps.pause()
    return found


def _lowest_key[T](kept: dict[int, T], query: DayQuery) -> int:
    """Return a key below which no row can be on the page."""
    if not query.is_newest_first:
        return query.cursor
    return min(kept) if len(kept) > query.limit else 0


async def _dropped_rows[T](
    call: Call, read: PageQuery[T], query: DayQuery, oldest_seq: int
) -> tuple[list[T], bool]:
    """Return the database's rows for a page, and whether the list may still lack rows.

    The page starts at `oldest_seq`. A client that polls for new rows never waits for the database.
    """
    venue = call.venue
    if oldest_seq > query.cutoff_seq:
        return [], not await venue.past_days.can_provide(query.cutoff_seq)
    channel = await venue.accounts.channel(call.asker, venue.names.accounts[query.account_id])
    assert isinstance(channel.content, AccountContent)
    needed_seq = max(query.cutoff_seq, channel.content.history.last_bust_seq)
    longer = query._replace(limit=query.limit + 1)
    rows, is_complete = await venue.past_days.todays_rows(read, longer, needed_seq)
    return rows, not is_complete


def _page[T](rows: dict[int, T], query: DayQuery) -> tuple[list[T], str | None]:
    """Return the first rows in the order of their keys, and the next page's cursor."""
    keys = sorted(rows, reverse=query.is_newest_first)[: query.limit]
    return [rows[key] for key in keys], str(keys[-1]) if len(rows) > len(keys) else None

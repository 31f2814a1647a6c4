"""`GET /v1/admin/trades`, which lists the trades from which an administrator chooses a bust."""

import sqlite3
from typing import Annotated, Final

from msgspec import Meta

from oms.gateways.api.calls import Answer, Call, NoParameters, Route
from oms.gateways.api.fields import SeqText
from oms.gateways.api.names import Names
from oms.gateways.api.problems import Refusal
from oms.gateways.api.roles import Role, require_administration, require_role
from oms.gateways.api.text import write_decimal, write_time
from oms.gateways.http.admin import contract as a
from oms.history.queries.stored_trades import last_event_seq
from oms.messages.decimals import SCALE

_ROLES: Final = (Role.ADMINISTRATOR, Role.AUDITOR)
_ID_MAX: Final = (1 << 63) - 1
# The search by match ID ends at the day's first fill, and reads no row of an earlier day.
_NEWEST_FIRST: Final = """
SELECT t.match_id, t.time_ns, t.instrument_id, t.quantity_e4, t.price_e4, t.value_e4, t.buyer_id,
  t.seller_id, t.busted_seq
FROM fill_rows AS f INDEXED BY fills_of_match CROSS JOIN trades AS t ON t.event_seq = f.event_seq
WHERE f.pair > 0 AND f.match_id < :before AND f.match_id >= (
  SELECT match_id FROM fill_rows
  WHERE event_seq >= (SELECT max(first_seq) FROM days) ORDER BY event_seq LIMIT 1
)
ORDER BY f.match_id DESC LIMIT :most
"""


class DayTradesWanted(NoParameters, frozen=True, kw_only=True):
    """Which page of trades."""

    cursor: Annotated[
        SeqText | None, Meta(description="Return only the trades with a lower match ID.")
    ] = None
    limit: Annotated[int, Meta(ge=1, le=1000)] = 100


async def _trades(call: Call) -> Answer:
    """List the trades of the current trading day, newest first."""
    require_administration(call)
    require_role(call.asker, *_ROLES)
    wanted, past_days, seq = call.expect(DayTradesWanted), call.venue.past_days, call.venue.seq
    before = _ID_MAX if wanted.cursor is None else min(int(wanted.cursor), _ID_MAX)

    def read(db: sqlite3.Connection) -> list[sqlite3.Row] | None:
        if last_event_seq(db) < seq:
            return None
        return db.execute(_NEWEST_FIRST, {"before": before, "most": wanted.limit + 1}).fetchall()

    await past_days.catch_up(wanted.min_seq, is_fresh=True)
    found = await past_days.try_to_read(read)
    if found is None and past_days.is_turned_off():
        text = f"the trades are in the reporting database, {past_days.why_missing}"
        raise Refusal("NOT_OFFERED", text)
    if found is None:
        raise Refusal("NOT_YET", "the reporting database is behind", retry_after_s=1)
    rows = [_trade(one, call.venue.names) for one in found[: wanted.limit]]
    cursor = rows[-1].match_id if len(found) > len(rows) else None
    return Answer(a.TradePage(trades=rows, next=cursor))


def _trade(row: sqlite3.Row, names: Names) -> a.DayTrade:
    match_id, time_ns, instrument_id, quantity, price, value, buyer_id, seller_id, busted_seq = row
    return a.DayTrade(
        match_id=str(match_id), time=write_time(time_ns), symbol=names.label(instrument_id).symbol,
        qty=write_decimal(quantity, SCALE), price=write_decimal(price, SCALE),
        value=write_decimal(value, SCALE), buyer=names.accounts[buyer_id],
        seller=names.accounts[seller_id], is_busted=busted_seq is not None,
    )  # fmt: skip


TRADES_ROUTE: Final = Route(
    "GET", "/v1/admin/trades", _trades, a.TradePage, parameters=DayTradesWanted,
    problems=("FORBIDDEN", "ADMINISTRATION_OFF", "NOT_OFFERED"), roles=_ROLES,
)  # fmt: skip

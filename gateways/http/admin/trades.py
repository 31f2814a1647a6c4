"""`GET /v1/admin/trades`, which lists the trades from which an administrator chooses a bust."""

import sqlite3
from typing import Annotated, Final

from msgspec import Meta

from oms.gateways.api.calls import Answer, Call, NoParameters, Route
from oms.gateways.api.names import Names
from oms.gateways.api.roles import Role, require_administration, require_role
from oms.gateways.api.schema.fields import SeqText
from oms.gateways.api.schema.problems import Refusal
from oms.gateways.api.schema.text import write_decimal, write_time
from oms.gateways.http.admin import contract as a
from oms.messages.decimals import SCALE
from oms.venue.history.queries.day_trades import TradeRow, newest_trades
from oms.venue.history.queries.progress import last_event_seq

_ROLES: Final = (Role.ADMINISTRATOR, Role.AUDITOR)
_ID_MAX: Final = (1 << 63) - 1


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

    def read(db: sqlite3.Connection) -> list[TradeRow] | None:
        if last_event_seq(db) < seq:
            return None
        return newest_trades(db, before_id=before, limit=wanted.limit + 1)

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


def _trade(row: TradeRow, names: Names) -> a.DayTrade:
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

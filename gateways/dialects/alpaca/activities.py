"""Filters and pages an account's activities in Alpaca's dialect."""

import asyncio
import re
import sqlite3
from collections.abc import Iterable
from contextlib import closing
from datetime import UTC, tzinfo
from decimal import Decimal
from typing import Final, NamedTuple

from oms.gateways.api.hours import imitates_stock_broker, time_zone
from oms.gateways.api.schema.problems import Refusal, wrong_field
from oms.gateways.api.schema.text import read_time
from oms.gateways.api.stored.past_days import PastDays
from oms.gateways.dialects import incomplete, queries
from oms.gateways.dialects.alpaca import activity_rows, parameters, stock_drill
from oms.gateways.dialects.alpaca.activity_rows import FILL_TYPES, MOVEMENT_TYPES, Activity
from oms.gateways.dialects.alpaca.market_times import read_date, read_time_ns
from oms.gateways.dialects.alpaca.words import is_between
from oms.gateways.dialects.table import DialectRequest, Operation, number
from oms.messages.words import NS_PER_MS
from oms.venue.history.queries.account_activity import StoredRange
from oms.venue.history.queries.progress import last_time_ns

_PAGE_SIZE_MAX: Final = 100
_UNBOUNDED: Final = (1 << 63) - 1
_DAY_NS: Final = queries.DAY_MS * NS_PER_MS
_TOKEN: Final = re.compile(r"(\d{4})(\d\d)(\d\d)(\d\d)(\d\d)(\d\d)(\d{3})::[-0-9a-f]{36}", re.ASCII)
_KNOWN_TYPES: Final = FILL_TYPES | MOVEMENT_TYPES
_GROUPS: Final = {"TRANS": ("CSD", "CSW"), "JNL": ("JNLC", "JNLS")}
# Alpaca has these types too, but nothing of their kind happens at this venue.
_OTHER_TYPES: Final = frozenset(
    re.findall(
        r"\w+",
        "ACATC CFEE DIVCGL DIVCGS DIVFEE DIVFT DIVNRA DIVROC DIVTW DIVTXEX INT INTNRA INTTW"
        " MISC NC OPASN OPEXP OPXRC PTC PTR REORG SC SSO",
    )
)


class _Query(NamedTuple):
    types: frozenset[str]
    after_ns: int | None  # Both bounds are exclusive.
    until_ns: int | None
    is_ascending: bool
    page_size: int
    page_token: str
    zone: tzinfo  # The parameter `date` and the dates of the rows are in this time zone.

    def matches(self, activity: Activity) -> bool:
        token = self.page_token
        is_on_page = not token or (
            activity.id > token if self.is_ascending else activity.id < token
        )
        is_in_period = is_between(activity.time, self.after_ns, self.until_ns)
        return is_on_page and is_in_period and activity.row["activity_type"] in self.types

    def candidates(self, activities: Iterable[Activity]) -> list[Activity]:
        """The matches that can be on the page. The activities must be sorted by their times."""
        found: list[Activity] = []
        for activity in filter(self.matches, activities):
            if len(found) >= self.page_size and _millisecond(activity) != _millisecond(found[-1]):
                break
            found.append(activity)
        return found

    def period_ns(self) -> tuple[int, int]:
        """Inclusive bounds outside which no activity of the page lies."""
        first_ns = 0 if self.after_ns is None else min(max(self.after_ns, 0), _UNBOUNDED)
        last_ns = _UNBOUNDED if self.until_ns is None else self.until_ns + NS_PER_MS
        if self.page_token and self.is_ascending:
            first_ns = max(first_ns, _time_of_token(self.page_token))
        elif self.page_token:
            last_ns = min(last_ns, _time_of_token(self.page_token) + NS_PER_MS)
        return min(first_ns, _UNBOUNDED), min(max(last_ns, 0), _UNBOUNDED)

    def covered_ns(self, found: list[Activity], first_ns: int, last_ns: int) -> tuple[int, int]:
        """Shorten a period to the last row of a full page. The next page covers the rest."""
        if len(found) < self.page_size:
            return first_ns, last_ns
        end_ns = _time_of_token(found[self.page_size - 1].id)
        if self.is_ascending:
            return first_ns, min(last_ns, end_ns + NS_PER_MS)
        return max(first_ns, end_ns), last_ns


def _millisecond(activity: Activity) -> str:
    return activity.id.partition("::")[0]


def _time_of_token(token: str) -> int:
    """Raises: Refusal, if the text is not the ID of an activity."""
    match = _TOKEN.fullmatch(token)
    time_ns = read_time("{}-{}-{}T{}:{}:{}.{}Z".format(*match.groups())) if match else None
    if time_ns is None:
        raise wrong_field("page_token", "must be the id of an activity")
    return time_ns


def _read_types(request: DialectRequest) -> frozenset[str]:
    parameters.reject_combination(request, "category", "activity_types")
    category = parameters.choice(request, "category", ("trade_activity", "non_trade_activity"))
    name = "activity_type" if "activity_type" in request.parameters else "activity_types"
    if name not in request.parameters:
        if category == "trade_activity":
            return frozenset(("FILL",))
        return _KNOWN_TYPES - {"FILL"} if category else _KNOWN_TYPES
    asked = request.parameters[name].upper().split(",")
    types = frozenset(one for word in asked for one in _GROUPS.get(word, (word,)))
    if unknown := types - _KNOWN_TYPES - _OTHER_TYPES:
        raise wrong_field(name, f"must name activity types such as FILL, not {min(unknown)!r}")
    return types


def _day_at(request: DialectRequest, date_ns: int, zone: tzinfo) -> tuple[int, int]:
    """The start of the day that the parameter `date` names, and the start of the next day."""
    if not imitates_stock_broker(request.call.venue):
        midnight_ns = date_ns - date_ns % _DAY_NS
        return midnight_ns, midnight_ns + _DAY_NS
    day = read_date("date", request.parameters["date"]).isoformat()
    return read_time_ns("date", day, zone), read_time_ns("date", day, zone, is_end=True) + 1


async def _read_query(request: DialectRequest) -> _Query:
    parameters.reject_combination(request, "date", "after", "until")
    after_ns, until_ns, date_ns = (
        parameters.time_ns(request, name) for name in ("after", "until", "date")
    )
    venue, size_max = request.call.venue, _PAGE_SIZE_MAX
    zone = await time_zone(venue) if imitates_stock_broker(venue) else UTC
    if date_ns is not None:
        midnight_ns, until_ns = _day_at(request, date_ns, zone)
        after_ns, size_max = midnight_ns - 1, _UNBOUNDED
    if reset_ns := venue.reset_ns():
        after_ns = max(after_ns or 0, reset_ns)
    page_size = number(request.parameters, "page_size", size_max)
    if not 0 < page_size <= size_max:
        raise wrong_field(
            "page_size", f"must be positive, and at most {_PAGE_SIZE_MAX} without date"
        )
    token = request.parameters.get("page_token", "")
    is_ascending = parameters.is_ascending(request)
    return _Query(_read_types(request), after_ns, until_ns, is_ascending, page_size, token, zone)


async def _require_named_types(request: DialectRequest, query: _Query, last_ns: int) -> None:
    """Reject a request that names a type whose rows the reporting database cannot provide."""
    past_days, stored_types = request.call.venue.past_days, query.types & MOVEMENT_TYPES
    is_named = "activity_type" in request.parameters or "activity_types" in request.parameters
    if not (is_named and stored_types):
        return
    if not await past_days.can_provide_until(last_ns, last_time_ns):
        text = f"the activity type {min(stored_types)} requires the reporting database"
        hint = "; turn it on, or request an earlier period" if past_days.exists else ""
        raise Refusal("NOT_OFFERED", f"{text}, {past_days.why_missing}{hint}")


async def _list_activities(request: DialectRequest) -> object:
    query, venue = await _read_query(request), request.call.venue
    first_ns, last_ns = query.period_ns()
    await _require_named_types(request, query, last_ns)
    content = await queries.account_content(request, queries.own_account(request))
    states, account_id = content.states, content.states.account_id
    recent = activity_rows.recent_fills(
        states,
        content.history,
        venue.names,
        query.zone,
        first_ns=first_ns,
        is_ascending=query.is_ascending,
    )
    found = query.candidates(recent)
    oldest = states.fills[0].event if states.fills else None
    if not query.is_ascending and len(found) >= query.page_size:  # Older rows are not needed.
        first_ns = _time_of_token(found[-1].id)
    is_period_kept = oldest is not None and oldest.timestamp_ns < first_ns
    has_all_fills = is_period_kept or content.history.fill_count == len(states.fills)
    needs_stored = query.types & MOVEMENT_TYPES or (query.types & FILL_TYPES and not has_all_fills)
    cutoff, is_behind = states.fills_cutoff(), False
    if needs_stored and venue.past_days.is_offered:
        before_seq = venue.seq + 1 if oldest is None else oldest.event_seq
        direction = 1 if query.is_ascending else -1
        wanted = StoredRange(account_id, first_ns, last_ns, direction, before_seq)
        has_movements = bool(query.types & MOVEMENT_TYPES)
        needed_seq = venue.seq if has_movements else cutoff.event_seq
        await venue.past_days.catch_up(0, is_fresh=True)
        if has_movements or first_ns <= cutoff.time_ns:
            stored_ns = await venue.past_days.try_to_read(last_time_ns) or 0
            is_behind = stored_ns < last_ns and not await venue.past_days.has_event(needed_seq)
        credit = stock_drill.credit(venue, account_id)
        found += await asyncio.to_thread(_read_stored, venue.past_days, wanted, query, credit)
    found.sort(key=lambda activity: activity.id, reverse=not query.is_ascending)
    rows = [activity.row for activity in found[: query.page_size]]
    missing = "older fills, and movements of cash and shares,"
    if not query.types & MOVEMENT_TYPES:
        missing = "older fills"
        last_ns = last_ns if oldest is None else min(last_ns, oldest.timestamp_ns)
    if needs_stored and not await venue.past_days.can_provide_until(last_ns, last_time_ns):
        return incomplete.marked(request, rows, missing)
    period_ns = query.covered_ns(found, first_ns, last_ns)
    if needs_stored and (gap := await venue.past_days.first_gap(*period_ns)):
        return incomplete.marked_for_gap(rows, missing, gap)
    return incomplete.marked(request, rows, missing) if is_behind else rows


def _read_stored(
    tables: PastDays, wanted: StoredRange, query: _Query, credit: Decimal
) -> list[Activity]:
    """Read the reporting database. This blocks, so it is called in a thread. Raises: Refusal."""
    found: list[Activity] = []
    try:
        with closing(tables.connect()) as db:
            if query.types & FILL_TYPES:
                found += query.candidates(activity_rows.stored_fills(db, wanted, query.zone))
            if query.types & MOVEMENT_TYPES:
                movements = activity_rows.stored_movements(db, wanted, query.zone, credit)
                found += query.candidates(movements)
    except sqlite3.Error as error:
        raise Refusal("UNAVAILABLE", f"cannot read the reporting database: {error}") from error
    return found


_FILTERS: Final = "date after until direction page_size page_token"
ACTIVITIES: Final = {
    "GET /v2/account/activities": Operation(
        _list_activities, takes=f"activity_types category {_FILTERS}"
    ),
    "GET /v2/account/activities/{activity_type}": Operation(
        _list_activities, "activity_type", _FILTERS
    ),
}

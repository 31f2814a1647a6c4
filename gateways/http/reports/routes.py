"""Generates `GET /v1/reports` and `GET /v1/reports/NAME` from the table of reports.

Promises: a user receives only rows of the accounts that the user may read. The answer for another
account or its order is the same as for one that does not exist.
"""

from typing import Final

import msgspec

from oms.admin.trading_day import parse_date
from oms.gateways.api.access import has_right
from oms.gateways.api.calls import Answer, Call, Document, Route
from oms.gateways.api.names import Asker
from oms.gateways.api.roles import Role, oversees_all, require_role, roles_of
from oms.gateways.api.schema.problems import Refusal, wrong_field
from oms.gateways.api.schema.text import write_time
from oms.gateways.http.reports import contract
from oms.gateways.http.reports.cursors import mark_of, read_cursor
from oms.gateways.http.reports.outdated import Present
from oms.gateways.http.reports.reading import PageRead, PageRequest, Reader
from oms.venue.history.reading.reports import (
    PROCESSES,
    REPORTS,
    STATEMENT,
    TICKET,
    Audience,
    Report,
    Selection,
    default_date,
    order_selection,
)

_PATH: Final = "/v1/reports"
_JSON: Final = "application/json"
_CSV: Final = "text/csv"
_ROLES: Final[dict[Audience, tuple[Role, ...]]] = {
    Audience.ACCOUNTS: (),
    Audience.ROLES: tuple(Role),
    Audience.VENUE: (Role.ADMINISTRATOR, Role.AUDITOR),
}
_PROBLEMS: Final = ("NOT_FOUND", "NOT_OFFERED", "NOT_ENTITLED", "FORBIDDEN", "NOT_ACCEPTABLE")
_DESCRIPTION: Final = """

Returns a page of `oms report {name}`, limited to what the user may read. With `format=csv` or
`Accept: text/csv`, the page is CSV, and the headers `Quorate-Next`, `Quorate-Log-Index` and
`Quorate-Missing-Days` replace the fields `next`, `log_index` and `missing_days`.
"""


def report_routes() -> list[Route]:
    """The routes of one gateway, which share its limits on reports in progress."""
    reader = Reader()
    routes = [_route(name, report, reader) for name, report in REPORTS.items()]
    return [Route("GET", _PATH, _list_reports, contract.Reports), *routes]


async def _list_reports(call: Call) -> Answer:
    """List the reports that the user may read."""
    listed = [
        contract.ReportListing(
            name, report.summary, [field for field, _, _ in contract.selecting_fields(report)],
            list(report.columns),
        )
        for name, report in REPORTS.items()
        if _may_read(call.asker, report)
    ]  # fmt: skip
    return Answer(contract.Reports(listed, call.venue.past_days.is_offered))


def _may_read(asker: Asker, report: Report) -> bool:
    roles = _ROLES[report.audience]
    return not roles or any(role in roles for role in roles_of(asker))


def _route(name: str, report: Report, reader: Reader) -> Route:
    roles = _ROLES[report.audience]

    async def handle(call: Call) -> Answer:
        if roles:
            require_role(call.asker, *roles)
        request = _page_request(call, name, report)
        page = await _read_page(call, reader, request)
        if page.missing and not call.expect(contract.PageWanted).partial:
            raise _incomplete(call, page)
        if request.wanted.names_order and not page.row_count and request.cursor is None:
            order = request.wanted.client_order_id
            text = f"order {order!r} does not exist, or the user may not read it"
            gaps = [days.sentence() for days in page.missing]
            raise Refusal("NOT_FOUND", "; ".join([text, *gaps]))
        return Answer(_document(name, page, is_csv=request.is_csv))

    handle.__doc__ = report.summary + _DESCRIPTION.format(name=name)
    return Route(
        "GET", f"{_PATH}/{name}", handle, contract.page_type(name, report),
        parameters=contract.parameters_type(name, report), problems=_PROBLEMS, roles=roles,
        text_types=(_CSV,),
    )  # fmt: skip


def _incomplete(call: Call, page: PageRead) -> Refusal:
    text = f"{page.missing[0].sentence()}; to accept an incomplete report, add partial=true"
    if page.has_gap or call.venue.past_days.is_turned_off():
        return Refusal("NOT_OFFERED", text)
    return Refusal("NOT_YET", f"the reporting database is behind, so {text}", retry_after_s=1)


async def _read_page(call: Call, reader: Reader, request: PageRequest) -> PageRead:
    """Read a page, which is marked if it lacks events from before the request.

    The database of a busy venue is always slightly behind. Only the first and the last page wait
    for it, because a client that waited for every page might never reach the end.
    """
    past_days, present = call.venue.past_days, _present(call)

    async def read(required_seq: int) -> PageRead:
        judged = request._replace(present=present._replace(event_seq=required_seq))
        directory = call.venue.names.directory
        return await reader.read(past_days, directory, call.asker.user.user_id, judged)

    await past_days.catch_up(call.parameters.min_seq, is_fresh=request.cursor is None)
    await _require_stored_days(call, request.report, request.wanted)
    if request.cursor is not None and present.has_writer:
        page = await read(past_days.overdue_seq)
        if page.next is not None or page.event_seq >= present.event_seq:
            return page
        await past_days.wait_briefly(present.event_seq)
    return await read(present.event_seq)


async def _require_stored_days(call: Call, report: Report, wanted: Selection) -> None:
    """Reject a request for trading days that no process will add to the database."""
    if wanted.names_order or report is PROCESSES or not (wanted.from_date or wanted.to_date):
        return
    past_days, today = call.venue.past_days, call.venue.trading_date
    date = min(wanted.to_date or today, today)
    if not await past_days.can_provide_until(date, lambda db: default_date(db, report)):
        text = f"day {date} is not in the reporting database, {past_days.why_missing}"
        raise Refusal("NOT_OFFERED", f"{text}; turn it on, or request an earlier period")


def _page_request(call: Call, name: str, report: Report) -> PageRequest:
    """Check a request's parameters against the user's permissions. Raises: Refusal."""
    asked, asker, names = call.expect(contract.PageWanted), call.asker, call.venue.names
    is_csv = asked.format == "csv" if asked.format else _prefers_csv(call.headers.get(b"accept"))
    given: dict[str, str | None] = msgspec.structs.asdict(asked)
    if order := given.get("order"):
        if others := [one for one in ("date", "from", "to", "symbol") if given[one]]:
            raise wrong_field(others[0], "cannot be combined with order")
        wanted = order_selection(order)
    elif report is TICKET and not given["symbol"]:
        raise wrong_field("order", "is required, unless symbol is given")
    else:
        account_id = _account_id(call, given.get("account"), is_required=report is STATEMENT)
        instrument_id = call.venue.instrument_id(given.get("symbol"))
        wanted = Selection(*_dates(given), account_id, instrument_id)
    mark = mark_of(name, wanted, names.directory.cluster_id, names.directory.history)
    cursor = None if asked.cursor is None else read_cursor(asked.cursor, mark, report.key_length)
    if not oversees_all(asker):
        readable = [one for one in asker.rights if has_right(asker, one, reads=True)]
        wanted = wanted._replace(readable=tuple(readable))
    return PageRequest(report, wanted, mark, cursor, asked.limit, is_csv)


def _present(call: Call) -> Present:
    venue = call.venue
    has_writer = not venue.past_days.is_turned_off()
    utc_date = parse_date(write_time(venue.requests.clock_ns()).partition("T")[0])
    return Present(venue.seq, venue.trading_date, utc_date, has_writer)


def _account_id(call: Call, name: str | None, *, is_required: bool) -> int:
    names = call.venue.names
    if name is None and not is_required:
        return 0
    if name is None:
        name = names.accounts[names.own_account(call.asker)]
    if oversees_all(call.asker) and not names.account_id(name):
        raise wrong_field("account", f"{name!r} does not exist", code="NOT_FOUND")
    return call.venue.accounts.id_of(call.asker, name)


def _dates(given: dict[str, str | None]) -> tuple[int, int]:
    """The first and the last date of a request, each 0 if it was not given. Raises: Refusal."""
    dates = dict.fromkeys(("date", "from", "to"), 0)
    for field in dates:
        text = given[field]
        try:
            dates[field] = 0 if text is None else parse_date(text)
        except ValueError:
            raise wrong_field(field, f"must be a date such as 2026-12-22, not {text!r}") from None
    if dates["date"] and (dates["from"] or dates["to"]):
        raise wrong_field("date", "cannot be combined with from or to")
    return dates["date"] or dates["from"], dates["date"] or dates["to"]


def _prefers_csv(accept: bytes | None) -> bool:
    """Choose the format by the header `Accept`. JSON wins a tie. Raises: Refusal."""
    weights: dict[str, float] = {}
    for item in (accept or b"*/*").decode("latin-1").lower().split(","):
        media_range, *parameters = (part.strip() for part in item.split(";"))
        weight = next((one[2:] for one in parameters if one.startswith("q=")), "1")
        try:
            weights[media_range] = float(weight)
        except ValueError:
            raise Refusal("MALFORMED", f"the header Accept has the weight {weight!r}") from None

    def rank(media_type: str) -> tuple[float, int]:
        """The weight of the most specific range that matches, and how specific that range is."""
        ranges = (media_type, f"{media_type.partition('/')[0]}/*", "*/*")
        matches = ((weights[one], -nth) for nth, one in enumerate(ranges) if one in weights)
        return next(matches, (0.0, 0))

    of_json, of_csv = rank(_JSON), rank(_CSV)
    if not max(of_json, of_csv)[0] > 0:
        raise Refusal("NOT_ACCEPTABLE", f"the header Accept must allow {_JSON} or {_CSV}")
    return of_csv > of_json


def _document(name: str, page: PageRead, *, is_csv: bool) -> Document:
    headers = {
        "content-type": f"{_CSV}; charset=utf-8" if is_csv else _JSON,
        "x-content-type-options": "nosniff",
        "vary": "Accept",
        "quorate-log-index": str(page.log_index),
    }
    if page.next is not None:
        headers["quorate-next"] = page.next
    if page.missing:
        headers["quorate-missing-days"] = ", ".join(days.interval() for days in page.missing)
    if is_csv:
        headers["content-disposition"] = f'attachment; filename="{name}.csv"'
    return Document(page.body, [(key.encode(), text.encode()) for key, text in headers.items()])

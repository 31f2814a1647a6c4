"""Reports by REST: who may read what, formats, pages, and the database's absence or delay."""

import asyncio
import csv
import io
import json
import re
import sqlite3
import threading
from contextlib import closing
from pathlib import Path

import pytest
from typer.testing import CliRunner

from oms.cli.main import app
from oms.gateways.api.schema.problems import Refusal
from oms.gateways.api.stored import past_days
from oms.gateways.http.reports import reading
from oms.gateways.http.reports.cursors import Cursor, read_cursor
from oms.gateways.http.reports.outdated import Present, unstored_days
from oms.messages import admin_commands as ac
from oms.messages.enums import CredentialKind, Entitlement, KillScope, Phase, Protocol
from oms.venue.history import damage_mark
from oms.venue.history.queries.progress import Position
from oms.venue.history.reading.reports import REPORTS
from oms.venue.history.store import Store
from oms.venue.history.writing.following import follow, open_projector
from tests.properties.test_history_gaps import log_without
from tests.support.link_venue import CLUSTER_ID
from tests.unit.gateways import credentials, readers
from tests.unit.gateways.readers import A1, B1, NORTH, PASSWORD, as_owner
from tests.unit.gateways.reporting import NOBODY, Reporting
from tests.unit.gateways.served_api import ServedApi, order, play

EVERYTHING = {"A1", "A2", "B1"}
# By user: the role, and the accounts that the user may read.
CALLERS = {
    "BOSS": ("administrator", EVERYTHING),
    "AUDIT": ("auditor", EVERYTHING),
    "RISKN": ("officer", {"A1", "A2"}),
    "RISKS": ("officer", {"B1"}),
    "U1": ("none", {"A1", "A2"}),
    "SOUTHY": ("none", {"B1"}),
    "VIEWER": ("none", {"A1"}),
    "BLIND": ("none", set()),
}
ANYBODY = {"administrator", "auditor", "officer", "none"}
# By report: the roles that may read it, and the parameter that selects an account's rows.
ACCESS = {
    "fills": (ANYBODY, "account"),
    "orders": (ANYBODY, "account"),
    "order": (ANYBODY, "order"),
    "statement": (ANYBODY, "account"),
    "trades": (ANYBODY, "account"),
    "market": (ANYBODY, ""),
    "admin": (ANYBODY - {"none"}, "account"),
    "processes": ({"administrator", "auditor"}, ""),
}
# What only a reader of the account may see: its name, user, client order ID and order ID.
PRIVATE = {"A1": ("A1", "U1", "=1+1"), "B1": ("B1", "SOUTHY", "south-1")}
ORDER_IDS = {"A1": "1", "B1": "2"}


@pytest.fixture
def reporting(tmp_path: Path, monkeypatch: pytest.MonkeyPatch):
    """Run a scenario. Nothing writes the database meanwhile, so requests do not wait for that."""
    monkeypatch.setattr(past_days, "FRESH_WITHIN_S", 0.0)

    def run(scenario) -> None:
        async def started(api: ServedApi) -> None:
            await scenario(await Reporting.start(api, tmp_path))

        play(started)

    return run


def check_reveals_only(body: dict, readable: set[str]) -> None:
    text = json.dumps(body.get("rows", body.get("detail")))
    for account in PRIVATE.keys() - readable:
        assert not [word for word in PRIVATE[account] if word in text], text
        for row in body.get("rows", ()):
            ids = [value for name, value in row.items() if name.endswith("order_id")]
            assert ORDER_IDS[account] not in ids


def test_every_report_with_every_role_on_each_participant(reporting) -> None:
    assert ACCESS.keys() == REPORTS.keys(), "add the new report to ACCESS"

    async def check(it: Reporting, user: str, name: str) -> None:
        (role, readable), (roles, parameter) = CALLERS[user], ACCESS[name]
        if name not in ("order", "statement"):
            said = await it.get(user, name)
            assert said.status == (200 if role in roles else 403)
            check_reveals_only(said.body, readable)
        for account in ("A1", "B1") if parameter else ():
            values = (account,) if parameter == "account" else (ORDER_IDS[account],)
            values += ("south-1",) * (parameter == "order" and account == "B1")
            for value in values:
                said = await it.get(user, f"{name}?{parameter}={value}")
                if role in roles and account in readable:
                    assert (said.status, bool(said.body["rows"])) == (200, True)
                    check_reveals_only(said.body, readable)
                    continue
                assert said.status == (404 if name == "order" else 403)
                assert "to trade" not in said.body["title"]
                absent = await it.get(user, f"{name}?{parameter}=99")
                assert said.body["detail"].replace(f"'{value}'", "'99'") == absent.body["detail"]

    async def scenario(it: Reporting) -> None:
        for user, (role, _) in CALLERS.items():
            await it.use(user)
            listed = (await it.api.call("GET", "/v1/reports")).body["reports"]
            expected = [name for name in REPORTS if role in ACCESS[name][0]]
            assert [one["name"] for one in listed] == expected
            for name in REPORTS:
                await check(it, user, name)
        for user in ("BOSS", "AUDIT", "RISKN", "SOUTHY"):
            credentials.remove(it.venue, it.user_ids[user], 0)
            for name in REPORTS:
                assert (await it.get(user, name)).status == 401
        it.api.token = ""
        for path in ("", *(f"/{name}" for name in REPORTS)):
            assert (await it.api.call("GET", f"/v1/reports{path}")).status == 401

    reporting(scenario)


def test_a_trade_shows_only_the_readable_side_and_a_removed_role_shows_nothing(reporting) -> None:
    async def scenario(it: Reporting) -> None:
        names = ("buyer", "buy_order_id", "seller", "sell_order_id")
        for user, expected in (
            ("AUDIT", ["B1", "2", "A1", "1"]),
            ("RISKS", ["B1", "2", None, None]),
            ("VIEWER", [None, None, "A1", "1"]),
        ):
            (row,) = await it.rows(user, "trades")
            assert [row[name] for name in names] == expected
        as_owner(it.venue, (ac.Grant, it.user_ids["AUDIT"], 0, 0))
        it.write()
        assert await it.rows("AUDIT", "trades") == []

    reporting(scenario)


def test_another_accounts_order_id_does_not_hide_an_own_client_order_id(reporting) -> None:
    async def scenario(it: Reporting) -> None:
        await it.trade(south="1")
        it.write()
        assert {row["account"] for row in await it.rows("SOUTHY", "order?order=1")} == {"B1"}

    reporting(scenario)


def test_values_are_those_of_the_command_line_in_pages_of_any_size(reporting) -> None:
    async def scenario(it: Reporting) -> None:
        await it.trade()
        with closing(Store(it.path)) as store:
            lines = [("n1", "f", at, 10**18, "info", "=cmd()", "{}") for at in range(3)]
            store.add("INSERT INTO process_log VALUES (?, ?, ?, ?, ?, ?, ?)", lines)
        it.write()
        for name in REPORTS:
            query, words = {
                "order": ("order=1", ["1"]), "statement": ("account=A1", ["--account", "A1"]),
            }.get(name, ("", []))  # fmt: skip
            command = ["report", name, *words, "--store", str(it.path.parent), "--format"]
            printed = CliRunner().invoke(app, [*command, "csv"]).stdout
            assert (await it.get("AUDIT", f"{name}?format=csv&{query}")).body["text"] == printed
            cells = [cell for row in csv.reader(io.StringIO(printed)) for cell in row]
            assert not [cell for cell in cells if re.match(r"[=+@]|-[^0-9]", cell)]
            printed = CliRunner().invoke(app, [*command, "json"]).stdout
            expected = [json.loads(line) for line in printed.splitlines()]
            assert expected, name
            rows, cursor = [], ""
            while cursor is not None:
                limit = 7 if name == "admin" else 1
                path = f"{name}?{query}&limit={limit}" + (cursor and f"&cursor={cursor}")
                page = (await it.get("AUDIT", path)).body
                assert page["log_index"] == str(it.venue.log_index)
                rows, cursor = rows + page["rows"], page["next"]
            assert rows == expected, name

    reporting(scenario)


@pytest.mark.parametrize("name", ["fills", "orders", "trades", "statement"])
def test_pages_continue_across_trades_a_restart_and_a_new_day(reporting, name: str) -> None:
    async def scenario(it: Reporting) -> None:
        await it.trade()
        it.write()
        path, date = f"{name}?account=A1&limit=1", it.venue.engine.directory().trading_date
        page = (await it.get("VIEWER", path)).body
        rows = page["rows"]
        for turn in range(40):
            if page["next"] is None:
                break
            if turn < 2:
                await it.trade()
            if turn == 1:
                await it.api.restart()
                it.api.new_day()
                as_owner(it.venue, (ac.SetPhase, 0, Phase.CONTINUOUS))
                await it.trade()
            it.write()
            page = (await it.get("VIEWER", f"{path}&cursor={page['next']}")).body
            rows += page["rows"]
        assert len(rows) >= 4
        assert rows == await it.rows("VIEWER", f"{name}?account=A1&date={date}")
        assert rows != await it.rows("VIEWER", f"{name}?account=A1")

    reporting(scenario)


def test_the_format_follows_accept_unless_the_parameter_names_one(reporting) -> None:
    async def scenario(it: Reporting) -> None:
        for accept, query, expected in (
            ("*/*", "", "application/json"),
            ("text/csv", "", "text/csv"),
            ("text/*", "", "text/csv"),
            ("text/csv, */*", "", "text/csv"),
            ("text/csv;q=0.5, application/json", "", "application/json"),
            ("application/json;q=0, */*", "", "text/csv"),
            ("text/csv", "format=json", "application/json"),
            ("image/png", "format=csv", "text/csv"),
            ("image/png", "", "application/problem+json"),
        ):
            said = await it.get("AUDIT", f"fills?{query}", accept=accept)
            assert said.headers["content-type"].partition(";")[0] == expected, accept
        assert said.status == 406
        first = await it.get("AUDIT", "fills?limit=1", accept="text/csv")
        assert first.headers["quorate-log-index"] == str(it.venue.log_index)
        last = await it.get("AUDIT", f"fills?format=csv&cursor={first.headers['quorate-next']}")
        assert "quorate-next" not in last.headers
        rows = [
            row for one in (first, last) for row in csv.DictReader(io.StringIO(one.body["text"]))
        ]
        assert sorted(row["client_order_id"] for row in rows) == ["'=1+1", "south-1"]

    reporting(scenario)


def test_each_parameter_has_its_effect_or_is_rejected_by_name(reporting) -> None:
    async def scenario(it: Reporting) -> None:
        (day,) = {row["trading_date"] for row in await it.rows("AUDIT", "fills")}
        for query, count in (
            ("symbol=OAK", 2), ("symbol=ELM", 0), ("account=B1", 1), (f"date={day}", 2),
            ("date=20200101", 0), ("from=2020-01-01", 2), ("to=2020-01-01", 0), (f"to={day}", 2),
        ):  # fmt: skip
            assert len(await it.rows("AUDIT", f"fills?{query}")) == count, query
        cursor = (await it.get("AUDIT", "fills?limit=1")).body["next"]
        for path, field in (
            ("market?account=A1", "account"), ("statement?symbol=OAK", "symbol"),
            ("admin?symbol=OAK", "symbol"), ("order?order=1&date=20200101", "date"),
            ("order", "order"), ("statement", "account"), ("fills?date=2026-02-30", "date"),
            ("fills?date=20200101&to=20200102", "date"),
            ("fills?from=20200102&to=20200101", "from"),
            ("fills?limit=10001", "limit"), ("fills?format=xml", "format"),
            ("fills?account=NONE", "account"), ("fills?cursor=%ff", "cursor"),
            (f"orders?cursor={cursor}", "cursor"), (f"fills?symbol=OAK&cursor={cursor}", "cursor"),
        ):  # fmt: skip
            said = await it.get("AUDIT", path)
            assert (said.status // 100, said.body["errors"][0]["pointer"]) == (4, f"/{field}"), path
        assert "ELK" in (await it.get("AUDIT", "fills?symbol=ELK")).body["detail"]
        assert await it.rows("VIEWER", "statement") == await it.rows("BOSS", "statement?account=A1")

    reporting(scenario)


@pytest.mark.parametrize("key", [(), ("a",), (1, 2), (1 << 63,), (None,)])
def test_a_cursor_with_an_invalid_key_is_rejected(key: tuple) -> None:
    with pytest.raises(Refusal, match="cursor must be"):
        read_cursor(Cursor("mark", 1, 2, key).text(), "mark", 1)


def test_the_admin_report_lists_acts_with_authors_and_results(reporting) -> None:
    async def scenario(it: Reporting) -> None:
        known = len(await it.rows("AUDIT", "admin"))
        deposit, kill = ac.DepositCash(*NOBODY, A1, 10_000), (KillScope.ACCOUNT, A1, 1)
        it.act("RISKN", ac.SetKill(*NOBODY, *kill), deposit)
        it.act("RISKS", ac.SetKill(*NOBODY, *kill))
        it.act("BOSS", deposit, before=1)
        for _ in range(2):
            it.act("BOSS", deposit, ac.DepositCash(*NOBODY, B1, -(10**14)), deposit, key=7)
        secret = (it.user_ids["VIEWER"], 1, CredentialKind.PASSWORD, b"SALT", b"VERIFIER")
        it.act("BOSS", ac.SetCredential(*NOBODY, *secret))
        await it.use("U1")
        order_id = (await it.api.call("POST", "/v1/orders", order("open"))).body["order_id"]
        it.act("RISKN", ac.AdminCancelOrder(*NOBODY, int(order_id)))
        as_owner(it.venue, (ac.Grant, it.user_ids["AUDIT"], A1, 0))
        it.write()
        rows = await it.rows("AUDIT", "admin")
        one = "deposit cash: account A1, amount 1"
        assert [(row["author"], row["description"], row["result"]) for row in rows[known:]] == [
            ("RISKN", "turn on the kill switch: account A1", "NOT_APPLIED"),
            ("RISKN", one, "NOT_ADMIN"),
            ("RISKS", "turn on the kill switch: account A1", "NOT_ADMIN"),
            ("BOSS", one, "TOO_LATE"),
            ("BOSS", one, "APPLIED"),
            ("BOSS", "withdraw cash: account B1, amount 10000000000", "AMOUNT_UNAVAILABLE"),
            ("BOSS", one, "NOT_APPLIED"),
            ("BOSS", "set a credential: user VIEWER, place 1, credential kind PASSWORD", "APPLIED"),
            ("RISKN", f"cancel an order: order {order_id}", "APPLIED"),
            ("ADMIN", "set permissions: user AUDIT, account A1, entitlements none", "APPLIED"),
        ]
        assert rows[-2]["account"] == "A1"
        assert (await it.rows("U1", "order?order=open"))[-1]["reason"] == "SUPERVISORY"
        statement = await it.rows("BOSS", "statement?account=A1")
        deposits = [row["amount"] for row in statement if row["what"] == "DEPOSIT"]
        assert deposits[-2:] == ["123", "1"]

    reporting(scenario)


def test_a_user_and_an_instrument_from_an_act_are_known_at_once(reporting) -> None:
    async def scenario(it: Reporting) -> None:
        directory = it.venue.engine.directory()
        user_id, session_id = len(directory.users) + 1, len(directory.sessions) + 1
        password = directory.users[it.user_ids["BOSS"] - 1].credentials[0]
        it.act(
            "BOSS",
            ac.AddInstrument(*NOBODY, 3, b"FIR", 1, 100, 990_000, 0, 500, Phase.CONTINUOUS),
            ac.AddUser(*NOBODY, user_id, NORTH, b"NEW", b"salt", b"hash"),
            ac.SetCredential(*NOBODY, user_id, 0, password.kind, password.salt, password.verifier),
            ac.OpenSession(*NOBODY, session_id, user_id, A1, Protocol.HTTP),
            ac.Grant(*NOBODY, user_id, A1, readers.TRADES | Entitlement.READ),
        )
        await it.api.log_in("NEW", PASSWORD)
        assert (await it.api.call("POST", "/v1/orders", order("x", symbol="FIR"))).status == 201
        it.write()
        (row,) = await it.rows("NEW", "orders?symbol=FIR")
        assert (row["user"], row["price"]) == ("NEW", "99")

    reporting(scenario)


def test_a_gateway_without_the_database_says_so() -> None:
    async def scenario(api: ServedApi) -> None:
        await api.log_in()
        assert (await api.call("GET", "/v1/reports")).body["is_available"] is False
        said = await api.call("GET", "/v1/reports/fills")
        assert said.body["code"] == "NOT_OFFERED"
        assert "which this gateway does not have" in said.body["detail"]

    play(scenario)


def test_a_day_after_a_database_that_is_turned_off_is_not_reported_as_empty(reporting):
    async def scenario(it):
        it.api.server._service.venue.past_days.is_turned_off = lambda: True
        date = it.venue.engine.directory().trading_date
        it.venue.new_day()
        assert len(await it.rows("AUDIT", f"trades?date={date}&partial=true")) == 1
        assert len(await it.rows("AUDIT", "trades?partial=true")) == 1
        assert await it.rows("AUDIT", f"processes?date={date + 1}&partial=true") == []
        for period in (f"date={date + 1}", f"from={date}", f"from={date}&to=2099-01-01"):
            rejection = (await it.get("AUDIT", f"trades?{period}")).body
            assert rejection["code"] == "NOT_OFFERED"
            assert "`history` is turned off" in rejection["detail"]
        it.write()
        assert await it.rows("AUDIT", f"trades?date={date + 1}") == []

    reporting(scenario)


def test_a_database_that_is_turned_off_names_the_days_that_have_gone_on(reporting):
    async def scenario(it):
        async def missing(query):
            asked = f"{query}{'&' if '?' in query else '?'}partial=true"
            days = (await it.get("AUDIT", asked)).body["missing_days"]
            assert (await it.get("AUDIT", query)).body.get("code") == (
                "NOT_OFFERED" if days else None
            )
            return [one.replace("-", "") for one in days]

        it.api.server._service.venue.past_days.is_turned_off = lambda: True
        date = it.venue.engine.directory().trading_date
        await it.use("AUDIT")
        it.write()
        assert await missing("trades") == []
        it.api.new_day()
        for query in ("trades", f"fills?date={date}", "order?order=1", "statement?account=A1"):
            assert await missing(query) == [f"{date}/{date + 1}"]
        assert (
            "quorate-missing-days"
            in (await it.get("AUDIT", "trades?format=csv&partial=true")).headers
        )
        assert "missing or incomplete" in (await it.get("AUDIT", "order?order=99")).body["detail"]
        it.write()
        assert await missing("trades") == []
        assert await missing("processes")
        it.api.new_day()
        assert await missing(f"trades?date={date}") == []
        assert await missing("trades") == [f"{date + 1}/{date + 2}"]

    reporting(scenario)


@pytest.mark.parametrize(
    ("today", "to_date", "expected"),
    [
        (20260331, 0, []),
        (20260402, 20260331, []),
        (20260402, 0, [(20260401, 20260402)]),
        (0, 0, [(20260401, 20260403)]),
    ],
)
def test_a_day_whose_end_is_stored_is_missing_only_if_it_can_change(today, to_date, expected):
    with closing(sqlite3.connect(":memory:")) as db:
        db.execute("CREATE TABLE progress AS SELECT 5 AS event_seq, 0 AS trading_date")
        db.execute("CREATE TABLE balances AS SELECT 20260331 AS trading_date")
        stored, present = Position(1, 1, 5, 0), Present(9, today, 20260403)
        for name in ("statement", "fills", "orders"):
            assert unstored_days(db, stored, REPORTS[name], to_date, present) == expected
        # Without a last date, this report also has the commands since the day's end.
        commands = unstored_days(db, stored, REPORTS["admin"], to_date, present)
        assert commands == ([] if to_date else [(20260331, today or 20260403)])


def test_every_report_is_marked_while_the_database_lacks_earlier_events(reporting):
    async def scenario(it):
        queries = {"order": "order=1&", "statement": "account=A1&"}
        await it.use("AUDIT")
        await it.trade()
        for is_behind in (True, False):
            for name in REPORTS:
                path = f"{name}?{queries.get(name, '')}partial=true&format="
                strict = await it.get("AUDIT", f"{name}?{queries.get(name, '')}limit=9")
                assert strict.body.get("code") == ("NOT_YET" if is_behind else None), name
                page, text = [await it.get("AUDIT", path + one) for one in ("json", "csv")]
                assert bool(page.body["missing_days"]) == is_behind, name
                assert ("quorate-missing-days" in text.headers) == is_behind, name
            it.write()

    reporting(scenario)


def test_later_pages_are_marked_once_a_wait_has_failed(reporting):
    async def scenario(it):
        async def after(page):
            return (
                await it.get("AUDIT", f"trades?limit=1&partial=true&cursor={page['next']}")
            ).body

        await it.use("AUDIT")
        await it.trade()
        await it.trade()
        it.write()
        first = (await it.get("AUDIT", "trades?limit=1")).body
        await it.trade()
        middle = await after(first)
        last = await after(middle)
        assert [bool(one["missing_days"]) for one in (first, middle, last)] == [False, False, True]
        assert last["next"] is None
        assert (await after(first))["missing_days"]
        it.write()
        assert (await after(middle))["missing_days"] == []

    reporting(scenario)


def test_events_after_the_request_do_not_mark_a_report(reporting):
    async def scenario(it):
        async def catch_up(*_, **__):
            it.write()
            it.act("BOSS", ac.DepositCash(*NOBODY, A1, 1))

        it.api.server._service.venue.past_days.catch_up = catch_up
        page = (await it.get("AUDIT", "trades")).body
        assert (len(page["rows"]), page["missing_days"]) == (1, [])

    reporting(scenario)


def test_a_database_that_is_behind_states_its_position_and_honors_min_seq(reporting) -> None:
    async def scenario(it: Reporting) -> None:
        written = it.venue.log_index
        await it.trade()
        assert (await it.get("AUDIT", "trades?partial=true")).body["log_index"] == str(written)
        path = f"trades?min_seq={it.venue.engine.event_seq}"
        assert (await it.get("AUDIT", path)).body["code"] == "NOT_YET"
        it.write()
        assert len(await it.rows("AUDIT", path)) == 2

    reporting(scenario)


@pytest.mark.parametrize(
    "change",
    [
        "UPDATE progress SET cluster_id = 'ab'",
        """INSERT INTO admin VALUES (9999, 0, 0, 0, 'RESTORE', 'APPLIED', '{"history": 1}')""",
        "PRAGMA user_version = 99",
        "DROP TABLE fill_rows",
    ],
)
def test_a_foreign_or_damaged_database_is_not_served(reporting, change: str) -> None:
    async def scenario(it: Reporting) -> None:
        with closing(sqlite3.connect(it.path)) as db, db:
            db.execute(change)
        said = await it.get("AUDIT", "fills")
        assert (said.status, "reporting database" in said.body["detail"]) == (503, True)

    reporting(scenario)


def test_orders_are_entered_while_slow_reports_wait(reporting, monkeypatch) -> None:
    may_finish, read_page = threading.Event(), reading._read_page

    def slowly(*arguments):
        assert may_finish.wait(60)
        return read_page(*arguments)

    monkeypatch.setattr(reading, "_read_page", slowly)

    async def scenario(it: Reporting) -> None:
        await it.use("AUDIT")
        headers = {"authorization": f"Bearer {it.api.token}"}
        reports = [
            asyncio.ensure_future(it.api.call("GET", "/v1/reports/fills", headers=headers))
            for _ in range(reading.PENDING_MAX + 1)
        ]
        try:
            done, waiting = await asyncio.wait(reports, return_when=asyncio.FIRST_COMPLETED)
            assert [one.result().status for one in done] == [429]
            await it.trade()
            assert not any(one.done() for one in waiting)
        finally:
            may_finish.set()
        assert {one.status for one in await asyncio.gather(*waiting)} == {200}

    reporting(scenario)


def test_a_report_that_takes_too_long_is_stopped(reporting, monkeypatch) -> None:
    monkeypatch.setattr(reading, "READ_WITHIN_S", 0.0)
    monkeypatch.setattr(reading, "_STEPS_BETWEEN_CHECKS", 10)

    async def scenario(it: Reporting) -> None:
        assert "select fewer days" in (await it.get("AUDIT", "orders")).body["detail"]

    reporting(scenario)


def test_a_rejected_request_keeps_the_name_that_it_proposed(reporting) -> None:
    async def scenario(it: Reporting) -> None:
        user_id = len(it.venue.engine.directory().users) + 1
        for name, deadline in ((b"FIRST", 1), (b"SECOND", 1 << 62), (b"THIRD", 1 << 62)):
            user = ac.AddUser(*NOBODY, user_id, NORTH, name, bytes(16), bytes(32))
            it.act("BOSS", user, ac.Grant(*NOBODY, user_id, A1, Entitlement.READ), before=deadline)
        it.write()
        grants = [row for row in await it.rows("AUDIT", "admin") if row["command"] == "GRANT"]
        assert [(row["description"].split()[3], row["result"]) for row in grants[-3:]] == [
            ("FIRST,", "TOO_LATE"), ("SECOND,", "APPLIED"), ("THIRD,", "NOT_APPLIED"),
        ]  # fmt: skip

    reporting(scenario)


def test_a_database_with_known_damage_is_not_served(reporting):
    async def scenario(it):
        damage_mark.write(it.path)
        refusal = (await it.get("U1", "fills?partial=true")).body
        assert refusal["code"] == "UNAVAILABLE"
        assert "checksums" in refusal["detail"]

    reporting(scenario)


def test_pages_name_the_missing_days(reporting) -> None:
    async def scenario(it: Reporting) -> None:
        assert (await it.get("U1", "fills")).body["missing_days"] == []
        await it.use("U1")
        await it.api.call("POST", "/v1/orders", order("rests", side="SELL"))
        lost = len(it.venue.entries)
        await it.trade()
        it.path.unlink()
        read = log_without(it.venue.entries, 1, lost)
        with closing(Store(it.path)) as store:
            follow(open_projector(store, f"{CLUSTER_ID:016x}", read), read, lambda _: None)
        assert (await it.get("U1", "fills")).body["code"] == "NOT_OFFERED"
        page = (await it.get("U1", "fills?partial=true")).body
        (fill,) = page["rows"]
        assert fill["client_order_id"] == "rests"
        assert page["missing_days"] == [f"../{fill['trading_date']}"]
        as_csv = await it.get("U1", "fills?format=csv&partial=true")
        assert [as_csv.headers["quorate-missing-days"]] == page["missing_days"]
        assert "missing or incomplete" in (await it.get("U1", "order?order=1")).body["detail"]

    reporting(scenario)

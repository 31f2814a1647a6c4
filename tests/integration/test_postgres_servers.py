"""`oms report export` against servers with standbys, stalls and restores (docs/postgresql.md)."""

import json
import os
import socket
import time
from contextlib import closing
from types import SimpleNamespace

import psycopg
import pytest

from oms.cli.report import postgres_follow
from oms.venue.history.postgres import connection, tables, target
from oms.venue.history.postgres.connection import Connection, parse_dsn
from oms.venue.history.postgres.copying import copy_batch
from oms.venue.history.postgres.errors import SchemaMissing, Unavailable
from oms.venue.history.store import FILE
from tests.integration import test_postgres_rows
from tests.integration.test_postgres_rows import ACCOUNTS, assert_exported, quantities
from tests.support import postgres
from tests.support.exported import assert_equals_reports, export
from tests.support.postgres import PASSWORD, query

pytestmark = pytest.mark.integration
server, dsn, log = test_postgres_rows.server, test_postgres_rows.dsn, test_postgres_rows.log
SOURCES = ("string", "environment", "service", "PGSERVICE")
GRANTS = (
    "GRANT USAGE ON SCHEMA quorate TO writer; GRANT ALL ON ALL TABLES IN SCHEMA quorate TO writer"
)
STALL = """
CREATE FUNCTION quorate.stall() RETURNS trigger LANGUAGE plpgsql
AS 'BEGIN PERFORM pg_advisory_xact_lock(1); RETURN NULL; END';
CREATE CONSTRAINT TRIGGER stall AFTER UPDATE ON quorate.progress DEFERRABLE INITIALLY {when}
FOR EACH ROW EXECUTE FUNCTION quorate.stall()
"""
IS_STALLED = "SELECT 1 FROM pg_locks WHERE locktype = 'advisory' AND NOT granted"
TABLES = "SELECT tablename FROM pg_tables WHERE schemaname = 'quorate' ORDER BY 1"
KEYS = """
SELECT conrelid::regclass::text, pg_get_constraintdef(oid) FROM pg_constraint
WHERE contype = 'p' AND connamespace = 'quorate'::regnamespace
"""


@pytest.fixture(scope="module")
def standby():
    if postgres.programs() is None:
        pytest.skip(postgres.MISSING)
    with postgres.running_server(is_standby=True) as running:
        yield running


@pytest.fixture
def configure(server, tmp_path, monkeypatch):
    """Return a function that puts parameters in one of libpq's sources, and returns the string."""
    for name in [name for name in os.environ if name.startswith("PG")]:
        monkeypatch.delenv(name)
    login = {"HOST": "127.0.0.1", "PORT": server.port, "USER": "postgres", "PASSWORD": PASSWORD}
    for name, value in login.items():
        monkeypatch.setenv(f"PG{name}", str(value))

    def put(source, **parameters):
        words = [f"{name}={value}" for name, value in parameters.items()]
        if source == "string":
            return " ".join(words)
        if source == "environment":
            for name, value in parameters.items():
                monkeypatch.setenv(f"PG{name.upper().replace('_', '')}", str(value))
            return "postgresql://"
        (tmp_path / "services").write_text("\n".join(["[venue]", *words, ""]))
        monkeypatch.setenv("PGSERVICEFILE", str(tmp_path / "services"))
        if source == "service":
            return "service=venue"
        monkeypatch.setenv("PGSERVICE", "venue")
        return "postgresql://"

    return put


@pytest.mark.parametrize("source", SOURCES)
@pytest.mark.parametrize(
    ("parameters", "is_required"),
    [
        ({"host": "127.0.0.1,/run/postgresql"}, False),
        ({"host": "localhost,db.invalid"}, True),
        ({"host": "db.invalid", "sslmode": "allow"}, True),
        ({"host": "db.invalid", "hostaddr": "127.0.0.1"}, False),
        ({"host": "db.invalid", "sslmode": "disable"}, False),
        ({"host": "db.invalid", "sslmode": "verify-full"}, False),
    ],
)
def test_a_remote_server_never_gets_the_password_in_clear_text_by_default(
    configure, source, parameters, is_required
):
    """`_resolved` opens no connection. A mode that it omits stays as the user has set it."""
    found = connection._resolved(parse_dsn(configure(source, **parameters)))
    assert found.get("sslmode") == ("require" if is_required else None)


def both(first_port, second_port):
    return {"host": "127.0.0.1,127.0.0.1", "port": f"{first_port},{second_port}"}


@pytest.mark.parametrize("source", SOURCES)
@pytest.mark.usefixtures("dsn")
def test_a_standby_is_skipped_unless_it_is_requested(server, standby, log, configure, source):
    hosts, place = both(standby.port, server.port), log.store()
    assert "copied 2 fills" in export(configure(source, **hosts), *place)
    for wanted in ("any", "standby", "prefer-standby", "read-only"):
        printed = export(configure(source, **hosts, target_session_attrs=wanted), *place, code=1)
        assert "the server is a standby" in printed
        assert "password" not in printed
    assert "copied 0" in export(configure(source, **hosts, target_session_attrs="primary"), *place)


def test_the_hint_names_a_server_of_the_wrong_kind(standby, dsn, log):
    place = log.store()
    for options in ("", "?target_session_attrs=primary"):
        printed = export(standby.dsn("postgres") + options, *place, code=1)
        assert "the server is a standby" in printed
        assert "pooler that follows the primary, with target_session_attrs=any" in printed
    printed = export(standby.dsn("postgres") + "?target_session_attrs=any", *place, code=1)
    assert "pooler" not in printed  # The server itself has rejected the write.
    for wanted in ("standby", "read-only"):
        printed = export(f"{dsn}?target_session_attrs={wanted}", *place, code=1)
        assert "set target_session_attrs to read-write" in printed


@pytest.mark.parametrize("string", ["postgresql://", "postgres:///", "postgresql://?"])
@pytest.mark.usefixtures("dsn", "configure")
def test_every_parameter_may_come_from_the_environment(log, string):
    assert "copied 2 fills" in export(string, *log.store())


@pytest.mark.usefixtures("dsn", "configure")
def test_an_empty_string_is_taken_for_a_variable_that_was_not_set(log):
    assert "the connection string is not valid" in export("", *log.store(), code=1)


@pytest.mark.usefixtures("dsn")
def test_a_service_overrides_the_environment(server, log, configure, monkeypatch):
    """The driver alone would resolve PGHOST, and would not give up on a service's first host."""
    monkeypatch.setenv("PGHOST", "not..valid")
    assert "host name is not valid" in export("postgresql://", *log.store(), code=1)
    monkeypatch.setenv("PGCONNECT_TIMEOUT", "not a number")
    monkeypatch.setenv("PGTARGETSESSIONATTRS", "standby")
    with socket.create_server(("127.0.0.1", 0)) as silent:
        hosts = both(silent.getsockname()[1], server.port)
        string = configure("service", **hosts, connect_timeout=5, target_session_attrs="any")
        assert "copied 2 fills" in export(string, *log.store())
    assert "not found" in export("service=another", *log.store(), code=1)


@pytest.mark.parametrize(
    ("string", "expected"),
    [
        ("postgresql:///sales%40venue", {"dbname": "sales@venue"}),
        ("postgresql:///sales@venue", {"dbname": "sales@venue"}),
        ("postgresql://:5/?user=me@example.com", {"port": "5", "user": "me@example.com"}),
        ("postgresql://%40abstract", {"host": "@abstract"}),
        ("postgresql://[::1]:5,[::1]:6", {"host": "::1,::1", "port": "5,6"}),
        ("host=@.abstract", {"host": "@.abstract"}),
        ("host=/run/a=b port='5, 6'", {"host": "/run/a=b", "port": "5, 6"}),
        ("user='CN=Quorate' dbname=a=b", {"user": "CN=Quorate", "dbname": "a=b"}),
        ("sslrootcert=/certs/CN=root.pem", {"sslrootcert": "/certs/CN=root.pem"}),
        ("password=a://b dbname=c@d", {"password": "a://b", "dbname": "c@d"}),
        ("password=space\\ ", {"password": "space "}),
    ],
)
def test_unusual_strings_are_valid(string, expected):
    assert parse_dsn(string) == expected


@pytest.mark.parametrize("stalled", ["COMMIT", "UPDATE"])
@pytest.mark.parametrize("cause", ["new day", "restore", "gap"])
def test_a_correction_has_the_usual_time_limit(dsn, log, monkeypatch, cause, stalled):
    restored = log.restored(11)
    log.end_day()
    log.deposit(5)
    export(dsn, *log.store())
    log.start_day(20260303, "2026-03-03 00:00:00")
    gap = (1, len(log.entries)) if cause == "gap" else ()
    path = (restored if cause == "restore" else log).store(*gap)[1] / FILE
    query(dsn, STALL.format(when="DEFERRED" if stalled == "COMMIT" else "IMMEDIATE"))
    monkeypatch.setattr(connection, "STATEMENT_S", 0.3)
    with closing(Connection(dsn)) as connected, closing(psycopg.connect(dsn)) as holder:
        holder.execute("SELECT pg_advisory_lock(1)")
        while not query(dsn, IS_STALLED):  # A busy host can reach the limit earlier.
            with pytest.raises(Unavailable, match=r"did not respond within 0\.3 s"):
                copy_batch(path, connected, accepts_restore=True, is_partial=True)


def test_the_time_limit_restarts_with_each_statement(dsn, monkeypatch):
    now = SimpleNamespace(s=0)
    monkeypatch.setattr(connection, "time", SimpleNamespace(monotonic=lambda: now.s))
    with closing(Connection(dsn)) as connected, connected.transaction() as cursor:
        now.s = 20
        cursor.execute("SELECT 1")
        assert cursor.deadline_s == 50


def test_a_follower_waits_for_each_stage_of_a_restore(server, dsn, log, monkeypatch, capfd):
    """The stages are those of pg_restore. With --jobs, it may load `progress` first."""
    export(dsn, *log.store())
    names, keys = [name for (name,) in query(dsn, TABLES)], query(dsn, KEYS)
    query(dsn, "CREATE SCHEMA dump; CREATE USER writer PASSWORD 'writer'")
    for name in names:
        query(dsn, f"CREATE TABLE dump.{name} AS TABLE quorate.{name}")
    query(dsn, GRANTS)
    log.trade(2)
    place = log.store()
    stages = [
        "ALTER SCHEMA quorate RENAME TO dropped",
        "CREATE SCHEMA quorate",
        *(f"CREATE TABLE quorate.{name} (LIKE dump.{name})" for name in names),
        *(f"INSERT INTO quorate.{name} TABLE dump.{name}" for name in reversed(names)),
        *(f"ALTER TABLE {table} ADD {definition}" for table, definition in keys),
        GRANTS,
    ]

    def pause(seconds):
        if not stages:
            raise InterruptedError
        is_following = seconds == postgres_follow.PAUSE_S
        assert is_following == stages[0].endswith("dropped")
        query(dsn, stages.pop(0))

    clock = SimpleNamespace(monotonic=time.monotonic, sleep=pause)
    monkeypatch.setattr(postgres_follow, "time", clock)
    writer = Connection(server.dsn("postgres", "writer:writer"))
    with closing(writer), pytest.raises(InterruptedError):
        postgres_follow.keep_copying(place[1] / FILE, writer, None, None, accepts_restore=False)
    for name in names:
        rows = f"SELECT * FROM {{}}.{name} ORDER BY 1, 2"
        assert query(dsn, rows.format("quorate")) == query(dsn, rows.format("dropped"))
    assert quantities(dsn, "fill_rows") == [1, 2]
    logged = [json.loads(line) for line in capfd.readouterr().err.splitlines()]
    disappeared, incomplete, *_ = [line for line in logged if line["event"] == "not_following"]
    assert "have disappeared" in disappeared["reason"]
    assert "start over" in disappeared["hint"]
    assert "during a restore" in incomplete["reason"]


def test_only_a_new_exporter_creates_the_schema_again(dsn, log):
    path = log.store()[1] / FILE
    with closing(Connection(dsn)) as connected:
        copy_batch(path, connected)
        query(dsn, "DROP SCHEMA quorate CASCADE")
        with pytest.raises(SchemaMissing, match="have disappeared"):
            copy_batch(path, connected)
        assert query(dsn, TABLES) == []
        assert "copied 2 fills" in assert_exported(dsn, log)
        assert copy_batch(path, connected).fills == 0


def test_a_restore_may_begin_between_two_transactions(dsn, log, monkeypatch):
    place, read = log.store(), target.read_position

    def read_and_drop_a_key(connected):
        position = read(connected)
        query(dsn, "ALTER TABLE quorate.busts DROP CONSTRAINT busts_pkey")
        return position

    with monkeypatch.context() as patch:
        patch.setattr(target, "read_position", read_and_drop_a_key)
        assert "quorate.busts has no primary key" in export(dsn, *place, code=1)
    assert quantities(dsn, "fills") == []
    query(dsn, "ALTER TABLE quorate.busts ADD PRIMARY KEY (match_id)")
    export(dsn, *place)
    assert_equals_reports(dsn, ACCOUNTS, *place)


def test_a_waiting_exporter_holds_no_table(dsn, log, monkeypatch):
    """Otherwise it could deadlock with `pg_restore --clean --single-transaction`."""
    place = log.store()
    export(dsn, *place)
    with closing(psycopg.connect(dsn)) as restore:
        restore.execute("LOCK quorate.fill_rows")
        with monkeypatch.context() as patch:
            patch.setattr(tables, "LOCK_S", 0)
            assert "another session has locked" in export(dsn, *place, code=1)

        def continue_the_restore(_):
            restore.execute("LOCK quorate.progress NOWAIT")
            restore.commit()

        clock = SimpleNamespace(monotonic=time.monotonic, sleep=continue_the_restore)
        monkeypatch.setattr(tables, "time", clock)
        assert "copied 0 fills" in export(dsn, *place)

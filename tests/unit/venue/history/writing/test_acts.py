"""In random logs with acts, the reports agree with the engine, and their pages with the whole."""

import random
from collections import Counter
from contextlib import closing
from pathlib import Path

from oms.errors import StorageError
from oms.messages import words
from oms.messages.admin_commands import Grant
from oms.messages.enums import (
    CommandKind,
    Entitlement,
    EventKind,
    LaterKind,
    Protocol,
    SessionOption,
)
from oms.messages.event_records import unpack_events
from oms.messages.reasons import RejectReason
from oms.reference.engine import Engine
from oms.venue.history import checks
from oms.venue.history.reading import reports
from oms.venue.history.reading.pages import Page
from oms.venue.history.store import Store
from oms.venue.history.writing.following import follow, open_projector
from tests.properties.generator import Generator
from tests.properties.steps import Planned, Step, pack
from tests.support.seeds import seed_of_this_run

ENTRIES = 500
OUTCOMES_WANTED = 25  # Of commands in acts, both applied and rejected.
ALL_DAYS = reports.Selection(0, 1 << 40)
COMMANDS = words.Words(CommandKind, LaterKind)
COMMANDS_OF_RULES_11 = (LaterKind.PAY_DIVIDEND, LaterKind.DELIST)
ANSWERS = (EventKind.ADMIN_APPLIED, EventKind.ADMIN_REJECTED)


def log_with_acts(seed: str) -> tuple[list[bytes], list, Engine] | None:
    """A log, the answers to its administrative commands, and its engine.

    The result is None if the seed's venue cannot take acts, or has so many orders that it is slow.
    """
    generator, engine, entries, answers = Generator(random.Random(seed)), Engine(), [], []
    venue = engine._venue

    def apply(step: Step) -> None:
        entries.append(pack(step, venue))
        engine.apply(len(entries), entries[-1])
        events = [one for one in unpack_events(engine.events()) if one.kind in ANSWERS]
        answers.extend((len(entries), one) for one in events if one.session_id)

    while generator._opening:
        apply(generator.next_step(venue))
    http = [one for one in venue.sessions if one.protocol == Protocol.HTTP]
    askers = [one for one in http if not one.options & SessionOption.ASKS_FOR_OTHERS]
    has_gateway = any(one.options & SessionOption.ASKS_FOR_OTHERS for one in venue.sessions)
    if not (venue.has_rules_9 and askers and has_gateway) or generator._is_crowded:
        return None
    generator._acting._share = 0.9
    grant = Grant(1, 0, 0, 1 << 62, askers[0].user_id, 0, Entitlement.ADMIN)
    while len(entries) < ENTRIES:
        step = generator.next_step(venue)
        apply(step)
        if len(entries) % 40 == 0:  # The generator also takes roles away.
            apply(Step(step.timestamp_ns, (Planned(grant),)))
    return entries, answers, engine


def result_of(answer) -> str:
    """The result in the report. Older releases could store the rejections with a general code."""
    if answer.kind == EventKind.ADMIN_APPLIED:
        return "APPLIED"
    is_new = answer.qty in COMMANDS_OF_RULES_11 or answer.reason == RejectReason.DELISTED
    return (words.EXACT_REFUSALS if is_new else words.REFUSALS)[answer.reason]


def check_admin_rows(db, answers: list) -> None:
    """The applied commands are exactly those that the engine has answered so."""
    stored = db.execute("SELECT log_index, session_id, command, result FROM admin").fetchall()
    expected = Counter(
        (log_index, event.session_id, COMMANDS[event.qty], result_of(event))
        for log_index, event in answers
    )
    assert not expected - Counter(stored)
    assert not [row for row in Counter(stored) - expected if row[1] and row[3] == "APPLIED"]
    assert len(list(reports.rows(db, reports.ADMIN, ALL_DAYS))) == len(stored)


def check_balances(db, engine: Engine) -> None:
    query = "SELECT currency_id, cash_e4 FROM balances WHERE trading_date = 0 AND account_id = ?"
    for account in engine.directory().accounts:
        cash = {one.currency_id: one.cash for one in engine.account(account.account_id).balances}
        assert dict(db.execute(query, (account.account_id,))) == cash
    assert [name for name in checks.CHECKS if checks.faults(db, name, 1)] == []


def check_pages(db) -> None:
    for report in reports.REPORTS.values():
        wanted = ALL_DAYS._replace(from_date=1, order_id=1)
        wanted = wanted._replace(account_id=int(report is reports.STATEMENT))
        paged, after = [], ()
        while after is not None:
            page = Page(db, report, wanted, after, 23)
            paged += page
            after = page.next
        assert paged == list(reports.rows(db, report, wanted)), report.summary


def check_unreadable(db) -> None:
    """A reader of no account gets no row, whichever account or order the request names."""
    for account_id in (0, 1):
        wanted = ALL_DAYS._replace(account_id=account_id, order_id=1, readable=())
        for report in reports.REPORTS.values():
            if report.audience is not reports.Audience.VENUE and report is not reports.MARKET:
                assert list(reports.rows(db, report, wanted)) == [], report.summary


def test_reports_agree_with_the_engine(tmp_path: Path) -> None:
    outcomes = Counter()
    for number in range(2_000):
        seed = f"{seed_of_this_run()}.{number}"
        found = log_with_acts(seed)
        if found is None:
            continue
        print(f"QUORATE_SEED={seed_of_this_run()} number {number}")
        entries, answers, engine = found

        def read(from_index: int, entries=entries):
            return enumerate(entries[from_index - 1 :], from_index)

        with closing(Store(tmp_path / seed)) as store:
            try:
                follow(open_projector(store, "1", read), read, lambda _: None)
            except StorageError as error:  # The generator also reaches the limits of numbers.
                if "exceeds 2^63" in str(error):
                    continue
                raise
            check_admin_rows(store.db, answers)
            check_balances(store.db, engine)
            check_pages(store.db)
            check_unreadable(store.db)
        outcomes.update(event.kind for _, event in answers if not event.conn_epoch)
        if all(outcomes[kind] >= OUTCOMES_WANTED for kind in ANSWERS):
            return
    raise AssertionError(f"the logs have too few acts: {outcomes}")

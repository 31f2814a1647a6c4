"""The exact output of the reports, `oms why`, `oms log` and the feeds for links and trips."""

from contextlib import closing

import pytest

from oms.bounds import EVENT_BYTES
from oms.cli.log.event_lines import WORDS, LogNames, event_line, text_line
from oms.lab import Market
from oms.lab.feed import Feed
from oms.lab.why.explain import explain
from oms.lab.why.log import KeptLog
from oms.messages.record_fields import batch_commands
from oms.venue.history import checks
from oms.venue.history.reading import reports
from oms.venue.history.store import Store
from oms.venue.history.writing.following import follow, open_projector
from tests.readers.report_reader import ALL_DAYS, rows_of
from tests.readers.stage import OPENING, Stage

BRACKET = (
    "bob links buy 100 AAPL @ 10.00 #1 then sell 100 AAPL @ 11.00 #2 gtc"
    " or sell 100 AAPL @ market #3 gtc stop=9.50"
)
FILLS_ENTRY = "alice sell 100 AAPL @ 10.00 #1"
TRIP = (
    "admin day limits bob fills=1", "bob buy 5 AAPL @ 9.90 #1", "bob buy 1 AAPL @ 10.00 #2",
    "alice sell 1 AAPL @ 10.00 #1",
)  # fmt: skip
LEGS_CHECK = "the legs of each link filled at most the quantity of the largest leg"
TRIP_TEXT = "the account has reached its daily limit on fills, and may only reduce its positions"


@pytest.fixture
def stage(tmp_path):
    made = Stage(tmp_path)
    play(made, *OPENING, "alice logs in")
    return made


@pytest.fixture
def tables(stage, tmp_path):
    """A function that brings the reporting database up to the log."""
    with closing(Store(tmp_path / "history.sqlite")) as store:

        def update():
            follow(open_projector(store, "1", stage.entries), stage.entries, lambda _index: None)
            return store.db

        yield update


def play(stage, *lines):
    for line in lines:
        stage.say(line)


def why(stage, name, user=""):
    explained = explain(stage.entries, str(name), user)
    assert str(explain(KeptLog(stage), str(name), user)) == str(explained)
    return [f"{explained.order}: {explained.became}", *(text for _, text in explained.lines)]


def log_lines(stage):
    data, names = bytes(stage.events.open()), LogNames.of(stage.engine.directory())
    offsets = [at for at in range(0, len(data), EVENT_BYTES) if data[at] in WORDS]
    return [event_line(data, at, names, 0) for at in offsets]


def test_the_history_of_one_order_has_its_whole_link(stage, tables):
    play(stage, BRACKET, "bob buy 1 AAPL @ 9.90 #4", FILLS_ENTRY, "alice buy 100 AAPL @ 11.00 #2")
    db = tables()
    orders = [(row["link_id"], row["link_role"]) for row in rows_of(db, reports.ORDERS)]
    assert orders[:4] == [(1, "ENTRY"), (1, "LEG"), (1, "LEG"), (None, "")]
    history = rows_of(db, reports.TICKET, ALL_DAYS._replace(order_id=3))
    assert [(row["order_id"], row["what"], row["reason"]) for row in history] == [
        (1, "ACCEPTED", ""), (2, "ACCEPTED", ""), (3, "ACCEPTED", ""), (1, "EXECUTED", ""),
        (3, "RESTATED", "RELEASED"), (2, "RESTATED", "RELEASED"), (2, "EXECUTED", ""),
        (3, "CANCELED", "LINKED"),
    ]  # fmt: skip


def test_a_rejected_link_is_explained_by_the_order_that_caused_it(stage, tables):
    play(
        stage, "carol buy 1 AAPL @ 9.90 named other",
        "carol links buy 1 AAPL @ 10.00 named e then sell 1 AAPL @ 11.005 named t",
    )  # fmt: skip
    history = rows_of(tables(), reports.TICKET, ALL_DAYS._replace(client_order_id="e"))
    assert [(row["link_id"], row["link_role"], row["reason"]) for row in history] == [
        (None, "ENTRY", "LINK_REFUSED"), (None, "LEG", "BAD_PRICE"),
    ]  # fmt: skip
    reasons = [row["reason"] for row in rows_of(tables(), reports.ORDERS)]
    assert reasons == ["", "LINK_REFUSED", "BAD_PRICE"]
    assert why(stage, "e")[0] == (
        "BUY 1 AAPL at 10.00 (the entry of a link): rejected: order 2 of the link was rejected"
        f" with PRICE_OFF_TICK ({history[1]['explanation']})"
    )


def test_the_check_finds_legs_that_filled_too_much(stage, tables):
    play(stage, BRACKET, FILLS_ENTRY, "alice buy 60 AAPL @ 11.00 #2", "alice buy 99 AAPL @ 9.50 #3")
    play(stage, "carol sell 1 AAPL @ 9.50 named a")
    db = tables()
    assert [row["filled"] for row in rows_of(db, reports.ORDERS)][1:3] == [600_000, 400_000]
    assert checks.faults(db, LEGS_CHECK, 3) == []
    db.execute("UPDATE fill_rows SET quantity_e4 = 410000 WHERE quantity_e4 = 400000")
    assert checks.faults(db, LEGS_CHECK, 3) == ["link 1"]


def test_the_check_accepts_a_split_after_one_leg_has_ended(stage, tables):
    play(
        stage, "bob links sell 60 AAPL @ 10.10 #1 or sell 100 AAPL @ market #2 stop=9.90",
        "alice buy 60 AAPL @ 10.10 #1", "admin phase AAPL HALTED", "admin splits AAPL 3:1",
        "admin phase AAPL CONTINUOUS", "alice buy 200 AAPL @ 3.30 #2",
        "carol sell 1 AAPL @ 3.30 named a",
    )  # fmt: skip
    db = tables()
    assert [row["filled"] for row in rows_of(db, reports.ORDERS)][:2] == [600_000, 1_200_000]
    assert checks.faults(db, LEGS_CHECK, 3) == []


def test_why_explains_dormancy_and_the_release(stage):
    play(stage, BRACKET, "bob buy 1 AAPL @ 10.00 #4 at_the_close")
    assert why(stage, 2) == [
        (
            "SELL 100 AAPL at 11.00 (a leg of link 1): not filled, still open and dormant at the"
            " end of the log"
        ),
        "best bid none, best ask none",
        "dormant until the link's entry has ended and trading is continuous",
    ]
    assert "dormant until the closing auction begins" in why(stage, 4)
    play(stage, FILLS_ENTRY, "admin phase AAPL CLOSING_AUCTION")
    assert why(stage, 2)[3:] == [
        "released, because the link's entry has ended",
        "first in the queue",
        "the instrument is in the closing auction",
    ]
    assert "released for the closing auction" in why(stage, 4)


@pytest.mark.parametrize(
    ("lines", "order_id", "cause"),
    [
        (["bob cancel #3"], 1, "the leg, order 3, was canceled on request"),
        (["bob cancel #3"], 2, "the leg, order 3, was canceled on request"),
        (["bob reduce #1 to 40"], 2, "the entry, order 1, was reduced on request"),
        ([FILLS_ENTRY, "alice buy 9 AAPL @ 11.00 #2"], 3, "the leg, order 2, was partly filled"),
        ([FILLS_ENTRY, "admin busts 1"], 3, "the entry, order 1, had a fill of 100 busted"),
        (
            [FILLS_ENTRY, "alice buy 1 AAPL @ 9.50 #2", "carol sell 1 AAPL @ 9.50 named a"],
            2,
            "the leg, order 3, was triggered",
        ),
    ],
)
def test_why_names_the_order_that_caused_a_linked_cancel(stage, lines, order_id, cause):
    play(stage, BRACKET, *lines)
    assert [text.partition(", because ")[2] for text in why(stage, order_id)].count(cause) == 1


def test_why_names_the_entry_to_which_a_larger_leg_is_reduced(stage):
    play(stage, "alice buy 1 AAPL @ 9.00 #1", BRACKET.replace("buy 100", "buy 40"))
    line = "reduced, 40 open, because the entry, order 2, opens less than the leg would close"
    assert line in why(stage, 3)
    assert line in why(stage, 4)


def test_why_tries_other_prices_for_an_entry(stage):
    play(stage, "alice sell 100 AAPL @ 10.01 #1", BRACKET)
    lines = dict(explain(stage.entries, "2").lines)
    assert lines["at 10.01"].startswith("would fill 100 of 100, starting immediately")
    assert lines["at 9.99"] == "would not fill"


def test_a_cancel_and_a_rejection_by_a_trip_are_explained(stage, tables):
    play(stage, *TRIP, "bob buy 1 AAPL @ 9.90 #3")
    assert f"canceled by a daily limit, because {TRIP_TEXT}: fills 1, limit 1" in why(stage, 1)
    assert why(stage, 3, "bob")[0].endswith(f"rejected: {TRIP_TEXT}: fills 1, limit 1")
    *_, cancel = rows_of(tables(), reports.TICKET, ALL_DAYS._replace(order_id=1))
    assert (cancel["what"], cancel["reason"]) == ("CANCELED", "SYSTEM")
    assert cancel["explanation"].startswith("the account has reached a daily limit")
    *_, tripped, canceled, _rejected = (text_line(line, "") for line in log_lines(stage))
    assert tripped.split()[1:] == ["tripped", "DAY_LIMIT", "fills", "1,", "limit", "1"]
    assert canceled.endswith("SYSTEM DAY_LIMIT")


def test_the_log_shows_links_and_the_new_commands(stage):
    play(stage, BRACKET, TRIP[0])
    accepted = [line for line in log_lines(stage) if line.what == "accepted"]
    assert [(line.link_id, line.link_role, line.dormant) for line in accepted] == [
        (1, "ENTRY", False), (1, "LEG", True), (1, "LEG", True),
    ]  # fmt: skip
    assert text_line(accepted[1], "").endswith("11.00 link 1 dormant")
    *_, link, limits = (batch_commands(entry) for _, entry in stage.entries())
    assert [(one.kind, one.fields["user_ref_num"]) for one in link] == [
        ("LINK_MEMBER", 1), ("LINK_MEMBER", 2), ("NEW_LINK", 3),
    ]  # fmt: skip
    assert (limits[0].kind, limits[0].fields["max_day_fills"]) == ("SET_DAY_LIMITS", 1)


def test_the_execution_feed_has_links_and_market_data_has_no_dormant_order(stage):
    executions, market_data = (Feed(stage, topic, None, 0) for topic in ("exec.2|", "md.AAPL|"))
    play(stage, BRACKET, "bob sell 7 AAPL @ 10.50 #4 at_the_close", "tick 1")
    tops = [(top.bid_qty, top.ask_qty) for top in iter(lambda: market_data.next(0), None)]
    assert tops == [(100, 0)]
    play(stage, FILLS_ENTRY)
    assert [
        (event.order_id, event.link_id, event.link_role, event.is_dormant)
        for event in iter(lambda: executions.next(0), None)
    ] == [
        (1, 1, "ENTRY", False), (2, 1, "LEG", True), (3, 1, "LEG", True), (4, 0, "", True),
        (1, 1, "ENTRY", False), (3, 1, "LEG", False), (2, 1, "LEG", False),
    ]  # fmt: skip


def test_the_operator_and_a_backtest_see_the_links_of_a_log(stage, tmp_path):
    play(stage, "tick 1000", BRACKET, "tick 1000")
    path = tmp_path / "day.log"
    path.write_bytes(stage.log)
    orders = Market.open(path).admin("show", "orders", "bob").splitlines()
    [leg] = [line for line in orders if "LIMIT GTC leg of link 1 dormant" in line]
    assert leg.split()[-1] == "-"  # It is in no queue.
    play(stage, FILLS_ENTRY, "tick 1000", "alice buy 60 AAPL @ 11.00 #2")
    path.write_bytes(stage.log)
    day = Market.day(path)
    day.run(until=lambda: day.is_over)
    report = day.report()
    assert (report.trades, report.not_traded, report.gave_way) == (2, 0, 0)
    assert day.best == (0, 110_000)

"""`oms report itch`: a day as ITCH 5.0, read by programs of others, and played again."""

import datetime as dt
import re
from pathlib import Path

import pytest
from typer.testing import CliRunner

from oms.bounds import EVENT_BYTES, WORK_STEPS_MAX
from oms.cli.main import app
from oms.client import Terms
from oms.config import SettingsError
from oms.lab import Market
from oms.messages.enums import EventKind
from oms.messages.event_records import unpack_book_top, unpack_event
from oms.replay import recording
from oms.replay.lobster import Kind
from oms.venue.history.log_files import LogFile
from oms.venue.node.engine import make_engine
from tests.support.itch_book import BODIES, ItchBook, messages
from tests.support.page_examples import shown_text

PAGE = Path(__file__).resolve().parents[4] / "docs/protocols/market_data.md"

FIRST_DAY, SECOND_DAY = "2026-01-05", "2026-01-06"
NEW_YORK_NS = 5 * 3_600 * 10**9  # itch-book counts from its midnight, the lab from UTC's
DATE = dt.date.fromisoformat(FIRST_DAY)


def itch(log, out, *words, verb="itch"):
    command = ["report", verb, "--file", str(log), "--out", str(out), *words]
    done = CliRunner().invoke(app, command, catch_exceptions=False)
    assert done.exit_code == 0, done.output
    return out


def saved(market, folder):
    market.save(folder / "venue.log")
    return folder / "venue.log"


@pytest.fixture(scope="module")
def story(tmp_path_factory):
    """An iceberg, a hidden order, a replace, a bust, a call; then a second day."""
    market = Market()
    client = market.client()
    terms = Terms(display_qty=10, lives_s=90_000)
    ice = client.enter("ALDER", "SELL", 30, "108.00", terms=terms)
    client.enter("ALDER", "SELL", 5, "107.90", terms=Terms(is_hidden=True)).outcome()
    client.enter("ALDER", "BUY", 17, "108.00").outcome()
    bid = client.enter("ALDER", "BUY", 40, "107.00")
    bid = client.replace(bid, 30, "107.10")
    client.cancel(bid, 25)
    market.admin("bust", "1")
    market.admin("phase", "ALDER", "CLOSING_AUCTION")
    client.enter("ALDER", "BUY", 8, "109.00").outcome()
    market.admin("day", "end")
    market.admin("day", "start")
    client = market.client()
    client.cancel(ice)
    return saved(market, tmp_path_factory.mktemp("itch"))


@pytest.fixture(scope="module")
def traffic(tmp_path_factory):
    """The saved log of a minute with 100 robots."""
    market = Market(robots=100)
    market.sleep(60)
    return saved(market, tmp_path_factory.mktemp("itch"))


def told(day, symbol=b"ALDER   "):
    """A day's messages about one instrument and the market, without times and the directory."""
    (locate,) = {at for kind, at, _, body in messages(day) if kind == "R" and body[0] == symbol}
    return [
        (kind, *body) for kind, at, _, body in messages(day) if at in {0, locate} and kind != "R"
    ]


def test_a_day_as_it_went(story, tmp_path):
    alder, price = b"ALDER   ", 1_080_000
    assert told(itch(story, tmp_path / "day.itch", "--date", FIRST_DAY).read_bytes()) == [
        ("S", b"O"), ("S", b"S"), ("S", b"Q"),
        ("A", 1, b"S", 10, alder, price),  # 30, of which 10 show
        ("P", 0, b"S", 5, alder, 1_079_000, 1),
        ("E", 1, 10, 2),
        ("A", 4, b"S", 10, alder, price),  # it shows more of itself, under a new number
        ("E", 4, 2, 3),
        ("A", 5, b"B", 40, alder, 1_070_000),
        ("U", 5, 6, 30, 1_071_000),
        ("X", 6, 5),
        ("B", 1),
        ("H", alder, b"Q", b" ", b"CLOS"),
        ("I", 8, 10, b"S", alder, price, price, price, b"C", b" "),
        ("A", 7, b"B", 8, alder, 1_090_000),
        ("C", 7, 8, 4, b"N", price), ("C", 4, 8, 4, b"N", price),
        ("Q", 8, alder, price, 5, b"C"),
        ("H", alder, b"H", b" ", b"SHUT"),
        ("A", 8, b"S", 10, alder, price),
        ("D", 6),
        ("S", b"M"), ("S", b"E"), ("S", b"C"),
    ]  # fmt: skip


def test_the_last_day_begins_with_what_has_lived_through_the_night(story, tmp_path):
    said = told(itch(story, tmp_path / "day.itch").read_bytes())
    assert [one[0] for one in said] == ["S", "H", "S", "S", "A", "D", "S"]
    assert said[4][2:] == (b"S", 10, b"ALDER   ", 1_080_000)
    assert (
        itch(story, tmp_path / "again.itch", "--date", SECOND_DAY).read_bytes()
        == (tmp_path / "day.itch").read_bytes()
    )


def test_the_last_day_does_not_change_after_its_end(tmp_path):
    market = Market()
    market.client().enter("ALDER", "BUY", 1, "107.00", terms=Terms(lives_s=3_600)).outcome()
    market.admin("day", "end")
    at_the_end = itch(saved(market, tmp_path), tmp_path / "end.itch").read_bytes()
    market.sleep(7_200)  # The order expires.
    assert itch(saved(market, tmp_path), tmp_path / "evening.itch").read_bytes() == at_the_end


def test_more_orders_live_on_than_an_entry_takes_over(tmp_path):
    """An order that is entered meanwhile stands behind them, in the stream as in the venue."""
    market = Market()
    client = market.client()
    terms = Terms(lives_s=200_000)
    for _ in range(WORK_STEPS_MAX + 10):
        client.enter("ALDER", "BUY", 1, "107.00", terms=terms)
    client.enter("ALDER", "BUY", 1, "107.00", terms=terms).outcome()
    market.admin("day", "end")
    market.admin("day", "start")
    market.client().enter("ALDER", "BUY", 7, "107.00").outcome()
    book = ItchBook()
    book.take(itch(saved(market, tmp_path), tmp_path / "day.itch").read_bytes())
    ((_, queue),) = book.orders().items()
    assert [shares for _, shares in queue] == [1] * (WORK_STEPS_MAX + 11) + [7]
    assert queue == sorted(queue)


def test_a_day_that_nobody_ends(tmp_path):
    """ITCH has six bytes for a time, which begins at 0 again after 78 hours."""
    market = Market()
    market.sleep(80 * 3_600)
    market.client().enter("ALDER", "BUY", 1, "107.00").outcome()
    day = itch(saved(market, tmp_path), tmp_path / "day.itch").read_bytes()
    (added,) = (time_ns for kind, _, time_ns, _ in messages(day) if kind == "A")
    assert added // 10**9 == (9.5 + 80) * 3_600 - (1 << 48) // 10**9 - 1


@pytest.mark.parametrize("is_pair", [False, True], ids=["itch", "lobster"])
def test_a_day_is_played_again_to_the_same_trades(traffic, tmp_path, is_pair):
    day = played = itch(traffic, tmp_path / "day.itch")
    if is_pair:
        itch(traffic, tmp_path / "alder", "--symbol", "ALDER", verb="lobster")
        played = tmp_path / "alder_message.csv"
    market = Market.day(played, symbol="ALDER")
    while not market.is_over:
        market.sleep(10)
    again = itch(saved(market, tmp_path), tmp_path / "again.itch")
    trades, same = (
        [(time_ns, body[1]) for kind, at, time_ns, body in messages(file.read_bytes())
         if kind == "E" and at == 1] for file in (day, again)
    )  # fmt: skip
    assert len(trades) > 100
    assert [shares for _, shares in trades] == [shares for _, shares in same]


def best_prices(log):
    """Of each instrument, behind each entry that changed them: bid, its size, ask, its size."""
    engine, found = make_engine("core"), {}
    for log_index, entry in LogFile(log).entries():
        engine.apply(log_index, entry)
        events = engine.events()
        for at in range(0, len(events), EVENT_BYTES):
            event = unpack_event(events, at)
            if event.kind == EventKind.BOOK_TOP:
                top = unpack_book_top(events, at)
                best = [top.bid_price, top.bid_qty, top.ask_price, top.ask_qty]
                found[event.instrument_id, event.timestamp_ns] = best
    return found


def test_the_page_lays_messages_out_as_they_are():
    text = PAGE.read_text(encoding="utf-8").partition("\ntype:1 ")[2]
    shown = {
        kind.encode(): sum(map(int, re.findall(r":(\d+)", fields)))
        for kind, fields in re.findall(r"^([A-Z])  (.+)$", text, re.MULTILINE)
    }
    assert shown == {kind: body.size for kind, body in BODIES.items()}


def test_itch_book_passes_the_day_and_has_the_engines_best_prices(traffic, tmp_path):
    itch_book = pytest.importorskip("itch_book")
    day = itch(traffic, tmp_path / "day.itch")
    with itch_book.open(str(day), date=DATE, price_type="fixed") as feed:
        rows = [
            row
            for batch in feed.batches(tables=("bbo",))
            for row in zip(*(batch.bbo[name].tolist() for name in (
                "locate", "ts_event", "bid_px", "bid_sz", "ask_px", "ask_sz")), strict=True)
        ]  # fmt: skip
    wrong = (
        "unknown",
        "malformed",
        "rejected",
        "dup_ref",
        "clamped",
        "missing_ref",
        "crossed_books",
    )
    assert {name: feed.stats[name] for name in wrong} == dict.fromkeys(wrong, 0)
    theirs = {(locate, time_ns - NEW_YORK_NS): best for locate, time_ns, *best in rows}
    ours = best_prices(traffic)
    assert len(ours) > 1_000
    best = {}
    for at in sorted(theirs.keys() | ours.keys(), key=lambda at: at[1]):
        best[at[0]] = theirs.get(at, best.get(at[0]))
        if at in ours:
            assert best[at[0]] == ours[at]


def test_the_same_day_as_lobster_has_it(traffic, tmp_path):
    """By itch-book's writer: each file leads to the same orders and trades."""
    lobster = pytest.importorskip("itch_book.lobster")
    pytest.importorskip("pyarrow")
    day = itch(traffic, tmp_path / "day.itch")
    lobster.export(str(day), str(tmp_path), ("ALDER",), 10, DATE)
    (pair,) = tmp_path.glob("ALDER_*_message_10.csv")
    ours, theirs = recording.read(day, symbol="ALDER"), recording.read(pair)
    assert len(ours.messages) > 500
    assert theirs.taken_out == 0
    theirs.messages["size"][theirs.messages["kind"] == Kind.DELETE] = 0  # the whole order goes
    assert (ours.messages == theirs.messages).all()


def test_the_manuals_notebook(tmp_path, monkeypatch, capsys):
    pytest.importorskip("itch_book")
    market = Market()
    client = market.client()
    client.enter("ALDER", "BUY", 100, "107.90").outcome()
    client.enter("ALDER", "SELL", 100, "108.10").outcome()
    client.enter("ALDER", "BUY", 30, "108.10").outcome()
    itch(saved(market, tmp_path), tmp_path / "day.itch")
    monkeypatch.chdir(tmp_path)
    place = ("docs/protocols/market_data.md", "Export a day as an ITCH file")
    exec(shown_text(*place, "python"), {})
    assert capsys.readouterr().out == shown_text(*place)


def test_itchfeed_parses_every_message(story, tmp_path):
    parser = pytest.importorskip("itch.parser").MessageParser()
    day = itch(story, tmp_path / "day.itch", "--date", FIRST_DAY).read_bytes()
    found = list(parser.parse_stream(day))
    kinds = [one.message_type.decode() for one in found]
    assert kinds == [kind for kind, *_ in messages(day)]
    assert set(kinds) == {kind.decode() for kind in BODIES}
    assert b"".join(b"\0" + bytes([len(one.to_bytes())]) + one.to_bytes() for one in found) == day


def test_what_is_not_there(story, tmp_path):
    with pytest.raises(SettingsError, match="has no trading day 2020-01-01"):
        itch(story, tmp_path / "day.itch", "--date", "2020-01-01")
    assert list(tmp_path.iterdir()) == []

"""`oms why`, `oms at` and the tables for a Berlin venue, across the change to summer time."""

from datetime import datetime
from zoneinfo import ZoneInfo

import pytest
from typer.testing import CliRunner

from oms.cli.line_times import LineTimes
from oms.cli.main import app
from oms.cli.report.places import ReportPaths, in_venue_zone
from oms.client import Terms
from oms.datadir.folder import FORMAT_VERSION, DataFolder, GatewayAddress, VenueFile, to_toml
from oms.errors import InvalidArgument
from oms.lab import Market
from oms.lab.why import prices
from oms.lab.why.explain import explain
from oms.local.testvenue.fix_failure import describe
from oms.local.venue import LocalVenue
from oms.venue.history.reading.reports import ORDERS
from oms.venue.history.store import tables_of

BERLIN = ZoneInfo("Europe/Berlin")
FRIDAY, MONDAY, TUESDAY = "2026-03-27", "2026-03-30", "2026-03-31"
WEEK = Terms(lives_s=7 * 86_400)


def start_day(market, date):
    market.admin("day", "end")
    morning = datetime.fromisoformat(f"{date} 09:00").replace(tzinfo=BERLIN)
    market.sleep(morning.timestamp() - market._venue.now_ns / 1e9 + 0.0001)
    market.admin("day", "start")
    market.admin("phase", "all", "CONTINUOUS")


@pytest.fixture
def market():
    market = Market(config={
        "participants": ["P1", "P2"], "time_zone": "Europe/Berlin",
        "instruments": [{"symbol": "WEIN", "reference_price": "48.60"}],
        "accounts": [
            {"firm": f"A{n}", "participant": f"P{n}", "cash": "1000000", "all_shares": 1000}
            for n in (1, 2)
        ],
        "users": [
            {"name": f"U{n}", "participant": f"P{n}", "password": "SECRET", "accounts": [f"A{n}"]}
            for n in (1, 2)
        ],
    })  # fmt: skip
    start_day(market, FRIDAY)
    return market


def enter(market, user, *terms, **options):
    order = market.client(user).enter("WEIN", *terms, **options)
    order.outcome()
    return order


def oms(market, folder, *words):
    market.save(folder / "venue.log")
    words = [*words, "--file", str(folder / "venue.log")]
    return CliRunner().invoke(app, words, catch_exceptions=False)


def why(market, order):
    """The explanation, on which the two ways to read a log must agree."""
    told = market.why(order)
    streamed = explain(market._venue.entries, str(order.order_id), "", market.log_description())
    assert str(streamed) == str(told)
    return told


def other_prices(told):
    return {label: text for label, text in told.lines if label.startswith("at ")}


def test_a_life_of_several_days_has_dates_phases_and_later_fills(market, tmp_path):
    order = enter(market, "U1", "BUY", 100, "47.00", terms=WEEK, cl_ord_id="G")
    start_day(market, MONDAY)
    market.admin("phase", "WEIN", "HALTED")
    market.sleep(60)
    market.admin("phase", "WEIN", "OPENING_AUCTION")
    enter(market, "U2", "SELL", 40, "47.00")
    market.admin("phase", "WEIN", "CONTINUOUS")
    later = "would fill 40 of 100, starting after 71 h 0 min"
    assert oms(market, tmp_path, "why", "U1", "G").stdout == f"{why(market, order)}\n"
    assert str(market.why(order)).splitlines() == [
        "BUY 100 WEIN at 47.00: 40 filled, still open at the end of the log",
        "2026-03-27 (Europe/Berlin)",
        "  09:00:00.000  best bid none, best ask none",
        "  09:00:00.000  first in the queue",
        "  09:00:00.000  the instrument is closed",
        "2026-03-30 (Europe/Berlin)",
        "  09:00:00.000  the instrument is in pre-open",
        "  09:00:00.000  the instrument is in continuous trading",
        "  09:00:00.000  the instrument is halted",
        "  09:01:00.000  the instrument is in the opening auction",
        "  09:01:00.000  filled 40 at 47.00, 60 open",
        "  09:01:00.000  the instrument is in continuous trading",
        f"  at 47.01      {later}",
        f"  at 47.02      {later}",
        f"  at 47.05      {later}",
        "  at 46.99      would not fill (displaces 40 of other orders)",
    ]


def test_an_order_is_followed_after_another_has_taken_its_number(market):
    old = enter(market, "U1", "BUY", 100, "47.00", terms=WEEK)
    start_day(market, MONDAY)
    client = market.client("U1")
    client.session._next_urn = old.urn
    new = client.enter("WEIN", "BUY", 10, "48.00")
    new.outcome()
    assert new.urn == old.urn
    enter(market, "U2", "SELL", 50, "47.00")
    told = why(market, old)
    assert told.became == "40 filled, still open at the end of the log"
    assert other_prices(told)["at 47.01"].startswith("would fill 40 of 100,")
    assert why(market, new).became == "filled immediately"


def test_a_replace_on_a_later_day_ends_the_life(market):
    client = market.client("U1")
    order = client.enter("WEIN", "BUY", 100, "47.00", terms=WEEK)
    order.outcome()
    start_day(market, MONDAY)
    client.sleep(1)
    client.replace(order, 100, "48.00", terms=WEEK).outcome()
    enter(market, "U2", "SELL", 40, "47.00")
    told = why(market, order)
    assert told.became.startswith("not filled, replaced after 71 h")
    assert list(other_prices(told).values()) == ["would not fill"] * 4


def test_a_replaced_order_names_its_previous_version(market):
    client = market.client("U1")
    first = client.enter("WEIN", "BUY", 100, "47.00")
    first.outcome()
    enter(market, "U2", "SELL", 30, "47.00")
    second = client.replace(first, 100, "47.10")
    second.outcome()
    text = str(why(market, second)).splitlines()
    assert text[0].startswith(
        "BUY 70 WEIN at 47.10 (open after a replace, with 30 filled earlier): not filled"
    )
    assert text[-2].endswith(f"It replaced UserRefNum {first.urn}, which had 70 open at 47.00.")
    assert f"`oms report order {second.order_id}`" in text[-1]


@pytest.mark.parametrize("action", [("split", "WEIN", "2:1"), ("dividend", "WEIN", "0.35")])
def test_an_adjusted_order_has_no_other_prices(market, action):
    order = enter(market, "U1", "BUY", 100, "47.00", terms=WEEK)
    market.admin("phase", "WEIN", "HALTED")
    market.admin(*action, "--key", "1")
    told = why(market, order)
    assert told.became.endswith("where the instrument is halted")
    assert told.order != "BUY 100 WEIN at 47.00"
    assert not other_prices(told)


def test_a_price_is_omitted_if_the_order_would_have_outlived_the_real_one(market):
    enter(market, "U2", "SELL", 100, "47.00")
    enter(market, "U1", "BUY", 60, "47.00").wait()
    market.admin("self-trade", "A2", "newest")
    order = enter(market, "U2", "BUY", 10, "47.00")
    enter(market, "U1", "SELL", 10, "46.99")
    told = why(market, order)
    assert told.became.startswith("not filled, canceled")
    assert list(other_prices(told)) == ["at 47.01", "at 47.02", "at 47.05"]


def test_a_price_is_omitted_if_the_life_is_too_long_to_replay(market, monkeypatch):
    order = enter(market, "U1", "BUY", 100, "47.00", terms=WEEK)
    start_day(market, MONDAY)
    enter(market, "U2", "SELL", 40, "47.00")
    monkeypatch.setattr(prices, "LIFE_BYTES_MAX", 500)
    assert not other_prices(why(market, order))


def test_a_long_life_keeps_its_halts(market):
    order = enter(market, "U1", "BUY", 100, "47.00")
    for number in range(30):
        enter(market, "U2", "SELL", 1, "47.00")
        if number == 15:
            market.admin("phase", "WEIN", "HALTED")
            market.admin("phase", "WEIN", "CONTINUOUS")
    assert [text for _, text in why(market, order).lines[10:14]] == [
        "8 more events", "the instrument is halted", "the instrument is in continuous trading",
        "4 more events",
    ]  # fmt: skip


def test_an_extended_auction_has_its_own_line(market):
    market.admin("bands", "WEIN", "--static", 100, "--for", 120)
    market.admin("phase", "WEIN", "HALTED")
    market.admin("phase", "WEIN", "OPENING_AUCTION")
    order = enter(market, "U1", "BUY", 100, "47.00")
    enter(market, "U2", "SELL", 40, "47.00")
    market.sleep(60)
    market.admin("phase", "WEIN", "CONTINUOUS")
    extended = "the auction is extended, because its price is outside the price band"
    assert [line for line in why(market, order).lines if "auction" in line[1]] == [
        ("09:00:00.000", "the instrument is in the opening auction"),
        ("09:01:00.000", extended),
    ]


def test_a_reused_id_names_the_other_orders_and_a_date_selects_one(market, tmp_path):
    first = enter(market, "U1", "BUY", 1, "47.00", cl_ord_id="G")
    start_day(market, MONDAY)
    enter(market, "U1", "BUY", 2, "47.00", cl_ord_id="G")
    latest = oms(market, tmp_path, "why", "U1", "G").stdout
    assert latest.startswith("BUY 2 WEIN")
    assert latest.endswith(f"order {first.order_id}, entered at {FRIDAY} 09:00:00 Europe/Berlin\n")
    assert f"{explain(market._venue.entries, 'G', 'U1', market.log_description())}\n" == latest
    for date, start in (FRIDAY, "BUY 1 WEIN"), (MONDAY, "BUY 2 WEIN"):
        text = oms(market, tmp_path, "why", "U1", "G", "--date", date).stdout
        assert text.startswith(start)
        assert "same ID" not in text
        number = int(date.replace("-", ""))
        streamed = explain(market._venue.entries, "G", "U1", market.log_description(), number)
        assert f"{streamed}\n" == text
    with pytest.raises(InvalidArgument, match="on the trading day 2026-03-28"):
        oms(market, tmp_path, "why", "U1", "G", "--date", "2026-03-28")


def test_at_shows_any_day_by_its_own_clock(market, tmp_path):
    for date, price in (FRIDAY, "47.00"), (MONDAY, "46.00"):
        if date != FRIDAY:
            start_day(market, date)
        market.sleep(1_800)
        enter(market, "U1", "BUY", 100, price)
        market.sleep(600)
        market.admin("phase", "WEIN", "HALTED")
        market.sleep(600)
        market.admin("phase", "WEIN", "CONTINUOUS")
    start_day(market, TUESDAY)

    def book_at(time, date):
        return oms(market, tmp_path, "at", time, "show", "book", "WEIN", "--date", date)

    for date, price in (FRIDAY, "47.00"), (MONDAY, "46.00"):
        assert price not in book_at("09:29", date).stdout
        trading, halted = book_at("09:31", date), book_at("09:41", date)
        assert price in trading.stdout
        assert trading.stderr == f"the state at {date} 09:31:00 Europe/Berlin\n"
        assert halted.stderr.endswith("\nhalted: WEIN\n")
    assert book_at("22:00", FRIDAY).stderr.endswith("\nclosed: WEIN\n")
    for date in "2026-03-28", "2026-03-29":
        weekend = book_at("09:31", date)
        assert weekend.stderr == f"the state at {date} 09:31:00 Europe/Berlin\nclosed: WEIN\n"
    for date in "2025-03-28", "2026-04-01":
        with pytest.raises(InvalidArgument, match=f"no trading day {date}"):
            book_at("09:31", date)


def test_a_table_has_the_venues_times_and_csv_has_utc(market, tmp_path):
    enter(market, "U1", "BUY", 1, "47.00")
    start_day(market, MONDAY)
    enter(market, "U1", "BUY", 1, "47.00")
    words = "report", "orders", "--from", FRIDAY, "--store", str(tmp_path), "--format"
    table, text = (oms(market, tmp_path, *words, form) for form in ("table", "csv"))
    assert table.stderr == "the times are in Europe/Berlin\n"
    assert f"{FRIDAY}T09:00:00.000+01:00" in table.stdout
    assert f"{MONDAY}T09:00:00.000+02:00" in table.stdout
    assert f"{FRIDAY}T08:00:00.0" in text.stdout
    assert f"{MONDAY}T07:00:00.0" in text.stdout


def test_messages_about_a_venues_directory_use_its_zone(tmp_path):
    venue = VenueFile(FORMAT_VERSION, "0" * 16, [], [GatewayAddress("f1", "", "fix")], BERLIN.key)
    (tmp_path / "venue.toml").write_text(to_toml(venue))
    for store, zone in (tables_of(tmp_path).parent, BERLIN.key), (tmp_path / "copy", "UTC"):
        assert in_venue_zone(ORDERS, ReportPaths(None, store, None)).time_zone == zone
    folder = DataFolder(tmp_path, venue)
    folder.logs.mkdir()
    (folder.logs / "f1.log").write_text('{"ts": 1000000, "event": "tls_refused", "reason": "x"}')
    assert describe(folder, 0).splitlines() == [
        "01:00:00.001 f1 ? Logon refused: x", "(the times are in Europe/Berlin)",
    ]  # fmt: skip
    assert "\n1970-01-01 01:00:00 Europe/Berlin " in LocalVenue(folder).last_lines("f1")


def test_a_listing_names_each_date_and_marks_a_repeated_hour(capsys):
    times = LineTimes(BERLIN)
    in_utc = "24T21:59", "25T00:30", "25T01:30", "25T02:30"
    assert [times.text(f"2026-10-{one}:00.250999999Z") for one in in_utc] == [
        "23:59:00.250", "02:30:00.250+02:00", "02:30:00.250+01:00", "03:30:00.250",
    ]  # fmt: skip
    assert capsys.readouterr().err == "2026-10-24 (Europe/Berlin)\n2026-10-25 (Europe/Berlin)\n"

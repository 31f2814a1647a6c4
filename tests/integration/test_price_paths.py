"""Price paths on the sample venue with coin pairs: commands, REST, failures and a reset.

The rules of paths are tested in `tests/unit/testvenue/price_paths`. These tests cover the
processes.
"""

import re
import shlex
import signal
from decimal import Decimal

import pytest

from oms.admin.samples import BOT
from oms.client import Client, Terms, price_units
from oms.datadir.processes import ROBOTS
from oms.local import LocalVenue, coins_config, demo_config
from oms.price_paths import PathCause, PathFailed, PathRejected
from tests.support.controlled import Caller, until
from tests.support.oms_command import oms_here
from tests.support.page_examples import assert_same_output, code_blocks

pytestmark = [pytest.mark.integration]

PATHS = "/v1/test/paths"


def oms(*words):
    return oms_here(*map(str, words), environment={}, is_merged=True)


@pytest.fixture(scope="module")
def started(tmp_path_factory):
    """The venue, and the range of SOLUSDT's first bids after a history that ends with a crash."""
    data = tmp_path_factory.mktemp("coins") / "venue"
    options = ["--past", 1, "--past-path", "SOLUSDT: to 100 in 10m", "--no-history"]
    try:
        done = oms("up", "--sample", "coins", "--administers", "--data", data, *options)
        assert done.returncode == 0, done.stdout
        with LocalVenue.open(data) as venue:
            yield venue, best_bid(venue, "SOLUSDT")
    finally:
        oms("down", "--now", "--data", data)


@pytest.fixture
def coins(started):
    venue, _ = started
    venue.start()
    venue.reset()
    return venue


def password_of(venue, user):
    return re.search(rf"(?m)^{user} +(\S+)", (venue.folder.path / "first-logins.txt").read_text())[
        1
    ]


def best_bid(venue, symbol):
    """Return the best bid in the instrument's units."""
    return until(lambda: venue.administrator.book(symbol).bids)[0].price


def test_the_traders_continue_at_the_end_of_the_historys_path(started):
    assert started[1] == pytest.approx(100_00, rel=0.04)


def test_the_commands_print_what_the_page_shows(coins):
    text = "\n".join(block for kind, block in code_blocks("price-paths.md") if kind == "console")
    steps = re.findall(r"\$ oms (.*)\n *(.*)", text)
    assert len(steps) == 3
    for command, shown in steps:
        printed = oms(*shlex.split(command.replace("DIR", str(coins.folder.path)))).stdout
        assert_same_output(shown + "\n", printed, r"^path \d+|from [\d.]+|to 5\d+|after [\d.]+")
    canceled = coins.paths.statuses()[-1].path_id
    assert oms("path", "wait", canceled - 1, "--data", coins.folder.path).returncode == 0
    assert oms("path", "wait", canceled, "--data", coins.folder.path).returncode == 1
    assert '"cause":"CANCELED"' in oms("path", "list", "--json", "--data", coins.folder.path).stdout


def test_a_stop_loss_fills_beyond_a_gap_and_pays_its_fee(coins):
    with Client.connect(coins.gateway_addresses, BOT, password_of(coins, BOT), from_seq=0) as bot:
        terms = Terms(stop_price=price_units("140", 2))
        stop = bot.enter("SOLUSDT", "SELL", "10", None, terms=terms)
        stop.outcome(timeout=30)
        assert coins.paths.start("SOLUSDT", "gap to 100.01").wait().price == Decimal("100.01")
        assert (stop.wait(timeout=30).name, stop.avg_price) == ("FILLED", 100_00)
    assert coins.administrator.account(BOT).cash == (10_000 + 1_000 - 1) * 10_000


def test_a_bracket_in_a_gap_buys_at_the_opening_price_and_sells_beside_it(coins):
    with Client.connect(coins.gateway_addresses, BOT, password_of(coins, BOT), from_seq=0) as bot:
        link = bot.bracket("SOLUSDT", "BUY", "1", "140", take_profit="160", stop_loss="135")
        link.outcome(timeout=30)
        assert coins.paths.start("SOLUSDT", "gap to 100, hold for 1s").wait().price == 100
        assert link.legs[1].wait(timeout=30).name == "FILLED"
        assert (link.entry.avg_price, link.legs[1].avg_price) == (100_00, 99_99)


def test_a_path_survives_a_failover_and_the_restart_of_the_gateway(coins):
    run = coins.paths.start("BTCUSDT", "to 50000 in 1s, hold for 1s, gap to 45000")
    coins.kill(coins.leader())
    coins.restart("g1")
    assert run.wait(timeout=90).price == 45_000


def test_the_end_price_survives_a_restart_of_the_traders_but_not_a_reset(coins):
    run = coins.paths.start("BTCUSDT", "gap to 40000, dry for 1h")
    coins.start()  # It does not wait for quotes in the dry book.
    coins.kill(ROBOTS)
    with pytest.raises(PathFailed, match="were stopped"):
        run.wait(timeout=30)
    with pytest.raises(PathRejected, match="no simulated traders are running"):
        coins.paths.start("BTCUSDT", "hold for 1s")
    coins.start()
    assert run.status().cause == PathCause.NO_TRADERS
    assert best_bid(coins, "BTCUSDT") == pytest.approx(40_000, rel=0.04)
    second = coins.paths.start("BTCUSDT", "down 50% in 1h")
    assert second.path_id == run.path_id + 1
    coins.kill(ROBOTS, signal.SIGSTOP)
    coins.reset()
    assert second.status().cause == PathCause.RESET
    book = coins.administrator.book("BTCUSDT")
    assert all(at.price == pytest.approx(60_000, rel=0.04) for at in book.bids + book.asks)


def test_a_halt_ends_a_dry_period_and_paths_work_on_the_next_day(coins):
    run = coins.paths.start("ETHUSDT", "dry for 1h")
    coins.administrator.set_phase("ETHUSDT", "HALTED")
    with pytest.raises(PathFailed, match="phase HALTED"):
        run.wait(timeout=60)
    run = coins.paths.start("BTCUSDT", "hold for 1h")
    coins.administrator.end_day()
    with pytest.raises(PathFailed) as failure:
        run.wait(timeout=60)
    assert failure.value.cause == PathCause.MARKET_CLOSED
    coins.administrator.start_day()
    for symbol in "ETHUSDT", "all":
        coins.administrator.set_phase(symbol, "CONTINUOUS")
    assert coins.paths.start("ETHUSDT", "gap to 2000").wait(timeout=60).price == 2_000


def test_rest_starts_awaits_and_cancels_paths(coins, tmp_path):
    assert oms("admin", "grant", BOT, "venue", "admin", "--data", coins.folder.path).returncode == 0
    root = Caller(coins.addresses_of("http")[0]).log_in(BOT, password_of(coins, BOT))
    until(lambda: root.get(PATHS).status == 200)
    file = "1704067200,150,155,140,145.5\n" + " " * 65_000
    request = {"symbol": "SOLUSDT", "path": "candles f every 200ms", "files": {"f": file}}
    first = root.post(PATHS, request).body["path_id"]
    ended = root.get(f"{PATHS}/{first}?wait_ms=60000").body
    assert (ended["state"], ended["price"], ended["cause"]) == ("finished", "145.50", None)

    hold = {"symbol": "SOLUSDT", "path": "hold for 1h"}
    second = root.post(PATHS, hold).body["path_id"]
    assert root.get(f"{PATHS}/{second}?wait_ms=1").body["state"] == "running"
    busy = root.post(PATHS, hold)
    assert (busy.problem, busy.body["reason"]) == ((409, "WRONG_STATE"), "PATH_RUNNING")
    assert root.call("DELETE", f"{PATHS}/{second}").body["state"] == "canceled"
    assert [one["path_id"] for one in root.get(PATHS).body["paths"]][-2:] == [first, second]

    (tmp_path / "f.csv").write_text(file)
    for path in ("sideways", f'candles "{tmp_path}/f.csv" every 1s'):
        assert root.post(PATHS, hold | {"path": path}).problem == (400, "MALFORMED")
    assert root.post(PATHS, hold | {"files": {"f": "unused"}}).problem == (400, "MALFORMED")
    for unknown in ("999", "first"):
        assert root.get(f"{PATHS}/{unknown}").problem == (404, "NOT_FOUND")


def test_a_production_venue_has_no_paths(tmp_path):
    with pytest.raises(PathRejected, match="not a test venue"):
        LocalVenue.format(tmp_path / "real", demo_config(1)).paths.statuses()
    assert LocalVenue.format(tmp_path / "test", coins_config()).paths.statuses() == []


@pytest.mark.parametrize(
    ("options", "why"),
    [
        (["--past-path", "OAK: hold for 1m"], "requires --past"),
        (["--past", "1", "--past-path", "hold for 1m"], "is not SYMBOL:PATH"),
        (["--past", "1", *["--past-path", "OAK: hold for 1m"] * 2], "two paths"),
        (["--past", "1", "--past-path", "OAK: gap down 50%"], "price collar"),
        (["--sample", "coins", "--config", "venue.toml"], "cannot be used with --config"),
    ],
)
def test_wrong_options_create_no_venue(tmp_path, options, why):
    done = oms("up", "--data", tmp_path / "venue", *options)
    assert (done.returncode != 0, why in done.stdout) == (True, True), done.stdout
    assert not (tmp_path / "venue").exists()

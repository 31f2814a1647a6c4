"""Subscribers keep an account exactly on real nodes, compared with the test's own arithmetic.

The programs in examples/node trade and subscribe throughout. Other subscribers return later.
"""

import json
import os
import shutil
import sqlite3
import subprocess
import sys
import time
from contextlib import ExitStack, closing, contextmanager
from copy import deepcopy

import pytest

from oms.client import Client, FeedLost, FeedReader, FeedRestored, MarketData, Terms
from oms.local import LocalVenue, venue_config
from tests.integration.test_backup import run
from tests.support.account_copy import AccountCopy
from tests.support.admin_verbs import admin
from tests.support.days import roll
from tests.support.feed_subscriber import FOLLOW_ACCOUNT, FOLLOW_TOPIC, REPLAY_TOPIC, ask, read_into
from tests.support.fix_engine import fetched
from tests.support.page_examples import ROOT

pytestmark = [pytest.mark.integration, pytest.mark.timeout(600)]
WAIT_S = 60
TRADES, EVENTS = "trades.OAK|", "exec.1|"
MONEY = 10_000
CONFIG = {
    "participants": ["P"],
    "instruments": [{"symbol": "OAK", "reference_price": "10.00"}],
    "accounts": [
        {"firm": name, "participant": "P", "cash": "900000", "all_shares": 1_000}
        for name in ("ANN", "BEN")
    ],
    "users": [
        {"name": name, "participant": "P", "password": "WORD", "accounts": [name]}
        for name in ("ANN", "BEN")
    ],
}


@contextmanager
def example(project, *arguments):
    command, environment = ["node", *map(str, arguments)], os.environ | {"OUCH_PASSWORD": "WORD"}
    with subprocess.Popen(
        command, cwd=project, env=environment, stdin=subprocess.PIPE, stdout=subprocess.PIPE,
        text=True, bufsize=1,
    ) as process:  # fmt: skip
        try:
            yield process
        finally:
            process.kill()


class Record:
    """What the account ANN must have, and the example that subscribes to it."""

    def __init__(self, subscriber):
        self._subscriber = subscriber
        self.cash, self.shares, self.open_qtys = 900_000, 1_000, []

    @property
    def holdings(self):
        return {"": self.cash * MONEY}, {"OAK": self.shares}

    def expect(self, *, cash=0, shares=0):
        """Record a change, and wait until the example has printed the result."""
        self.cash, self.shares = self.cash + cash, self.shares + shares
        for line in self._subscriber.stdout:
            print(self.holdings, self.open_qtys, line, end="")
            *holdings, orders = (
                {name: int(amount) for name, amount in part.items()}
                for part in json.loads(line).values()
            )
            if (*holdings, [*orders.values()]) == (*self.holdings, self.open_qtys):
                return
        pytest.fail("the subscriber has exited")


def test_an_account_stays_exact_through_failures_and_administration(tmp_path):
    project, key, backup = tmp_path / "node", tmp_path / "key", tmp_path / "backup"
    shutil.copytree(ROOT / "examples/node", project, ignore=shutil.ignore_patterns("node_modules"))
    fetched(["npm", "ci", "--ignore-scripts", "--no-audit", "--prefer-offline"], project)
    with ExitStack() as stack:
        venue = stack.enter_context(LocalVenue.temporary(venue_config(CONFIG), gateway_count=2))
        admin(venue, "feed-key", "ANN", "--out", str(key))
        venue.wait_equal()
        record = Record(stack.enter_context(example(project, "subscriber.js", key, "ANN")))
        record.expect()
        copy = AccountCopy(1)
        assert read_into(copy, key, "n1")["snapshot"]["reason"] == "START"
        assert ask(key, "n1", FOLLOW_ACCOUNT, 2)[0] == b"F"
        absent = deepcopy(copy)
        trade_through_failures(venue, project, record)
        administer(venue, record)
        venue.restart("n2")
        venue.wait_equal()
        update = read_into(copy, key, "n2")
        assert update["holdings"]["causes"] == ["DEPOSIT", "SPLIT", "TRANSFER"]
        assert (update["snapshot"], copy.holdings) == (None, record.holdings)
        return_after_three_days(venue, key, record, copy, absent)
        run("backup", str(backup), "--data", str(venue.folder.path))
        admin(venue, "deposit", "ANN", "1")
        read_into(copy, key, venue.leader())
        assert copy.holdings != record.holdings
    run("up", "--from", str(backup), "--data", str(tmp_path / "restored"))
    with LocalVenue.open(tmp_path / "restored") as venue:
        admin(venue, "feed-key", "ANN", "--out", str(tmp_path / "new"))
        assert read_into(copy, tmp_path / "new", venue.leader())["snapshot"]["reason"] == "RESTORED"
        assert copy.holdings == record.holdings


def test_accounts_stay_exact_through_a_dividend_a_delisting_and_failovers(tmp_path):
    with LocalVenue.temporary(venue_config(CONFIG)) as venue:
        copies = {tmp_path / "ANN": AccountCopy(1), tmp_path / "BEN": AccountCopy(2)}
        for key in copies:
            admin(venue, "feed-key", key.name, "--out", str(key))
        ann, ben = copies.values()

        def fail_over_and_read():
            """Kill the leader, and return the causes that the subscribers get from the next one."""
            venue.wait_equal()
            venue.kill(old := venue.leader())
            updates = [read_into(copy, key, venue.leader()) for key, copy in copies.items()]
            assert venue.leader() != old
            assert [one["snapshot"] for one in updates] == [None, None]
            venue.start()
            return [one["holdings"]["causes"] for one in updates]

        with Client.connect(venue.gateway_addresses, "ANN", "WORD") as buyer:
            buyer.enter("OAK", "BUY", 100, "10.00").outcome(timeout=60)
            buyer.enter("OAK", "SELL", 50, "9.40", terms=Terms(stop_price="9.50")).outcome(60)
        for key, copy in copies.items():
            read_into(copy, key, venue.leader())
        with Client.connect(venue.gateway_addresses, "BEN", "WORD") as seller:
            seller.enter("OAK", "SELL", 30, "10.00").outcome(timeout=60)
        admin(venue, "phase", "OAK", "HALTED")
        admin(venue, "dividend", "OAK", "0.485", "--key", "17")
        assert fail_over_and_read() == [["DIVIDEND"]] * 2
        ann_cash, ben_cash = 899_700 * MONEY + 1_030 * 4_850, 900_300 * MONEY + 970 * 4_850
        assert ann.holdings == ({"": ann_cash}, {"OAK": 1_030})
        assert ben.holdings == ({"": ben_cash}, {"OAK": 970})
        orders = [
            (one["leaves_qty"], one["price"], one.get("stop_price", 0))
            for one in ann.orders.values()
        ]
        assert orders == [(70, 95_100, 0), (50, 89_100, 90_100)]

        admin(venue, "dividend", "OAK", "0.485", "--key", "17")  # The new leader pays nothing.
        admin(venue, "delist", "OAK", "--price", "12.50", "--key", "18")
        assert all("DELISTING" in causes for causes in fail_over_and_read())
        assert (ann.holdings, ann.orders) == (({"": ann_cash + 1_030 * 125_000}, {}), {})
        assert ben.holdings == ({"": ben_cash + 970 * 125_000}, {})


def trade_through_failures(venue, project, record):
    with Client.connect(venue.gateway_addresses, "BEN", "WORD") as seller:
        seller.enter("OAK", "SELL", 1_000, "10.00").outcome(timeout=60)
    gateways = [f"{host}:{port}" for host, port in venue.gateway_addresses]
    leader, orders = venue.leader(), "B 2 OAK 10.00\n" * 5
    with example(project, "ouch_client.js", "ANN", *gateways) as client:
        client.stdin.write(orders)
        record.expect(cash=-100, shares=10)
        for victim in (leader, "g1"):
            client.stdin.write(orders)
            venue.kill(victim)
            client.stdin.write(orders)
            record.expect(cash=-200, shares=20)
        printed = client.communicate("B 7 OAK 9.00\n")[0].splitlines()
        assert client.returncode == 0
    outcomes = [f"{n} {text}" for n in range(1, 26) for text in ("accepted", "filled 2 at 10.0000")]
    assert printed == [*outcomes, "26 accepted"]
    venue.start()
    with Client.connect(venue.gateway_addresses, "ANN", "WORD") as owner:
        owner.replace(owner.open_orders()[0], 8, "9.00")
        owner.settle()
    record.open_qtys = [8]
    record.expect()


def administer(venue, record):
    admin(venue, "bust", "1")
    record.expect(cash=20, shares=-2)
    for change in (250, 0):  # The second command repeats the key.
        admin(venue, "deposit", "ANN", "250", "--key", "5")
        record.expect(cash=change)
    admin(venue, "shares", "ANN", "OAK", "-3")
    record.expect(shares=-3)
    admin(venue, "transfer", "BEN", "ANN", "30")
    record.expect(cash=30)
    admin(venue, "transfer", "ANN", "BEN", "4", "--symbol", "OAK")
    record.expect(shares=-4)
    admin(venue, "phase", "OAK", "HALTED")
    admin(venue, "split", "OAK", "1:2")
    record.open_qtys = [4]
    record.expect(cash=10, shares=520 - 1_041)  # The odd share is paid in cash.


def return_after_three_days(venue, key, record, daily, absent):
    for _ in range(3):
        date = roll(venue)
        update = read_into(daily, key, "n3")
        assert (update["snapshot"], update["holdings"]["causes"]) == (None, ["NEW_DAY"])
        assert (str(daily.trading_date), daily.orders) == (date, {})
    record.open_qtys = []
    record.expect()
    assert read_into(absent, key, "n1")["snapshot"]["reason"] == "EXPIRED"
    assert absent.holdings == daily.holdings == record.holdings
    last = daily.topic_seq
    for tag in (REPLAY_TOPIC, FOLLOW_TOPIC):
        assert ask(key, "n1", tag, "exec.1|", 2) == (b"1", [[], last, True, last + 1])
    assert ask(key, "n1", REPLAY_TOPIC, "exec.1|", last + 1) == (b"1", [[], last, True])
    history = ask(key, "n1", REPLAY_TOPIC, "exec.1|", 2, False, True)[1][4]
    feed = FeedReader(None, key, "exec.1|", from_seq=2, history=history)
    with feed, pytest.raises(FeedLost):
        feed.next(60)


def test_returning_subscribers_receive_every_retained_fill(tmp_path):
    """Each fill has its own quantity, and a busted one is shown as negative."""
    key, backup, database = tmp_path / "key", tmp_path / "backup", tmp_path / "fills.db"
    options = {"node_count": 1, "gateway_count": 1, "others": ["itch"]}
    with LocalVenue.temporary(venue_config(CONFIG), **options) as venue:
        admin(venue, "feed-key", "ANN", "--out", str(key))
        trade(venue, 1, 2)
        admin(venue, "bust", "2")
        assert book(key, database) == {"fills": [1, -2], "undone": [], "gaps": 0}
        first_day = read_trades(venue, key, 1, [1, 2, -2])
        trade(venue, 3)
        roll(venue)
        trade(venue, 4)
        read_trades(venue, key, first_day, [3, 4])
        roll(venue)
        trade(venue, 5)
        read_trades(venue, key, first_day, [4, 5], FeedLost)
        with FeedReader(venue.addresses_of("itch"), key, "itch|", from_seq=first_day) as feed:
            with pytest.raises(FeedLost) as lost:
                feed.next(WAIT_S)
            assert (lost.value.first, lost.value.last + 1) == (first_day, feed.next(WAIT_S).number)
        run("backup", str(backup), "--data", str(venue.folder.path))
        admin(venue, "bust", "5")
        trade(venue, 6)
        assert book(key, database) == {"fills": [1, -2, 4, -5, 6], "undone": [], "gaps": 1}
        last_day = read_trades(venue, key, 1, [5, -5, 6])
    run("up", "--from", str(backup), "--data", str(tmp_path / "restored"), "--keep-credentials")
    with LocalVenue.open(tmp_path / "restored") as venue:
        admin(venue, "reopen")
        admin(venue, "feed-key", "ANN", "--out", str(key := tmp_path / "new"))
        with MarketData.connect(venue.addresses_of("itch"), key) as market:
            trade(venue, 7, 8, 9)
            read_trades(venue, key, last_day, [5, 7, 8, 9], FeedRestored)
            while market["OAK"].volume < 29:
                time.sleep(0.1)
                market.next(0)
        [(_, next_seq, history)] = select(database, "* FROM position")
        with (
            FeedReader(venue.nodes, venue.keys, EVENTS, from_seq=next_seq, history=history) as feed,
            pytest.raises(FeedRestored),
        ):
            feed.next(WAIT_S)
        assert book(key, database) == {"fills": [1, -2, 4, 5, 7, 8, 9], "undone": [6], "gaps": 1}


def trade(venue, *quantities):
    for user, side in (("BEN", "SELL"), ("ANN", "BUY")):
        with Client.connect(venue.gateway_addresses, user, "WORD") as client:
            for qty in quantities:
                client.enter("OAK", side, qty, "10.00").outcome(WAIT_S)


def read_trades(venue, key, position, expected, error=None):
    """Compare the quantities after a position, and return the next position."""
    gateways = venue.addresses_of("itch")
    with FeedReader(gateways, key, TRADES) as feed:  # The gateway must have the last trade first.
        while expected[-1] not in [one[4] for one in feed.next(WAIT_S).trades]:
            pass
    with FeedReader(gateways, key, TRADES, from_seq=position) as feed:
        if error:
            with pytest.raises(error):
                feed.next(WAIT_S)
        found = []
        while not feed.is_current:
            found += [one[4] for one in feed.next(WAIT_S).trades]
        assert found == expected
        return feed.next_seq(TRADES)


def book(key, database):
    """Run the example to the end of the topic, kill it, and return its tables."""
    with FeedReader(None, key, EVENTS) as feed:
        end = [(EVENTS, feed.next_seq(EVENTS), feed.history)]
    command = [sys.executable, ROOT / "examples/book_fills.py", key, "ANN", database]
    with subprocess.Popen(command) as process:
        try:
            while not has_position(database, end):
                assert process.poll() is None
                time.sleep(0.05)
        finally:
            process.kill()
    fills = select(database, "qty, busted_seq FROM fills ORDER BY topic_seq")
    return {
        "fills": [-qty if busted_seq else qty for qty, busted_seq in fills],
        "undone": [qty for (qty,) in select(database, "qty FROM undone_fills")],
        "gaps": len(select(database, "* FROM gaps")),
    }


def has_position(database, expected):
    has_table = database.exists() and ("position",) in select(database, "name FROM sqlite_master")
    return has_table and select(database, "* FROM position") == expected


def select(database, query):
    with closing(sqlite3.connect(database, timeout=WAIT_S)) as db:
        return db.execute(f"SELECT {query}").fetchall()

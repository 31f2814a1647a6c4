"""Books each fill of one account exactly once into SQLite, and runs until it is killed.

    python book_fills.py KEY_DIRECTORY ACCOUNT DATABASE

Each event is committed together with the position in the feed, so the program can be killed at any
time. Prices and fees are in units of 0.0001. See docs/protocols/feed.md, Book fills exactly once.
"""

import argparse
import json
import logging
import sqlite3
from pathlib import Path

from oms.client import FeedLost, FeedReader, FeedRestored

SCHEMA = """
PRAGMA journal_mode = WAL;
PRAGMA synchronous = NORMAL;
CREATE TABLE IF NOT EXISTS fills (
    match_id INTEGER, side TEXT, symbol TEXT, qty INTEGER, price INTEGER, fee INTEGER,
    order_id INTEGER, timestamp_ns INTEGER, topic_seq INTEGER,
    busted_seq INTEGER,  -- The sequence number of the bust, or NULL if the fill stands.
    PRIMARY KEY (match_id, side)
);
CREATE TABLE IF NOT EXISTS undone_fills AS SELECT * FROM fills WHERE 0;
CREATE INDEX IF NOT EXISTS undone_by_match ON undone_fills (match_id);
CREATE TABLE IF NOT EXISTS gaps (first_seq INTEGER, last_seq INTEGER);
CREATE TABLE IF NOT EXISTS position (topic TEXT PRIMARY KEY, next_seq INTEGER, history TEXT);
"""
log = logging.getLogger("book_fills")


def main():
    parser = argparse.ArgumentParser(description="Book an account's fills into SQLite.")
    parser.add_argument("key_directory", type=Path)
    parser.add_argument("account")
    parser.add_argument("database")
    arguments = parser.parse_args()
    key_directory = arguments.key_directory
    accounts = json.loads((key_directory / "feed.json").read_text())["accounts"]
    if arguments.account not in accounts:
        parser.error(f"feed.json does not list the account {arguments.account}")
    topic = f"exec.{accounts[arguments.account]}|"

    db = sqlite3.connect(arguments.database)
    db.executescript(SCHEMA)
    stored = db.execute("SELECT * FROM position").fetchone()
    stored_topic, next_seq, history = stored or (topic, 1, None)
    if stored_topic != topic:
        parser.error(f"{arguments.database} contains the fills of another account")
    with FeedReader(None, key_directory, topic, from_seq=next_seq, history=history) as feed:
        follow(feed, topic, db)


def follow(feed, topic, db):
    is_restored = False
    while True:
        event = gap = None
        try:
            event = feed.next(timeout=1)
        except FeedLost as error:
            log.warning("%s; take their fills from `oms report fills`", error)
            gap = error.first, error.last
        except FeedRestored as error:
            log.warning("%s; the table undone_fills will list the lost fills", error)
            is_restored = True
        if not (event or gap or feed.is_current):
            continue
        with db:  # This block is one transaction.
            if is_restored:
                rewind(db, event.topic_seq if event else feed.next_seq(topic))
                is_restored = False
            if gap:
                db.execute("INSERT INTO gaps VALUES (?, ?)", gap)
            if event:
                book(db, event)
            position = topic, feed.next_seq(topic), feed.history
            db.execute("REPLACE INTO position VALUES (?, ?, ?)", position)


def book(db, event):
    key = event.match_id, event.side
    if event.event == "ORDER_EXECUTED":
        trade = event.symbol, event.last_qty, event.last_price, event.fee
        row = *key, *trade, event.order_id, event.timestamp_ns, event.topic_seq
        db.execute("INSERT INTO fills VALUES (?, ?, ?, ?, ?, ?, ?, ?, ?, NULL)", row)
        db.execute("DELETE FROM undone_fills WHERE match_id = ? AND side = ?", key)
    elif event.event == "TRADE_BUSTED":
        row = event.topic_seq, *key
        db.execute("UPDATE fills SET busted_seq = ? WHERE match_id = ? AND side = ?", row)


def rewind(db, first_seq):
    """Undo the events from `first_seq` on. The feed repeats those that survived the restore."""
    db.execute("INSERT INTO undone_fills SELECT * FROM fills WHERE topic_seq >= ?", (first_seq,))
    db.execute("DELETE FROM fills WHERE topic_seq >= ?", (first_seq,))
    db.execute("UPDATE fills SET busted_seq = NULL WHERE busted_seq >= ?", (first_seq,))


if __name__ == "__main__":
    main()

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

from oms.client import FeedLost, FeedReader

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
    accounts = json.loads((arguments.key_directory / "feed.json").read_text())["accounts"]
    if arguments.account not in accounts:
        parser.error(f"feed.json does not list the account {arguments.account}")
    topic = f"exec.{accounts[arguments.account]}|"

    db = sqlite3.connect(arguments.database)
    db.executescript(SCHEMA)
    stored = db.execute("SELECT * FROM position").fetchone()
    stored_topic, next_seq, _history = stored or (topic, 1, None)
    if stored_topic != topic:
        parser.error(f"{arguments.database} contains the fills of another account")
    with FeedReader(None, arguments.key_directory, topic, from_seq=next_seq) as feed:
        follow(feed, topic, db)


def follow(feed, topic, db):
    while True:
        with db:  # This block is one transaction.
            try:
                event = feed.next()
            except FeedLost as gap:
                log.warning("%s; take their fills from `oms report fills`", gap)
                db.execute("INSERT INTO gaps VALUES (?, ?)", (gap.first, gap.last))
                next_seq = gap.last + 1
            else:
                book(db, event)
                next_seq = event.topic_seq + 1
            db.execute("REPLACE INTO position VALUES (?, ?, NULL)", (topic, next_seq))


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


if __name__ == "__main__":
    main()

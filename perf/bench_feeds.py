"""What readers of market data cost, and how soon they hear.

    python perf/bench_feeds.py [--orders 40000] [--rounds 5] [--json]

One venue with a publisher. Rounds of the same orders go through it as fast as it takes them, with
0, 1 and 10 readers of every order in turn: the leader's processor time for an order. Then 400
orders a second: when a reader has an order that came to rest, less when its client had the
acceptance. Then the publisher is killed, and starts again: how fast it takes in the day, by its
processor time, less a start on an empty day. At last, the day goes into a local book.
"""

import argparse
import contextlib
import json
import select
import subprocess
import sys
import time
from collections.abc import Iterator
from pathlib import Path
from statistics import median

from oms.bounds import ELECTION_TIMEOUT_MS

sys.path.append(str(Path(__file__).resolve().parent.parent))

from oms.admin.samples import replay_config
from oms.client.feed import FeedReader, ItchPackets
from oms.client.market_data import Book
from oms.config import VenueConfig
from oms.local.venue import LocalVenue
from oms.replay.sending import runner
from oms.replay.sending.stream import SessionStream
from oms.wire.itch_book import ItchBooks
from perf.bench_rest import processor_s
from perf.figures import progress, quantiles, show
from perf.host_usage import HostUsage
from perf.pair_flow import SYMBOL, orders_flow

READERS = (0, 1, 10)
RATE, SECONDS = 400, 5
ADDED = ord("A")
ANSWER_S = 60.0
NAP_S = 0.0002


def open_feed(venue: LocalVenue) -> FeedReader:
    """From the day's first message on."""
    return FeedReader(venue.addresses_of("itch"), venue.keys, "itch|", from_seq=1)


def day_of(feed: FeedReader) -> list[bytes]:
    """All packets that there are, as they come."""
    found = []
    while not feed.is_current:
        message = feed.next(ANSWER_S)
        assert isinstance(message, ItchPackets), "somebody publishes"
        found.append(message.packets)
    return found


def rested(packets: bytes) -> int:
    """How many orders came to rest."""
    at = found = 0
    while at < len(packets):
        found += packets[at + 3] == ADDED
        at += 2 + int.from_bytes(packets[at : at + 2], "big")
    return found


def read(folder: Path, count: int) -> None:
    """In a process of its own: so many readers until its input ends. Prints when the first one
    heard of each order that came to rest.
    """
    feeds = [open_feed(LocalVenue.open(folder)) for _ in range(count)]
    for feed in feeds:
        day_of(feed)
    print("ready", flush=True)
    heard: list[int] = []
    while not select.select([sys.stdin], [], [], NAP_S)[0]:
        for feed in feeds:
            while (message := feed.next(NAP_S if count == 1 else 0)) is not None:
                if feed is feeds[0] and isinstance(message, ItchPackets):
                    heard += [time.monotonic_ns()] * rested(message.packets)
    print(json.dumps(heard))


@contextlib.contextmanager
def readers(venue: LocalVenue, count: int, heard: list[int]) -> Iterator[None]:
    """Readers as long as the block runs; after it, `heard` has the figures of `read`."""
    if not count:
        yield
        return
    command = [sys.executable, __file__, "--read", str(count), "--folder", str(venue.folder.path)]
    with subprocess.Popen(
        command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True
    ) as process:
        assert process.stdout is not None, "it is a pipe"
        process.stdout.readline()
        yield
        time.sleep(0.5)
        heard += json.loads(process.communicate()[0])


class Bench:
    """One venue, one session that trades with itself."""

    def __init__(self, venue: LocalVenue, config: VenueConfig) -> None:
        self.venue = venue
        self.config = config

    def send(self, rate: int, seconds: int, *, speed: float | None) -> SessionStream:
        """Every second order trades."""
        firms = [account.firm for account in self.config.accounts]
        user = self.config.users[0]
        flow = orders_flow(rate, seconds, firms)
        stream = SessionStream(self.venue.gateway_addresses[0], user.name, user.password, flow)
        stream.log_in()
        runner.run_once([stream], speed=speed)
        stream.close()
        return stream

    def leader_us(self, orders: int, count: int) -> float:
        """The leader's processor time for an order, with so many readers."""
        with readers(self.venue, count, []):
            leader = self.venue.leader()
            pid = self.venue.pids()[leader or ""]
            assert pid is not None, "somebody leads"
            before_s = processor_s(pid)
            self.send(orders, 1, speed=None)
            return (processor_s(pid) - before_s) * 1e6 / orders

    def later_ms(self) -> dict[str, float]:
        """Reader less client, of each order that came to rest."""
        heard: list[int] = []
        with readers(self.venue, 1, heard):
            host = HostUsage()
            stream = self.send(RATE, SECONDS, speed=1.0)
            usage = host.figures()
        answered = stream.tally.answered_ns[::2]
        later = [(one - other) / 1e6 for one, other in zip(heard, answered, strict=True)]
        return quantiles(later, 2) | usage

    def start_s(self) -> float:
        """What the publisher takes of a processor until it has the day."""
        self.venue.kill("i1")
        self.venue.start()
        with open_feed(self.venue) as feed:
            feed.next(ANSWER_S)
        pid = self.venue.pids()["i1"]
        assert pid is not None, "it has just answered"
        return processor_s(pid)


def measure(orders: int, rounds: int) -> dict[str, object]:
    """All figures."""
    config = replay_config(symbol=SYMBOL)
    progress("starting a venue")
    with LocalVenue.temporary(
        config, others=("itch",), election_timeout_ms=ELECTION_TIMEOUT_MS
    ) as venue:
        bench = Bench(venue, config)
        empty_s = median(bench.start_s() for _ in range(3))
        bench.send(orders, 1, speed=None)  # not counted
        leader: dict[int, list[float]] = {count: [] for count in READERS}
        for number in range(rounds):
            for count in READERS[number % 3 :] + READERS[: number % 3]:
                leader[count].append(bench.leader_us(orders, count))
                progress(f"{count} readers: {leader[count][-1]:.1f} us of the leader an order")
        later = bench.later_ms()
        events = max(status.event_seq for status in venue.statuses().values() if status)
        full_s = median(bench.start_s() for _ in range(3))
        with open_feed(venue) as feed:
            day = day_of(feed)
    books = ItchBooks(Book)
    started_s = time.process_time()
    for packets in day:
        books.take(packets)
    took_s = time.process_time() - started_s
    return {
        "leader_us_per_order": {count: round(median(one), 1) for count, one in leader.items()},
        "reader_later_than_client_ms": later,
        "events": events,
        "caught_up_events_per_s": round(events / max(full_s - empty_s, 0.01)),
        "book_messages_per_s": round((books.next_number - 1) / took_s),
    }


def main() -> int:
    """Command line."""
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0] if __doc__ else "")
    parser.add_argument("--orders", type=int, default=40_000, help="of a round")
    parser.add_argument("--rounds", type=int, default=5)
    parser.add_argument("--json", action="store_true")
    parser.add_argument("--read", type=int, help=argparse.SUPPRESS)
    parser.add_argument("--folder", type=Path, help=argparse.SUPPRESS)
    options = parser.parse_args()
    if options.read:
        read(options.folder, options.read)
        return 0
    show(measure(options.orders, options.rounds), as_json=options.json)
    return 0


if __name__ == "__main__":
    sys.exit(main())

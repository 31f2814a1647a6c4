"""The demo's robots in a market in memory; each acts when the market's time reaches its turn."""

from collections.abc import Callable, Sequence
from functools import partial
from typing import Final

from oms.client.blocking import Client
from oms.config import VenueConfig
from oms.errors import InvalidConfiguration
from oms.lab.venue import Venue
from oms.testvenue.robots.crowd import Crowd
from oms.testvenue.robots.robot import BURST_MAX, Robot

STANDING_QTY: Final = 1_000  # each side of each instrument has at least so much
DEPTH: Final = 10
WARM_NS: Final = 60_000_000_000  # for each instrument
_NS: Final = 1_000_000_000


def make_a_market(
    venue: Venue, config: VenueConfig, connect: Callable[[str], Client], *, rate: float, seed: int
) -> Crowd:
    """Start the robots. Returns when every instrument has buyers and sellers."""
    crowd = Crowd(config, seed=seed, rate=rate, on_accepted=lambda _ns: None)
    share = rate / len(crowd.robots)

    def start_trading(robots: Sequence[Robot]) -> None:
        for robot in robots:
            client = connect(robot.name)
            robot.join(client)
            _take_turn(venue, crowd, robot, client, share)

    start_trading(crowd.makers)
    for instrument in config.instruments:
        number = venue.directory.instruments[instrument.symbol.encode()]
        if not venue.run(venue.now_ns + WARM_NS, partial(_has_both_sides, venue, number)):
            raise InvalidConfiguration(
                what=f"the simulated traders cannot make a market in {instrument.symbol}",
                why=f"{crowd.tally.rejected:,} of their {crowd.tally.sent:,} orders were rejected",
                do=(
                    "give the instrument the phase CONTINUOUS, a reference price, and a lot size "
                    "of at most 50"
                ),
                read="docs/lab.md, Add simulated traders",
            )
    start_trading(crowd.takers)
    return crowd


def _take_turn(venue: Venue, crowd: Crowd, robot: Robot, client: Client, share: float) -> None:
    """A robot's turn: it reads its events, sends some orders, and schedules its next turn."""
    for event in client.events(timeout=0):
        robot.record(event)
    robot.drop_facts()
    crowd.observe(venue.directory.views)
    size = robot.draw.randint(1, BURST_MAX)
    robot.burst(size)
    pause_ns = round(robot.draw.expovariate(share / size) * _NS)
    venue.at(venue.now_ns + 1 + pause_ns, partial(_take_turn, venue, crowd, robot, client, share))


def _has_both_sides(venue: Venue, instrument_id: int) -> bool:
    book = venue.engine.book(instrument_id, DEPTH)
    return book is not None and all(
        sum(level.qty for level in side) >= STANDING_QTY for side in (book.bids, book.asks)
    )

"""The longest single entry: one order that thousands of others follow.

    python perf/worst_entry.py [--stops 10000] [--pegs 16384] [--trailing 512] [--shown 512]
                               [--links 10000] [--rounds 9]
    python perf/worst_entry.py --fill 1000000 [--instruments 5000] [--depth 20] [--rounds 9]
    python perf/worst_entry.py --call 200000 [--depth 50000] [--rounds 9]
    python perf/worst_entry.py --positions 65536 [--rounds 9]
    python perf/worst_entry.py --bust 65536 [--rounds 9]
    python perf/worst_entry.py --holders 5000 [--other-positions 500000] [--rounds 9]

`--links`: one sale fills the entries of so many brackets, which releases their legs. Then one
purchase fills all limit legs, or one trade triggers all stop legs. Both cancel the other legs.
In a third run the position becomes close-only, and one order meets legs that must all be canceled.

A print elects stop orders, each of which trades. A new best price moves pegs at a hundred prices;
then a halt suspends them all in one entry, and its end brings them back. An entry of a thousand
trades at ever higher prices moves trailing stops with each, one of a thousand ever better bids the
displayed pegs that stand above them, each at a price of its own. Every step, that is every
call of `apply` until nothing is pending any more, is timed; printed are the longest of them and
their sum, best of the rounds in thread CPU time (another process that takes the processor away is
no fault of the engine's). Accounts, holds, limits and digest are on, every event is written.
`--fill`: of the entries that bring so many orders into an empty venue, where everything grows; at
up to `--depth` prices on either side of each book. `--call`: so many orders are collected in one
instrument and all overlap, what would trade is sent after each entry; then orders and cancels one
by one; then the uncross. `--positions` changes the default daily limits of a venue with so many
positions. `--holders` times a dividend, a split and a delisting of an instrument with so many
holders and 8,192 open orders, without and with positions in other instruments. `--bust` times the
bust of a trade that so many trades of its account have followed, under a daily loss limit.
The exit code is 1 if an entry takes more than 5 ms on the reference host (yardsticks.py).
"""

import argparse
import sys
import time
from functools import partial
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parent.parent))

from msgspec import structs

from oms import bounds
from oms._core.engine import Engine
from oms.admin.genesis import build_genesis
from oms.admin.samples import demo_config
from oms.bounds import BATCH_COMMANDS_MAX, EVENT_BYTES
from oms.messages import admin_commands as ac
from oms.messages import commands as c
from oms.messages.enums import (
    OUCH_POLICY,
    DayLimit,
    DaySetting,
    EventKind,
    OrdType,
    Phase,
    Restriction,
    Side,
    TimeInForce,
)
from oms.messages.links import link_policy
from oms.messages.packing import pack_batch
from perf.bench_size import replay_steps
from perf.figures import show_host
from perf.held_venue import HeldVenue
from perf.live_venue import DEPTH, PARTIES, LiveVenue, entries_of
from perf.yardsticks import HostSpeed

ADMIN, SESSION = 1, 2
FIRST_NS = 1_800_000_000_000_000_000
NEVER = 1 << 62
ENTRY_S_MAX = 0.005
BATCH = BATCH_COMMANDS_MAX // bounds.LINK_ORDERS_MAX


class Followers:
    """A venue of the demo, and the orders of one session in its first instrument."""

    def __init__(self) -> None:
        self.engine = Engine()
        self.log_index = 0
        self.number = 0
        self.client_seq = 0
        self.admin_number = 0
        config = demo_config(seed=1)
        widest = structs.replace(
            config.capacity, orders_max=bounds.ORDERS_MAX, stops_max=bounds.HARD_STOPS_MAX,
            trailing_stops_max=bounds.HARD_TRAILING_STOPS_MAX, pegs_max=bounds.HARD_PEGS_MAX,
            shown_pegs_max=bounds.HARD_SHOWN_PEGS_MAX,
        )  # fmt: skip
        config = structs.replace(config, capacity=widest)
        for entry in build_genesis(config, cluster_id=1, now_ns=FIRST_NS):
            self.apply(entry)
        logins: list[c.Command] = [
            c.Login(session, nonce=1, gateway_id=1) for session in (ADMIN, SESSION)
        ]
        self.apply(pack_batch(FIRST_NS, logins))
        self.instrument = self.engine.directory().instruments[0]

    def enter(self, made: list[c.Command]) -> None:
        """All of it, in batches; all of it rests or waits."""
        for start in range(0, len(made), BATCH):
            self.apply(pack_batch(0, made[start : start + BATCH]))
        orders = sum(len(one.orders) if isinstance(one, c.NewLink) else 1 for one in made)
        if self.engine.open_orders != orders:
            raise SystemExit("the venue refused an order")

    def order(
        self,
        side: Side,
        ticks: int,
        qty: int,
        kind: OrdType = OrdType.LIMIT,
        *,
        trail: int = 0,
        shown_ticks: int = 0,
    ) -> c.NewOrder:
        """The session's next order, so many ticks from the reference price."""
        self.number += 1
        self.client_seq += 1
        tick = self.instrument.tick_size
        price = (self.instrument.reference_price // tick + ticks) * tick
        is_stop = kind == OrdType.STOP
        return c.NewOrder(
            session_id=SESSION, conn_epoch=1, client_seq=self.client_seq, not_after_ns=NEVER,
            policy=OUCH_POLICY, user_ref_num=self.number, account_id=1, instrument_id=1, side=side,
            ord_type=kind, time_in_force=TimeInForce.DAY, order_qty=qty,
            price=0 if is_stop else price, cl_ord_id=b"", firm=b"",
            display=ord("N" if kind == OrdType.PEG_PRIMARY and not shown_ticks else "Y"),
            capacity=ord("O"),
            iso=ord("N"), cross_type=ord("N"), stop_price=price if is_stop else 0,
            peg_offset=tick * shown_ticks if kind != OrdType.PEG_PRIMARY or shown_ticks
            else -tick * (self.number % 100),
            trail=trail,
        )  # fmt: skip

    def bracket(self, side: Side = Side.BUY) -> c.NewLink:
        """An entry one tick from the reference price, with legs ten ticks above and below."""
        client_seq = self.client_seq + 1
        other, sign = (Side.SELL, 1) if side == Side.BUY else (Side.BUY, -1)
        orders = (
            self.order(side, -sign, 1),
            self.order(other, 10 * sign, 1),
            self.order(other, -10 * sign, 1, OrdType.STOP),
        )
        self.client_seq = client_seq
        return c.NewLink(SESSION, 1, client_seq, NEVER, link_policy(has_entry=True), orders)

    def phase(self, phase: Phase) -> ac.SetPhase:
        """The administrator moves the instrument."""
        self.admin_number += 1
        return ac.SetPhase(ADMIN, 1, self.admin_number, NEVER, 1, phase)

    def apply(self, entry: bytes) -> float:
        """Thread CPU seconds of one step."""
        self.log_index += 1
        started = time.thread_time()
        self.engine.apply(self.log_index, entry)
        return time.thread_time() - started

    def steps(self, command: c.Command) -> list[float]:
        """The command, then empty entries until nothing is left to do."""
        steps = [self.apply(pack_batch(0, [command]))]
        while self.engine.is_work_pending:
            steps.append(self.apply(pack_batch(0, [])))
        return steps


def cascade(stops: int) -> list[float]:
    """Sell down to the last stop price, so that all are elected."""
    venue = Followers()
    # One share bid at each of their prices, and below as many as they want to sell.
    bids = [venue.order(Side.BUY, -step, 1) for step in range(1, 101)]
    bids.append(venue.order(Side.BUY, -101, stops))
    waiting = [venue.order(Side.SELL, -1 - n % 100, 1, OrdType.STOP) for n in range(stops)]
    venue.enter([*bids, *waiting])
    return venue.steps(venue.order(Side.SELL, -100, 100))


def brackets(links: int, *, is_stopped: bool) -> list[float]:
    """Fill all entries, and then either the stop legs or the limit legs."""
    venue = Followers()
    venue.enter([venue.order(Side.BUY, -10, links + 1), *(venue.bracket() for _ in range(links))])
    steps = venue.steps(venue.order(Side.SELL, -1, links))
    last = venue.order(Side.SELL, -10, 1) if is_stopped else venue.order(Side.BUY, 10, links)
    steps += venue.steps(last)
    if venue.engine.open_orders != (0 if is_stopped else 1):
        raise SystemExit("the brackets have not ended")
    return steps


def surplus(links: int) -> list[float]:
    """Make a position close-only, and sell to as many legs as would enlarge it."""
    venue = Followers()
    venue.enter([venue.bracket(Side.SELL) for _ in range(links)])
    venue.steps(venue.order(Side.BUY, 1, links))
    venue.steps(ac.SetRestriction(ADMIN, 1, 1, NEVER, 1, 0, Restriction.CLOSE_ONLY))
    steps = venue.steps(venue.order(Side.SELL, -10, 1))
    if venue.engine.open_orders != links + 1:
        raise SystemExit("the limit legs were not canceled")
    return steps


def storm(pegs: int) -> list[float]:
    """A better bid moves all pegs; then a halt takes them away, and its end brings them back."""
    venue = Followers()
    bid = venue.order(Side.BUY, -10, 1)
    venue.enter([bid, *(venue.order(Side.BUY, -1, 1, OrdType.PEG_PRIMARY) for _ in range(pegs))])
    return [
        *venue.steps(venue.order(Side.BUY, -9, 1)),
        *venue.steps(venue.phase(Phase.HALTED)),
        *venue.steps(venue.phase(Phase.CONTINUOUS)),
    ]


def climb(stops: int, *, is_percent: bool) -> list[float]:
    """An entry of purchases that print ever higher, each of which moves all trailing sales."""
    venue = Followers()
    steps = range(1, BATCH_COMMANDS_MAX + 1)
    # A ratio is in millionths, so these are 10% to 11%.
    base, unit = (bounds.TRAIL_RATIO_BASE, 100) if is_percent else (0, venue.instrument.tick_size)
    trails = [base + (1_000 + n % 100) * unit for n in range(stops)]
    venue.enter(
        [
            *(venue.order(Side.SELL, 0, 1, OrdType.TRAILING_STOP, trail=trail) for trail in trails),
            *(venue.order(Side.SELL, step, 1) for step in steps),
        ]
    )
    return [venue.apply(pack_batch(0, [venue.order(Side.BUY, step, 1) for step in steps]))]


def show(pegs: int) -> list[float]:
    """An entry of bids that each move displayed pegs, past all of which the best bid is found."""
    venue = Followers()
    steps = range(1, BATCH_COMMANDS_MAX + 1)
    venue.enter(
        [
            venue.order(Side.BUY, -2_000, 1),
            *(
                venue.order(Side.BUY, 0, 1, OrdType.PEG_PRIMARY, shown_ticks=ticks)
                for ticks in range(1, pegs + 1)
            ),
        ]
    )
    return [venue.apply(pack_batch(0, [venue.order(Side.BUY, step - 2_000, 1) for step in steps]))]


def fill(orders: int, instruments: int, depth: int, rounds: int) -> float:
    """Time the entries of a venue that fills."""
    log: list[bytes] = []
    LiveVenue(instruments=instruments, orders=orders, depth=depth, log=log)
    made = [replay_steps(log) for _ in range(rounds)]
    longest = min(max(steps) for steps in made)
    total = min(sum(steps) for steps in made)
    print(f"{orders:,} orders in {len(log):,} steps: longest {longest * 1e3:.2f} ms, ", end="")
    print(f"all {total * 1e3:.2f} ms; longest of every round, in ms:", end="")
    print("".join(f" {max(steps) * 1e3:.2f}" for steps in made))
    return longest


def call(orders: int, depth: int, rounds: int) -> float:
    """Time a call: entries of 1,024 that fill it, single commands, the uncross."""
    filling, single, uncross = [], [], []
    for _ in range(rounds):
        log: list[bytes] = []
        venue = LiveVenue(instruments=1, orders=orders, depth=depth, is_call=True, log=log)
        filling.append(max(replay_steps(log)))
        steps = [timed(venue, entry) for entry in entries_of(venue.mixed(4_000), 1)]
        single.append(sorted(steps)[len(steps) // 2])
        phase = venue.signed(ac.SetPhase(1, 1, 0, NEVER, 1, Phase.CONTINUOUS))
        steps = [timed(venue, pack_batch(0, [phase]))]
        while venue.engine.is_work_pending:
            steps.append(timed(venue, pack_batch(0, [])))
        uncross.append(max(steps))
    print(f"a call of {orders:,} orders: longest entry {min(filling) * 1e3:.2f} ms, ", end="")
    print(f"a single one {min(single) * 1e6:.1f} us, ", end="")
    print(f"longest step of the uncross {min(uncross) * 1e3:.2f} ms")
    return max(min(filling), min(uncross))


def daily_limits(positions: int, rounds: int) -> float:
    """Time the changes of the default daily limits."""
    change = partial(ac.SetDayLimits, ADMIN, 1, 0, NEVER, 0)
    commands = {
        "the first default limit": change(DayLimit.LOSS, max_day_loss=2_000),
        "a tighter default limit": change(DayLimit.LOSS, max_day_loss=1_000),
        "losses from the close": change(DaySetting.LOSS_FROM_CLOSE, day_loss_from_close=1),
    }
    seconds: dict[str, list[float]] = {what: [] for what in commands}
    for _ in range(rounds):
        venue = LiveVenue(instruments=positions // PARTIES, orders=1_000)
        for what, command in commands.items():
            seconds[what].append(timed(venue, pack_batch(0, [venue.signed(command)])))
    for what, times in seconds.items():
        print(f"{what}, with {positions:,} positions: {min(times) * 1e3:.2f} ms")
    return max(map(min, seconds.values()))


def bust(later: int, rounds: int) -> float:
    """Time a bust that books both sides of every later trade again."""
    times = []
    for _ in range(rounds):
        venue = Followers()
        for command in (
            ac.SetDayLimits(ADMIN, 1, 1, NEVER, 0, DayLimit.LOSS, max_day_loss=10**12),
            ac.SetDayLimits(
                ADMIN, 1, 2, NEVER, 0, DaySetting.LOSS_FROM_CLOSE, day_loss_from_close=1
            ),
        ):
            venue.steps(command)
        sides = (Side.BUY, Side.SELL)
        orders: list[c.Command] = [
            venue.order(side, number % 7, 3) for number in range(later + 1) for side in sides
        ]
        for start in range(0, len(orders), BATCH_COMMANDS_MAX):
            venue.apply(pack_batch(0, orders[start : start + BATCH_COMMANDS_MAX]))
        times.append(venue.apply(pack_batch(0, [ac.BustTrade(ADMIN, 1, 3, NEVER, 1)])))
        if (
            venue.engine.open_orders
            or EventKind.TRADE_BUST not in venue.engine.events()[::EVENT_BYTES]
        ):
            raise SystemExit("the venue refused an order or the bust")
    print(f"a bust before {later:,} trades: {min(times) * 1e3:.2f} ms")
    return min(times)


def corporate_actions(holders: int, other_positions: int, rounds: int) -> float:
    """Time each command in both venues in turn, so that both meet the same load of the host."""
    seconds: dict[tuple[str, int], list[float]] = {}
    for _ in range(rounds):
        venues = {others: HeldVenue(holders, others) for others in (0, other_positions)}
        for action in (HeldVenue.dividend, HeldVenue.split, HeldVenue.delisting):
            for others, venue in venues.items():
                seconds.setdefault((action.__name__, others), []).append(action(venue))
    for (what, others), times in seconds.items():
        print(f"a {what} with {holders:,} holders and {others:,} other positions: ", end="")
        print(f"{min(times) * 1e3:.2f} ms")
    return max(map(min, seconds.values()))


def timed(venue: LiveVenue, entry: bytes) -> float:
    """Thread CPU seconds of one entry."""
    started = time.thread_time()
    venue.apply(entry)
    return time.thread_time() - started


def main() -> None:
    """Time the followers, the filling or the call."""
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--stops", type=int, default=10_000)
    parser.add_argument("--pegs", type=int, default=16_384)
    parser.add_argument("--trailing", type=int, default=512)
    parser.add_argument("--shown", type=int, default=512)
    parser.add_argument("--links", type=int, default=10_000)
    parser.add_argument("--rounds", type=int, default=9)
    parser.add_argument("--fill", type=int, metavar="ORDERS")
    parser.add_argument("--call", type=int, metavar="ORDERS")
    parser.add_argument("--positions", type=int)
    parser.add_argument("--bust", type=int, metavar="TRADES")
    parser.add_argument("--holders", type=int)
    parser.add_argument("--other-positions", type=int, default=500_000)
    parser.add_argument("--instruments", type=int, default=5_000)
    parser.add_argument("--depth", type=int, default=DEPTH)
    asked = parser.parse_args()
    host = HostSpeed()
    if asked.fill:
        longest_s = fill(asked.fill, asked.instruments, asked.depth, asked.rounds)
    elif asked.positions:
        longest_s = daily_limits(asked.positions, asked.rounds)
    elif asked.bust:
        longest_s = bust(asked.bust, asked.rounds)
    elif asked.holders:
        longest_s = corporate_actions(asked.holders, asked.other_positions, asked.rounds)
    elif asked.call:
        longest_s = call(asked.call, asked.depth, asked.rounds)
    else:
        longest_s = followers(asked)
    host.sample()
    show_host(host.slowness)
    sys.exit(longest_s > ENTRY_S_MAX * host.slowness)


def followers(asked: argparse.Namespace) -> float:
    """Time each kind of order that follows another, and return the longest entry in seconds."""
    longest_s = 0.0
    for what, many, run in (
        ("stop orders", asked.stops, cascade),
        ("brackets that take profit", asked.links, partial(brackets, is_stopped=False)),
        ("brackets that are stopped", asked.links, partial(brackets, is_stopped=True)),
        ("brackets of a close-only position", asked.links, surplus),
        ("pegs", asked.pegs, storm),
        ("trailing stops", asked.trailing, partial(climb, is_percent=False)),
        ("trailing stops in percent", asked.trailing, partial(climb, is_percent=True)),
        ("displayed pegs", asked.shown, show),
    ):
        rounds = [run(many) for _ in range(asked.rounds if many else 0)]
        if rounds:
            longest = min(max(steps) for steps in rounds)
            total = min(sum(steps) for steps in rounds)
            print(f"{many:,} {what} in {len(rounds[0])} steps: ", end="")
            print(f"longest {longest * 1e3:.2f} ms, all {total * 1e3:.2f} ms")
            longest_s = max(longest_s, longest)
    return longest_s


if __name__ == "__main__":
    main()

"""What goes wrong in a run: a list that the seed decides before the run begins.

Each fault has its time and its own random numbers, so one can be left out without changing the
others: a failing run's list is made smaller that way. Whom it hits is decided when it comes: the
leader, a follower, or a name.
"""

import random
from collections.abc import Callable, Sequence
from dataclasses import dataclass
from typing import Final

from tests.simulation import ambushes, real_hosts, troubles
from tests.simulation.hits import Venue

NODE_COUNT: Final = 3  # The default size of a simulated cluster.


@dataclass(frozen=True)
class Fault:
    """One thing that goes wrong."""

    number: int
    at_ns: int  # after the start of trading
    kind: str

    def draw(self, seed: int) -> random.Random:
        """Its own random numbers."""
        return random.Random(f"{seed}/fault {self.number}")


def plan(
    seed: int, duration_ns: int, only: Sequence[str] = (), *, node_count: int = NODE_COUNT
) -> list[Fault]:
    """The seed's faults: each kind is in the mix with one half probability, or just these are.

    With more than three nodes, the faults that hit several nodes at once are always in the mix.
    """
    draw = random.Random(f"{seed}/plan")
    kinds = list(only)
    if not only:
        mix = [kind for kind in KINDS if kind not in {_OLD_DAYS, _RAISE, *real_hosts.KINDS}]
        kinds = [kind for kind in mix if draw.random() < 0.5] or [draw.choice(mix)]
        kinds += [kind for kind in kinds if kind in _DANGEROUS for _ in range(2)]
        if node_count > NODE_COUNT:
            kinds += [*OF_SEVERAL] * 3
    count = draw.randrange(6, 40)
    times = sorted(draw.randrange(duration_ns) for _ in range(count))
    planned = [Fault(number, at_ns, draw.choice(kinds)) for number, at_ns in enumerate(times)]
    # A day is old when the next day has ended too. These faults take no random numbers from the
    # plan, so they do not change the other faults of a seed.
    rolls = [fault for fault in planned if fault.kind == "day roll"][1:]
    planned += [Fault(count + n, roll.at_ns, _OLD_DAYS) for n, roll in enumerate(rolls)]
    own = random.Random(f"{seed}/raises")
    raises = 0 if only or own.random() < 0.5 else own.randint(1, 4)
    first = len(planned)
    planned += [Fault(first + n, own.randrange(duration_ns), _RAISE) for n in range(raises)]
    return planned if only else planned + plan_for_hosts(seed, duration_ns, len(planned))


def plan_for_hosts(seed: int, duration_ns: int, first_number: int) -> list[Fault]:
    """Return the seed's faults of `real_hosts`."""
    draw = random.Random(f"{seed}/hosts")
    return [
        Fault(first_number + n, draw.randrange(duration_ns), draw.choice(list(real_hosts.KINDS)))
        for n in range(draw.randrange(6))
    ]


_OLD_DAYS: Final = "old days"
_RAISE: Final = "capacities raised"
KINDS: Final[dict[str, Callable[[Venue, random.Random], None]]] = {
    "kill node": troubles.kill_node,
    "kill two": troubles.kill_two,
    "die at IO": troubles.die_at_io,
    "power cut": troubles.cut_power,
    "all power cut": troubles.cut_all_power,
    "kill gateway": troubles.kill_gateway,
    "pause": troubles.pause,
    "partition": troubles.partition,
    "slow way": troubles.slow_way,
    "slow disk": troubles.slow_disk,
    "stop node": troubles.stop_node,
    "transfer": troubles.transfer,
    "snapshot now": troubles.snapshot_now,
    "archive": troubles.archive_logs,
    "ambush": ambushes.ambush,
    "rivals": ambushes.rivals,
    "short majority": ambushes.short_majority,
    "late words": ambushes.late_words,
    "late vote": ambushes.late_vote,
    "trap": ambushes.trap,
    "left behind": ambushes.left_behind,
    "full disk": troubles.full_disk,
    "EIO": troubles.io_error,
    "clock jump": troubles.clock_jump,
    "small buffers": troubles.small_buffers,
    "repeated messages": troubles.repeat_messages,
    "overtaken messages": troubles.swap_messages,
    "client flap": troubles.flap,
    "double login": troubles.log_in_twice,
    "links break": troubles.break_links,
    "client restart": troubles.restart_client,
    "bit flip": troubles.flip_bit,
    "day roll": troubles.roll_day,
    "clocks set": troubles.set_clocks,
    _OLD_DAYS: ambushes.hit_old_days,
    _RAISE: troubles.raise_capacities,
    **real_hosts.KINDS,
}
# With three nodes, other kinds already cover these.
OF_SEVERAL: Final = {"several fail": troubles.fail_several, "split": troubles.split}
# Three times as often: what random faults alone seldom come by.
_DANGEROUS: Final = frozenset(
    {
        "ambush", "rivals", "short majority", "late words", "late vote", "trap", "power cut",
        "all power cut", "die at IO", "partition", "day roll",
    }
)  # fmt: skip

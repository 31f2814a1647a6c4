"""Compare the engines on any number of random commands.

    python -m tests.properties.compare --commands 200000 --seed 7 [--processes 2] [--links | --ids]

After every entry the events and the incremental digest are compared, and the whole state every few
entries, as often as --state-every sets it. Prints the seed, the rate and the mix of events, so
that one can see that the sequence was not a trivial one; on failure the disagreement and a short
sequence that shows it, as a scenario file. Every 2,000 commands a new venue is opened, so that
capacities and limits vary. The run also fails if an order type or time in force never trades,
unless an option selects one kind of venue.
"""

import argparse
import importlib
import multiprocessing
import random
import sys
import time
from typing import NamedTuple

from tests.properties.comparison import (
    Comparison,
    EngineDisagreement,
    EngineFactory,
    Mix,
    never_traded,
)
from tests.properties.copying import CopyGenerator
from tests.properties.generator import Generator, LinkGenerator
from tests.properties.minimise import failure_of, minimise, scenario_of
from tests.properties.plain_ids import PlainIdGenerator
from tests.properties.short_sales import ShortSaleGenerator
from tests.properties.steps import Step
from tests.properties.trading import TradingGenerator
from tests.scenarios.core_lacks import CORE_HAS

COMMANDS_OF_ONE_VENUE = 2_000
TRADING_EVERY = 4  # One of this many venues is made for trading, beginning with the first.
CORE = "oms._core.engine"


def engine_factory(module: str = CORE) -> EngineFactory:
    """The engine under test. Raises: ImportError when it is not built."""
    factory: EngineFactory = importlib.import_module(module).Engine
    return factory


def compare_one_venue(
    seed: str,
    commands: int,
    make_engine: EngineFactory,
    *,
    is_shortened: bool = True,
    state_every: int = 0,
    parts: frozenset[str] = CORE_HAS,
    make_generator: type[Generator] = Generator,
    make_comparison: type[Comparison] = Comparison,
) -> Mix:
    """One venue from genesis on. `state_every`: entries; 0: drawn from the seed, often. Raises:
    EngineDisagreement, with a short scenario in it if `is_shortened`.
    """
    rng = random.Random(seed)
    generator = make_generator(rng, parts=parts)
    restore_every, often = rng.choice((7, 50, 400)), rng.choice((8, 64))
    comparison = make_comparison(
        make_engine, restore_every=restore_every, state_every=state_every or often
    )
    taken: list[Step] = []
    try:
        while comparison.commands - generator.crowd_orders < commands:
            taken.append(generator.next_step(comparison.oracle._venue))
            comparison.apply(taken[-1])
        comparison.check_state()
    except EngineDisagreement as error:
        if not is_shortened:
            raise
        shorter = minimise(taken, make_engine)
        how = failure_of(shorter, make_engine)
        message = f"seed {seed}: {how[0] if how else error}\n\n{scenario_of(shorter)}"
        raise EngineDisagreement(message) from error
    return comparison.mix


class Job(NamedTuple):
    """One venue for another process. `engine` is the module of the engine under test."""

    seed: str
    commands: int
    engine: str
    state_every: int
    generator: type[Generator]


def compare_job(job: Job) -> Mix | str:
    """What happened, or what is different."""
    make_engine = engine_factory(job.engine)
    try:
        return compare_one_venue(
            job.seed,
            job.commands,
            make_engine,
            state_every=job.state_every,
            make_generator=job.generator,
        )
    except EngineDisagreement as error:
        return str(error)


def main() -> int:
    """Run the comparison that the command line asks for."""
    parser = argparse.ArgumentParser(
        description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter
    )
    parser.add_argument(
        "--commands", type=int, default=20_000, help="how many to generate (default: 20000)"
    )
    parser.add_argument(
        "--seed",
        default=str(random.SystemRandom().getrandbits(32)),
        help="the seed of the commands (default: random)",
    )
    parser.add_argument("--engine", default=CORE, help="module with the engine under test")
    parser.add_argument(
        "--processes", type=int, default=1, help="how many run at once (default: 1)"
    )
    parser.add_argument("--state-every", type=int, default=0, metavar="ENTRIES")
    kinds = parser.add_mutually_exclusive_group()
    for option, generator, text in (
        ("--links", LinkGenerator, "venues in which most links trade"),
        ("--ids", PlainIdGenerator, "plain orders with client order IDs"),
        ("--short", ShortSaleGenerator, "short sales with collateral"),
        ("--copies", CopyGenerator, "venues with drop copies"),
    ):
        kinds.add_argument(
            option, action="store_const", dest="generator", const=generator, help=text
        )
    asked = parser.parse_args()
    print(f"seed {asked.seed}, {asked.commands} commands, {asked.engine} against the oracle")
    mix: Mix = Mix()
    started = time.perf_counter()
    venues = -(-asked.commands // COMMANDS_OF_ONE_VENUE)
    jobs = [
        Job(
            f"{asked.seed}.{number}",
            min(COMMANDS_OF_ONE_VENUE, asked.commands - number * COMMANDS_OF_ONE_VENUE),
            asked.engine,
            asked.state_every,
            asked.generator or (Generator if number % TRADING_EVERY else TradingGenerator),
        )
        for number in range(venues)
    ]
    with multiprocessing.get_context("spawn").Pool(asked.processes) as pool:
        for outcome in pool.imap(compare_job, jobs):
            if isinstance(outcome, str):
                print(f"DIFFERENT: {outcome}")
                return 1
            mix += outcome
    if asked.generator is None and (missing := never_traded(mix)):
        print(f"INCOMPLETE: No order traded with {', '.join(missing)}.")
        print("Use more commands, or generate such orders in tests/properties/trading.py.")
        return 1
    elapsed = time.perf_counter() - started
    print(f"equal: {venues} venues, {asked.commands / elapsed:,.0f} commands/s, {elapsed:.1f} s")
    for label, count in sorted(mix.items()):
        print(f"{count:>9,}  {label}")
    return 0


if __name__ == "__main__":
    sys.exit(main())

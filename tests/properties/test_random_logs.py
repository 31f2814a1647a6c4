"""Long random logs: the core against the oracle, event by event, with restarts from snapshots.

The seeds of a run are printed; `QUORATE_SEED` repeats one, and
`python -m tests.properties.compare` runs any number of commands.
"""

import random

import pytest

from oms.reference.engine import Engine
from tests.properties.compare import compare_one_venue, engine_factory
from tests.properties.comparison import Comparison, EngineDisagreement, EngineFactory, Mix
from tests.properties.generator import Generator
from tests.scenarios.core_lacks import PARTS
from tests.scenarios.play import Player
from tests.support.seeds import seed_of_this_run

FRESH_SEED = seed_of_this_run()
COMMANDS = 2_000
VENUES = 6
DEEP_SEEDS = ("deep.a", "deep.b")
DEEP_TRIES = 8  # venues of one seed, until one is deep
DEEP_COMMANDS = 6_000
DEEP_LEVELS = 64
MUST_HAPPEN = (
    "TRADE", "ORDER_REPLACED", "ORDER_CANCELED CLOSED", "ORDER_CANCELED COLLAR",
    "ORDER_CANCELED IOC_REMAINDER", "ORDER_CANCELED USER", "ALREADY_APPLIED", "GAP",
    "COMMAND_EXPIRED", "DAY_ENDED", "ORDER_REJECTED CAPACITY", "ORDER_REJECTED INSUFFICIENT_CASH",
    "ORDER_REJECTED INSUFFICIENT_SHARES", "ORDER_REJECTED POSITION_LIMIT",
    "ORDER_REJECTED PRICE_COLLAR", "MASS_CANCEL_DONE", "ORDER_CANCELED SUPERVISORY",
    "ORDER_CANCELED SELF_TRADE", "ORDER_CANCELED POST_ONLY", "ORDER_REJECTED BAD_MIN_QTY",
    "ORDER_CANCELED TIMEOUT", "ORDER_REJECTED BAD_EXPIRE_TIME", "ORDER_REJECTED ENTRY_OFF",
    "ENTRY_ENABLED", "ORDER_REJECTED RESTRICTED",
    "ORDER_EXECUTED unnumbered", "ORDER_CANCELED unnumbered",
    "ORDER_CANCELED SYSTEM DISCONNECTED", "entries that are no batch",
)  # fmt: skip
MUST_HAPPEN_WITH_NAMES = (
    "ANSWERED", "ORDER_STATUS", "ORDER_STATUS REPEATED", "ORDER_REPLACED", "TRADE_BUSTED",
    "ORDER_REJECTED CLIENT_ORDER_ID_USED", "ORDER_REJECTED TOO_LATE",
    "ORDER_REJECTED BAD_CLIENT_ORDER_ID", "ORDER_REJECTED CAPACITY",
    "CANCEL_REJECTED ORDER_NOT_CANCELABLE", "CANCEL_REJECTED NOT_ENTITLED",
    "CANCEL_REJECTED NOT_OFFERED", "SESSION_MESSAGE", "SESSION_LOGGED_IN numbered", "COPIES",
)  # fmt: skip


@pytest.mark.property
@pytest.mark.parametrize("seed", ["1", "2", "3", "4", pytest.param(FRESH_SEED, id="run")])
def test_core_does_what_the_oracle_does(seed: str) -> None:
    """Two implementations of the rules by different hands agree on every byte."""
    print(f"seed {seed}")
    make_engine = engine_factory()
    for number in range(VENUES):
        compare_one_venue(f"{seed}.{number}", COMMANDS, make_engine)


@pytest.mark.property
@pytest.mark.parametrize("seed", [DEEP_SEEDS[0], DEEP_SEEDS[1]])
def test_deep_books_agree(seed: str) -> None:
    """More price levels than fit a piece of the core's ladder: where pieces split, merge, empty."""
    levels = number = 0
    while levels <= DEEP_LEVELS and number < DEEP_TRIES:
        number += 1
        generator = Generator(random.Random(f"{seed}.{number}"), must_be_deep=True)
        comparison = Comparison(engine_factory(), restore_every=400, state_every=64)
        while comparison.commands < DEEP_COMMANDS:
            comparison.apply(generator.next_step(comparison.oracle._venue))
            for book in comparison.oracle._venue.books:
                levels = max(levels, len(book.bids), len(book.asks))
    assert levels > DEEP_LEVELS


@pytest.mark.property
def test_oracle_goes_on_from_its_own_snapshot() -> None:
    """The oracle runs as a shadow in production, so its snapshots must be exact too."""
    for number in range(3):
        compare_one_venue(f"snapshot.{number}", COMMANDS, Engine, parts=PARTS)


@pytest.mark.property
def test_named_commands_are_not_trivial() -> None:
    """Repeats, ids that are used, orders of other sessions: each of them happens."""
    mix = Mix()
    for number in range(12):
        mix += compare_one_venue(f"named.{number}", 500, engine_factory(), parts=PARTS)
        if all(mix[label] for label in MUST_HAPPEN_WITH_NAMES):
            break
    assert not [label for label in MUST_HAPPEN_WITH_NAMES if mix[label] == 0]


@pytest.mark.property
def test_sequences_are_not_trivial() -> None:
    """A generator whose orders never trade or never fail would prove nothing."""
    mix = Mix()
    for number in range(27):
        mix += compare_one_venue(f"mixed.{number}", 1_000, engine_factory())
        if all(mix[label] for label in MUST_HAPPEN) and mix["TRADE"] > 300:
            break
    missing = [label for label in MUST_HAPPEN if mix[label] == 0]
    assert not missing
    assert mix["TRADE"] > 300


class MistakesCollar(Engine):
    """An engine with a fault: a cancel by a market order's collar has the reason of a user's."""

    def events(self) -> bytes:
        """The events, one code of them wrong."""
        data = bytearray(super().events())
        for offset in range(0, len(data), 128):
            if data[offset] == 3 and data[offset + 2] == ord("K"):
                data[offset + 2] = ord("U")
        return bytes(data)


def _first_disagreement(make_engine: EngineFactory) -> str:
    for number in range(20):
        try:
            compare_one_venue(f"wrong.{number}", 1_000, make_engine)
        except EngineDisagreement as error:
            return str(error)
    pytest.fail("a wrong engine passed 20,000 commands")


@pytest.mark.property
def test_a_wrong_engine_is_found_and_the_case_is_short() -> None:
    """The comparison must be able to fail, and what it prints must be readable."""
    text = _first_disagreement(MistakesCollar)
    assert "COLLAR" in text
    scenario = text[text.index("empty\n") :]
    assert Player(Engine()).play(scenario) != Player(MistakesCollar()).play(scenario)
    assert text.count("raw NewOrder") <= 5

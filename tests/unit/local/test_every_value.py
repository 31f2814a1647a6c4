"""No value of a configuration is refused by the engine in silence: it is refused here, by name.

Every key there is gets every odd value, one at a time. A key that is added is tried as well.
"""

import contextlib
import random
from collections.abc import Iterator, Sequence
from pathlib import Path

import msgspec
import pytest

from oms.admin import genesis
from oms.config import SettingsError, VenueConfig, load, venue_config
from oms.datadir.gateway_kinds import Gateway, named
from oms.messages.enums import EventKind
from oms.messages.event_records import unpack_events
from oms.reference.engine import Engine
from tests.support.seeds import seed_of_this_run

EXAMPLE = Path(__file__).parents[3] / "config" / "venue.example.toml"
NOW_NS = 1_790_000_000_123_456_789
NUMBERS = [
    -1,
    0,
    1,
    2,
    5,
    10_001,
    1_000_001,
    *(2**n + d for n in (31, 32, 62, 63) for d in (-1, 0)),
]
TEXTS = [
    "", " ", "é", "X", "USD", "NONE", "N" * 17, "0", "1", "-1", "-0.3", "0.003", "0.00001", "NaN",
    "Infinity", "1e30", "200000", "200000.01", "650000.00", "461168601842738.7903",
    "461168601842738.7904", "922337203685477.5808",
]  # fmt: skip
Place = tuple[str | int, ...]


def leaves(value: object, path: Place = ()) -> Iterator[Place]:
    """The path of each number, text and switch."""
    if isinstance(value, dict):
        for key, item in value.items():
            yield from leaves(item, (*path, key))
    elif isinstance(value, list):
        for index, item in enumerate(value):
            yield from leaves(item, (*path, index))
    else:
        yield path


def changed(whole: object, path: Place, value: object) -> object:
    """A copy in which another value stands there."""
    if not path:
        return value
    copy = whole.copy()
    copy[path[0]] = changed(whole[path[0]], path[1:], value)
    return copy


def whole_example() -> object:
    """The example with every default written out."""
    return msgspec.to_builtins(load(EXAMPLE, VenueConfig))


def refusals(config: VenueConfig, *, gateways: Sequence[Gateway] = ()) -> list[str]:
    """What the engine does not take of the genesis entries."""
    engine = Engine()
    found: list[str] = []
    entries = genesis.build_genesis(config, 5, NOW_NS, gateways=gateways)
    for index, entry in enumerate(entries, 1):
        engine.apply(index, entry)
        events = unpack_events(engine.events())
        found += [str(event) for event in events if event.kind == EventKind.ADMIN_REJECTED]
    return found if engine.has_genesis else ["GENESIS is ignored"]


def is_named(text: str, path: Place, before: object, value: object) -> bool:
    """Whether a refusal names the key, or the name that stands or stood there."""
    keys = [step.upper() for step in path if isinstance(step, str)]
    words = [keys[-1], keys[-1].rpartition("_")[0].replace("_", " "), repr(value), str(before)]
    return any(word and word.upper() in text for word in (*keys[1:], *words))


@pytest.fixture
def quick_hash(monkeypatch: pytest.MonkeyPatch) -> None:
    """Passwords are not what is tried here, and a slow hash is slow."""
    monkeypatch.setattr(genesis, "hash_password", lambda _password, _salt: bytes(32))


def odd_values(whole: object) -> Iterator[tuple[Place, object, object]]:
    """Every place, what stands there, and what might."""
    for path in leaves(whole):
        before = whole
        for step in path:
            before = before[step]
        if isinstance(before, bool):
            yield path, before, not before
        else:
            for value in NUMBERS if isinstance(before, int) else TEXTS:
                yield path, before, value


@pytest.mark.usefixtures("quick_hash")
def test_odd_value_is_refused_by_name_or_taken_by_the_engine() -> None:
    """A refusal in the genesis entry would take along everything that refers to it."""
    whole = whole_example()
    wrong: list[str] = []
    taken: list[tuple[Place, object]] = []
    refused = 0
    for path, before, value in odd_values(whole):
        try:
            found = refusals(venue_config(changed(whole, path, value)))
        except SettingsError as error:
            refused += 1
            if not is_named(str(error).upper(), path, before, value):
                wrong.append(f"{path} = {value!r} does not name the key: {error}")
        else:
            taken.append((path, value))
            if found:
                wrong.append(f"{path} = {value!r}: {found}")
    assert not wrong, "\n".join(wrong)
    assert refused > 500
    assert len(taken) > 300

    seed = seed_of_this_run()
    print(f"QUORATE_SEED={seed}")
    draw = random.Random(seed)
    for _ in range(300):  # what goes alone may not go together
        changes = draw.sample(taken, draw.randint(2, 8))
        mixed = whole
        for path, value in changes:
            mixed = changed(mixed, path, value)
        with contextlib.suppress(SettingsError):
            assert not refusals(venue_config(mixed)), changes


def test_values_that_took_everything_behind_them_along_are_named() -> None:
    """The refusal names the instrument, its setting, the value, and the bound or the reason."""
    whole = whole_example()
    for path, value, words in (
        (
            ("instruments", 1, "reference_price"),
            "650000.00",
            (
                "instrument BIRCH, reference_price: 650000.00 is above the maximum price of"
                " 200,000.00; with quantity_scale = 1 the maximum is 2,000,000.00, and prices have"
                " 3 decimal places"
            ),
        ),
        (("instruments", 0, "tick_size"), "0", "instrument ALDER, tick_size: 0 must be above 0"),
        (("instruments", 0, "lot_size"), "0", "instrument ALDER, lot_size: 0 must be above 0"),
        (("capacity", "accounts_max"), 2, "capacity, accounts_max: 2 is too small for 3 accounts"),
        (
            ("capacity", "positions_max"),
            3,
            "capacity, positions_max: 3 is too small for the 4 initial positions",
        ),
        (("users", 0, "password"), "GRÜN", "user ALICE, password: must be printable ASCII"),
    ):
        with pytest.raises(SettingsError) as refused:
            genesis.build_genesis(venue_config(changed(whole, path, value)), 5, NOW_NS)
        assert words in str(refused.value)


def test_capacity_that_is_just_enough_is_taken() -> None:
    """The bound itself is no refusal: the operator's own participant, login and session count."""
    exact = {
        "instruments_max": 2, "participants_max": 3, "accounts_max": 3, "users_max": 3,
        "sessions_max": 3, "positions_max": 4, "currencies_max": 2,
    }  # fmt: skip
    whole = whole_example()
    for key, value in exact.items():
        whole = changed(whole, ("capacity", key), value)
    assert refusals(venue_config(whole)) == []
    assert refusals(venue_config(whole), gateways=named(["fix", "http"])) == [], (
        "they bring their room"
    )
    for key, value in exact.items():
        with pytest.raises(SettingsError, match=f"capacity, {key}: {value - 1} is too small"):
            refusals(venue_config(changed(whole, ("capacity", key), value - 1)))


def test_configuration_that_was_made_in_python_is_checked_alike() -> None:
    """A fixture makes its structs without any file."""
    example = load(EXAMPLE, VenueConfig)
    bad = msgspec.structs.replace(example.instruments[0], price_collar_bps=-1)
    with pytest.raises(SettingsError, match="instrument ALDER, price_collar_bps: Expected `int`"):
        genesis.build_genesis(msgspec.structs.replace(example, instruments=[bad]), 5, NOW_NS)

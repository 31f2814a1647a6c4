"""The genesis entries: when they are applied, both engines hold what the configuration has."""

import hashlib
from collections.abc import Callable
from typing import Protocol as TypingProtocol

import msgspec
import pytest

from oms.admin.genesis import build_genesis
from oms.admin.samples import SYMBOLS, demo_config, replay_config
from oms.bounds import BATCH_COMMANDS_MAX, BATCH_HEADER_BYTES, COMMAND_BYTES
from oms.config import (
    AccountConfig,
    AccountLimitsConfig,
    CurrencyConfig,
    InstrumentConfig,
    RiskConfig,
    SessionLimitsConfig,
    SettingsError,
    UserConfig,
    VenueConfig,
)
from oms.messages.enums import (
    CommandKind,
    Entitlement,
    EventKind,
    Phase,
    Protocol,
    SessionOption,
    ShortSale,
)
from oms.messages.event_records import unpack_events
from oms.messages.passwords import hash_password
from oms.messages.record_fields import batch_commands
from oms.messages.records import BATCH_HEADER
from oms.messages.views import AccountView, Directory, Totals
from tests.support.password_hashes import cached_scrypt, reused_hashes

NOW_NS = 1_790_000_000_123_456_789  # 2026-09-21 UTC
CLUSTER_ID = 0x1234_5678_9ABC_DEF0 >> 1


class EngineLike(TypingProtocol):
    """What these tests need of either engine."""

    def apply(self, log_index: int, entry: bytes) -> int:
        """Apply an entry."""

    def events(self) -> bytes:
        """Events of the last entry."""

    def directory(self) -> Directory:
        """Accounts, users, instruments, and whatever else has a name."""

    def account(self, account_id: int) -> AccountView | None:
        """One account."""

    def totals(self) -> Totals:
        """The sums of cash and shares, which are conserved."""

    def state_digest(self) -> int:
        """Digest of the state."""


def make_reference() -> EngineLike:
    """The reference engine."""
    from oms.reference.engine import Engine  # noqa: PLC0415 - either engine alone can be tested

    return Engine()


def make_core() -> EngineLike:
    """The core, which is the fast engine."""
    from oms._core.engine import Engine  # noqa: PLC0415 - either engine alone can be tested

    return Engine()


@pytest.fixture(params=[make_reference, make_core], ids=["reference", "core"])
def make_engine(request: pytest.FixtureRequest) -> Callable[[], EngineLike]:
    """Each engine in turn."""
    maker: Callable[[], EngineLike] = request.param
    return maker


def small_config(**changes: object) -> VenueConfig:
    """Two instruments, two accounts, one user."""
    config = VenueConfig(
        instruments=[
            InstrumentConfig(symbol="OAK", reference_price="12.34", phase="PRE_OPEN"),
            InstrumentConfig(symbol="ELM", tick_size="0.05", lot_size=10),
        ],
        participants=["NORTH"],
        accounts=[
            AccountConfig(firm="A", participant="NORTH", cash="1000.5", shares={"ELM": 70}),
            AccountConfig(firm="BB", participant="NORTH", all_shares=5, shares={"ELM": 0}),
        ],
        users=[UserConfig(name="anna", participant="NORTH", password="pw", accounts=["BB", "A"])],
    )
    return msgspec.structs.replace(config, **changes)


def applied(engine: EngineLike, config: VenueConfig) -> EngineLike:
    """The engine after genesis, in which nothing was refused."""
    for index, entry in enumerate(build_genesis(config, CLUSTER_ID, NOW_NS), 1):
        engine.apply(index, entry)
        kinds = {event.kind for event in unpack_events(engine.events())}
        assert EventKind.ADMIN_REJECTED not in kinds
    return engine


def test_engine_holds_what_the_configuration_says(make_engine: Callable[[], EngineLike]) -> None:
    """Whatever is lost between file and state would be found only by a trader."""
    engine = applied(make_engine(), small_config())
    directory = engine.directory()
    assert directory.cluster_id == CLUSTER_ID
    assert directory.is_day_open
    assert directory.trading_date == 20260921
    assert [item.symbol.strip() for item in directory.instruments] == ["OAK", "ELM"]
    oak, elm = directory.instruments
    assert (oak.reference_price, oak.tick_size, oak.phase) == (123_400, 100, Phase.PRE_OPEN)
    assert (elm.lot_size, elm.tick_size, elm.phase) == (10, 500, Phase.CONTINUOUS)
    assert [account.firm.strip() for account in directory.accounts] == ["A", "BB"]
    account = engine.account(1)
    assert account is not None
    assert account.cash == 10_005_000
    assert [(item.instrument_id, item.qty) for item in account.positions] == [(2, 70)]
    other = engine.account(2)
    assert other is not None
    assert [(item.instrument_id, item.qty) for item in other.positions] == [(1, 5)]


def test_administrator_always_exists(make_engine: Callable[[], EngineLike]) -> None:
    """Without session 1 and its right no one could ever change the venue."""
    directory = applied(make_engine(), small_config()).directory()
    admin, anna = directory.users
    assert admin.name.strip("\0 ") == "ADMIN"
    assert admin.entitlements[0] & Entitlement.ADMIN
    assert directory.sessions[0].session_id == 1
    assert directory.sessions[0].user_id == admin.user_id
    assert directory.sessions[0].protocol == Protocol.ADMIN
    assert 0 not in anna.entitlements
    assert sorted(anna.entitlements) == [1, 2]


def test_user_gets_a_session_with_the_first_account_as_default(
    make_engine: Callable[[], EngineLike],
) -> None:
    """An order without Firm appendage goes there."""
    session = applied(make_engine(), small_config()).directory().sessions[1]
    assert (session.user_id, session.protocol) == (2, Protocol.OUCH)
    assert session.default_account_id == 2


def test_session_wants_its_orders_canceled_only_if_the_configuration_says_so() -> None:
    """An option that decides outcomes stands in the log, and the default is no."""
    config = small_config()
    users = [
        msgspec.structs.replace(config.users[0], cancel_on_disconnect=wanted)
        for wanted in (False, True)
    ]
    for user, expected in zip(users, (0, SessionOption.CANCEL_ON_DISCONNECT), strict=True):
        made = build_genesis(msgspec.structs.replace(config, users=[user]), CLUSTER_ID, NOW_NS)
        options = [
            command.fields.get("options", 0)
            for entry in made
            for command in batch_commands(entry)
            if command.kind == "OPEN_SESSION"
        ]
        assert options == [0, expected]


def test_password_is_kept_as_salted_scrypt_of_its_upper_case(
    make_engine: Callable[[], EngineLike],
) -> None:
    """The gateway computes the same; the protocol does not know lower case."""
    user = applied(make_engine(), small_config()).directory().users[1]
    assert user.name.strip("\0 ") == "ANNA"
    assert len(user.salt) == 16
    assert user.key_hash == hash_password(b"Pw", user.salt)
    assert user.key_hash == hashlib.scrypt(b"PW", salt=user.salt, n=4096, r=8, p=1, dklen=32)


def test_salt_is_fresh_for_every_user() -> None:
    """Equal passwords must not show as equal hashes."""
    first = build_genesis(small_config(), CLUSTER_ID, NOW_NS)
    assert first != build_genesis(small_config(), CLUSTER_ID, NOW_NS)


def test_nothing_else_is_left_to_chance() -> None:
    """Equal configurations give equal logs, where the salts are given."""
    first, second = (
        build_genesis(small_config(), CLUSTER_ID, NOW_NS, hashed=lambda _: (bytes(16), bytes(32)))
        for _ in range(2)
    )
    assert first == second


def test_password_is_not_in_the_log() -> None:
    """The journal is copied to three machines and kept."""
    user = UserConfig(name="anna", participant="NORTH", password="TOPSECRET", accounts=["A"])
    data = b"".join(build_genesis(small_config(users=[user]), CLUSTER_ID, NOW_NS))
    assert b"TOPSECRET" not in data.upper()


@pytest.mark.parametrize("config", [demo_config(7), replay_config()], ids=["demo", "replay"])
def test_sample_venues_apply_and_conserve(
    make_engine: Callable[[], EngineLike], config: VenueConfig
) -> None:
    """What `oms demo` and `oms replay` start from is accepted whole, and adds up."""
    engine = applied(make_engine(), config)
    totals = engine.totals()
    assert totals.cash_issued == totals.cash_total > 0
    assert totals.shares_issued == totals.shares_total
    assert len(engine.directory().instruments) == len(config.instruments)


def test_both_engines_agree_on_the_demo_venue() -> None:
    """The first entry is where every replica starts from."""
    entries = build_genesis(demo_config(3), CLUSTER_ID, NOW_NS)
    digests = set()
    for engine in (make_reference(), make_core()):
        for index, entry in enumerate(entries, 1):
            engine.apply(index, entry)
        digests.add(engine.state_digest())
    assert len(digests) == 1


def test_large_genesis_is_cut_into_entries(make_engine: Callable[[], EngineLike]) -> None:
    """An entry has a bound; the genesis of a large venue is longer."""
    instruments = [InstrumentConfig(symbol=f"S{number}") for number in range(1_500)]
    account = AccountConfig(firm="A", participant="NORTH", all_shares=1)
    config = small_config(instruments=instruments, accounts=[account], users=[])
    entries = build_genesis(config, CLUSTER_ID, NOW_NS)
    counts = [BATCH_HEADER.unpack_from(entry)[2] for entry in entries]
    assert counts[0] == BATCH_COMMANDS_MAX
    assert len(entries) == 3
    assert entries[0][BATCH_HEADER_BYTES] == CommandKind.GENESIS
    assert all(
        len(entry) == BATCH_HEADER_BYTES + count * COMMAND_BYTES
        for entry, count in zip(entries, counts, strict=True)
    )
    assert len(applied(make_engine(), config).directory().instruments) == 1_500


def test_demo_has_eight_instruments_that_the_seed_decides() -> None:
    """A demo can be repeated; its passwords cannot be guessed."""
    one, same, other = demo_config(1), demo_config(1), demo_config(2)
    assert [item.symbol for item in one.instruments] == list(SYMBOLS)
    assert len(SYMBOLS) == 8
    assert one.instruments == same.instruments != other.instruments
    assert one.users[0].password != same.users[0].password


@pytest.mark.parametrize("phase", Phase)
def test_instrument_begins_in_the_phase_it_was_given(
    make_engine: Callable[[], EngineLike], phase: Phase
) -> None:
    """The first day opens what is CLOSED when it begins, so instruments come behind its start."""
    config = small_config(
        instruments=[
            InstrumentConfig(symbol="OAK", phase=phase.name),
            InstrumentConfig(symbol="ELM"),
        ]
    )
    directory = applied(make_engine(), config).directory()
    assert directory.is_day_open
    assert [item.phase for item in directory.instruments] == [phase, Phase.CONTINUOUS]


def test_shares_come_in_at_the_reference_price(make_engine: Callable[[], EngineLike]) -> None:
    """Else an account that was given shares shows a profit it never made."""
    config = small_config(
        instruments=[
            InstrumentConfig(symbol="OAK", reference_price="12.34"),
            InstrumentConfig(symbol="ELM", reference_price="2.5", quantity_scale=2),
            InstrumentConfig(symbol="ASH"),
        ],
        accounts=[AccountConfig(firm="A", participant="NORTH", all_shares=7, shares={"ELM": 3})],
        users=[],
    )
    account = applied(make_engine(), config).account(1)
    assert account is not None
    held = [(item.qty, item.cost, item.realised, item.unrealised) for item in account.positions]
    assert held == [(7, 7 * 123_400, 0, 0), (300, 3 * 25_000, 0, 0), (7, 0, 0, 0)]


def test_accounts_trade_with_themselves_as_the_configuration_says() -> None:
    """An account without `self_trade` may, so no command is made for it."""
    accounts = [
        AccountConfig(firm="A", participant="NORTH"),
        AccountConfig(firm="B", participant="NORTH", self_trade="newest"),
        AccountConfig(firm="C", participant="NORTH", self_trade="decrement", self_trade_group=3),
    ]
    made = build_genesis(small_config(accounts=accounts, users=[]), CLUSTER_ID, NOW_NS)
    found = [
        command.fields
        for entry in made
        for command in batch_commands(entry)
        if command.kind == "SET_SELF_TRADE"
    ]
    assert found == [{"account_id": 2, "mode": 1}, {"account_id": 3, "group": 3, "mode": 4}]


NORTH = AccountConfig(firm="A", participant="NORTH")
WRONG = {
    "twice": small_config(accounts=[NORTH, NORTH]),
    "NORTH": small_config(participants=["NORTH", "NORTH"]),
    "SOUTH": small_config(accounts=[AccountConfig(firm="A", participant="SOUTH")], users=[]),
    "ASH": small_config(
        accounts=[AccountConfig(firm="A", participant="NORTH", shares={"ASH": 1})], users=[]
    ),
    "phase": small_config(instruments=[InstrumentConfig(symbol="ELM", phase="LUNCH")]),
    "not a decimal": small_config(instruments=[InstrumentConfig(symbol="ELM", tick_size="x")]),
    "0.00001": small_config(instruments=[InstrumentConfig(symbol="ELM", tick_size="0.00001")]),
    "negative": small_config(
        accounts=[AccountConfig(firm="A", participant="NORTH", cash="-1")], users=[]
    ),
    "printable ASCII": small_config(instruments=[InstrumentConfig(symbol="ÉLM")]),
    "longer than 16": small_config(participants=["NORTH", "N" * 17]),
    "'ADMIN'": small_config(
        users=[UserConfig(name="admin", participant="NORTH", password="x", accounts=[])]
    ),
    "protocol": small_config(
        users=[UserConfig(name="a", participant="NORTH", password="x", accounts=[], protocol="UDP")]
    ),
}


@pytest.mark.parametrize("words", WRONG)
def test_contradiction_in_the_configuration_is_refused_before_anything_is_made(words: str) -> None:
    """A wrong genesis cannot be taken back: it is the first entry of the log."""
    config = WRONG[words]
    if words == "ASH":
        config = msgspec.structs.replace(config, instruments=[InstrumentConfig(symbol="ELM")])
    with pytest.raises(SettingsError, match=words):
        build_genesis(config, CLUSTER_ID, NOW_NS)


def test_defaults_of_limits_are_in_force(make_engine: Callable[[], EngineLike]) -> None:
    """The limits in `[risk]` hold for every account and session, also for those added later."""
    risk = RiskConfig(
        accounts=AccountLimitsConfig(
            order_rate=10, cancel_reserve=2, max_exposure="5.00", short_sale=False
        ),
        sessions=SessionLimitsConfig(max_open_orders=7),
    )
    directory = applied(make_engine(), small_config(risk=risk)).directory()
    of_accounts, of_sessions = directory.account_defaults, directory.session_defaults
    assert of_accounts is not None
    assert of_sessions is not None
    assert (of_accounts.order_rate, of_accounts.cancel_reserve) == (10, 2)
    assert (of_accounts.rate_window_ns, of_accounts.max_exposure) == (10**9, 50_000)
    assert of_accounts.short_sale == ShortSale.FORBIDDEN
    assert of_sessions.max_open_orders == 7
    assert all(session.limits == of_sessions for session in directory.sessions)


def test_limits_that_contradict_themselves_stop_the_start() -> None:
    """A rate that only cancels may use would refuse every order."""
    risk = RiskConfig(sessions=SessionLimitsConfig(order_rate=2, cancel_reserve=2))
    with pytest.raises(SettingsError, match="cancel_reserve must be below order_rate"):
        build_genesis(small_config(risk=risk), CLUSTER_ID, NOW_NS)


EUROS = [CurrencyConfig("USD"), CurrencyConfig("EUR", "1.08250001")]


def test_currencies_of_the_configuration(make_engine: Callable[[], EngineLike]) -> None:
    """The first is the venue's own; what names none is in it."""
    config = small_config(
        currencies=EUROS,
        instruments=[
            InstrumentConfig(symbol="OAK"),
            InstrumentConfig(symbol="ELM", currency="EUR"),
            InstrumentConfig(symbol="ASH", currency="USD"),
        ],
        accounts=[AccountConfig(firm="A", participant="NORTH", cash="5", balances={"EUR": "7.5"})],
        users=[],
    )
    engine = applied(make_engine(), config)
    directory = engine.directory()
    assert [(x.code, x.rate) for x in directory.currencies] == [
        ("USD", 100_000_000),
        ("EUR", 108_250_001),
    ]
    assert [item.currency_id for item in directory.instruments] == [1, 2, 1]
    account = engine.account(1)
    assert account is not None
    assert [(b.currency_id, b.cash) for b in account.balances] == [(1, 50_000), (2, 75_000)]


@pytest.mark.parametrize(
    ("changes", "why"),
    [
        ({"currencies": [CurrencyConfig("EUR", "1.1")]}, "so its rate must be 1"),
        ({"currencies": [CurrencyConfig("eur")]}, "three capital letters"),
        ({"currencies": [*EUROS, CurrencyConfig("JPY", "0")]}, "must be above 0"),
        ({"currencies": [*EUROS, CurrencyConfig("JPY", "0.000000001")]}, "0.00000001"),
        ({"currencies": [*EUROS, CurrencyConfig("EUR", "2")]}, "defined twice"),
        ({"instruments": [InstrumentConfig(symbol="OAK", currency="EUR")]}, "is not defined"),
        (
            {"accounts": [AccountConfig(firm="A", participant="NORTH", balances={"EUR": "1"})]},
            "is not defined",
        ),
        (
            {
                "currencies": EUROS,
                "accounts": [AccountConfig(firm="A", participant="NORTH", balances={"USD": "1"})],
            },
            "must be given as cash",
        ),
        (
            {
                "currencies": EUROS,
                "accounts": [AccountConfig(firm="A", participant="NORTH", balances={"EUR": "-1"})],
            },
            "negative",
        ),
    ],
)
def test_currencies_that_cannot_be(changes: dict[str, object], why: str) -> None:
    """The refusal has the reason, before any entry is made."""
    with pytest.raises(SettingsError, match=why):
        build_genesis(small_config(**({"users": []} | changes)), CLUSTER_ID, NOW_NS)


def test_account_has_a_longer_name_that_is_its_own(make_engine: Callable[[], EngineLike]) -> None:
    """The name cannot be another account's firm, nor a word that is a reserved word."""
    first, second = small_config().accounts
    named = msgspec.structs.replace(first, name="Pension fund, growth")
    config = small_config(accounts=[named, second])
    directory = applied(make_engine(), config).directory()
    assert [view.name.strip("\0 ") for view in directory.accounts] == [named.name, ""]
    for name, why in (
        ("BB", "account 'BB' is defined twice"),
        ("default", "is a reserved word"),
        (" A", "leading or trailing spaces"),
        ("..", "cannot be used in a URL"),
    ):
        bad = small_config(accounts=[msgspec.structs.replace(first, name=name), second])
        with pytest.raises(SettingsError, match=why):
            build_genesis(bad, CLUSTER_ID, NOW_NS)


def test_the_hashes_that_tests_reuse_are_those_of_the_product() -> None:
    hashed = reused_hashes()
    _admin, first, second = map(hashed, ("0" * 64, "pw", "pw"))
    assert first[0] != second[0]
    computed = cached_scrypt.cache_info().misses
    for salt, key_hash in (first, second):
        assert hash_password(b"pw", salt) == key_hash
    assert cached_scrypt.cache_info().misses == computed

"""Sample configurations. A seed decides instruments and prices, never a password."""

import random
from random import SystemRandom
from typing import Final

import msgspec

from oms.bounds import SOUP_PASSWORD_BYTES
from oms.config import (
    AccountConfig,
    AccountLimitsConfig,
    CapacityConfig,
    FeesConfig,
    InstrumentConfig,
    RiskConfig,
    UserConfig,
    VenueConfig,
)

SYMBOLS: Final = ("ALDER", "BIRCH", "CEDAR", "ELM", "LARCH", "MAPLE", "OAK", "ROWAN")
MAKERS: Final = ("MAKE1", "MAKE2", "MAKE3", "MAKE4")
TAKERS: Final = ("TAKE1", "TAKE2", "TAKE3", "TAKE4")
SAMPLE_SEED: Final = 0  # of a venue without a configuration
SAMPLE_RATE: Final = 40  # orders a second of all robots: enough to watch, no load
GUEST: Final = "GUEST"
GUEST_FIRM: Final = "GST"
BOT: Final = "BOT"  # This is the name of a user and of its account in the venue with coin pairs.
LETTERS: Final = "ABCDEFGHJKLMNPQRSTUVWXYZ23456789"
DEMO_ORDERS_MAX: Final = 1 << 17
HUGE: Final = 1 << 40
SMALL: Final = CapacityConfig(
    instruments_max=64,
    participants_max=64,
    accounts_max=64,
    users_max=64,
    sessions_max=64,
    positions_max=4_096,
)
# A sample venue holds 1,000 further traders, with positions in 16 instruments each.
_OF_SAMPLES: Final = CapacityConfig(
    orders_max=DEMO_ORDERS_MAX, instruments_max=64, accounts_max=1_024, positions_max=16_384
)


def random_password() -> str:
    """Ten characters, 50 bits; upper case, because the protocol ignores case."""
    return "".join(SystemRandom().choice(LETTERS) for _ in range(SOUP_PASSWORD_BYTES))


def new_login(name: str, participant: str, accounts: list[str]) -> UserConfig:
    return UserConfig(name, participant, random_password(), accounts)


def demo_config(seed: int) -> VenueConfig:
    """Build the sample configuration of ``oms demo``.

    It has eight instruments, five participants, and an account and user for each simulated trader
    and for GUEST. Self-trade prevention is off, so one user is enough to produce a fill.

    Args:
        seed: The seed for the reference prices. The passwords are always random.

    Returns:
        The configuration. The passwords are in its `users`.
    """
    prices = random.Random(seed)  # noqa: S311 - repeatable prices, not a secret
    instruments = [
        InstrumentConfig(
            symbol=symbol,
            reference_price=f"{prices.randrange(20_00, 400_00) / 100:.2f}",
            price_collar_bps=2_000,
            market_collar_bps=500,
        )
        for symbol in SYMBOLS
    ]
    houses = ("NORTH", "SOUTH", "EAST", "WEST")
    accounts = [
        AccountConfig(
            firm=f"{name[0]}{name[-1]}",
            participant=houses[number % len(houses)],
            cash="1000000000",
            all_shares=10_000_000,
            max_order_value="100000000",
        )
        for number, name in enumerate(MAKERS + TAKERS)
    ]
    accounts.append(
        AccountConfig(firm=GUEST_FIRM, participant="GUESTS", cash="1000000", all_shares=1_000)
    )
    users = [
        new_login(name, account.participant, [account.firm])
        for name, account in zip((*MAKERS, *TAKERS, GUEST), accounts, strict=True)
    ]
    return VenueConfig(
        instruments=instruments,
        participants=[*houses, "GUESTS"],
        accounts=accounts,
        users=users,
        capacity=_OF_SAMPLES,
    )


def coins_config(seed: int = 1) -> VenueConfig:
    """Build the sample configuration of ``oms up --sample coins``.

    It describes a test venue with simulated traders and the pairs BTCUSDT, ETHUSDT and SOLUSDT.
    The users BOT and GUEST each have 10,000 USDT, 1 BTC, 10 ETH and 100 SOL, and pay a fee of 0.1%.

    Args:
        seed: The seed of the simulated traders. The passwords are always random.

    Returns:
        The configuration. The passwords are in its `users`.
    """
    instruments = [
        _coin_pair("BTCUSDT", price="60000", tick_size="1", lot_size="0.0001"),
        _coin_pair("ETHUSDT", price="3000", tick_size="0.1", lot_size="0.001"),
        _coin_pair("SOLUSDT", price="150", tick_size="0.01", lot_size="0.01"),
    ]
    owners = {BOT: (BOT, "BOTS"), GUEST: (GUEST_FIRM, "GUESTS")}
    accounts = [
        AccountConfig(
            firm=firm,
            participant=participant,
            cash="10000",
            shares={"BTCUSDT": 1, "ETHUSDT": 10, "SOLUSDT": 100},
            fee_schedule=1,
        )
        for firm, participant in owners.values()
    ]
    return VenueConfig(
        instruments=instruments,
        participants=[account.participant for account in accounts],
        accounts=[*accounts, AccountConfig(firm="FEES", participant="VENUE")],
        users=[new_login(name, owner, [firm]) for name, (firm, owner) in owners.items()],
        capacity=_OF_SAMPLES,
        fees=[FeesConfig(to="FEES", maker="10", taker="10")],
        test_venue=True,
        robots=SAMPLE_RATE,
        seed=seed,
    )


def _coin_pair(symbol: str, *, price: str, tick_size: str, lot_size: str) -> InstrumentConfig:
    return InstrumentConfig(
        symbol=symbol,
        reference_price=price,
        tick_size=tick_size,
        quantity_scale=len(lot_size.partition(".")[2]),
        lot_size=lot_size,
        price_collar_bps=8_000,
        market_collar_bps=2_000,
    )


def with_logins(config: VenueConfig) -> VenueConfig:
    """Add the robots' logins and accounts to a configuration that lacks them."""
    sample = demo_config(1)
    has = {user.name.upper() for user in config.users}
    users = [user for user in sample.users if user.name not in has | {GUEST}]
    firms = {firm for user in users for firm in user.accounts}
    accounts = [account for account in sample.accounts if account.firm in firms]
    houses = dict.fromkeys(account.participant for account in accounts)
    capacity, more = config.capacity, len(users)
    return msgspec.structs.replace(
        config,
        users=[*config.users, *users],
        accounts=[*config.accounts, *accounts],
        participants=[*dict.fromkeys([*config.participants, *houses])],
        capacity=msgspec.structs.replace(
            capacity,
            participants_max=capacity.participants_max + len(houses),
            accounts_max=capacity.accounts_max + more,
            users_max=capacity.users_max + more,
            sessions_max=capacity.sessions_max + more,
        ),
    )


def replay_config(
    *, symbol: str = "AAPL", account_count: int = 4, session_count: int = 1
) -> VenueConfig:
    """One instrument without collar, and accounts too rich to be refused: only the book decides.

    Accounts are `R01`, `R02`, ...; every login (`REP01`, `REP02`, ...) may enter for all of them.
    """
    firms = [f"R{number:02d}" for number in range(1, account_count + 1)]
    return VenueConfig(
        instruments=[InstrumentConfig(symbol=symbol, market_collar_bps=10_000)],
        participants=["REPLAY"],
        accounts=[
            AccountConfig(
                firm=firm,
                participant="REPLAY",
                cash="10000000000000",
                all_shares=HUGE,
                max_order_qty=0x7FFF_FFFF,
                max_order_value="100000000000000",
                long_limit=HUGE << 2,
            )
            for firm in firms
        ],
        users=[
            new_login(f"REP{number:02d}", "REPLAY", firms) for number in range(1, session_count + 1)
        ],
        capacity=msgspec.structs.replace(SMALL, users_max=256, sessions_max=256),
        timetable="manual",  # The day is that of the recording.
        # These accounts cannot lack cash, and orders without collateral take the fast path.
        risk=RiskConfig(AccountLimitsConfig(short_collateral=False)),
    )

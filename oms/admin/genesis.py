"""The first entries of a venue's log, built from its configuration.

Called once, when a data folder is formatted; the nodes propose the entries byte for byte. GENESIS
comes first; then currencies, participants, accounts, users, sessions and grants; the first StartDay
(instruments follow it, because it opens those that are CLOSED); instruments, tick tables, deposits,
limits and fees. What the engine would refuse is refused here, by name, because a genesis entry
cannot be undone. Only hashes of passwords leave this file.
Participant 1, user 1 (`ADMIN`) and session 1 are the operator's, for `oms admin`. It uses a ZeroMQ
key and never a password, so the administrator's password hash is random and matches nothing.
"""

import os
import typing
from collections.abc import Callable, Sequence
from typing import Final

import msgspec

from oms.admin import reserved_account
from oms.admin.default_limits import configured_sizes
from oms.admin.fix_sessions import check_security_ids, fix_sessions
from oms.admin.holdings import deposits
from oms.admin.instruments import UNSIGNED, add_instrument, ascii_name, isins, known, tick_tables
from oms.admin.limits_and_fees import (
    day_limits,
    default_limits,
    fee_schedules,
    followed_sizes,
    own_limits,
    self_trades,
    short_collateral,
)
from oms.admin.trading_day import trading_day
from oms.bounds import (
    BATCH_COMMANDS_MAX,
    CURRENCY_RATE_MAX,
    CURRENCY_RATE_ONE,
    FIRM_BYTES,
    PAYMENT_KEYS_MAX,
    USER_NAME_BYTES_MAX,
)
from oms.config import (
    SESSIONS_MOST,
    AccountConfig,
    AccountLimitsConfig,
    CapacityConfig,
    CurrencyConfig,
    UserConfig,
    VenueConfig,
    refused_config,
    venue_config,
)
from oms.messages import admin_commands as ac
from oms.messages import commands as c
from oms.messages.decimals import to_currency_rate
from oms.messages.enums import Entitlement, Protocol, SessionOption
from oms.messages.packing import pack_batch
from oms.messages.passwords import SALT_BYTES, hash_password
from oms.messages.records import RULES_KNOWN
from oms.messages.rule_versions import RULES_LASTING_KEYS

RULE_VERSION: Final = RULES_KNOWN
OPERATOR: Final = "VENUE"
ADMIN_NAME: Final = "ADMIN"
ACCOUNT_NAME_BYTES_MAX: Final = 32
_MEANS_MORE: Final = ("venue", "default")  # instead of an account's name, in commands
ADMIN_USER_ID: Final = 1
ADMIN_SESSION_ID: Final = 1
OWN_ACCOUNT: Final = (
    Entitlement.ENTER | Entitlement.CANCEL | Entitlement.DROP_COPY | Entitlement.READ
)
ROLES: Final = {"admin": Entitlement.ADMIN, "risk": Entitlement.RISK, "read": Entitlement.READ}
Hashed = Callable[[str], tuple[bytes, bytes]]  # makes a password's salt and hash


class Gateway(typing.Protocol):
    """A gateway of the new venue."""

    @property
    def name(self) -> str:
        """The gateway's name."""

    @property
    def protocol(self) -> Protocol:
        """The protocol of its clients' sessions."""


def with_salt(password: str) -> tuple[bytes, bytes]:
    """A new salt, and the password's hash: what the log has of a password."""
    salt = os.urandom(SALT_BYTES)
    return salt, hash_password(password.encode(), salt)


def build_genesis(
    config: VenueConfig, cluster_id: int, now_ns: int, *, gateways: Sequence[Gateway] = (),
    hashed: Hashed = with_salt,
) -> list[bytes]:  # fmt: skip
    """The packed entries, tried on an engine. Random only by `hashed`. Raises: SettingsError."""
    commands = genesis_commands(config, cluster_id, now_ns, gateways=gateways, hashed=hashed)
    return pack_genesis(commands, now_ns)


def genesis_commands(
    config: VenueConfig, cluster_id: int, now_ns: int, *, gateways: Sequence[Gateway] = (),
    hashed: Hashed = with_salt,
) -> list[c.Command]:  # fmt: skip
    """The commands of the first entries, GENESIS first. Each user with a session for OUCH also gets
    one for each protocol of `gateways`. Raises: SettingsError.
    """
    config = venue_config(config)  # checks one that was made in Python, too
    try:
        _check_capacity(config)
        commands = _commands_after_genesis(config, now_ns, hashed)
        sessions = [one for one in commands if isinstance(one, ac.OpenSession)]
        others = sessions_for(gateways, sessions, len(sessions) + 1)
        others += _configured_fix_sessions(config, [*sessions, *others])
        commands += others
        commands += reserved_account.for_rules(config, commands)
        check_security_ids(config)
    except ValueError as error:
        raise refused_config(str(error)) from error
    # The capacity is raised for the other protocols' sessions: existing files remain valid.
    sessions_max = min(config.capacity.sessions_max + len(others), SESSIONS_MOST)
    sizes = msgspec.structs.asdict(config.capacity) | {"sessions_max": sessions_max}
    if sizes["payment_keys_max"] == PAYMENT_KEYS_MAX:
        del sizes["payment_keys_max"]  # Every rule version accepts 0, which means the default.
    genesis = c.Genesis(
        cluster_id=cluster_id, rule_version=RULE_VERSION, records_following=len(commands), **sizes
    )
    return [genesis, *commands]


def _configured_fix_sessions(
    config: VenueConfig, sessions: Sequence[ac.OpenSession]
) -> list[ac.OpenSession]:
    """Return the sessions of `[fix]`, after any default FIX sessions that the users still lack.

    `oms gateway add` would give no default session to a user who has a configured one.
    """
    if not config.fix.sessions:
        return []
    with_fix = {one.user_id for one in sessions if one.protocol == Protocol.FIX}
    lacking = [
        one for one in sessions if one.protocol == Protocol.OUCH and one.user_id not in with_fix
    ]
    defaults = [
        msgspec.structs.replace(client_session(one, Protocol.FIX), opened_session_id=number)
        for number, one in enumerate(lacking, len(sessions) + 1)
    ]
    user_ids = _number_names([ADMIN_NAME, *(user.name.upper() for user in config.users)], "user")
    return [*defaults, *fix_sessions(config, user_ids, len(sessions) + len(defaults) + 1)]


def pack_genesis(commands: list[c.Command], now_ns: int) -> list[bytes]:
    return [
        pack_batch(now_ns, commands[start : start + BATCH_COMMANDS_MAX])
        for start in range(0, len(commands), BATCH_COMMANDS_MAX)
    ]


def add_currency(config: CurrencyConfig, currency_id: int) -> ac.AddCurrency:
    what = f"currency {config.code}"
    if not (config.code.isascii() and config.code.isalpha() and config.code.isupper()):
        raise ValueError(f"{what}: the code must be three capital letters")
    rate = to_currency_rate(config.rate, f"{what}, rate")
    if not 1 <= rate <= CURRENCY_RATE_MAX:
        raise ValueError(
            f"{what}: the rate {config.rate} must be above 0 and within the supported range"
        )
    return ac.AddCurrency(*UNSIGNED, currency_id, config.code.encode(), rate)


def add_account(
    config: AccountConfig, account_id: int, participant_id: int, defaults: AccountLimitsConfig
) -> ac.AddAccount:
    what = f"account {config.firm}"
    if config.name in _MEANS_MORE:
        raise ValueError(f"{what}, name: {config.name!r} is a reserved word of `oms admin`")
    name = b""
    if config.name:
        name = ascii_name(config.name, f"{what}, name", ACCOUNT_NAME_BYTES_MAX)
    return ac.AddAccount(
        *UNSIGNED,
        account_id=account_id,
        participant_id=participant_id,
        firm=ascii_name(config.firm, what, FIRM_BYTES),
        **configured_sizes(defaults, config),
        name=name,
    )


def add_user(
    name: str,
    password: str,
    user_id: int,
    participant_id: int,
    signature: tuple[int, int, int, int] = UNSIGNED,
    *,
    hashed: Hashed = with_salt,
) -> ac.AddUser:
    salt, key_hash = hashed(password)
    return ac.AddUser(
        *signature,
        user_id=user_id,
        participant_id=participant_id,
        name=ascii_name(name.upper(), f"user {name}", USER_NAME_BYTES_MAX),
        salt=salt,
        key_hash=key_hash,
    )


def _check_capacity(config: VenueConfig) -> None:
    capacity: CapacityConfig = config.capacity
    if capacity.payment_keys_max != PAYMENT_KEYS_MAX and RULE_VERSION < RULES_LASTING_KEYS:
        msg = f"capacity, payment_keys_max: this key requires rule version {RULES_LASTING_KEYS}"
        raise ValueError(msg)
    for what, count, most in (
        ("instruments", len(config.instruments), capacity.instruments_max),
        ("accounts", len(config.accounts), capacity.accounts_max),
        ("participants", len(config.participants) + 1, capacity.participants_max),
        ("users", len(config.users) + 1, capacity.users_max),
        ("sessions", len(config.users) + 1, capacity.sessions_max),
        ("currencies", max(1, len(config.currencies)), capacity.currencies_max),
    ):
        if count > most:
            own = ", including the operator's own" if count > len(getattr(config, what, [])) else ""
            msg = f"capacity, {what}_max: {most} is too small for {count} {what}{own}"
            raise ValueError(msg)


def _commands_after_genesis(config: VenueConfig, now_ns: int, hashed: Hashed) -> list[c.Command]:
    participants = {OPERATOR: 1}
    for name in config.participants:
        if name in participants:
            raise ValueError(
                f"participant {name!r} is defined twice, or is the operator's reserved name"
            )
        participants[name] = len(participants) + 1
    account_ids = _number_names([account.firm for account in config.accounts], "account")
    _number_names([*account_ids, *(one.name for one in config.accounts if one.name)], "account")
    symbols = _number_names([item.symbol for item in config.instruments], "instrument")
    currencies = _number_names([item.code for item in config.currencies], "currency")
    if (
        config.currencies
        and to_currency_rate(config.currencies[0].rate, "rate") != CURRENCY_RATE_ONE
    ):
        raise ValueError(
            f"currency {config.currencies[0].code} is the first currency, so its rate must be 1"
        )
    _number_names([ADMIN_NAME, *(user.name.upper() for user in config.users)], "user")
    instruments = {
        item.symbol: add_instrument(
            item,
            symbols[item.symbol],
            currency_id=(
                known(currencies, item.currency, f"instrument {item.symbol}, currency")
                if item.currency
                else 0
            ),
        )
        for item in config.instruments
    }
    trading_date, midnight_ns = trading_day(now_ns, config.time_zone)
    return [
        *(add_currency(item, currencies[item.code]) for item in config.currencies),
        *(
            ac.AddParticipant(
                *UNSIGNED,
                participant_id=number,
                name=ascii_name(name, "participant", USER_NAME_BYTES_MAX),
            )
            for name, number in participants.items()
        ),
        *(
            add_account(
                item,
                account_ids[item.firm],
                known(participants, item.participant, f"account {item.firm}, participant"),
                config.risk.accounts,
            )
            for item in config.accounts
        ),
        *_user_commands(config.users, participants, account_ids, hashed),
        ac.StartDay(*UNSIGNED, trading_date=trading_date, midnight_ns=midnight_ns),
        *instruments.values(),
        *isins(config.instruments, symbols),
        *tick_tables(config.tick_tables, config.instruments, symbols),
        *deposits(config, account_ids, currencies, instruments),
        *default_limits(config.risk),
        *followed_sizes(config.accounts, account_ids),
        *own_limits(config.accounts, account_ids),
        *day_limits(config, account_ids),
        *short_collateral(config, account_ids),
        *self_trades(config.accounts, account_ids),
        *fee_schedules(config.fees, config.accounts, account_ids),
    ]


def _user_commands(
    users: list[UserConfig], participants: dict[str, int], account_ids: dict[str, int],
    hashed: Hashed,
) -> list[c.Command]:  # fmt: skip
    added: list[c.Command] = [
        add_user(ADMIN_NAME, os.urandom(32).hex(), ADMIN_USER_ID, 1, hashed=hashed)
    ]
    sessions: list[c.Command] = [
        ac.OpenSession(*UNSIGNED, ADMIN_SESSION_ID, ADMIN_USER_ID, 0, Protocol.ADMIN)
    ]
    grants: list[c.Command] = [
        ac.Grant(*UNSIGNED, ADMIN_USER_ID, 0, Entitlement.ADMIN | Entitlement.READ)
    ]
    for number, user in enumerate(users, ADMIN_USER_ID + 1):
        if user.protocol not in Protocol.__members__:
            msg = f"user {user.name}: protocol {user.protocol!r} is not supported; use OUCH"
            raise ValueError(msg)
        what = f"user {user.name}"
        firms = [known(account_ids, firm, f"{what}, accounts") for firm in user.accounts]
        participant = known(participants, user.participant, f"{what}, participant")
        if not user.password.isascii() or not user.password.isprintable() or " " in user.password:
            raise ValueError(f"{what}, password: must be printable ASCII without spaces")
        added.append(add_user(user.name, user.password, number, participant, hashed=hashed))
        default = firms[0] if firms else 0
        options = SessionOption.CANCEL_ON_DISCONNECT if user.cancel_on_disconnect else 0
        sessions.append(
            ac.OpenSession(
                *UNSIGNED, number, number, default, Protocol[user.protocol], int(options)
            )
        )
        grants += [ac.Grant(*UNSIGNED, number, firm, OWN_ACCOUNT) for firm in firms]
        if user.role:
            grants.append(ac.Grant(*UNSIGNED, number, 0, _role_of(user)))
    return [*added, *sessions, *grants]


def _role_of(user: UserConfig) -> Entitlement:
    if user.role not in ROLES:
        raise ValueError(f"user {user.name}, role: {user.role!r} is not one of {', '.join(ROLES)}")
    if Protocol[user.protocol] not in {Protocol.OUCH, Protocol.HTTP}:
        raise ValueError(
            f"user {user.name}, role: a role requires an HTTP session, so the protocol must be"
            " OUCH or HTTP"
        )
    return ROLES[user.role]


def sessions_for(
    gateways: Sequence[Gateway], sessions: Sequence[ac.OpenSession], first_id: int
) -> list[ac.OpenSession]:
    """The further sessions that gateways need: for each OUCH session one of the same user in each
    of their protocols, and one of its own for a gateway that sends its clients' requests itself.
    They are numbered from `first_id` on.
    """
    found: list[ac.OpenSession] = []
    by_ouch = [one for one in sessions if one.protocol == Protocol.OUCH]
    for protocol in dict.fromkeys(one.protocol for one in gateways):
        if protocol != Protocol.OUCH:
            found += [client_session(one, protocol) for one in by_ouch]
    for gateway in gateways:
        if gateway.protocol == Protocol.HTTP:
            own = ac.OpenSession(
                *UNSIGNED, 0, ADMIN_USER_ID, 0, Protocol.HTTP, SessionOption.ASKS_FOR_OTHERS,
                name=gateway.name.encode(),
            )  # fmt: skip
            found.append(own)
    return [
        msgspec.structs.replace(one, opened_session_id=number)
        for number, one in enumerate(found, first_id)
    ]


def client_session(session: ac.OpenSession, protocol: Protocol) -> ac.OpenSession:
    """The same user's session for another protocol; HTTP has no disconnect to cancel on."""
    options = 0
    if protocol == Protocol.FIX:
        options = session.options | SessionOption.NUMBERS_LOGINS
    return msgspec.structs.replace(session, protocol=int(protocol), options=options)


def _number_names(names: list[str], what: str) -> dict[str, int]:
    numbers: dict[str, int] = {}
    for name in names:
        if name in {".", ".."}:
            raise ValueError(
                f"{what} {name!r}: this name is not allowed, because it cannot be used in a URL"
            )
        if name in numbers:
            raise ValueError(f"{what} {name!r} is defined twice")
        numbers[name] = len(numbers) + 1
    return numbers

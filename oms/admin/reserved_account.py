"""The commands that create the counterparty's account, user and session. Pure.

Called by genesis if the configuration has standing rules, and otherwise at the counterparty's first
action. A venue that does not use the counterparty therefore has none of the three. The user has no
password and no session that a gateway serves, so only the venue's owner can act as this user.
"""

from collections.abc import Collection, Sequence
from decimal import Decimal
from itertools import chain, count
from typing import Final, NamedTuple

from oms.admin.instruments import UNSIGNED
from oms.bounds import MONEY_MAX, ORDER_QTY_MAX
from oms.config import VenueConfig, refused_config
from oms.config.standing_rules import REST, CounterpartyRule
from oms.messages import admin_commands as ac
from oms.messages import commands as c
from oms.messages.decimals import in_own_context
from oms.messages.enums import Entitlement, Protocol
from oms.messages.passwords import KEY_BYTES, SALT_BYTES
from oms.messages.reasons import OUCH_REJECT_CODE
from oms.messages.views import Directory, SessionView

USER: Final = "COUNTERPARTY"  # A configured user's name has at most six characters.
FIRM: Final = "CPTY"
ACCOUNT_NAME: Final = "test-counterparty"
POSITION_MAX: Final = 1 << 50
_OPERATOR_ID: Final = 1
_TRADES: Final = Entitlement.ENTER | Entitlement.CANCEL | Entitlement.READ


class Numbers(NamedTuple):
    """The IDs of the counterparty."""

    account_id: int
    user_id: int
    session_id: int


def session_of(directory: Directory) -> SessionView | None:
    """Return the counterparty's session, or None if it has not been created."""
    users = {one.user_id for one in directory.users if one.name == USER}
    own = (one for one in directory.sessions if one.user_id in users)
    return next((one for one in own if one.protocol == Protocol.ADMIN), None)


def missing(directory: Directory) -> list[ac.AdminCommand]:
    """Return the commands that have not been applied yet, so that a creation can be resumed."""
    account = next((one for one in directory.accounts if one.name == ACCOUNT_NAME), None)
    user = next((one for one in directory.users if one.name == USER), None)
    session = session_of(directory)
    numbers = Numbers(
        account.account_id if account else len(directory.accounts) + 1,
        user.user_id if user else len(directory.users) + 1,
        session.session_id if session else len(directory.sessions) + 1,
    )
    exists = {ac.AddAccount: account, ac.AddUser: user, ac.OpenSession: session}
    granted = user.entitlements if user else {}
    return [
        one
        for one in _commands(numbers, {one.firm for one in directory.accounts})
        if exists.get(type(one)) is None
        and not (isinstance(one, ac.Grant) and granted.get(one.account_id) == one.entitlements)
    ]


def for_rules(config: VenueConfig, earlier: Sequence[c.Command]) -> list[ac.AdminCommand]:
    """Return what follows the `earlier` commands of a genesis. Raises: ValueError for a rule."""
    if not config.counterparty:
        return []
    for number, rule in enumerate(config.counterparty, 1):
        _check_rule(rule, config, f"counterparty rule {number}")
    kinds = ac.AddAccount, ac.AddUser, ac.OpenSession
    numbers = Numbers(*(sum(isinstance(one, kind) for one in earlier) + 1 for kind in kinds))
    return _commands(numbers, {one.firm for one in config.accounts})


def _commands(numbers: Numbers, firms: Collection[str]) -> list[ac.AdminCommand]:
    account_id, user_id, session_id = numbers
    codes = chain([FIRM], (f"{number:04}" for number in count(1)))
    firm = next(code for code in codes if code not in firms)
    return [
        ac.AddAccount(
            *UNSIGNED, account_id, _OPERATOR_ID, firm.encode(), max_order_qty=ORDER_QTY_MAX,
            max_order_value=MONEY_MAX, long_limit=POSITION_MAX, short_limit=POSITION_MAX,
            name=ACCOUNT_NAME.encode(),
        ),
        # No password has a hash of zeros.
        ac.AddUser(
            *UNSIGNED, user_id, _OPERATOR_ID, USER.encode(), bytes(SALT_BYTES), bytes(KEY_BYTES)
        ),
        ac.OpenSession(*UNSIGNED, session_id, user_id, account_id, Protocol.ADMIN),
        ac.Grant(*UNSIGNED, user_id, account_id, _TRADES),
        ac.Grant(*UNSIGNED, user_id, 0, Entitlement.ADMIN),
    ]  # fmt: skip


@in_own_context
def _check_rule(rule: CounterpartyRule, config: VenueConfig, what: str) -> None:
    instruments = [one for one in config.instruments if rule.symbol in {"", one.symbol}]
    if rule.symbol and not instruments:
        raise ValueError(f"{what}, symbol: there is no instrument {rule.symbol!r}")
    if rule.user and rule.user.upper() not in {one.name.upper() for one in config.users}:
        raise ValueError(f"{what}, user: there is no user {rule.user!r}")
    if rule.reject_cancel.upper() not in {"", *(reason.name for reason in OUCH_REJECT_CODE)}:
        raise ValueError(f"{what}, reject_cancel: {rule.reject_cancel!r} is not a reject reason")
    for qty in map(str, rule.fills):
        is_fixed = qty != REST and not qty.endswith("%")
        if is_fixed and all(Decimal(qty) % Decimal(one.lot_size) for one in instruments):
            whose = rule.symbol or "any instrument"
            raise ValueError(f"{what}, fills: {qty} is not a multiple of the lot size of {whose}")


def check_robots(config: VenueConfig) -> None:
    """Raises: InvalidConfiguration if a rule would also apply to simulated traders' orders."""
    for number, rule in enumerate(config.counterparty, 1):
        if not rule.user:
            raise refused_config(
                f"counterparty rule {number}: `user` is required in a venue with simulated traders"
            )

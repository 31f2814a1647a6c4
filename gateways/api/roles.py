"""The role of a request's user: administrator, risk officer or auditor.

A role is a grant on account 0, and is looked up for each request, so its removal takes effect for
existing tokens. The engine decides about every change. These checks limit what a role may read.
"""

from collections.abc import Sequence
from enum import StrEnum
from typing import Final

from oms.gateways.api.auth.token_seals import is_sealed
from oms.gateways.api.calls import Call
from oms.gateways.api.names import Asker, Names
from oms.gateways.api.schema.problems import Refusal
from oms.messages.enums import Entitlement


class Role(StrEnum):
    """What a user may do beyond the user's own accounts."""

    ADMINISTRATOR = "ADMINISTRATOR"
    RISK_OFFICER = "RISK_OFFICER"
    AUDITOR = "AUDITOR"


_GRANTS: Final = {
    Role.ADMINISTRATOR: Entitlement.ADMIN,
    Role.RISK_OFFICER: Entitlement.RISK,
    Role.AUDITOR: Entitlement.READ,
}


def roles_of(asker: Asker) -> list[Role]:
    """Return the user's roles, beginning with the one that may change the most."""
    return [role for role, grant in _GRANTS.items() if asker.may(0, grant)]


def require_role(asker: Asker, *allowed: Role) -> None:
    """Raise FORBIDDEN unless the user has one of these roles, or any role if none is given."""
    allowed = allowed or tuple(Role)
    if not any(role in allowed for role in roles_of(asker)):
        raise Refusal("FORBIDDEN", f"one of these roles is required: {', '.join(allowed)}")


def require_administration(call: Call) -> None:
    """Raise a Refusal unless this gateway may administer, and can trust the request's login."""
    check_administration(call, call.logins.identity.seal_keys())


def check_administration(call: Call, keys: Sequence[bytes]) -> None:
    """Do the checks of `require_administration` with these keys for seals."""
    gateway = call.venue.gateway
    if not keys:
        text = f"the venue's owner can enable it with `oms gateway administration {gateway} on`"
        raise Refusal("ADMINISTRATION_OFF", f"administration is off at gateway {gateway}; {text}")
    if isinstance(call.who, Refusal):
        raise call.who
    if not call.signed and not is_sealed(call.who.token, keys):
        text = "the token was not issued by an administering gateway; log in again at this gateway"
        raise Refusal("UNKNOWN_CREDENTIALS", text)


def oversees_all(asker: Asker) -> bool:
    return asker.may(0, Entitlement.ADMIN | Entitlement.READ)


def oversees(asker: Asker, participant_id: int) -> bool:
    """Whether the user's role covers the accounts and users of this participant."""
    is_own = participant_id == asker.user.participant_id
    return oversees_all(asker) or (is_own and asker.may(0, Entitlement.RISK))


def overseen_accounts(asker: Asker, names: Names) -> list[int]:
    """Return the IDs of the accounts that the user's role may read."""
    accounts = names.directory.accounts
    return [one.account_id for one in accounts if oversees(asker, one.participant_id)]

"""The operations that disable and enable a user.

The status is a field of its own in the engine, so no change of a password, a permission or a kill
switch affects it. Both operations can be repeated, which completes an interrupted one.
"""

from typing import Final

from oms.admin import credentials
from oms.admin.common_fields import User
from oms.admin.instruments import UNSIGNED
from oms.admin.invalid import wrong
from oms.admin.operation import About, Facts, Operation, Plan, Result, Step
from oms.messages import admin_commands as ac
from oms.messages.enums import Protocol
from oms.messages.records import RULES_OF_USER_STATUS
from oms.messages.views import UserView

STAYS_DISABLED: Final = "the user stays disabled until `oms admin user enable`"


class DisableUser(Operation[Result], frozen=True, kw_only=True):
    """Disable a user, end their sessions, and cancel their open orders.

    The user cannot log in until `oms admin user enable`. All tokens, API keys, Ed25519 keys and
    feed keys are revoked permanently. The password, permissions, cash and positions are kept.

    Example: oms admin user disable ANNA
    """

    about = About(
        name="disable-user",
        words="user disable",
        group="Users",
        arguments=("user",),
        is_destructive=True,
    )

    user: User

    def plan(self, facts: Facts) -> Plan[Result]:
        facts.names.require_rules(RULES_OF_USER_STATUS)
        user, name = facts.names.user(self.user), self.user.upper()
        sessions = [one for one in facts.directory.sessions if one.user_id == user.user_id]
        if any(one.protocol == Protocol.ADMIN for one in sessions):
            raise wrong(f"cannot disable {name}", "the venue itself acts as this user", "user")
        # The status comes first, so that no new order can follow the cancels.
        sentence = f"{name} was already disabled" if user.is_disabled else f"disabled {name}"
        steps = [Step([ac.SetUserStatus(*UNSIGNED, user.user_id, 1)], sentence)]
        if cancels := [ac.AdminMassCancel(*UNSIGNED, one.session_id) for one in sessions]:
            steps.append(Step(cancels, f"canceled all open orders of {name}"))
        return Plan([*steps, *_revoke_keys(user, name)], Result())


class EnableUser(Operation[Result], frozen=True, kw_only=True):
    """Let a disabled user log in again.

    The user's password works again. Earlier tokens and keys stay revoked.

    Example: oms admin user enable ANNA
    """

    about = About(name="enable-user", words="user enable", group="Users", arguments=("user",))

    user: User

    def plan(self, facts: Facts) -> Plan[Result]:
        facts.names.require_rules(RULES_OF_USER_STATUS)
        user, name = facts.names.user(self.user), self.user.upper()
        commands = [ac.SetUserStatus(*UNSIGNED, user.user_id, 0)]
        if not user.is_disabled:
            return Plan([Step(commands, f"{name} was already enabled")], Result())
        # Keys are left only if the disabling was interrupted.
        return Plan([*_revoke_keys(user, name), Step(commands, f"enabled {name}")], Result())


def _revoke_keys(user: UserView, name: str) -> list[Step]:
    commands = [
        credentials.remove(user.user_id, one.place)
        for one in user.credentials
        if one.kind not in credentials.PASSWORDS
    ]
    keys = "1 key" if len(commands) == 1 else f"{len(commands)} keys"
    return [Step(commands, f"revoked {keys} of {name}")] if commands else []

"""Decides which operations, accounts and users lie within a role. Pure."""

from typing import Final

from msgspec.structs import replace

from oms.admin.operation import Role as LeastRole
from oms.gateways.api.names import Asker
from oms.gateways.api.roles import Role, oversees
from oms.messages.views import Directory

# The roles that may perform an operation, by the least role in its definition.
ROLES_FOR: Final = {
    LeastRole.RISK: (Role.ADMINISTRATOR, Role.RISK_OFFICER),
    LeastRole.ADMIN: (Role.ADMINISTRATOR,),
}


def visible_directory(asker: Asker, directory: Directory) -> Directory:
    """Return the directory without the parties that the user's role does not cover."""
    users = [one for one in directory.users if oversees(asker, one.participant_id)]
    user_ids = {one.user_id for one in users}
    return replace(
        directory,
        participants=[one for one in directory.participants if oversees(asker, one.participant_id)],
        accounts=[one for one in directory.accounts if oversees(asker, one.participant_id)],
        users=users,
        sessions=[one for one in directory.sessions if one.user_id in user_ids],
    )

"""Administer a venue from Python.

Start with `Administrator`, which `LocalVenue.administrator` and `Market.administrator` return. The
other names are its results and errors. Each name is imported when it is first used.
"""

from typing import TYPE_CHECKING

from oms.runtime.lazy_names import lazy_names

if TYPE_CHECKING:
    from oms.admin.administrator import Administrator
    from oms.admin.defined.instruments import InstrumentAdded
    from oms.admin.defined.keys import ApiKeyAdded, PasswordSet
    from oms.admin.defined.members import AccountAdded, ParticipantAdded, TraderAdded
    from oms.admin.defined.money import Posted
    from oms.admin.defined.queries import Credential, Credentials, OpenOrders, RiskState
    from oms.admin.defined.sessions import SessionAdded
    from oms.admin.defined.trading import DayStarted
    from oms.admin.defined.users import UserAdded
    from oms.admin.invalid import InvalidField
    from oms.admin.operation import Result
    from oms.admin.session import AdminRejected
    from oms.messages.views import Directory, Totals

__all__ = [
    "AccountAdded", "AdminRejected", "Administrator", "ApiKeyAdded", "Credential", "Credentials",
    "DayStarted", "Directory", "InstrumentAdded", "InvalidField", "OpenOrders", "ParticipantAdded",
    "PasswordSet", "Posted", "Result", "RiskState", "SessionAdded", "Totals", "TraderAdded",
    "UserAdded",
]  # fmt: skip

_NAMES_BY_MODULE = {
    "oms.admin.administrator": ("Administrator",),
    "oms.admin.defined.instruments": ("InstrumentAdded",),
    "oms.admin.defined.keys": ("ApiKeyAdded", "PasswordSet"),
    "oms.admin.defined.members": ("AccountAdded", "ParticipantAdded", "TraderAdded"),
    "oms.admin.defined.money": ("Posted",),
    "oms.admin.defined.queries": ("Credential", "Credentials", "OpenOrders", "RiskState"),
    "oms.admin.defined.sessions": ("SessionAdded",),
    "oms.admin.defined.trading": ("DayStarted",),
    "oms.admin.defined.users": ("UserAdded",),
    "oms.admin.invalid": ("InvalidField",),
    "oms.admin.operation": ("Result",),
    "oms.admin.session": ("AdminRejected",),
    "oms.messages.views": ("Directory", "Totals"),
}

__getattr__, __dir__ = lazy_names(__name__, _NAMES_BY_MODULE)

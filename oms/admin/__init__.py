"""Administer a venue from Python.

Start with `Administrator`, which `LocalVenue.administrator` and `Market.administrator` return. The
other names are its results and errors. Each name is imported when it is first used.
"""

lazy from oms.admin.administrator import Administrator
lazy from oms.admin.defined.instruments import InstrumentAdded
lazy from oms.admin.defined.keys import ApiKeyAdded, PasswordSet
lazy from oms.admin.defined.members import AccountAdded, ParticipantAdded, TraderAdded
lazy from oms.admin.defined.money import Posted
lazy from oms.admin.defined.queries import Credential, Credentials, OpenOrders, RiskState
lazy from oms.admin.defined.sessions import SessionAdded
lazy from oms.admin.defined.trading import DayStarted
lazy from oms.admin.defined.users import UserAdded
lazy from oms.admin.invalid import InvalidField
lazy from oms.admin.operation import Result
lazy from oms.admin.session import AdminRejected
lazy from oms.messages.views import Directory, Totals

__all__ = [
    "AccountAdded", "AdminRejected", "Administrator", "ApiKeyAdded", "Credential", "Credentials",
    "DayStarted", "Directory", "InstrumentAdded", "InvalidField", "OpenOrders", "ParticipantAdded",
    "PasswordSet", "Posted", "Result", "RiskState", "SessionAdded", "Totals", "TraderAdded",
    "UserAdded",
]  # fmt: skip

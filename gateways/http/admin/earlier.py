"""Reconstructs the directory with which an operation was planned, to derive its result again. Pure.

The log keeps an act's outcome, but not its result, such as the ID of a new user. IDs are dense and
never reused, so the directory without the new objects and their successors yields the same plan.
"""

from collections.abc import Iterator
from typing import Final

from msgspec.structs import replace

from oms.admin.defined import instruments, keys, members, sessions, trading, users
from oms.admin.names import BLANKS, Names
from oms.admin.new_names import account_names, default_account_name
from oms.admin.operation import Operation, Result
from oms.messages.views import Directory

# Another plan of these operations would have a different key or date.
_NOT_DERIVABLE: Final = (keys.AddApiKey, trading.StartDay)


def directories_before(operation: Operation[Result], now: Directory) -> Iterator[Directory]:
    """Yield the candidates. The right one yields as many commands as were applied.

    Raises:
        InvalidField: An object that the operation has added cannot be found.
    """
    match operation:
        case members.AddParticipant(name=name):
            yield _before_participant(now, Names(now).participant_id(name))
        case members.AddAccount(account=code):
            yield _before_account(now, code)
        case users.AddUser(name=name):
            yield _before_user(now, name)
        case members.AddTrader(name=name, account=code):
            if code := code or _default_account(now, name):
                before = _before_account(_before_user(now, name), code)
                yield before
                yield _before_participant(before, Names(now).account(code).participant_id)
        case instruments.AddInstrument(symbol=symbol):
            count = Names(now).instrument(symbol).instrument_id - 1
            yield replace(now, instruments=now.instruments[:count])
        case sessions.AddSession(name=name, user=user):
            named = [one for one in Names(now).sessions(user) if one.name.strip(BLANKS) == name]
            if len(named) == 1:
                yield replace(now, sessions=now.sessions[: named[0].session_id - 1])
        case _ if not isinstance(operation, _NOT_DERIVABLE):
            yield now


def _default_account(now: Directory, name: str) -> str:
    """Return the account that was named after a trader, or nothing if that is no longer certain."""
    user, taken, found = Names(now).user(name), set[str](), []
    for one in now.accounts:
        code = one.firm.strip(BLANKS)
        is_own = one.participant_id == user.participant_id and one.account_id in user.entitlements
        if is_own and code == default_account_name(name, taken):
            found.append(code)
        taken |= account_names([one])
    return found[0] if len(found) == 1 else ""


def _before_participant(now: Directory, number: int) -> Directory:
    earlier = [one for one in now.participants if one.participant_id < number]
    return replace(now, participants=earlier)


def _before_account(now: Directory, code: str) -> Directory:
    return replace(now, accounts=now.accounts[: Names(now).account(code).account_id - 1])


def _before_user(now: Directory, name: str) -> Directory:
    user_id, first = Names(now).user(name).user_id, Names(now).sessions(name)[0].session_id
    return replace(now, users=now.users[: user_id - 1], sessions=now.sessions[: first - 1])

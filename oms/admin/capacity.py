"""Checks that the venue's tables can hold what a sequence of commands adds. Pure.

Called before the first of several commands is sent, because a rejection does not undo the earlier
ones. A leader of an older release reports no capacities, so only its engine can check them.
"""

from collections import Counter
from collections.abc import Sequence

from oms.admin.operation import Facts, Read
from oms.admin.refused_commands import CAPACITY_HINT, CAPACITY_PAGE, TABLES, fixed_capacity
from oms.admin.session import AdminRejected
from oms.messages import admin_commands as ac
from oms.messages import link, views
from oms.messages.reasons import RejectReason


def check_capacity(facts: Facts, commands: Sequence[ac.AdminCommand]) -> None:
    """Raise AdminRejected unless all commands fit. A single command is left to the engine."""
    if len(commands) > 1 and (found := shortages(facts, commands)):
        error = AdminRejected(
            what="the venue has too little capacity, so nothing was changed",
            why=f"{RejectReason.CAPACITY.name}: {'; '.join(found)}",
            do=CAPACITY_HINT,
            read=CAPACITY_PAGE,
        )
        error.reason = RejectReason.CAPACITY
        raise error


def shortages(facts: Facts, commands: Sequence[ac.AdminCommand]) -> list[str]:
    """Describe each table that is too small.

    Each deposit of shares counts as a new position. If there is one, `facts` must contain the
    responses to `position_reads`.
    """
    directory = facts.directory
    needed = Counter(TABLES.get(type(command)) for command in commands)
    positions = {one.account_id: len(one.positions) for one in facts.views(views.AccountView)}
    used = {
        "instruments": len(directory.instruments),
        "participants": len(directory.participants),
        "accounts": len(directory.accounts),
        "users": len(directory.users),
        "sessions": len(directory.sessions),
        "positions": sum(positions.values()),
    }
    found = []
    for table, count in used.items():
        size = directory.capacities.get(f"{table}_max")
        if size is not None and count + needed[table] > size:
            found.append(
                f"too many {table} ({needed[table]:,} needed, {size - count:,} free):"
                f" {fixed_capacity(table, directory)}"
            )
    return found


def position_reads(directory: views.Directory, needed: int) -> list[Read]:
    """Return the requests that count the positions, unless `needed` more are certain to fit."""
    size = directory.capacities.get("positions_max")
    possible = len(directory.accounts) * len(directory.instruments)
    if not needed or size is None or possible + needed <= size:
        return []
    return [
        Read(link.GetAccount(one.account_id, directory.applied_index), views.AccountView)
        for one in directory.accounts
    ]

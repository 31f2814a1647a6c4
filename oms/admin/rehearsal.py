"""Has every node rehearse a raise of capacities, before the session sends the command.

A node that cannot allocate the new tables would abort at that log entry, and again after each
restart. The nodes rehearse at the same time, because nodes on one host share its memory.
"""

import time
from collections.abc import Callable, Sequence
from random import SystemRandom
from typing import Final

from oms.admin.requests import NoAnswer, RequestRefused
from oms.messages import admin_commands as ac
from oms.messages import link
from oms.messages.capacities import raises_only_client_order_ids

ANSWER_S: Final = 5.0
POLL_S: Final = 0.02

Ask = Callable[[str, link.RehearseCapacity, type[link.Rehearsal], float], link.Rehearsal]


def rehearse(ask: Ask, node_ids: Sequence[str], command: ac.SetCapacity) -> list[str]:
    """Return a sentence for each node that has not shown that it can apply the command.

    This waits in real time also for a market in memory, whose clock must stay reproducible.
    A rehearsal's duration grows with the state, so only each response has a time limit.
    """
    request = link.RehearseCapacity(command, nonce=SystemRandom().getrandbits(63))
    waiting = list(node_ids)
    while True:
        results = {node_id: _progress(ask, node_id, request) for node_id in waiting}
        waiting = [node_id for node_id, result in results.items() if not result.is_done]
        obstacles = [f"{name} {one.obstacle}" for name, one in results.items() if one.obstacle]
        if obstacles or not waiting:
            return obstacles
        time.sleep(POLL_S)


def _progress(ask: Ask, node_id: str, request: link.RehearseCapacity) -> link.Rehearsal:
    try:
        return ask(node_id, request, link.Rehearsal, ANSWER_S)
    except NoAnswer:
        # A raise of only the client order IDs needs no more than a majority of the nodes.
        is_optional = raises_only_client_order_ids(request.command)
        return link.Rehearsal(is_done=True, obstacle="" if is_optional else "does not respond")
    except RequestRefused as error:
        return link.Rehearsal(is_done=True, obstacle=f"rejected the rehearsal ({error})")

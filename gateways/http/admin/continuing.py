"""Completes an operation that has stopped at the engine's full queue of mass cancels.

The remaining commands are sent as further acts, whose keys follow from the request's key. A repeat
of the request only asks for those keys, so every gateway finds the same outcome. Rejecting the
whole operation instead would let a user who fills the queue delay being disabled.
"""

import asyncio
from collections.abc import Sequence
from typing import Final

from msgspec.structs import replace

from oms.admin.refused_commands import queues_cancel
from oms.gateways.api.names import Asker
from oms.gateways.api.nodes.acts import ActAnswer, Acts
from oms.gateways.api.schema.problems import Refusal
from oms.gateways.api.schema.text import write_time
from oms.gateways.http.admin import refusals
from oms.messages.admin_commands import AdminCommand
from oms.messages.commands import Act
from oms.messages.reasons import RejectReason

PAUSES_S: Final = (0.05, 0.1, 0.25, 0.6, 1.0, 1.0)  # The gateway's other operations wait too.


async def continue_act(
    acts: Acts,
    asker: Asker,
    probe: Act,
    answer: ActAnswer,
    *,
    key: str,
    commands: Sequence[AdminCommand] = (),
) -> ActAnswer:
    """Return the answer for the whole operation. Without `commands`, nothing is applied.

    Raises:
        Refusal: The outcome is unknown.
    """
    for number, pause_s in enumerate(PAUSES_S, 1):
        if answer.reason != RejectReason.CAPACITY or not answer.applied:
            break
        if remaining := tuple(commands[answer.applied :]):
            if not queues_cancel(remaining[0]):
                break
            await asyncio.sleep(pause_s)
        act = replace(
            probe,
            commands=remaining,
            key=probe.key ^ (number << 1),  # The lowest bit keeps the key from being 0.
            enter_before_ns=acts.deadline_ns(asker),
        )
        try:
            later = await acts.send(act)
        except Refusal:  # Its text would say that the request had no effect.
            later = None
        if later is None:
            raise refusals.outcome_unknown(key, write_time(act.enter_before_ns))
        if not later.event_seq:  # The act was not admitted, or the first request did not send it.
            break
        answer = answer._replace(reason=later.reason, applied=answer.applied + later.applied)
    return answer

"""Describes the compact tape of a recorded day (oms/_core/backtest/steps.pxi). Pure.

A step takes 40 bytes and stands for one log entry with one command. It names a form, which is such
an entry, and has the fields that differ from the form. oms/replay/book_tape.pxi writes steps.
"""

from typing import Final

import numpy as np
import numpy.typing as npt

from oms.messages.admin_commands import SetPhase
from oms.messages.commands import CancelOrder, Command, NewOrder
from oms.messages.enums import OUCH_POLICY, OrdType, Phase, Side, TimeInForce
from oms.messages.packing import pack_batch

Steps = npt.NDArray[np.void]  # of STEP
STEP: Final = np.dtype(
    [
        ("time_ns", "<i8"), ("price", "<i8"), ("detail", "<u8"), ("qty", "<u4"),
        ("user_ref_num", "<u4"), ("client_seq", "<u4"), ("form", "<u2"), ("flags", "<u2"),
    ]
)  # fmt: skip

# The flags of a step.
NAMED: Final = 1  # `detail` is the recorded order id, which becomes the client order id
MARKED: Final = 2  # `detail` is an order's number << 32 | the most that it may have left
EXECUTION: Final = 4  # the aggressor of a recorded execution
CONTINUED: Final = 8  # a further part of the same recorded execution
PHASE: Final = 16  # The step changes the phase.
CANCELS: Final = 32  # The step cancels the strategy's day orders in the instrument.
EXPIRES: Final = 64  # The strategy's day orders in the instrument expire.
TIE_BREAK: Final = 128  # The step enters or cancels a lot that only decides an auction's price.

# The forms of each instrument. The form for selling follows the one for buying.
ORDER: Final = 0
AGGRESSOR: Final = 2
CANCEL: Final = 4
HALT: Final = 5
RESUME: Final = 6
CALL: Final = 7
CLOSE: Final = 8
FORM_COUNT: Final = 9

ACCOUNT_ID: Final = 1  # of the recorded orders
SESSION_ID: Final = 2
EXCHANGE_SESSION_ID: Final = 4  # it halts and resumes trading
_FOREVER: Final = 1 << 62


def forms_of(instrument_count: int) -> bytes:
    """The forms of all instruments, in the order of their numbers."""
    commands: list[Command] = []
    signed = (SESSION_ID, 1, 0, _FOREVER, OUCH_POLICY)
    for instrument_id in range(1, instrument_count + 1):
        commands += [
            NewOrder(
                *signed, 0, ACCOUNT_ID, instrument_id, side, OrdType.LIMIT, time_in_force, 0, 0,
                b"", b"", ord("Y"), ord("P"), ord("N"), ord("N"),
            )
            for time_in_force in (TimeInForce.DAY, TimeInForce.IOC)
            for side in (Side.BUY, Side.SELL)
        ]  # fmt: skip
        commands.append(CancelOrder(*signed, 0, 0))
        commands += [
            SetPhase(EXCHANGE_SESSION_ID, 1, 0, _FOREVER, instrument_id, phase)
            for phase in (Phase.HALTED, Phase.CONTINUOUS, Phase.OPENING_AUCTION, Phase.CLOSED)
        ]
    return b"".join(pack_batch(0, [command]) for command in commands)

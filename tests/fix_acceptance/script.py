"""Parses a FIX conversation script. tests/fix_acceptance/README.md describes the format."""

import re
from enum import Enum, auto
from pathlib import Path
from typing import Final, NamedTuple

from tests.fix_acceptance.messages import ADMIN_TYPES, BUSINESS_REJECT, SOH, message_type, readable


class ScriptError(Exception):
    """The script is not valid."""


class Action(Enum):
    CONNECT = auto()
    DISCONNECT = auto()
    EXPECT_DISCONNECT = auto()
    SEND = auto()
    EXPECT = auto()


class Step(NamedTuple):
    line: int
    action: Action
    connection: int
    message: bytes = b""


STEP_LINE: Final = re.compile(rb"([IEie])(?:(\d),)?(.*)", re.DOTALL)
MESSAGE_ACTIONS: Final = {b"I": Action.SEND, b"E": Action.EXPECT}
CONNECTION_ACTIONS: Final = {
    b"iCONNECT": Action.CONNECT,
    b"iDISCONNECT": Action.DISCONNECT,
    b"eDISCONNECT": Action.EXPECT_DISCONNECT,
}


def read_script(path: Path) -> list[Step]:
    """Return the steps of a script. Raises: ScriptError."""
    data = path.read_bytes()
    if SOH not in data:
        data = data.replace(b"|", SOH)
    steps = []
    for number, line in enumerate(data.split(b"\n"), 1):
        if not line.strip() or line.lstrip().startswith(b"#"):
            continue
        step = _parse_step(number, line.rstrip(b"\r"))
        if step is None:
            raise ScriptError(f"{path.name}:{number}: not a valid step: {readable(line)[:80]}")
        steps.append(step)
    return steps


def _parse_step(number: int, line: bytes) -> Step | None:
    found = STEP_LINE.fullmatch(line)
    if found is None:
        return None
    letter, connection, rest = found[1], int(found[2] or 1), found[3]
    if letter in MESSAGE_ACTIONS:
        return Step(number, MESSAGE_ACTIONS[letter], connection, rest)
    action = CONNECTION_ACTIONS.get(letter + rest.strip())
    return None if action is None else Step(number, action, connection)


def application_needed(steps: list[Step]) -> str:
    """Classify a script by what it requires beyond the session layer.

    session  nothing: the script has only administrative messages
    dict     validation of a business message against the data dictionary
    reject   a BusinessMessageReject for an unsupported message
    echo     a business message in response, which in QuickFIX's scripts is the order itself
    """

    def business_types(action: Action) -> set[bytes]:
        return {message_type(step.message) for step in steps if step.action is action} - ADMIN_TYPES

    expected = business_types(Action.EXPECT)
    if expected - {BUSINESS_REJECT}:
        return "echo"
    if expected:
        return "reject"
    return "dict" if business_types(Action.SEND) else "session"

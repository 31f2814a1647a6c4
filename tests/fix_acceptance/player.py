"""Runs a FIX conversation script against an acceptor and returns the verdict.

Called by tests/support/acceptance_venue.py. The player imports nothing from the product, so a
mistake in the product's FIX codec cannot cancel itself out.
"""

import re
import time
from dataclasses import dataclass
from pathlib import Path
from typing import Final

from tests.fix_acceptance import messages
from tests.fix_acceptance.comparison import Mismatch, Rules, Variables, compare
from tests.fix_acceptance.connection import RESPONSE_TIMEOUT_S, Connection
from tests.fix_acceptance.messages import LOGON, TEST_REQUEST, field, message_type, readable
from tests.fix_acceptance.script import Action, ScriptError, Step, application_needed, read_script

DISCONNECT_TIMEOUT_S: Final = 10.0
HEARTBEATS_TO_WAIT: Final = 2.5  # for anything that the acceptor does on a timer


@dataclass
class Result:
    """The verdict on one script. The last four fields describe the first step that failed."""

    version: str
    name: str
    needs: str = "?"  # see application_needed
    status: str = "pass"  # "pass", "fail", or "error" if the script could not be run
    seconds: float = 0.0
    line: int = 0
    reason: str = ""
    expected: str = ""
    received: str = ""


class Conversation:
    """The state of one run of a script."""

    def __init__(self, port: int, rules: Rules, comp_ids: dict[bytes, bytes]) -> None:
        self._port = port
        self._rules = rules
        self._comp_ids = comp_ids
        self._connections: dict[int, Connection] = {}
        self._variables: Variables = {}

    def run(self, steps: list[Step]) -> None:
        """Run the steps until one fails. Raises: Mismatch, OSError."""
        previous = None
        try:
            for step in steps:
                try:
                    self._run_step(step, previous)
                except Mismatch as mismatch:
                    mismatch.line = step.line
                    raise
                previous = step.action
        finally:
            for connection in self._connections.values():
                connection.close()

    def _run_step(self, step: Step, previous: Action | None) -> None:
        connection = self._connections.get(step.connection)
        if step.action is Action.CONNECT:
            if connection is not None:
                connection.close()
            self._connections[step.connection] = Connection(self._port)
        elif connection is None:
            raise Mismatch("connection was not opened or was dropped")
        elif step.action is Action.SEND:
            self._send(connection, self._message_of(step))
        elif step.action is Action.EXPECT:
            self._expect(connection, self._message_of(step))
        else:
            if step.action is Action.EXPECT_DISCONNECT:
                timer_s = HEARTBEATS_TO_WAIT * connection.heartbeat_s
                extended_s = timer_s if previous is Action.EXPECT else 0.0
                connection.expect_disconnect(max(DISCONNECT_TIMEOUT_S, extended_s))
            self._connections.pop(step.connection).close()

    def _message_of(self, step: Step) -> bytes:
        message = messages.fill_in_times(step.message, time.time())
        return messages.rename_comp_ids(message, self._comp_ids)

    def _send(self, connection: Connection, message: bytes) -> None:
        message = messages.VARIABLE.sub(lambda use: self._variables.get(use[1], use[0]), message)
        scripted_id = field(message, 112)
        if scripted_id in connection.test_request_ids:
            actual_id = connection.test_request_ids[scripted_id]
            message = messages.replace_test_request_id(message, scripted_id, actual_id)
        message = messages.complete(message)
        heartbeat_s = field(message, 108) or b""
        if message_type(message) == LOGON and heartbeat_s.isdigit():
            connection.heartbeat_s = float(heartbeat_s)
        connection.send(message)

    def _expect(self, connection: Connection, expected: bytes) -> None:
        timeout_s = RESPONSE_TIMEOUT_S
        if message_type(expected) == TEST_REQUEST or messages.is_plain_heartbeat(expected):
            timeout_s = max(timeout_s, HEARTBEATS_TO_WAIT * connection.heartbeat_s + 2)
        received = None
        try:
            received = connection.receive(timeout_s)
            expected = _adopt_test_request_id(connection, expected, received)
            compare(expected, received, self._rules, self._variables)
        except Mismatch as mismatch:
            mismatch.expected = expected
            mismatch.received = received or mismatch.received
            raise


def _adopt_test_request_id(connection: Connection, expected: bytes, received: bytes) -> bytes:
    """Accept the TestReqID that the acceptor chose, and remember it for the response."""
    scripted_id, actual_id = field(expected, 112), field(received, 112)
    are_test_requests = message_type(expected) == message_type(received) == TEST_REQUEST
    if not (are_test_requests and scripted_id and actual_id):
        return expected
    connection.test_request_ids[scripted_id] = actual_id
    return messages.replace_test_request_id(expected, scripted_id, actual_id)


def _client_comp_ids(steps: list[Step]) -> set[bytes]:
    """Return the client's valid CompIDs. Those that are deliberately wrong are left out."""
    targets = {field(step.message, 56) for step in steps if step.action is Action.EXPECT}
    senders = {field(step.message, 49) for step in steps if step.action is Action.SEND}
    valid_senders = {name for name in senders if name and re.fullmatch(rb"TW\w*", name)}
    return {name for name in targets if name} | valid_senders


def play(path: Path, version: str, port: int, rules: Rules, comp_id: str | None = None) -> Result:
    """Run one script. `comp_id` replaces QuickFIX's valid CompID, to use another session."""
    result = Result(version, path.stem)
    began_s = time.monotonic()
    try:
        steps = read_script(path)
        result.needs = application_needed(steps)
        valid = [one for one in _client_comp_ids(steps) if one.startswith(b"TW")]
        renamed = dict.fromkeys(valid, comp_id.encode()) if comp_id else {}
        Conversation(port, rules, renamed).run(steps)
    except Mismatch as mismatch:
        result.status, result.line, result.reason = "fail", mismatch.line, mismatch.reason
        result.expected, result.received = readable(mismatch.expected), readable(mismatch.received)
    except (ScriptError, OSError) as error:
        result.status, result.reason = "error", f"{type(error).__name__}: {error}"
    result.seconds = time.monotonic() - began_s
    return result

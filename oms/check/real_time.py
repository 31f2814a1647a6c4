"""Compares the log's order with real time: a request follows all that was answered before it.

Called by the witnesses for each entry of the log.
"""

from oms.check.evidence import NEVER_NS
from oms.check.verdict import Kind, Verdict


class RealTime:
    """The latest time at which a request in the log so far was sent."""

    def __init__(self, verdict: Verdict) -> None:
        self._verdict = verdict
        self._latest_ns = -1
        self._latest = ""
        self._is_told = False

    def note_sent(self, sent_ns: int, what: str, number: object, user: str) -> None:
        """The log has the outcome of a request that was first sent at that time."""
        if sent_ns > self._latest_ns and sent_ns != NEVER_NS:
            self._latest_ns = sent_ns
            self._latest = f"{what} {number} of {user}"
            self._is_told = False

    def note_told(self, told_ns: int, user: str, number: int) -> None:
        """The log has the event of a message that its client received at that time."""
        if told_ns < self._latest_ns and not self._is_told:
            self._is_told = True
            text = f"{self._latest} was sent after {user} received message {number}"
            self._verdict.note(Kind.REORDERED, f"{text}, but precedes it in the log")

"""One result of a health check, with its remedy."""

from typing import NamedTuple


class Finding(NamedTuple):
    """`subject` is a node's or gateway's name, or words such as "the log"."""

    subject: str
    text: str
    remedy: str

    def __str__(self) -> str:
        return f"{self.subject}: {self.text}"


def unanswered(node_id: str, request: str) -> Finding:
    """A check that gets no response has not passed. `request` is the missing information."""
    return Finding(
        node_id,
        f"did not report {request} in time",
        f"repeat the command, and then check the load of {node_id} and the network to it",
    )

"""The exceptions with which a node rejects a request that it cannot serve.

`replies.py` sends their text with the code that makes gateways and subscribers ask another node.
"""


class CannotAnswer(Exception):
    """The node has understood a request, but rejects it. The response has the exception's text."""


class EventsDamaged(CannotAnswer):
    """A stored event record is not what the node has written. `where` names the place."""

    def __init__(self, where: str) -> None:
        super().__init__(f"this node's event log is damaged {where}; use another node")
        self.where = where

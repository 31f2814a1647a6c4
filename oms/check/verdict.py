"""The result of a check: the number of violations by kind, examples, and figures.

Filled by the files of this folder, and printed by `oms check`. Plain data.
"""

from enum import StrEnum, unique
from typing import Final

import msgspec

EXAMPLES_MAX: Final = 5  # of each kind


@unique
class Kind(StrEnum):
    """The kinds of violations."""

    LOST = "lost"  # received by a client, but not in the log; or missing between received messages
    DUPLICATED = "duplicated"  # received, or executed, more often than it happened
    REORDERED = "reordered"  # received, or logged, in an impossible order
    CONTRADICTED = "contradicted"  # the venue's own numbers disagree
    IMPOSSIBLE = "impossible"  # no order can have such events
    INVENTED = "invented"  # in the log, but sent by no client
    UNBALANCED = "unbalanced"  # money or shares do not add up


class Verdict(msgspec.Struct, kw_only=True):
    """The result of one check; it is good when `is_clean`."""

    lost: int = 0
    duplicated: int = 0
    reordered: int = 0
    contradicted: int = 0
    impossible: int = 0
    invented: int = 0
    unbalanced: int = 0
    histories: int = 0
    incomplete: int = 0  # not ended properly: what is missing in them proves nothing
    other_clocks: int = 0  # their times cannot be compared with the others'
    sessions: int = 0
    operations: int = 0  # messages sent
    acknowledged: int = 0  # accepted orders and replaces, as received by clients
    messages: int = 0  # received by clients, each number once
    unread: int = 0  # in the log after the last message that its client received
    unanswered: int = 0  # orders without an answer at their client
    unknown_resolved: int = 0  # of these, orders with an outcome in the log
    links: int = 0  # in the log, whoever entered them
    entries: int = 0
    commands: int = 0
    seconds: float = 0.0
    examples: list[str] = msgspec.field(default_factory=list)

    @property
    def is_clean(self) -> bool:
        return self.violations == 0

    @property
    def violations(self) -> int:
        return sum(self.count(kind) for kind in Kind)

    def count(self, kind: Kind) -> int:
        number: int = getattr(self, kind.value)
        return number

    def count_session(self, sent: int, told: int, accepted: int) -> None:
        self.sessions += 1
        self.operations += sent
        self.messages += told
        self.acknowledged += accepted

    def note(self, kind: Kind, text: str, number: int = 1) -> None:
        if self.count(kind) < EXAMPLES_MAX:
            self.examples.append(f"{kind.value}: {text}")
        setattr(self, kind.value, self.count(kind) + number)

"""Checks the arguments of a feed reader: its topics, its start positions and its addresses.

`feed.py` calls it before it opens a socket. An invalid value raises an error here, because a server
would only reject each request, and the reader would appear to have no messages.
"""

import operator
import re
from collections.abc import Mapping, Sequence
from typing import Final

from oms.client.addresses import Address, read_addresses
from oms.config import NodeAddress
from oms.wire.transport.topics import ITCH, parse_book
from oms.wire.transport.topics import parse as parse_topic

SEQ_MAX: Final = (1 << 63) - 1


def read_starts(
    from_seq: int | Mapping[str, int] | Mapping[bytes, int] | None, topics: Sequence[bytes]
) -> dict[bytes, int]:
    """Return the first sequence number of each topic. 0 stands for the next new message."""
    if not isinstance(from_seq, Mapping):
        return dict.fromkeys(topics, _read_start(from_seq))
    starts = {
        topic.encode() if isinstance(topic, str) else topic: _read_start(start)
        for topic, start in from_seq.items()
    }
    if starts.keys() != set(topics):
        wanted = [topic.decode() for topic in topics]
        raise ValueError(f"from_seq must have exactly the topics {wanted}, not {list(from_seq)}")
    return starts


def _read_start(start: int | None) -> int:
    try:
        number = 0 if start is None else operator.index(start)
    except TypeError:
        msg = f"from_seq must be an integer or a mapping from topics to integers, not {start!r}"
        raise TypeError(msg) from None
    if not 0 <= number <= SEQ_MAX:
        raise ValueError(f"from_seq must be between 0 and {SEQ_MAX}, not {number}")
    return number


def check_history(history: object, *, has_start: bool) -> None:
    if not (isinstance(history, str) and re.fullmatch("[0-9a-f]{16}", history)):
        raise ValueError(f"history must be a value of FeedReader.history, not {history!r}")
    if not has_start:
        raise ValueError("history requires from_seq, the position that was stored with it")


def require_no_position(starts: Mapping[bytes, int]) -> None:
    """Reject a stored position without a history, which could skip messages after a restore."""
    if (start := max(starts.values(), default=0)) > 1:
        raise ValueError(
            f"from_seq={start} requires history, because a restore reuses sequence numbers; store"
            " FeedReader.history with the position and pass it, or read again with from_seq=1"
        )


def read_publishers(addresses: Address | Sequence[Address]) -> list[NodeAddress]:
    """The publishers as nodes to be asked. Their ZeroMQ port follows the one for SoupBinTCP."""
    return [
        NodeAddress(f"{host}:{port}", "", "", "", "", f"{host}:{port + 1}")
        for host, port in read_addresses(addresses)
    ]


def read_topics(
    wanted: Sequence[str | bytes] | str | bytes, *, of_nodes: bool = True
) -> list[bytes]:
    names = []
    for one in [wanted] if isinstance(wanted, str | bytes) else wanted:
        name = one.encode() if isinstance(one, str) else one
        try:
            if of_nodes:
                parse_topic(name)
            elif name != ITCH.encode():
                parse_book(name.decode())
        except ValueError as error:
            known = "md.SYMBOL| and exec.ACCOUNT_ID|" if of_nodes else "itch| and depth.SYMBOL|"
            msg = f"{one!r} is not a valid topic; topics have forms such as {known} and end with |"
            raise ValueError(msg) from error
        names.append(name)
    return names

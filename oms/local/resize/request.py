"""Checks the arguments of `oms cluster resize` against the venue, and names new nodes. Pure."""

import itertools
import re
from collections.abc import Collection, Sequence
from typing import NamedTuple

from oms.datadir.cluster_file import NODE_PORT
from oms.local.resize.plan import NODE_COUNTS, Resize, rejected
from oms.local.site import Placed


class Request(NamedTuple):
    """The arguments. Without a count, the command continues the resize that is in progress."""

    node_count: int | None = None
    added: Sequence[Placed] = ()
    removed: Sequence[str] = ()
    cancels: bool = False


def check_request(request: Request, old: Sequence[str], retired: Collection[str]) -> int:
    """Return the change in the number of nodes. Raises: CommandRejected."""
    count = request.node_count
    if count is None:
        raise rejected("no resize is in progress", "specify the number of nodes: 1, 3 or 5")
    if count not in NODE_COUNTS:
        raise rejected(f"a cluster cannot be resized to {count} nodes", "specify 1, 3 or 5")
    change = count - len(old)
    if change == 0 and _is_fulfilled(request, old, retired):
        return 0
    for option, given, needed in (
        ("--node", len(request.added), max(change, 0)),
        ("--remove", len(set(request.removed)), max(-change, 0)),
    ):
        if given not in (0, needed):
            raise rejected(
                f"{option} names {given} of the nodes, but going from {len(old)} to {count} nodes"
                f" requires {needed}",
                f"specify {option} {needed} times" if needed else f"omit {option}",
            )
    for name in request.removed:
        if name not in old:
            raise rejected(f"the venue has no node {name!r}", f"choose from {', '.join(old)}")
    for node in request.added:
        if node.name in old or node.name in retired:
            raise rejected(
                f"{node.name} is or was a node of this venue, and a name can never be used again",
                "choose a name that has never been used in this venue",
            )
    return change


def _is_fulfilled(request: Request, old: Sequence[str], retired: Collection[str]) -> bool:
    are_added = all(node.name in old for node in request.added)
    return are_added and all(name in retired for name in request.removed)


def check_continues(request: Request, resize: Resize) -> None:
    """Raises: CommandRejected unless the arguments describe the resize that is in progress."""
    added = {Placed(node.node_id, node.host, node.port) for node in resize.added}
    wanted = {node._replace(port=node.port or NODE_PORT) for node in request.added}
    if (
        request.node_count not in (None, len(resize.new))
        or (wanted and wanted != added)
        or (request.removed and set(request.removed) != set(resize.removed))
    ):
        raise rejected(
            f"another resize, to the nodes {', '.join(resize.new)}, is in progress",
            "finish it with `oms cluster resize`, or undo it with `oms cluster resize --cancel`",
        )


def unused_names(count: int, used: Collection[str]) -> list[str]:
    """Continue the series n1, n2, n3 after its highest used name."""
    numbers = [int(name[1:]) for name in used if re.fullmatch(r"n[0-9]{1,9}", name)]
    following = itertools.count(max(numbers, default=0) + 1)
    return [f"n{number}" for number in itertools.islice(following, count)]

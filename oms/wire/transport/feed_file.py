"""The file `feed.json` in a feed key's directory, with the nodes' addresses and the accounts.

`oms admin feed-key` writes it, and `FeedReader` reads it. The format is JSON, because subscribers
in other languages also read it (docs/protocols/feed.md, The key directory).
"""

from collections.abc import Sequence
from pathlib import Path
from typing import Final

import msgspec

from oms.config import NodeAddress
from oms.runtime.datafiles.limits import decode_json, read_document

FEED_FILE: Final = "feed.json"


class _Node(msgspec.Struct, frozen=True):
    node_id: str
    router: str


class _Contents(msgspec.Struct, frozen=True):
    nodes: list[_Node]
    accounts: dict[str, int] = {}


def write(folder: Path, nodes: Sequence[NodeAddress], accounts: dict[str, int]) -> None:
    """Write `feed.json` with the nodes' addresses and the accounts' IDs. Raises: OSError."""
    contents = _Contents([_Node(node.node_id, node.router) for node in nodes], accounts)
    (folder / FEED_FILE).write_bytes(msgspec.json.format(msgspec.json.encode(contents)) + b"\n")


def read_nodes(folder: Path) -> list[NodeAddress]:
    """Return the nodes that `feed.json` lists. Raises: ValueError if it is unreadable or empty."""
    path = folder / FEED_FILE
    try:
        nodes = decode_json(read_document(path), _Contents).nodes
    except (OSError, ValueError) as error:
        raise ValueError(f"cannot read the addresses in {path}: {error}; pass `nodes`") from error
    if not nodes:
        raise ValueError(f"{path} lists no nodes; pass `nodes`")
    return [NodeAddress(node.node_id, "", "", "", "", node.router) for node in nodes]

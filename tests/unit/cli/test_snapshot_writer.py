"""Which node writes the snapshot of `oms snapshot create`; a node that is off is passed over."""

from types import SimpleNamespace
from typing import cast

import pytest

from oms.admin.requests import NodeRequests
from oms.cli import snapshot
from oms.config import SettingsError
from tests.unit.cli.test_tables import status


def asked(**roles: str | None) -> NodeRequests:
    """Nodes with these roles; None: it does not answer."""

    def ask_all(_request: object, _answer: object, _timeout_s: float, wanted: list[str]) -> object:
        return {name: (role := roles[name]) and status(name, role) for name in wanted or roles}

    return cast("NodeRequests", SimpleNamespace(node_ids=list(roles), ask_all=ask_all))


@pytest.mark.parametrize(
    ("nodes", "named", "chosen"),
    [
        (asked(n1="leader", n2=None, n3="follower"), None, "n3"),
        (asked(n1="leader", n2=None, n3=None), None, "n1"),
        (asked(n1="leader", n2="follower", n3=None), "n1", "n1"),
    ],
)
def test_a_follower_writes_it_unless_another_one_is_named(
    nodes: NodeRequests, named: str | None, chosen: str
) -> None:
    assert snapshot._choose_node(nodes, named) == chosen


@pytest.mark.parametrize(
    ("named", "why"),
    [("n2", "n2 does not respond"), ("n9", "has no node 'n9'"), (None, "no node responds")],
)
def test_who_cannot_write_one_is_named_at_once(named: str | None, why: str) -> None:
    """The refusal does not wait for the time that a snapshot may take."""
    nodes = asked(n1="leader", n2=None) if named else asked(n1=None, n2=None)
    with pytest.raises(SettingsError, match=why):
        snapshot._choose_node(nodes, named)

"""A transfer waits for a node that has just started and has not compared its clock yet."""

import time
from types import SimpleNamespace

import pytest

from oms.admin.requests import RequestRefused
from oms.cli.cluster import transfer
from oms.errors import CommandRejected


class Nodes:
    def __init__(self, *refusals):
        self.refusals = list(refusals)
        self.leader = SimpleNamespace(node_id="n2", term=1, accepting=True)

    def ask_all(self, *_):
        return {self.leader.node_id: self.leader}

    def ask(self, *_):
        if self.refusals:
            raise RequestRefused(self.refusals.pop())
        self.leader = SimpleNamespace(node_id="n1", term=2, accepting=True)
        return self.leader


def test_a_node_that_has_just_started_becomes_the_leader():
    nodes = Nodes("n2: n1 cannot become the leader now")
    assert transfer.transfer_leadership(nodes, "n1", time.monotonic() + 60).leader_id == "n1"


@pytest.mark.parametrize(
    ("refusal", "timeout_s"), [("n1 cannot become the leader now", 0), ("n1 is not connected", 60)]
)
def test_a_lasting_obstacle_is_reported(refusal, timeout_s):
    with pytest.raises(CommandRejected, match=refusal):
        transfer.transfer_leadership(Nodes(refusal), "n1", time.monotonic() + timeout_s)


def test_the_election_of_another_node_is_not_a_success():
    with pytest.raises(CommandRejected, match="n1 has become the leader instead"):
        transfer.transfer_leadership(Nodes(), "n3", time.monotonic())

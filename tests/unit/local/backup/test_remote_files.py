"""A node's files cross the network once, also if the connection breaks."""

import itertools

import pytest

from oms.admin.requests import NoAnswer
from oms.local.backup.remote_files import ATTEMPTS, RemoteFiles, committed_entries
from oms.venue.node.events import stored_files
from oms.venue.replication.stored_log import LocalFiles

DATA = bytes(range(256)) * 1_000


class Node:
    """Serves a directory, but does not respond to the requests whose numbers are in `lost`."""

    def __init__(self, path, lost=(), other_status=None):
        self.path, self.lost, self.other_status = path, lost, other_status
        self.numbers, self.sent_bytes = itertools.count(), 0

    def ask(self, name, request, *_):
        if next(self.numbers) in self.lost:
            raise NoAnswer(f"{name} did not respond")
        answer = stored_files.answer(self.path, request)
        self.sent_bytes += len(getattr(answer, "data", b""))
        return answer

    def ask_all(self, *_):
        return {"n1": None, "n2": self.other_status}


@pytest.fixture
def served(tmp_path):
    (tmp_path / "events.log").write_bytes(DATA)
    return tmp_path


@pytest.mark.parametrize(("count", "is_wanted"), [(ATTEMPTS - 1, None), (50, lambda: True)])
def test_a_file_continues_after_an_outage(served, count, is_wanted):
    node = Node(served, lost=range(2, 2 + count))
    assert RemoteFiles(node, "n1", is_wanted).read("events.log") == DATA
    assert node.sent_bytes == len(DATA)


@pytest.mark.parametrize("is_wanted", [None, lambda: True])
def test_a_lost_node_is_left_for_another(served, is_wanted):
    node = Node(served, lost=range(2, 2 + ATTEMPTS), other_status=object())
    with pytest.raises(OSError, match="did not respond"):
        RemoteFiles(node, "n1", is_wanted).read("events.log")


def test_a_waiting_transfer_can_be_stopped(served):
    files = RemoteFiles(Node(served, lost=range(2, 99)), "n1", ([False] + [True] * 9).pop)
    with pytest.raises(OSError, match="was stopped"):
        files.read("events.log")


def test_a_segment_is_sent_once_and_without_its_unused_space(stopped):
    path, wanted = stopped.node().path, (2, stopped.last_index)
    node = Node(path)
    entries = list(committed_entries(RemoteFiles(node, "n1"), *wanted))
    assert entries == list(committed_entries(LocalFiles(path), *wanted))
    used = [len(one.read_bytes().rstrip(b"\0")) for one in path.glob("journal/segment-????????")]
    assert node.sent_bytes <= sum(used) + stored_files.PIECE_BYTES

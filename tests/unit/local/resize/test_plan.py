"""The decision about a resize, compared with a naive model of Raft's elections."""

import itertools

import pytest

from oms.datadir.cluster_file import HostedNode
from oms.errors import CommandRejected
from oms.local.resize.plan import Report, Resize, awaited, choose_source


def resize_of(old_count, new_count):
    names = [f"n{number}" for number in range(1, 6)]
    added = [HostedNode(name, "host") for name in names[old_count:new_count]]
    return Resize("id", "cluster", names[:old_count], added, names[new_count:old_count])


def report(name, index, **fields):
    return Report("id", name, **{"term": 2, "last_term": 2, "last_index": index} | fields)


def electable(logs):
    """The logs with which a node gets the votes of a majority."""
    return [log for log in logs if sum(other <= log for other in logs) > len(logs) // 2]


@pytest.mark.parametrize(("old_count", "new_count"), list(itertools.permutations((1, 3, 5), 2)))
def test_every_possible_leader_has_every_committed_entry(old_count, new_count):
    resize, accepted = resize_of(old_count, new_count), 0
    absences = [set(one) for size in range(4) for one in itertools.combinations(resize.old, size)]
    for ends, absent in itertools.product(itertools.product((1, 2, 3), repeat=old_count), absences):
        logs = dict(zip(resize.old, ends, strict=True))
        committed = max(end for end in ends if sum(one >= end for one in ends) > old_count // 2)
        reports = [report(name, end) for name, end in logs.items() if name not in absent]
        staying = [logs[name] for name in resize.staying]
        try:
            source, _ = choose_source(resize, reports)
        except CommandRejected:
            assert absent or min(electable(staying)) < committed, logs
            continue
        accepted += 1
        assert len(absent) <= old_count // 2
        assert min(electable(staying + [source.last_index] * len(resize.added))) >= committed
    assert accepted


def test_a_later_term_beats_a_longer_log_and_the_new_term_is_unused():
    reports = [report("n1", 9), report("n2", 5, term=3, last_term=3), report("n3", 4, term=7)]
    source, term = choose_source(resize_of(3, 5), reports)
    assert (source.node_id, term) == ("n2", 8)


def test_a_node_that_is_behind_cannot_be_the_only_one_and_the_hint_names_another():
    with pytest.raises(CommandRejected) as raised:
        choose_source(resize_of(3, 1), [report("n1", 4), report("n2", 5), report("n3", 5)])
    assert raised.value.why.startswith("n1 may lack committed entries")
    assert raised.value.do == "remove n1 and n3 instead"


def test_nodes_without_a_vote_do_not_count():
    reports = [report("n1", 4), report("n2", 4, obstacle="joining")]
    assert awaited(resize_of(3, 1), reports) == ["n3"]
    with pytest.raises(CommandRejected, match="not a majority of 3"):
        choose_source(resize_of(3, 1), reports)


def test_the_nodes_that_stay_must_skip_the_same_entries():
    reports = [report("n1", 4), report("n2", 4), report("n3", 4, skips_sha256="other")]
    with pytest.raises(CommandRejected, match=r"skips\.jsonl"):
        choose_source(resize_of(3, 5), reports)

"""The disks of all nodes run full, and have space again."""

import errno

from oms.venue.replication import segment_maker


def test_reserve_is_used_up_then_nothing_is_taken_and_all_goes_on_when_there_is_space(
    cluster, monkeypatch
):
    """With the journals' own disks: what was accepted is there, what was not was refused."""
    cluster.segment_bytes = 64 << 10
    reserves = [cluster.folder / name / "reserve" for name in cluster.begun().names]
    cluster.until(lambda: all(path.exists() for path in reserves))
    allocate, is_full = segment_maker._allocate, [True]

    def allocate_or_not(fd: int, size: int) -> None:
        if is_full[0]:
            raise OSError(errno.ENOSPC, "No space left on device")
        allocate(fd, size)

    monkeypatch.setattr(segment_maker, "_allocate", allocate_or_not)
    taken: list[bytes] = [b"first"]
    states: set[str] = set()
    end_s = cluster.clock() + 10.0
    refused_since_s = end_s
    while cluster.clock() < min(end_s, refused_since_s + 2.5):
        leaders = [log for log in cluster.logs.values() if log.status().is_accepting]
        entry = b"%d " % len(taken) + bytes(3000)
        if leaders and leaders[0].propose(entry):
            taken.append(entry)
            refused_since_s = end_s
        elif refused_since_s == end_s:
            refused_since_s = cluster.clock()
        states |= {log.status().room for log in cluster.logs.values()}
        cluster.turn()
    assert "reserve" in states
    assert 30 < len(taken) < 80, "what was left of two segments, and the reserve"
    is_full[0] = False
    cluster.until(lambda: {log.status().room for log in cluster.logs.values()} == {"ample"})
    cluster.put(b"last")
    cluster.settle()
    assert cluster.entries("n1") == cluster.entries("n3") == [*taken, b"last"]

"""`oms cluster health` warns before a node's disk or memory runs out, on any host."""

import shutil
from pathlib import Path
from types import SimpleNamespace

import pytest

from oms.admin.requests import NoAnswer, RequestRefused
from oms.admin.samples import demo_config
from oms.cli.cluster.warning_checks import gather_warnings
from oms.local.health.verdict import Health, NodeHealth, Verdict, with_warnings
from oms.local.new_venue import format_folder
from oms.local.venue import LocalVenue
from oms.messages.link import Resources
from oms.runtime import memory
from oms.venue.history.store import tables_of

MIB, GIB = 1 << 20, 1 << 30
NOWHERE = Path("/nonexistent")
OPERATORS_HOST = SimpleNamespace(folder=SimpleNamespace(is_operators=True, path=NOWHERE))


def warnings(venue=OPERATORS_HOST, **answers):
    def ask(name, *_):
        if isinstance(answers[name], Exception):
            raise answers[name]
        return answers[name]

    requests = SimpleNamespace(ask=ask, ask_all=lambda *_: dict.fromkeys(answers))
    nodes = [NodeHealth(name, SimpleNamespace(role="follower"), 0, "equal") for name in answers]
    found = Health(Verdict.HEALTHY, [], None, 0, nodes)
    found = with_warnings(found, gather_warnings(venue, requests, found))
    assert (found.verdict, found.reasons) == (Verdict.HEALTHY, [])
    return [line.partition(";")[0] for line in found.remarks]


@pytest.mark.parametrize(
    ("answer", "expected"),
    [
        (Resources(50 * GIB, 1_000 * GIB, 50 * MIB, 100 * MIB), None),
        (Resources(49 * GIB, 1_000 * GIB), "the disk has only 4% free (49.0 GiB)"),
        (Resources(64 * MIB, 400 * MIB), None),
        (Resources(63 * MIB, 400 * MIB), "the disk has only 15% free (63 MiB)"),
        (
            Resources(GIB, GIB, 51 * MIB, 100 * MIB),
            "memory is 51% used (51 MiB of 100 MiB), and a snapshot needs more",
        ),
        (NoAnswer("silence"), "did not report its disk space and memory in time"),
        (RequestRefused("no files"), "did not report its disk space and memory: no files"),
    ],
)
def test_only_the_node_with_the_shortage_is_named(answer, expected):
    found = warnings(n1=Resources(GIB, GIB, MIB, GIB), n2=answer)
    assert found == ([f"warning: n2: {expected}"] if expected else [])


@pytest.mark.parametrize(("available", "is_warned"), [(600, False), (599, True)])
def test_nodes_on_one_host_need_memory_for_all_their_snapshots(available, is_warned):
    one_host = SimpleNamespace(folder=SimpleNamespace(is_operators=False, path=NOWHERE), nodes=[])
    report = Resources(GIB, GIB, 200 * MIB, (200 + available) * MIB)
    assert not warnings(n1=report, n2=report, n3=report)
    found = warnings(one_host, n1=report, n2=report, n3=report)
    expected = "n1, n2, n3: memory is 50% used (600 MiB of 1.2 GiB), and a snapshot needs more"
    assert found == ([f"warning: {expected}"] if is_warned else [])


def test_the_shared_disk_of_stopped_nodes_is_named_once(tmp_path, monkeypatch):
    venue = LocalVenue(format_folder(tmp_path / "venue", demo_config(1), node_count=2))
    monkeypatch.setattr(shutil, "disk_usage", lambda _: SimpleNamespace(free=0, total=GIB))
    assert warnings(venue) == ["warning: n1, n2: the disk has only 0% free (0 MiB)"]


@pytest.mark.parametrize(
    ("size", "free", "expected"),
    [
        (64 * MIB, GIB, None),
        (64 * MIB + 1, GIB, "64 MiB"),
        (4 * MIB, 9 * MIB, None),
        (4 * MIB + 1, 9 * MIB, "4 MiB, and its disk has only 9 MiB free"),
    ],
)
def test_a_large_write_ahead_log_is_named(tmp_path, monkeypatch, size, free, expected):
    journal = Path(f"{tables_of(tmp_path)}-wal")
    journal.parent.mkdir()
    with journal.open("wb") as file:
        file.truncate(size)
    monkeypatch.setattr(shutil, "disk_usage", lambda _: SimpleNamespace(free=free, total=GIB))
    found = warnings(SimpleNamespace(folder=SimpleNamespace(is_operators=True, path=tmp_path)))
    line = f"warning: history: the write-ahead log {journal} has grown to {expected}"
    assert found == ([line] if expected else [])


@pytest.mark.parametrize(
    ("own", "root", "limit", "usage", "cache", "unlimited"),
    [
        ("0:", "", "max", "current", "inactive_file", "max"),
        ("4:memory", "memory", "limit_in_bytes", "usage_in_bytes", "total_active_file", 2**63 - 1),
    ],
)
def test_the_limit_of_an_enclosing_control_group_counts(
    tmp_path, monkeypatch, *, own, root, limit, usage, cache, unlimited
):
    (tmp_path / "own").write_text(f"1:cpu:/other\n{own}:/pod/node\n")
    for name, value in (("other", 1), ("pod", 1_000), ("pod/node", unlimited)):
        group = tmp_path / root / name
        group.mkdir(parents=True)
        (group / f"memory.{limit}").write_text(f"{value}\n")
        (group / f"memory.{usage}").write_text("900\n")
        (group / "memory.stat").write_text(f"{cache} 200\n")
    monkeypatch.setattr(memory, "_CGROUPS", tmp_path)
    monkeypatch.setattr(memory, "_OWN_CGROUPS", tmp_path / "own")
    assert min(memory._left_in_cgroups()) == 300


@pytest.mark.parametrize(
    ("high", "maximum", "left"),
    [(1_000, "max", 100), (1_000, 2_000, 100), (2_000, 1_000, 100), (800, "max", 0)],
)
def test_the_lower_of_memory_high_and_memory_max_counts(tmp_path, monkeypatch, high, maximum, left):
    (tmp_path / "own").write_text("0::/\n")
    for name, value in {"high": high, "max": maximum, "current": 900, "stat": ""}.items():
        (tmp_path / f"memory.{name}").write_text(f"{value}\n")
    monkeypatch.setattr(memory, "_CGROUPS", tmp_path)
    monkeypatch.setattr(memory, "_OWN_CGROUPS", tmp_path / "own")
    assert min(memory._left_in_cgroups()) == left

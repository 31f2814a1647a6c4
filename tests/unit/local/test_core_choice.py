"""The choice of cores for `--pin`, on topologies that are written out as Linux presents them."""

import itertools

import pytest

from oms.config import SettingsError
from oms.local.core_choice import choose
from oms.local.placement import Placement, misplaced
from oms.runtime.topology import Core, format_cpus, parse_cpus, read_cores

PLAIN = [Core(0, (cpu,)) for cpu in range(4)]
SMT_APART = [Core(0, (0, 4)), Core(0, (1, 5)), Core(0, (2, 6)), Core(0, (3, 7))]
SMT_ADJACENT = [Core(0, (0, 1)), Core(0, (2, 3)), Core(0, (4, 5)), Core(0, (6, 7))]
ALTERNATING_SOCKETS = [Core(cpu % 2, (cpu, cpu + 8)) for cpu in range(8)]
HYBRID = [Core(0, (0, 1)), Core(0, (2, 3)), Core(0, (4,)), Core(0, (5,))]


def chosen(topology, allowed, keys, **gateways):
    nodes = {f"n{number}": key for number, key in enumerate(keys, 1)}
    found = choose(topology, parse_cpus(allowed), nodes=nodes, gateways=gateways)
    return found.matching, format_cpus(found.shared)


@pytest.mark.parametrize(
    ("topology", "allowed", "matching", "shared"),
    [
        (PLAIN, "0-1", [1], "0"),
        (PLAIN, "0-3", [1, 2, 3], "0"),
        (SMT_APART, "0-7", [1], "0,2-4,6-7"),
        (SMT_APART, "0-7", [1, 2, 3], "0,4"),
        (SMT_ADJACENT, "0-7", [2, 4, 6], "0-1"),
        (SMT_APART, "2,5,7", [5, 7], "2"),
        (SMT_ADJACENT, "1,3,6-7", [3], "1,6-7"),
        (ALTERNATING_SOCKETS, "0-15", [2, 4, 6], "0-1,3,5,7-9,11,13,15"),
        (ALTERNATING_SOCKETS, "0-3,5,7", [1, 3, 5], "0,2,7"),
        (ALTERNATING_SOCKETS, "0-15", [2, 4, 6, 1, 3], "0,5,7-8,13,15"),
        (HYBRID, "0-5", [2], "0-1,4-5"),
        (PLAIN, "0-63", [1], "0,2-3"),
    ],
)
def test_each_node_gets_a_physical_core(topology, allowed, matching, shared):
    assert chosen(topology, allowed, [None] * len(matching)) == (matching, shared)


@pytest.mark.parametrize("node_count", [1, 2, 3])
def test_every_cpuset_is_divided_or_rejected(node_count):
    """On this topology, a CPU's physical core is its number modulo 4."""
    for size in range(1, 9):
        for allowed in itertools.combinations(range(8), size):
            cores, cpus = {cpu % 4 for cpu in allowed}, format_cpus(allowed)
            if len(cores) <= node_count:
                message = f"requires {node_count + 1} physical cores, .* only {len(cores)}\n"
                with pytest.raises(SettingsError, match=message):
                    chosen(SMT_APART, cpus, [None] * node_count)
                continue
            matching, shared = chosen(SMT_APART, cpus, [None] * node_count)
            reserved = {cpu % 4 for cpu in matching}
            assert len(reserved) == node_count
            assert set(matching) <= set(allowed)
            assert parse_cpus(shared) == {cpu for cpu in allowed if cpu % 4 not in reserved}


def test_the_core_keys_are_kept():
    assert chosen(SMT_APART, "0-7", [None, 5]) == ([2, 5], "0,3-4,7")
    assert chosen(SMT_APART, "0-7", [0]) == ([0], "1-3,5-7")
    assert chosen(SMT_APART, "0-7", [None] * 3, g1=5, f1=1, h1=None) == ([2, 3, 0], "1,5")


@pytest.mark.parametrize(
    ("keys", "gateways", "message"),
    [
        ([7], {}, r"`core = 7` of n1\n.*only on CPU 0-6"),
        ([None], {"g1": -1}, r"`core = -1` of g1\n.*only on CPU 0-6"),
        ([1, 5], {}, r"`core = 5` of n2\n.*n1 has `core = 1`"),
        ([1], {"g1": 5}, r"`core = 5` of g1\n.*n1 has `core = 1`"),
        ([None] * 3, {"g1": 0, "f1": 1}, r"requires 5 physical cores.*\n.*3 nodes and 2 for"),
    ],
)
def test_keys_that_cannot_be_kept_are_named(keys, gateways, message):
    with pytest.raises(SettingsError, match=message):
        chosen(SMT_APART, "0-6", keys, **gateways)


def test_the_topology_omits_offline_cpus(tmp_path):
    """An offline CPU has no directory `topology`, but its sibling may still list it."""
    (tmp_path / "online").write_text("0-1,3-5,7\n")
    listed = {0: "0,4", 1: "1,5", 3: "2-3", 4: "0,4", 5: "1,5", 7: "7"}
    for cpu, siblings in listed.items():
        directory = tmp_path / f"cpu{cpu}/topology"
        directory.mkdir(parents=True)
        (directory / "thread_siblings_list").write_text(f"{siblings}\n")
        (directory / "physical_package_id").write_text("1\n" if cpu in {3, 7} else "0\n")
    assert read_cores(tmp_path) == [Core(0, (0, 4)), Core(0, (1, 5)), Core(1, (3,)), Core(1, (7,))]


@pytest.mark.parametrize(
    ("name", "main", "helpers", "is_misplaced"),
    [
        ("n1", {1}, {0, 4}, False),
        ("n1", {0, 4}, {0, 4}, True),
        ("n1", {5}, {0}, True),
        ("n1", {1}, {0, 5}, True),
        ("g1", {0}, {0, 4}, False),
        ("g1", {5}, {0, 4}, True),
        ("g1", {0}, {1}, True),
    ],
)
def test_a_thread_on_a_reserved_core_or_its_sibling_is_noticed(name, main, helpers, is_misplaced):
    placements = {name: Placement(frozenset(main), frozenset(helpers))}
    assert misplaced(placements, {"n1": 1}, SMT_APART) == ([name] if is_misplaced else [])

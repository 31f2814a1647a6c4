"""Chooses a physical core for each node's matching thread.

Called by `pinning.py`. The choice is a pure function of the host's topology, the allowed CPUs and
the `core` keys. No other thread of the venue gets a CPU of a chosen core, and at least one core
remains for those threads.
"""

from collections import Counter
from collections.abc import Collection, Mapping, Sequence

from oms.datadir.reserved_cores import READ, Reservation
from oms.errors import InvalidConfiguration
from oms.runtime.topology import Core, format_cpus


def choose(
    topology: Sequence[Core],
    allowed: Collection[int],
    *,
    nodes: Mapping[str, int | None],
    gateways: Mapping[str, int | None],
) -> Reservation:
    """`nodes` and `gateways` have the `core` key of each process. Raises: SettingsError."""
    usable = [
        Core(core.socket, cpus)
        for core in topology
        if (cpus := tuple(cpu for cpu in core.cpus if cpu in allowed))
    ]
    named = _named_cores(usable, nodes=nodes, gateways=gateways)
    of_gateways = {core for name, core in named.items() if name in gateways}
    shared_count = max(1, len(of_gateways))
    if len(usable) < len(nodes) + shared_count:
        raise _too_few(usable, node_count=len(nodes), shared_count=shared_count)
    free = (core for core in _by_preference(usable) if core not in named.values())
    reserved = {name: named.get(name) or next(free) for name in nodes}
    return Reservation(
        matching=[reserved[name].cpus[0] if key is None else key for name, key in nodes.items()],
        shared=sorted(cpu for core in usable if core not in reserved.values() for cpu in core.cpus),
    )


def _by_preference(cores: Sequence[Core]) -> list[Core]:
    """Sort the cores so that the nodes share a socket, and with it a cache, if they can.

    The core with the lowest CPU comes last, because Linux does some of its own work only on CPU 0.
    """
    first, *others = sorted(cores, key=lambda core: core.cpus)
    sizes = Counter(core.socket for core in cores)
    return [*sorted(others, key=lambda core: (-sizes[core.socket], core)), first]


def _named_cores(
    usable: Sequence[Core], *, nodes: Mapping[str, int | None], gateways: Mapping[str, int | None]
) -> dict[str, Core]:
    """Return the core of each process that has a `core` key. Raises: SettingsError."""
    core_of = {cpu: core for core in usable for cpu in core.cpus}
    named: dict[str, Core] = {}
    for name, cpu in (*nodes.items(), *gateways.items()):
        if cpu is None:
            continue
        if cpu not in core_of:
            why = f"this process may run only on CPU {format_cpus(core_of)}"
            raise _conflict(name, cpu, why)
        for node in nodes:
            if named.get(node) == core_of[cpu]:
                why = f"{node} has `core = {nodes[node]}`, which is on the same physical core"
                raise _conflict(name, cpu, why)
        named[name] = core_of[cpu]
    return named


def _conflict(name: str, cpu: int, why: str) -> InvalidConfiguration:
    return InvalidConfiguration(
        what=f"--pin cannot keep the setting `core = {cpu}` of {name}",
        why=why,
        do=f"change or remove `core` in the settings file of {name}, or omit --pin",
        read=READ,
    )


def _too_few(usable: Sequence[Core], *, node_count: int, shared_count: int) -> InvalidConfiguration:
    cpus = format_cpus(cpu for core in usable for cpu in core.cpus)
    nodes = "the node" if node_count == 1 else f"the {node_count} nodes"
    return InvalidConfiguration(
        what=f"--pin requires {node_count + shared_count} physical cores, but this process may use"
        f" only {len(usable)}",
        why=f"it requires {node_count} for {nodes} and {shared_count} for all other threads; the"
        f" allowed CPUs are {cpus}",
        do="allow more cores, run fewer nodes on this host, or omit --pin",
        read=READ,
    )

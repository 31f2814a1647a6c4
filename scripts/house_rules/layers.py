"""Checks that imports follow the ordered layers of scripts/tidy.toml.

Deferred, type-only and Cython imports all count. import-linter is not used, because it does not
read .pyx, .pxd, .pxi and .pyi files, so the layers would need two checkers.
"""

from collections.abc import Iterator
from typing import Final

from scripts.house_rules.findings import Finding, finding
from scripts.house_rules.folders import Table, is_within
from scripts.house_rules.sources import Source, imports

CYCLE_FILES_MAX: Final = 4


def check_layers(source: Source, table: Table) -> Iterator[Finding]:
    """A package imports only from lower layers, and not from packages that it is separated from."""
    package = _package_of(source.module)
    if not package:
        return
    if package not in table.layers:
        yield finding(source.path, 1, "folders")
        return
    separated = [
        target
        for importer, targets in table.separations.items()
        if is_within(source.module, importer)
        for target in targets
    ]
    exception = table.upward_imports.get(source.module, source.module)
    for line, name in imports(source):
        other = _package_of(name)
        if any(is_within(name, target) for target in separated):
            yield finding(source.path, line, "separation", name=name)
        elif other == package or is_within(name, exception):
            continue
        elif table.layers.get(other, -1) >= table.layers[package]:
            yield finding(source.path, line, "layers", folder=package, name=name)


def _package_of(module: str) -> str:
    """Return the name that the layers use, or an empty string for a module outside the product."""
    top, _, rest = module.partition(".")
    if top == "oms":
        return rest.partition(".")[0]
    return top if top == "pytest_quorate" else ""


def check_cycles(sources: list[Source]) -> Iterator[Finding]:
    """At most CYCLE_FILES_MAX modules import each other, by any kind of import.

    The .pyx, .pxd and .pyi files of one module count as one file.
    """
    files = {one.module: one for one in sources if _package_of(one.module)}
    graph: dict[str, set[str]] = {module: set() for module in files}
    for source in sources:
        if source.module in graph:
            names = (name for _, name in imports(source))
            targets = {name if name in files else name.rpartition(".")[0] for name in names}
            graph[source.module] |= targets.intersection(files)
    reachable = {module: _reachable(graph, module) for module in graph}
    for module, others in reachable.items():
        cycle = sorted(other for other in others if module in reachable[other])
        if len(cycle) > CYCLE_FILES_MAX and cycle[0] == module:
            yield finding(files[module].path, 1, "cycle", name=", ".join(cycle))


def _reachable(graph: dict[str, set[str]], start: str) -> set[str]:
    found, pending = {start}, [start]
    while pending:
        new = graph[pending.pop()] - found
        found |= new
        pending += new
    return found

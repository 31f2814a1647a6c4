"""Checks that imports follow the ordered layers of scripts/tidy.toml.

Deferred, type-only and Cython imports all count. import-linter is not used, because it does not
read .pyx, .pxd, .pxi and .pyi files, so the layers would need two checkers.
"""

from collections.abc import Iterable, Iterator
from typing import Final

from scripts.house_rules.findings import Finding, finding
from scripts.house_rules.folders import Table, is_within
from scripts.house_rules.sources import Source, imports

CYCLE_FILES_MAX: Final = 4


def check_layers(source: Source, table: Table) -> Iterator[Finding]:
    """A package imports only from lower layers, and not from packages that it is separated from."""
    if not _package_of(source.module):
        return
    package = _layer_of(source.module, table)
    if package not in table.layers:
        yield finding(source.path, 1, "folders")
        return
    separated = table.separations.get(_longest_match(source.module, table.separations), [])
    exception = table.upward_imports.get(source.module, source.module)
    for line, name in imports(source):
        other = _layer_of(name, table)
        if any(is_within(name, target) for target in separated):
            yield finding(source.path, line, "separation", name=name)
        elif other == package or is_within(name, exception):
            continue
        elif table.layers.get(other, -1) >= table.layers[package]:
            yield finding(source.path, line, "layers", folder=package, name=name)


def _layer_of(module: str, table: Table) -> str:
    """Return the module's name in the layers, or an empty string if it is in no layer."""
    return _longest_match(module.removeprefix("oms."), table.layers) if _package_of(module) else ""


def _longest_match(module: str, packages: Iterable[str]) -> str:
    return max((one for one in packages if is_within(module, one)), key=len, default="")


def _package_of(module: str) -> str:
    """Return the top-level package, or an empty string for a module outside the product."""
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

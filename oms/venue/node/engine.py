"""The state machine as the node sees it, and which one this process runs.

Called by the composition root. `core` is the product; `reference` is the oracle, for tests of the
node and for shadows: the same rules and the same digests, many times slower. Both have the methods
of `oms/_core/engine.pyi`.
"""

from typing import TYPE_CHECKING

from oms.errors import InvalidConfiguration

if TYPE_CHECKING:  # one of the two is loaded
    from oms._core.engine import Engine as CoreEngine
    from oms.reference.engine import Engine as ReferenceEngine

    Engine = CoreEngine | ReferenceEngine
else:
    Engine = object


def make_engine(kind: str) -> Engine:
    """An empty engine of the kind that the settings name. Raises: SettingsError."""
    if kind == "core":
        from oms._core.engine import Engine as CoreEngine  # noqa: PLC0415

        return CoreEngine()
    if kind == "reference":
        from oms.reference.engine import Engine as ReferenceEngine  # noqa: PLC0415

        return ReferenceEngine()
    raise InvalidConfiguration(
        what=f"unknown engine {kind!r}",
        why='the setting `engine` must be "core" or "reference"',
        do='set engine = "core" in node.toml, or "reference" for tests',
        read="docs/trouble.md, Startup errors",
    )

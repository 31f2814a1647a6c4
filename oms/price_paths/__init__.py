"""Make the simulated traders of a test venue or an in-process market follow a price path.

Start with `PricePaths`, which `LocalVenue.paths` and `Market.paths` return. Each name is imported
when it is first used.
"""

from typing import TYPE_CHECKING

from oms.runtime.lazy_names import lazy_names

if TYPE_CHECKING:
    from oms.testvenue.price_paths.interface import PathRun, PricePaths
    from oms.testvenue.price_paths.results import PathCause, PathFailed, PathRejected, PathStatus

__all__ = ["PathCause", "PathFailed", "PathRejected", "PathRun", "PathStatus", "PricePaths"]

_NAMES_BY_MODULE = {
    "oms.testvenue.price_paths.interface": ("PathRun", "PricePaths"),
    "oms.testvenue.price_paths.results": ("PathCause", "PathFailed", "PathRejected", "PathStatus"),
}

__getattr__, __dir__ = lazy_names(__name__, _NAMES_BY_MODULE)

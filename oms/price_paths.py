"""Make the simulated traders of a test venue or an in-process market follow a price path.

Start with `PricePaths`, which `LocalVenue.paths` and `Market.paths` return. Each name is imported
when it is first used.
"""

lazy from oms.testvenue.price_paths.interface import PathRun, PricePaths
lazy from oms.testvenue.price_paths.results import PathCause, PathFailed, PathRejected, PathStatus

__all__ = ["PathCause", "PathFailed", "PathRejected", "PathRun", "PathStatus", "PricePaths"]

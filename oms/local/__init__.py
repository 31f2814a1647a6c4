"""Create, start and control a venue on this host.

`LocalVenue` runs the nodes and gateways as processes. `venue_config` loads or builds the
configuration of a new venue, and `demo_config` returns a sample configuration.

A module is imported when one of its names is first used, so a program loads only what it needs.
"""

from typing import TYPE_CHECKING

from oms.runtime.lazy_names import lazy_names

if TYPE_CHECKING:
    from oms.admin.samples import coins_config, demo_config
    from oms.config import (
        AccountConfig,
        AccountLimitsConfig,
        CapacityConfig,
        CurrencyConfig,
        FeesConfig,
        InstrumentConfig,
        NodeAddress,
        RiskConfig,
        SessionLimitsConfig,
        TickTableConfig,
        UserConfig,
        VenueConfig,
        venue_config,
    )
    from oms.config.fix import FixConfig, FixSessionConfig
    from oms.datadir.folder import Options
    from oms.datadir.wire_log import FixMessage
    from oms.local.testvenue.fix_settings import FixLogin
    from oms.local.venue import LocalVenue, StartCanceled, VenueError
    from oms.messages.link import Status

__all__ = [
    "AccountConfig", "AccountLimitsConfig", "CapacityConfig", "CurrencyConfig", "FeesConfig",
    "FixConfig", "FixLogin", "FixMessage", "FixSessionConfig", "InstrumentConfig", "LocalVenue",
    "NodeAddress", "Options", "RiskConfig", "SessionLimitsConfig", "StartCanceled", "Status",
    "TickTableConfig", "UserConfig", "VenueConfig", "VenueError", "coins_config", "demo_config",
    "venue_config",
]  # fmt: skip

_NAMES_BY_MODULE = {
    "oms.config": (
        "AccountConfig", "AccountLimitsConfig", "CapacityConfig", "CurrencyConfig", "FeesConfig",
        "InstrumentConfig", "NodeAddress", "RiskConfig", "SessionLimitsConfig", "TickTableConfig",
        "UserConfig", "VenueConfig", "venue_config",
    ),
    "oms.local.testvenue.fix_settings": ("FixLogin",),
    "oms.config.fix": ("FixConfig", "FixSessionConfig"),
    "oms.datadir.wire_log": ("FixMessage",),
    "oms.datadir.folder": ("Options",),
    "oms.admin.samples": ("coins_config", "demo_config"),
    "oms.local.venue": ("LocalVenue", "StartCanceled", "VenueError"),
    "oms.messages.link": ("Status",),
}  # fmt: skip

__getattr__, __dir__ = lazy_names(__name__, _NAMES_BY_MODULE)

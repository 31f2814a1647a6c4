"""Create, start and control a venue on this host.

`LocalVenue` runs the nodes and gateways as processes. `venue_config` loads or builds the
configuration of a new venue, and `demo_config` returns a sample configuration.

A module is imported when one of its names is first used, so a program loads only what it needs.
"""

lazy from oms.admin.samples import coins_config, demo_config
lazy from oms.config import (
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
lazy from oms.config.fix import FixConfig, FixSessionConfig
lazy from oms.datadir.folder import Options
lazy from oms.datadir.wire_log import FixMessage
lazy from oms.local.testvenue.fix_settings import FixLogin
lazy from oms.local.venue import LocalVenue, StartCanceled, VenueError
lazy from oms.messages.link import Status

__all__ = [
    "AccountConfig", "AccountLimitsConfig", "CapacityConfig", "CurrencyConfig", "FeesConfig",
    "FixConfig", "FixLogin", "FixMessage", "FixSessionConfig", "InstrumentConfig", "LocalVenue",
    "NodeAddress", "Options", "RiskConfig", "SessionLimitsConfig", "StartCanceled", "Status",
    "TickTableConfig", "UserConfig", "VenueConfig", "VenueError", "coins_config", "demo_config",
    "venue_config",
]  # fmt: skip
